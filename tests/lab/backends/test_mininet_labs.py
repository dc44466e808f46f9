"""Mininet: labs in networks that it builds, and the harness's switches in its own."""

import os
import re
import signal
import subprocess
import time
from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.cli import execute
from _mcast.engine.mininet import MininetBackend
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ExitCode, HostError
from _mcast.plan.build import build_all
from tests.lab import another_user

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("mininet")]

LIMIT_S = 60
SCENARIO = """
scenario: Switches of every kind, and a cable that delays
source: made for this test
speed: 20
duration: 40s
network:
  switches:
    sw1: {profile: class-c, querier: on}
    vmbr0: {profile: linux-bridge}
    ovs1: {profile: ovs, emulated: on}
  nodes:
    a: {count: 2, on: sw1}
    b: {count: 2, on: vmbr0}
    c: {on: ovs1}
  links:
    - {between: [sw1, vmbr0], impair: {delay: 200ms}}
    - [vmbr0, ovs1]
traffic:
  totem: {group: 239.192.0.1, rate: 1/s}
timeline:
  - {at: 10s, link_down: b1}
  - {at: 20s, link_up: b1}
expect:
  - {deliver: totem, senders: a2, to: [a1, b2, c], result: all}
  - {deliver: totem, senders: a2, to: b1, from: 11s, until: 19s, result: none}
"""


@pytest.fixture(autouse=True, scope="module")
def _mininet_is_here():
    try:
        MininetBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))


def test_lab_matches_model_whatever_the_shell_variables(tmp_path, monkeypatch):
    monkeypatch.setenv("PROMPT_COMMAND", "echo prompt")
    monkeypatch.setenv("PS0", "running")
    path = tmp_path / "mininet.scenario.yaml"
    path.write_text(SCENARIO, encoding="utf-8")
    (plan,) = build_all(path)
    with Pool(jobs=1) as pool:
        pool.submit("mininet", RunRequest(plan=plan, backend="mininet", parent=tmp_path, compare="model"))
        outcome = pool.wait("mininet")
    assert outcome.status is Status.PASSED, (outcome.error, outcome.verdicts)
    assert outcome.comparison is not None
    assert not outcome.comparison.differences


LAB = """\
import sys, tempfile
from pathlib import Path
from _mcast.engine.common.base import Options
from _mcast.engine.mininet import MininetBackend
from _mcast.analysis.observations.model import Phase
from _mcast.plan.build import build_all

(plan,) = build_all(Path(sys.argv[1]))
def emit(record):
    if isinstance(record, Phase):
        print(record.name, flush=True)
MininetBackend().run(plan, Options(folder=Path(tempfile.mkdtemp())), emit)
"""


def nodes_below(pid):
    """The shells of Mininet's nodes whose ancestor is a process."""
    parents, shells = {}, []
    for path in Path("/proc").glob("[0-9]*"):
        try:
            rest = (path / "stat").read_text(encoding="utf-8").rpartition(")")[2].split()
            command = (path / "cmdline").read_bytes()
        except FileNotFoundError, ProcessLookupError:
            continue
        if rest[0] not in "ZX":
            parents[int(path.name)] = int(rest[1])
            shells += [int(path.name)] if b"mininet:" in command else []

    def is_below(process):
        while process and process != pid:
            process = parents.get(process)
        return process == pid

    return list(filter(is_below, shells))


def test_unprivileged_lab_runs_and_is_cleaned_up_when_killed(tmp_path):
    user = another_user.NOBODY if os.geteuid() == 0 else 0
    tmp_path.chmod(0o755)
    path = tmp_path / "mininet.scenario.yaml"
    path.write_text(SCENARIO.replace("speed: 20", "speed: 1"), encoding="utf-8")
    asked = another_user.command(user, LAB, str(path), sees=tmp_path)
    with subprocess.Popen(asked, stdout=subprocess.PIPE, text=True) as process:
        assert "settle\n" in process.stdout, "the lab ended before it was built"
        shells = nodes_below(process.pid)
        assert len(shells) == 9, "three switches, five hosts, and where the cut cable meets"
        process.send_signal(signal.SIGKILL)
    deadline_s = time.monotonic() + LIMIT_S
    while left := [pid for pid in shells if Path(f"/proc/{pid}").exists()]:
        assert time.monotonic() < deadline_s, f"waited {LIMIT_S} s for the kernel to end {left}"
        time.sleep(0.01)


APART = (
    "unshare",
    "--user",
    "--map-root-user",
    "--net",
    "--mount",
    "--pid",
    "--fork",
    "--kill-child",
    "--mount-proc",
    "sh",
    "-ec",
    """
    mount -t tmpfs tmpfs /run
    mkdir /run/clone
    mount --rbind "$0" /run/clone
    mount -t tmpfs tmpfs /tmp
    mkdir -p "$0"
    mount --rbind /run/clone "$0"
    ip link set lo up
    exec "$@"
    """,
    str(Path(__file__).parents[3]),
)
"""mn cleans up by names if anything fails: here it sees its own processes and files alone.

This clone stays where it is, also below /tmp.
"""


def test_mininet_can_use_harness_switches_and_topologies(capsys):
    assert execute(["mininet"]) is ExitCode.PASSED
    file, line = capsys.readouterr().out.splitlines()
    sudo, *mn = line[: line.index(" --custom ")].split()
    assert sudo == "sudo"
    # If datagrams still arrive 30 s after the membership should expire, the result is "received until the
    # end". At speed 50, this margin is 0.6 s of real time.
    network = ("--topo", "two-switches,3", "--switch", "juniper-ex,speed=50")
    options = ("--custom", file, *network, "--test", "mcast")
    done = subprocess.run(
        (*APART, *mn, *options), capture_output=True, text=True, timeout=LIMIT_S, check=False
    )
    said = done.stdout + done.stderr
    assert re.search(r"n1: n2 never received, n3 received until about \d+ s", said), said
