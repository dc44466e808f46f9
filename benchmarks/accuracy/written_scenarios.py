"""Check that every scenario that a command writes passes, and that its control proves its fix.

python -m benchmarks.accuracy.written_scenarios [--seeds 0-39] [--lab] [--whole] [FOLDER...]

Each seed selects one case for one command, in turn:

    diagnose   a multicast fault from the generator of symptom_matches, or a case in examples/
    incident   a past outage of random length, after which the cluster has recovered
    audit      a site in support/layouts, with one scenario for each finding
    fix        a bundled fault; the verified change is added to its file as a variant with "fixes"

Each FOLDER is a further input for "mcast diagnose". If it has the subfolders old and new, it is a change for
"mcast rehearse" instead, which needs --lab. The scenario of a failed rehearsal is meant to fail, so it is not
counted. Without --lab, only the model is used. --whole skips the shrinking, which takes most of the time.

The written text is stored in a file, and each variant is run through the public API, which applies the same
review as pytest. A scenario that a lab produced runs in virtual time, and any other in the model. Refusing a
case is always safe, so the cases without a scenario are listed too. So are the warnings of each scenario.

The exit code is 1 if a written scenario fails, or if its control does not prove its fix.
"""

import argparse
import re
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

import yaml

import multicast_harness as mcast
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.findings import ControlState
from _mcast.errors import HarnessError
from _mcast.scenario.loader import files, load
from _mcast.scenario.model import VariantRole
from _mcast.scenario.source import parse, to_data
from _mcast.testing.scenario_data import dump_scenario, variant_changes
from benchmarks.accuracy.symptom_matches import KINDS, random_evidence, random_fault
from support import REPOSITORY
from support.seeds import parse_seeds
from support.sites import past_incidents
from support.sites.layouts import LAYOUTS, NAMES
from support.sites.symptom_sites import write_case

COMMANDS = ("diagnose", "incident", "audit", "fix")
PROVED, PASSED, FAILED = "proved", "passed without a fix", "FAILED"
_FROM_LAB = re.compile("in a replica|was injected|in a lab")
_EXAMPLES = (("querier/old", "querier/omping.txt"), ("support-case",), ("incident",))


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    uses_lab: bool = False
    shrinks: bool = True


class RefusedError(HarnessError):
    """Raised when a command has nothing to write for a case."""


def diagnosed(inputs: list[Path], options: Options) -> Iterator[str]:
    yield mcast.diagnose_case(inputs, lab=options.uses_lab, within_s=120).as_scenario(shrink=options.shrinks)


def rehearsed(folder: Path) -> Iterator[str]:
    result = mcast.rehearse(folder / "old", folder / "new")
    if result.exit_code == 1:
        raise RefusedError("the rehearsal has failed")
    yield result.scenario_text()


def audited(folder: Path) -> Iterator[str]:
    for finding in mcast.audit(mcast.import_configurations(folder), executor=Batch(jobs=1)).findings:
        if not (text := finding.scenario):
            raise RefusedError(f"{finding.failure.name} has no scenario")
        yield text


def fixed(file: Path) -> Iterator[str]:
    """Yield a bundled file in which the best change of "mcast fix" replaces the fixes of the first fault."""
    goal = next((variant for variant in load(file).variants if variant.faults), None)
    if goal is None:
        raise RefusedError("the file has no fix")
    fault = goal.faults[0]
    result = mcast.find_fix(fault, expect=goal, within_s=10, executor=Batch(jobs=1))
    if not result.is_verified:
        raise RefusedError("no fix was verified")
    old: Any = to_data(fault.tree)
    new: Any = to_data(fault.tree)
    for place, value in (change for move in result.found.fixes[0].moves for change in move.changes):
        section = new
        for key in place[:-1]:
            section = section[key] if isinstance(key, int) else section.setdefault(key, {})
        section[place[-1]] = to_data(parse(value, file))
    fix = {"fixes": "fault", **variant_changes(old, new), "duration": f"{result.plan.duration_s}s"}
    variants = {"fault": {"role": old.pop("role"), "expect": old.pop("expect")}}
    variants["fix"] = fix | {"expect": to_data(goal.tree)["expect"]}
    old.pop("topology", None)  # The tree contains the expanded network.
    yield dump_scenario(old | {"variants": variants})


def write_incident(folder: Path, random: Random) -> Path:
    length_s = random.randrange(12, 40)
    outage = past_incidents.isolation(length_s)
    match random.randrange(4):
        case 0:
            return past_incidents.write_blocked_flap(folder)
        case 1:
            entries = past_incidents.carrier("app2", 0, length_s - 3) + outage
        case 2:
            pause_s = random.randrange(9, 15)
            entries = past_incidents.pause(0, pause_s, logged_s=pause_s, leaves=True)
        case _:
            entries = outage
    return past_incidents.write_site(folder, entries)


def generate(seed: int, folder: Path, options: Options) -> tuple[str, Iterator[str]]:
    """Return the name of a seed's case, and an iterator that runs its command and yields the scenarios."""
    number, position = divmod(seed, len(COMMANDS))
    command, random = COMMANDS[position], Random(seed)
    if command == "incident":
        return f"incident {number}", diagnosed([write_incident(folder / "site", random)], options)
    if command == "audit":
        name = NAMES[number % len(NAMES)]
        return f"audit {name}", audited(LAYOUTS / name)
    if command == "fix":
        file = random.choice(files([REPOSITORY / "scenarios"]))
        return f"fix {file.parent.name}/{file.name}", fixed(file)
    number %= len(KINDS) + len(_EXAMPLES)
    if number >= len(KINDS):
        names = _EXAMPLES[number - len(KINDS)]
        return f"diagnose {names[0]}", diagnosed([REPOSITORY / "examples" / name for name in names], options)
    fault = random_fault(random, KINDS[number])
    site = write_case(folder / "site", fault, random_evidence(random, fault))
    return f"diagnose {fault}", diagnosed([site], options)


def grade(text: str, folder: Path) -> tuple[str, list[str]]:
    """Run the variants of a scenario. Return its grade, with its warnings or the reason for a failure."""
    file = folder / "written.scenario.yaml"
    file.write_text(text, encoding="utf-8")
    sections = yaml.safe_load(text)
    needs_lab = "linux_states" in sections or bool(_FROM_LAB.search(str(sections.get("source"))))
    result, remarks = PASSED, [line for line in text.splitlines() if line.startswith("# Note")]
    for variant in load(file).variants:
        if needs_lab:
            outcome = mcast.run_scenario(variant, backend="virtual", folder=folder, allow_programs=True)
        else:
            outcome = mcast.predict(variant).outcome
        if outcome.status is not Status.PASSED:
            reasons = [verdict.got for verdict in outcome.verdicts if verdict.status is not Status.PASSED]
            return FAILED, [f"{variant.name}: {outcome.error or reasons}"]
        remarks += (f"{variant.name}: {doubt.code}" for doubt in outcome.review.doubts)
        if variant.role is VariantRole.FIX:
            if ControlState.VIOLATED not in {control.state for control in outcome.review.controls}:
                return FAILED, [f"{variant.name}: {outcome.review.controls}"]
            result = PROVED
    return result, remarks


def run_case(name: str, scenarios: Iterator[str], folder: Path) -> list[str]:
    """Print and return the grade of each scenario of a case."""
    texts, grades = [], []
    try:
        texts.extend(scenarios)
    except HarnessError as error:
        print(f"{'no scenario':20} {name}: {str(error).splitlines()[0][:200]}", flush=True)
    for text in texts:
        result, remarks = grade(text, folder)
        print(f"{result:20} {name}{': ' if remarks else ''}{'; '.join(remarks)}", flush=True)
        grades.append(result)
    return grades


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("folders", nargs="*", type=Path, metavar="FOLDER")
    parser.add_argument("--seeds", type=parse_seeds, help="default: 0-55, or none if a folder is given")
    parser.add_argument("--lab", action="store_true", help="allow replicas, replays in labs and rehearsals")
    parser.add_argument("--whole", action="store_true", help="do not shrink the scenarios")
    arguments = parser.parse_args()
    options = Options(uses_lab=arguments.lab, shrinks=not arguments.whole)
    seeds = arguments.seeds or ([] if arguments.folders else range(len(COMMANDS) * len(NAMES)))
    results = []
    for case in (*seeds, *arguments.folders):
        with tempfile.TemporaryDirectory() as temporary:
            folder = Path(temporary)
            if isinstance(case, int):
                name, scenarios = generate(case, folder, options)
            elif options.uses_lab and (case / "old").is_dir() and (case / "new").is_dir():
                name, scenarios = f"rehearse {case}", rehearsed(case)
            else:
                name, scenarios = f"diagnose {case}", diagnosed([case], options)
            results.append(run_case(name, scenarios, folder))
    grades = Counter(result for case_grades in results for result in case_grades)
    print(f"Cases with a scenario: {sum(map(bool, results))} of {len(results)}")
    print(
        f"Scenarios: {grades.total()}; "
        + ", ".join(f"{key}: {grades[key]}" for key in (PROVED, PASSED, FAILED))
    )
    return int(grades[FAILED] > 0)


if __name__ == "__main__":
    sys.exit(main())
