"""Random networks of snooping switches, with their traffic and timelines."""
