"""Backends, which run a plan and emit observations. ``Backend`` defines their common interface."""
