"""Builds a draft of the network around the cluster's VLAN.

Links are taken from neighbour tables first and from port descriptions second. A device name in a description
is assumed to be the device at the other end. Anything that the input does not specify is guessed and marked
as a guess in the draft.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from multicast_harness.assumptions import Assumption
from multicast_harness.ingest.configs.base.model import STANDARD_MTU
from multicast_harness.ingest.configs.read import Configuration
from multicast_harness.ingest.draft import mtus
from multicast_harness.ingest.draft._guesses import guesses
from multicast_harness.ingest.draft._host_assumptions import host_assumptions
from multicast_harness.ingest.draft._site import Site, named_switches
from multicast_harness.ingest.draft._switch_assumptions import switch_assumptions
from multicast_harness.ingest.draft.addresses import subnet_of, switch_addresses, with_addresses
from multicast_harness.ingest.draft.attachment_points import find_attachment_points
from multicast_harness.ingest.draft.bridges import attach_to_bridge
from multicast_harness.ingest.draft.cabling import discover_links, unattributed_table_remarks
from multicast_harness.ingest.draft.evidence import Evidence
from multicast_harness.ingest.draft.firewalls import firewall_assumptions, with_firewalls
from multicast_harness.ingest.draft.links import links, remarks, switch_link_ends
from multicast_harness.ingest.draft.model import Draft, DraftNode, DraftSwitch, ScenarioValue
from multicast_harness.ingest.draft.nodes import (
    address_of,
    attach_nodes,
    free_ports,
    interfaces_of,
    known_nodes,
    named_nodes,
    node_name,
)
from multicast_harness.ingest.draft.static_ports import NO_NEIGHBOURS, Neighbours, neighbours
from multicast_harness.ingest.draft.switch_settings import vlan_settings
from multicast_harness.ingest.draft.uplinks import is_host, uplink
from multicast_harness.ingest.draft.vlan import cluster_vlan
from multicast_harness.scenario.cluster_config.model import ClusterConfig

_ONLY_SWITCH = "sw1"
_NOT_GIVEN = "placeholder, because no switch configuration was given; run mcast profiles to list platforms"


def draft(
    found: Sequence[Configuration],
    cluster: ClusterConfig | None = None,
    cluster_text: str = "",
    vlan: int | None = None,
    evidence: Evidence | None = None,
    also: Iterable[int] = (),
) -> Draft:
    """Draft the network around the cluster's VLAN, which is detected unless ``vlan`` is given.

    ``evidence`` is the data from the accompanying command output. ``also`` lists further VLANs to include.
    """
    evidence = evidence or Evidence()
    switches = named_switches(found)
    devices = {name: switch.device for name, switch in switches.items()}
    hosts = [configuration for configuration in found if is_host(configuration)]
    known = known_nodes(hosts, cluster)
    cables = discover_links(devices, evidence.neighbours, known)
    number, why = (
        (vlan, "selected by you") if vlan is not None else cluster_vlan(devices, hosts, cables, known)
    )
    number = number if devices else None
    named = named_nodes(devices, hosts, cluster, number, cables)
    subnet = subnet_of(found, number, map(address_of, named))
    ways = {node_name(node): uplink(hosts, node[0], address_of(node), subnet) for node in named}
    subnet = subnet or subnet_of(found, number, (way.address for way in ways.values() if way is not None))
    spots = {node_name(node): find_attachment_points(devices, cables, number, node) for node in named}
    free = free_ports(devices, number, cables, sum(not spot for spot in spots.values())) or (_ONLY_SWITCH,)
    plugged, about_cables = attach_nodes(named, ways, spots, free, number, subnet)
    plugged = tuple(mtus.with_mtus(plugged, ways, spots, devices))
    nodes, about_rules = with_firewalls(
        with_addresses(plugged, found, number, subnet), evidence.rules, interfaces_of(plugged, ways)
    )
    joined = tuple(links(devices, number, cables))
    vlans = {
        number,
        *also,
        *(node.vlan for node in nodes),
        *(vlan for link in joined for vlan in link.vlans or ()),
    }
    placed = [attach_to_bridge(node, ways[node.name]) for node in nodes]
    own = switch_addresses(devices, number, subnet)
    seen = [
        (node, bridge.name if bridge else node.name)
        for node, (_, bridge, _) in zip(nodes, placed, strict=True)
    ]
    there = neighbours(number, seen, spots, switch_link_ends(devices, cables), joined)
    site = Site(
        switches=switches,
        cables=cables,
        vlan=number,
        nodes=nodes,
        places=spots,
        uplinks=ways,
        links=joined,
        neighbours=there,
        files=tuple(found),
    )
    bridged = [name for name, way in ways.items() if way is not None and way.bridge is not None]
    assumptions = (
        *switch_assumptions(site),
        *_host_assumptions(site, subnet),
        *firewall_assumptions(nodes, evidence.rules, interfaces_of(plugged, ways), bridged=bridged),
        *guesses(site, why, evidence.neighbours),
    )
    return Draft(
        vlan=number,
        why_vlan=why,
        subnet=subnet,
        switches=(
            *(
                DraftSwitch(
                    name=name,
                    title=switch.platform.title,
                    settings=_settings(switch, number, vlans, own, nodes, there.get(name, NO_NEIGHBOURS)),
                )
                for name, switch in switches.items()
            ),
            *(() if switches else (_unknown(nodes),)),
            *(bridge for _, bridge, _ in placed if bridge is not None),
        ),
        nodes=tuple(node for node, _, _ in placed),
        links=(*joined, *(link for _, _, link in placed if link is not None)),
        cluster=cluster_text,
        remarks=(
            *remarks(devices, number, cables),
            *unattributed_table_remarks(devices, evidence.neighbours),
            *about_cables,
            *about_rules,
            *mtus.remarks(plugged, ways),
        ),
        assumptions=tuple(dict.fromkeys(assumptions)),
    )


def _host_assumptions(site: Site, subnet: str) -> Iterator[Assumption]:
    for node in site.nodes:
        if (way := site.uplinks[node.name]) is not None:
            ports = (place.lag or place.port for place in site.places[node.name] if place.vlan == node.vlan)
            is_on_trunk = any(port is not None and port.mode == "trunk" for port in ports)
            yield from host_assumptions(node, way, site.vlan, subnet=subnet, is_on_trunk=is_on_trunk)


def _unknown(nodes: Sequence[DraftNode]) -> DraftSwitch:
    """Return a placeholder for an unknown switch, with an MTU large enough for the nodes."""
    settings: dict[str, ScenarioValue] = {"profile": "class-c"}
    if (longest := max((node.mtu or 0 for node in nodes), default=0)) > STANDARD_MTU:
        settings["mtu"] = longest
    return DraftSwitch(name=_ONLY_SWITCH, title=_NOT_GIVEN, settings=settings, is_read=False)


def _settings(
    switch: Configuration,
    vlan: int | None,
    vlans: set[int | None],
    own: frozenset[str],
    nodes: Sequence[DraftNode],
    there: Neighbours,
) -> dict[str, ScenarioValue]:
    """Return the scenario entry of a switch, with its profile and the settings for each VLAN of the draft.

    ``own`` are the addresses that the switch may be given. ``there`` maps its ports to the devices connected
    in the cluster's VLAN.
    """
    found: dict[str, ScenarioValue] = {"profile": switch.platform.profile}
    if (mtu := mtus.switch_mtu(switch.device, nodes)) is not None:
        found["mtu"] = mtu
    if vlan is None:
        return found | vlan_settings(switch.device, None, there)
    numbers = sorted(number for number in vlans if number is not None)
    return found | {
        "vlans": {
            str(number): {
                **_name(switch, number),
                **{
                    key: value
                    for key, value in vlan_settings(
                        switch.device, number, there if number == vlan else NO_NEIGHBOURS
                    ).items()
                    if key != "address" or value in own
                },
            }
            for number in numbers
        },
    }


def _name(switch: Configuration, vlan: int) -> dict[str, ScenarioValue]:
    """Return the name setting of a VLAN if the platform's commands refer to VLANs by name."""
    declared = switch.device.vlans.get(vlan)
    return {"name": declared.name} if switch.platform.names_vlans and declared and declared.name else {}
