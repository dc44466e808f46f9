"""Facts about a network's multicast, measured by probes or parsed from switch and host output.

A fact is an observation and contains no interpretation. ``at`` is the input line it was parsed from, or None
for a live measurement. ``where`` is the switch or host it concerns, or empty if unknown. VLANs are numbers or
names as they appear in the input, or empty if none is given. Times are in seconds.
"""
