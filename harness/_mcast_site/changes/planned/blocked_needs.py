"""Open a firewall for the other needs of a cluster that are blocked by the same rule as corosync."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from _mcast.net.protocols.firewall.packet import TCP, ConntrackState, Direction, Packet
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.node_firewalls.selection import SiteFirewalls
from _mcast_site.model.changes import HostCommands
from _mcast_site.model.openings import Opening, proxmox_file_rule
from ..needs.assessment import Assessment
from ..needs.catalogue import Need, NeedKind
from ..needs.delivery import Connection, Health
from ..needs.packets import first_packet, reply_to
from ..needs.state import SiteState
from .firewalls import CLUSTER_FILE, HOST_FILE


class DroppedPacket(NamedTuple):
    """A packet that the firewall of a host drops or may drop, and the file and line of the rule."""

    host: str
    file: str
    line: int
    direction: Direction
    packet: Packet

    @property
    def rule(self) -> tuple[str, str, int]:
        """The host, file and line of the rule."""
        return self.host, self.file, self.line


def with_configured_firewalls(site: Site, state: SiteState) -> SiteState:
    """Give a state the firewalls of a site's files, because a listing does not show the origin of a rule."""
    configured = SiteFirewalls(site, list(state.hosts), prefer_files=True)
    firewalls = {name: configured.of(name) for name in state.firewalls}
    return replace(state, firewalls=firewalls, shared_firewall=configured.shared)


def dropped_packets(state: SiteState, connections: Sequence[Connection]) -> Iterator[DroppedPacket]:
    """Yield each drop of the first packet of a connection, and of the reply if the connection uses TCP."""
    for connection in connections:
        sender, receiver = connection.sender, connection.receiver
        hop = state.hosts[sender].next_hop(connection.destination)
        arrival = state.hosts[receiver].find(connection.destination)
        if hop is None or arrival is None:
            continue
        sent = replace(first_packet(connection, connection.source or hop.source), interface=hop.interface)
        received = replace(sent, interface=arrival.interface)
        passages = [(sender, Direction.OUT, sent), (receiver, Direction.IN, received)]
        if connection.protocol == TCP:
            passages += [
                (receiver, Direction.OUT, reply_to(received)),
                (sender, Direction.IN, reply_to(sent)),
            ]
        for host, direction, packet in passages:
            decision = state.decide(host, direction, packet)
            if not decision.passes:
                yield DroppedPacket(host, decision.file, decision.line, direction, packet)


def open_blocked_needs(site: Site, start: SiteState, end: Assessment) -> Iterator[tuple[str, HostCommands]]:
    """Yield the rules that a fix lacks, each with the title of its need. ``end`` is the result of the fix."""
    # The old rules are tested on the repaired network, because a second fault can hide some of their drops.
    state = replace(end.state, firewalls=start.firewalls, shared_firewall=start.shared_firewall)
    if any(member.name.endswith(".fw") for member in site.inputs.members):
        state = with_configured_firewalls(site, state)
    faulty_rules: set[tuple[str, str, int]] = set()
    for need in end.catalogue:
        if need.kind is NeedKind.LINK:  # The catalogue starts with the links.
            faulty_rules.update(drop.rule for drop in dropped_packets(state, need.connections))
            continue
        broken = [each for each in need.connections if end.outcome(each).health is Health.BROKEN]
        groups: dict[object, list[DroppedPacket]] = {}
        for drop in dropped_packets(state, broken):
            if drop.rule in faulty_rules:
                owner = CLUSTER_FILE if drop.file.endswith("cluster.fw") else drop.rule
                key = owner, drop.direction, _service(state, need, drop.packet)
                groups.setdefault(key, []).append(drop)
        for drops in groups.values():
            yield from ((need.title, edit) for edit in _accept(state, need, drops))


def _service(state: SiteState, need: Need, packet: Packet) -> Opening:
    """Return the opening for the protocol and the ports of a request or a reply."""
    is_reply = packet.state is ConntrackState.ESTABLISHED
    port = packet.source_port if is_reply else packet.destination_port
    ports: tuple[int, ...] = (port,) if port else ()
    if state.ceph and need.name.startswith("ceph") and port == state.ceph.ports[0]:
        ports = state.ceph.ports  # The need traces only the first port of the range.
    return Opening(version=packet.version, protocol=packet.protocol, ports=ports, is_source_port=is_reply)


def _accept(state: SiteState, need: Need, drops: Sequence[DroppedPacket]) -> Iterator[HostCommands]:
    """Yield the commands that accept some packets, which differ only in the address of the peer."""
    host, file, _, direction, packet = drops[0]
    opening = _service(state, need, packet)
    if direction is Direction.IN:
        opening = replace(opening, sources=tuple(sorted({str(drop.packet.source) for drop in drops})))
    else:
        opening = replace(
            opening, destinations=tuple(sorted({str(drop.packet.destination) for drop in drops}))
        )
    if file.endswith(".fw"):
        path = CLUSTER_FILE if file.endswith("cluster.fw") else HOST_FILE
        rule = proxmox_file_rule(opening, direction.name)
        yield HostCommands(device=host, commands=(), lasting=(rule,), lasting_path=path)
    elif firewall := state.firewall(host):
        for chain in firewall.dropping_chains(direction, packet):
            for insertion, undo in map(chain.insertion, chain.matches(opening)):
                yield HostCommands(device=host, commands=(str(insertion),), undo=(str(undo),))
