"""Conversion of plans to text, and to and from JSON."""
