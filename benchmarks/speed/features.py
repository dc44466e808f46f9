"""Time each feature through each interface, on a small input and on one that is ten times as large.

python -m benchmarks.speed.features [--rounds 3] [--baseline VENV] [PATTERN]

The interfaces are scenario files under pytest, mcast, the Python API, the mcast_lab fixture and persistent
labs. PATTERN is a regular expression for the rows, such as "virtual: .* fixture". Each cell is a new command
with an empty prediction cache. Its time lasts from the start of the process to its exit, and the fastest
round counts. The memory is the peak of the largest process, which may be a kernel or the daemon of a lab.

The floor imports click, PyYAML, pydantic and, for its interfaces, pytest. For a lab, it then builds as many
plain namespaces with ip -batch, and runs the same commands in them. A scenario on netns also waits for its
two seconds, which the floor does not. "ratio" divides the large input's time by its floor.

--baseline names the virtual environment of another release, which then runs the small input too. The exit
code is 1 if a command has the wrong exit code, or if the large input needs over 12 times the time or the
memory. Images and booted nodes need downloads, so speed.images and speed.booted_nodes time them.
"""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from _mcast import caches
from .feature_cases.cases import Feature, features, floor_of

MEASURE = Path(__file__).with_name("feature_cases") / "measure.py"
SMALL, LARGE = 1, 10
MAX_GROWTH = 12
HEADER = f"{'':30} {'small':>7} {'floor':>6} {'MB':>4} {'large':>7} {'floor':>6} {'MB':>4} growth ratio"


@dataclass(frozen=True, slots=True, order=True)
class Cost:
    """The cost of one command."""

    elapsed_s: float
    cpu_s: float
    megabytes: float


class WrongResultError(Exception):
    """Raised when a command has an unexpected exit code."""


def measure(
    feature: Feature, command: str, scale: int, *, exit_code: int, rounds: int, venv: Path = Path(sys.prefix)
) -> Cost:
    """Return the cost of the fastest round, each of which runs in a new folder."""
    costs = []
    for _ in range(rounds):
        with tempfile.TemporaryDirectory(prefix="mcast-features-") as name:
            folder = Path(name)
            feature.write(folder, scale)
            kernels = (
                folder / "cache" / caches.folder("kernels").relative_to(caches.folder("kernels").parents[1])
            )
            kernels.parent.mkdir(parents=True)
            kernels.symlink_to(caches.folder("kernels"))
            environment = os.environ | {
                "PATH": f"{venv / 'bin'}:{os.environ['PATH']}",
                "XDG_CACHE_HOME": str(folder / "cache"),
                "SCALE": str(scale),
                "LAB": f"benchmark-{os.getpid()}",
            }
            environment.pop("PYTHONDONTWRITEBYTECODE", None)
            arguments = (sys.executable, "-I", "-S", MEASURE, command)
            done = subprocess.run(
                arguments, cwd=folder, env=environment, capture_output=True, text=True, check=True
            )
        code, *values = map(float, done.stdout.split())
        if code != exit_code:
            raise WrongResultError(f"exit code {code:g} at scale {scale}: {command}\n{done.stderr[-1500:]}")
        costs.append(Cost(*values))
    return min(costs)


def report_row(feature: Feature, interface: str, rounds: int, baseline: Path | None) -> bool:
    """Print one row, and return whether its cost grows no faster than its input."""
    command = feature.commands[interface]
    row = f"{feature.name} {interface}".ljust(30)
    costs, floors = [], []
    for scale in (SMALL, LARGE):
        costs.append(measure(feature, command, scale, exit_code=feature.exit_code, rounds=rounds))
        floors.append(measure(feature, floor_of(feature, interface), scale, exit_code=0, rounds=rounds))
        row += f" {costs[-1].elapsed_s:5.2f} s {floors[-1].elapsed_s:6.2f} {costs[-1].megabytes:4.0f}"
    small, large = costs
    growth = max(large.elapsed_s / small.elapsed_s, large.megabytes / small.megabytes)
    row += f" {growth:6.1f} {large.elapsed_s / floors[-1].elapsed_s:5.1f}"
    if baseline is not None:
        try:
            other = measure(
                feature, command, SMALL, exit_code=feature.exit_code, rounds=rounds, venv=baseline
            )
            row += f"  {small.elapsed_s / other.elapsed_s:.2f} of the baseline"
        except WrongResultError:
            row += "  the baseline has another result"
    print(row, flush=True)
    return growth <= MAX_GROWTH


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("pattern", nargs="?", default="")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--baseline", type=Path, metavar="VENV")
    options = parser.parse_args()
    print(HEADER)
    failures = 0
    for feature in features():
        for interface in feature.commands:
            if not re.search(options.pattern, f"{feature.name} {interface}"):
                continue
            try:
                failures += not report_row(feature, interface, options.rounds, options.baseline)
            except WrongResultError as error:
                print(f"{feature.name} {interface}: {error}", flush=True)
                failures += 1
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
