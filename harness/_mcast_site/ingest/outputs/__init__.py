"""Parsers that extract facts from the pasted output of probe tools, ``bridge``, ``ip`` and switches.

Interpreting the facts is left to the diagnosis. This package uses only the standard library and does no I/O.
"""
