"""Sanitise text for XML."""

import re

ILLEGAL_CHARACTER = re.compile("[^\\t\\n\\r\\x20-\\ud7ff\\ue000-\\ufffd\\U00010000-\\U0010ffff]")
"""Matches a character that XML 1.0 cannot represent (section 2.2)."""


def xml_text(text: str) -> str:
    """Replace characters that XML 1.0 does not allow with U+FFFD. The text is not escaped."""
    return ILLEGAL_CHARACTER.sub("\ufffd", text)
