"""Replay an incident that is over, and try remedies under the same replay."""
