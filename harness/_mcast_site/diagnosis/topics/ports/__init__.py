"""Causes on switch ports and on the links between switches."""
