"""Cut a draft scenario of a whole site down to the part that one simulation needs."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.draft.hosts.uplinks import uplink
from _mcast_site.ingest.draft.model import Draft, DraftLink, DraftNode, DraftSwitch, ScenarioValue
from _mcast_site.model.devices import STANDARD_MTU
from ..needs.cluster_versions import cluster_source
from .network_models import as_mapping
from .site import Deployment


def connected_ports(draft: Draft) -> Iterator[tuple[str, str]]:
    """Yield the switch and port of every link end of a draft's nodes, links and host bridges."""
    for node in draft.nodes:
        yield from node.ends
    for link in draft.links:
        yield from link.ends
    for switch in draft.switches:
        yield from switch.ends


def bridge_uplinks(draft: Draft, bridge: str) -> list[tuple[str, str]]:
    """Return the switch and port at the far end of each link of a bridge."""
    ends: list[tuple[str, str]] = []
    for link in draft.links:
        if bridge in link.between:
            ends += _far_ends(link, bridge)
    for switch in draft.switches:
        if switch.name == bridge:
            ends += switch.ends  # the links of a bond
    return ends


def _far_ends(link: DraftLink, name: str) -> list[tuple[str, str]]:
    return [(switch, port) for switch, port in link.ends if switch != name]


def needed_switches(
    draft: Draft, sampled: Collection[str], nodes: Sequence[DraftNode], real_switches: Collection[str]
) -> set[str]:
    """Return the ``sampled`` switches, with the bridges and switches that the nodes and queriers need."""
    needed = set(sampled)
    for node in nodes:
        needed.update(switch for switch, _ in node.ends)

    bridges = [switch for switch in draft.switches if switch.name not in real_switches]
    upstream_switches: dict[str, set[str]] = {}
    queriers = []
    for bridge in bridges:
        upstream_switches[bridge.name] = {switch for switch, _ in bridge_uplinks(draft, bridge.name)}
        # A bridge that has no sampled host may still be a querier for the switches in the sample.
        is_attached_to_sample = upstream_switches[bridge.name].issubset(needed)
        if bridge.settings.get("querier") and is_attached_to_sample:
            queriers.append(bridge.name)
    needed.update(queriers)

    # Each bridge in the sample needs the switches at the far end of its uplinks.
    needed_bridges = needed.intersection(upstream_switches)
    for name in needed_bridges:
        needed |= upstream_switches[name]
    return needed


def without_transit(draft: Draft, bypassed: frozenset[str]) -> Draft:
    """Remove switches that have two links and nothing else, and join those links."""
    links = list(draft.links)
    removed = set()
    for name in sorted(bypassed - _switches_with_hosts(draft)):
        attached = [link for link in links if name in link.between]
        if len(attached) != 2:
            continue
        first, second = attached
        links[links.index(first)] = _joined_link(first, second, via=name)
        links.remove(second)
        removed.add(name)
    switches = tuple(switch for switch in draft.switches if switch.name not in removed)
    return replace(draft, switches=switches, links=tuple(links))


def _switches_with_hosts(draft: Draft) -> set[str]:
    """Return the switches to which a node, or the bond of a host's bridge, is connected."""
    return {name for name, _ in connected_ports(replace(draft, links=()))}


def _joined_link(first: DraftLink, second: DraftLink, via: str) -> DraftLink:
    """Return one link between the far ends of the two links of the switch ``via``."""
    (left, left_port), (right, right_port) = _far_ends(first, via) + _far_ends(second, via)
    return replace(first, between=(left, right), ports=(left_port, right_port))


def with_mtus(draft: Draft, site: Deployment, size: int) -> Draft:
    """Raise the MTU of nodes that have no host configuration file, so that the cluster's packets fit."""
    nodes = []
    is_any_raised = False
    for node in draft.nodes:
        mtu = node.mtu or STANDARD_MTU
        if mtu < size and uplink(site.hosts, node.name, node.address) is None:
            nodes.append(replace(node, mtu=size))
            is_any_raised = True
        else:
            nodes.append(node)
    if not is_any_raised:
        return draft

    reason = f"nodes without a host configuration are assumed to have an MTU of {size}, because of netmtu"
    assumption = AssumptionCode.MTU.assumption(file=cluster_source(site.hosts), reason=reason)
    return replace(
        draft,
        switches=tuple(_with_default_mtu(switch, site) for switch in draft.switches),
        nodes=tuple(nodes),
        assumptions=(*draft.assumptions, assumption),
    )


def _with_default_mtu(switch: DraftSwitch, site: Deployment) -> DraftSwitch:
    """Add a switch's default MTU, which a draft omits unless it knows that a node sends jumbo frames."""
    configuration = site.switches.get(switch.name)
    if configuration is None:
        return switch
    return replace(switch, settings={"mtu": configuration.device.max_packet_size(), **switch.settings})


def vlans_in_use(draft: Draft) -> set[int | None]:
    """Return the VLANs that a draft's nodes and links name. None stands for an unspecified VLAN."""
    vlans = {node.vlan for node in draft.nodes}
    for link in draft.links:
        vlans.add(link.vlan)
        vlans.update(link.vlans or ())
    return vlans


def trim_switch(
    switch: DraftSwitch, connected: Collection[tuple[str, str]], needed_vlans: Collection[int | None] | None
) -> DraftSwitch:
    """Return a switch without its unconnected ports and its unrelated VLANs.

    All VLANs are kept if ``needed_vlans`` is None.
    """
    all_ports = _named_sections(switch.settings.get("ports"))
    if not all_ports:
        return switch
    needed_ports = _needed_ports(switch, all_ports, connected)
    ports = {name: port for name, port in all_ports.items() if name in needed_ports}
    settings = dict(switch.settings)
    settings["ports"] = ports

    vlans = _named_sections(switch.settings.get("vlans"))
    if vlans and needed_vlans is not None:
        kept_ids = {str(vlan) for vlan in needed_vlans} | _referenced_vlans(ports, vlans)
        kept_vlans = {vlan_id: vlan for vlan_id, vlan in vlans.items() if vlan_id in kept_ids}
        # A switch that declares VLANs must not become one that declares none.
        settings["vlans"] = kept_vlans or vlans
    return replace(switch, settings=settings)


def _named_sections(value: ScenarioValue | None) -> dict[str, Mapping[str, ScenarioValue]]:
    """Return the settings of each entry in a section such as ``ports`` or ``vlans``."""
    return {name: as_mapping(entry) for name, entry in as_mapping(value).items()}


def _referenced_vlans(
    ports: Mapping[str, Mapping[str, ScenarioValue]], vlans: Mapping[str, Mapping[str, ScenarioValue]]
) -> set[str]:
    """Return the VLAN IDs to which ports and private VLANs refer, and which must therefore stay declared."""
    vlan_ids: set[str] = set()
    for port in ports.values():
        vlan_ids.update((str(port.get("vlan")), str(port.get("native"))))
    for vlan in vlans.values():
        primary = as_mapping(vlan.get("private")).get("primary")
        vlan_ids.add(str(primary))
    return vlan_ids


def _needed_ports(
    switch: DraftSwitch,
    ports: Mapping[str, Mapping[str, ScenarioValue]],
    connected: Collection[tuple[str, str]],
) -> set[str]:
    """Return the ports that have a link or that another setting names. A LAG is kept with all its members."""
    # Settings such as static router ports name a port at any depth, so their text is searched.
    other_settings = repr({key: value for key, value in switch.settings.items() if key != "ports"})
    needed: set[str] = set()
    for name, port in ports.items():
        group = {name}
        members = port.get("members")
        if isinstance(members, tuple):
            group.update(map(str, members))
        has_link = any((switch.name, part) in connected for part in group)
        if has_link or any(repr(part) in other_settings for part in group):
            needed |= group
    return needed
