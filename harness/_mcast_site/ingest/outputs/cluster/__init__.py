"""Parsers for cluster status output and corosync logs."""
