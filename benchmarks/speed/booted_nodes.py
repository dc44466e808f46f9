"""Measure the CPU time of nodes that boot systemd in virtual time, and check that their runs are repeatable.

python -m benchmarks.speed.booted_nodes [--runs 2] [--baseline PYTHON]

Three nodes boot from a cached image, one of them reboots, and a stream runs for ten minutes. Each run is a
separate command. Its CPU time includes the guest kernel and all of its processes, and the lowest time counts.
The records of all runs must be identical. The variant is a fault, because a fix would also run its control.

--baseline is the interpreter of an environment with another release, whose kernel has been built. Both
releases then alternately run some bundled scenarios without images in virtual time.
The exit code is 1 if the boot takes more than 30 CPU-seconds, if the records differ, or if the scenarios
take more than 10% longer than with the baseline.
"""

import argparse
import ctypes
import os
import subprocess
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from support import REPOSITORY

MAX_CPU_S = 30
MAX_RATIO = 1.1
EXAMPLE = REPOSITORY / "examples/boot/unsaved-fix.scenario.yaml"
SCENARIOS = (
    "host-firewall",
    "cluster/installed-corosync.scenario.yaml",
    "cluster/provider-without-multicast.scenario.yaml",
)
_PR_SET_CHILD_SUBREAPER = 36


def time_run(python: str, folder: Path, *arguments: object) -> float:
    """Run scenarios in virtual time, and return the CPU time of all processes in seconds."""
    folder.mkdir()
    command = (python, "-m", "multicast_harness", "run", "--backend", "virtual", *map(str, arguments))
    return time_command(command, folder)


def time_command(command: tuple[str, ...], folder: Path) -> float:
    """Run a command that must succeed, and return the CPU time of all processes in seconds."""
    # The processes of a killed guest kernel become orphans, whose CPU time would not be counted.
    ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    before = os.times()
    subprocess.run(command, cwd=folder, stdout=subprocess.DEVNULL, check=True)
    with suppress(ChildProcessError):
        while True:
            os.wait()
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system


def measure_boot(folder: Path, runs: int) -> bool:
    """Print the figures of the booted nodes, and return whether they meet the targets."""
    subprocess.run((sys.executable, "-m", "multicast_harness", "image", "prepare", EXAMPLE), check=True)
    times_s, records = [], set()
    for number in range(runs):
        place = folder / f"boot-{number}"
        times_s.append(time_run(sys.executable, place, "--allow-programs", f"{EXAMPLE}::not-saved"))
        (file,) = place.rglob("run.jsonl")
        records.add(file.read_bytes())
    comparison = "identical" if len(records) == 1 else "different"
    print(f"three nodes, one reboot, ten minutes: {min(times_s):.1f} CPU s, {comparison} records")
    return min(times_s) <= MAX_CPU_S and len(records) == 1


def compare_releases(folder: Path, runs: int, baseline: str) -> bool:
    """Print the CPU times of both releases without images, and return whether they meet the target."""
    files = [REPOSITORY / "scenarios" / name for name in SCENARIOS]
    old_s, new_s = [], []
    for number in range(runs):
        old_s.append(time_run(baseline, folder / f"old-{number}", *files))
        new_s.append(time_run(sys.executable, folder / f"new-{number}", *files))
    ratio = min(new_s) / min(old_s)
    print(f"without images: {min(new_s):.1f} CPU s (baseline: {min(old_s):.1f}, ratio {ratio:.2f})")
    return ratio <= MAX_RATIO


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--runs", type=int, default=2)
    parser.add_argument("--baseline", metavar="PYTHON")
    options = parser.parse_args()
    if options.runs < 2:
        parser.error("--runs must be at least 2, because the records are compared")
    with tempfile.TemporaryDirectory() as name:
        is_met = measure_boot(Path(name), options.runs)
        if options.baseline:
            is_met &= compare_releases(Path(name), options.runs, options.baseline)
    return int(not is_met)


if __name__ == "__main__":
    sys.exit(main())
