"""The functions of the harness that ``multicast_harness`` exports, and that the commands also call.

The functions return result objects and raise ``HarnessError``. They never print or exit.
"""
