"""Distribute scenarios across machines according to their durations, and merge the results.

Every machine computes the same partition, runs its own part and records the results. Merging detects
scenarios that no machine ran. The durations of earlier runs are stored in a file.
"""
