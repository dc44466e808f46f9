"""Virtual time advances reproducibly while programs poll, and a remaining stall names its process."""

import json
import sys

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.testing.fixture import open_lab

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel"), pytest.mark.xdist_group("user-programs")]

NETWORK = """\
scenario: One node
source: a test
network:
  switches: {sw1: {}}
  nodes: {n1: {on: sw1}}
"""
POLLER = """\
import _signal as signal, os, select, time
def report(*_):
    print(rounds, time.monotonic_ns(), flush=True)
    os._exit(0)
signal.signal(signal.SIGUSR1, report)
if not os.fork():
    time.sleep(0.02)
    os.kill(os.getppid(), signal.SIGUSR1)
    os._exit(0)
reader, writer = os.pipe()
rounds = 0
{setup}
while True:
    rounds += 1
    {step}
"""
"""A loop that ends only if the clock advances and another process runs."""
ECHO = """\
replies, echo = os.pipe()
if not os.fork():
    os.close(writer)
    while os.read(reader, 1):
        os.write(echo, b"x")
    os._exit(0)
"""
LOOPS = {
    "closed-pipe": ("os.close(writer); poll = select.poll(); poll.register(reader)", "poll.poll(1000)"),
    "select": ("", "select.select([reader], [], [], 0)"),
    "epoll": ("poll = select.epoll()", "poll.poll(0)"),
    "child": ("", "os.waitpid(-1, os.WNOHANG)"),
    "non-blocking-read": ("os.set_blocking(reader, False); file = open(reader, 'rb', 0)", "file.read(1)"),
    "yield-at-high-priority": ("os.sched_setparam(0, os.sched_param(99))", "os.sched_yield()"),
    "clock": ("", "time.monotonic()"),
    "short-sleep": ("", "select.select([], [], [], 1e-6)"),
    "successful-call": ("", "os.getppid()"),
    "fork": ("", "os.waitpid(os.fork() or os._exit(0), 0)"),
    "two-processes": (ECHO, "os.write(writer, b'x'); os.read(replies, 1)"),
}


def run_python(folder, *scripts):
    """Run scripts one after another in a new lab, and return the integers that each of them prints."""
    (folder / "one.scenario.yaml").write_text(NETWORK)
    with open_lab("one.scenario.yaml", backend="virtual", directory=folder, folder=folder / "runs") as lab:
        results = [lab.nodes["n1"].run(sys.executable, "-ISc", script, within=0.1) for script in scripts]
    return [[int(word) for word in result.stdout.split()] for result in results]


def test_polling_loops_let_other_processes_run_and_replay_exactly(tmp_path, monkeypatch):
    scripts = [POLLER.format(setup=setup, step=step) for setup, step in LOOPS.values()]
    first = dict(zip(LOOPS, run_python(tmp_path, *scripts), strict=True))
    assert [name for name, (rounds, _end_ns) in first.items() if rounds <= 1] == []
    monkeypatch.setenv("PADDING", "x" * 5000)
    assert dict(zip(LOOPS, run_python(tmp_path, *scripts), strict=True)) == first


def test_program_that_sleeps_between_bursts_is_never_paused(tmp_path):
    script = """\
import resource, select, time
before = resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
for _ in range(50):
    time.sleep(0.001)
    for _ in range(8):
        select.select([], [], [], 0)
print(resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw - before)
"""
    assert run_python(tmp_path, script) == [[50]]


def test_stall_is_inconclusive_and_names_the_process_behind_a_wrapper(tmp_path, monkeypatch, capsys):
    spinner = tmp_path / "spinner"
    spinner.write_text("#!/bin/sh\nwhile :; do :; done\n")
    spinner.chmod(0o755)
    scenario = tmp_path / "stall.scenario.yaml"
    programs = "programs: {app: {run: [env, -i, ./spinner]}}\nexpect: [{never_prints: app, line: error}]\n"
    scenario.write_text(f"{NETWORK}duration: 3s\n{programs}")
    monkeypatch.setenv("MCAST_STALL_LIMIT", "3")
    monkeypatch.chdir(tmp_path)

    exit_code = execute(["run", str(scenario), "--backend", "virtual", "--allow-programs", "--json"])

    run = json.loads(capsys.readouterr().out)
    assert (exit_code, run["status"]) == (ExitCode.FAILED, "inconclusive")
    assert run["error"].startswith("spinner on n1 ")
