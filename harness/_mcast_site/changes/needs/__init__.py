"""Evaluate what a cluster needs from its network, in any mixture of old and new configurations."""
