"""The allowlist for anonymised reports: words that are known not to come from the user.

A report's sentences are assembled from this package's messages and from the user's input.
``vocabulary.txt`` lists the words of the messages, and ``make vocabulary`` updates it. Any other word is
replaced, so an outdated list makes a report harder to read but does not disclose anything.
"""

import errno
import os
import re
from functools import cache
from pathlib import Path

WORD_LIST = Path(__file__).with_suffix(".txt")
_WORD = re.compile(r"[^\W_]+")
_NUMBER = re.compile(r"[0-9]+(?:[mun]?s|[mhdx]|min|st|nd|rd|th|e[0-9]*|[kmg]?(?:bit|b|pps)?)|0x[0-9a-f]{1,8}")
_INTERFACE = re.compile(
    r"(?:[nper]|sw|port|eth|swp|lan|wan|bond|team|br|vmbr|vlan|vxlan|vmnic|ib|em|en[ops]|ae|po|lag|trk|ether"
    r"|sfp|sfp-sfpplus|port-channel|[gxf]e|et|fa|gi|te|tw|twe|fo|hu|(?:fast|x?gigabit|ten-?gigabit)?ethernet)?"
    r"-?[0-9]{1,4}(?:(?:[/:.]|np|[sfdp])[0-9]{1,4})*|lo",
    re.IGNORECASE,
)


def is_generic_interface(name: str) -> bool:
    """Return whether a port or interface name consists only of a standard prefix and numbers."""
    return _INTERFACE.fullmatch(name) is not None


def is_allowed(text: str) -> bool:
    """Return whether text is safe to include in an anonymised report.

    Safe text consists only of numbers, generic interface names and words from this package's own messages.
    """
    return is_generic_interface(text) or all(
        word in _vocabulary() or word.removesuffix("s") in _vocabulary() for word in words_in(text)
    )


def words_in(text: str) -> list[str]:
    """Return the words of a text in lower case, without numbers and generic interface names."""
    words = _WORD.findall(text.lower())
    return [word for word in words if not _NUMBER.fullmatch(word) and not is_generic_interface(word)]


@cache
def _vocabulary() -> frozenset[str]:
    """Return the listed words and the words of this operating system's error messages."""
    errors = (f"{name} {os.strerror(number)}" for number, name in errno.errorcode.items())
    return frozenset(words_in(" ".join((WORD_LIST.read_text(encoding="utf-8"), *errors))))
