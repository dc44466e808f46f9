"""The Unicode encodings that the harness rejects."""

UNSUPPORTED_ENCODINGS = (
    ("", "utf-16-le"),
    ("", "utf-16-be"),
    ("", "utf-32-le"),
    ("", "utf-32-be"),
    ("\ufeff", "utf-32-le"),
    ("\ufeff", "utf-32-be"),
)
"""Pairs of a byte order mark, which may be empty, and the name of a codec."""
