"""Lists of names in the sentences of facts and findings."""

from __future__ import annotations

from collections.abc import Iterable

MAX_NAMES = 4


def join_names(words: Iterable[str]) -> str:
    """Join names into a list for use in a sentence, removing duplicates and abbreviating long lists."""
    unique = [word for word in dict.fromkeys(words) if word]
    if len(unique) > MAX_NAMES:
        return f"{', '.join(unique[: MAX_NAMES - 1])} and {len(unique) - MAX_NAMES + 1} more"
    return ", ".join(unique[:-1]) + (" and " if len(unique) > 1 else "") + (unique[-1] if unique else "")
