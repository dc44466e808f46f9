"""The test host's addresses, and random packets to, from and through that host."""

import struct
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import ip_address
from random import Random
from typing import Any

INTERFACES = ("eth0", "eth1", "vmbr0")
"""Interface N has the subnets 10.0.N.0/24 and fd00:N::/64, and the host has address 1 in each."""
HOST_MAC = "02:00:00:00:00:01"
PEER_MACS = ("02:00:00:00:00:0a", "02:00:00:00:00:0b")
OWN_ADDRESSES = {4: ("10.0.0.1", "10.0.1.1", "10.0.2.1"), 6: ("fd00::1", "fd00:1::1", "fd00:2::1")}
GROUPS = {4: "239.192.0.1", 6: "ff15::1"}
PEERS = {
    4: (
        "10.0.0.2",
        "10.0.0.77",
        "10.0.0.200",
        "10.0.1.2",
        "10.0.1.130",
        "10.0.2.9",
        "10.8.0.5",
        "192.0.2.10",
        "192.0.2.200",
        "198.51.100.7",
    ),
    6: ("fd00::2", "fd00::77", "fd00:1::2", "fd00:2::9", "2001:db8::10", "2001:db8:5::7"),
}
PORTS = (22, 53, 80, 111, 443, 1023, 1024, 2224, 3128, 5404, 5405, 5412, 6789, 6800, 7300, 8006, 49152, 60000)
ICMP_TYPES = {4: (0, 3, 8, 11, 13), 6: (1, 2, 128, 129, 135, 136)}
FIN, SYN, RST, PSH, ACK, URG = 1, 2, 4, 8, 16, 32
_PROTOCOLS = {"tcp": 6, "udp": 17, "igmp": 2, "gre": 47, "esp": 50, "vrrp": 112}
_ICMP = {4: 1, 6: 58}

Hints = Mapping[str, Sequence[Any]]
"""The values of a packet's fields that are likely to satisfy a match or to lie at its boundary."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Packet:
    """An IP packet. ``interface`` receives the packet, and is empty if the host sends it.

    If ``is_reply`` is true, the host has already tracked a packet in the opposite direction.
    """

    version: int
    interface: str
    mac: str
    source: str
    destination: str
    protocol: str
    source_port: int
    destination_port: int
    flags: int
    icmp_type: int
    ttl: int
    dscp: int
    size: int
    is_reply: bool

    def opposite(self) -> Packet:
        """Return the packet that this packet answers."""
        return replace(
            self,
            source=self.destination,
            destination=self.source,
            source_port=self.destination_port,
            destination_port=self.source_port,
            flags=ACK,
        )

    def encode(self, number: int) -> bytes:
        """Return the IP packet, with ``number`` as its identification or flow label."""
        payload = self._transport_header().ljust(self.size, b"\0")
        protocol = _ICMP[self.version] if self.protocol == "icmp" else _PROTOCOLS[self.protocol]
        addresses = ip_address(self.source).packed + ip_address(self.destination).packed
        if self.version == 6:
            start = struct.pack("!IHBB", 6 << 28 | self.dscp << 22 | number, len(payload), protocol, self.ttl)
            return start + addresses + payload
        start = struct.pack(
            "!BBHHHBB", 0x45, self.dscp << 2, 20 + len(payload), number, 0, self.ttl, protocol
        )
        checksum = -sum(struct.unpack("!9H", start + addresses)) % 0xFFFF
        return start + checksum.to_bytes(2) + addresses + payload

    def _transport_header(self) -> bytes:
        ports = struct.pack("!HH", self.source_port, self.destination_port)
        if self.protocol == "tcp":
            return ports + struct.pack("!IIBBH", 1, 1, 5 << 4, self.flags, 8192)
        if self.protocol == "udp":
            return ports + struct.pack("!HH", self.size, 1)
        return bytes([self.icmp_type])


def draw_packet(rng: Random, hook: str, hints: Hints) -> Packet:
    """Return a random packet for the hook "input", "forward" or "output" that follows most of the hints."""

    def pick(field: str, values: Sequence[Any]) -> Any:
        return rng.choice(hints[field] if hints.get(field) and rng.random() < 0.9 else values)

    def pick_address(field: str, values: Sequence[str]) -> str:
        address = pick(field, values)
        return address if ip_address(address).version == version else rng.choice(values)

    version = pick("version", (4, 4, 6))
    own, peers = OWN_ADDRESSES[version], PEERS[version]
    protocol = pick("protocol", ("tcp", "tcp", "tcp", "udp", "udp", "icmp", *_PROTOCOLS))
    return Packet(
        version=version,
        interface="" if hook == "output" else pick("interface", INTERFACES),
        mac=pick("mac", PEER_MACS),
        source=pick_address("source", own if hook == "output" else peers),
        destination=pick_address("destination", (*own, GROUPS[version]) if hook == "input" else peers),
        protocol=protocol,
        source_port=pick("source_port", (*PORTS, *rng.sample(range(32768, 61000), 20))),
        destination_port=pick("destination_port", PORTS),
        flags=pick("flags", (SYN, SYN, SYN, ACK, ACK | PSH, SYN | ACK, RST, FIN | ACK, 0, FIN | PSH | URG)),
        icmp_type=pick("icmp_type", ICMP_TYPES[version]),
        ttl=pick("ttl", (2, 64, 64, 255)),
        dscp=pick("dscp", (0, 0, 46)),
        size=pick("size", (32, 32, 600, 1400)),
        is_reply=protocol in {"tcp", "udp"} and pick("is_reply", (False, False, False, True)),
    )
