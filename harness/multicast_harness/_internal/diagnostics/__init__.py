"""Diagnosis of live networks and the probe tools. This package uses only the standard library."""
