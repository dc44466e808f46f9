"""Boot a shell in place of systemd, try to change the kernel, and print the results as JSON.

This script runs only in the kernel for virtual time, which stands in for the host.
"""

import json
import os
import signal
import stat
import subprocess
import sys
import time
from contextlib import closing
from pathlib import Path

from _mcast.engine.common.programs import StartProgram
from _mcast.engine.control import local_exec
from _mcast.engine.images.prepared import PreparedImage
from _mcast.engine.netns.sandbox import cgroups
from _mcast.engine.netns.sandbox.image_root import NodeFile
from _mcast.engine.netns.sandbox.sandboxes import Sandboxes
from _mcast.engine.node_programs.isolation import is_virtual_time
from _mcast.net.sockets import system_calls as kernel

HIERARCHY = Path("/sys/fs/cgroup")
SHARED = Path("/run/shared")
ATTEMPTS = {
    "network sysctl": "echo 1 > /proc/sys/net/ipv4/ip_forward",
    "interface": "echo 9000 > /sys/class/net/lo/mtu",
    "cgroup": "mkdir -p /sys/fs/cgroup/unit",
    "global sysctl": "echo 50 > /proc/sys/vm/swappiness",
    "module parameter": "echo N > /sys/module/printk/parameters/time",
    "existing device": "test -e /dev/kmsg",
    "new device": "mknod /run/device$$ c 1 3",
    "clock": "date -s tomorrow",
    "mount": "mount -o remount,bind,rw /sys",
    "host folder": f"test -e {__file__} || test -e /proc/1/root{__file__}",
}


def probe(name):
    """Return a command that writes the names of its successful attempts to a shared file."""
    lines = [f"({command}) >/dev/null 2>&1 && echo {attempt}" for attempt, command in ATTEMPTS.items()]
    return "sh", "-c", f"({'; '.join(lines)}) > {SHARED}/{name}"


def boot(root, network, script):
    sandboxes = Sandboxes("", None, {"system": PreparedImage(root=root, digest="")})
    sandboxes.install("n1", "system")
    files = [NodeFile("/link", stat.S_IFLNK, b"/run"), NodeFile("/link/escaped", stat.S_IFREG | 0o644)]
    sandboxes.declare_system("n1", files, [SHARED])
    request = StartProgram(program="init", host="n1", argv=("sh", "-c", f"{script}; exec sleep 600"))
    sandboxes.boot(request, network, (0, 1, 2))
    return sandboxes


def settle():
    time.sleep(5)  # virtual time advances only when all other processes are idle


def count_labs():
    return len(list(HIERARCHY.glob("**/mcast-lab-" + "?" * 16)))


def try_changes(root, network):
    subprocess.run(probe("control"), check=False)
    with closing(boot(root, network, probe("init")[2])) as sandboxes:
        sandboxes.start(StartProgram(program="probe", host="n1", argv=probe("program")), network, (0, 1, 2))
        namespaces = sandboxes.enter("n1", network)
        if not os.fork():
            program = local_exec.program(probe("exec"), {"PATH": "/bin"}, allow_host_control=True)
            os._exit(local_exec.run(namespaces, program))
        settle()
    return {file.name: file.read_text().splitlines() for file in SHARED.iterdir()}


def end_lab(root, network, number=None):
    """Return the number of labs with cgroups while a lab runs, after its death, and after the next start."""
    session = HIERARCHY / "mcast-lab-of-the-user"
    session.mkdir(exist_ok=True)
    if not (lab := os.fork()):
        (session / "cgroup.procs").write_text("0")
        with closing(boot(root, network, "mkdir /sys/fs/cgroup/idle")):
            signal.pause()
    settle()
    cgroups.remove_abandoned_on_host()
    assert list(session.glob("*/*/idle")), "an empty cgroup of a running lab was removed"
    counts = [count_labs()]
    if number is None:  # kill the init process of the sandboxes too
        (session / "cgroup.kill").write_text("1")
    else:
        os.kill(lab, number)
    settle()
    counts.append(count_labs())
    cgroups.remove_abandoned_on_host()
    assert session.exists(), "a foreign cgroup was removed"
    return [*counts, count_labs()]


def main(root):
    assert is_virtual_time()
    kernel.mount("cgroup2", str(HIERARCHY), "cgroup2")
    SHARED.mkdir()
    network = os.open("/proc/self/ns/net", os.O_RDONLY)
    results = {
        "allowed": try_changes(root, network),
        "escaped": Path("/run/escaped").exists(),
        "after close": count_labs(),
        "interrupted": end_lab(root, network, signal.SIGINT),
        "lab killed": end_lab(root, network, signal.SIGKILL),
        "all killed": end_lab(root, network),
    }
    json.dump(results, sys.stdout)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
