"""Configuration commands for ``mcast fix``, and the ranking of equivalent fixes by their commands."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from _mcast.engine.batch.coordinator import Batch
from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from ..emit.hosts import commands_between
from ..emit.model import ChangeKind
from ..emit.network import DeviceCommands
from ..emit.real_names import bridge_name
from ..emit.rollout import (
    IGMP_V3,
    PrecautionCommands,
    disable_bridge_snooping,
    format_precautions,
    igmpv3_commands,
    linux_bridges,
    short_response_commands,
)
from ..emit.site_change import site_change, with_tested_commands
from ..emit.text import format_commands
from ..model.changes import ManualEdit, SiteChange
from ..search.fix.model import Change
from ..search.fix.search import Fix, SearchResult, apply_changes, is_healthy
from .change_check.formatting import describe_loss, format_forecast, format_transition
from .change_check.transition import (
    Precaution,
    TransitionResult,
    forecast,
    is_unicast_cluster,
    least_disruptive,
    predict_transitions,
)
from .planned.origin import apply_to_origin

_STATIC_KEYS = frozenset({"ports", "acls", "state", "svi", "forward_firewall"})
"""The switch settings that a timeline step cannot change.

A fix that changes one of these settings cannot be simulated on a running network.
"""
_MAX_COMPARED = 50
"""The maximum number of fixes for which configuration commands are looked up.

The lowest-risk fixes are chosen, because users are unlikely to read further down the list.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class FixCommands:
    """Generates configuration commands for the fixes of a variant.

    The variant's own expectations apply unless ``expect`` is given. ``platform`` is the fallback for switches
    whose profile has no command templates. ``by`` is the batch executor that runs the predictions.
    """

    variant: LoadedVariant
    plan: Plan
    expect: LoadedVariant | None
    platform: str
    by: Batch

    def verified_first(self, found: SearchResult) -> SearchResult:
        """Reorder the fixes so that, at equal risk, fixes with verified commands come first."""
        head, rest = found.fixes[:_MAX_COMPARED], found.fixes[_MAX_COMPARED:]
        ranked = sorted(head, key=lambda fix: (fix.risk, not self._is_verified(fix)))
        return replace(found, fixes=(*ranked, *rest))

    def change_for(self, fix: Fix) -> SiteChange:
        """Return the edits of a fix, applied to the files from which the scenario was imported."""
        change = site_change(self._parts(fix))
        if not change.edits:
            change = SiteChange(edits=tuple(ManualEdit(device="", text=move.text) for move in fix.moves))
        return apply_to_origin([change], self.variant)[0]

    def instructions_for(self, fix: Fix, change: SiteChange | None = None) -> Iterator[str]:
        """Yield the instructions for applying a fix. ``change`` holds the result of testing its commands.

        The instructions consist of the commands, the precautions to take first, and the packet loss to expect
        while the fix is applied.
        """
        parts = self._parts(fix)
        prepared = self._prepared(parts, fix)
        found = tuple(predict_transitions(self.variant, fix.plan, prepared, self.by)) if _is_live(fix) else ()
        way = least_disruptive(found)
        yield ""
        if not parts and all(place[0] == "traffic" for move in fix.moves for place, _ in move.changes):
            yield "Fix 1 changes a setting of the sending application, so there are no device commands."
        elif not parts:
            yield "No configuration commands are known for fix 1."
        else:
            yield "Configuration commands for fix 1:"
            if way is not None and way.first:
                yield from _precaution_lines(way, prepared[way.first], found[0])
            if not linux_bridges(fix.plan):
                newer = Precaution.VERSION_3 in prepared
                yield from format_precautions(parts, self.plan, fix.plan, version_3_heals=newer)
            yield from format_commands(with_tested_commands(part, change or SiteChange()) for part in parts)
            yield ""
        if not is_unicast_cluster(self.plan):
            yield from format_forecast(forecast(self.variant, self.by))
        if way is not None and not way.first:
            yield from format_transition(found)

    def _prepared(self, parts: tuple[DeviceCommands, ...], fix: Fix) -> dict[Precaution, PrecautionCommands]:
        """Return the precautions that can reduce packet loss while a fix is applied, each with
        its commands.
        """
        newer = igmpv3_commands(parts)
        found = {
            Precaution.VERSION_3: newer if newer and self._works_with_version_3(fix) else None,
            Precaution.BRIDGES_OFF: self._bridges_off(parts, fix),
            Precaution.FAST_ANSWERS: short_response_commands(parts),
        }
        return {precaution: prepared for precaution, prepared in found.items() if prepared is not None}

    def _bridges_off(self, parts: tuple[DeviceCommands, ...], fix: Fix) -> PrecautionCommands | None:
        """Return the command that disables snooping on the hosts' Linux bridges as a precaution.

        Return None if there are no such bridges, or if the fix already handles the bridges.
        """
        kinds = {step.kind for part in parts for step in part.steps.steps}
        if not linux_bridges(fix.plan) or kinds & {ChangeKind.VLAN_SNOOPING_ON, ChangeKind.QUERIER_OFF}:
            return None
        network = self.variant.scenario.network
        names = {bridge_name(network, bridge.chassis) for bridge in linux_bridges(fix.plan)}
        return disable_bridge_snooping(names.pop() if len(names) == 1 else "")

    def _parts(self, fix: Fix) -> tuple[DeviceCommands, ...]:
        after = apply_changes(self.variant, fix.moves, self.expect)
        return commands_between(
            self.variant.scenario, after.scenario, self.platform, (self.plan, fix.plan), after.profiles
        )

    def _is_verified(self, fix: Fix) -> bool:
        return all(part.steps.is_verified for part in self._parts(fix))

    def _works_with_version_3(self, fix: Fix) -> bool:
        """Return whether the fix still works if its queriers use IGMPv3."""
        moves = tuple(replace(move, changes=tuple(map(_with_version_3, move.changes))) for move in fix.moves)
        try:
            plan = build(apply_changes(self.variant, moves, self.expect))
        except HarnessError:
            return False
        return is_healthy(plan, self.by)


def _precaution_lines(
    way: TransitionResult, prepared: PrecautionCommands, plain: TransitionResult
) -> Iterator[str]:
    """Yield the text that recommends a precaution before a configuration change.

    The text compares the packet loss with and without the precaution.
    """
    yield f"Do this first: {way.first}{'' if prepared.verified else ' (unverified)'}"
    yield from (f"       {line}" for line in prepared.lines)
    yield from (f"     note: {note}" for note in prepared.notes)
    if way.first is Precaution.FAST_ANSWERS:
        yield "     undo this step once all nodes receive from each other:"
        yield from (f"       {line}" for line in prepared.undo)
    yield f"     with this step: {describe_loss(way)}"
    yield f"     without this step: {describe_loss(plain)}"
    yield ""


def _is_live(fix: Fix) -> bool:
    """Return whether the simulator can apply a fix to a running network.

    Only then can the packet loss during the change be predicted.
    """
    return all(_STATIC_KEYS.isdisjoint(place[3:]) for move in fix.moves for place, _ in move.changes)


def _with_version_3(change: Change) -> Change:
    place, _ = change
    is_querier = place[-1] == "querier" and "mld" not in place
    return (place, f"{{version: {IGMP_V3}}}") if is_querier else change
