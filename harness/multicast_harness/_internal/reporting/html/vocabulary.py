"""The allowlist for anonymised reports: words that are known not to come from the user.

A report's sentences are assembled from this package's messages and from the user's input. The messages are
string literals, so the allowlist is extracted from the source code and is always up to date.
"""

from __future__ import annotations

import errno
import json
import os
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from multicast_harness import shipped

_ROOT = Path(__file__).parents[2]
_NOT_IN_REPORTS = frozenset({"cli", "diagnostics", "ingest"})
_STRING = re.compile(r'''""".*?"""|#[^\n]*|"((?:[^"\\\n]|\\.)*)"|'((?:[^'\\\n]|\\.)*)\'''', re.DOTALL)
"""The pattern that extracts string literals from Python source code.

It also matches docstrings and comments so that they are skipped, but does not capture them.
"""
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
    return is_generic_interface(text) or all(map(_is_allowed_word, _WORD.findall(text.lower())))


def _is_allowed_word(word: str) -> bool:
    if _NUMBER.fullmatch(word) or is_generic_interface(word):
        return True
    return word in _vocabulary() or word.removesuffix("s") in _vocabulary()


@cache
def _vocabulary() -> frozenset[str]:
    return frozenset(_WORD.findall("\n".join(_own_texts()).lower()))


def _own_texts() -> Iterator[str]:
    for file in _ROOT.rglob("*"):
        if file.relative_to(_ROOT).parts[0] in _NOT_IN_REPORTS:
            continue
        if file.suffix == ".py":
            for literals in _STRING.findall(file.read_text(encoding="utf-8")):
                yield "".join(literals).replace("\\n", " ")
        elif file.suffix == ".yaml":
            yield file.read_text(encoding="utf-8")
    schema = json.loads((shipped.folder("schema") / "scenario.schema.json").read_text(encoding="utf-8"))
    for definition in schema["$defs"].values():
        yield from definition.get("properties", ())
    for number, name in errno.errorcode.items():
        yield f"{name} {os.strerror(number)}"
