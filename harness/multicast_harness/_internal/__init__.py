"""The implementation. Only the names that modules outside this package export are public."""
