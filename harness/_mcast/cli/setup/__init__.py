"""Commands that set up the host or print reference information."""
