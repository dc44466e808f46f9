"""Decide whether the MLAG pairs to which the nodes' bonds are connected still act as one switch."""

from collections.abc import Iterator

from _mcast_site.ingest.site_network.hosts import Exit
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.port_index import carried_vlans, untagged_vlan
from ..assessment import Assessment
from ..delivery import ConnectionOutcome, Health
from ..state import SiteState
from ..switching import ActivePort
from .subnets import configured_nodes


def mlag_outcomes(assessment: Assessment) -> Iterator[tuple[str, int, ConnectionOutcome]]:
    """Yield each switch and VLAN in which a node has an address behind two legs of an MLAG."""
    state = assessment.state
    used: set[tuple[str, int]] = set()
    for port, vlan in _used_mlags(state):
        used.update((switch, vlan) for switch, _ in port.members)
    for name, vlan in sorted(used):
        fault = _fault(state.switches[name], state.switches[state.setting.mlag_peers[name]], vlan)
        yield name, vlan, ConnectionOutcome(Health.BROKEN if fault else Health.HEALTHY, fault)


def tagging_outcomes(assessment: Assessment) -> Iterator[tuple[str, int, ConnectionOutcome]]:
    """Yield the title of each MLAG of a node, each VLAN in use, and whether both legs tag it alike."""
    for port, vlan in _used_mlags(assessment.state):
        fault = _tagging_fault(assessment.state, port, vlan)
        yield port.title, vlan, ConnectionOutcome(Health.BROKEN if fault else Health.HEALTHY, fault)


def _used_mlags(state: SiteState) -> Iterator[tuple[ActivePort, int]]:
    """Yield each port with two legs, once for each VLAN in which a node has an address behind it."""
    for host in configured_nodes(state):
        paths: list[Exit] = []
        for address in host.addresses:
            paths += host.exits[address.interface]
        for path in paths:
            for port, vlan in state.switching.port_vlans(host.name, path):
                peers = {switch for switch, _ in port.members}
                if len(peers) > 1:
                    yield port, vlan


def _tagging_fault(state: SiteState, port: ActivePort, vlan: int) -> str:
    """Describe an MLAG whose legs disagree on whether a VLAN is tagged, or return ""."""
    titles = {}
    for name, member in port.members:
        is_tagged = untagged_vlan(state.switches[name].group(member)) != vlan
        titles[is_tagged] = port.title_on(name)
    if len(titles) == 1:
        return ""
    return f"VLAN {vlan} is tagged on {titles[True]}, but untagged on {titles[False]}"


def _fault(switch: SiteSwitch, peer: SiteSwitch, vlan: int) -> str:
    if switch.device.mlag_domain != peer.device.mlag_domain:
        return f"{switch.name} and {peer.name} are in different MLAG domains"
    links = [port for port in switch.ports.values() if port.is_peer_link and not port.lag]
    enabled = [link for link in links if any(map(switch.is_enabled, link.members or [link.name]))]
    if links and not enabled:
        return f"the peer link {links[0].name} of {switch.name} is down"
    if enabled and not any(vlan in carried_vlans(link) for link in enabled):
        return f"the peer link {enabled[0].name} of {switch.name} does not carry VLAN {vlan}"
    return ""
