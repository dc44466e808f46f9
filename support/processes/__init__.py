"""Helpers that start and drive other processes."""
