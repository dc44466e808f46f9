"""Commands that diagnose a live network."""
