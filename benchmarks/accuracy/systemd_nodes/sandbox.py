"""Run a lab in separate namespaces and a separate cgroup, and remove both afterwards."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from _mcast.engine.images import cache
from benchmarks.accuracy.diagnosis_cases.lab import LabError
from support import REPOSITORY

NODE_IMAGE = (
    "debian:bookworm+installed,systemd-sysv,libpam-systemd,dbus,tzdata,procps,python3,openssh-server,"
    "iproute2,ifupdown2,iptables,nftables,corosync,corosync-qdevice,corosync-qnetd"
)
"""The image of the nodes, which ``.ci/node-root`` prepares."""
_TIMEOUT_S, _WAIT_S, _POLL_S = 1200, 240, 0.5
_INTERRUPTIONS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
# The nodes' files are in memory, and only the lab can see them.
_ENTER = 'mount -t tmpfs -o mode=700 tmpfs "$LAB_FOLDER"; ip link set lo up; exec "$@"'


def wait_until(condition: str, find_obstacle: Callable[[], str]) -> None:
    """Wait until ``find_obstacle`` returns an empty string."""
    deadline_s = time.monotonic() + _WAIT_S
    while obstacle := find_obstacle():
        if time.monotonic() > deadline_s:
            raise LabError(f"timed out waiting until {condition}; last state: {obstacle}")
        time.sleep(_POLL_S)


def find_missing_prerequisite() -> str:
    """Return the reason why this host cannot boot nodes, or an empty string if it can."""
    if os.geteuid():
        return "nodes with systemd need root; fix: run as root"
    if cache.find(NODE_IMAGE, fingerprint="") is None:
        return "the system of the nodes has not been installed; fix: run .ci/node-root"
    if _find_own_cgroup() is None:
        return "nodes with systemd need cgroup v2; fix: mount a cgroup2 file system"
    for program, package in (("ssh", "openssh-client"), ("nft", "nftables")):
        if shutil.which(program) is None:
            return f"{program} is not in PATH; fix: .ci/install {package}"
    return ""


def locate_image() -> Path:
    """Return the root file system of the nodes. The prerequisites must have been checked."""
    image = cache.find(NODE_IMAGE, fingerprint="")
    assert image is not None
    return image.root


def run_lab(module: str, *arguments: str) -> None:
    """Run a module as the first process of new PID, mount and network namespaces.

    The kernel ends all nodes when that process ends. Call this function in the main thread, because it
    handles Ctrl-C, SIGTERM and SIGHUP by removing the lab. Raises LabError if the module fails.
    """
    if problem := find_missing_prerequisite():
        raise LabError(problem)
    cgroup = Path(tempfile.mkdtemp(prefix="mcast-nodes-", dir=_find_own_cgroup()))
    handlers = {number: signal.signal(number, signal.default_int_handler) for number in _INTERRUPTIONS}
    command = ["setpriv", "--pdeathsig=KILL", "unshare", "--net", "--mount", "--pid", "--fork"]
    command += ["--kill-child", "--mount-proc", "sh", "-ec", _ENTER, "lab", sys.executable, "-m", module]
    try:
        with tempfile.TemporaryDirectory(prefix="mcast-nodes-") as folder:
            result = subprocess.run(
                [*command, *arguments],
                cwd=REPOSITORY,
                env=os.environ | {"LAB_FOLDER": folder, "LAB_CGROUP": str(cgroup)},
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                timeout=_TIMEOUT_S,
                check=False,
            )
    except subprocess.TimeoutExpired:
        raise LabError(f"the lab did not finish within {_TIMEOUT_S} s") from None
    finally:
        # A second interruption takes effect only after the removal.
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, _INTERRUPTIONS)
        try:
            remove_cgroup(cgroup)
        finally:
            for number, handler in handlers.items():
                signal.signal(number, handler)
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)
    if result.returncode:
        raise LabError(result.stderr.strip() or f"the lab exited with code {result.returncode}")


def locate_node(name: str) -> tuple[Path, Path]:
    """Return the folder and the cgroup for a node. Raises LabError if the caller is not inside a lab."""
    if os.getpid() != 1 or "LAB_CGROUP" not in os.environ:
        raise LabError("a node outside a lab would leave mounts on this host; start the module with run_lab")
    return Path(os.environ["LAB_FOLDER"], name), Path(os.environ["LAB_CGROUP"], name)


def remove_cgroup(cgroup: Path) -> None:
    """Wait for the processes of a cgroup to end, and remove it with the cgroups that systemd has created."""
    events = cgroup / "cgroup.events"
    wait_until(f"{cgroup} is empty", lambda: "" if "populated 0" in events.read_text() else "populated")
    for folder, _, _ in os.walk(cgroup, topdown=False):
        Path(folder).rmdir()


def _find_own_cgroup() -> Path | None:
    """Return the folder of this process's cgroup in the unified hierarchy, or None if it is not mounted."""
    for line in Path("/proc/self/mounts").read_text().splitlines():
        _, mount_point, kind, *_ = line.split()
        if kind == "cgroup2":
            own = Path("/proc/self/cgroup").read_text().rpartition("0::/")[2].strip()
            return Path(mount_point, own)
    return None
