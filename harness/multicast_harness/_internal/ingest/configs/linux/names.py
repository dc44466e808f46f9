"""Expansion of ifupdown interface lists, which contain names or patterns such as ``glob swp1-4.100``."""

from __future__ import annotations

import re

from multicast_harness._internal.ingest.configs.linux.links import Host

_SPAN = re.compile(r"\[?(?<![\d.])(?P<first>\d{1,5})-(?P<last>\d{1,5})\]?")
_PATTERN = re.compile(r"[*?|(\\^$]")
_MAX_RANGE = 4096


def port_names(host: Host, value: str) -> list[str] | None:
    """Return the names in an interface list, or None if a pattern cannot be expanded."""
    found: list[str] = []
    is_glob = False
    for word in value.split():
        if word in {"none", "glob"}:
            is_glob = word == "glob"
        elif word in {"regex", "all", "noregex"} or _PATTERN.search(word):
            return None
        elif is_glob and (span := _SPAN.search(word)) is not None:
            numbers = range(int(span["first"]), int(span["last"]) + 1)
            host.spare_names -= len(numbers)
            if len(numbers) > _MAX_RANGE or host.spare_names < 0:
                return None
            found.extend(f"{word[: span.start()]}{number}{word[span.end() :]}" for number in numbers)
        else:
            found.append(word)
    return found
