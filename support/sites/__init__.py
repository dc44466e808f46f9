"""Generators and editors of the configuration files, archives and pasted output of a site."""
