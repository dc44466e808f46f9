"""Derive, describe and filter the sample packets with which a connection is traced."""

from collections.abc import Sequence
from dataclasses import replace

from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.packet import TCP, UDP, ConntrackState, Packet
from _mcast.net.wire.membership import Address
from _mcast_site.model.access_lists import denies
from _mcast_site.model.devices import AclEntry
from .delivery import CLIENT_PORT, Connection

_HOPS = 64
SMALL_PACKET = 100
"""The size of a packet that opens a connection, or of a heartbeat."""


def first_packet(connection: Connection, source: Address) -> Packet:
    """Return the packet that opens a connection."""
    packet = Packet(
        protocol=connection.protocol,
        source=source,
        destination=connection.group or connection.destination,
        source_port=connection.source_port,
        destination_port=connection.port,
        hops=_HOPS,
        size=SMALL_PACKET,
    )
    if connection.protocol in {TCP, UDP}:
        return packet
    # VRRP has no ports, and its packets must have a TTL of 255.
    return replace(packet, source_port=None, destination_port=None, hops=255)


def reply_to(request: Packet) -> Packet:
    """Return the first reply to a unicast packet."""
    return replace(
        request,
        source=request.destination,
        destination=request.source,
        source_port=request.destination_port,
        destination_port=request.source_port,
        state=ConntrackState.ESTABLISHED,
    )


def describe_packet(packet: Packet) -> str:
    """Name the protocol and the service of a packet."""
    name = {TCP: "TCP", UDP: "UDP"}.get(packet.protocol)
    if name is None:
        return f"IP protocol {packet.protocol}"
    if packet.state is ConntrackState.ESTABLISHED and packet.source_port != CLIENT_PORT:
        return f"replies from {name} port {packet.source_port}"
    return f"{name} port {packet.destination_port}"


def denies_packet(entries: Sequence[AclEntry], packet: Packet) -> bool:
    """Return whether an IPv4 access list drops a packet."""
    return packet.version == 4 and denies(entries, _packet_set(packet))


def denies_addresses(entries: Sequence[AclEntry], packet: Packet) -> bool:
    """Return whether an IPv4 access list drops all packets with the source and destination of a packet."""
    fields = _packet_set(packet)
    addresses = {name: fields[name] for name in (Field.SOURCE, Field.DESTINATION)}
    return packet.version == 4 and denies(entries, addresses)


def _packet_set(packet: Packet) -> dict[Field, tuple[int, int]]:
    """Return the header fields of a packet as ranges that each contain one value."""
    values = {
        Field.PROTOCOL: packet.protocol,
        Field.SOURCE: int(packet.source),
        Field.DESTINATION: int(packet.destination),
        Field.SOURCE_PORT: packet.source_port or 0,
        Field.DESTINATION_PORT: packet.destination_port or 0,
    }
    return {name: (value, value) for name, value in values.items()}
