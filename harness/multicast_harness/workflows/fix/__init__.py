"""Finds configuration changes that fix a network that fails its expectations.

Each candidate change (``CandidateChange``) is something that an administrator can do, and has a risk. The
search evaluates every combination in the model, smallest first, so it can guarantee that no smaller
combination works.
"""
