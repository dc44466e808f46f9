"""Check that harmless edits never turn a strict pass into a failure.

python -m benchmarks.agreement.harmless_edits [--backend NAME] [--bundled 0-49] [--seeds 0-99] [--folder DIR]

The edits are a command without effect, a start 1 ms later, another seed and an idle node. The scenarios are
the bundled variants and those of agreement.format_agreement, and each expectation counts separately. Vendor
defaults excuse no failure, because both runs share them.

Each scenario runs with all edits that it accepts. If an expectation fails, the original runs too, and if that
passes in strict mode, each edit runs alone. Two edits whose effects cancel each other are therefore missed.

The exit code is 1 if an edit reverses a strict pass, or if a run ends with an error.
"""

import argparse
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from itertools import islice
from pathlib import Path

from _mcast.errors import HarnessError
from _mcast.review.runs import Runs
from _mcast.scenario.loader import LoadedVariant, files, load
from benchmarks.agreement.harmless_edits_cases.comparison import Trial, generated_variant
from support import REPOSITORY
from support.seeds import parse_seeds

_OVERLAPPING_TRIALS = 12


def select_variants(options: argparse.Namespace, folder: Path) -> Iterator[LoadedVariant]:
    """Yield the selected variants. Without a selection, these are all bundled variants and 100 seeds."""
    is_complete = not (options.bundled or options.seeds)
    for number, path in enumerate(files([REPOSITORY / "scenarios"])):
        if is_complete or number in options.bundled:
            yield from load(path).variants
    for seed in range(100) if is_complete else options.seeds:
        yield generated_variant(seed, folder)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--backend", default="virtual")
    parser.add_argument("--bundled", type=parse_seeds, default=(), help="positions of bundled files")
    parser.add_argument("--seeds", type=parse_seeds, default=(), help="seeds of generated scenarios")
    parser.add_argument("--folder", type=Path, help="keep the scenarios and runs in this folder")
    options = parser.parse_args()
    counts = Counter(scenarios=0, reversed=0, errors=0)
    with tempfile.TemporaryDirectory() as temporary, Runs() as runs:
        folder = options.folder or Path(temporary)
        folder.mkdir(parents=True, exist_ok=True)
        trials = (
            Trial(variant, options.backend, runs, folder) for variant in select_variants(options, folder)
        )
        while overlapping := list(islice(trials, _OVERLAPPING_TRIALS)):
            for trial in overlapping:
                counts.update(["scenarios", *(edit.__name__ for edit in trial.patches)])
                try:
                    problems = list(trial.reversals())
                    counts["reversed"] += bool(problems)
                except HarnessError as error:
                    problems = [f"{trial.plan.name} not compared: {error}"]
                    counts["errors"] += 1
                for problem in problems:
                    print(problem, flush=True)
            print(", ".join(f"{name}: {count}" for name, count in counts.items()), flush=True)
    return int(bool(counts["reversed"] or counts["errors"]))


if __name__ == "__main__":
    sys.exit(main())
