"""Split and complete words, and format lists and plurals. This module uses only the standard library."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Sequence

_NUMBERS = {3: "three", 4: "four", 5: "five", 6: "six", 7: "seven", 8: "eight", 9: "nine"}


def count(number: int, word: str) -> str:
    """Format a count with its noun: ``1 pair``, ``3 pairs``."""
    return f"{number} {word}" if number == 1 else f"{number} {word}s"


def one_line(text: str) -> str:
    """Replace each run of white space with a single space."""
    return " ".join(text.split())


def truncate(text: str, length: int) -> str:
    """Limit a text to a number of characters, including the dots that mark the omission."""
    return text if len(text) <= length else f"{text[: length - 3]}..."


def split_at(words: Iterable[str], separator: str) -> list[list[str]]:
    """Split a sequence of words at each separator."""
    parts: list[list[str]] = [[]]
    for word in words:
        if word == separator:
            parts.append([])
        else:
            parts[-1].append(word)
    return parts


def complete(prefix: str, keywords: Collection[str]) -> str:
    """Return the keyword that a name or an unambiguous prefix denotes, or an empty string."""
    if prefix in keywords:
        return prefix
    found = [keyword for keyword in keywords if keyword.startswith(prefix)]
    return found[0] if len(found) == 1 else ""


def join_names(names: Sequence[str], conjunction: str = " and ") -> str:
    """Format names as ``a, b and c``."""
    return conjunction.join(filter(None, (", ".join(names[:-1]), *names[-1:])))


def abbreviate(items: Sequence[object], limit: int) -> str:
    """Join at most ``limit`` items with commas, and count the remaining items: ``a, b and 3 more``."""
    shown = ", ".join(map(str, items[:limit]))
    return f"{shown} and {len(items) - limit} more" if len(items) > limit else shown


def split_at_nodes(text: str, nodes: Collection[str]) -> tuple[tuple[str, ...], list[str]]:
    """Return the parts around the node names in a text, and these names. Equal parts mark similar texts."""
    parts = re.split(rf"(?<!\S)({'|'.join(map(re.escape, nodes))})(?![^\s,;])", text) if nodes else [text]
    return tuple(parts[::2]), parts[1::2]


def mentions(command: str, words: Iterable[str]) -> bool:
    """Return whether a command line contains one of some words, also in a path or a shell script."""
    return not set(words).isdisjoint(re.findall(r"[\w.-]+", command))


def all_nodes(total: int) -> str:
    """Name the whole of a cluster with several nodes: ``both nodes``, ``all four nodes``."""
    return "both nodes" if total == 2 else f"all {_NUMBERS.get(total, total)} nodes"


def describe_paths(
    senders: Iterable[str], receivers: Iterable[str], join: Callable[[list[str]], str], total: int = 0
) -> str:
    """Format paths as ``from a to b and c``, ``between a and b`` or ``between all four nodes``.

    ``join`` formats a list of names, and ``total`` is the number of all nodes, if it is known.
    """
    sources, targets = list(dict.fromkeys(senders)), list(dict.fromkeys(filter(None, receivers)))
    if not targets:
        return f"from {join(sources)}"
    if set(sources) != set(targets) or len(sources) == 1:
        return f"from {join(sources)} to {join(targets)}"
    if len(sources) == total > 2:
        return f"between {all_nodes(total)}"
    return f"between {join(targets)}"
