"""Parsers for firewall rule listings and logs."""
