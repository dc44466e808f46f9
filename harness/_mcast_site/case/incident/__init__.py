"""Replay an incident that is over, and try remedies under the same replay.

After an incident, the hosts are healthy, so restoring their state would reproduce nothing. The logged
triggers become steps in the imported scenario instead. Native host state would require archives and a lab run
for every candidate, and real fencing would need timers that the input does not show.
"""
