"""The periods in which a node's membership and quorum do not change."""

from collections.abc import Iterable
from dataclasses import dataclass, replace


@dataclass(frozen=True, slots=True, kw_only=True)
class MembershipSpan:
    """A period in which one node's view of the membership and of quorum did not change.

    ``members`` is empty and ``is_quorate`` is None if the logs do not show them.
    """

    host: str
    start_s: float
    end_s: float
    members: tuple[str, ...] = ()
    is_quorate: bool | None = None
    is_running: bool = True


def merge_spans(spans: Iterable[MembershipSpan]) -> list[MembershipSpan]:
    """Merge a node's consecutive time spans that have the same membership and quorum state."""
    merged: list[MembershipSpan] = []
    for span in spans:
        if merged and merged[-1].end_s == span.start_s and _state(merged[-1]) == _state(span):
            merged[-1] = replace(merged[-1], end_s=span.end_s)
        else:
            merged.append(span)
    return merged


def _state(span: MembershipSpan) -> object:
    return set(span.members), span.is_quorate, span.is_running
