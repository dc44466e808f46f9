"""Compare the model's verdicts with those of a lab on scenarios that use the whole scenario format.

python -m benchmarks.agreement.format_agreement [--seeds 0-299] [--folder FOLDER] [--verbose]

The reference is the kernel in virtual time, with the installed corosync. Odd seeds have a cluster. Each
scenario has about 35 expectations, and each expectation counts as a separate result. A false pass is an
expectation that the model passes without an assumption in strict mode, and that the reference fails.

The reference shares the planner, the emulated switches, the probe tools and the evaluation with the model, so
this comparison cannot find their errors. format_agreement_cases/coverage.py lists the omitted keys.

FOLDER keeps each scenario with the run and the verdicts of the reference. For a seed that FOLDER already
contains, only the model runs. The exit code is 1 if there is a false pass, or if a seed was not compared.
"""

import argparse
import sys
import tempfile
from collections import Counter
from pathlib import Path

from _mcast.analysis.verdicts.model import Status
from _mcast.review.runs import Runs
from benchmarks.agreement.format_agreement_cases.comparison import (
    VERDICTS_FILE,
    Compared,
    NotComparedError,
    Result,
    compare,
    record,
)
from benchmarks.agreement.format_agreement_cases.generator import generate
from support.seeds import parse_seeds


def print_summary(title: str, cases: list[list[Compared]]) -> None:
    """Print the number of each result, and the share of the model's passes that have assumptions."""
    results: Counter[Result] = Counter()
    scenarios: Counter[Result] = Counter()
    passes = []
    for case in cases:
        results.update(item.result for item in case)
        scenarios.update({item.result for item in case})
        passes += [item for item in case if item.verdict.status is Status.PASSED]
    print(f"\n{title}: {len(cases)} scenarios, {results.total()} expectations")
    for result in Result:
        print(f"  {result}: {results[result]} in {scenarios[result]} scenarios")
    print(f"  passes with assumptions: {sum(bool(item.codes) for item in passes)} of {len(passes)}")
    codes: Counter[str] = Counter()
    for item in passes:
        codes.update(item.codes)
    for code, count in codes.most_common():
        print(f"    {code}: {count}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument(
        "--seeds", type=parse_seeds, default="0-299", help="seeds and ranges, such as 3,10-19"
    )
    parser.add_argument("--folder", type=Path)
    parser.add_argument("--verbose", action="store_true", help="print every wrong verdict")
    options = parser.parse_args()
    shown = {Result.FALSE_PASS}
    if options.verbose:
        shown |= {Result.UNVERIFIED_PASS, Result.FALSE_FAILURE}
    cases = {}
    is_met = True
    with tempfile.TemporaryDirectory() as temporary, Runs(jobs=1) as runs:
        for seed in options.seeds:
            folder = (options.folder or Path(temporary)) / str(seed)
            if not (folder / VERDICTS_FILE).exists():
                record(generate(seed), folder, runs)
            try:
                cases[seed] = compare(folder)
            except NotComparedError as error:
                print(f"{seed} not compared: {error}", flush=True)
                is_met = False
                continue
            for item in cases[seed]:
                is_met &= item.result is not Result.FALSE_PASS
                if item.result in shown:
                    print(seed, item, flush=True)
    print_summary("Without a cluster", [case for seed, case in cases.items() if seed % 2 == 0])
    print_summary("With a cluster", [case for seed, case in cases.items() if seed % 2])
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
