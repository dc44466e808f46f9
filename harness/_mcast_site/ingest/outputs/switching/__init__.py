"""Parsers for the snooping status and tables of switches."""
