"""The Totem single-ring protocol as corosync runs it over UDP: ring membership and message delivery.

This package generates cluster traffic and is not a complete cluster stack. It has no process groups,
encryption or redundant rings. ``TotemNode`` is the state machine, which uses no I/O or clock, and
``TotemConfig`` holds its timers.
"""
