"""Run the benchmarks that need no outside data, continue after a failure, and print a summary.

The exit code is 1 if a benchmark failed, 2 after Ctrl-C, and 5 if all benchmarks were skipped.
"""

import argparse
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Sequence
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple

from _mcast.errors import ExitCode
from benchmarks.runner.index import INDEX, Benchmark, format_duration, load_index
from benchmarks.runner.prerequisites import find_skip_reason


class Status(StrEnum):
    PASSED = "passed"
    MEASURED = "measured"
    """The benchmark finished, but has no threshold that it could have missed."""
    FAILED = "failed"
    SKIPPED = "skipped"
    PENDING = "pending"


class Result(NamedTuple):
    status: Status
    detail: str


def initial_result(benchmark: Benchmark) -> Result:
    reason = find_skip_reason(benchmark)
    return Result(Status.SKIPPED, reason) if reason else Result(Status.PENDING, benchmark.duration)


def run_benchmark(benchmark: Benchmark, folder: Path) -> Result:
    print(f"== {benchmark.command}: {benchmark.duration}", flush=True)
    command = [sys.executable, "-m", *f"{folder.name}.{benchmark.command}".split()]
    began_s = time.monotonic()
    process = subprocess.Popen(command, cwd=folder.parent, stdin=subprocess.DEVNULL)
    try:
        code = process.wait()
    except KeyboardInterrupt:
        process.wait()  # the script received Ctrl-C too, and needs time to remove its labs
        raise
    elapsed = format_duration(time.monotonic() - began_s)
    if code:
        return Result(Status.FAILED, f"{elapsed}, exit code {code}")
    return Result(Status.PASSED if benchmark.threshold else Status.MEASURED, elapsed)


def print_summary(results: dict[str, Result]) -> None:
    print("== summary")
    width = max(map(len, results))
    for command, result in results.items():
        print(f"{result.status:8}  {command:{width}}  {result.detail}")
    counts = Counter(result.status for result in results.values())
    print(", ".join(f"{counts[status]} {status}" for status in Status if counts[status]))


def main(arguments: Sequence[str] | None = None, index: Path = INDEX) -> ExitCode:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.runner", description=__doc__)
    parser.add_argument("names", nargs="*", help="folders or modules, such as speed or change_gate")
    parser.add_argument("--dry-run", action="store_true", help="only check the prerequisites")
    options = parser.parse_args(arguments)
    benchmarks = load_index(index)
    for name in options.names:
        if not any(name in benchmark.names for benchmark in benchmarks):
            parser.error(f"unknown benchmark {name}; see benchmarks/README.md")
    if options.names:
        benchmarks = [benchmark for benchmark in benchmarks if benchmark.names.intersection(options.names)]

    results = {benchmark.command: initial_result(benchmark) for benchmark in benchmarks}
    try:
        for benchmark in benchmarks:
            if results[benchmark.command].status is Status.PENDING and not options.dry_run:
                results[benchmark.command] = run_benchmark(benchmark, index.parent)
    except KeyboardInterrupt:
        return ExitCode.INTERRUPTED
    finally:
        print_summary(results)
    statuses = {result.status for result in results.values()}
    if Status.FAILED in statuses:
        return ExitCode.FAILED
    return ExitCode.NOTHING if statuses == {Status.SKIPPED} else ExitCode.PASSED


if __name__ == "__main__":
    sys.exit(main())
