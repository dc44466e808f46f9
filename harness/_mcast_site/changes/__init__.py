"""Evaluate a change to a site's configurations, and apply a fix to its files."""
