"""Parsers for the block, tree and INI structures of configuration files."""
