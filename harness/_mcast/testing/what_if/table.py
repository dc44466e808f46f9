"""Format what-if results as a table, with a row per combination of values and a column per expectation.

This module performs no I/O.
"""

import csv
import io
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from typing import Any

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption
from _mcast.plan.types.model import Origin
from _mcast.reporting.text.assumptions import block, counted, counterexample_lines
from _mcast.reporting.text.colour import Painter
from _mcast.scenario.file_names import scenario_stem
from _mcast.scenario.source import to_data
from _mcast.terminal import wrap_lines
from _mcast.text import count, truncate
from _mcast.verdict.acceptance import subjects_of
from .answer import Cell, Row
from .question import Question

_GAP = "  "
_REFUSED = "refused"
_MAX_CELL_WIDTH = 40
"""The maximum cell width on a terminal. CSV and JSON output is not truncated."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ResultTable:
    """A what-if analysis and its result rows. Some rows are missing if the analysis was interrupted."""

    question: Question
    rows: tuple[Row, ...]

    @property
    def name(self) -> str:
        """The name of the variant as it appears in reports."""
        variant = self.question.variant
        return f"{scenario_stem(variant.file.name)}::{variant.name}"

    @property
    def expectations(self) -> tuple[Origin, ...]:
        """The expectations that form the table columns.

        All rows have the same expectations, except that the row of a rejected combination has no
        expectations.
        """
        return next((row.expectations for row in self.rows if not row.refusal), ())

    def listed_assumptions(self, *, show_all: bool) -> tuple[Assumption, ...]:
        """Return the assumptions that may explain the failed rows, or those of all rows."""
        rows = (row for row in self.rows if show_all or row.has_failure)
        return tuple(dict.fromkeys(assumption for row in rows for assumption in row.assumptions))

    @property
    def counterexamples(self) -> tuple[Assumption, ...]:
        """The first counterexample for each code and subject in the unverified rows."""
        first: dict[object, Assumption] = {}
        for row in self.rows:
            for item in row.counterexamples:
                first.setdefault((item.code, subjects_of(item)), item)
        return tuple(first.values())

    @property
    def is_refused(self) -> bool:
        """Whether every combination of values was rejected, so that no prediction was made."""
        return bool(self.rows) and all(row.refusal for row in self.rows)


def text(
    answered: ResultTable, *, colour: bool, all_assumptions: bool = False, width: int | None = None
) -> str:
    """Format the table for a terminal: a numbered list of expectations, then one line per combination.

    The text above and below the table is wrapped to ``width``.
    """
    columns = answered.expectations
    size = count(len(answered.rows), "combination")
    lines = [f"{answered.name}  {size}"]
    lines += wrap_lines((f"  {number}: {_heading(where)}" for number, where in enumerate(columns, 1)), width)
    head = [axis.path.text for axis in answered.question.axes] + [str(n) for n in range(1, len(columns) + 1)]
    body = []
    for row in answered.rows:
        cells = [value.text for value in row.setting] + _words(row, len(columns))
        body.append([truncate(cell, _MAX_CELL_WIDTH) for cell in cells])
    widths = [max(map(len, column)) for column in zip(head, *body, strict=True)]
    lines.append(_line(head, widths))
    painter = Painter(on=colour)
    assumptions = answered.listed_assumptions(show_all=all_assumptions)
    marked = [bool(row.assumptions) and (all_assumptions or row.has_failure) for row in answered.rows]
    marks_rows = sum(marked) < sum(not row.refusal for row in answered.rows)
    for row, cells, is_marked in zip(answered.rows, body, marked, strict=True):
        bad = [False] * len(row.setting) + _bad(row, len(columns))
        mark = f"{_GAP}*" if marks_rows and is_marked else ""
        lines.append(_line(cells, widths, bad, painter) + mark)
    rows = "the rows marked *" if marks_rows else "these results"
    below = counterexample_lines(answered.counterexamples)
    below += block(assumptions, show_all=all_assumptions, heading=f"{rows} depend on {counted(assumptions)}:")
    lines += wrap_lines((f"  {line}" for line in below), width)
    return "\n".join(lines)


def as_csv(tables: Sequence[ResultTable]) -> str:
    """Return one CSV table (RFC 4180) for all variants, with a column for each distinct expectation."""
    axes = [axis.path.text for axis in tables[0].question.axes]
    columns = list(dict.fromkeys(_heading(where) for table in tables for where in table.expectations))
    out = io.StringIO()
    writer = csv.writer(out, lineterminator="\n")
    writer.writerow(["variant", *axes, *columns])
    for table in tables:
        own = [_heading(where) for where in table.expectations]
        for row in table.rows:
            cells_by_heading = dict(zip(own, _words(row, len(own)), strict=True))
            values = [value.text for value in row.setting]
            writer.writerow(
                [table.question.variant.name, *values, *(cells_by_heading.get(name, "") for name in columns)]
            )
    return out.getvalue()


def as_data(tables: Sequence[ResultTable]) -> dict[str, Any]:
    """Return all tables as JSON-compatible data. Keys may be added later but will not change meaning."""
    question = tables[0].question
    return {
        "file": str(question.variant.file),
        "vary": [axis.path.text for axis in question.axes],
        "variants": [_table_data(table) for table in tables],
    }


def _table_data(table: ResultTable) -> dict[str, Any]:
    axes = [axis.path.text for axis in table.question.axes]
    return {
        "variant": table.question.variant.name,
        "expectations": [
            {"file": str(where.file), "line": where.line, "text": where.text} for where in table.expectations
        ],
        "rows": [
            {
                "setting": dict(zip(axes, (to_data(value.node) for value in row.setting), strict=True)),
                "refusal": row.refusal or None,
                "outcomes": [_cell_data(cell) for cell in row.cells],
                "assumptions": [assumption.as_data() for assumption in row.assumptions],
                "counterexamples": [assumption.as_data() for assumption in row.counterexamples],
            }
            for row in table.rows
        ],
    }


def _cell_data(cell: Cell) -> dict[str, Any]:
    first = cell.first_wrong
    return {
        "status": cell.state,
        "figure": cell.figure,
        "expected": cell.expected,
        "got": cell.got,
        "first_wrong": None if first is None else asdict(first),
        "cause": cell.cause,
    }


def _heading(where: Origin) -> str:
    return f"{where.file.name}:{where.line}  {' '.join(where.text.split())}"


def _words(row: Row, columns: int) -> list[str]:
    return [_REFUSED] * columns if row.refusal else [cell.text for cell in row.cells]


def _bad(row: Row, columns: int) -> list[bool]:
    return [True] * columns if row.refusal else [cell.state != Status.PASSED.value for cell in row.cells]


def _line(
    cells: Sequence[str], widths: Sequence[int], bad: Sequence[bool] = (), painter: Painter | None = None
) -> str:
    """Format one line. Failed cells are coloured after padding, so that the columns stay aligned."""
    padded = [f"{cell:{width}}" for cell, width in zip(cells, widths, strict=True)]
    padded[-1] = padded[-1].rstrip()
    if painter is not None:
        padded = [painter.wrong(text) if wrong else text for text, wrong in zip(padded, bad, strict=True)]
    return f"  {_GAP.join(padded)}".rstrip()
