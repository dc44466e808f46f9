"""Parsers for the network and cluster configuration of Linux hosts."""
