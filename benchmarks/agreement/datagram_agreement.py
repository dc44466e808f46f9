"""Compare every datagram that the model and the kernel deliver through Linux bridges and bonds.

python -m benchmarks.agreement.datagram_agreement [--seeds 0-249] [--folder FOLDER] [--verbose]

The reference is the kernel in virtual time. Each scenario runs for 420 s with default timers, and has two
overlapping faults and a late loss of memberships. The copies of each datagram are compared for every sender
and receiver, including a non-member. A difference is systematic if 20 other seeds of the model have it too.

Each difference of more than 8 s becomes an expectation that states the model's side, and is predicted in
strict mode. A pass without assumptions is a false pass. An assumption excuses a difference only if it
concerns a possible cause; see concerns_cause in datagram_agreement_cases/comparison.py.

The reference shares the planner, the routers and the vendors' switches with the model, so this comparison
cannot find their errors.

FOLDER keeps each scenario with the run of the reference. For a seed that FOLDER already contains, only the
model runs. The exit code is 1 if a difference is not excused, or if a seed was not compared.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path

from _mcast.review.runs import Runs
from benchmarks.agreement.datagram_agreement_cases.comparison import (
    DELIVERIES_FILE,
    Compared,
    Result,
    compare,
    record,
)
from benchmarks.agreement.datagram_agreement_cases.generator import generate
from benchmarks.agreement.format_agreement_cases.comparison import NotComparedError
from support.seeds import parse_seeds


def print_summary(cases: list[list[Compared]]) -> None:
    """Print the number of scenarios with each kind of difference."""
    different = [case for case in cases if case]
    systematic = [case for case in different if any(item.is_systematic for item in case)]
    print(f"\n{len(cases)} scenarios: {len(different)} differ, {len(systematic)} of them systematically")
    for result in Result:
        count = sum(any(item.result is result for item in case) for case in different)
        print(f"  {result}: {count} scenarios")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument(
        "--seeds", type=parse_seeds, default="0-249", help="seeds and ranges, such as 3,10-19"
    )
    parser.add_argument("--folder", type=Path)
    parser.add_argument("--verbose", action="store_true", help="print the excused differences too")
    options = parser.parse_args()
    cases = []
    is_met = True
    with tempfile.TemporaryDirectory() as temporary, Runs(jobs=1) as runs:
        for seed in options.seeds:
            folder = (options.folder or Path(temporary)) / str(seed)
            if not (folder / DELIVERIES_FILE).exists():
                record(generate(seed), folder, runs)
            try:
                cases.append(compare(folder))
            except NotComparedError as error:
                print(f"{seed} not compared: {error}", flush=True)
                is_met = False
                continue
            for item in cases[-1]:
                is_wrong = item.result in {Result.FALSE_PASS, Result.UNRELATED}
                is_met &= not is_wrong
                if is_wrong or options.verbose:
                    print(seed, item, flush=True)
    print_summary(cases)
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
