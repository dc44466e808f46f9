"""Escape sequences do not reach the terminal, and secrets do not reach the files of a run."""

import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast.errors import ExitCode

TITLE = "\x1b]0;another title\x07"
SCENARIO = """\
scenario: "A ring\\e[2J"
source: a test
duration: 8s
assumptions:
  - {kind: guess, file: "sw1\\e[8m.cfg", text: "\\x9b2K", reason: "a guess\\b\\b\\b"}
network:
  switches:
    sw1: {profile: linux-bridge}
  nodes:
    n: {count: 2, on: sw1}
traffic:
  ring:
    corosync: [n1, n2]
    config: |
      <cluster name="demo" config_version="1">
        <fencedevices><fencedevice agent="fence_apc" passwd="MARKER1" community="MARKER2"/></fencedevices>
      </cluster>
  data: {group: 239.192.0.1}
expect:
  - {deliver: data, result: none, why: "\\e]0;another title\\a"}
"""


@pytest.fixture(autouse=True)
def _in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["predict", "plan", "explain --from n1 --to n2 --stream data", "read"])
@pytest.mark.usefixtures("warm_python")
def test_no_control_character_is_printed(command):
    file = Path(f"a{TITLE}.scenario.yaml")
    file.write_text(SCENARIO, encoding="utf-8")
    arguments = [sys.executable, "-m", "multicast_harness", *command.split(), file]
    done = subprocess.run(arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    output = done.stdout.decode()
    assert "a\\u001b]0;another title\\u0007" in output
    assert output.replace("\n", "").isprintable()


def test_run_has_no_secrets_and_can_be_evaluated_and_replayed(mcast):
    Path("ring.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    first = mcast("run", "ring.scenario.yaml", "--backend", "model", "--folder", "runs", "--html", "run.html")
    assert first.code is ExitCode.FAILED
    assert "MARKER" not in first.out + first.err
    (folder,) = Path("runs").iterdir()
    Path("ring.scenario.yaml").unlink()
    assert mcast("judge", str(folder)).code is ExitCode.FAILED
    Path("copy.scenario.yaml").write_bytes((folder / "scenario-as-run.yaml").read_bytes())
    assert mcast("predict", "copy.scenario.yaml").code is ExitCode.FAILED
    assert [path for path in Path().rglob("*") if path.is_file() and b"MARKER" in path.read_bytes()] == []


def test_a_suggested_command_quotes_the_file_name(mcast):
    assert shlex.join(["python3", "my tools.pyz"]) in mcast("tools", "my tools.pyz").err
