"""Evaluation of expectations against the observations of a run. This package has no side effects."""
