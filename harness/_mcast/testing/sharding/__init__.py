"""Distribute scenarios across machines according to their durations, and merge the results.

Every machine computes the same partition, runs its own part and records the results. Merging detects
scenarios that no machine ran. The durations of earlier runs are stored in a file.

There is no coordinator, because a CI job knows only its index and the number of jobs. A shard never writes
the durations file, because a later job would then compute another partition. pytest-split is not used: it
measures almost no time for labs that run in the background, does not support ``mcast run``, and does not
detect a missing job.
"""
