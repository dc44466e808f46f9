"""Measure how late a sleeping process wakes up while every core is busy.

python -m benchmarks.speed.on_time [--rounds 3] [--seconds 3]

The benchmark starts one busy loop per core, and then wakes up every 2 ms at each of three priorities. "plain"
is the default priority, "nice" is the lowest nice value, and "lab" is the priority that a lab uses while its
scenario runs. The priorities alternate in each round. The median, 99th percentile and maximum latency over
all rounds are printed. Requires the privilege to raise scheduling priority.
"""

import argparse
import os
import statistics
import subprocess
import sys
import time
from contextlib import nullcontext

from _mcast.engine.common.priority import can_raise_priority, raised_priority

EVERY_S = 0.002


def lateness_s(seconds: float) -> list[float]:
    """Wake up periodically for ``seconds`` and return the latency of each wake-up."""
    found = []
    due_s = time.monotonic()
    for _ in range(round(seconds / EVERY_S)):
        due_s += EVERY_S
        time.sleep(max(0.0, due_s - time.monotonic()))
        found.append(time.monotonic() - due_s)
    return found


def measure(how: str, seconds: float) -> list[float]:
    """Measure this process's wake-up latencies at the priority named by ``how``."""
    before = os.getpriority(os.PRIO_PROCESS, 0)
    if how == "nice":
        os.setpriority(os.PRIO_PROCESS, 0, -20)
    try:
        with raised_priority() if how == "lab" else nullcontext():
            return lateness_s(seconds)
    finally:
        os.setpriority(os.PRIO_PROCESS, 0, before)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3.0)
    given = parser.parse_args()
    if not can_raise_priority():
        sys.exit("not permitted to raise the scheduling priority; run this benchmark as root")
    found: dict[str, list[float]] = {"plain": [], "nice": [], "lab": []}
    loops = [subprocess.Popen([sys.executable, "-c", "while True: pass"]) for _ in range(os.cpu_count() or 1)]
    try:
        for _ in range(given.rounds):
            for how in found:
                found[how] += measure(how, given.seconds)
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()
    print("        median     99 %    worst")
    for how, seen in found.items():
        seen.sort()
        figures = (statistics.median(seen), seen[round(len(seen) * 0.99) - 1], seen[-1])
        print(f"{how:<6}" + "".join(f"{figure * 1000:6.2f} ms" for figure in figures))


if __name__ == "__main__":
    main()
