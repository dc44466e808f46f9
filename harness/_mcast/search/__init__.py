"""Search for sequences of faults that fail a scenario or break an invariant."""
