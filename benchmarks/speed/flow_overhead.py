"""Measure the CPU time that observing flows adds to the cluster example in virtual time.

python -m benchmarks.speed.flow_overhead [--runs 15]

A lab has no option that turns the observation off. The benchmark therefore copies the package twice, and
empties ``MulticastWatch.add`` in one copy. A worker for each copy runs the first test of
docs/guides/testing-programs.md, in turns. The CPU time includes the worker and all processes of its kernel,
but not the first lab, which boots the kernel. The exit code is 1 if the median increase is above 10%.
"""

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
from contextlib import ExitStack, suppress
from pathlib import Path

from benchmarks.speed.user_programs import dead_querier, measure
from multicast_harness import shipped

LIMIT = 0.10
WATCH = "_mcast/engine/netns/workloads/multicast_watch/watch.py"


def cpu_time_s(process: int | str) -> float:
    """Return the CPU time of a process and its descendants, including those that have exited."""
    total_s = 0.0
    with suppress(OSError):
        fields = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
        total_s += sum(map(int, fields[13:15])) / os.sysconf("SC_CLK_TCK")
        for task in Path(f"/proc/{process}/task").iterdir():
            total_s += int((task / "schedstat").read_text().split()[0]) / 1e9
            total_s += sum(map(cpu_time_s, (task / "children").read_text().split()))
    return total_s


def serve(folder: str) -> None:
    """Run the test for each line of input, and print its CPU time and its number of flow records."""
    for _ in sys.stdin:
        before_s = cpu_time_s(os.getpid())
        _, records = measure("virtual", dead_querier, folder)
        print(cpu_time_s(os.getpid()) - before_s, records.count(b'"t":"flow"'), flush=True)


def start_worker(folder: Path, *, observes: bool) -> subprocess.Popen[str]:
    for package in shipped.source_folders():
        shutil.copytree(package, folder / package.name)
    if not observes:
        with (folder / WATCH).open("a") as file:
            file.write("MulticastWatch.add = lambda self, host: None\n")
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    subprocess.run([sys.executable, "-m", "compileall", "-q", (folder / WATCH).parent], check=True)
    return subprocess.Popen(
        [sys.executable, "-m", __spec__.name, "--worker", folder],
        env={**os.environ, "PYTHONPATH": str(folder), "PATH": path},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--runs", type=int, default=15, help="the number of runs of each kind")
    parser.add_argument("--worker", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.worker:
        serve(arguments.worker)
        return 0
    times_s: dict[bool, list[float]] = {False: [], True: []}
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        workers = {
            key: stack.enter_context(start_worker(Path(folder, str(key)), observes=key)) for key in times_s
        }
        for _ in range(arguments.runs + 1):
            for observes, worker in workers.items():
                print(file=worker.stdin, flush=True)
                seconds, flows = worker.stdout.readline().split()
                assert bool(int(flows)) is observes, "the lab did not use the copy of the package"
                times_s[observes].append(float(seconds))
                print(f"{float(seconds):.3f} s, {flows} flow records", flush=True)
    # Consecutive runs meet a similar load, so their ratio varies less than their times.
    pairs = zip(times_s[False][1:], times_s[True][1:], strict=True)
    overhead = statistics.median(with_s / without_s - 1 for without_s, with_s in pairs)
    print(
        f"CPU time without flows: {statistics.median(times_s[False][1:]):.3f} s; with flows: {overhead:+.1%}"
    )
    return int(overhead > LIMIT)


if __name__ == "__main__":
    sys.exit(main())
