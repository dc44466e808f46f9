"""Check that tests of user programs produce byte-identical records in every run.

python -m benchmarks.agreement.repeatability [--runs 50] [--loops 2] [EXAMPLE ...]
python -m benchmarks.agreement.repeatability [--runs 50] [--loops 2] --failover [TEST ...]

Each run is a new pytest session with a new kernel for virtual time, while ``--loops`` busy loops compete for
the CPUs. All runs use the same date. The output lists the number of distinct ``run.jsonl`` files of each
test, and the first records that differ. The exit code is 1 if any runs differ or a test does not pass.

--failover runs the tests of failover_tests.py instead of the examples. In the first run, each test has its
own kernel. In each further run, the tests share one kernel in another order, and the run folder, the search
path and the environment have other lengths.
"""

import argparse
import multiprocessing
import os
import random
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from datetime import UTC, datetime, timedelta
from itertools import zip_longest
from pathlib import Path

from _mcast.engine.runner.folder import RECORDS
from benchmarks.speed import failover_tests

EXAMPLES = Path(__file__).resolve().parents[2] / "examples"
TIMEOUT_S = 1800


def spin(parent: int) -> None:
    """Keep a CPU busy for as long as the benchmark's process exists."""
    while os.getppid() == parent:
        pass


def run_once(examples: list[str], date: str) -> dict[str, bytes]:
    """Run the tests of the given examples, and return the records of each test."""
    with tempfile.TemporaryDirectory() as folder:
        options = ("--quiet", "--harness-backend=virtual", f"--harness-folder={folder}")
        session = subprocess.run(
            [sys.executable, "-m", "pytest", *options, *(str(EXAMPLES / name) for name in examples)],
            env=os.environ | {"MCAST_DATE": date},
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )
        found = {file.parent.name: file.read_bytes() for file in sorted(Path(folder).rglob(RECORDS))}
    if session.returncode or not found:
        sys.exit(f"the tests failed or left no records:\n{session.stdout}{session.stderr}")
    return found


def run_failovers(names: list[str], date: str, run: int) -> dict[str, bytes]:
    """Run failover tests in the way that the number of the run selects, and return the records of each."""
    groups = [random.Random(run).sample(names, len(names))] if run else [[name] for name in names]
    path = "/missing:" * run + os.environ["PATH"]
    environment = os.environ | {"MCAST_DATE": date, "PATH": path, "PADDING": "x" * 300 * run}
    with tempfile.TemporaryDirectory(suffix="x" * run) as folder:
        for group in groups:
            if failover_tests.launch("virtual", folder, group, environment).wait():
                sys.exit(f"one of these tests failed: {', '.join(group)}")
        return {file.parent.name: file.read_bytes() for file in sorted(Path(folder).rglob(RECORDS))}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("examples", nargs="*", default=["python-cluster", "keepalived"], metavar="EXAMPLE")
    parser.add_argument("--runs", type=int, default=50, help="the number of runs of each test")
    parser.add_argument("--loops", type=int, default=2, help="the number of busy loops")
    parser.add_argument("--failover", nargs="*", choices=failover_tests.TESTS, help="repeat failover tests")
    arguments = parser.parse_args()
    if arguments.runs < 2:
        parser.error("a comparison needs at least two runs")
    date = os.environ.get("MCAST_DATE") or (datetime.now(UTC) + timedelta(days=1)).date().isoformat()
    for _ in range(arguments.loops):
        multiprocessing.get_context("fork").Process(target=spin, args=(os.getpid(),), daemon=True).start()
    seen: defaultdict[str, Counter[bytes]] = defaultdict(Counter)
    is_failover = arguments.failover is not None
    names = failover_tests.installed(arguments.failover or failover_tests.TESTS) if is_failover else []
    for run in range(arguments.runs):
        found = run_failovers(names, date, run) if is_failover else run_once(arguments.examples, date)
        for test, records in found.items():
            seen[test][records] += 1
    for test, counts in seen.items():
        usual, *others = (records.decode().splitlines() for records, _ in counts.most_common())
        print(f"{test}: {counts.total()} runs, {len(usual)} records, {len(counts)} distinct")
        for other in others:
            print(*next(pair for pair in zip_longest(usual, other) if pair[0] != pair[1]), sep="\n")
    return int(any(list(counts.values()) != [arguments.runs] for counts in seen.values()))


if __name__ == "__main__":
    sys.exit(main())
