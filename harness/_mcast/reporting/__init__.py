"""Presentation of results as text, HTML reports, terminal views and diagrams."""
