"""Conversion of timeline steps into scheduled actions."""
