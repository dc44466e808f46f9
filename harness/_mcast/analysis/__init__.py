"""Analysis of a run's records: observations, explanations, verdicts and comparisons."""
