"""``mcast watch`` plays a run's folder on a terminal, takes keys, and leaves the terminal as it was."""

from contextlib import closing
from pathlib import Path

import pytest
from click.testing import CliRunner

from _mcast.cli import cli
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.session import run_plan
from _mcast.plan.build import build_all
from support.processes.terminal import Terminal

NOBODY_ASKS = """\
scenario: "Nobody asks [red]\\e[31m"
source: the test
network:
  switches:
    sw1: {profile: juniper-ex}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, until: 300s, result: all}
"""


@pytest.fixture(scope="module")
def run(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("watched")
    file = folder / "asks.scenario.yaml"
    file.write_text(NOBODY_ASKS)
    (plan,) = build_all(file)
    outcome = run_plan(RunRequest(plan=plan, backend="model", parent=folder))
    assert outcome.folder is not None
    return outcome.folder


@pytest.mark.slow
def test_keys_control_playback_and_terminal_is_restored(run: Path) -> None:
    with closing(Terminal("watch", str(run))) as terminal:
        terminal.wait_for("quit")
        terminal.press("\x1b[F")
        terminal.wait_for(r"301\.0 s of 301\.0 s")
        terminal.wait_for("no longer receives totem")
        terminal.press("\x1b[H ")
        terminal.wait_for("paused")
        terminal.press("q")
        terminal.wait_for("exit code 0\r\n[0-9a-f:]+\r\n")
        before, after = terminal.settings()
        assert before == after
        assert terminal.shown.rindex("\x1b[?1049l") > terminal.shown.rindex("\x1b[?1049h")
        assert "Nobody asks [red] ::" in terminal.shown


def test_one_line_per_event_is_printed_without_terminal(run: Path) -> None:
    result = CliRunner().invoke(cli, ["watch", str(run)], standalone_mode=False)
    assert result.exception is None
    lines = result.stdout.splitlines()
    assert any(line.endswith("n1: no longer receives totem") for line in lines)
    assert lines[-1].startswith('n1 to n3 stopped receiving stream "totem" after ')


def test_folder_without_run_is_rejected(run: Path) -> None:
    (run.parent / "half").mkdir()
    (run.parent / "half" / "plan.json").write_text("{}")
    result = CliRunner().invoke(cli, ["watch", str(run.parent / "half")], standalone_mode=False)
    assert "run.jsonl is missing" in str(result.exception)
