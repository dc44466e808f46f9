"""Lists of names in the sentences of facts and findings."""

from __future__ import annotations

from collections.abc import Iterable

from _mcast import text

MAX_NAMES = 4


def join_names(words: Iterable[str]) -> str:
    """Join names into a list for use in a sentence, removing duplicates and abbreviating long lists."""
    unique = [word for word in dict.fromkeys(words) if word]
    if len(unique) > MAX_NAMES:
        return text.abbreviate(unique, MAX_NAMES - 1)
    return text.join_names(unique)
