"""Compare ``mcast check-change`` with the kernel on random changes to iptables and nftables rule sets.

    python -m benchmarks.agreement.firewall_changes [--pairs N] [--seed N] [--jobs N] [--keep FOLDER]

Each version of a rule set is loaded with the installed tool in a new network namespace. About 1,000 packets
are then sent to, from and through that namespace. The packets are a sample, so the kernel can drop more
traffic than they show, and a failure of a pair that "drops no more" is not necessarily wrong.

The benchmark fails if a pair passes although the kernel drops more packets or the tool rejects the new file,
or if more than 20% of the pairs are unverified. It needs nft, iptables, and root or user namespaces.
"""

import argparse
import multiprocessing
import os
import sys
import tempfile
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from benchmarks.agreement.firewall_change_cases.kernel import become_root
from benchmarks.agreement.firewall_change_cases.pairs import (
    DROPS_MORE,
    HARMLESS,
    REJECTED,
    Pair,
    measure_pair,
)
from multicast_harness import check_change

MAX_UNVERIFIED = 0.2
STATUSES = ("passed", "failed", "unverified")


@dataclass(frozen=True, slots=True)
class Result:
    """A pair, with the status and the report of the check."""

    number: int
    pair: Pair
    status: str
    report: str

    @property
    def is_false_pass(self) -> bool:
        return self.status == "passed" and self.pair.verdict != HARMLESS

    @property
    def agrees(self) -> bool:
        return self.status == ("passed" if self.pair.verdict == HARMLESS else "failed")


def write_pair(pair: Pair, folder: Path) -> None:
    for side, text in (("old", pair.old), ("new", pair.new)):
        (folder / side).mkdir(parents=True, exist_ok=True)
        (folder / side / pair.file_name).write_text(text)


def check_pair(seed: int, number: int) -> Result:
    pair = measure_pair(seed, number)
    with tempfile.TemporaryDirectory() as name:
        write_pair(pair, Path(name))
        report = check_change(Path(name, "old"), Path(name, "new"))
    return Result(number, pair, report.status, "\n".join(report.lines(show_all=True)))


def keep(result: Result, root: Path) -> None:
    pair = result.pair
    folder = root / f"{pair.verdict.replace(' ', '-')}-{result.status}-{result.number}"
    write_pair(pair, folder)
    notes = (f"Edits: {', '.join(pair.edits)}", f"Newly dropped: {pair.example}", result.report, "")
    (folder / "report.txt").write_text("\n".join(notes))


def summarise(results: Sequence[Result]) -> bool:
    """Print the results, and return whether they meet the requirements."""
    counts = Counter((result.pair.verdict, result.status) for result in results)
    print(f"{'kernel':<15}" + "".join(f"{status:>12}" for status in STATUSES))
    for verdict in (DROPS_MORE, REJECTED, HARMLESS):
        print(f"{verdict:<15}" + "".join(f"{counts[verdict, status]:>12}" for status in STATUSES))
    false_passes = [result for result in results if result.is_false_pass]
    for result in false_passes:
        print(f"false pass: pair {result.number} ({', '.join(result.pair.edits)}): {result.pair.example}")
    share = sum(result.status == "unverified" for result in results) / len(results)
    print(f"{len(results)} pairs, {len(false_passes)} false passes, {share:.1%} unverified")
    return not false_passes and share <= MAX_UNVERIFIED


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--pairs", type=int, default=1000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="save the pairs whose verdicts differ")
    options = parser.parse_args()
    results = []
    become_root()
    with multiprocessing.get_context("fork").Pool(options.jobs) as pool:
        for result in pool.imap(partial(check_pair, options.seed), range(options.pairs)):
            results.append(result)
            if options.keep and not result.agrees:
                keep(result, options.keep)
            if len(results) % 50 == 0:
                print(f"{len(results)} of {options.pairs} pairs", file=sys.stderr)
    return 0 if summarise(results) else 1


if __name__ == "__main__":
    sys.exit(main())
