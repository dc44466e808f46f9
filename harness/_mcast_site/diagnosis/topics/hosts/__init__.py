"""Causes in the interfaces, addresses, routes and kernel of a host."""
