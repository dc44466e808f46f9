"""Measure how the cost of ``mcast check-change`` grows with the size of the network.

    python -m benchmarks.speed.change_scale [--change NAME] [--layout NAME]
    python -m benchmarks.speed.change_scale --write FOLDER --change NAME

Each site has a core switch, access switches with one host on every port, and a cluster of five nodes. The
benchmark fails if a result is wrong, if ten times the switches or ports costs more than five times the CPU
time, if the largest site needs more than 15 s or 500 MB, or if a run is silent for its first second.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from support.sites.large_sites import LAYOUTS, Size, write_site

CHANGES = {
    "description": 0,
    "port-shut": 1,
    "trunk-vlan": 1,
    "query-interval": 0,
    "querier-removed": 1,
    "every-switch": 0,
}
"""The changes, each with the expected exit code."""
MAX_GROWTH, MAX_CPU_S, MAX_MB, MAX_SILENT_S = 5, 15, 500, 1


BASE, LARGEST = Size(5, 40, 10), Size(50, 40, 100)
TENFOLD = (Size(50, 40, 10), Size(5, 400, 10))


@dataclass(frozen=True)
class Cost:
    """``silent_s`` is the time until the first output, scaled to the CPU time that the process received."""

    code: int
    cpu_s: float
    megabytes: float
    silent_s: float


def measure(size: Size, layout: str, change: str) -> Cost:
    """Run the command in a new process, without the cache or worker processes."""
    command = (
        str(Path(sys.executable).with_name("mcast")),
        "check-change",
        "--no-cache",
        "--jobs",
        "1",
        "old",
        "new",
    )
    with tempfile.TemporaryDirectory() as folder:
        write_site(Path(folder), size, layout, change)
        began_s = time.monotonic()
        with subprocess.Popen(
            command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        ) as process:
            assert process.stdout is not None
            process.stdout.read(1)
            silent_s = time.monotonic() - began_s
            process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
        cpu_s = usage.ru_utime + usage.ru_stime
        share = min(1.0, cpu_s / (time.monotonic() - began_s))
    return Cost(os.waitstatus_to_exitcode(status), cpu_s, usage.ru_maxrss / 1024, silent_s * share)


def unmet_requirements(costs: dict[Size, Cost], expected: int) -> Iterator[str]:
    """Yield a sentence for each requirement that the runs of one change do not meet."""
    for size, cost in costs.items():
        if cost.code != expected:
            yield f"{size}: the exit code is {cost.code} instead of {expected}"
        if cost.silent_s > MAX_SILENT_S:
            yield f"{size}: the first output appears after {cost.silent_s:.1f} s"
    for size in TENFOLD:
        if (growth := costs[size].cpu_s / costs[BASE].cpu_s) > MAX_GROWTH:
            yield f"{size}: the check takes {growth:.1f} times as long as for {BASE}"
    if costs[LARGEST].cpu_s > MAX_CPU_S or costs[LARGEST].megabytes > MAX_MB:
        yield f"{LARGEST}: the check needs more than {MAX_CPU_S} s or {MAX_MB} MB"


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--change", action="append", choices=CHANGES, help="repeatable (default: all)")
    parser.add_argument("--layout", choices=LAYOUTS, default=LAYOUTS[0])
    parser.add_argument("--write", type=Path, metavar="FOLDER", help="write the largest site and exit")
    options = parser.parse_args(arguments)
    changes = options.change or list(CHANGES)
    if options.write:
        try:
            write_site(options.write, LARGEST, options.layout, changes[0])
        except OSError as error:
            parser.error(f"cannot write {error.filename}: {error.strerror}; choose a new folder")
        return 0
    problems = []
    print(f"{'change':<17}{'site':<38}{'exit':>5}{'CPU s':>8}{'MB':>6}{'silent s':>10}")
    for change in changes:
        costs = {}
        for size in (BASE, *TENFOLD, LARGEST):
            cost = costs[size] = measure(size, options.layout, change)
            figures = f"{cost.code:>5}{cost.cpu_s:>8.1f}{cost.megabytes:>6.0f}{cost.silent_s:>10.1f}"
            print(f"{change:<17}{size!s:<38}{figures}", flush=True)
        problems += [f"{change}, {problem}" for problem in unmet_requirements(costs, CHANGES[change])]
    print("", *(problems or ["All requirements are met."]), sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
