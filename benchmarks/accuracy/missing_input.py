"""Measure the verdicts of "mcast check-change" and "mcast rehearse --no-lab" if part of the input is missing.

python -m benchmarks.accuracy.missing_input                 84 changes
python -m benchmarks.accuracy.missing_input --count 200     more changes

Each seed selects a layout and a model-labelled change of benchmarks/agreement/command_agreement.py. It then
removes the port descriptions, replaces them with text that names no device, or removes the file of a switch
that the change does not edit. If the change edits every switch, it removes the descriptions instead. Five
layouts have no switch configuration to begin with.

A result is wrong if a safe change fails, or if a harmful change passes without naming the missing input. A
change that gets a wrong result with the complete input too is counted separately. The exit code is 1 if any
other result is wrong.
"""

import argparse
import random
import sys
import tempfile
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from multicast_harness import check_change, rehearse
from support.changes.layout_changes.generator import Case, general_changes
from support.changes.layout_changes.model import Health, Parameters
from support.changes.layout_changes.multicast_changes import MULTICAST_LAYOUTS, multicast_changes
from support.sites.editing import replace_descriptions
from support.sites.layouts import NAMES

RIGHT, UNVERIFIED, WRONG = "right", "unverified", "wrong"
ALWAYS_WRONG = "wrong with the complete input too"
NO_DESCRIPTIONS, OTHER_DESCRIPTIONS, NO_SWITCH = "no descriptions", "other descriptions", "no switch"
_OMISSIONS = (NO_DESCRIPTIONS, NO_SWITCH, OTHER_DESCRIPTIONS)
_OTHER_TEXTS = ("srv{}", "ESX rack {}", "Proxmox {}", "patch panel B{}")
_CODES_OF_MISSING_INPUT = frozenset({"generic-switch", "node-placement", "switch-link", "snooping-state"})


@dataclass(frozen=True, kw_only=True)
class Trial:
    """A change of a layout, and the part of the input that is left out."""

    case: Case
    omission: str
    seed: int

    def write(self, folder: Path) -> tuple[Path, Path]:
        """Write the folders OLD and NEW, and return their paths."""
        old, new = self.case.write(folder)
        names = _switch_files(old)
        unchanged = [name for name in names if (old / name).read_text() == (new / name).read_text()]
        if self.omission == NO_SWITCH and unchanged:
            name = random.Random(self.seed).choice(unchanged)
            (old / name).unlink()
            (new / name).unlink()
            return old, new
        texts = _OTHER_TEXTS if self.omission == OTHER_DESCRIPTIONS else ()
        for name in names:
            for version in (old, new):
                replace_descriptions(version / name, texts)
        return old, new


def _switch_files(folder: Path) -> list[str]:
    files = [path.name for path in sorted(folder.iterdir()) if path.is_file()]
    return [name for name in files if name not in {"corosync.conf", "cluster.conf", "ceph.conf"}]


def generate(seed: int) -> Trial:
    """Return the trial of a seed. The layouts, the omissions, and safe and harmful changes take turns."""
    rng = random.Random(seed)
    round_number, position = divmod(seed, len(NAMES))
    layout = NAMES[position]
    values = Parameters(node=rng.randint(1, 2), vlan=rng.randint(200, 999), mtu=9000)
    changes = general_changes(layout, values)
    if layout in MULTICAST_LAYOUTS:
        changes += multicast_changes(layout, values)
    expected = Health.NOT_HEALTHY if (round_number + position) % 2 else Health.HEALTHY
    change = rng.choice([each for each in changes if each.expected is expected])
    case = Case(
        layout=layout,
        name=change.name,
        is_multicast=layout in MULTICAST_LAYOUTS,
        old=(),
        new=change.edits,
        expected=expected,
    )
    return Trial(case=case, omission=_OMISSIONS[round_number % len(_OMISSIONS)], seed=seed)


def _grade(status: str, expected: Health, codes: Iterable[str]) -> str:
    if status == "unverified":
        return UNVERIFIED
    if (status == "passed") == (expected is Health.HEALTHY):
        return RIGHT
    names_missing_input = not _CODES_OF_MISSING_INPUT.isdisjoint(codes)
    return UNVERIFIED if status == "passed" and names_missing_input else WRONG


def grade_check(old: Path, new: Path, expected: Health) -> tuple[str, str]:
    """Return the grade and the verdict of check-change."""
    report = check_change(old, new, lab=False)
    codes = [entry["code"] for entry in report.as_data()["assumptions"]]
    details = "".join(f"\n    {item.reason}" for item in report.unverified)
    return _grade(report.status, expected, codes), report.verdict + details


def grade_prediction(old: Path, new: Path, expected: Health) -> tuple[str, str]:
    """Return the grade and the verdict of a rehearsal without a lab."""
    result = rehearse(old, new, lab=False)
    doubts = [item.reason for item in result.unapplied if "--no-lab" not in item.reason]
    status = "passed" if result.status == "unverified" and not doubts else result.status
    codes = [entry["code"] for entry in result.as_data()["assumptions"]]
    return _grade(status, expected, codes), result.verdict + "".join(f"\n    {text}" for text in doubts)


COMMANDS = {"check-change": grade_check, "rehearse --no-lab": grade_prediction}


def run_trial(trial: Trial, command: str, folder: Path) -> tuple[str, str]:
    """Return the grade and the verdict of a command. The files are written to ``folder``."""
    grade_command, expected = COMMANDS[command], trial.case.expected
    grade, verdict = grade_command(*trial.write(folder / "partial"), expected)
    if grade == WRONG:
        complete_grade, _ = grade_command(*trial.case.write(folder / "complete"), expected)
        if complete_grade == WRONG:
            return ALWAYS_WRONG, verdict
    return grade, verdict


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark, and return its exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--count", type=int, default=84, help="the number of seeds")
    options = parser.parse_args(arguments)
    grades: dict[str, Counter[str]] = {name: Counter() for name in COMMANDS}
    for seed in range(options.first, options.first + options.count):
        trial = generate(seed)
        case = trial.case
        for name in COMMANDS:
            with tempfile.TemporaryDirectory() as folder:
                grade, verdict = run_trial(trial, name, Path(folder))
            grades[name][grade] += 1
            print(f"{seed} {case.layout}, {case.name}, {trial.omission}, {name}: {grade}", flush=True)
            if grade != RIGHT:
                print(f"  {verdict}")
    for name, counts in grades.items():
        print(
            f"{name}: "
            + ", ".join(f"{counts[grade]} {grade}" for grade in (RIGHT, UNVERIFIED, WRONG, ALWAYS_WRONG))
        )
    return int(any(counts[WRONG] for counts in grades.values()))


if __name__ == "__main__":
    sys.exit(main())
