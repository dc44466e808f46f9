"""Translates the changes to a running host for the tool or the file that owns each setting."""
