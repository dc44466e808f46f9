"""Resolve abbreviated names of labs and their devices."""

from collections.abc import Iterable
lazy from difflib import get_close_matches

from .errors import ExitCode, HarnessError
from .text import abbreviate

_MAX_LISTED = 12


class UnknownNameError(HarnessError):
    """Raised when a name is unknown or ambiguous. The message lists the candidates."""

    exit_code = ExitCode.BAD_INPUT


def resolve_name(word: str, names: Iterable[str], what: str) -> str:
    """Resolve a possibly abbreviated name: return an exact match for ``word``, or else its only prefix match.

    ``what`` is the noun for error messages, such as "node". Raises UnknownNameError.
    """
    known = tuple(dict.fromkeys(names))
    if word in known:
        return word
    begun = [name for name in known if word and name.startswith(word)]
    if len(begun) == 1:
        return begun[0]
    if begun:
        raise UnknownNameError(
            f'"{word}" is ambiguous and matches {format_names(begun)}; use a longer prefix'
        )
    close = get_close_matches(word, known, n=1)
    guess = f'did you mean "{close[0]}"? ' if close else ""
    raise UnknownNameError(f'unknown {what} "{word}"; {guess}available names: {format_names(known)}')


def format_names(names: Iterable[str]) -> str:
    """Join names with commas. A long list is truncated and ends with the number of omitted names."""
    return abbreviate(list(names), _MAX_LISTED)
