"""Labs in a kernel of their own: the same verdicts at their own seconds, and nothing outlives them."""

import os
import re
import shlex
import signal
import subprocess
import sys
import time
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.kernels import cache
from _mcast.engine.netns import NetnsBackend
from _mcast.engine.runner import load
from _mcast.engine.runner import pool as pool_module
from _mcast.engine.runner.events import PhaseEntered, Progress
from _mcast.engine.runner.folder import RECORDS
from _mcast.engine.runner.pace import Pace
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.virtual import boot
from _mcast.errors import ExitCode, LabError
from _mcast.plan.build import build_all
from tests.lab.model_comparison import run_both

pytestmark = pytest.mark.usefixtures("kernel")

SCENARIO = """\
scenario: nobody asks, and a querier heals it
source: a test
speed: 100
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 3, on: sw1}}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
timeline:
  - {at: 280s, name: asked, set: {switch: sw1, querier: on}}
expect:
  - {deliver: totem, until: 250s, result: all}
  - {deliver: totem, from: 262s, until: 279s, result: none}
  - {heals: totem, after: asked, within: 15s}
"""


@pytest.mark.lab
def test_virtual_time_lab_matches_model(tmp_path):
    outcome = run_both(tmp_path, SCENARIO, backend="virtual")
    assert outcome.impairments == ""
    assert outcome.kernel == cache.kernels()[0].release


BRIDGE = """\
scenario: a Linux bridge asks every 125 s, and keeps all members
source: a test
speed: 100
duration: 400s
network:
  switches: {br1: {profile: linux-bridge, querier: on}}
  nodes: {n: {count: 3, on: br1}}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, result: all}
  - {queries: n1, until: 390s, count: {at_least: 3}, source: br1}
"""


@pytest.mark.lab
def test_linux_bridge_queries_at_unscaled_intervals(tmp_path):
    """At this speed a lab in this machine's time refuses: the bridge asks once a second at most."""
    outcome = run_both(tmp_path, BRIDGE, backend="virtual")
    assert "below the minimum of 1 s" in " ".join(NetnsBackend().refusals(replace(outcome.plan, speed=100.0)))


@pytest.mark.lab
@pytest.mark.parametrize(("text", "switch"), [(SCENARIO, "sw1"), (BRIDGE, "br1")], ids=["emulated", "bridge"])
def test_records_and_captures_are_independent_of_earlier_runs(tmp_path, text, switch):
    file = tmp_path / "mine.scenario.yaml"
    file.write_text(text, encoding="utf-8")
    (plan,) = build_all(file)
    seen = {}
    with Pool(jobs=1) as pool:
        for number, seed in enumerate((1, 2, 1, 1, 2, 1)):
            request = RunRequest(
                plan=replace(plan, seed=seed), backend="virtual", parent=tmp_path, captures=((switch, "p1"),)
            )
            pool.submit(str(number), request)
            folder = pool.wait(str(number)).folder
            left = ((folder / RECORDS).read_bytes().split(b"\n"), (folder / f"{switch}-p1.pcap").read_bytes())
            records, capture = seen.setdefault(seed, left)
            assert left[0] == records, f"run {number}"
            assert left[1] == capture, f"run {number}"
    assert seen[1][0][1:] != seen[2][0][1:]


SHOW_THREADS = """\
import os, pathlib
from _mcast.net.sockets.system_calls import mount
mount("proc", "/proc", "proc")
with open(__file__ + ".out", "w") as out:
    for name in pathlib.Path("/proc").glob("[0-9]*/comm"):
        print(os.sched_getparam(int(name.parent.name)).sched_priority, name.read_text().strip(), file=out)
"""


@pytest.mark.lab
def test_kernel_threads_have_fixed_priorities_above_the_lab(tmp_path):
    """Under the fair scheduler about one run in some hundreds differs, which the test above seldom meets."""
    script = tmp_path / "threads"
    script.write_text(SHOW_THREADS)
    (tmp_path / boot.INIT_SCRIPT).write_text(shlex.join(("exec", sys.executable, str(script))))
    subprocess.run(
        boot.command(cache.find()),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        cwd=tmp_path,
        start_new_session=True,
        timeout=120,
        check=False,  # a kernel panics when its first process ends
    )
    found = re.findall(r"(\d+) (ksoftirqd|kworker/[0u])", script.with_suffix(".out").read_text())
    assert set(found) == {("4", "ksoftirqd"), ("3", "kworker/0"), ("2", "kworker/u")}


@pytest.mark.lab
@pytest.mark.parametrize("jobs", [1, 2, None])
def test_pool_runs_one_lab_per_core_regardless_of_load_unless_limited(tmp_path, monkeypatch, jobs):
    monkeypatch.setattr(load, "cores", lambda: 2)
    monkeypatch.setattr(Pace, "has_room", lambda _: False)
    file = tmp_path / "mine.scenario.yaml"
    file.write_text(SCENARIO, encoding="utf-8")
    (plan,) = build_all(file)
    seen = []
    with Pool(jobs=jobs, listen=seen.append) as pool:
        for key in "abc":
            pool.submit(key, RunRequest(plan=plan, backend="virtual", parent=tmp_path, suffix=f"-{key}"))
        assert sum(isinstance(event, PhaseEntered) for event in seen) == (jobs or 2)
        assert [pool.wait(key).status for key in "abc"] == [Status.PASSED] * 3


NARROW = """\
scenario: a trunk that is wide enough for what is sent in time
source: a test
speed: 20
duration: 40s
network:
  switches: {sw1: {profile: juniper-ex, querier: on}, sw2: {profile: juniper-ex}}
  links: [[sw1, sw2]]
  nodes: {n1: {on: sw1}, n2: {on: sw2}}
traffic:
  backup: {group: 239.192.3.21, senders: n1, rate: 50/s, size: 1250}
timeline:
  - {at: 2s, name: narrowed, impair: {between: [sw1, sw2], rate: 1Mbit/s, queue: 30000}}
expect:
  - {deliver: backup, result: all}
"""


@pytest.mark.lab
def test_run_invalidated_by_host_stall_is_retried_in_virtual_time(tmp_path):
    """A lab that stood still for half a second sends more at once than its trunk can queue."""
    file = tmp_path / "narrow.scenario.yaml"
    file.write_text(NARROW, encoding="utf-8")
    (plan,) = build_all(file)
    stalled = []

    def listen(event):
        if isinstance(event, Progress) and event.at_s > 5 and not stalled:
            stalled.extend(pool._labs())
            for lab in stalled:
                os.kill(lab, signal.SIGSTOP)
            time.sleep(0.5)
            for lab in stalled:
                os.kill(lab, signal.SIGCONT)

    with Pool(listen=listen) as pool:
        pool.submit("narrow", RunRequest(plan=plan, backend="netns", parent=tmp_path / "runs"))
        outcome = pool.wait("narrow")

    assert stalled
    assert (outcome.backend, outcome.status, outcome.impairments) == ("virtual", Status.PASSED, "")
    (remark,) = outcome.remarks
    assert remark.startswith("retried in virtual time because this host had scheduling delays of up to ")


FORGETS = """\
scenario: a switch that forgets
source: a test
speed: 100
duration: 300s
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 2, on: sw1}}
traffic:
  totem: {group: 239.192.3.20}
expect: [{deliver: totem, result: all}]
"""
RESTRICTED_HOST = str(Path(__file__).parents[1] / "restricted_host.py")
GUIDE = Path(__file__).parents[3] / "docs/guides/reports.md"


def ran(folder, *command, **environment):
    return subprocess.run(
        (sys.executable, *command),
        cwd=folder,
        env=os.environ | environment,
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.lab
def test_unprivileged_user_needs_no_user_namespaces(tmp_path):
    first = re.search(r"^```yaml\n(.*?)^```$", GUIDE.read_text(encoding="utf-8"), re.DOTALL | re.MULTILINE)
    (tmp_path / "mine.scenario.yaml").write_text(first[1], encoding="utf-8")
    command = (RESTRICTED_HOST, "no-user-namespaces", "run", "mine.scenario.yaml")

    refused = ran(tmp_path, *command, "--backend", "netns")
    done = ran(tmp_path, *command)

    assert refused.returncode == ExitCode.HOST_CANNOT, refused
    assert "user namespaces are disabled" in refused.stdout
    assert done.returncode == ExitCode.FAILED, done
    assert "mine::as-shipped [virtual seed=1]  FAILED  1 of 1 expectation" in done.stdout
    assert "sw1 has never received a query" in done.stdout
    assert "no switch, router or host in the network runs an IGMP querier" in done.stdout
    assert "mine::querier-on [virtual seed=1]  PASSED  1 expectation" in done.stdout


@pytest.mark.lab
@pytest.mark.parametrize(
    ("backend", "disk", "unwritten", "cure"),
    [
        ("netns", "runs", "run.jsonl", "--folder DIR"),
        ("virtual", "runs", "run.jsonl", "--folder DIR"),
        ("virtual", "temporary", "records.jsonl", "set TMPDIR to another folder"),
    ],
)
def test_full_disk_is_reported_with_hint(tmp_path, backend, disk, unwritten, cure):
    (tmp_path / "mine.scenario.yaml").write_text(NARROW, encoding="utf-8")
    for folder in ("runs", "temporary"):
        (tmp_path / folder).mkdir()
    command = (RESTRICTED_HOST, f"{disk}=100k", "run", "--backend", backend, "--folder", "runs")

    done = ran(tmp_path, *command, "mine.scenario.yaml", TMPDIR=str(tmp_path / "temporary"))

    assert done.returncode == ExitCode.HOST_CANNOT, done
    problem = f"{unwritten} cannot be written: No space left on device"
    assert f"{problem}; fix: free some disk space, or " in done.stdout
    assert cure in done.stdout


@pytest.mark.lab
def test_timed_out_lab_is_terminated_and_next_lab_runs(tmp_path, monkeypatch):
    file = tmp_path / "narrow.scenario.yaml"
    file.write_text(NARROW, encoding="utf-8")
    (plan,) = build_all(file)
    with Pool(jobs=1) as pool:
        with monkeypatch.context() as patch:
            # Less than no time is left: the run's own, and as much for each of two hosts, is taken away.
            patch.setattr(pool_module, "GRACE_S", -4 * plan.duration_s)
            pool.submit("slow", RunRequest(plan=plan, backend="virtual", parent=tmp_path / "runs"))
            slow = pool.wait("slow")
        pool.submit("next", RunRequest(plan=plan, backend="virtual", parent=tmp_path / "runs"))
        following = pool.wait("next")

    assert isinstance(slow.error, LabError)
    assert (slow.is_timed_out, following.is_timed_out) == (True, False)
    assert "the lab timed out after " in str(slow.error)
    assert following.status is Status.PASSED, following


@pytest.mark.lab
def test_pytest_runs_scenarios_in_virtual_time_and_compares_them(tmp_path):
    (tmp_path / "mine.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    options = ("--harness-backend", "virtual", "--harness-compare", "--junitxml", "junit.xml")

    done = ran(tmp_path, "-m", "pytest", "-v", *options, "mine.scenario.yaml")

    assert done.returncode == ExitCode.PASSED, done.stdout + done.stderr
    assert "mine.scenario.yaml::base[virtual] PASSED" in done.stdout
    told = (tmp_path / "junit.xml").read_text(encoding="utf-8")
    assert 'name="backend" value="virtual"' in told
    assert 'name="compared" value="model: alike"' in told


@pytest.mark.lab
def test_persistent_lab_and_fix_verification_need_no_user_namespaces(tmp_path):
    (tmp_path / "mine.scenario.yaml").write_text(FORGETS, encoding="utf-8")

    def mcast(*arguments):
        done = ran(tmp_path, RESTRICTED_HOST, "no-user-namespaces", *arguments)
        assert done.returncode == ExitCode.PASSED, done
        return done.stdout

    name = f"virtual-{os.getpid()}"
    mcast("up", "--backend", "virtual", "--name", name, "mine.scenario.yaml")
    assert mcast("exec", "--lab", name, "n1", "--", "sh", "-c", "hostname; id -u") == "n1\n0\n"
    assert f"\n{name} " in mcast("ps")
    mcast("down", "--lab", name)
    assert "in a lab: the run without the fix failed, and the run with it passed" in mcast(
        "fix", "mine.scenario.yaml"
    )


def kernels_of(folder):
    """The processes of kernels in user mode whose lab's files are in a folder."""
    found = []
    for entry in Path("/proc").iterdir():
        if entry.name.isdigit():
            try:
                is_kernel = (entry / "cwd").readlink().is_relative_to(folder)
                if is_kernel or os.fsencode(folder) in (entry / "cmdline").read_bytes():
                    found.append(int(entry.name))
            except OSError:
                continue  # it has ended
    return found


def wait_until(condition, limit_s=60.0):
    end_s = time.monotonic() + limit_s
    while not condition():
        assert time.monotonic() < end_s
        time.sleep(0.001)


def folder_of(folder):
    """What a command does before it starts a kernel."""
    return list(folder.iterdir())


@pytest.mark.lab
@pytest.mark.parametrize(
    ("how", "begun"), [(signal.SIGKILL, kernels_of), (signal.SIGINT, kernels_of), (signal.SIGINT, folder_of)]
)
@pytest.mark.parametrize("command", [("run",), ("up", "--attached")])
def test_no_process_outlives_the_command(tmp_path, command, how, begun):
    file = tmp_path / "mine.scenario.yaml"
    file.write_text(SCENARIO, encoding="utf-8")
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    with subprocess.Popen(
        (sys.executable, "-m", "multicast_harness", *command, "--backend", "virtual", str(file)),
        cwd=tmp_path,
        env=os.environ | {"TMPDIR": str(temporary)},
        stderr=subprocess.DEVNULL,
    ) as process:
        # Check the folder first, because scanning all processes at every poll is expensive.
        wait_until(lambda: folder_of(temporary) and begun(temporary))
        process.send_signal(how)
    wait_until(lambda: not folder_of(temporary) and not kernels_of(temporary))


@pytest.mark.lab
def test_kernel_boots_with_spaces_and_long_paths_in_the_environment(tmp_path):
    (tmp_path / "mine.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    temporary = tmp_path.joinpath("""it's "a" $folder""", *["long name " * 20] * 4)
    temporary.mkdir(parents=True)
    python = temporary / "my python"
    python.symlink_to(sys.prefix)
    path = os.pathsep.join((os.environ["PATH"], *["/mnt/c/Program Files/Git"] * 200))
    command = (python / "bin/python", "-m", "multicast_harness", "run", "--backend", "virtual")
    done = subprocess.run(
        (*command, "mine.scenario.yaml"),
        cwd=tmp_path,
        env=os.environ | {"PATH": path, "TMPDIR": str(temporary)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == ExitCode.PASSED, done.stdout + done.stderr
