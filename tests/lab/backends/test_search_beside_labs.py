"""``mcast run`` keeps its labs running while it searches for alternatives, and tears them down on Ctrl-C."""

import json
import os
import signal
import time
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.engine.netns import NetnsBackend
from _mcast.errors import ExitCode, HostError
from _mcast.review import alternatives

pytestmark = pytest.mark.lab

LIMIT_S = 120
SCENARIO = """\
scenario: Two short runs and a run that lasts until it is interrupted
source: a test
duration: 2s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
expect: [{deliver: totem, result: all}]
variants:
  first: {}
  second: {}
  endless: {duration: 3m, speed: 1}
"""


def status_of(prediction):
    return prediction.outcome.status


def find_children():
    children = set()
    for thread in Path("/proc/self/task").iterdir():
        children.update((thread / "children").read_text("ascii").split())
    return children


def test_labs_start_during_a_search_and_ctrl_c_leaves_none(tmp_path, monkeypatch, capsys):
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))
    monkeypatch.chdir(tmp_path)
    Path("a.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    records = Path(".harness/a-endless-netns-1/run.jsonl")

    def search_until_the_last_lab_runs(outcome, limit, batch, *, strict):
        assert not records.exists()
        deadline_s = time.monotonic() + LIMIT_S
        while not (records.exists() and '"arrived"' in records.read_text("utf-8")):
            assert time.monotonic() < deadline_s, "no lab started during the search"
            batch.answer(status_of, outcome.plan)
        os.kill(os.getpid(), signal.SIGINT)
        return batch.answer(status_of, outcome.plan)

    monkeypatch.setattr(alternatives, "with_alternatives", search_until_the_last_lab_runs)
    children = find_children()

    exit_code = execute(
        ["run", "--backend=netns", "--json", "--jobs=1", "--alternatives=200", "a.scenario.yaml"]
    )

    assert exit_code == ExitCode.INTERRUPTED
    statuses = {result["variant"]: result["status"] for result in json.loads(capsys.readouterr().out)}
    assert (statuses["first"], statuses["endless"]) == ("passed", "interrupted")
    assert json.loads(records.read_text("utf-8").splitlines()[-1])["status"] == "interrupted"
    assert find_children() <= children
