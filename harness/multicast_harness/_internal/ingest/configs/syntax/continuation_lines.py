"""Joins configuration lines that are continued with a backslash.

A continuation line gets the same parse status, such as used or not understood, as the line that it continues.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from multicast_harness._internal.ingest.configs.base.line_coverage import LineCoverage
from multicast_harness._internal.ingest.outputs.base.text import Line


def join_continuations(ledger: LineCoverage, lines: Sequence[Line]) -> Iterator[Line]:
    """Yield the non-empty lines with continuations joined. Comments cannot be continued."""
    held: list[Line] = []
    for line in lines:
        text = line.text.rstrip()
        if held or text.strip():
            held.append(line)
            if text.endswith("\\") and not (len(held) == 1 and text.lstrip()[0] in "#;"):
                continue
            yield from _joined(ledger, held)
            held = []
    if held:
        yield from _joined(ledger, held)


def _joined(ledger: LineCoverage, held: Sequence[Line]) -> Iterator[Line]:
    first = held[0]
    for other in held[1:]:
        ledger.mark_continuation(other, first)
    text = " ".join(line.text.rstrip("\\").rstrip() for line in held)
    if text.strip():
        yield Line(number=first.number, text=text) if len(held) > 1 else first
    else:
        ledger.mark_irrelevant(first)
