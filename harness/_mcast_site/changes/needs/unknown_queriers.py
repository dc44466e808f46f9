"""Explain a missing querier: it may be in another VLAN, or behind a trunk whose far end is unknown."""

from collections.abc import Collection, Mapping

from _mcast.text import join_names
from _mcast_site.ingest.draft.guesses import trunks_to_possible_queriers
from _mcast_site.ingest.draft.switches.settings import vlan_settings
from _mcast_site.ingest.draft.vlan_selection import configured_vlans
from _mcast_site.ingest.site_network.hosts import OwnAddress
from _mcast_site.ingest.site_network.switches import index_ports
from _mcast_site.model.vlan_ranges import format_vlans
from .state import SiteState


def describe_unknown_querier(state: SiteState, members: Mapping[str, OwnAddress]) -> str:
    """Return a clause that names the missing input, or an empty string.

    The clause is empty if a device in the input is a querier for the VLANs of the ``members``, or if no trunk
    carries these VLANs to an unknown device.
    """
    if any(host.querier_bridges for host in state.hosts.values()):
        return ""
    for switch, port in querier_trunks(state, entry_vlans(state, members)):
        return f"if a device behind {port} on {switch} is the querier, add its configuration"
    return ""


def querier_trunks(state: SiteState, vlans: Collection[int]) -> list[tuple[str, str]]:
    """Return the switch and the name of each trunk behind which the querier of some VLANs may be."""
    return list(trunks_to_possible_queriers(index_ports(state.switches), vlans, state.cabled_ports))


def describe_misplaced_querier(state: SiteState, members: Mapping[str, OwnAddress]) -> str:
    """Return a clause if the switches have queriers only outside the VLANs of the ``members``, or else ""."""
    used, queriers = entry_vlans(state, members), switch_queriers(state)
    queried = {vlan for _, vlan in queriers}
    if not used or not queried or used & queried:
        return ""
    switches = join_names(sorted({switch for switch, _ in queriers}))
    return (
        f"the querier on {switches} is in {format_vlans(sorted(queried))}, "
        f"whereas the cluster uses {format_vlans(sorted(used))}"
    )


def switch_queriers(state: SiteState) -> set[tuple[str, int]]:
    """Return the switch and the VLAN of each IGMP querier."""
    queriers = set()
    for name, switch in state.switches.items():
        for vlan in configured_vlans(switch.device):
            if vlan_settings(switch.device, vlan).get("querier"):
                queriers.add((name, vlan))
    return queriers


def entry_vlans(state: SiteState, members: Mapping[str, OwnAddress]) -> set[int]:
    """Return the VLANs in which the frames of some hosts' addresses enter the switches."""
    vlans: set[int] = set()
    for name, address in members.items():
        for path in state.hosts[name].exits[address.interface]:
            vlans.update(vlan for _, vlan in state.switching.port_vlans(name, path))
    return vlans
