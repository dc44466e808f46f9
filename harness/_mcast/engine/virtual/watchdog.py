"""Detect that virtual time has stopped advancing, and identify the program that is responsible.

Virtual time advances only while all guest processes sleep, and the guest kernel cannot preempt a process that
makes no system calls. The host must therefore detect a stall. The guest kernel publishes the name of the
running process. Every guest process is also a host process, so the host finds the user program that started
the process by reading the environment on the stack of the busiest process.
"""

import os
import re
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path

from ..common.process_status import GROUP_FIELD, SYSTEM_TICKS_FIELD, USER_TICKS_FIELD, read_fields
from ..common.programs import PROGRAM_VARIABLE, STALL_VARIABLE, TimeStalledError
from ..kernels.polling_patches import PROCESS_NAME_SIZE, RUNNING_VARIABLE

_SAMPLE_S = 0.5
_NAME_SAMPLES = 25
_FIRST_SAMPLE, _CPU_SHARE, _MAX_EXTENSION = 0.25, 0.5, 10
"""Multiples of the limit: the start of the CPU measurement, the CPU time of a stall, and the longest wait."""
_GUEST_MAPPING = re.compile(rb"^(\w+)-(\w+) r..s ", re.MULTILINE)
"""Matches the guest's memory in a host process, which is shared with the guest kernel."""
_STACK_MAPPINGS = 64
"""The number of mappings at the top of a guest process's memory that are searched for its environment."""
_IDENTITY = re.compile(rb"%b=([^\0]{1,200})\0" % PROGRAM_VARIABLE.encode())


class Watchdog:
    """Monitors the heartbeat file, which a lab rewrites once per second of virtual time.

    ``group`` is the process group of the guest kernel.
    """

    def __init__(self, heartbeat: Path, group: int, limit_s: float) -> None:
        self._heartbeat = heartbeat
        self._group = group
        self._limit_s = limit_s
        self._last_beat = b""
        self._last_check_s = time.monotonic()
        self._stalled_s = self._next_scan_s = 0.0
        self._ticks: dict[int, int] | None = None
        """The CPU time of the guest's processes shortly after the last heartbeat."""

    def reset(self) -> None:
        """Restart the stall timer after the kernel has been suspended."""
        self._last_check_s, self._stalled_s = time.monotonic(), 0.0

    def check(self) -> None:
        """Raise TimeStalledError if the lab has had no heartbeat for too long. Call this frequently."""
        try:
            beat = self._heartbeat.read_bytes()
        except FileNotFoundError:
            beat = b""
        now_s = time.monotonic()
        # A long gap between two checks means that this process was suspended.
        self._stalled_s += min(now_s - self._last_check_s, 1.0)
        self._last_check_s = now_s
        if beat != self._last_beat or not beat:  # there is no heartbeat while the lab is being built
            self._last_beat, self._stalled_s, self._ticks = beat, 0.0, None
        if self._ticks is None and self._stalled_s > self._limit_s * _FIRST_SAMPLE:
            self._ticks = _cpu_ticks(self._group)
        if self._stalled_s <= self._limit_s or now_s < self._next_scan_s:
            return
        self._next_scan_s = now_s + _SAMPLE_S
        if self._has_computed():
            raise TimeStalledError(
                f"{_describe_busy_process(self._group)} stalled virtual time, so the run is inconclusive: "
                f"it computed for {self._limit_s:g} s of real time within one virtual second; make it sleep, "
                f"use the netns backend, or raise the limit with {STALL_VARIABLE}=SECONDS"
            )

    def _has_computed(self) -> bool:
        """Return whether the guest has had enough CPU time, so that a busy host cannot explain the stall."""
        before = self._ticks or {}
        ticks = sum(used - before.get(process, 0) for process, used in _cpu_ticks(self._group).items())
        has_share = ticks / os.sysconf("SC_CLK_TCK") >= self._limit_s * _CPU_SHARE
        return has_share or self._stalled_s > self._limit_s * _MAX_EXTENSION


def _describe_busy_process(group: int) -> str:
    """Name the guest process that runs most often, and its user program if that has a different name."""
    before = _cpu_ticks(group)
    samples: Counter[str] = Counter()
    for _ in range(_NAME_SAMPLES):
        samples[_running_process(group)] += 1
        time.sleep(_SAMPLE_S / _NAME_SAMPLES)
    process = max(samples, key=samples.__getitem__)
    program = _busiest_program(group, before)
    if process and program and process != program:
        return f"{process} (started by {program})"
    return process or program or "a program"


def _running_process(kernel: int) -> str:
    """Return "PROCESS on HOST" as the guest kernel has published it, or an empty string."""
    try:
        environment = Path(f"/proc/{kernel}/environ").read_bytes()
    except OSError:
        return ""
    value = environment.partition(f"{RUNNING_VARIABLE}=".encode())[2]
    fields = (value[:PROCESS_NAME_SIZE], value[PROCESS_NAME_SIZE:])
    process, host = (field.partition(b"\0")[0].decode(errors="replace").strip() for field in fields)
    return f"{process} on {host}" if process else ""


def _busiest_program(group: int, before: dict[int, int]) -> str:
    """Return the user program that has used the most CPU time since ``before``, or an empty string."""
    used = {process: ticks - before.get(process, 0) for process, ticks in _cpu_ticks(group).items()}
    busy = sorted((process for process in used if used[process] > 0), key=used.__getitem__, reverse=True)
    return next(filter(None, (_identity(process) for process in busy if process != group)), "")


def _cpu_ticks(group: int) -> dict[int, int]:
    """Return the CPU time of each process in a process group (proc_pid_stat(5))."""
    found = {}
    for process, own_group, user, system in read_fields(GROUP_FIELD, USER_TICKS_FIELD, SYSTEM_TICKS_FIELD):
        if own_group == group:
            found[process] = user + system
    return found


def _identity(process: int) -> str:
    with suppress(OSError), Path(f"/proc/{process}/mem").open("rb", buffering=0) as memory:
        mappings = _GUEST_MAPPING.findall(Path(f"/proc/{process}/maps").read_bytes())
        stack = b""
        for start, end in ((int(start, 16), int(end, 16)) for start, end in mappings[-_STACK_MAPPINGS:]):
            with suppress(OSError):
                stack += os.pread(memory.fileno(), end - start, start)
        if found := _IDENTITY.findall(stack):
            return str(found[-1].decode(errors="replace"))
    return ""
