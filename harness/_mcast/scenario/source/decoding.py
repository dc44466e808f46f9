"""Decode user files to text, and undo the changes that web pages and word processors make.

A file is read as UTF-8, unless it starts with the byte order mark of UTF-16.
"""

import re

import webencodings

_SPACES = "\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u202f\u205f\u3000"
_HYPHENS = "\u2010\u2011"
_INVISIBLE = "\u00ad\u200b\u2060\ufeff"
_TO_ASCII = str.maketrans(
    {**dict.fromkeys(_SPACES, " "), **dict.fromkeys(_HYPHENS, "-"), **dict.fromkeys(_INVISIBLE)}
)
_BULLET = re.compile(r"^([ \t]*)[\u2013\u2014\u2022](?=[ \t]+\S)", re.MULTILINE)
"""Matches a typographic dash or bullet that has replaced the hyphen at the start of a YAML list item."""
_QUOTE_PREFIX = re.compile(r"^>[> ]*", re.MULTILINE)
"""Matches the quoting prefix of a line in an email reply."""
_UNQUOTED_LINE = re.compile(r"^(?!>)[^\n]*\S", re.MULTILINE)
_OPENING_FENCE = re.compile(r"\A(\s*)(?:`{3,}|~{3,})[^\n`]*(?=\n)")
_CLOSING_FENCE = re.compile(r"(?<=\n)[ \t]*(?:`{3,}|~{3,})\s*\Z")
_INDENTED = re.compile(r"^[ \t]+(?=[^\s])", re.MULTILINE)

OPENING = frozenset("\u201c\u201e\u201f\u00ab")
"""The typographic double quotes that open a quotation."""
_DOUBLE = "\u201c\u201d\u201e\u201f\u2033\u00ab\u00bb"
_SINGLE = "\u2018\u2019\u201a\u201b\u2032"


def decode(data: bytes, errors: str = "strict") -> str:
    """Decode the contents of a file and strip the byte order mark.

    Raises UnicodeDecodeError for invalid bytes, unless ``errors`` selects another error handler.
    """
    text: str = webencodings.decode(data, "utf-8", errors)[0]
    return text


def normalise_pasted_text(text: str) -> str:
    """Undo the unambiguous changes that a web page or word processor made to YAML text.

    No-break spaces and typographic hyphens are converted to ASCII, and invisible characters are removed. An
    enclosing Markdown fence is removed, as is an email ">" prefix on every line. A file indented only with
    tabs is reindented with spaces. Line numbers are preserved. Quotes and dashes inside text are kept,
    because they may be intentional.
    """
    if not text.isascii():
        text = _BULLET.sub(r"\1-", text.translate(_TO_ASCII))
    if text.startswith(">") and _UNQUOTED_LINE.search(text) is None:
        text = _QUOTE_PREFIX.sub(lambda signs: " " * len(signs[0]), text)
    opened = _OPENING_FENCE.match(text)
    if opened is not None:
        text = _CLOSING_FENCE.sub("", opened[1] + text[opened.end() :])
    return _expand_indent_tabs(text) if "\t" in text else text


def _expand_indent_tabs(text: str) -> str:
    """Replace each tab in the indentation of YAML text with two spaces, the width of "- ".

    The text is returned unchanged if any line is indented with a space.
    """
    if any(indent[0].startswith(" ") for indent in _INDENTED.finditer(text)):
        return text
    return _INDENTED.sub(lambda indent: indent[0].replace("\t", "  "), text)


def unquoted(text: str) -> str | None:
    """Strip the typographic quotes that enclose a whole value.

    Return None if the value is not enclosed in typographic quotes.
    """
    for signs in (_DOUBLE, _SINGLE):
        if len(text) > 1 and text[0] in signs and text[-1] in signs:
            inner = text[1:-1]
            return None if signs is _DOUBLE and any(sign in signs for sign in inner) else inner
    return None


def describe_unclosed_quote(text: str) -> str:
    """Describe the unclosed typographic quote in ``text``. Return "" if there is none."""
    signs = [sign for sign in text if sign in _DOUBLE]
    return describe_character(signs[-1]) if len(signs) % 2 else ""


def closing(text: str) -> str:
    """Describe the last typographic quote in ``text``. Return "" if there is none."""
    signs = [sign for sign in text if sign in _DOUBLE + _SINGLE]
    return describe_character(signs[-1]) if signs else ""


def describe_character(sign: str) -> str:
    """Format a character with its Unicode code point, so that it can be distinguished from its ASCII
    lookalike.
    """
    return f'"{sign}" (U+{ord(sign):04X})'
