"""The result of a diagnosis as plain data, as terminal text and as a page."""
