"""The processes of probe tools end with their lab, however it ends, and do not need root."""

import os
import pickle
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

import pytest

from _mcast.plan.types.implementations import Made
from tests.lab import another_user
from tests.lab.tool_plans import asmping, plan_with, tool

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(shutil.which("asmping") is None, reason="apt-get install ssmping"),
]

LIMIT_S = 20.0
LAB = """\
import pickle, signal, sys, tempfile
from pathlib import Path
from _mcast.engine.common.base import Options
from _mcast.engine.netns import NetnsBackend
from _mcast.analysis.observations.model import Phase, ToolStatistics, ToolOutputLine

plan = pickle.loads(Path(sys.argv[1]).read_bytes())
folder = Path(tempfile.mkdtemp())
signal.signal(signal.SIGINT, signal.default_int_handler)
def emit(record):
    match record:
        case Phase():
            print(record.name, flush=True)
        case ToolOutputLine():
            print("said", record.text, flush=True)
        case ToolStatistics():
            print("figures", record.tool, record.cast, record.sent, record.received, flush=True)
NetnsBackend().run(plan, Options(folder=folder), emit)
"""


def lab(folder, *tools, user=0, **more):
    path = folder / "plan.pickle"
    path.write_bytes(pickle.dumps(plan_with(folder, *tools, **more)))
    folder.chmod(0o755)
    asked = another_user.command(user, LAB, str(path), sees=folder)
    return subprocess.Popen(asked, stdout=subprocess.PIPE, text=True)


def children(pid):
    """Every running descendant, by name."""
    found, waiting = {}, [pid]
    parents = {}
    for path in Path("/proc").glob("[0-9]*/stat"):
        try:
            name, _, rest = path.read_text(encoding="utf-8").partition("(")[2].rpartition(")")
        except FileNotFoundError, ProcessLookupError:
            continue
        parents.setdefault(int(rest.split()[1]), []).append((int(path.parent.name), name))
    while waiting:
        for child, name in parents.get(waiting.pop(), ()):
            found[child] = name
            waiting.append(child)
    return found


def is_running(pid):
    try:
        state = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[0]
    except FileNotFoundError, ProcessLookupError:
        return False
    return state not in "ZX"


def wait_until_gone(pids):
    end_s = time.monotonic() + LIMIT_S
    while left := [pid for pid in pids if is_running(pid)]:
        assert time.monotonic() < end_s, f"after {LIMIT_S} s there are still {left}"


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_lab_terminated_by_signal_leaves_no_processes(tmp_path, number):
    process = lab(tmp_path, asmping(Made.SYSTEM, 7, "n2", "n1", count=None, stop_s=50.0), duration="60s")
    assert process.stdout is not None
    assert any("seq=1" in line for line in process.stdout), "the lab ended before the first reply"
    pids = children(process.pid)
    assert sorted(pids.values()) == ["asmping", "ssmpingd"]
    os.kill(process.pid, number)
    process.communicate(timeout=LIMIT_S)
    assert process.returncode == -number
    wait_until_gone(pids)


def test_completed_lab_leaves_no_processes(tmp_path):
    process = lab(tmp_path, asmping(Made.SYSTEM, 7, "n2", "n1", count=None, stop_s=1.5), duration="1.5s")
    with process:
        assert any("seq=1" in line for line in process.stdout), "the lab ended before the first reply"
        pids = children(process.pid)
        said = process.stdout.read()
    assert process.returncode == 0
    ((sent, received),) = re.findall(r"^figures 7 unicast (\d+) ([1-9]\d*)$", said, re.MULTILINE)
    assert int(sent) - int(received) in (0, 1), "the last answer may be in transit when the tool is stopped"
    assert not [pid for pid in pids if is_running(pid)]


@pytest.mark.skipif(os.geteuid() != 0, reason="becomes another user, so it must begin as root")
def test_unprivileged_user_can_run_native_and_installed_tools(tmp_path):
    theirs = asmping(Made.SYSTEM, 7, "n2", "n1", count=2)
    ours = tool(number=8, count=3, period_s=0.1, port=4500)
    process = lab(tmp_path, theirs, ours, user=another_user.NOBODY, duration="6s")
    said, _ = process.communicate(timeout=60)
    assert process.returncode == 0
    lines = said.splitlines()
    assert "figures 7 multicast 2 2" in lines
    assert lines.count("figures 8 multicast 3 3") == 6
