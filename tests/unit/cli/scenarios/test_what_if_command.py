import csv
import io
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from _mcast.cli.scenarios import what_if
from _mcast.errors import ExitCode

Mcast = Callable[..., Any]

SCENARIO = """\
scenario: A switch without a querier
source: a test
speed: 100
duration: 280s
network:
  switches:
    sw1: {profile: juniper-ex}
  nodes:
    n: {count: 2, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, until: 280s, result: all}
variants:
  as-shipped: {}
  source:
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {switch: sw1, at: 270s, querier: 10.77.254.1}
"""


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.chdir(tmp_path)
    Path("lost.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    return "lost.scenario.yaml"


def test_single_variant_prints_one_table(mcast: Mcast, file: str) -> None:
    result = mcast("what-if", f"{file}::as-shipped", "--vary", "switches.*.querier=on,off")

    assert result.code is ExitCode.PASSED
    lines = result.out.splitlines()
    assert lines[0] == "lost::as-shipped  2 combinations"
    assert lines[1] == "  1: lost.scenario.yaml:13  deliver: totem, until: 280s, result: all"
    assert lines[2].split() == ["switches.*.querier", "1"]
    assert lines[3].split() == ["on", "passed"]
    assert lines[4].split()[:4] == ["off", "failed:", "lost", "at"]
    assert result.err == ""
    assert not Path(".harness").exists()


def test_each_variant_has_separate_table(mcast: Mcast, file: str) -> None:
    result = mcast("what-if", file, "--vary", "nodes.count=2..4")

    blocks = result.out.split("\n\n")
    assert [block.splitlines()[0] for block in blocks] == [
        "lost::as-shipped  3 combinations",
        "lost::source  3 combinations",
    ]
    assert (
        blocks[1].splitlines()[2] == "  2: lost.scenario.yaml:19  switch: sw1, at: 270s, querier: 10.77.254.1"
    )


def test_csv_and_json_output(mcast: Mcast, file: str) -> None:
    options = ("--vary", "switches.sw1.querier=on,off", "--vary", "seed=1..2")

    rows = list(csv.reader(io.StringIO(mcast("what-if", file, *options, "--format", "csv").out)))
    found = json.loads(mcast("what-if", file, *options, "--format", "json").out)

    assert rows[0][:3] == ["variant", "switches.sw1.querier", "seed"]
    assert [row[:3] for row in rows[1:5]] == [
        ["as-shipped", "on", "1"],
        ["as-shipped", "on", "2"],
        ["as-shipped", "off", "1"],
        ["as-shipped", "off", "2"],
    ]
    assert len(rows) == 9
    assert [table["variant"] for table in found["variants"]] == ["as-shipped", "source"]
    assert [[cell["status"] for cell in row["outcomes"]] for row in found["variants"][1]["rows"]] == [
        ["passed", "passed"],
        ["passed", "passed"],
        ["failed", "failed"],
        ["failed", "failed"],
    ]
    assert found["variants"][1]["rows"][3]["setting"] == {"switches.sw1.querier": "off", "seed": 2}


def test_all_errors_are_reported_before_predicting(mcast: Mcast, file: str) -> None:
    result = mcast("what-if", file, "--vary", "switches.sw1.querier=maybe", "--vary", "nodes.m.count=2")

    assert result.code is ExitCode.BAD_INPUT
    assert result.out == ""
    assert result.err.splitlines() == [
        '--vary switches.sw1.querier=maybe: expected on, off or a mapping of settings, got "maybe"',
        '--vary nodes.m.count=2: unknown path "nodes.m"; available paths: nodes.n',
    ]


def test_invalid_combination_is_rejected_in_its_row(mcast: Mcast, file: str) -> None:
    result = mcast("what-if", f"{file}::as-shipped", "--vary", "duration=250s,280s")

    assert result.code is ExitCode.BAD_INPUT
    assert result.out.splitlines()[3].split() == ["250s", "refused"]
    assert result.err.startswith("refused:\nduration=250s: lost.scenario.yaml:13:")


def test_no_table_is_printed_if_all_combinations_are_rejected(mcast: Mcast, file: str) -> None:
    result = mcast("what-if", file, "--vary", "switches.sw1.profile=juniper-xe")

    assert result.code is ExitCode.BAD_INPUT
    assert result.out == ""
    assert result.err.splitlines() == [
        "refused:",
        '--vary switches.sw1.profile=juniper-xe: unknown profile "juniper-xe"; did you mean "juniper-ex"?',
    ]


def test_too_many_combinations_require_all_option(mcast: Mcast, file: str) -> None:
    result = mcast("what-if", file, "--vary", "seed=1..200", "--vary", "nodes.n.count=2..101")

    assert result.code is ExitCode.BAD_INPUT
    assert "40000 combinations exceed the limit of 10000; use --no-limit" in result.err


def test_all_option_lifts_combination_limit(mcast: Mcast, file: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(what_if, "MAX_COMBINATIONS", 3)
    arguments = ("what-if", f"{file}::as-shipped", "--vary", "seed=1..4")

    assert mcast(*arguments).code is ExitCode.BAD_INPUT
    assert mcast(*arguments, "--all").code is ExitCode.PASSED


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (("nowhere.yaml", "--vary", "seed=1"), "nowhere.yaml: no such file or folder"),
        (("lost.scenario.yaml::as-shiped", "--vary", "seed=1"), 'did you mean "as-shipped"?'),
        (("lost.scenario.yaml",), "--vary"),
        (("lost.scenario.yaml", "--vary", "seed"), "expected PATH=VALUES"),
    ],
)
def test_wrong_usage_exits_4(mcast: Mcast, file: str, arguments: tuple[str, ...], words: str) -> None:
    result = mcast("what-if", *arguments)

    assert result.code is ExitCode.BAD_INPUT
    assert words in result.err


def test_ctrl_c_prints_completed_rows(mcast: Mcast, file: str, monkeypatch: pytest.MonkeyPatch) -> None:
    answers = what_if.answers

    def interrupted(*given: Any, **named: Any) -> Any:
        rows = answers(*given, **named)
        yield next(rows)
        raise KeyboardInterrupt

    monkeypatch.setattr(what_if, "answers", interrupted)

    result = mcast("what-if", file, "--vary", "seed=1..4")

    assert result.code is ExitCode.INTERRUPTED
    assert result.out.startswith("lost::as-shipped  1 combination\n")
    assert result.err == "interrupted after 1 of 8 combinations\n"
