"""The public names of release e6dbee6 that have since been renamed."""

RENAMED_SINCE_E6DBEE6: dict[str, dict[str, str]] = {}
"""Maps a current module to its old names and their successors. ``Class.old`` uses the current class name."""
