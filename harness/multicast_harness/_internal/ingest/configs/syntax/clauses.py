"""The statements of block-structured configurations, and their recording in ``LineCoverage``."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field

from multicast_harness._internal.ingest.outputs.base.text import Line
from ..base.line_coverage import LineCoverage

_ACCESS_LIST_ENTRY = re.compile(r"(?:(?:seq(?:uence)? )?\d+ )?(?:permit|deny|remark)\b")
_MAX_CONTEXT = 8
"""The maximum number of enclosing blocks that are recorded for a statement."""


def record(ledger: LineCoverage, found: Iterable[Statement], negation: str = "no") -> None:
    """Record configuration statements in ``LineCoverage``, each with its enclosing blocks."""
    access_list: tuple[str, ...] = ()
    for statement in found:
        text = _normalised(statement, negation)
        if not _ACCESS_LIST_ENTRY.match(text):
            access_list = ()
        pending = [(statement, access_list)]  # without indentation, entries are siblings of their list
        while pending:
            current, context = pending.pop()
            own = _normalised(current, negation)
            ledger.record(current.line, own, context)
            pending.extend((child, (*context[:_MAX_CONTEXT], own)) for child in current.children)
        access_list = (text,) if "access-list" in statement.words[:2] else access_list


def _normalised(statement: Statement, negation: str) -> str:
    prefix = (negation,) if statement.is_no else ("default",) if statement.is_default else ()
    return " ".join((*prefix, *statement.words))


def about(ledger: LineCoverage, statement: Statement, *names: str) -> None:
    """Record that a configuration block and all its lines apply to the named interfaces or VLANs."""
    ledger.about(statement.line, *names)
    for child in statement.children:
        about(ledger, child, *names)


@dataclass(slots=True, kw_only=True)
class Statement:
    """A configuration line and the statements nested under it.

    ``words`` omits the ``no`` of a negated line. ``is_default`` is true if the line resets a setting to its
    default, as in ``default ip igmp snooping vlan 1``.
    """

    line: Line
    words: tuple[str, ...]
    is_no: bool = False
    is_default: bool = False
    children: list[Statement] = field(default_factory=list)

    def begins(self, *words: str) -> bool:
        """Return whether the statement starts with ``words``."""
        return self.words[: len(words)] == words

    def after(self, *words: str) -> tuple[str, ...] | None:
        """Return the tokens that follow ``words``, or None if the statement does not start with ``words``."""
        return self.words[len(words) :] if self.begins(*words) else None

    @property
    def rest(self) -> str:
        """The original text of the configuration line after its first keyword."""
        before = 2 if self.is_no or self.is_default else 1
        return "".join(self.line.text.split(maxsplit=before)[before:])
