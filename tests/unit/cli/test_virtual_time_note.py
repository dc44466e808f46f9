"""``mcast run`` announces a long run of the installed corosync."""

import pytest

from _mcast.cli import execute
from _mcast.cli.scenarios import run
from _mcast.errors import ExitCode

SCENARIO = """scenario: A cluster
speed: 1
duration: DURATION
network:
  switches: {sw1: {profile: linux-bridge}}
  nodes: {n1: {on: sw1}, n2: {on: sw1}}
traffic:
  ring: {corosync: all, tool: system}
expect:
- {cluster: ring, at: 20s, ring: whole}
"""


@pytest.mark.parametrize(
    ("duration", "options", "has_note"),
    [("300s", [], True), ("30s", [], False), ("300s", ["--backend=virtual"], False), ("300s", ["-q"], False)],
)
def test_note_precedes_only_a_long_real_time_run(tmp_path, monkeypatch, capsys, duration, options, has_note):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(run, "_run", lambda *_: ExitCode.PASSED)
    (tmp_path / "ring.scenario.yaml").write_text(SCENARIO.replace("DURATION", duration))
    assert execute(["run", "ring.scenario.yaml", "--backend=netns", *options]) == ExitCode.PASSED
    assert ("in real time" in capsys.readouterr().err) is has_note
