"""Recognises the signature of an email that surrounds pasted output."""

import re
from collections.abc import Container, Iterator, Sequence

from .log_lines import is_log_line
from .symptoms import is_alarming
from .text import Line

_MAX_LINES = 10
_MAX_LENGTH = 100
_MAX_LOWER_CASE_WORDS = 2
_SIGN_OFF = re.compile(
    r"--|(?i:(?:(?:many )?thanks (?:and|&) )?(?:with )?(?:(?:best|kind|warm)(?:est)? )?(?:regards|wishes)"
    r"|(?:many )?thanks(?: again| a lot| in advance)?|thank you|cheers|best|br|(?:yours )?sincerely"
    r"|(?:mit )?(?:freundlichen?|besten?|vielen?) gr(?:ü|ue)(?:ß|ss)en?|gru(?:ß|ss)|mfg|cordialement|saludos"
    r"|met vriendelijke groet(?:en)?)[,.!]?"
)
_NAME = re.compile(r"[^\W\d_]+(?:[ .,'\u2019-]{1,2}[^\W\d_]+){0,5}\.?(?: ?[|(,].*)?")
_CONTACT = re.compile(
    r"(?:\b(?i:tel|telefon|(?:tele)?phone|mobile?|cell|fax|office|direct|(?:e-?)?mail|web|[tmfpew])\b[.: ]*)?"
    r"(?:<?(?:mailto:)?[\w.+-]+@[\w-]+(?:\.[\w-]+)+>?|<?(?:https?://|www\.)\S+|[+(]{0,2}\d[\d ()/.-]{5,}\d)"
)
_TECHNICAL = re.compile(
    r"[=\[\]{}%#$_\t]|\S {3,}\S|\b\d{1,3}(?:\.\d{1,3}){3}\b|\w:\w|[A-Za-z]\d+/\d|\b[a-z]+\d|^p\.?s\b"
    r"|\b(?:igmp|mld|pim|vlans?|ports?|interfaces?|links?|querier|snooping|multicast|nodes?|ring|token|quorum"
    r"|quorate|status|state|down|lost|loss|drop\w*|block\w*|disabled|offline|inactive|timeout|faulty|not?)\b",
    re.IGNORECASE,
)
"""Matches technical text, such as command output or a statement about the network.

A line with such text is not treated as part of an email signature.
"""


def signature_lines(lines: Sequence[Line], unknown: Container[int]) -> Iterator[int]:
    """Yield the numbers of the lines that form the sign-off and signature of an email.

    A signature starts with a name, and ends before the first line that might not belong to a signature.
    ``unknown`` contains the numbers of the lines that no parser accepted.
    """
    length: int | None = None
    for line in lines:
        text = line.text.strip()
        if not text:
            continue
        if _SIGN_OFF.fullmatch(text):
            length = 0
            yield line.number
        elif length is not None and line.number in unknown and _continues_signature(text, length):
            length += 1
            yield line.number
        else:
            length = None


def _continues_signature(text: str, length: int) -> bool:
    """Return whether a line plausibly continues an email signature that has ``length`` lines so far."""
    if length >= _MAX_LINES or len(text) > _MAX_LENGTH or is_log_line(text) or is_alarming(text):
        return False
    if re.search(r"\b\d{1,3}(?:\.\d{1,3}){3}\b", text) or (length == 0 and not _NAME.fullmatch(text)):
        return False
    rest = _CONTACT.sub("", text)
    words = re.findall(r"[^\W\d_]+", rest)
    lower_case = sum(word.islower() for word in words)
    is_titled = lower_case <= min(_MAX_LOWER_CASE_WORDS, len(words) // 2) and ": " not in rest
    return is_titled and _TECHNICAL.search(rest) is None and (bool(words) or "  " not in text)
