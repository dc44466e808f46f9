"""Side effects of a fix on traffic that is not part of the scenario and is therefore not evaluated."""

from collections.abc import Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast_site.emit.rollout import added_queriers, snooping_bridges


def unproven_effects(variant: LoadedVariant, before: Plan, after: Plan) -> Iterator[Assumption]:
    """Yield a warning if a fix adds a querier to one VLAN of a network with snooping Linux bridges.

    By default, a Linux bridge has one querier state for all VLANs. After receiving a query in any VLAN, the
    bridge stops flooding in every VLAN, so VLANs without a querier lose their multicast traffic.
    """
    reason = added_querier_warning(before, after)
    if not reason:
        return
    for bridge in snooping_bridges(after):
        if bridge.vlan is None:
            section = "bridges" if bridge.chassis in variant.scenario.network.bridges else "switches"
            place = variant.where(("network", section, bridge.chassis))
            yield AssumptionCode.FIX_SIDE_EFFECT.assumption(
                file=str(place.file), line=place.line, reason=reason
            )
            return


def added_querier_warning(before: Plan, after: Plan) -> str:
    """Return the warning for snooping Linux bridges, or an empty string if no VLAN gains a querier."""
    for switch in added_queriers(before, after):
        if switch.vlan is not None:
            return (
                f"the fix was evaluated only for VLAN {switch.vlan}; if a snooping Linux bridge also carries "
                "other VLANs, they share one querier state, and the new querier can stop multicast in them"
            )
    return ""
