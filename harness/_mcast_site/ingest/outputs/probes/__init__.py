"""Parsers for the output of probe tools, ping and tcpdump."""
