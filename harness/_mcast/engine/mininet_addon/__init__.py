"""Snooping switches for all profiles, and the bundled topologies, for use in plain Mininet.

The package provides the file for ``mn --custom``, the switch and topology classes, the control process behind
each switch, and a multicast test. No other part of the harness imports this package.
"""
