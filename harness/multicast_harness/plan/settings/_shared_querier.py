"""Linux bridges whose VLANs share one querier state."""

from __future__ import annotations

from collections.abc import Mapping

from multicast_harness.plan.resolve.names import ErrorCollector
from multicast_harness.plan.settings._switch_entry import SwitchEntry
from multicast_harness.plan.types.devices import PlanSwitch


def apply_shared_queriers(
    switches: tuple[PlanSwitch, ...], entries: Mapping[str, SwitchEntry], errors: ErrorCollector
) -> tuple[PlanSwitch, ...]:
    """Return the broadcast domains, whose ``querier_group`` is set. ``entries`` is keyed by chassis."""
    for chassis in dict.fromkeys(switch.querier_group for switch in switches if switch.querier_group):
        entry = entries[chassis]
        errors.add(
            (*entry.loc, "vlan_snooping" if entry.written.vlan_aware else "vlan_aware"),
            "a single querier for all VLANs of a bridge is not modelled; to make a VLAN filter "
            'multicast without a querier, set "emulated: on" on the bridge and "unregistered: '
            'router-ports" on that VLAN',
        )
    return switches
