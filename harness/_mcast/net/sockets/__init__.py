"""Real sockets and the event loop that serves them, on this host or in a lab.

This package uses only the standard library.
"""
