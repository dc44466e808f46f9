"""Combine the model's fix and the remedies of the diagnosed causes into the fix that a case recommends."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from multicast_harness._internal.assumptions import Assumption
from multicast_harness._internal.diagnostics.diagnosis.cause_types import Cause
from multicast_harness._internal.diagnostics.diagnosis.findings import join_names
from multicast_harness._internal.reporting.case import CaseFix, FixStep, ReproductionStatus
from multicast_harness._internal.site.changes import HostCommands, ManualEdit, SiteChange, SiteEdit
from multicast_harness._internal.site.openings import FRONT_END_PROGRAMS
from multicast_harness._internal.verdict import Claim, Context, decide
from multicast_harness._internal.workflows.case.reading import Reading
from multicast_harness._internal.workflows.case.repair import Repair
from multicast_harness._internal.workflows.case.simulation import Simulation

_NOT_REPRODUCED = (
    "this fix removes a failure that the model predicts, but was not tested on an observed symptom"
)
_DIRECT_RULE = (
    "in the model, a rule that accepts this traffic removes the failure; the firewall's front end would "
    "discard such a rule, so these commands change the front end instead"
)


def recommend_fix(reading: Reading, simulation: Simulation) -> CaseFix | None:
    """Return the fix for the first cause and the other probable faults, or None if there is no fault.

    A verified fix contains only the changes that the model ran. Any other fix also includes the commands for
    each further fault. In both cases, ``remaining`` names the faults that the fix does not cover.
    """
    if not reading.faults:
        return None
    first, repair = reading.faults[0], simulation.repair
    faults = [first, *(cause for cause in reading.assessment.faults if cause.key != first.key)]
    repaired = [cause for cause in faults if repair is not None and repair.removes(cause.key)]
    is_managed = repaired == [first] and _uses_front_end(first)
    if is_managed:
        repaired = []
    others = [cause for cause in faults if cause not in repaired]
    parts: list[CaseFix] = []
    is_verified = False
    if repair is not None and repaired:
        modelled = _modelled_fix(repair, repaired, simulation)
        parts.append(modelled)
        if first in repaired:
            is_verified = modelled.is_verified
    remaining: list[str] = []
    for cause in others:
        if cause is first:
            parts.insert(0, replace(_remedy(cause), notes=(_DIRECT_RULE,) if is_managed else ()))
        elif cause.commands and not is_verified:
            parts.append(_remedy(cause))
        else:
            remaining.append(f"{cause.title}; to fix it, {cause.kind.remedy}")
    edits: list[SiteEdit] = []
    for part in parts:
        edits += part.change.edits
    return CaseFix(
        change=SiteChange(edits=tuple(edits)),
        text="; also ".join(part.text for part in parts),
        is_verified=is_verified,
        steps=tuple(step for part in parts for step in part.steps),
        notes=tuple(note for part in parts for note in part.notes),
        remaining=(*(fault for part in parts for fault in part.remaining), *remaining),
    )


def _modelled_fix(repair: Repair, repaired: Sequence[Cause], simulation: Simulation) -> CaseFix:
    """Return the model's fix, with a note for each doubt that prevents its verification."""
    fix = repair.fix
    doubts: list[Assumption | str] = []
    if simulation.reproduction.status is not ReproductionStatus.REPRODUCED:
        doubts.append(_NOT_REPRODUCED)
    doubts += simulation.assumptions
    decision = decide((), doubts, Context(Claim.DIAGNOSIS))
    return replace(
        fix,
        is_verified=fix.is_verified and decision.is_passed,
        notes=(*map(_describe_doubt, decision.doubts), *fix.notes),
        remaining=(*fix.remaining, *_unrepaired_hosts(repair, repaired)),
    )


def _describe_doubt(doubt: Assumption | str) -> str:
    if isinstance(doubt, Assumption):
        return f"the fix is not verified, because it depends on an assumption: {doubt.reason}"
    return doubt


def _uses_front_end(cause: Cause) -> bool:
    """Return whether a cause is fixed in a firewall front end, whose rules the model edits directly."""
    return any(command.split()[0] in FRONT_END_PROGRAMS for command in cause.commands)


def _unrepaired_hosts(repair: Repair, causes: Sequence[Cause]) -> Iterator[str]:
    """Name the hosts that have a fault which the model's fix removes only on other hosts."""
    for cause in causes:
        changed = {site.host for keys, sites in repair.causes if cause.key in keys for site in sites}
        # A change on a switch can repair a fault that the evidence locates at any of its hosts.
        if changed and "" not in changed:
            yield from _on_other_hosts(cause, changed)


def _remedy(cause: Cause) -> CaseFix:
    """Return the general remedy of a cause, with the commands that its rule supplies for the first site."""
    if not cause.commands:
        manual = ManualEdit(device="", text=cause.kind.remedy)
        return CaseFix(text=cause.kind.remedy, is_verified=False, change=SiteChange(edits=(manual,)))
    device = next(iter(cause.devices), "")
    edit: SiteEdit = ManualEdit(device=device, text=cause.kind.remedy)
    if any(site.host == device for site in cause.sites):
        edit = HostCommands(device=device, commands=cause.commands, undo=cause.undo)
    return CaseFix(
        change=SiteChange(edits=(edit,)),
        text=cause.kind.remedy,
        is_verified=False,
        steps=(FixStep(device=device, text=cause.kind.remedy, commands=cause.commands, undo=cause.undo),),
        remaining=tuple(_on_other_hosts(cause, {device})),
    )


def _on_other_hosts(cause: Cause, changed: set[str]) -> Iterator[str]:
    if hosts := [site.host for site in cause.sites if site.host and site.host not in changed]:
        yield f"the same fault ({cause.key}) on {join_names(dict.fromkeys(hosts))}"
