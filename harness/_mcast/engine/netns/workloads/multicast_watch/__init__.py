"""Observe the multicast of user programs, without changing the configuration of their hosts."""
