"""Explains the multicast that a lab has observed on the hosts that run user programs."""
