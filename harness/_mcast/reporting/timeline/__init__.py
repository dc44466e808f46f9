"""The timeline of a run for display: events per device, and reception per sender and receiver."""
