"""Sanitise text for XML."""


def xml_text(text: str) -> str:
    """Replace characters that XML 1.0 does not allow (section 2.2) with U+FFFD. The text is not escaped."""
    return "".join(character if _is_character(ord(character)) else "\ufffd" for character in text)


def _is_character(code: int) -> bool:
    return code in {9, 10, 13} or 0x20 <= code <= 0xD7FF or 0xE000 <= code <= 0xFFFD or code >= 0x10000
