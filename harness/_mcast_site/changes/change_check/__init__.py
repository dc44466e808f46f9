"""Check a configuration change before rollout by comparing multicast delivery before and after the change.

The check requires that every pair of nodes with working multicast keeps working for an hour after the change,
even if any single switch is restarted.
"""
