"""Parsers for the addresses, memberships and kernel settings of Linux hosts."""
