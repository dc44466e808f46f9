"""Commands that inspect the results of a run."""
