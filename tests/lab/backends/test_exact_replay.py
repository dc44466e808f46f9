"""A lab in virtual time does not depend on earlier labs, on its kernel's boot or on the caller's paths."""

import os
import signal
import sys
import time
from pathlib import Path

import pytest

from _mcast.engine.virtual import idle_kernels
from _mcast.engine.virtual.memory import MEMORY_MB
from _mcast.testing.fixture import open_lab
from tests.lab.node_files import read_text

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel"), pytest.mark.xdist_group("user-programs")]

NETWORK = """\
scenario: Two nodes
source: a test
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
"""
PROBE = """\
import ctypes, mmap, os, socket, time
clocks = (time.CLOCK_REALTIME, time.CLOCK_MONOTONIC, time.CLOCK_BOOTTIME)
print("clocks", *map(time.clock_gettime_ns, clocks), os.times().elapsed)
print("random", os.urandom(8).hex(), hash("text"))
print("process", os.getpid(), os.stat("/proc/self/ns/net").st_ino)
print("stack", ctypes.c_void_p.in_dll(ctypes.CDLL(None), "__libc_stack_end").value)
server = socket.create_server(("", 0))
client = socket.create_connection(server.getsockname())
TCP_REPAIR, TCP_REPAIR_QUEUE, TCP_QUEUE_SEQ, TCP_SEND_QUEUE = 19, 20, 21, 2
client.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
client.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR_QUEUE, TCP_SEND_QUEUE)
print("tcp", client.getsockname(), client.getpeername(), client.getsockopt(socket.IPPROTO_TCP, TCP_QUEUE_SEQ))
code = mmap.mmap(-1, 4096, prot=mmap.PROT_READ | mmap.PROT_WRITE | mmap.PROT_EXEC)
code.write(bytes.fromhex("0f31c3"))  # rdtsc, ret
read_counter = ctypes.CFUNCTYPE(ctypes.c_uint32)(ctypes.addressof(ctypes.c_char.from_buffer(code)))
first, second = read_counter(), read_counter()
assert first != second
print("cycles", first, second)
"""


@pytest.fixture
def opened(tmp_path, monkeypatch):
    monkeypatch.setenv("MCAST_DATE", "2030-01-31")
    (tmp_path / "two.scenario.yaml").write_text(NETWORK)

    def open_in(folder="runs", **options):
        return open_lab(
            "two.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path / folder, **options
        )

    return open_in


def probe(opened, **options):
    """Return the values that a program sees in a new lab, and the time at which it exits."""
    with opened(**options) as lab:
        output = lab.nodes["n1"].run(sys.executable, "-ISc", PROBE).stdout
        return dict(line.split(" ", 1) for line in output.splitlines()) | {"end": lab.now}


def test_values_depend_on_the_seed_but_not_on_earlier_labs_or_the_caller(opened, monkeypatch, tmp_path):
    expected = probe(opened)
    other_seed = probe(opened, seed=2)
    assert other_seed["random"] != expected["random"]
    assert other_seed["tcp"] != expected["tcp"]
    assert probe(opened) == expected

    monkeypatch.setattr(idle_kernels, "_idle", {})  # boot another kernel
    monkeypatch.setenv("PATH", f"/missing:{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("PADDING", "x" * 5000)
    assert probe(opened, folder="a/longer/path", shared=[tmp_path / "missing"]) == expected


def test_values_do_not_depend_on_how_long_a_new_kernel_waits_for_its_first_lab(opened, kernel, monkeypatch):
    expected = probe(opened)
    monkeypatch.setattr(idle_kernels, "_idle", {})
    machine = idle_kernels.ensure_one(kernel, MEMORY_MB, has_ovs=False)[-1]
    deadline_s = time.monotonic() + 120
    with machine.taken():
        while cpu_s(machine.pid) < 2:  # several times the work of a boot
            assert time.monotonic() < deadline_s
            time.sleep(0.05)
    assert probe(opened) == expected


def cpu_s(process):
    fields = Path(f"/proc/{process}/stat").read_bytes().rpartition(b")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def test_values_are_identical_after_changes_in_etc_and_in_the_folders_of_packages(opened):
    script = "cd /etc; echo new >>issue.net; mv issue.net own; mkdir /var/lib/misc/own; mktemp -p /run/lock"

    def change_files_and_probe():
        with opened() as lab:
            node = lab.nodes["n1"]
            node.start("true", files={"/etc/issue.net": "old\n"}).wait(within=10)
            return node.run("sh", "-ec", script).stdout, node.run(sys.executable, "-ISc", PROBE).stdout

    assert change_files_and_probe() == change_files_and_probe()


def test_kernel_settings_of_an_earlier_lab_do_not_remain(opened):
    with opened() as lab:
        default = read_text(lab.nodes["n1"], "/proc/sys/fs/pipe-max-size")
        changed = lab.nodes["n1"].run(
            "sh", "-c", "cd /proc/sys/fs; echo 8192 >pipe-max-size; cat pipe-max-size"
        )
    assert changed.stdout != default
    with opened() as lab:
        assert read_text(lab.nodes["n1"], "/proc/sys/fs/pipe-max-size") == default


def test_labs_leave_no_host_files_open_in_their_kernel(opened, kernel):
    with opened():
        pass
    files = Path(f"/proc/{idle_kernels._idle[kernel, MEMORY_MB, False][-1]._process.pid}/fd")

    def count_open_roots():
        return sum(file.readlink() == Path("/") for file in files.iterdir())

    with opened() as lab:
        lab.nodes["n1"].run("ls", "/")
        assert count_open_roots() == 1
    with opened():
        assert count_open_roots() == 0


def test_time_advances_while_a_program_polls_for_a_missing_file(opened):
    script = "import os, signal\nsignal.setitimer(0, 0.001)\nwhile not os.path.exists('/missing'): pass"
    with opened() as lab:
        result = lab.nodes["n1"].run(sys.executable, "-ISc", script, check=False)
    assert result.returncode == -signal.SIGALRM
