"""Results fit the width of a terminal, while commands, matrices, JSON and piped output stay intact."""

import json
import sys
from pathlib import Path

import pytest

from _mcast import cli
from _mcast.errors import HostError
from _mcast.terminal import strip_sequences, wrap_lines

WIDTH = 64
FILE = "a-file-with-a-name-that-makes-the-command-long.scenario.yaml"
SCENARIO = """\
scenario: A snooping switch without a querier
source: a test
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {a-long-node-name: {count: 4, on: sw1}}
traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
variants:
  fails: {expect: [{deliver: totem, until: 300s, result: all}]}
  passes: {expect: [{deliver: totem, from: 280s, until: 300s, result: none}]}
"""
EXPLAIN = f"explain {FILE}::fails --from a-long-node-name1 --to a-long-node-name2 --at 290s"


@pytest.fixture
def output(mcast, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", str(WIDTH))
    Path(FILE).write_text(SCENARIO, encoding="utf-8")

    def run(command, *, terminal):
        monkeypatch.setattr(sys.stdout, "isatty", lambda: terminal)
        return strip_sequences(mcast(*command.split()).out).splitlines()

    return run


def is_matrix_row(line):
    return all(word in "#+.-" or word.startswith("a-long-node-name") for word in line.split())


def details(lines):
    """Return the indented words that follow the summary, which contains the elapsed time."""
    words = " ".join(lines).split()
    return words[words.index("in") + 3 :]


@pytest.mark.parametrize("variant", ["fails", "passes"])
def test_prediction_fits_the_terminal_and_loses_no_text(output, variant):
    piped = output(f"predict {FILE}::{variant}", terminal=False)
    wrapped = output(f"predict {FILE}::{variant}", terminal=True)
    intact = [line for line in piped if "replay:" in line or is_matrix_row(line)]
    assert len(wrapped) > len(piped)
    assert details(wrapped) == details(piped)
    assert all(line in wrapped for line in intact)
    assert [line for line in wrapped if len(line) > WIDTH and line not in intact] == []


def test_explanation_fits_the_terminal(output):
    assert max(map(len, output(EXPLAIN, terminal=False)[1:])) > WIDTH
    assert max(map(len, output(EXPLAIN, terminal=True)[1:])) <= WIDTH


def test_json_is_not_wrapped(output):
    lines = output(f"predict {FILE}::fails --json", terminal=True)
    assert json.loads("\n".join(lines))["status"] == "failed"
    assert max(map(len, lines)) > WIDTH


def test_continuation_lines_are_aligned_after_the_label():
    wrapped = wrap_lines(["  cause:  the switch has never received a membership query"], 40)
    assert list(wrapped) == ["  cause:  the switch has never received", "          a membership query"]


@pytest.mark.parametrize(
    ("command", "intact"),
    [
        (f"fix {FILE}::fails --no-lab", ("set ", "delete ", "undo: ", "verify: ", "network.")),
        (f"what-if {FILE}::fails --vary switches.*.querier=on,off", ("switches.*", "on ", "off ")),
    ],
    ids=["fix", "what-if"],
)
def test_sentences_are_wrapped_but_commands_and_tables_are_not(output, command, intact):
    piped, wrapped = output(command, terminal=False), output(command, terminal=True)
    kept = [line for line in piped if line.lstrip().startswith(intact)]
    assert kept
    assert len(wrapped) > len(piped)
    assert all(line in wrapped for line in kept)
    assert [
        line for line in wrapped if len(line) > WIDTH and line not in kept and FILE[:20] not in line
    ] == []


def test_error_message_fits_the_terminal(mcast, output, monkeypatch):
    Path("bad.scenario.yaml").write_text(SCENARIO + "nemesis: on\n", encoding="utf-8")
    piped = mcast("check", "bad.scenario.yaml").err
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    wrapped = mcast("check", "bad.scenario.yaml").err
    assert wrapped.split() == piped.split()
    assert max(map(len, wrapped.splitlines())) <= WIDTH < len(piped)


def test_remedy_of_a_host_error_stays_on_one_line(mcast, output, monkeypatch):
    remedy = "sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0 user.max_user_namespaces=1000"

    def fail(*_, **__):
        raise HostError("user namespaces are disabled", remedy)

    monkeypatch.setattr(cli.cli, "main", fail)
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    assert mcast("doctor").err.splitlines() == ["user namespaces are disabled", f"fix: {remedy}"]


@pytest.mark.parametrize(
    "pasted", ['"write memory"', "`ip -d link`", "mcast down my-lab", "--accept 'a b:1'"]
)
def test_command_in_a_sentence_is_not_split(pasted):
    for width in range(20, 50):
        lines = list(
            wrap_lines([f"when you have finished, use {pasted}; then check the result again"], width)
        )
        assert len(lines) > 1
        assert any(pasted in line for line in lines)
