"""Format a frame as one line in the style of tcpdump 4.99, which users and ``mcast read`` understand.

Multicast-related protocols are decoded in detail. For other protocols, the line shows only the addresses,
protocol and length.
"""

from __future__ import annotations

import struct
from ipaddress import IPv4Address
from typing import assert_never

from . import ethernet, igmp, ipv4, ipv6, mld, pim
from .malformed import Malformed
from .membership import Address, GroupRecord, Leave, Message, Query, RecordReport, Report

_ARP = struct.Struct("!HHBBH6s4s6s4s")
_ARP_REQUEST = 1
_PORTS = struct.Struct("!HH")
_ICMP, _TCP, _UDP = 1, 6, 17
_UDP_HEADER, _TCP_OFFSET_AT = 8, 12


def text(frame: bytes) -> str:
    """Format an Ethernet frame as one line of text in the style of tcpdump.

    For example: IP 10.77.0.2 > 224.0.0.22: igmp v3 report, 1 group record(s) [gaddr 239.1.1.1 to_ex { }]
    """
    vlans, plain = ethernet.untagged(frame)
    before = "".join(f"vlan {vlan}, " for vlan in vlans)
    try:
        return before + _text(plain)
    except (Malformed, struct.error) as error:
        return f"{before}malformed frame of {len(frame)} bytes: {error}"


def _text(frame: bytes) -> str:
    outer = ethernet.decode(frame)
    match outer.ethertype:
        case ethernet.ETHERTYPE_IPV4:
            return _ipv4(frame, outer.payload)
        case ethernet.ETHERTYPE_IPV6:
            return _ipv6(frame, outer.payload)
        case 0x0806:  # ARP
            return _arp(outer.payload)
        case _:
            macs = f"{outer.source.hex(':')} > {outer.destination.hex(':')}"
            return f"{macs}, ethertype 0x{outer.ethertype:04x}, length {len(frame)}"


def _ipv4(frame: bytes, data: bytes) -> str:
    packet = ipv4.decode(data)
    if packet.protocol == ipv4.PROTOCOL_IGMP and (control := igmp.parse_igmp_frame(frame)) is not None:
        return f"IP {packet.source} > {packet.destination}: {_igmp(control.message)}"
    return f"IP {_payload(frame, packet.source, packet.destination, packet.protocol, packet.payload)}"


def _ipv6(frame: bytes, data: bytes) -> str:
    packet = ipv6.decode(data)
    if packet.protocol == ipv6.PROTOCOL_ICMPV6 and (control := mld.parse_mld_frame(frame)) is not None:
        return f"IP6 {packet.source} > {packet.destination}: HBH ICMP6, {_mld(control.message)}"
    return f"IP6 {_payload(frame, packet.source, packet.destination, packet.protocol, packet.payload)}"


def _payload(frame: bytes, source: Address, target: Address, protocol: int, data: bytes) -> str:
    if protocol in {_UDP, _TCP}:
        here, there = _PORTS.unpack_from(data)
        header = _UDP_HEADER if protocol == _UDP else data[_TCP_OFFSET_AT] >> 4 << 2
        name = "UDP, length" if protocol == _UDP else "tcp"
        return f"{source}.{here} > {target}.{there}: {name} {len(data) - header}"
    flow = f"{source} > {target}:"
    if protocol == pim.PROTOCOL_PIM:
        hello = pim.parse_hello(frame)
        return f"{flow} PIMv2, {'length' if hello is None else 'Hello, length'} {len(data)}"
    if protocol in {_ICMP, ipv6.PROTOCOL_ICMPV6}:
        name = "ICMP" if protocol == _ICMP else "ICMP6"
        return f"{flow} {name}, type {data[0] if data else '?'}, length {len(data)}"
    return f"{flow} ip-proto-{protocol} {len(data)}"


def _igmp(message: Message) -> str:
    match message:
        case Query():
            about = "" if message.group is None else f" [gaddr {message.group}{_sources(message.sources)}]"
            return f"igmp query v{message.version} [max resp time {message.max_response_s:g}s]{about}"
        case Report():
            return f"igmp v{message.version} report {message.group}"
        case RecordReport():
            return f"igmp v3 report, {_records(message.records)}"
        case Leave():
            return f"igmp leave {message.group}"
        case _:
            assert_never(message)


def _mld(message: Message) -> str:
    match message:
        case Query():
            version = " v2" if message.version > 1 else ""
            about = f"{message.group or '::'}{_sources(message.sources)}"
            delay = f"[max resp delay={message.max_response_s * 1000:.0f}]"
            return f"multicast listener query{version} {delay} [gaddr {about}]"
        case Report():
            return f"multicast listener report max resp delay: 0 addr: {message.group}"
        case RecordReport():
            return f"multicast listener report v2, {_records(message.records)}"
        case Leave():
            return f"multicast listener done max resp delay: 0 addr: {message.group}"
        case _:
            assert_never(message)


def _records(records: tuple[GroupRecord, ...]) -> str:
    formatted = "".join(
        f" [gaddr {record.group} {record.type.name.lower()}{_sources(record.sources) or ' { }'}]"
        for record in records
    )
    return f"{len(records)} group record(s){formatted}"


def _sources(sources: tuple[Address, ...]) -> str:
    return f" {{ {' '.join(map(str, sources))} }}" if sources else ""


def _arp(data: bytes) -> str:
    *_, operation, mac, source, _, target = _ARP.unpack_from(data)
    if operation == _ARP_REQUEST:
        return f"ARP, Request who-has {IPv4Address(target)} tell {IPv4Address(source)}, length {len(data)}"
    return f"ARP, Reply {IPv4Address(source)} is-at {mac.hex(':')}, length {len(data)}"
