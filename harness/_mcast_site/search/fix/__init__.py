"""Find configuration changes that fix a network whose expectations fail.

Each candidate change (``CandidateChange``) is an action that an administrator can take, and has a risk level.
The search simulates every combination of changes, smallest first, so it can guarantee that no smaller
combination works.
"""
