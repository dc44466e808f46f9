"""Write the replay of an incident as a scenario, with the remedy that survives it as the variant ``fix``."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.ingest.valid_draft import validate_text
from multicast_harness._internal.scenario.source.duration import parse as parse_duration
from multicast_harness._internal.search.audit.reproduction import lab_speed
from multicast_harness._internal.testing.scenario_check import ScenarioCheck
from multicast_harness._internal.testing.scenario_data import (
    BlockList,
    OneLine,
    variant_changes,
)
from multicast_harness._internal.testing.trial import duration
from ..fix_variant import file_edits
from ..proposals import ChosenFix
from ..regression import FAULT, FIX, NoScenarioError, format_scenario
from ..replica.scenario import passing_expectations
from .remedies import RemedyTrial
from .runs import MODEL, ReplayRun, ReplaySetup

_Section = dict[str, Any]


def incident_scenario(
    fault: ReplayRun, remedy: RemedyTrial | None, chosen: ChosenFix | None, site: Site
) -> tuple[_Section, ScenarioCheck]:
    """Return a scenario whose expectations the runs have met, and its check. Raises HarnessError.

    ``remedy`` is the trial of the ``chosen`` fix, if that fix has survived the replay.
    """
    setup, trigger = fault.setup, fault.setup.script.trigger
    is_for_lab = fault.backend != MODEL
    symptoms = _met(fault, list(_symptoms(fault)))
    if not symptoms:
        raise NoScenarioError(f"no expectation can express the incident: {fault.effect}")
    expected = [*_met(fault, [_whole_before(fault)]), *symptoms]
    variants: _Section = {FAULT: {"role": FAULT, "about": f"{fault.effect}."}}
    if remedy is not None and chosen is not None and (run := remedy.last_run) is not None:
        fixed = remedy.setup
        if not chosen.change.obstacles:
            fixed = replace(setup, network=setup.network.revised(file_edits(chosen, site, replays=True)))
        # Both variants have the same steps, which begin when the slower of the two clusters has formed.
        start_s = max(setup.start_s, fixed.start_s)
        setup = replace(setup, min_start_s=start_s)
        variants[FIX] = {"fixes": FAULT, "about": f"{chosen.report.text}."}
        variants[FIX] |= _changes(setup, replace(fixed, min_start_s=start_s), is_for_lab=is_for_lab)
        # The variant has the times of the incident, which are no harder to survive than the margin.
        length_s = min(version.end_s - version.start_s for version in (remedy.setup, fixed))
        healthy = _met(run, list(_health(run, fault, run.setup.start_s + length_s)))
        variants[FIX]["expect"] = _delayed(healthy, start_s - run.setup.start_s)
    variants[FAULT]["expect"] = _delayed(expected, setup.start_s - fault.setup.start_s)
    check = ScenarioCheck(fault.backend)
    if setup.start_s == fault.setup.start_s:
        check.add_run(FAULT, setup.end_s + 1, fault.records)
    sections = setup.sections(is_for_lab=is_for_lab)
    how = "was replayed in a lab" if is_for_lab else "is a prediction of the model"
    sections["scenario"] = f"Incident: {trigger.text}"
    sections["source"] = f"mcast diagnose; the trigger was {trigger.origin}, and its effect {how}"
    sections["variants"] = variants
    for speed in dict.fromkeys((1 if is_for_lab else lab_speed(setup.network.audited), 1)):
        sections["speed"] = speed
        if not (problems := validate_text(format_scenario(sections))):
            return sections, check
    raise NoScenarioError(f"a lab cannot run this replay: {problems[0].message}")


def _changes(fault: ReplaySetup, fixed: ReplaySetup, *, is_for_lab: bool) -> _Section:
    """Return the changes of a fix. Its steps are added to those of the fault, for example for a new link."""
    old, new = fault.sections(is_for_lab=is_for_lab), fixed.sections(is_for_lab=is_for_lab)
    inherited = old.pop("timeline")
    added = BlockList(step for step in new.pop("timeline") if step not in inherited)
    return variant_changes(old, new) | ({"timeline": added} if added else {})


def _delayed(expectations: list[_Section], delay_s: float) -> BlockList:
    """Return some expectations for a run whose steps begin later."""
    delayed = BlockList()
    for entry in expectations:
        times = {
            key: duration(parse_duration(entry[key]) + delay_s) for key in ("at", "since") if key in entry
        }
        delayed.append(OneLine(entry | times))
    return delayed


def _met(run: ReplayRun, candidates: list[_Section]) -> list[_Section]:
    sections = run.setup.sections(is_for_lab=run.backend != MODEL)
    sections["variants"] = {FAULT: {}}
    return passing_expectations(sections, FAULT, candidates, run.records)


def _check(run: ReplayRun, at_s: float, **expected: Any) -> _Section:
    return OneLine(cluster=run.setup.network.cluster.name, at=duration(at_s), **expected)


def _whole_before(run: ReplayRun) -> _Section:
    return _check(run, run.setup.network.audited.fails_at_s - 1, ring="whole", quorate="all")


def _symptoms(run: ReplayRun) -> Iterator[_Section]:
    """Yield the expectations that describe the incident without depending on exact times."""
    start_s, end_s = run.setup.network.audited.fails_at_s, run.setup.end_s
    split = run.impact.split_s
    if split is not None and split[1] - split[0] > run.setup.network.cluster.token_s:
        yield _check(run, round(start_s + sum(split) / 2, 1), ring="split")
    if any(loss.link is None for loss in run.outcome.losses):
        yield _check(run, end_s, since=duration(start_s), new_rings={"at_least": 1})
    else:
        first = min(run.outcome.losses.values(), key=lambda span: span.start_s)
        middle_s = (first.start_s + (first.end_s or first.start_s)) / 2 + run.setup.timetable.offset_s
        yield _check(run, round(middle_s, 1), links="down", ring="whole")
    if run.setup.network.cluster.fencing is not None and not run.impact.at_risk:
        yield _check(run, end_s, since=duration(start_s), fenced=sorted(run.outcome.fenced) or "none")


def _health(run: ReplayRun, fault: ReplayRun, end_s: float) -> Iterator[_Section]:
    """Yield the expectations that the cluster is intact where the incident has split it, and afterwards."""
    network = run.setup.network
    start_s = network.audited.fails_at_s
    yield _whole_before(run)
    if (split := fault.impact.split_s) is not None:
        yield _check(run, min(round(start_s + sum(split) / 2, 1), end_s), ring="whole")
    yield _check(run, end_s, since=duration(start_s), new_rings=0)
    yield _check(run, end_s, ring="whole", quorate="all")
    if network.cluster.fencing is not None:
        yield _check(run, end_s, since=duration(start_s), fenced="none")
