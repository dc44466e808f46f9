"""Use a replica in a support case: match its symptom, and report its causes, fix and regression scenario."""
