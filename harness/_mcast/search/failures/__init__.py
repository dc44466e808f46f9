"""The components of a network that can fail, for the fault search and the audit."""
