"""Options and output helpers that several command groups share."""
