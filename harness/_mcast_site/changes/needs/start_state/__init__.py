"""Compare the state in which a change starts with the state that the archives record."""
