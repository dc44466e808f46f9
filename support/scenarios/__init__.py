"""Scenarios, plans and generators of scenarios."""
