"""Causes of multicast loss: queriers, snooping, memberships and filters."""
