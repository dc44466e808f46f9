"""Group the doubts about a change by their cause, and rank them."""

import re
from collections.abc import Iterable, Sequence
from itertools import takewhile

from _mcast.text import split_at_nodes
from .line_diff import BootDoubt, Downtime, EndangeredNeed, MeasuredChange, UnparsedFile, Unverified
from .losses import PossibleLoss

_HOST_FILE = re.compile(r"(?P<root>[^{},]*/)?(?P<host>[^/{},]+)(?P<path>/(?:etc|usr)/[^{},]+)")
_ALTERNATIVES = re.compile(r"([^{}]*)\{([^{}]*,[^{}]*)\}([^{}]*)")


def is_evaluated(doubt: object) -> bool:
    """Return whether a doubt is a result of the model or of a lab, as opposed to a gap in the evaluation."""
    return isinstance(doubt, MeasuredChange | Downtime | EndangeredNeed | PossibleLoss)


def rank(doubt: Unverified) -> tuple[bool, ...]:
    """Return a sort key that puts measurements first, then other results, and unevaluated files last."""
    is_unread = isinstance(doubt, UnparsedFile | BootDoubt)
    return (
        not isinstance(doubt, MeasuredChange),
        not is_evaluated(doubt),
        is_unread and not doubt.line,
        isinstance(doubt, UnparsedFile),
    )


def group_by_cause(doubts: Iterable[Unverified], nodes: Sequence[str] = ()) -> list[list[Unverified]]:
    """Group the doubts that differ only in their host and their line number, and keep their order.

    ``nodes`` identifies the host of a doubt that has no file.
    """
    causes: dict[object, list[Unverified]] = {}
    for doubt in doubts:
        place: object = doubt.file, doubt.line
        hosts: Sequence[str] = ()
        if match := _HOST_FILE.fullmatch(doubt.file):
            place, hosts = (match["root"], match["path"]), [match["host"]]
        elif not doubt.file:
            hosts = split_at_nodes(doubt.reason, nodes)[1][:1]
        reason, _ = split_at_nodes(doubt.reason, hosts)
        key = type(doubt), doubt.code, doubt.remedy, place, doubt.change, doubt.text, reason
        causes.setdefault(key, []).append(doubt)
    return list(causes.values())


def join_places(places: Iterable[str]) -> str:
    """Write several paths as one, such as ``new/{pve1,pve2}/etc/fstab``."""
    rows = [place.split("/") for place in dict.fromkeys(places)]
    if len(rows) == 1:
        return "/".join(rows[0])
    head = _common_start(rows)
    tail = _common_start([row[len(head) :][::-1] for row in rows])[::-1]
    alternatives = ",".join("/".join(row[len(head) : len(row) - len(tail)]) for row in rows)
    return "/".join((*head, f"{{{alternatives}}}", *tail))


def _common_start(rows: Sequence[list[str]]) -> list[str]:
    columns = takewhile(lambda column: len(set(column)) == 1, zip(*rows, strict=False))
    return [column[0] for column in columns]


def split_places(text: str) -> list[str]:
    """Return the paths that ``join_places`` has joined, or an empty list for any other text."""
    match = _ALTERNATIVES.fullmatch(text)
    return [match[1] + part + match[3] for part in match[2].split(",") if part] if match else []
