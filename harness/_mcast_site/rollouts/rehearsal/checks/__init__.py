"""Evaluate the checks of a runbook in the rehearsed states."""
