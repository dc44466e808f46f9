"""Drafts the interfaces of a cluster's additional links, and of the network that leads to its qnetd host.

A guess never adds redundancy. An interface whose switch is unknown is connected to a switch that the cluster
already depends on, and the guess is reported as an assumption.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from _mcast.text import join_names
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.port_index import PortIndex, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..configs.linux.links import OVS
from .attachment_points import AttachmentPoint
from .bonds import HASHING_MODES
from .cluster_networks import ClusterNetwork
from .hosts.uplinks import Uplink
from .interface_ports import InterfacePorts
from .model import DraftNode
from .nodes import draft_interface


@dataclass(slots=True, kw_only=True)
class PlacedNetwork:
    """An additional cluster network, with the interfaces that are attached directly to its switches.

    ``guesses`` describes each guess that the placement required.
    """

    network: ClusterNetwork
    vlan: int | None
    interfaces: dict[str, DraftNode] = field(default_factory=dict)
    places: dict[str, Sequence[AttachmentPoint]] = field(default_factory=dict)
    guesses: list[str] = field(default_factory=list)


def attach_network(
    index: PortIndex,
    placed: PlacedNetwork,
    ports: Mapping[str, InterfacePorts],
    earlier: Sequence[PlacedNetwork],
) -> None:
    """Add the interfaces and the guesses of a network to ``placed``. ``ports`` is keyed by node name."""
    network, vlan = placed.network, placed.vlan
    taken = used_ports(index, (interface for other in earlier for interface in other.interfaces.values()))
    interfaces, unknown, unsure, separated = {}, [], [], []
    for name, address in network.addresses.items():
        way, own = network.uplinks.get(name), replace(ports[name], vlan=vlan)
        sharing = [other for other in earlier if _shares_port(way, other.network.uplinks.get(name))]
        if sharing and way is not None:
            has_own_tag = all(other.network.uplinks[name].vlan != way.vlan for other in sharing)
            interfaces[name], is_shared = _on_same_port(index, sharing[0], name, way, has_own_tag)
            separated += [] if is_shared else [name]
        elif own.selected and taken.isdisjoint(place.group for place in own.selected):
            placed.places[name] = [
                place for place in own.possible if place in own.selected or place.vlan == vlan
            ]
            interfaces[name] = draft_interface((name, address), way, own, "", index)
            taken |= used_ports(index, [interfaces[name]])
            unsure += [name] if own.is_guess else []
        else:
            unknown.append(name)
    known = most_used_switch(interfaces.values())
    for name in unknown:
        switch, way = known or earlier[0].interfaces[name].on, network.uplinks.get(name)
        interfaces[name] = draft_interface((name, ""), way, InterfacePorts(vlan=vlan), switch, index)
    for name, address in network.addresses.items():
        placed.interfaces[name] = replace(
            interfaces[name], nic=network.nic, address=address, prefix_length=network.subnet.prefixlen
        )
    guesses = _guesses(network, earlier[0].network, known, unknown, unsure, separated)
    placed.guesses += (f"{network.title}: {guess}" for guess in guesses)


def _on_same_port(
    index: PortIndex, other: PlacedNetwork, name: str, way: Uplink, has_own_tag: bool
) -> tuple[DraftNode, bool]:
    """Return an interface that uses the same network card or bond as the node's interface in ``other``.

    The second return value is false if the scenario has to model the two interfaces with separate links.
    """
    base, base_way = other.interfaces[name], other.network.uplinks[name]
    mtu = way.mtu_of(way.interface)
    interface = replace(base, firewall={}, mtu=None if mtu == STANDARD_MTU else mtu)
    has_ports = all(port for _, port in base.ends)
    shares_bridge = way.bridge is not None and way.bridge is base_way.bridge and way.bridge.kind != OVS
    if has_ports and base.vlan is not None and (has_own_tag or shares_bridge):
        vlan = way.vlan or untagged_vlan(index.group(*base.ends[0])) or DEFAULT_VLAN
        return replace(interface, vlan=vlan, tagged=way.vlan is not None), True
    if shares_bridge:
        return interface, True
    switches = tuple(base.on if base.bond.get("mode") in HASHING_MODES else switch for switch, _ in base.ends)
    bond = {**base.bond, "on": switches} if base.bond else {}
    return replace(interface, port="", bond=bond, tagged=False), False


def used_ports(index: PortIndex, interfaces: Iterable[DraftNode]) -> set[tuple[str, str]]:
    """Return the known ports of some interfaces, with their LAGs and the other members of these LAGs."""
    used = set()
    for switch, port in (end for interface in interfaces for end in interface.ends if end[1]):
        group = index.group(switch, port)
        used |= {(switch, name) for name in (group.name, *group.members)}
    return used


def most_used_switch(interfaces: Iterable[DraftNode]) -> str:
    """Return the switch that has most of the interfaces, or an empty string if there are no interfaces."""
    counts = Counter(switch for interface in interfaces for switch, _ in interface.ends)
    return next((switch for switch, _ in counts.most_common(1)), "")


def _shares_port(way: Uplink | None, other: Uplink | None) -> bool:
    """Return whether two interfaces of a host use the same network card or bond."""
    return way is not None and other is not None and bool(way.port) and way.port == other.port


def _guesses(
    network: ClusterNetwork,
    first: ClusterNetwork,
    switch: str,
    unknown: Sequence[str],
    unsure: Sequence[str],
    separated: Sequence[str],
) -> Iterator[str]:
    """Yield the guesses that were needed to connect a network."""
    if unknown:
        yield (
            f"no port description or neighbour table shows the switch port of {join_names(unknown)}, so it "
            f"is placed on {switch or f'the same switch as {first.title}'}"
        )
    if unsure:
        yield (
            f"the input does not show which of the switch ports of {join_names(unsure)} it uses, so the "
            "first unused port is assumed"
        )
    if separated:
        yield (
            f"it shares a network card or bond with another link on {join_names(separated)}, but the "
            "scenario gives it a separate cable, so a failure of the shared cable is not simulated"
        )
    if unread := [name for name in network.addresses if name not in network.uplinks]:
        yield (
            f"no host configuration of {join_names(unread)} has its address, so it is assumed to have its "
            "own network card"
        )
    if network.subnet_guess:
        yield f"{network.subnet_guess}, so it is assumed to be the single subnet {network.subnet}"
