"""The data types that make up a plan."""
