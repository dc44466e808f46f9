"""The command and the plugin with real labs: what is built, and what is left when it ends badly."""

import json
import os
import select
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from _mcast.engine.netns import NetnsBackend
from _mcast.errors import ExitCode, HostError
from _mcast.net.sockets.system_calls import pidfd_open

pytestmark = pytest.mark.lab

LIMIT_S = 180.0
"""Long enough for a run at speed 100 and both of its slower retries."""
SCENARIO = """scenario: Three nodes on one switch
source: a test
speed: {speed}
duration: {duration}
network:
  switches:
    sw1: {{profile: class-c}}
  nodes:
    n: {{count: 3, on: sw1}}
traffic:
  ring: {{group: 239.192.0.1, rate: 1/s}}
expect:
  - deliver: ring
    until: 10s
    result: all
  - stops: ring
    between: [250s, 300s]
"""


@pytest.fixture(autouse=True)
def able() -> None:
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Callable[..., subprocess.Popen[str]]]:
    """Start ``python -m ...`` in a folder with one scenario, in a process group of its own."""
    started: list[subprocess.Popen[str]] = []

    def run(*arguments: str, speed: int = 1, duration: str = "400s") -> subprocess.Popen[str]:
        text = SCENARIO.format(speed=speed, duration=duration)
        (tmp_path / "small.scenario.yaml").write_text(text, encoding="utf-8")
        process = subprocess.Popen(
            (sys.executable, "-m", *arguments),
            cwd=tmp_path,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            process_group=0,
        )
        started.append(process)
        return process

    yield run
    for process in started:
        process.kill()
        process.communicate()


def _lab_of(parent: subprocess.Popen[str], tmp_path: Path) -> int:
    """Wait until the scenario runs, and return the pid of the lab's process."""
    records = tmp_path / ".harness" / "small-base-netns-1" / "run.jsonl"
    deadline_s = time.monotonic() + LIMIT_S
    while not (records.exists() and '"arrived"' in records.read_text(encoding="utf-8")):
        assert time.monotonic() < deadline_s, "no datagram ever arrived in the lab"
        assert parent.poll() is None, parent.communicate()
        time.sleep(0.02)
    own = _namespace("/proc/self/ns/net")
    (child,) = (pid for pid in _children(parent) if _namespace(f"/proc/{pid}/ns/net") != own)
    return child


def _children(parent: subprocess.Popen[str]) -> list[int]:
    """Return the lab's process and the helper that watches the processors."""
    return list(map(int, Path(f"/proc/{parent.pid}/task/{parent.pid}/children").read_bytes().split()))


def _namespace(path: str) -> str:
    return str(Path(path).readlink())


def _holders(namespace: str) -> list[int]:
    """The processes in a network namespace."""
    found = []
    for path in Path("/proc").glob("[0-9]*/ns/net"):
        try:
            if _namespace(str(path)) == namespace:
                found.append(int(path.parts[2]))
        except OSError:
            continue  # it ended meanwhile
    return found


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_a_killed_parent_leaves_no_lab(
    start: Callable[..., subprocess.Popen[str]], tmp_path: Path, number: signal.Signals
) -> None:
    links = sorted(os.listdir("/sys/class/net"))  # noqa: PTH208  names, not paths
    parent = start("multicast_harness", "run", "--backend=netns", "small.scenario.yaml")
    child = _lab_of(parent, tmp_path)
    pidfds = list(map(pidfd_open, _children(parent)))
    # While the namespace is open, the kernel cannot reuse its inode number for the lab of another test.
    with Path(f"/proc/{child}/ns/net").open("rb") as pinned:
        namespace = _namespace(f"/proc/self/fd/{pinned.fileno()}")
        assert namespace != _namespace("/proc/self/ns/net")

        parent.send_signal(number)
        parent.wait(LIMIT_S)

        for pidfd in pidfds:
            assert select.select([pidfd], [], [], LIMIT_S)[0], f"a child outlived its parent by {LIMIT_S:g} s"
            os.close(pidfd)
        assert _holders(namespace) == []
    assert sorted(os.listdir("/sys/class/net")) == links  # noqa: PTH208
    again = subprocess.run(
        (sys.executable, "-m", "multicast_harness", "judge", ".harness/small-base-netns-1"),
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert "the run was killed, so it was evaluated only up to its last record" in again.stdout


def test_ctrl_c_tears_down_and_exits_2(start: Callable[..., subprocess.Popen[str]], tmp_path: Path) -> None:
    parent = start("multicast_harness", "run", "--backend=netns", "small.scenario.yaml")
    child = _lab_of(parent, tmp_path)

    os.killpg(parent.pid, signal.SIGINT)  # as a terminal does
    out, err = parent.communicate(timeout=LIMIT_S)

    assert parent.returncode == ExitCode.INTERRUPTED
    assert "INTERRUPTED" in out
    assert "tearing down" in err
    assert "Traceback" not in out + err
    assert not Path(f"/proc/{child}").exists()
    lines = (tmp_path / ".harness/small-base-netns-1/run.jsonl").read_text("utf-8").splitlines()
    assert json.loads(lines[-1])["status"] == "interrupted"


def test_missing_querier_failure_is_detected(
    start: Callable[..., subprocess.Popen[str]], tmp_path: Path
) -> None:
    out, err = start("multicast_harness", "run", "--json", "small.scenario.yaml", speed=100).communicate(
        timeout=LIMIT_S
    )

    assert json.loads(out)["status"] == "passed", out + err


def test_lab_left_running_can_be_entered(start: Callable[..., subprocess.Popen[str]], tmp_path: Path) -> None:
    parent = start("multicast_harness", "run", "--hold", "small.scenario.yaml", speed=100)
    assert parent.stderr is not None
    doors = ""
    for line in parent.stderr:
        doors += line
        if "The lab is still running" in line:
            break
    (door,) = [line.split(": ", 1)[1] for line in doors.splitlines() if line.startswith("n2: ")]
    path = door.partition("--net=")[2]  # before it, where this user is not root, --user=...

    assert _namespace(path).startswith("net:[")
    assert _namespace(path) != _namespace("/proc/self/ns/net")
    parent.send_signal(signal.SIGINT)
    out, _ = parent.communicate(timeout=LIMIT_S)
    assert parent.returncode == ExitCode.PASSED
    assert out.startswith("small::base [netns seed=1]  PASSED")
    assert not Path(path).exists()
