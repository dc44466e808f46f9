"""Parsers for LLDP and CDP neighbour tables."""
