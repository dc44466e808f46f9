"""Write the replay of an incident as a scenario, with the remedy that survives it as the variant ``fix``."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from multicast_harness._internal.errors import HarnessError
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.ingest.valid_draft import validate_text
from multicast_harness._internal.search.audit.reproduction import lab_speed
from multicast_harness._internal.testing.scenario_data import (
    BlockList,
    OneLine,
    variant_changes,
)
from multicast_harness._internal.testing.trial import TimedBatch, duration
from ..fix_variant import file_edits
from ..lab_errors import describe_error
from ..proposals import ChosenFix
from ..regression import FAULT, FIX, NoScenarioError, format_scenario
from ..replica.scenario import passing_expectations
from .remedies import RemedyTrial
from .runs import MODEL, ReplayRun, ReplaySetup, predict_setup

_Section = dict[str, Any]


def incident_scenario(
    fault: ReplayRun, remedy: RemedyTrial | None, chosen: ChosenFix | None, site: Site
) -> _Section:
    """Return a scenario whose expectations the runs have met. Raises NoScenarioError.

    ``remedy`` is the trial of the ``chosen`` fix, if that fix has survived the replay.
    """
    setup, trigger = fault.setup, fault.setup.script.trigger
    is_for_lab = fault.backend != MODEL
    sections = setup.sections(is_for_lab=is_for_lab)
    timeline = sections.pop("timeline")
    symptoms = _met(fault, list(_symptoms(fault)))
    if not symptoms:
        raise NoScenarioError(f"no expectation can express the incident: {fault.effect}")
    variants = {FAULT: {"role": FAULT, "about": f"{fault.effect}.", "timeline": timeline}}
    variants[FAULT]["expect"] = BlockList((*_met(fault, [_whole_before(fault)]), *symptoms))
    if remedy is not None and chosen is not None and (run := remedy.last_run) is not None:
        fixed = remedy.setup if chosen.change.obstacles else _patched_setup(fault, chosen, site)
        repaired = fixed.sections(is_for_lab=is_for_lab)
        fix: _Section = {"role": FIX, "about": f"{chosen.report.text}.", "timeline": repaired.pop("timeline")}
        fix |= variant_changes(sections, repaired)
        # The variant has the times of the incident, which are no harder to survive than the margin.
        fix["expect"] = BlockList(_met(run, list(_health(run, fault, remedy.setup.end_s))))
        variants[FIX] = fix
        if fix["timeline"] == timeline:
            sections["timeline"] = fix.pop("timeline")
            del variants[FAULT]["timeline"]
    how = "was replayed in a lab" if is_for_lab else "is a prediction of the model"
    sections["scenario"] = f"Incident: {trigger.text}"
    sections["source"] = f"mcast diagnose; the trigger was {trigger.origin}, and its effect {how}"
    sections["variants"] = variants
    for speed in dict.fromkeys((1 if is_for_lab else lab_speed(setup.network.audited), 1)):
        sections["speed"] = speed
        if not (problems := validate_text(format_scenario(sections))):
            return sections
    raise NoScenarioError(f"a lab cannot run this replay: {problems[0].message}")


def _patched_setup(fault: ReplayRun, chosen: ChosenFix, site: Site) -> ReplaySetup:
    """Return the replay in the network that the written fix produces. Raises NoScenarioError."""
    try:
        network = fault.setup.network.revised(file_edits(chosen, site, replays=True))
        setup = replace(fault.setup, network=network)
        run = predict_setup(setup, TimedBatch(math.inf, lambda _: None))
    except HarnessError as error:
        raise NoScenarioError(f"the model cannot use the fixed network: {describe_error(error)}") from error
    if not run.is_harmless:
        raise NoScenarioError(f"the edited files do not survive the replay in the model: {run.effect}")
    return setup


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
