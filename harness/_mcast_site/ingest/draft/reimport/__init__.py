"""Updating an existing scenario file when its configurations are imported again."""
