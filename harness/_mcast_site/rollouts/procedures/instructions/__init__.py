"""The commands that an operator enters to perform, check and undo each step of a runbook."""
