"""List the components of a site that can fail, with the timeline steps that make them fail.

A plan has one link per VLAN and one host per interface. This module merges them into physical components,
so that everything that shares a cable or a chassis fails together.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import combinations

from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.resolve.device_names import chassis_of, owner_of
from _mcast.plan.topology.aggregates import Aggregate, AggregateMember
from _mcast.plan.topology.links import Cable, host_cables, link_cable
from _mcast.plan.types.model import End, PeerKind
from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.bonds import BondMode
from _mcast.scenario.source import Data
from .model import Failure, FailureKind, StepData
from .network import AuditedNetwork, ResolvedScenario

_TRANSMIT_BALANCING = (
    "a bond in mode {mode} also transmits on its standby members, but the model uses only the active member"
)
_PEER_LINK = (
    "the reaction of an MLAG pair to a failure of its peer link depends on the vendor and is not modelled"
)
_PEER_TRAFFIC = (
    "the model sends less traffic over an MLAG peer link than a real pair does if a VLAN has both MLAG "
    "port-channels and other ports"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Wire:
    """A physical link. ``names`` identifies it in timeline steps, once for each interface that uses it."""

    ends: tuple[str, str]
    devices: tuple[str, str]
    names: tuple[tuple[str, str], ...]
    is_member: bool = False
    doubt: str = ""
    vlans: frozenset[int | None] = frozenset()
    port_channel: tuple[str, ...] = ()
    """The logical ends of the LAG that the link is a member of."""
    is_peer_link: bool = False


class SiteComponents:
    """The physical components of a site. Without an audited cluster, every node counts as a cluster node."""

    def __init__(self, site: ResolvedScenario) -> None:
        self._site = site
        self._labels = site.network.labels()
        self._vlans = {switch.name: switch.vlan for switch in site.network.switches}
        self._owners = {host.name: host.owner for host in site.plan.hosts}
        if isinstance(site, AuditedNetwork):
            self.nodes = tuple(self._owners[host] for host in site.cluster.hosts)
            self.qnetd = self._owners.get(site.cluster.qnetd_host, "")
        else:
            self.nodes = tuple(host.name for host in site.plan.nodes if not host.node)
            self.qnetd = ""
        self.host_bridges = self._find_host_bridges()
        """Maps each software bridge that is part of a cluster node or of the qnetd host to that host."""
        chassis = dict.fromkeys(switch.chassis for switch in site.network.switches)
        self.switches = tuple(name for name in chassis if name not in self.host_bridges)

    def device_of(self, name: str) -> str:
        """Return the host or physical switch that a planned device is part of."""
        owner = owner_of(name)
        owner = self._owners.get(owner) or chassis_of(owner)
        return self.host_bridges.get(owner, owner)

    def failures(self, real_names: Mapping[str, str] | None = None) -> tuple[Failure, ...]:
        """Return every single failure. ``real_names`` renames the ends of links, except in the steps."""
        wires: list[Failure] = []
        for wire in self.wires():
            near, far = ((real_names or {}).get(end, end) for end in wire.ends)
            wires += wire_failures(replace(wire, ends=(near, far)))
        return _with_unique_names((*self._switch_failures(), *wires, *self._queriers(), *self._hosts()))

    @cached_property
    def dual_homed(self) -> set[str]:
        """The hosts whose bond members lead to more than one switch."""
        peers: dict[str, set[str]] = {}
        for wire in self.wires():
            if wire.is_member:
                peers.setdefault(wire.devices[0], set()).add(wire.devices[1])
        return {device for device, switches in peers.items() if len(switches) > 1}

    def _find_host_bridges(self) -> dict[str, str]:
        """Find the software bridges with exactly one cluster host attached, and map each bridge to its host.

        All other bridges are treated as switches.
        """
        network = self._site.network
        software = {
            switch.chassis for switch in network.switches if switch.platform is not DataPlane.EMULATED
        }
        attached: dict[str, set[str]] = {}
        for host in network.hosts:
            if (owner := self._owners[host.name]) in {*self.nodes, self.qnetd}:
                attached.setdefault(chassis_of(host.switch), set()).add(owner)
        return {name: min(hosts) for name, hosts in attached.items() if name in software and len(hosts) == 1}

    # --- devices ------------------------------------------------------------------------------------------

    def _switch_failures(self) -> Iterator[Failure]:
        for name in self.switches:
            yield _device_failure(FailureKind.SWITCH, name, f"switch {name} loses power", {"power_off": name})

    def _queriers(self) -> Iterator[Failure]:
        network = self._site.network
        running = [
            (switch.chassis, dialect)
            for switch in network.switches
            for dialect, config in switch.behaviour.items()
            if config.querier is not None
        ]
        running += [
            (host.name, dialect) for host in network.hosts for dialect, own in host.querier.items() if own.on
        ]
        steps: dict[str, list[StepData]] = {}
        for name, dialect in dict.fromkeys(running):
            action = "stop_querier" if dialect is Dialect.IGMP else "stop_mld_querier"
            steps.setdefault(name, []).append({action: name})
        for name, own_steps in steps.items():
            failure = _device_failure(FailureKind.QUERIER, name, f"the querier on {name} stops", *own_steps)
            yield replace(failure, components=frozenset({f"querier {name}"}))

    def _hosts(self) -> Iterator[Failure]:
        for name in self._relevant_hosts():
            if name in self.nodes:
                kind, text = FailureKind.NODE, f"node {name} crashes"
            elif name == self.qnetd:
                kind, text = FailureKind.QUORUM_DEVICE, f"the quorum device {name} crashes"
            elif self._site.plan.host(name).kind is PeerKind.ROUTER:
                kind, text = FailureKind.ROUTER, f"router {name} crashes"
            else:
                kind, text = FailureKind.NODE, f"host {name} crashes"
            bridges: list[StepData] = [
                {"power_off": bridge} for bridge, host in self.host_bridges.items() if host == name
            ]
            yield _device_failure(kind, name, text, {"crash": name}, *bridges)

    def _relevant_hosts(self) -> tuple[str, ...]:
        """Return the hosts on which the cluster can depend. With an overlay, that can be any host."""
        plan = self._site.plan
        others = (
            host.name for host in plan.hosts if host.kind is PeerKind.ROUTER or host.querier or plan.vxlans
        )
        return tuple(dict.fromkeys((*self.nodes, *filter(None, (self.qnetd,)), *map(self.device_of, others))))

    # --- links --------------------------------------------------------------------------------------------

    def wires(self) -> list[Wire]:
        """Return the physical links between the switches and the hosts on which the cluster can depend."""
        network = self._site.network
        aggregated = {end for aggregate in network.aggregates for end in aggregate.ends}
        unplugged = {link.a for link in self._site.plan.links if not (link.up or link.blocked)}
        unplugged |= {(host.name, "eth0") for host in network.hosts if not (host.up or host.starts_s)}
        lanes = (*host_cables(network.hosts, network.bonds), *map(link_cable, network.links))
        found = [
            self._plain_wire(lane)
            for lane in lanes
            if lane[0] not in aggregated and (lane[0].device, lane[0].port) not in unplugged
        ]
        found += [wire for aggregate in network.aggregates for wire in self._member_wires(aggregate)]
        known = {*self._relevant_hosts(), *self.switches}
        used = (wire for wire in found if len(set(wire.devices)) == 2 and known.issuperset(wire.devices))
        wires = _merged(used)
        return [self._with_mlag_doubt(wire, wires) for wire in wires]

    def _port_name(self, end: End) -> str:
        if end.device in self._owners:
            return end.device
        return f"{chassis_of(end.device)}:{self._labels.get(end, end.port)}"

    def _plain_wire(self, lane: Cable) -> Wire:
        near, far = map(self._port_name, lane)
        bond = next((bond for bond in self._site.network.bonds if bond.device.name == lane[0].device), None)
        doubt = ""
        if bond is not None:
            near = f"{owner_of(lane[0].device)}:{lane[0].port}"
            if bond.written.mode is not BondMode.ACTIVE_BACKUP:
                doubt = _TRANSMIT_BALANCING.format(mode=bond.written.mode)
        return Wire(
            ends=(near, far),
            devices=(self.device_of(lane[0].device), self.device_of(lane[1].device)),
            names=((near, far),),
            is_member=bond is not None,
            doubt=doubt,
            vlans=self._vlans_at(lane),
        )

    def _vlans_at(self, ends: Iterable[End]) -> frozenset[int | None]:
        """Return the VLANs that the ends of a link have on physical switches."""
        own = (end.device for end in ends if chassis_of(end.device) in self.switches)
        return frozenset(self._vlans.get(name) for name in own)

    def _member_wires(self, aggregate: Aggregate) -> Iterator[Wire]:
        logical = [self._port_name(end) for end in aggregate.ends[:2]]
        sides = [name.partition(":")[0] for name in logical]
        written = self._site.variant.scenario.network.switches
        peers = [
            (side, *filter(None, [written[side].mlag_peer] if side in written else [])) for side in sides
        ]
        for interface in aggregate.written.interfaces:
            names = AggregateMember(aggregate=aggregate, cable=interface).names
            ports = {name.partition(":")[0]: name for name in reversed(names)}
            near, far = (next((device for device in own if device in ports), own[0]) for own in peers)
            ends = ports.get(near, near), ports.get(far, far)
            yield Wire(
                ends=ends,
                devices=(self.device_of(near), self.device_of(far)),
                names=(ends,),
                is_member=True,
                vlans=self._vlans_at(aggregate.ends),
                port_channel=tuple(logical),
            )

    def _with_mlag_doubt(self, wire: Wire, wires: Sequence[Wire]) -> Wire:
        """Return the wire with ``doubt`` set if it belongs to an MLAG peer link that is modelled inexactly.

        The model places each MLAG port on only one peer.
        """
        pair = set(wire.devices)
        switch = self._site.variant.scenario.network.switches.get(wire.devices[0])
        if switch is None or switch.mlag_peer != wire.devices[1]:
            return wire
        if not wire.port_channel or sum(other.port_channel == wire.port_channel for other in wires) == 1:
            return replace(wire, doubt=_PEER_LINK)
        reached: dict[tuple[str, ...], set[str]] = {}
        vlans: dict[tuple[str, ...], frozenset[int | None]] = {}
        for other in wires:
            for own, peer in (other.devices, other.devices[::-1]):
                if own in pair and peer not in pair and peer != self.qnetd:
                    reached.setdefault(other.port_channel or other.ends, set()).add(own)
                    vlans[other.port_channel or other.ends] = other.vlans
        # Traffic between two MLAG ports never needs the peer link, and that between other ports is exact.
        dual = {vlan for port, peers in reached.items() if peers == pair for vlan in vlans[port]}
        single = {vlan for port, peers in reached.items() if peers != pair for vlan in vlans[port]}
        return replace(wire, doubt=_PEER_TRAFFIC if dual & single else "", is_peer_link=True)


def pairs_of(failures: Sequence[Failure]) -> tuple[Failure, ...]:
    """Return each combination of two failures of different components.

    A device is not combined with its own links or querier, which fail with it.
    """
    return tuple(
        Failure(
            name=f"{first.name}+{second.name}",
            text=f"{first.text}, and {second.text}",
            kinds=first.kinds + second.kinds,
            components=first.components | second.components,
            devices=tuple(dict.fromkeys(first.devices + second.devices)),
            steps=first.steps + second.steps,
            doubt=first.doubt or second.doubt or (_PEER_LINK if _share_peer_link(first, second) else ""),
        )
        for first, second in combinations(failures, 2)
        if first.components.isdisjoint((*second.components, *second.devices))
        and second.components.isdisjoint(first.devices)
    )


def _share_peer_link(first: Failure, second: Failure) -> bool:
    return bool(first.peer_link) and first.peer_link == second.peer_link


def _merged(wires: Iterable[Wire]) -> list[Wire]:
    """Merge the wires that end on the same switch port, which are VLANs of one physical link."""
    found: dict[str, Wire] = {}
    for wire in wires:
        port = next(end for end in reversed(wire.ends) if ":" in end)
        first = found.setdefault(port, wire)
        found[port] = replace(
            first, names=tuple(dict.fromkeys(first.names + wire.names)), vlans=first.vlans | wire.vlans
        )
    return list(found.values())


def wire_failures(wire: Wire) -> Iterator[Failure]:
    """Yield the loss of a link's carrier, and then the silent loss of its frames."""
    noun = "bond member" if wire.is_member else "link"
    between: list[list[Data]] = [list(names) for names in wire.names]
    down: list[StepData] = [{"link_down": names} for names in between]
    silent: list[StepData] = [{"silence": {"between": names}} for names in between]
    for state, verb, steps in (("down", "goes down", down), ("silent", "goes silent", silent)):
        kind = FailureKind(f"{'member' if wire.is_member else 'link'}-{state}")
        is_detected = state == "down" and wire.doubt != _PEER_LINK
        yield Failure(
            name=_slug(kind, *wire.ends),
            text=f"{noun} {' - '.join(wire.ends)} {verb}",
            kinds=(kind,),
            components=frozenset({" - ".join(wire.ends)}),
            devices=wire.devices,
            steps=tuple(steps),
            doubt="" if is_detected else wire.doubt,
            peer_link=wire.port_channel if wire.is_peer_link else (),
        )


def _device_failure(kind: FailureKind, name: str, text: str, *steps: StepData) -> Failure:
    return Failure(
        name=_slug(kind, name),
        text=text,
        kinds=(kind,),
        components=frozenset({name}),
        devices=(name,),
        steps=steps,
    )


def _slug(*parts: str) -> str:
    """Return a name that is valid as a file name on every system."""
    return re.sub(r"[^A-Za-z0-9]+", "-", "-".join(parts)).strip("-")


def _with_unique_names(failures: Iterable[Failure]) -> tuple[Failure, ...]:
    found: dict[str, Failure] = {}
    for failure in failures:
        name = failure.name if failure.name.lower() not in found else f"{failure.name}-{len(found)}"
        found[name.lower()] = replace(failure, name=name)
    return tuple(found.values())
