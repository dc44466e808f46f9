import csv
import io
import json
from collections.abc import Callable
from dataclasses import replace

import pytest

from _mcast.testing.what_if.answer import answers
from _mcast.testing.what_if.question import Question
from _mcast.testing.what_if.table import ResultTable, as_csv, as_data, text

Ask = Callable[..., Question]


@pytest.fixture
def answered(ask: Ask) -> ResultTable:
    question = ask("switches.*.querier=on,off", "traffic.totem.start=0s,400s")
    return ResultTable(question=question, rows=tuple(answers(question, jobs=1)))


def test_text_table_numbers_expectations_and_has_row_per_setting(answered: ResultTable) -> None:
    lines = text(answered, colour=False).splitlines()

    assert lines[:3] == [
        "small::base  4 combinations",
        "  1: small.scenario.yaml:18  deliver: totem, result: all",
        "  2: small.scenario.yaml:19  load: non-members, at_most: 0%",
    ]
    assert lines[3].split() == ["switches.*.querier", "traffic.totem.start", "1", "2"]
    assert {line.index(word) for line, word in zip(lines[4:6], ("passed", "refused"), strict=True)} == {
        lines[3].index("1")
    }
    assert [line.split()[:3] for line in lines[4:8]] == [
        ["on", "0s", "passed"],
        ["on", "400s", "refused"],
        ["off", "0s", "failed:"],
        ["off", "400s", "refused"],
    ]
    assert lines[8] == f"  the rows marked * depend on {len(answered.rows[2].assumptions)} assumptions:"


def test_failed_cells_are_coloured(answered: ResultTable) -> None:
    lines = text(answered, colour=True).splitlines()

    assert ["\x1b[" in line for line in lines[4:8]] == [False, True, True, True]
    assert "\x1b[" not in text(answered, colour=False)


def test_csv_is_one_table_of_all_variants(answered: ResultTable) -> None:
    other = replace(answered.question, variant=replace(answered.question.variant, name="other"))
    fewer = tuple(
        replace(row, expectations=row.expectations[:1], cells=row.cells[:1]) for row in answered.rows
    )

    rows = list(csv.reader(io.StringIO(as_csv([answered, ResultTable(question=other, rows=fewer)]))))

    assert rows[0] == [
        "variant",
        "switches.*.querier",
        "traffic.totem.start",
        "small.scenario.yaml:18  deliver: totem, result: all",
        "small.scenario.yaml:19  load: non-members, at_most: 0%",
    ]
    assert [row[:4] for row in rows[1:3]] == [
        ["base", "on", "0s", "passed"],
        ["base", "on", "400s", "refused"],
    ]
    assert [row[0] for row in rows[1:]] == ["base"] * 4 + ["other"] * 4
    assert rows[5][4] == ""


def test_json_includes_all_verdict_fields(answered: ResultTable) -> None:
    found = json.loads(json.dumps(as_data([answered])))

    assert found["vary"] == ["switches.*.querier", "traffic.totem.start"]
    (table,) = found["variants"]
    assert [expectation["line"] for expectation in table["expectations"]] == [18, 19]
    good, refused, bad, _ = table["rows"]
    assert good["setting"] == {"switches.*.querier": "on", "traffic.totem.start": "0s"}
    assert [cell["status"] for cell in good["outcomes"]] == ["passed", "passed"]
    assert refused["outcomes"] == []
    assert "starts at 400 s" in refused["refusal"]
    cell = bad["outcomes"][0]
    assert cell["status"] == "failed"
    assert cell["first_wrong"]["what"] == "lost"
    assert cell["figure"].startswith(f"lost at {cell['first_wrong']['at_s']:g} s (")
    assert "lost" in cell["got"]


def test_long_cell_is_truncated_only_in_text_output(answered: ResultTable) -> None:
    row = answered.rows[0]
    long = replace(row.cells[0], figure="x" * 100)
    table = replace(answered, rows=(replace(row, cells=(long, row.cells[1])),))

    assert f"passed: {'x' * 29}..." in text(table, colour=False)
    assert "x" * 100 in as_csv([table])
