"""Code that all configuration parsers share: the device model, per-line status tracking and helpers."""
