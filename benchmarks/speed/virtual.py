"""Compare scenario run times in virtual time, in real-time labs and in the model.

python -m benchmarks.speed.virtual [--rounds 5] [--kernel VERSION_OR_FILE]... [--all] [FILE::VARIANT]

Without a file argument, the benchmark runs the first scenario in the README, and a ten-minute version of it
with a querier and 64 nodes. "first" is a separate command, which includes booting the kernel. "next" is a
subsequent run in the same command, which reuses the kernel. Both are limited to one core. With --all, the
benchmark instead times all of scenarios/ on all cores.

The backends alternate. Medians are printed, together with the ratio of the virtual backend's time to the
netns backend's time. Build the kernel with `mcast kernel build` first. Repeat --kernel to compare several
kernels. Each kernel then has a column, and the ratio is that of the first kernel.
"""

from __future__ import annotations

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Sequence
from pathlib import Path

from _mcast.engine.kernels import cache
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan

ROOT = Path(__file__).resolve().parents[2]


def first(backend: str, file: str, folder: Path) -> float:
    """Return the duration of one ``mcast run`` command."""
    command = [sys.executable, "-m", "multicast_harness", "run", "--backend", backend, file]
    began_s = time.perf_counter()
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode > 1:
        sys.exit(done.stdout + done.stderr)
    return time.perf_counter() - began_s


def following(backend: str, plan: Plan, folder: Path, rounds: int) -> list[float]:
    """Return the durations of repeated runs in one process, excluding the first run."""
    found: list[float] = []
    with Pool(jobs=1) as pool:
        for number in range(rounds + 1):
            began_s = time.perf_counter()
            pool.submit(
                str(number), RunRequest(plan=plan, backend=backend, parent=folder, suffix=f"-{number}")
            )
            error = pool.wait(str(number)).error
            if error is not None:
                sys.exit(str(error))
            found.append(time.perf_counter() - began_s)
    return found[1:]


def of_the_readme(folder: Path) -> tuple[str, str]:
    """Write the README's scenario and a larger version of it, and return a FILE::VARIANT for each."""
    text = (ROOT / "README.md").read_text(encoding="utf-8").partition("```yaml\n")[2].partition("```")[0]
    small, large = folder / "readme.scenario.yaml", folder / "large.scenario.yaml"
    small.write_text(text, encoding="utf-8")
    for old, new in (("count: 3", "count: 64"), ("300s", "600s"), ("speed: 100", "speed: 25")):
        text = text.replace(old, new)
    large.write_text(text, encoding="utf-8")
    return f"{small}::as-shipped", f"{large}::querier-on"


def show(label: str, times: Iterable[Sequence[float]]) -> None:
    medians = [statistics.median(samples) for samples in times]
    first_kernel_s, *_, netns_s, _model_s = medians
    columns = "".join(f"{median:14.2f} s" for median in medians)
    print(f"{label:30}{columns}{first_kernel_s / netns_s:8.2f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("file", nargs="?")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--kernel", action="append", help="kernel version or file (default: the newest)")
    parser.add_argument("--all", action="store_true")
    given = parser.parse_args()
    kernels = [cache.find(wanted) for wanted in given.kernel or [""]]
    backends = [f"virtual:{kernel}" for kernel in kernels] + ["netns", "model"]
    titles = [cache.release(kernel) for kernel in kernels] + ["netns", "model"]
    print(" " * 30 + "".join(f"{title:>16}" for title in titles) + "   ratio")
    with tempfile.TemporaryDirectory(prefix="mcast-virtual-times-") as made:
        folder = Path(made)

        def commands(label: str, file: str) -> None:
            rounds = [[first(backend, file, folder) for backend in backends] for _ in range(given.rounds)]
            show(label, zip(*rounds, strict=True))

        if given.all:
            commands("scenarios/", str(ROOT / "scenarios"))
            return
        os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
        for number, file in enumerate(
            [str(Path(given.file).absolute())] if given.file else of_the_readme(folder)
        ):
            name, _, variant = file.partition("::")
            plan = next(
                candidate for candidate in build_all(Path(name)) if variant in ("", candidate.variant)
            )
            label = f"{len(plan.hosts)} hosts, {plan.duration_s:g} s"
            commands(f"{label}, first", file)
            if number == 0:
                show(
                    f"{label}, next", (following(backend, plan, folder, given.rounds) for backend in backends)
                )


if __name__ == "__main__":
    main()
