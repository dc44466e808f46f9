"""Build plans and format them as text.

A plan is a scenario variant in which all names, ports, addresses and times are resolved. The package is pure:
it uses no I/O, clock or randomness. It depends on the scenario language and the vendor profiles.
"""
