"""Resolution of a scenario's expectations."""
