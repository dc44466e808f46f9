"""The command-line front ends of the probe tools, which handle arguments, output and signals.

This package uses only the standard library.
"""
