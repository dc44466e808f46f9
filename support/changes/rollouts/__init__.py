"""Rollouts whose runbooks can be followed in a lab, and the sites that they start from."""
