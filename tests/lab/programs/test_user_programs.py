"""Test code controls a lab and its own programs, in real time and in virtual time."""

import os
import signal
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest

from _mcast.engine.common.programs import ProgramStartError
from _mcast.errors import LabError
from _mcast.plan.live_steps import StepError
from _mcast.review import stored_runs
from _mcast.testing.fixture import LabFailure, open_lab
from multicast_harness import run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("user-programs")]

NETWORK = """\
scenario: Two nodes
source: a test
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
"""
WAIT_S = 20
EXAMPLE = Path(__file__).parents[3] / "examples/python-cluster"


@pytest.fixture
def opened(tmp_path, request):
    (tmp_path / "two.scenario.yaml").write_text(NETWORK)

    @contextmanager
    def open_in(backend, **options):
        if backend == "virtual":
            request.getfixturevalue("kernel")
        with open_lab(
            "two.scenario.yaml", backend=backend, directory=tmp_path, folder=tmp_path, **options
        ) as lab:
            yield lab

    return open_in


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_nodes_behave_like_separate_hosts(opened, backend, tmp_path):
    (tmp_path / "input").write_text("from the test\n")
    with opened(backend) as lab:
        n1, n2 = lab.nodes.values()
        script = "cat /etc/mcast-test/a.conf input /etc/hostname; touch /tmp/own /var/lib/app/own; echo done"
        files = {"/etc/mcast-test/a.conf": "private\n"}
        app = n1.start("sh", "-c", script, files=files, private=["/var/lib/app"])
        assert app.wait(within=WAIT_S) == 0
        assert [line.text for line in app.lines()] == ["private", "from the test", "n1", "done"]
        paths = ["/tmp/own", "/var/lib/app/own", "/etc/mcast-test"]
        assert n1.run("ls", "-d", *paths).stdout.split() == sorted(paths)
        missing = n2.run("ls", "-d", *paths, check=False)
        assert (missing.stdout, len(missing.stderr.splitlines())) == ("", 3)
        assert not Path("/etc/mcast-test").exists()
        assert n2.run("tee", n2.folder / "out", input="no newline").stdout == "no newline"
        assert (n2.folder / "out").read_text() == "no newline"
        assert abs(int(n1.run("date", "+%s").stdout) - time.time()) < 2 * 86400


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_long_line_of_a_command_is_returned_unchanged(opened, backend):
    text = "0123456789" * 30_000 + "\n"
    with opened(backend) as lab:
        assert lab.nodes["n1"].run("cat", input=text).stdout == text


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_shared_path_in_shared_memory_is_visible(opened, backend):
    with tempfile.TemporaryDirectory(dir="/dev/shm") as name:
        Path(name, "input").write_text("from the test")
        with opened(backend, shared=[name]) as lab:
            lab.nodes["n1"].run("cp", f"{name}/input", f"{name}/output")
        assert Path(name, "output").read_text() == "from the test"


def test_unfinished_lines_are_matched_and_continued(opened):
    with opened("netns") as lab:
        script = "trap 'echo answer' USR1; printf 'prompt> '; while :; do sleep 30 & wait; done 2>/dev/null"
        app = lab.nodes["n1"].start("sh", "-c", script)
        assert app.wait_for("prompt> $", within=WAIT_S).text == "prompt> "
        with pytest.raises(LabFailure, match="did not print 'prompt'"):
            app.wait_for("prompt", within=0)
        app.signal(signal.SIGUSR1)
        assert app.wait_for("^answer", within=WAIT_S).text == "prompt> answer"
        app.pause()
        assert app.stop() == -signal.SIGTERM
    assert (lab.folder / "sh-n1.txt").read_text() == "prompt> answer\n"


def test_problems_with_programs_fail_the_test(opened):
    with pytest.raises(LabFailure, match=r"status 3\nyes on n1"), opened("netns", output_limit=10_000) as lab:
        node = lab.nodes["n1"]
        with pytest.raises(ProgramStartError, match=r"cannot start missing on n1: .*No such file"):
            node.start("./missing")
        with pytest.raises(LabFailure, match="false on n1 failed with status 1"):
            node.run("false")
        node.start("sh", "-c", "exit 3")
        with pytest.raises(LabFailure, match=r"sh on n1 exited unexpectedly at .* with status 3"):
            lab.sleep(WAIT_S)
        with pytest.raises(LabFailure, match="yes on n1 exceeded the output limit"):
            node.start("yes", may_exit=True).wait(within=WAIT_S)
        with pytest.raises(StepError, match="n9"):
            lab.do(link_down="n9")
    with pytest.raises(LabError, match="the lab has ended"):
        lab.sleep(1)


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_never_prints_checks_earlier_and_later_output_of_a_running_program(opened, backend):
    with opened(backend) as lab:
        script = "trap 'sleep 0.1; echo leader' USR1; echo follower; while :; do sleep 30 & wait; done"
        app = lab.nodes["n1"].start("sh", "-c", script)
        app.wait_for("follower", within=WAIT_S)
        lab.sleep(0.01)
        app.never_prints("follower|leader", within=0.1, since=lab.now)
        with pytest.raises(LabFailure, match='printed "follower"'):
            app.never_prints("follower", within=0)
        with pytest.raises(ValueError, match="since"):
            app.never_prints("follower", within=0, since=1000)
        app.signal(signal.SIGUSR1)
        with pytest.raises(LabFailure, match='printed "leader"'):
            app.never_prints("leader", within=WAIT_S)
        app.kill()
        app.never_prints("panic", within=0)
        with pytest.raises(LabFailure, match="SIGKILL"):
            app.never_prints("panic", within=0.1)


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_call_from_another_thread_is_rejected_only_during_another_call(opened, backend):
    with opened(backend) as lab, ThreadPoolExecutor() as pool:
        node = lab.nodes["n1"]
        errors = []
        lab._session.timers.append((0, lambda: errors.append(pool.submit(node.run, "true").exception())))
        lab.sleep(0.01)
        (error,) = errors
        assert isinstance(error, LabError)
        assert "another thread" in str(error)
        assert pool.submit(node.run, "hostname").result().stdout == "n1\n"


def test_a_crash_kills_daemons_and_the_run_folder_has_the_steps_but_no_secrets(opened):
    with opened("netns") as lab:
        n1, n2 = lab.nodes.values()
        script = "setsid sh -c 'echo $$; exec sleep 60' & wait"
        app = n1.start("sh", "-c", script, "--password", "hunter2", env={"TOKEN": "hunter2"})
        daemon = app.wait_for(r"\d", within=WAIT_S).text
        lab.do(crash=n1)
        assert app.wait(within=WAIT_S) == -signal.SIGKILL
        lab.wait_until(
            lambda: n2.run("ls", f"/proc/{daemon}", check=False).returncode, within=WAIT_S, every=0.05
        )
    assert "n1 crashes" in [action.text for action in stored_runs.load(lab.folder).outcome.plan.actions]
    assert not any(b"hunter2" in file.read_bytes() for file in lab.folder.iterdir() if file.is_file())


def test_neither_colours_nor_a_slow_probe_cause_a_false_pass(opened):
    with opened("virtual") as lab:
        n1 = lab.nodes["n1"]
        app = n1.start("sh", "-c", r"printf '\033[31mERROR\033[0m: disk full\n'; exec sleep 600")
        assert app.wait_for("^ERROR: disk", within=5).text == "ERROR: disk full"
        with pytest.raises(LabFailure, match="met only after 8"):
            lab.wait_until(lambda: n1.run("sleep", "8"), within=2)


def test_virtual_time_is_paused_while_test_code_runs(opened):
    def records(seed, pause_s):
        with opened("virtual", seed=seed) as lab:
            app = lab.nodes["n1"].start("sh", "-c", "while sleep 50; do od -An -N4 -tu4 /dev/urandom; done")
            time.sleep(pause_s)
            assert 50 < app.wait_for(r"\d", within=60).at < 50.1
            time.sleep(pause_s)
            lab.sleep(60)
            assert lab.now == pytest.approx(110, abs=0.1)
            return app.lines()

    assert records(1, 0) == records(1, 0.1) != records(2, 0)


@pytest.mark.usefixtures("kernel")
def test_a_failure_shows_the_output_the_tables_and_the_cause(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    with (
        pytest.raises(LabFailure, match="cluster on n1 did not print 'never'") as caught,
        open_lab("three.scenario.yaml::querier-on", directory=EXAMPLE, folder=tmp_path) as lab,
    ):
        app, _ = (lab.nodes[name].start("./cluster") for name in ("n1", "n2"))
        app.wait_for("members: n1 n2", within=10)
        assert "multicast loss" not in lab.describe()
        lab.do(stop_querier="sw1")
        assert app.wait_for("members: n1$", within=300).at > 250
        lab.sleep(15)
        app.wait_for("never", within=1)
    (note,) = caught.value.__notes__
    assert "members: n1 n2\n" in note
    assert "is no longer a member port for 239.1.2.3" in note
    assert "stop" in note.partition("multicast loss from n2 to n1")[2]


def test_the_watchdog_names_a_program_that_stalls_virtual_time(opened):
    with pytest.raises(LabFailure, match="sh on n2 stalled"), opened("virtual") as lab:
        lab.nodes["n1"].start("sleep", "100")
        lab.nodes["n2"].start("sh", "-c", "sleep 1; while :; do :; done")
        lab.sleep(0.5)
        lab._session.connection._job._watchdog._limit_s = 2  # only now, because a busy host starts slowly
        with pytest.raises(LabFailure, match="sh on n2 stalled virtual time"):
            lab.sleep(5)


SCHEDULED = """\
duration: 60s
programs:
  app:
    run: [sh, -c, "cat /etc/app.conf; echo $MCAST_NODE >>/tmp/starts; wc -l </tmp/starts; exec sleep 99"]
    files: {/etc/app.conf: "{node}.conf"}
  once: {on: n1, run: [sh, -c, "printf PANIC; exit 3"], autostart: false}
timeline:
  - {at: 10s, kill_program: {program: app, on: n1}}
  - {at: 10s, start_program: {program: app, on: n1}}
  - {at: 20s, crash: n2}
  - {at: 30s, boot: n2}
  - {at: 40s, start_program: once}
  - {at: 50s, pause_program: app}
  - {at: 51s, stop_program: app}
expect:
  - {prints: app, on: n2, line: ^second$, within: 1s}
  - {prints: app, on: n1, line: ^2$, from: 10s, within: 1s}
  - {prints: app, on: n2, line: ^2$, from: 30s, within: 1s}
  - {exits: once, status: 3}
  - {exits: app, status: -15, from: 50s, within: 2s}
  - {never_prints: once, line: PANIC}
"""


@pytest.mark.usefixtures("kernel")
def test_a_scenario_file_runs_its_programs(tmp_path):
    (tmp_path / "own.scenario.yaml").write_text(NETWORK + SCHEDULED)
    (tmp_path / "n1.conf").write_text("first\n")
    (tmp_path / "n2.conf").write_text("second\n")
    outcome = run_scenario(
        tmp_path / "own.scenario.yaml", backend="virtual", folder=tmp_path, allow_programs=True
    )
    failed = [verdict.got for verdict in outcome.verdicts if verdict.status.value != "passed"]
    assert len(failed) == 1, failed
    assert failed[0].startswith('once on n1 printed "PANIC" at 40.0')
    assert "--allow-programs" in outcome.replay
