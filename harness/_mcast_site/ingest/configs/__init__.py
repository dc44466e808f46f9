"""Parsers for the multicast-related parts of switch, host and cluster configurations.

Syntax parsers turn the text into statements or trees. A parser for each platform family interprets the result
and builds a platform-independent ``Device``. The parsers open no files other than their input, and never
execute commands from the input. ``LineCoverage`` records a status for every line: used, without influence on
multicast, or not understood.
"""
