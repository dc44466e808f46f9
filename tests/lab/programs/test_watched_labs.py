"""``mcast watch`` begins a lab, shows it while it runs, and ends it with Ctrl-C."""

from contextlib import closing
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import Ended
from _mcast.analysis.observations.record import read
from support.processes.terminal import Terminal

pytestmark = pytest.mark.lab

LONG = """\
scenario: Three nodes for an hour
source: the test
network:
  switches:
    sw1: {profile: juniper-ex}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, until: 3600s, result: all}
"""


def test_interrupt_ends_lab_and_restores_terminal(tmp_path: Path) -> None:
    file = tmp_path / "long.scenario.yaml"
    file.write_text(LONG)
    with closing(Terminal("watch", str(file), "--folder", str(tmp_path))) as terminal:
        terminal.wait_for("all members receive from all senders")
        terminal.press("\x03")
        terminal.wait_for("exit code 2\r\n[0-9a-f:]+\r\n")
        before, after = terminal.settings()
        assert before == after
    (folder,) = (one for one in tmp_path.iterdir() if one.is_dir())
    ended = read(folder)[-1]
    assert isinstance(ended, Ended)
    assert ended.status == "interrupted"
