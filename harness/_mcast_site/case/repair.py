"""Search the model for the change that removes a predicted failure, and list its commands."""

import math
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import groupby

from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.verification import Verification, verify
from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.testing.trial import TimedBatch, TimeLimitError
from _mcast.verdict import decide
from ..diagnosis.cause_types import FaultSite
from ..diagnosis.causes import CAUSES_BY_KEY
from ..diagnosis.topics.simulation import QUERIER_CAUSES
from ..emit.hosts import commands_between
from ..emit.network import DeviceCommands
from ..emit.site_change import site_change
from ..emit.steps import ChangeStep
from ..emit.substitution import fill_placeholders
from ..facts.snooping import Snooping
from ..model.names import mentions
from ..search.fix.candidates import candidate_changes
from ..search.fix.model import CandidateChange, Risk
from ..search.fix.search import Fix, apply_changes, find_fixes, is_healthy
from ..search.fix.side_effects import unproven_effects
from .attribution import Keys, changed_sites, is_host_bridge, removed_causes
from .forecast import LONG_S, Forecast, depends_on_snooping, until
from .presentation.content import CaseFix, FixStep


@dataclass(frozen=True, slots=True, kw_only=True)
class Repair:
    """A fix that works in the model, and the causes that each change removes.

    ``changes`` is empty for a fix that was made in the hosts' files instead of in a scenario.
    """

    fix: CaseFix
    causes: tuple[tuple[Keys, tuple[FaultSite, ...]], ...]
    changes: tuple[CandidateChange, ...] = ()

    @property
    def only_adapts_cluster(self) -> bool:
        """Whether the fix changes the settings of corosync, and leaves the network as it is."""
        return bool(self.changes) and not any(any(changed_sites(change)) for change in self.changes)

    def removes(self, key: str) -> bool:
        """Return whether one of the changes removes the cause with the given key."""
        return any(key in keys for keys, _ in self.causes)


def find_repair(
    failing: Forecast, suspects: Sequence[str], switches: Sequence[Snooping], batch: TimedBatch
) -> Repair | None:
    """Return the first fix that removes a cause, trying the changes for the ``suspects`` first.

    ``switches`` holds the snooping settings of all VLANs. Return None if no combination of changes
    works. Raises TimeLimitError.
    """
    batch.activity = "searching for a fix"
    candidates = _candidates(failing, suspects)
    repair = _search(failing, candidates, batch)
    # If snooping is disabled on a whole switch, its querier cannot start without a change to all VLANs.
    snooping = {fact.where for fact in switches if fact.on}
    owners = snooping.intersection(fact.where for fact in switches if fact.querier)
    for switch in failing.plan.switches:
        if switch.chassis in snooping and any(each.querier for each in switch.behaviour.values()):
            owners.add(switch.chassis)
    if repair is None or not owners or not any(_adds_querier(change, owners) for change in repair.changes):
        return repair
    # A querier on another device would only work around the reason why the existing querier is not effective.
    with suppress(TimeLimitError):
        for change in candidates:
            if not _adds_querier(change, owners) and (direct := _search(failing, [change], batch)):
                ((keys, sites),) = direct.causes
                return replace(direct, causes=((tuple(dict.fromkeys(keys + QUERIER_CAUSES)), sites),))
    return repair


def _adds_querier(change: CandidateChange, owners: Collection[str]) -> bool:
    """Return whether a change enables a querier on a device that is not among the ``owners``."""
    enables = any(place[-1] == "querier" and value == "on" for place, value in change.changes)
    return enables and not any(site.switch in owners for site in changed_sites(change))


def _search(failing: Forecast, candidates: Sequence[CandidateChange], batch: TimedBatch) -> Repair | None:
    variant, plan = failing.variant, failing.plan
    fix = _first_fix(variant, plan, candidates, batch, _status(failing))
    if fix is not None and depends_on_snooping(plan) and plan.duration_s < LONG_S:
        # The failure showed early, but the repaired network must also outlast the snooping timers.
        variant = until(variant, plan, LONG_S)
        if not is_healthy(build(apply_changes(variant, fix.moves)), batch):
            fix = _first_fix(variant, build(variant), candidates, batch, None)
    if fix is None:
        return None
    return _repair(failing, apply_changes(variant, fix.moves), fix)


def untested_repairs(forecast: Forecast, reason: str) -> Iterator[Repair]:
    """Yield the changes without risk to the devices that ``reason`` names. The caller must test them."""
    for change in _candidates(forecast, ()):
        is_named = any(mentions(reason, site.switch or site.host) for site in changed_sites(change))
        if change.risk is Risk.NONE and is_named:
            yield from _untested(forecast, change)


def untested_queriers(forecast: Forecast) -> Iterator[Repair]:
    """Yield the changes that enable a querier on a switch."""
    for change in _candidates(forecast, ()):
        if _adds_querier(change, ()) and all(site.switch for site in changed_sites(change)):
            yield from _untested(forecast, change)


def _untested(forecast: Forecast, change: CandidateChange) -> Iterator[Repair]:
    with suppress(HarnessError):
        fixed = apply_changes(forecast.variant, (change,))
        yield _repair(forecast, fixed, Fix(moves=(change,), plan=build(fixed)))


def _repair(failing: Forecast, fixed: LoadedVariant, fix: Fix) -> Repair:
    plan = failing.plan
    causes = ((removed_causes(move, plan), tuple(dict.fromkeys(changed_sites(move)))) for move in fix.moves)
    instructions = _instructions(failing, fixed, fix)
    return Repair(fix=instructions, causes=tuple(causes), changes=fix.moves)


def _status(failing: Forecast) -> Status | None:
    """Return the status of the unchanged network, or None if the forecast has no failed expectation."""
    return None if failing.failure is None else failing.failure.status


def _candidates(failing: Forecast, suspects: Sequence[str]) -> list[CandidateChange]:
    """Return the candidate changes, starting with those suggested by the rules or the model's explanation."""
    explanation = "" if failing.failure is None else failing.failure.cause

    def relevance(change: CandidateChange) -> tuple[int, bool]:
        keys = removed_causes(change, failing.plan)
        rank = next((rank for rank, key in enumerate(suspects) if key in keys), len(suspects))
        is_named = any(mentions(explanation, site.switch or site.host) for site in changed_sites(change))
        return rank, not is_named

    def may_help(change: CandidateChange) -> bool:
        keys = removed_causes(change, failing.plan)
        return bool(keys) and (depends_on_snooping(failing.plan) or not CAUSES_BY_KEY[keys[0]].multicast_only)

    resets, others = [], []
    for change in filter(may_help, candidate_changes(failing.variant, failing.plan)):
        if _restores_expiry_timer(change, failing.plan):
            text = change.text.replace("membership_interval", "the membership interval")
            resets.append(replace(change, text=text, risk=Risk.NONE))
        else:
            others.append(change)
    return sorted((*resets, *others), key=relevance)


def _restores_expiry_timer(change: CandidateChange, plan: Plan) -> bool:
    """Return whether a change resets a switch's timeout, which is better than adapting the querier."""
    (place, _), *_ = change.changes
    return place[-1] == "membership_interval" and not is_host_bridge(str(place[2]), plan)


def _first_fix(
    variant: LoadedVariant,
    plan: Plan,
    candidates: Sequence[CandidateChange],
    batch: TimedBatch,
    before: Status | None,
) -> Fix | None:
    found: list[Fix] = []

    def stop(fix: Fix) -> None:
        found.append(fix)
        raise _FoundError

    with suppress(_FoundError):
        find_fixes(
            variant, plan, by=batch, within_s=math.inf, healed=stop, candidates=candidates, before=before
        )
    return next(iter(found), None)


class _FoundError(Exception):
    """Raised to stop the search when the first fix is found."""


def _instructions(failing: Forecast, fixed: LoadedVariant, fix: Fix) -> CaseFix:
    parts = commands_between(
        failing.variant.scenario, fixed.scenario, "", (failing.plan, fix.plan), fixed.profiles
    )
    notes = [move.about for move in fix.moves if move.about]
    notes += [f"{part.device}: {reason}" for part in parts for reason in part.steps.without]
    notes += [effect.reason for effect in unproven_effects(failing.variant, failing.plan, fix.plan)]
    if depends_on_snooping(failing.plan):
        if fix.unchecked:
            notes.append(f"test multicast in the other VLANs after the change, because {fix.unchecked}")
        notes.append("the change can briefly interrupt multicast")
    conclusion = verify(_status(failing), Status.PASSED)
    doubts = [] if conclusion is Verification.VERIFIED else [conclusion]
    return CaseFix(
        text=", and ".join(move.text for move in fix.moves),
        is_verified=decide((), doubts).is_passed,
        steps=command_steps(parts),
        notes=tuple(notes),
        change=site_change(parts),
    )


def command_steps(parts: Sequence[DeviceCommands]) -> tuple[FixStep, ...]:
    """Return the configuration commands of some devices as the steps of a fix."""
    return tuple(_merged(_step(part, step) for part in parts for step in part.steps.steps))


def _merged(steps: Iterable[FixStep]) -> Iterator[FixStep]:
    """Join consecutive steps that differ only in their commands, such as several firewall rules."""
    for common, group in groupby(steps, key=lambda step: replace(step, commands=(), undo=())):
        parts = list(group)
        yield replace(
            common,
            commands=tuple(line for step in parts for line in step.commands),
            undo=tuple(line for step in reversed(parts) for line in step.undo),
        )


def _step(part: DeviceCommands, step: ChangeStep) -> FixStep:
    return FixStep(
        device=part.device,
        text=step.what,
        commands=step.lines,
        undo=step.undo,
        persist=step.keep,
        verify=step.verification,
        notes=tuple(_step_notes(part, step)),
    )


def _step_notes(part: DeviceCommands, step: ChangeStep) -> Iterator[str]:
    if part.platform is not None:
        typed = fill_placeholders(part.platform.typed)
        yield f"make this change {typed.partition(';')[0] if 'reboot' in step.watch else typed}"
        if step.keep:
            where = part.platform.kept_in.replace("{bridge}", part.bridge or "{bridge}")
            yield f"the persistent setting belongs {fill_placeholders(where)}"
    if not step.verified:
        yield f"these commands have not been checked against the manual of {part.title}"
    if step.watch:
        yield step.watch
    yield from (f"replace {name} with {meaning}" for name, meaning in step.names.items())
