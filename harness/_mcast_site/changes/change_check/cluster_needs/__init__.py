"""Revise the findings about a change with the needs of its cluster."""
