"""Text cleanup and the format definitions that all output parsers share."""
