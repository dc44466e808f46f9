"""Measure which bugs the tests detect in the code that decides a pass.

python -m benchmarks.accuracy.mutation TARGET ... [--sample N [--seed N]] [--tests PATH ...] [--detected FILE]

A target is a module or folder below _mcast or _mcast_site, such as net/protocols/querier, or a whole area:

  verdicts   the evaluation of expectations, with the tests that are not marked slow or lab
  simulator  the review of a run, the planning of controls and snooping, with the quick tests
  scripts    the trace of the commands that booted hosts run, with its direct tests
  sites      the needs of a cluster and the whole check of a boot, with the tests that need no lab

A mutant forces a condition, removes an operand or a bound, ends a loop after one item, deletes a statement,
exchanges any and all, min and max, or + and -, or replaces a status with a pass. Code that only produces
messages and constants outside functions are not mutated, and < is not exchanged with <=. No file is edited.

The tests run once, to find those in which a mutant would change a value. A fork of that session runs only
these tests with the mutant. A test that evaluates in another process or caches its verdict detects nothing.
A failure counts only if the same test passes in a fork without the mutant.
Only the tests nearest to each module run (see mutation_cases/areas.py), so the score is a lower bound.

Each mutant that is not detected is printed. Add a test if it could turn a failure into a pass, or drop an
assumption. Many others are equivalent to the original code, or only make a result more cautious. The score
counts equivalent mutants as not detected.
"""

import argparse
import random
import sys
from collections import Counter, defaultdict
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from .mutation_cases.areas import SOURCE, module_path, select
from .mutation_cases.mutants import Mutant, Mutants, list_mutants
from .mutation_cases.trials import Result, Trials


class Tally:
    """Counts the results of each module, and remembers the detected mutants in an optional file."""

    def __init__(self, file: Path | None) -> None:
        self._file = file
        self._known = set(file.read_text("utf-8").splitlines()) if file and file.exists() else set()
        self._counts: dict[str, Counter[Result]] = defaultdict(Counter)

    def was_detected(self, mutant: Mutant) -> bool:
        """Return whether an earlier run has detected a mutant."""
        return f"{mutant.module} {mutant.name}" in self._known

    def add(self, mutant: Mutant, result: Result) -> None:
        """Count a result, and print it unless the mutant was detected."""
        path = module_path(mutant.module)
        self._counts[path][result] += 1
        if result is not Result.DETECTED:
            print(f"{result.name.lower()} {path}:{mutant.line} {mutant.name}", flush=True)
        elif self._file is not None and not self.was_detected(mutant):
            with self._file.open("a", encoding="utf-8") as file:
                print(mutant.module, mutant.name, file=file)

    def print_table(self) -> None:
        """Print the counts of each module, their totals and the score."""
        totals = sum(self._counts.values(), Counter())
        width = max(len(path) for path in ("module", *self._counts))
        print("module".ljust(width), *(f"{result.name.lower():>10}" for result in Result))
        for path, counts in (*sorted(self._counts.items()), ("total", totals)):
            print(path.ljust(width), *(f"{counts[result]:10}" for result in Result))
        print(f"score: {totals[Result.DETECTED]} of {totals.total()} mutants detected")


def draw_mutants(modules: list[str], size: int | None, seed: int) -> list[Mutant]:
    """Return a uniform random sample of the mutants of the modules, or all of them if ``size`` is None."""
    mutants = []
    for module in modules:
        mutants += list_mutants(module, (SOURCE / module_path(module)).read_text("utf-8"))
    if size is None or size >= len(mutants):
        return mutants
    print(f"drawing {size} of {len(mutants)} mutants with the seed {seed}")
    return random.Random(seed).sample(mutants, size)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("targets", nargs="+", metavar="TARGET", help="an area, a folder or a module")
    parser.add_argument("--sample", type=int, metavar="N", help="test only N randomly drawn mutants")
    parser.add_argument("--seed", type=int, default=0, metavar="N", help="the seed of the sample")
    parser.add_argument("--tests", nargs="+", metavar="PATH", help="the tests to run instead of the default")
    parser.add_argument("--limit", type=float, default=1.0, metavar="SECONDS", help="CPU time per mutant")
    parser.add_argument("--detected", type=Path, metavar="FILE", help="store detected mutants, and skip them")
    return parser


def main() -> int:
    parser = _parser()
    options = parser.parse_args()
    try:
        area, modules = select(options.targets)
    except ValueError as error:
        parser.error(str(error))
    tally = Tally(options.detected)
    pending = []
    for mutant in draw_mutants(modules, options.sample, options.seed):
        if tally.was_detected(mutant):
            tally.add(mutant, Result.DETECTED)
        else:
            pending.append(mutant)
    if not pending:
        tally.print_table()
        return 0

    # Only the pending mutants get a hook, so that the tests of a sample run at their normal speed.
    modules = sorted({mutant.module for mutant in pending})
    mutants = Mutants(modules, pending)
    sys.meta_path.insert(0, mutants)
    for module in modules:
        import_module(module)
    tests = options.tests or [str(path) for path in area.find_tests(modules)]
    arguments = ["-qx", *area.selection, "--assert=plain", "-o", "tmp_path_retention_policy=failed", *tests]
    trials = Trials(mutants, limit_s=options.limit, cached_modules=area.find_modules(), report=tally.add)
    # Other sessions delete the unlocked folders in pytest's shared temporary directory.
    with TemporaryDirectory(prefix="mutation-") as folder:
        status = pytest.main([f"--basetemp={folder}", *arguments], plugins=[trials])
    if status == pytest.ExitCode.OK:
        tally.print_table()
    return status


if __name__ == "__main__":
    sys.exit(main())
