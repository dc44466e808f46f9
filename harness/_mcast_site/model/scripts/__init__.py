"""Parsers for the shell commands, hooks and sysctl files that change the network state of a host."""
