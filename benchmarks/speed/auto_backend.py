"""Compare the backend auto with netns and virtual: the verdicts must agree, and auto must not be slower.

python -m benchmarks.speed.auto_backend [--sample FILES] [--seed 1] [--rounds 1] [--only-written] [WRITTEN...]

Each backend runs the bundled scenarios, or a seeded sample of their files, in one mcast run. Each run
has an empty prediction cache, because a shared one would favour the later backends. With several
rounds, the backends alternate and the lowest wall time counts. The target for auto is at most 1.05 times the
time of the faster single backend. It applies only to the whole set, because the start of a kernel dominates
a small sample. The host must be idle.

WRITTEN are scenario files that mostly wait, such as the regression tests of mcast diagnose. Each runs with
auto, with virtual, and with auto in an empty cache, which has no kernel and no images. The targets are at
most 1.2 times the time of virtual, and without a kernel at most 15 s more than the longest variant. The
kernel wheel must not be installed.

The exit code is 1 if a verdict differs, a run has no verdict, or a target is missed.
"""

import argparse
import json
import os
import random
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from _mcast import caches
from _mcast.engine.runner.load import real_time_s
from _mcast.plan.build import build_all
from _mcast.scenario.loader import files
from support import REPOSITORY

MAX_BUNDLED_RATIO = 1.05
MAX_WRITTEN_RATIO = 1.2
MAX_OVERHEAD_S = 15.0


@dataclass(frozen=True, slots=True, kw_only=True)
class Measurement:
    """The wall time of one command, the number of runs in each lab, and the statuses of each variant."""

    wall_s: float
    labs: Counter[str]
    statuses: dict[str, list[str]]


def measure(backend: str, paths: Sequence[Path], *, has_kernel: bool = True) -> Measurement:
    """Run scenarios in a separate command."""
    command = (sys.executable, "-m", "multicast_harness", "run", "--json", "--allow-programs", "--backend")
    with tempfile.TemporaryDirectory() as folder:
        environment = {**os.environ, "XDG_CACHE_HOME": folder}
        if has_kernel:
            cache = Path(folder, "multicast-harness")
            cache.mkdir()
            for name in ("kernels", "images"):
                if caches.folder(name).exists():
                    (cache / name).symlink_to(caches.folder(name))
        began_s = time.monotonic()
        ran = subprocess.run(
            (*command, backend, *paths), cwd=folder, env=environment, stdout=subprocess.PIPE, check=False
        )
        wall_s = time.monotonic() - began_s
    data = json.loads(ran.stdout)
    results = data if isinstance(data, list) else [data]
    statuses = {}
    for result in results:
        of_expectations = [expectation["status"] for expectation in result.get("expectations", ())]
        statuses[f"{result['file']}::{result['variant']}"] = [result["status"], *of_expectations]
    return Measurement(
        wall_s=wall_s, labs=Counter(result["backend"] for result in results), statuses=statuses
    )


def have_same_verdicts(measurements: Sequence[Measurement]) -> bool:
    """Print the variants whose verdicts differ or are missing, and return whether there are none."""
    are_same = True
    for name, expected in measurements[0].statuses.items():
        found = [measurement.statuses[name] for measurement in measurements]
        if expected[0] not in {"passed", "failed"} or any(statuses != expected for statuses in found):
            print(f"  {name}: {found}")
            are_same = False
    return are_same


def compare_bundled(sample: int | None, seed: int, rounds: int) -> bool:
    """Print the figures of the bundled scenarios, and return whether they meet the targets."""
    paths = list(files([REPOSITORY / "scenarios"]))
    if sample is not None:
        paths = sorted(random.Random(seed).sample(paths, sample))
    measurements = []
    best_s: dict[str, float] = {}
    for backend in ("auto", "netns", "virtual") * rounds:
        measurement = measure(backend, paths)
        measurements.append(measurement)
        best_s[backend] = min(measurement.wall_s, best_s.get(backend, measurement.wall_s))
        print(f"{backend}: {measurement.wall_s:.1f} s, {dict(measurement.labs)}", flush=True)
    ratio = best_s["auto"] / min(best_s["netns"], best_s["virtual"])
    are_same = have_same_verdicts(measurements)
    print(
        f"{len(paths)} files: auto takes {ratio:.2f} of the faster backend's time; same verdicts: {are_same}"
    )
    return are_same and (sample is not None or ratio <= MAX_BUNDLED_RATIO)


def compare_written(path: Path) -> bool:
    """Print the figures of a scenario that mostly waits, and return whether they meet the targets."""
    auto, virtual = measure("auto", [path]), measure("virtual", [path])
    print(f"{path.name}: auto {auto.wall_s:.1f} s, virtual {virtual.wall_s:.1f} s", flush=True)
    real = measure("auto", [path], has_kernel=False)
    longest_s = max(map(real_time_s, build_all(path)))
    print(f"{path.name}: {real.wall_s:.1f} s without a kernel; the longest variant lasts {longest_s:.0f} s")
    is_fast = auto.wall_s <= MAX_WRITTEN_RATIO * virtual.wall_s and real.wall_s <= longest_s + MAX_OVERHEAD_S
    return have_same_verdicts((auto, virtual, real)) and is_fast


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("written", nargs="*", type=Path, metavar="WRITTEN")
    parser.add_argument("--sample", type=int, metavar="FILES")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--only-written", action="store_true")
    options = parser.parse_args()
    if options.only_written and not options.written:
        parser.error("--only-written needs at least one file")
    is_met = options.only_written or compare_bundled(options.sample, options.seed, options.rounds)
    for path in options.written:
        is_met &= compare_written(path.resolve())
    return int(not is_met)


if __name__ == "__main__":
    sys.exit(main())
