"""Explanations for clusters and probe tools, whose packets differ from their nominal streams."""
