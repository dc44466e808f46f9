"""Hosts that real tools configure in a separate kernel, for comparisons with the model."""
