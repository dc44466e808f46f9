"""Candidate changes on the hosts' Linux bridges that share one querier state between their VLANs.

All nodes of a cluster are normally configured alike, so each candidate changes all of these bridges.
"""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness.scenario.network import Network
from multicast_harness.workflows.fix.model import CandidateChange, Change, Risk


def bridge_changes(network: Network) -> Iterator[CandidateChange]:
    """Propose per-VLAN snooping, disabling the bridges' queriers, and disabling snooping."""
    shared = {
        ("network", section, name): bridge
        for section, entries in (("switches", network.switches), ("bridges", network.bridges))
        for name, bridge in entries.items()
        if bridge.vlan_snooping is False and bridge.snooping is not False
    }
    if not shared:
        return
    names = ", ".join(place[-1] for place in shared)
    queriers = [place for place, bridge in shared.items() if bridge.querier]
    no_queriers: tuple[Change, ...] = tuple(((*place, "querier"), "off") for place in queriers)
    if queriers:
        text = f"disable the querier on {', '.join(place[-1] for place in queriers)}"
        yield CandidateChange(text=text, risk=Risk.NONE, changes=no_queriers)
    if all(bridge.vlan_aware for bridge in shared.values()):
        # The kernel stops the bridge-wide querier when per-VLAN snooping is enabled.
        changes = (*(((*place, "vlan_snooping"), "on") for place in shared), *no_queriers)
        yield CandidateChange(text=f"enable per-VLAN snooping on {names}", risk=Risk.NONE, changes=changes)
    yield CandidateChange(
        text=f"disable snooping on {names}",
        risk=Risk.SOME,
        changes=tuple(((*place, "snooping"), "off") for place in shared),
        about="every guest then receives all multicast that reaches its host in its VLAN",
    )
