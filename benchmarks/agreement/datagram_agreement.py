"""Compare every datagram that the model and the kernel deliver, and count the model's wrong passes.

python -m benchmarks.agreement.datagram_agreement [--seeds 0-249] [--family NAME] [--folder FOLDER]

The reference is the kernel in virtual time. Each seed selects a family of scenarios:

    snooping  Linux bridges, bonds and rings with default timers, two overlapping faults and a late restart
    bridge    late links, leaves, fast leave, query fields, sources, table limits and VLANs of a Linux bridge
    bond      unicast and multicast over a hashing bond with a faulty member
    mlag      the same over an MLAG pair whose peers have different settings
    trunk     a fault of a cable that has several VLAN interfaces
    frames    fragments and VXLAN with storm control, queues, size filters, reordering and duplication

The copies of each datagram are compared for every sender and receiver, including a non-member. A difference
lasts more than 8 s, or changes the loss of a fast stream by more than 5% plus the sampling error. It is
systematic if 20 other seeds of the model have it too.

Up to four differences of a scenario become expectations that state the model's side, and are predicted and
reviewed with default options. A pass is wrong. So is a pass that only an unrelated finding withholds, such as
a fault after the last expectation. One random period in which both sides agree is reviewed in the same way,
to count the correct passes that are withheld.

The reference shares the planner, the routers and the vendors' switches with the model. The families mlag and
trunk therefore give it another description of the same network. Other shared errors remain hidden.

FOLDER keeps each scenario with the run of the reference. For a seed that FOLDER already contains, only the
model runs. The exit code is 1 if a pass is wrong, if the model declines more than 2% of the scenarios, or if
a seed was not compared.
"""

import argparse
import sys
import tempfile
from collections import Counter
from pathlib import Path

from _mcast.review.runs import Runs
from benchmarks.agreement.datagram_agreement_cases.comparison import (
    DELIVERIES_FILE,
    Compared,
    DeclinedError,
    Result,
    compare,
    record,
)
from benchmarks.agreement.datagram_agreement_cases.generator import FAMILIES, family_of, generate
from benchmarks.agreement.format_agreement_cases.comparison import NotComparedError
from support.seeds import parse_seeds

_MAX_DECLINED = 0.02
_COLUMNS = (
    "scenarios",
    "declined",
    "no result",
    "differ",
    "systematic",
    "wrong pass",
    "confirmed",
    "withheld",
)


def _columns_of(compared: Compared) -> list[str]:
    """Return the columns of the summary in which a compared scenario counts."""
    confirmed = compared.confirmed
    counts = {
        "differ": bool(compared.contradicted),
        "systematic": any(item.is_systematic for item in compared.contradicted),
        "wrong pass": any(item.is_passed for item in compared.contradicted),
        "confirmed": confirmed is not None and confirmed.result is not Result.NOT_PASSED,
        "withheld": confirmed is not None and confirmed.result is Result.WITHHELD,
    }
    return [column for column, is_counted in counts.items() if is_counted]


def _evaluate(folder: Path, title: str, *, verbose: bool) -> list[str]:
    """Print the findings about a recorded scenario, and return the columns in which it counts."""
    try:
        compared = compare(folder)
    except DeclinedError as error:
        print(f"{title} declined: {error}", flush=True)
        return ["declined"]
    except NotComparedError as error:
        print(f"{title} not compared: {error}", flush=True)
        return ["no result"]
    for item in compared.contradicted:
        if item.is_passed or verbose:
            print(f"{title} contradicted, {item}", flush=True)
    if verbose and compared.confirmed is not None and not compared.confirmed.is_passed:
        print(f"{title} confirmed, {compared.confirmed}", flush=True)
    return _columns_of(compared)


def _print_summary(rows: dict[str, Counter[str]]) -> None:
    print(f"\n{'':8}", *(f"{column:>10}" for column in _COLUMNS))
    for name, counts in rows.items():
        print(f"{name:8}", *(f"{counts[column]:10}" for column in _COLUMNS))
    total = rows["total"]
    print(f"\nThe model declines {total['declined'] / total['scenarios']:.1%} of the scenarios.")
    print(f"{total['wrong pass']} scenarios have a pass that the kernel contradicts.")
    print(
        f"Another run withholds {total['withheld']} of {total['confirmed']} passes that the kernel confirms."
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument(
        "--seeds", type=parse_seeds, default="0-249", help="seeds and ranges, such as 3,10-19"
    )
    parser.add_argument("--family", choices=FAMILIES, help="use this family for all seeds")
    parser.add_argument("--folder", type=Path)
    parser.add_argument("--verbose", action="store_true", help="print the withheld passes too")
    options = parser.parse_args()
    rows: dict[str, Counter[str]] = {name: Counter() for name in (*FAMILIES, "total")}
    with tempfile.TemporaryDirectory() as temporary, Runs(jobs=1) as runs:
        for seed in options.seeds:
            family = options.family or family_of(seed)
            folder = (options.folder or Path(temporary)) / f"{family}-{seed}"
            if not (folder / DELIVERIES_FILE).exists():
                record(generate(seed, family), folder, runs)
            columns = ["scenarios", *_evaluate(folder, folder.name, verbose=options.verbose)]
            rows[family].update(columns)
            rows["total"].update(columns)
    _print_summary(rows)
    total = rows["total"]
    declines_too_many = total["declined"] > _MAX_DECLINED * total["scenarios"]
    return 1 if total["wrong pass"] or total["no result"] or declines_too_many else 0


if __name__ == "__main__":
    sys.exit(main())
