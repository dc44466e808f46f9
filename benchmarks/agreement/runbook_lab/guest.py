"""The init process of the guest kernel. It runs the job in the folder that its argument names."""

import ctypes
import json
import os
import sys
import traceback
from importlib import import_module
from pathlib import Path

from benchmarks.agreement.runbook_lab import system

_POWER_OFF = 0x4321FEDC
_PR_SET_TIMERSLACK = 29
_TIMER_SLACK_NS = 2_000_000


def _mount_file_systems(output: str) -> None:
    system.mount("proc", "/proc", "proc")
    system.mount("sysfs", "/sys", "sysfs")
    system.mount("tmpfs", "/run", "tmpfs", options="mode=755")
    system.mount("devtmpfs", "/dev", "devtmpfs")
    Path("/dev/shm").mkdir(exist_ok=True)
    Path("/dev/fd").symlink_to("/proc/self/fd")
    for number, name in enumerate(("stdin", "stdout", "stderr")):
        Path("/dev", name).symlink_to(f"/proc/self/fd/{number}")
    system.OUTPUT.mkdir()
    system.mount("none", system.OUTPUT, "hostfs", options=output)


def _run_job() -> object:
    job = json.loads((system.OUTPUT / "job.json").read_text())
    (system.OUTPUT / "transcript.txt").write_text("")
    system.TOOLS.symlink_to(job["tools"])
    system.visible_folders.extend(map(Path, job["visible"]))
    # Without slack, corosync polls through the last millisecond of each timer, which is slow in virtual time.
    system.libc.prctl(_PR_SET_TIMERSLACK, ctypes.c_ulong(_TIMER_SLACK_NS))
    value = getattr(import_module(job["module"]), job["function"])(**job["arguments"])
    if system.thread_errors:
        raise RuntimeError(system.thread_errors[0])
    return value


if __name__ == "__main__":
    if os.getpid() != 1:
        sys.exit("this program must be the init process of a guest kernel; fix: use machine.call")
    _mount_file_systems(sys.argv[1])
    try:
        result = {"value": _run_job()}
    except Exception:  # noqa: BLE001  the host reports it
        result = {"error": traceback.format_exc()}
    with (system.OUTPUT / "result.json").open("w") as file:
        json.dump(result, file, indent=1)
    system.libc.sync()
    system.libc.reboot(_POWER_OFF)
