"""The functions that the ``multicast_harness`` package exports, and that the command line also calls.

The functions return result objects and raise ``HarnessError``. They never print or exit.
"""
