"""Check that "mcast check-change" and "mcast rehearse" report the same findings about an end state.

python -m benchmarks.agreement.end_states                      all cases
python -m benchmarks.agreement.end_states 'remedy/*' layout/7  the cases that match a pattern

The cases are the changes to clusters in support/changes: all procedures, remedies and rollouts that change a
file, and the first seeds of the two generators. The commands are "check-change --require-healthy" and
"rehearse". Neither searches for an order of steps or starts a lab here. Their needs, losses, invalid files,
simulations and doubts must be equal, with these exceptions:

- The doubts about the rollout itself, such as a file that no step installs, are not compared.
- A rehearsal turns the doubts about the lines that its lab applies into assumptions. They are compared
  in their original form, and counted.

The table of checks also runs in a shuffled order, which must not change its findings. The exit code is 1 if
any case has a difference.
"""

import argparse
import sys
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase
from functools import partial
from pathlib import Path
from random import Random
from unittest.mock import patch

from _mcast.verdict import decide
from _mcast_site.api import changes, rehearsing
from _mcast_site.changes.change_check import gate
from _mcast_site.changes.change_check.cluster_needs import findings
from _mcast_site.changes.change_check.line_diff import Downtime, Unverified
from _mcast_site.changes.change_check.report import ChangeReport
from _mcast_site.rollouts.rehearsal import end_state
from multicast_harness import check_change, rehearse
from support.changes.address_edits import edits as address_edits
from support.changes.layout_changes import generator
from support.changes.procedures import development, held_out
from support.changes.remedies import REMEDIES
from support.changes.rollouts.rollouts import ROLLOUTS

LAYOUT_SEEDS, ADDRESS_SEEDS = 150, 40


@dataclass(frozen=True, slots=True, kw_only=True)
class Comparison:
    """The result of one case. ``left_to_lab`` has the doubts that the lab of a rehearsal would settle."""

    status: str
    differences: list[str]
    left_to_lab: list[Unverified]


class _EndStateKnownError(Exception):
    """Ends a rehearsal before its search for an order of steps."""


def list_cases() -> dict[str, Callable[[Path], object]]:
    """Return the function that writes the subfolders "old" and "new" of each case, by name."""
    cases: dict[str, Callable[[Path], object]] = {}
    for label in ("correct", "mistaken"):
        for procedure in (*development.PROCEDURES, *held_out.PROCEDURES):
            version = getattr(procedure, label)
            if version.edits:
                cases[f"procedure/{procedure.name}/{label}"] = partial(procedure.write, version)
        for remedy in REMEDIES:
            cases[f"remedy/{remedy.name}/{label}"] = partial(remedy.write, getattr(remedy, label))
    for name, rollout in ROLLOUTS.items():
        if rollout.old or rollout.new:
            cases[f"rollout/{name}"] = rollout.write
    for seed in range(ADDRESS_SEEDS):
        cases[f"address/{seed}"] = partial(_write_address_edit, seed)
    for seed in range(LAYOUT_SEEDS):
        cases[f"layout/{seed}"] = generator.generate(seed).write
    return cases


def _write_address_edit(seed: int, folder: Path) -> None:
    case = address_edits.generate(seed)
    case.old.write(folder / "old")
    case.new.write(folder / "new")


def compare(old: Path, new: Path, rng: Random) -> Comparison:
    """Run both commands on a change."""
    checked, depends_on_order = _check(old, new, rng)
    rehearsed, left_to_lab = _rehearse(old, new)
    of_check = set(_findings(checked))
    of_rehearsal = set(_findings(replace(rehearsed, unverified=[*rehearsed.unverified, *left_to_lab])))
    differences = [f"only check-change: {finding}" for finding in of_check - of_rehearsal]
    differences += [f"only rehearse: {finding}" for finding in of_rehearsal - of_check]
    if depends_on_order:
        differences.append("the findings depend on the order of the checks")
    return Comparison(status=checked.status, differences=sorted(differences), left_to_lab=left_to_lab)


def _check(old: Path, new: Path, rng: Random) -> tuple[ChangeReport, bool]:
    """Return the report of check-change, and whether another order of its checks has other findings."""
    with (
        patch.object(changes, "check_order", None),
        patch.object(gate, "run_checks", wraps=findings.run_checks) as run_checks,
    ):
        report = check_change(old, new, require_healthy=True, lab=False)
    ordered = findings.run_checks(*run_checks.call_args.args)
    with patch.object(findings, "CHECKS", rng.sample(findings.CHECKS, len(findings.CHECKS))):
        shuffled = findings.run_checks(*run_checks.call_args.args)
    return report, Counter(ordered) != Counter(shuffled)


def _rehearse(old: Path, new: Path) -> tuple[ChangeReport, list[Unverified]]:
    """Return the report of a rehearsal on its end state, and the doubts that it leaves to its lab."""
    with (
        patch.object(rehearsing, "run_rehearsal", side_effect=_EndStateKnownError) as run_rehearsal,
        patch.object(end_state, "without_applied", wraps=end_state.without_applied) as without_applied,
        suppress(_EndStateKnownError),
    ):
        rehearse(old, new, lab=False)
    report = run_rehearsal.call_args.args[0].end_state
    all_doubts = without_applied.call_args.args[0].unverified
    left_to_lab = [doubt for doubt in all_doubts if doubt not in report.unverified]
    return end_state.end_state_report(report, is_confirmed=False), left_to_lab


def _findings(report: ChangeReport) -> Iterator[object]:
    """Yield everything about the end state that can fail a report or withhold its pass."""
    yield from (f"need {need}" for need in report.needs)
    yield from (f"failed need {need.latest.name}" for need in report.failed_needs)
    yield from (f"lost multicast {pair}" for pair in report.worse)
    yield from report.losses
    yield from report.result.rejections
    if report.result.cluster is not None:
        yield from report.result.cluster.worse
    for doubt in decide([], [*report.unverified, *report.limits], report.context).doubts:
        if not isinstance(doubt, Downtime):
            yield doubt


def main(argv: Sequence[str] | None = None) -> int:
    """Run the selected cases, print their differences, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("patterns", nargs="*", default=["*"], metavar="PATTERN", help="the names of cases")
    cases = list_cases()
    selected = {}
    for pattern in parser.parse_args(argv).patterns:
        matching = {name: write for name, write in cases.items() if fnmatchcase(name, pattern)}
        if not matching:
            parser.error(f'no case matches "{pattern}"; omit the patterns to run all cases')
        selected |= matching
    differing = with_lab_doubts = 0
    for name, write in selected.items():
        with tempfile.TemporaryDirectory(prefix="mcast-end-states-") as folder:
            write(Path(folder))
            result = compare(Path(folder, "old"), Path(folder, "new"), Random(name))
        notes = sorted({f"left to the lab: {doubt.reason}" for doubt in result.left_to_lab})
        print(f"{name}: {result.status}", *result.differences, *notes, sep="\n    ", flush=True)
        differing += bool(result.differences)
        with_lab_doubts += bool(result.left_to_lab)
    print(f"\n{differing} of {len(selected)} cases differ, and {with_lab_doubts} leave a doubt to the lab.")
    return 1 if differing else 0


if __name__ == "__main__":
    sys.exit(main())
