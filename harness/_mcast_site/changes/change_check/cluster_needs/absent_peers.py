"""Find the firewalls that begin to drop a need whose senders have unknown addresses.

Without the files of a node, the needs cannot trace its connections outside corosync's subnets. That node
probably has an address in the subnet of the receiver, so the receiver must still admit that subnet.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.net.protocols.firewall.packet import Direction, Packet
from _mcast_site.changes.needs.delivery import Connection, Health
from _mcast_site.changes.needs.packets import describe_packet, first_packet
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.node_firewalls.firewall import Decision
from ..line_diff import EndangeredNeed
from ..needs_check import NeedsCheck


def absent_peer_doubts(needs: NeedsCheck) -> Iterator[EndangeredNeed]:
    """Yield one doubt for each host whose firewall may begin to drop the connections of an absent node."""
    doubts: dict[str, EndangeredNeed] = {}
    for need in needs.after.catalogue:
        if needs.after.needs[need.name].health is not Health.UNKNOWN:
            continue
        for connection in need.connections:
            receiver = connection.receiver
            for packet in _possible_requests(needs.new, connection):
                decision = needs.new.decide(receiver, Direction.IN, packet)
                if not decision.passes and needs.old.decide(receiver, Direction.IN, packet).passes:
                    doubts.setdefault(receiver, _doubt(needs, connection, packet, decision))
    yield from doubts.values()


def _possible_requests(state: SiteState, connection: Connection) -> Iterator[Packet]:
    """Yield requests from both ends of the receiver's subnet, and from the addresses beside its own."""
    if state.hosts[connection.sender].configuration is not None or connection.receiver not in state.hosts:
        return
    own = state.hosts[connection.receiver].find(connection.destination)
    if own is None or own.value.network.num_addresses <= 2:
        return
    address, subnet = own.value.ip, own.value.network
    for source in (address + 1, address - 1, subnet[1], subnet[-2]):
        if source != address and source not in {subnet[0], subnet[-1]}:
            yield replace(first_packet(connection, source), interface=own.interface)


def _doubt(needs: NeedsCheck, connection: Connection, packet: Packet, decision: Decision) -> EndangeredNeed:
    """Return the doubt at the rule that decides, or at the host's file if no single rule does."""
    host = needs.new.hosts[connection.receiver]
    reason = (
        f"the firewall of {host.name} may begin to drop {describe_packet(packet)} from {packet.source}, "
        f"which may be an address of {connection.sender}"
    )
    host_file = needs.source if host.configuration is None else host.configuration.coverage.source
    return EndangeredNeed(
        file=decision.file or host_file,
        line=decision.line,
        reason=reason,
        remedy="add the network files of all nodes",
        needs_input=True,
    )
