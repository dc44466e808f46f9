"""Parsers for device configurations and command output, and generation of scenarios from the parsed data."""
