"""Observations of a run: the record types, their file format, and the index used to compute verdicts."""
