"""Classic BPF programs (linux/filter.h) that filter a socket's traffic in the kernel.

The filters keep thousands of data frames per second away from a switch's control plane, and keep answers
meant for other clients away from a probe tool. A program returns the number of octets to accept, or 0 to drop
the frame. Offsets are relative to the first octet that the socket would return.
"""

from __future__ import annotations

import ctypes
import socket
import struct
from collections.abc import Iterable, Sequence

from ..protocols.firewall.packet import VRRP
from ..wire import ipv6, mld, probe
from ..wire.ethernet import ETHERTYPE_IPV4, ETHERTYPE_IPV6, ETHERTYPE_SLOW_PROTOCOLS, VLAN_ETHERTYPES
from ..wire.pim import PROTOCOL_PIM

MAX_FRAME = 65600
_HEADERS = 128
"""The snap length, in bytes, that captures a datagram's protocol headers and the probe header."""
_SO_ATTACH_FILTER = 26
_PACKET_TYPE = 0xFFFFF004
"""The offset that loads the direction of a frame (SKF_AD_OFF + SKF_AD_PKTTYPE)."""
_PACKET_OUTGOING = 4

Instruction = tuple[int, int, int, int]

# Opcodes from linux/filter.h: loads (absolute, or relative to register X), arithmetic, jumps and return. An
# instruction is (code, jump if true, jump if false, value), where a jump is the number of instructions to
# skip.
_LD_H, _LD_B, _LD_W, _LD_B_X = 0x28, 0x30, 0x20, 0x50
_AND, _LSH, _ADD, _TAX, _JEQ, _JSET, _RET = 0x54, 0x64, 0x04, 0x07, 0x15, 0x45, 0x06

_Line = str | tuple[int, int] | tuple[int, int, str, str]
"""One line of BPF assembly: a label, a (code, value) instruction, or a conditional jump.

A jump is (code, value, label if true, label if false). An empty label continues with the next instruction.
"""


def _assembled(lines: Sequence[_Line]) -> tuple[Instruction, ...]:
    """Assemble a BPF program by resolving its labels to jump offsets."""
    labels: dict[str, int] = {}
    code: list[tuple[int, int, str, str]] = []
    for line in lines:
        if isinstance(line, str):
            labels[line] = len(code)
        else:
            code.append((*line, "", "") if len(line) == 2 else line)

    def distance(number: int, label: str) -> int:
        return labels[label] - number - 1 if label else 0

    return tuple(
        (kind, distance(number, true), distance(number, false), value)
        for number, (kind, value, true, false) in enumerate(code)
    )


_CONTROL: tuple[_Line, ...] = (
    (_LD_H, 12),
    (_JEQ, ETHERTYPE_IPV6, "ipv6", ""),
    (_JEQ, ETHERTYPE_IPV4, "", "leave"),
    (_LD_B, 23),
    (_JEQ, socket.IPPROTO_IGMP, "take", ""),
    (_JEQ, PROTOCOL_PIM, "", "leave"),
    (_LD_W, 30),
    (_JEQ, 0xE000000D, "take", "leave"),
    "ipv6",
    (_LD_B, 20),
    (_JEQ, socket.IPPROTO_HOPOPTS, "options", ""),
    (_JEQ, socket.IPPROTO_ICMPV6, "", "no icmp"),
    (_LD_B, 54),
    (_JEQ, 0, "type", "type"),
    "no icmp",
    (_JEQ, PROTOCOL_PIM, "", "leave"),
    (_LD_H, 38),
    (_JEQ, 0xFF02, "", "leave"),
    (_LD_W, 50),
    (_JEQ, 0x0000000D, "take", "leave"),
    "options",
    (_LD_B, 54),
    (_JEQ, socket.IPPROTO_ICMPV6, "", "leave"),
    (_LD_B, 55),  # the header length is in units of eight octets, excluding the first eight
    (_LSH, 3),
    (_ADD, 14 + 40 + 8),
    (_TAX, 0),
    (_LD_B_X, 0),
    "type",
    *((_JEQ, kind, "take", "") for kind in mld.TYPES),
    "leave",
    (_RET, 0),
    "take",
    (_RET, MAX_FRAME),
)

CONTROL_FRAMES = _assembled(_CONTROL)
"""A BPF filter that accepts the Ethernet frames that a switch's control plane processes.

These are IGMP, MLD with or without hop-by-hop options, and PIM addressed to all PIM routers (224.0.0.13,
ff02::d).
"""

OUTGOING_CONTROL_FRAMES = _assembled(
    ((_LD_W, _PACKET_TYPE), (_JEQ, _PACKET_OUTGOING, "", "leave"), *_CONTROL)
)
"""A BPF filter that accepts those frames of ``CONTROL_FRAMES`` that the host itself sends."""

CONTROL_AND_OUTGOING_QUERIES = _assembled(
    (
        (_LD_W, _PACKET_TYPE),
        (_JEQ, _PACKET_OUTGOING, "", "control"),
        (_LD_W, 2),
        (_JEQ, 0x5E000001, "control", ""),
        (_JEQ, 0x00000001, "", "leave"),
        "control",
        *_CONTROL,
    )
)
"""Like ``CONTROL_FRAMES``, but an outgoing frame must be addressed to all hosts, as a general query is."""

OUTGOING_LACPDUS = _assembled(
    (
        (_LD_W, _PACKET_TYPE),
        (_JEQ, _PACKET_OUTGOING, "", "leave"),
        (_LD_H, 12),
        (_JEQ, ETHERTYPE_SLOW_PROTOCOLS, "", "leave"),
        (_RET, MAX_FRAME),
        "leave",
        (_RET, 0),
    )
)

CONTROL_AND_TAGGED = _assembled(
    ((_LD_H, 12), *((_JEQ, kind, "take", "") for kind in VLAN_ETHERTYPES), *_CONTROL)
)
"""A BPF filter that accepts the same frames as ``CONTROL_FRAMES``, plus all frames that still have a VLAN
tag.

A tag that the kernel has not stripped is usually an inner tag.
"""

DATA_TO_GROUPS = _assembled(
    (
        (_LD_H, 12),
        (_JEQ, ETHERTYPE_IPV6, "ipv6", ""),
        (_JEQ, ETHERTYPE_IPV4, "", "leave"),
        (_LD_B, 30),
        (_AND, 0xF0),
        (_JEQ, 0xE0, "", "leave"),
        (_LD_B, 23),
        (_JEQ, socket.IPPROTO_IGMP, "leave", ""),
        (_JEQ, PROTOCOL_PIM, "leave", "take"),
        "ipv6",
        (_LD_B, 38),
        (_JEQ, 0xFF, "", "leave"),
        (_LD_B, 20),
        (_JEQ, socket.IPPROTO_HOPOPTS, "leave", ""),
        (_JEQ, socket.IPPROTO_ICMPV6, "leave", ""),
        (_JEQ, PROTOCOL_PIM, "leave", "take"),
        "leave",
        (_RET, 0),
        "take",
        (_RET, _HEADERS),
    )
)
"""A BPF filter that captures the headers of untagged multicast data frames.

IGMP, PIM and ICMPv6 frames are excluded, so no frame passes both this filter and the control frame filter
``CONTROL_AND_TAGGED``.
"""

UDP_TO_GROUPS = _assembled(
    (
        (_LD_B, 9),
        (_JEQ, VRRP, "datagram", ""),
        (_JEQ, socket.IPPROTO_UDP, "", "leave"),
        "datagram",
        (_LD_W, 16),
        (_AND, 0xF0000000),
        (_JEQ, 0xE0000000, "", "leave"),
        (_LD_H, 6),
        (_AND, 0x1FFF),
        (_JEQ, 0, "take", "leave"),
        "leave",
        (_RET, 0),
        "take",
        (_RET, _HEADERS),
    )
)
"""A BPF filter that accepts IPv4 multicast UDP and VRRP packets that are unfragmented or a first fragment.

The filter expects packets without a link-layer header.
"""

UDP6_TO_GROUPS = _assembled(
    (
        (_LD_B, 24),
        (_JEQ, 0xFF, "", "leave"),
        (_LD_B, 6),
        (_JEQ, socket.IPPROTO_UDP, "take", ""),
        (_JEQ, VRRP, "take", ""),
        (_JEQ, ipv6.PROTOCOL_FRAGMENT, "", "leave"),
        (_LD_B, ipv6.HEADER.size),
        (_JEQ, VRRP, "fragment", ""),
        (_JEQ, socket.IPPROTO_UDP, "", "leave"),
        "fragment",
        (_LD_H, ipv6.HEADER.size + 2),
        (_JSET, 0xFFF8, "leave", "take"),
        "leave",
        (_RET, 0),
        "take",
        (_RET, _HEADERS),
    )
)
"""A BPF filter that accepts IPv6 multicast UDP and VRRP packets that are unfragmented or a first fragment.

The filter expects packets without a link-layer header.
"""


_UDP_HEADER = 8
_LOADS = ((4, _LD_W), (2, _LD_H), (1, _LD_B))


def prefix_filter(payload: bytes) -> tuple[Instruction, ...]:
    """Return a UDP socket filter that accepts datagrams whose payload starts with ``payload``.

    On a UDP socket, offsets are relative to the UDP header.
    """
    lines: list[_Line] = []
    at = 0
    while at < len(payload):
        size, load = next((size, load) for size, load in _LOADS if size <= len(payload) - at)
        wanted = int.from_bytes(payload[at : at + size], "big")
        lines += [(load, _UDP_HEADER + at), (_JEQ, wanted, "", "leave")]
        at += size
    return _assembled((*lines, (_RET, MAX_FRAME), "leave", (_RET, 0)))


def forwarded_probes(own_senders: Sequence[int]) -> tuple[Instruction, ...]:
    """Return a filter that captures the headers of outgoing Ethernet frames with other senders' probes."""
    lines: list[_Line] = [(_LD_W, _PACKET_TYPE), (_JEQ, _PACKET_OUTGOING, "", "leave")]
    for offset in probe.PACKET_OFFSETS:
        start, other = 14 + offset, f"not at {offset}"
        lines += [(_LD_W, start), (_JEQ, int.from_bytes(probe.MAGIC, "big"), "", other)]
        lines += [(_LD_H, start + probe.SENDER_OFFSET), (_JEQ, 0, "sender", "sender"), other]
    lines += ["leave", (_RET, 0), "sender"]
    for sender in own_senders:
        lines += [(_JEQ, sender, "", f"not {sender}"), (_RET, 0), f"not {sender}"]
    return _assembled((*lines, (_RET, _HEADERS)))


def without_truncation(program: Iterable[Instruction]) -> tuple[Instruction, ...]:
    """Return a copy of a program that accepts matching frames in full instead of truncating them."""
    return tuple(
        (code, 0, 0, MAX_FRAME) if code == _RET and value else (code, true, false, value)
        for code, true, false, value in program
    )


def install(sock: socket.socket, program: Iterable[Instruction]) -> None:
    """Attach a BPF filter to a socket. The filter applies only to frames that arrive afterwards."""
    code = b"".join(struct.pack("HBBI", *instruction) for instruction in program)
    buffer = ctypes.create_string_buffer(code)
    fprog = struct.pack("HxxxxxxP", len(code) // 8, ctypes.addressof(buffer))
    sock.setsockopt(socket.SOL_SOCKET, _SO_ATTACH_FILTER, fprog)


def attach(sock: socket.socket, program: Iterable[Instruction]) -> None:
    """Attach a filter program to a non-blocking socket and discard the frames already queued."""
    install(sock, program)
    while True:  # drain frames that arrived before the filter was attached
        try:
            sock.recv(1)
        except BlockingIOError:
            return
