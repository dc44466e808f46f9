"""Extract from a plan the devices and links that a diagram shows, without positions.

A switch with all its VLANs is one device, as is a node with all its interfaces and its bond. A trunk with all
its VLANs is one link, and an MLAG has a link to each peer. If there are too many nodes, similar nodes are
merged into one device.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import groupby

from _mcast.algorithms import group_by
from _mcast.plan.resolve.device_names import owner_of
from _mcast.plan.types.disconnections import DisconnectionKind
from _mcast.plan.types.model import PeerKind, Plan, PlanLink, PlanSwitch, Port
from .model import BADGE_SLOT, STATE_SLOT, STATUS_SLOT, BoxKind

MAX_NODES = 400
"""The maximum number of nodes that a diagram draws individually.

In larger networks, similar nodes share a box.
"""
_SHOWN = 4
"""The maximum number of VLAN IDs listed in a label. If there are more, only their count is shown."""
_VLAN_FAULTS = frozenset({DisconnectionKind.VLAN_MISSING, DisconnectionKind.VLAN_NOT_ALLOWED})
StateLabels = Mapping[tuple[str, str], str]
"""The longest label that a report shows for the state of each (device, port). A device has an empty port."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Device:
    """A device that is drawn as a box in the diagram.

    ``names`` lists the names of the planned devices that the box represents. The box is wide enough to show
    ``state`` in place of its second line.
    """

    name: str
    kind: BoxKind
    lines: tuple[str, ...]
    names: tuple[str, ...]
    state: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Link:
    """A link to be drawn between the devices named ``a`` and ``b``.

    ``ends`` contains the plan's (device, port) pairs at both ends, for all VLANs. ``ports`` holds the port
    names at ``a`` and ``b``. A port name is empty for eth0 of a node with one interface. The label continues
    with ``notes``, ``vlans`` and ``state``. ``badges`` names the devices whose ports need space for a badge.
    """

    a: str
    b: str
    ports: tuple[str, str]
    notes: tuple[str, ...]
    ends: tuple[tuple[str, str], ...]
    up: bool
    vlans: str = ""
    state: str = ""
    badges: frozenset[str] = frozenset()

    def label(self, first: str) -> str:
        """Return the label of a link, ordered so that the port of the device ``first`` comes first.

        ``first`` is the device at the upper or left end of the link.
        """
        ports = self.ports if first == self.a else self.ports[::-1]
        ends = (first, self.b if first == self.a else self.a)
        before, after = (BADGE_SLOT if end in self.badges else "" for end in ends)
        notes = filter(None, (*self.notes, self.vlans, self.state))
        return "\n".join((before + " - ".join(filter(None, ports)) + after, *notes))


@dataclass(frozen=True, slots=True, kw_only=True)
class Network:
    """All devices and links to draw. Every device has at least one link."""

    devices: tuple[Device, ...]
    cables: tuple[Link, ...]


def devices_of(plan: Plan, *, badges: bool = False, states: StateLabels | None = None) -> Network:
    """Return the devices and links to draw for a plan.

    If the plan has more than ``MAX_NODES`` nodes, similar nodes are merged. ``badges`` reserves space for
    the badges of the run report. With ``states``, the labels have space for those labels, and omit the
    initial state of the links.
    """
    owners = {switch.name: _owner(switch) for switch in plan.switches}
    switches = _switches(plan)
    hosts = tuple(_hosts(plan))
    peers = tuple({f"{name}:" for name in owners.values()})
    cables: list[Link] = []
    for link in (*_trunks(plan, owners), *_host_links(plan, owners)):
        cables += _mlag_legs(plan, owners, peers, link) or [link]
    cables += tuple(_inactive_links(plan, cables))
    network = Network(devices=(*switches, *hosts), cables=tuple(_with_missing_vlans(plan, cables)))
    if len(hosts) > MAX_NODES:
        network = _merge_similar(network)
    if states is not None:
        network = _with_state_slots(network, states)
    return _with_badge_slots(network) if badges else network


def _with_state_slots(network: Network, states: StateLabels) -> Network:
    def longest(keys: Iterable[tuple[str, str]]) -> str:
        return max((states.get(key, "") for key in keys), key=len, default="")

    devices = (replace(device, state=states.get((device.name, ""), "")) for device in network.devices)
    cables = []
    for link in network.cables:
        label = longest(link.ends)
        if label and len(link.ends) > 2:
            label = f"partly {label}"
        cables.append(replace(link, state=label and STATE_SLOT + label, up=bool(link.ends)))
    return Network(devices=tuple(devices), cables=tuple(cables))


def _with_badge_slots(network: Network) -> Network:
    """Reserve space for the querier badge of each switch and for the badge of each switch port."""
    switches = {device.name for device in network.devices if device.kind is BoxKind.SWITCH}
    return Network(
        devices=tuple(
            replace(device, lines=(*device.lines, STATUS_SLOT)) if device.name in switches else device
            for device in network.devices
        ),
        cables=tuple(
            replace(link, badges=frozenset({link.a, link.b} & switches)) if link.ends else link
            for link in network.cables
        ),
    )


def _owner(switch: PlanSwitch) -> str:
    return owner_of(switch.name) if switch.is_bond else switch.chassis


def _switches(plan: Plan) -> Iterator[Device]:
    chassis: dict[str, list[PlanSwitch]] = {}
    bonds: dict[str, list[PlanSwitch]] = {}
    for switch in plan.switches:
        (bonds if switch.is_bond else chassis).setdefault(_owner(switch), []).append(switch)
    overlays = {vxlan.name: vxlan for vxlan in plan.vxlans}
    for name, vlans in chassis.items():
        overlay = overlays.get(name)
        detail = f"VXLAN {overlay.vni}, {overlay.group}" if overlay else vlans[0].profile
        names = tuple(vlan.name for vlan in vlans)
        yield Device(
            name=name,
            kind=BoxKind.SWITCH,
            lines=(name, detail, *_querier_of(vlans)),
            names=(*names, *(bond.name for bond in bonds.get(name, ()))),
        )


def _querier_of(vlans: list[PlanSwitch]) -> Iterator[str]:
    """Yield a "querier" label if a switch initially runs a querier in at least one of its VLANs."""
    queriers = [
        switch for switch in vlans if any(behaviour.querier for behaviour in switch.behaviour.values())
    ]
    if queriers and len(queriers) == len(vlans):
        yield "querier"
    elif queriers:
        yield f"querier in {_vlans([switch.vlan for switch in queriers])}"


def _vlans(numbers: Iterable[int | None]) -> str:
    """Format VLAN IDs as ``VLAN 10``, ``VLANs 10, 20`` or ``12 VLANs``.

    Return an empty string if there are no VLANs.
    """
    found = [number for number in numbers if number is not None]
    if len(found) > _SHOWN:
        return f"{len(found)} VLANs"
    word = "VLAN" if len(found) == 1 else "VLANs"
    return f"{word} {', '.join(map(str, found))}" if found else ""


def _hosts(plan: Plan) -> Iterator[Device]:
    """Yield the nodes and routers, each as one device that includes its interfaces and its bond."""
    for name, hosts in group_by(plan.hosts, lambda host: host.owner).items():
        is_querier = any(querier.on for host in hosts for querier in host.querier.values())
        bonds = tuple(plan.switch(host.switch).name for host in hosts if plan.switch(host.switch).is_bond)
        yield Device(
            name=name,
            kind=BoxKind.ROUTER if hosts[0].kind is PeerKind.ROUTER else BoxKind.NODE,
            lines=(name, str(hosts[0].address), *(("querier",) if is_querier else ())),
            names=(*(host.name for host in hosts), *bonds),
        )


def _trunks(plan: Plan, owners: dict[str, str]) -> Iterator[Link]:
    """Yield the links between switches and the member links of bonds, each with all its VLANs."""
    cables: dict[tuple[tuple[str, str], tuple[str, str]], list[PlanLink]] = {}
    for link in plan.links:
        a, b = ((owners[name], port) for name, port in (link.a, link.b))
        if a[0] != b[0] or not (plan.switch(link.a[0]).is_bond or plan.switch(link.b[0]).is_bond):
            cables.setdefault((a, b), []).append(link)
    for (a, b), links in cables.items():
        pairs = [(plan.switch(link.a[0]).vlan, plan.switch(link.b[0]).vlan) for link in links]
        joined = tuple(
            f"connects {link.a[0]} and {link.b[0]}"
            for link, (near, other) in zip(links, pairs, strict=True)
            if _joins_vlans(near, other)
        )
        a_port, b_port = (plan.port_label(*end) for end in (links[0].a, links[0].b))
        yield Link(
            a=a[0],
            b=b[0],
            ports=("" if plan.switch(links[0].a[0]).is_bond else a_port, b_port),
            notes=joined,
            vlans=_vlans(near or other for near, other in pairs if not _joins_vlans(near, other)),
            state=_state(links),
            ends=tuple(end for link in links for end in (link.a, link.b)),
            up=any(link.carries for link in links),
        )


def _joins_vlans(near: int | None, other: int | None) -> bool:
    """Return whether a link connects two different VLANs. A switch without VLANs has the VLAN None."""
    return near is not None and other is not None and near != other


def _named_port(plan: Plan, owners: dict[str, str], end: tuple[str, str]) -> Port | None:
    """Return the switch port at the end of a link, if the scenario names it."""
    device, name = end
    ports = plan.switch(device).ports if device in owners else ()
    return next((port for port in ports if port.name == name and port.label), None)


def _mlag_legs(plan: Plan, owners: dict[str, str], peers: tuple[str, ...], link: Link) -> list[Link]:
    """Split an MLAG, which a plan attaches to one peer only. Return an empty list for any other link.

    ``peers`` holds the prefixes that mark a member port on another switch.
    """
    ports = [_named_port(plan, owners, end) for end in link.ends[:2]]
    mlag = next(
        (port for port in ports if port and any(name.startswith(peers) for name in port.members)), None
    )
    if mlag is None:
        return []
    sides = []
    for device, label, port in zip((link.a, link.b), link.ports, ports, strict=True):
        members = []
        for member in port.members if port and port.members else [label] * len(mlag.members):
            peer, _, name = member.partition(":")
            members.append((peer, name) if member.startswith(peers) else (device, member))
        sides.append(members)
    legs: dict[tuple[str, str], list[tuple[str, str]]] = {}
    for (a, a_port), (b, b_port) in zip(*sides, strict=True):
        legs.setdefault((a, b), []).append((a_port, b_port))
    links = []
    for (a, b), pairs in legs.items():
        a_ports, b_ports = (", ".join(dict.fromkeys(names)) for names in zip(*pairs, strict=True))
        # The far end has a separate line, which keeps the labels of adjacent links narrow.
        own, far = ((a_ports, ""), b_ports) if mlag is ports[0] else (("", b_ports), a_ports)
        links.append(replace(link, a=a, b=b, ports=own, notes=(mlag.label, far and f"to {far}", *link.notes)))
    return links


def _with_missing_vlans(plan: Plan, links: Sequence[Link]) -> Iterator[Link]:
    """Label the links that lack a VLAN which both ends use, in place of the VLANs that they carry."""
    nodes = {host.name: host.owner for host in plan.hosts}
    used = {(switch.chassis, switch.vlan) for switch in plan.switches}
    missing: dict[tuple[frozenset[str], str], set[int]] = {}
    for fault in plan.disconnections:
        is_needed = fault.peer in nodes or (fault.peer, fault.vlan) in used
        if fault.kind in _VLAN_FAULTS and fault.vlan is not None and is_needed:
            for end in (plan.switch(fault.domain).chassis, nodes.get(fault.peer, fault.peer)):
                missing.setdefault((frozenset((fault.chassis, end)), fault.port), set()).add(fault.vlan)
    labels = {}
    for link in links:
        for port in (*link.ports, *link.notes[:1]):  # The first note of an MLAG is its name.
            if vlans := missing.get((frozenset((link.a, link.b)), port)):
                labels[link] = f"lacks {_vlans(sorted(vlans))}"
    faulty_ends = {link.ends for link in labels}
    for link in links:
        yield replace(link, vlans=labels.get(link, "")) if link.ends in faulty_ends else link


def _inactive_links(plan: Plan, drawn: Iterable[Link]) -> Iterator[Link]:
    """Yield the links between switches that carry no VLANs and are therefore missing from the
    plan's links.
    """
    switches = {switch.chassis for switch in plan.switches}
    joined = {frozenset((cable.a, cable.b)) for cable in drawn}
    for fault in plan.disconnections:
        ends = (plan.switch(fault.domain).chassis, fault.peer)
        if fault.peer in switches and frozenset(ends) not in joined:
            joined.add(frozenset(ends))
            a_port, b_port = (fault.port if end == fault.chassis else "" for end in ends)
            yield Link(a=ends[0], b=ends[1], ports=(a_port, b_port), notes=("inactive",), ends=(), up=False)


def _state(links: list[PlanLink]) -> str:
    """Return the reason why a link initially carries no frames. Return an empty string for an active link."""
    if any(link.carries for link in links):
        return ""
    if any(link.up for link in links):
        return "standby"
    return "blocked" if any(link.blocked for link in links) else "down"


def _host_links(plan: Plan, owners: dict[str, str]) -> Iterator[Link]:
    with_several = {host.node for host in plan.hosts if host.node}
    for host in plan.hosts:
        if plan.switch(host.switch).is_bond:
            continue
        interface = host.interface if host.owner in with_several or host.interface != "eth0" else ""
        yield Link(
            a=owners[host.switch],
            b=host.owner,
            ports=(plan.port_label(host.switch, host.port), interface),
            notes=(),
            state="" if host.up else "down",
            ends=((host.switch, host.port), (host.name, "eth0")),
            up=host.up,
        )


def _merge_similar(network: Network) -> Network:
    """Merge nodes that are attached to the same switches into one device, and merge their links."""
    cables: dict[str, list[Link]] = {}
    switches = {device.name for device in network.devices if device.kind is BoxKind.SWITCH}
    for cable in network.cables:
        for end in {cable.a, cable.b} - switches:
            cables.setdefault(end, []).append(cable)

    def alike(device: Device) -> tuple[object, ...]:
        own = cables.get(device.name, ())
        places = tuple(({cable.a, cable.b} - {device.name}, cable.up) for cable in own)
        return (device.kind, device.lines[2:], places)

    devices: list[Device] = []
    leaders: dict[str, str] = {}
    for kind, run in groupby(network.devices, alike):
        members = list(run)
        if kind[0] is BoxKind.SWITCH or len(members) == 1:
            devices.extend(members)
            continue
        first, last = members[0], members[-1]
        title = f"{first.name} to {last.name}"
        leaders |= {member.name: title for member in members}
        devices.append(
            replace(
                first,
                name=title,
                lines=(title, f"{len(members)} similar", *first.lines[2:]),
                names=tuple(name for member in members for name in member.names),
            )
        )
    merged: dict[tuple[str, str, int], list[Link]] = {}
    seen: dict[tuple[str, str], int] = {}
    for cable in network.cables:
        pair = (cable.a, cable.b)
        seen[pair] = seen.get(pair, 0) + 1  # parallel links of a node stay separate
        key = (leaders.get(cable.a, cable.a), leaders.get(cable.b, cable.b), seen[pair])
        merged.setdefault(key, []).append(cable)
    return Network(
        devices=tuple(devices),
        cables=tuple(
            own[0]
            if len(own) == 1
            else Link(
                a=a,
                b=b,
                ports=(f"{len(own)} links", ""),
                notes=(),
                ends=tuple(e for link in own for e in link.ends),
                up=own[0].up,
            )
            for (a, b, _), own in merged.items()
        ),
    )
