"""Spelling suggestions for unknown words."""

from collections.abc import Iterable
lazy from difflib import get_close_matches


def closest(word: str, candidates: Iterable[str], *, cutoff: float = 0.6) -> str:
    """Return ``; did you mean "x"?`` for the candidate closest to ``word``, or "" if none is close."""
    match = closest_match(word, candidates, cutoff=cutoff)
    return f'; did you mean "{match}"?' if match else ""


def closest_match(word: str, candidates: Iterable[str], *, cutoff: float = 0.6) -> str:
    """Return the candidate closest to ``word``, or "" if none is close."""
    by_folded: dict[str, str] = {}
    for candidate in sorted(candidates):
        by_folded.setdefault(candidate.casefold().replace("_", "-"), candidate)
    matches = get_close_matches(word.casefold().replace("_", "-"), by_folded, n=1, cutoff=cutoff)
    return by_folded[matches[0]] if matches else ""
