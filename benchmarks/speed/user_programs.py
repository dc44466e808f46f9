"""Time tests of user programs in virtual time, and compare them with tests in real time.

python -m benchmarks.speed.user_programs [--runs 50] [--mininet]
python -m benchmarks.speed.user_programs --failover [TEST ...]

The first form times the first test of docs/guides/testing-programs.md.
Each time includes building and removing the lab, but not booting the kernel, which is reported separately.
The overhead is the time of a lab that runs no program. --mininet adds one run in real time, which takes about
five minutes. The exit code is 1 if the runs in virtual time do not all have identical records.

The second form runs the tests of failover_tests.py in virtual time, one at a time, and then in namespaces,
all at once. Each test has its own process, so the times include starting Python and booting the kernel. The
exit code is 1 if a test fails or is less than three times as fast in virtual time.
"""

import argparse
import os
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from benchmarks.speed import failover_tests
from multicast_harness import HostError, Lab, open_lab

EXAMPLE = Path(__file__).resolve().parents[2] / "examples" / "python-cluster"
DAEMONS = ("corosync", "pacemaker", "etcd", "sentinel")
TARGET_SPEED_UP = 3


def dead_querier(lab: Lab) -> None:
    apps = [node.start("./cluster") for node in lab.nodes.values()]
    for app in apps:
        app.wait_for("members: n1 n2 n3", within=10)
    lab.do(stop_querier="sw1")
    assert apps[0].wait_for("members: n1$", within=300).at > 250


def measure(backend: str, test: Callable[[Lab], None], folder: str) -> tuple[float, bytes]:
    """Return the wall-clock time of one test, and its records."""
    began_s = time.monotonic()
    with open_lab(
        "three.scenario.yaml::querier-on", backend=backend, directory=EXAMPLE, folder=folder
    ) as lab:
        test(lab)
    return time.monotonic() - began_s, (lab.folder / "run.jsonl").read_bytes()


def measure_failover(backend: str, name: str) -> tuple[float, float]:
    """Return the wall-clock time and the CPU time of one failover test."""
    began_s = time.monotonic()
    with tempfile.TemporaryDirectory() as folder, failover_tests.launch(backend, folder, [name]) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit(f"the {name} test failed on the {backend} backend")
    return time.monotonic() - began_s, usage.ru_utime + usage.ru_stime


def compare_failovers(names: list[str]) -> int:
    """Print the times of the failover tests on both backends, and return the exit code."""
    virtual = [measure_failover("virtual", name) for name in names]
    with ThreadPoolExecutor(len(failover_tests.TESTS)) as pool:
        real = list(pool.map(partial(measure_failover, "netns"), names))
    is_too_slow = False
    for name, (virtual_s, cpu_s), (real_s, _) in zip(names, virtual, real, strict=True):
        print(
            f"{name}: virtual time {virtual_s:.1f} s (CPU {cpu_s:.1f} s), namespaces {real_s:.1f} s, "
            f"speed-up {real_s / virtual_s:.1f}"
        )
        is_too_slow |= real_s / virtual_s < TARGET_SPEED_UP
    return int(is_too_slow)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--runs", type=int, default=5, help="the number of runs in virtual time")
    parser.add_argument("--mininet", action="store_true", help="also run the test on Mininet")
    parser.add_argument("--failover", nargs="*", choices=failover_tests.TESTS, help="time failover tests")
    arguments = parser.parse_args()
    # A version manager's wrapper script for python3 would take longer than the test itself.
    os.environ["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    if arguments.failover is not None:
        return compare_failovers(failover_tests.installed(arguments.failover or DAEMONS))
    with tempfile.TemporaryDirectory() as folder:
        try:
            boot_s, _ = measure("virtual", lambda _: None, folder)
        except HostError as error:
            print(f"skipped: {error}")
            return 0
        overhead_s = statistics.median(measure("virtual", lambda _: None, folder)[0] for _ in range(5))
        print(f"first lab, with the kernel's boot: {boot_s:.2f} s\noverhead per test: {overhead_s:.2f} s")
        runs = [measure("virtual", dead_querier, folder) for _ in range(arguments.runs)]
        virtual_s = statistics.median(seconds for seconds, _ in runs)
        distinct = len({records for _, records in runs})
        print(
            f"virtual time: {virtual_s:.2f} s (median of {len(runs)}); distinct sets of records: {distinct}"
        )
        if arguments.mininet:
            mininet_s, _ = measure("mininet", dead_querier, folder)
            print(f"Mininet: {mininet_s:.1f} s, which is {mininet_s / virtual_s:.0f} times as long")
    return int(distinct != 1)


if __name__ == "__main__":
    sys.exit(main())
