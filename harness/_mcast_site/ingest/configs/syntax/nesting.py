"""Detect excessive nesting in a text of any format, before the much slower detection of its format."""

import re

from _mcast.scenario.source.reader import MAX_DEPTH

_MAX_UNCLOSED = 10_000
"""The maximum number of open blocks.

This exceeds ``MAX_DEPTH``, because filtered output, such as that of ``| match ge-``, has no closing braces.
"""
_BRACE = re.compile(r"(?P<opens>\{)|\}")
_XML = re.compile(r"\s*<[?!a-zA-Z]")
_TAG = re.compile(r"(?P<opens><[a-zA-Z][^<>]*(?<!/)>)|</")
_INDENT = re.compile(r"^([ \t]*+)\S", re.MULTILINE)
_DEEP_INDENT = re.compile(rf"\n[ \t]{{{MAX_DEPTH}}}")


def find_excess_nesting(text: str) -> int:
    """Return the number of a line with braces, XML elements or indentation nested beyond ``MAX_DEPTH``.

    Return 0 if there is no such line, or if the text is binary.
    """
    if "\0" in text:
        return 0
    offset = _find_deep_block(text, _TAG if _XML.match(text) else _BRACE) or _find_deep_indentation(text)
    return text.count("\n", 0, offset) + 1 if offset else 0


def _find_deep_block(text: str, delimiters: re.Pattern[str]) -> int:
    starts: list[int] = []
    # For the text and each open block: the number of closed levels in it, and the start of the innermost.
    deepest = [(0, 0)]
    for match in delimiters.finditer(text):
        if match["opens"]:
            starts.append(match.start())
            deepest.append((0, match.start()))
            if len(starts) > _MAX_UNCLOSED:
                return starts[MAX_DEPTH]
        elif starts:
            starts.pop()
            levels, offset = deepest.pop()
            if levels >= MAX_DEPTH:
                return offset
            deepest[-1] = max(deepest[-1], (levels + 1, offset))
    return 0


def _find_deep_indentation(text: str) -> int:
    if not _DEEP_INDENT.search(text):
        return 0
    indents: list[int] = []
    for match in _INDENT.finditer(text):
        while indents and indents[-1] >= len(match[1]):
            indents.pop()
        indents.append(len(match[1]))
        if len(indents) > MAX_DEPTH + 1:  # the last line is a statement in the innermost block
            return match.start()
    return 0
