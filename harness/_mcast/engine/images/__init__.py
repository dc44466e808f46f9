"""Prepare the root file systems of nodes, and cache them. ``preparation.prepare`` is the entry point."""
