"""Measure whether "mcast rehearse" tells a correct procedure from a mistaken version of it.

python -m benchmarks.accuracy.rollouts development           the ten procedures used in development
python -m benchmarks.accuracy.rollouts held_out              the ten other procedures
python -m benchmarks.accuracy.rollouts development -k add    only the procedures whose names contain "add"

A pair is told apart if the correct version exits with 0 and the mistaken version with 1. The labs require
corosync, its quorum device, Pacemaker and "mcast kernel build". The exit code is 1 if a mistaken version
passes, or if fewer than 90% of the pairs are told apart.
"""

import argparse
import importlib
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from support.changes.procedures.model import Procedure

_MCAST = str(Path(sys.executable).with_name("mcast"))
_TARGET = 0.9


def rehearse(procedure: Procedure, version: str, parent: Path, options: list[str]) -> int:
    """Run one version of a procedure, print its result, and return the exit code."""
    folder = parent / procedure.name / version
    folder.mkdir(parents=True)
    command = [_MCAST, "rehearse", *procedure.write(getattr(procedure, version), folder), *options]
    began_s = time.monotonic()
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    (folder / "output.txt").write_text(done.stdout + done.stderr)
    verdict = (done.stdout or done.stderr).strip().rpartition("\n")[2]
    print(
        f"{procedure.name}, {version}: exit code {done.returncode} after "
        f"{time.monotonic() - began_s:.0f} s\n  {verdict}",
        flush=True,
    )
    return done.returncode


def main() -> int:
    """Rehearse the selected procedures, and return the exit code."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("half", choices=("development", "held_out"))
    parser.add_argument(
        "-k", dest="name", default="", help="select the procedures whose names contain this text"
    )
    parser.add_argument("--jobs", type=int, default=1, help="the number of concurrent rehearsals")
    parser.add_argument("--keep", type=Path, help="keep the files and the reports in this new folder")
    parser.add_argument(
        "--no-lab", action="store_true", help="use only the model, for which a pass has exit code 7"
    )
    arguments = parser.parse_args()
    module = importlib.import_module(f"support.changes.procedures.{arguments.half}")
    procedures = [procedure for procedure in module.PROCEDURES if arguments.name in procedure.name]
    options, passed = (["--no-lab"], 7) if arguments.no_lab else ([], 0)
    with ExitStack() as stack:
        parent = arguments.keep or Path(
            stack.enter_context(tempfile.TemporaryDirectory(prefix="mcast-rollouts-"))
        )
        pool = stack.enter_context(ThreadPoolExecutor(arguments.jobs))
        futures = [
            [
                pool.submit(rehearse, procedure, version, parent, options)
                for version in ("correct", "mistaken")
            ]
            for procedure in procedures
        ]
        codes = [(correct.result(), mistaken.result()) for correct, mistaken in futures]
    told_apart, false_passes = codes.count((passed, 1)), sum(mistaken == passed for _, mistaken in codes)
    print(f"pairs told apart: {told_apart} of {len(codes)}; mistaken versions that pass: {false_passes}")
    return int(false_passes > 0 or told_apart < _TARGET * len(codes))


if __name__ == "__main__":
    sys.exit(main())
