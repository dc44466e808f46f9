"""Every nested format is rejected at the same depth, before its format is detected."""

from pathlib import Path

import pytest

from _mcast import cli
from _mcast.errors import ExitCode
from _mcast.scenario.cluster_config.sections import parse
from _mcast.scenario.source.reader import MAX_DEPTH
from _mcast_site.ingest import file_parser
from _mcast_site.ingest.configs.syntax.nesting import find_excess_nesting

FORMATS = {
    "braces": lambda depth: "totem {\n" * depth + "}\n" * depth,
    "one line": lambda depth: "a { " * depth + "}" * depth,
    "xml": lambda depth: '<?xml version="1.0"?>\n' + '<a b="c"><d/>\n' * depth + "</a>\n" * depth,
    "indentation": lambda depth: "".join(f"{' ' * level}a\n" for level in range(depth + 1)),
}


@pytest.mark.parametrize("name", FORMATS)
def test_limit_is_the_same_for_every_format(name):
    assert not find_excess_nesting(FORMATS[name](MAX_DEPTH))
    assert find_excess_nesting(FORMATS[name](MAX_DEPTH + 1))


def test_filtered_output_without_closing_braces_is_not_nested():
    matches = "".join(f"ge-0/0/{number} {{\n" for number in range(500))
    assert not find_excess_nesting(matches + "vlans {\n  a {\n  }\n}\n" * 100)


@pytest.mark.parametrize("command", ["import", "diagnose"])
@pytest.mark.parametrize("closers", [0, 100_000])
def test_deep_file_is_rejected_without_being_parsed(tmp_path, capsys, monkeypatch, command, closers):
    monkeypatch.delattr(file_parser, "read_all")
    monkeypatch.delattr(file_parser, "read")
    file = tmp_path / "corosync.conf"
    file.write_text("totem {\n" * 100_000 + "}\n" * closers)
    assert cli.execute([command, str(file)]) == ExitCode.BAD_INPUT
    assert f" {MAX_DEPTH} levels" in capsys.readouterr().err


def test_corosync_parser_reports_excess_depth_once():
    problems = []
    parse("totem {\n" * 1000, Path("corosync.conf"), problems)
    assert [problem.line for problem in problems] == [MAX_DEPTH + 1]
