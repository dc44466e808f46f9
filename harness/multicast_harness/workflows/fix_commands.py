"""Configuration commands for ``mcast fix``, and the ranking of equivalent fixes by their commands."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from multicast_harness.engine.batch.coordinator import Campaign
from multicast_harness.errors import HarnessError
from multicast_harness.plan.build import build
from multicast_harness.plan.types.model import Plan
from multicast_harness.scenario.loader import LoadedVariant
from multicast_harness.scenario.profiles import DataPlane
from multicast_harness.workflows.emit.hosts import lines_between
from multicast_harness.workflows.emit.network import Part
from multicast_harness.workflows.emit.rollout import (
    WITH_SOURCES,
    Prepared,
    bridges_off,
    caution,
    fast_answers,
    version_3,
)
from multicast_harness.workflows.emit.text import shown
from multicast_harness.workflows.fix.candidates import Change, Move
from multicast_harness.workflows.fix.search import Fix, Found, changed, is_healthy
from multicast_harness.workflows.rollout.formatting import lost, told, until_then
from multicast_harness.workflows.rollout.transition import Precaution, Way, best, forecast, ways

_MAX_COMPARED = 50
"""Commands are looked up only for this many of the lowest-risk fixes, since users read no further."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Lines:
    """Generates configuration commands for the fixes of a variant.

    The variant's own expectations apply unless ``expect`` is given. ``platform`` is used for switches whose
    profile has no platform. ``by`` runs the predictions.
    """

    variant: LoadedVariant
    plan: Plan
    expect: LoadedVariant | None
    platform: str
    by: Campaign

    def verified_first(self, found: Found) -> Found:
        """Reorder the fixes so that, at equal risk, fixes with verified commands come first."""
        head, rest = found.fixes[:_MAX_COMPARED], found.fixes[_MAX_COMPARED:]
        ranked = sorted(head, key=lambda fix: (fix.risk, not self._is_verified(fix)))
        return replace(found, fixes=(*ranked, *rest))

    def of(self, fix: Fix) -> Iterator[str]:
        """Yield the commands for a fix, the precautions to take first, and the loss to expect in the
        meantime.
        """
        parts = self._parts(fix)
        prepared = self._prepared(parts, fix)
        found = tuple(ways(self.variant, fix.plan, prepared, self.by))
        way = best(found)
        yield ""
        if not parts:
            yield "Fix 1 changes a setting of the sending application, so there are no device commands."
        else:
            yield "Configuration commands for fix 1:"
            if way is not None and way.first:
                yield from _precaution_lines(way, prepared[way.first], found[0])
            if not _has_bridges(fix.plan):
                newer = Precaution.VERSION_3 in prepared
                yield from caution(parts, self.plan, fix.plan, version_3_heals=newer)
            yield from shown(parts)
            yield ""
        yield from until_then(forecast(self.variant, self.by))
        if way is not None and not way.first:
            yield from told(found)

    def _prepared(self, parts: tuple[Part, ...], fix: Fix) -> dict[Precaution, Prepared]:
        """Return the applicable precautions with their commands."""
        newer = version_3(parts)
        found = {
            Precaution.VERSION_3: newer if newer and self._works_with_version_3(fix) else None,
            Precaution.BRIDGES_OFF: bridges_off() if _has_bridges(fix.plan) else None,
            Precaution.FAST_ANSWERS: fast_answers(parts),
        }
        return {precaution: prepared for precaution, prepared in found.items() if prepared is not None}

    def _parts(self, fix: Fix) -> tuple[Part, ...]:
        after = changed(self.variant, fix.moves, self.expect)
        return lines_between(self.variant.scenario, after.scenario, self.platform)

    def _is_verified(self, fix: Fix) -> bool:
        return all(part.steps.is_verified for part in self._parts(fix))

    def _works_with_version_3(self, fix: Fix) -> bool:
        """Return whether the fix still works if its queriers use IGMPv3."""
        moves = tuple(_with_version_3_queriers(move) for move in fix.moves)
        try:
            plan = build(changed(self.variant, moves, self.expect))
        except HarnessError:
            return False
        return is_healthy(plan, self.by)


def _precaution_lines(way: Way, prepared: Prepared, plain: Way) -> Iterator[str]:
    """Yield the precaution to take before the change, and the loss with and without it."""
    yield f"Do this first: {way.first}{'' if prepared.verified else ' (unverified)'}"
    yield from (f"       {line}" for line in prepared.lines)
    if way.first is Precaution.FAST_ANSWERS:
        yield "     undo this step once all nodes receive from each other:"
        yield from (f"       {line}" for line in prepared.undo)
    yield f"     with this step: {lost(way)}"
    yield f"     without this step: {lost(plain)}"
    yield ""


def _has_bridges(plan: Plan) -> bool:
    return any(switch.platform is DataPlane.LINUX_BRIDGE and not switch.is_bond for switch in plan.switches)


def _with_version_3_queriers(move: Move) -> Move:
    return replace(move, changes=tuple(map(_with_version_3, move.changes)))


def _with_version_3(change: Change) -> Change:
    place, _ = change
    is_querier = place[-1] == "querier" and "mld" not in place
    return (place, f"{{version: {WITH_SOURCES}}}") if is_querier else change
