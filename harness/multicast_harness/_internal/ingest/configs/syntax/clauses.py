"""Records the statements of block-structured configurations in ``LineCoverage``."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import TYPE_CHECKING

from multicast_harness._internal.ingest.configs.base.line_coverage import LineCoverage

if TYPE_CHECKING:
    from multicast_harness._internal.ingest.configs.syntax.blocks import Statement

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
