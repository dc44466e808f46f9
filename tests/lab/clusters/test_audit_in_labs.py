"""The command that ``mcast audit`` prints reproduces a finding, and its remedy, in a lab."""

import json
import shlex

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from multicast_harness import shipped

pytestmark = pytest.mark.lab


def test_a_finding_is_reproduced_by_its_command(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    scenario = shipped.folder("scenarios") / "cluster" / "two-links-on-one-switch.scenario.yaml"
    assert execute(["audit", f"{scenario}::one-switch", "--format", "json", "--jobs", "1"]) is ExitCode.FAILED
    (finding,) = json.loads(capsys.readouterr().out)["findings"]
    assert finding["remedy_simulated"]
    assert execute(shlex.split(finding["command"])[1:]) is ExitCode.PASSED, capsys.readouterr().out
