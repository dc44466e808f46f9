"""The packets of kronosnet 1.x: data, pings and path MTU probes.

Unencrypted packets have kronosnet's layout. Nothing is ever encrypted. With a cipher or hash, a packet is
instead padded to the length that it would have on the wire, and two spare header bytes hold an identifier of
the algorithms and the length of the padding. The last two bytes of the padding identify the key.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass

from .malformed import Malformed

_VERSION = 1
_DATA, _PING, _PONG, _PROBE, _PROBE_REPLY = 0x00, 0x81, 0x82, 0x83, 0x84
_HEADER = struct.Struct("!BBHBB")  # version, type, sending node, algorithms, padding length
_DATA_FIELDS = struct.Struct("!HxxBBBx")  # sequence number, sent to all, fragment count, fragment number
_PING_FIELDS = struct.Struct("!Bd8xHB")  # link, timestamp, sequence number, timed
_PROBE_FIELDS = struct.Struct("!BH")  # link, size of the IP packet

DATA_HEADER = _HEADER.size + _DATA_FIELDS.size
LARGEST_HEADER = _HEADER.size + _PING_FIELDS.size
"""The length of a ping, which kronosnet reserves for headers in every packet."""

_CIPHERS = ("none", "aes128", "aes192", "aes256")
_HASH_LENGTHS = {"none": 0, "md5": 16, "sha1": 20, "sha256": 32, "sha384": 48, "sha512": 64}
_AES_BLOCK = 16
_SALT = 16
_KEY_BYTES = 2


@dataclass(frozen=True, slots=True, kw_only=True)
class Crypto:
    """The effect of a cipher and a hash on packet sizes. Nodes need equal identifiers to communicate."""

    identifier: int = 0
    block: int = 0
    overhead: int = 0
    """The length of the salt and the hash, in bytes."""

    @classmethod
    def named(cls, cipher: str, hash_name: str, key_number: int = 0) -> Crypto:
        """Create an instance from the values of corosync's ``crypto_cipher`` and ``crypto_hash``.

        ``key_number`` distinguishes keys. Raises ValueError for an unknown name.
        """
        number = _CIPHERS.index(cipher)
        algorithms = number << 4 | list(_HASH_LENGTHS).index(hash_name)
        return cls(
            identifier=key_number << 8 | algorithms if algorithms else 0,
            block=_AES_BLOCK if number else 0,
            overhead=(_SALT if number else 0) + _HASH_LENGTHS[hash_name],
        )

    def wire_length(self, length: int) -> int:
        """Return the UDP payload length of a packet that has ``length`` bytes before encryption."""
        padding = self.block - length % self.block if self.block else 0
        return length + padding + self.overhead

    def data_mtu(self, udp_payload: int) -> int:
        """Return the number of data bytes that kronosnet puts in a UDP payload of the given length."""
        room = udp_payload - self.overhead
        if self.block:
            room -= room % self.block + 1
        return room - LARGEST_HEADER


@dataclass(slots=True, kw_only=True)
class Data:
    """A message, or one of its ``fragments``, which are numbered from 1."""

    sender: int
    sequence: int
    to_all: bool
    payload: bytes
    fragments: int = 1
    fragment: int = 1


@dataclass(slots=True, kw_only=True)
class Ping:
    """A ping, or the pong that echoes its fields. Only timed pings belong to the regular heartbeat."""

    sender: int
    link: int
    sent_s: float
    sequence: int
    is_reply: bool = False
    is_timed: bool = True


@dataclass(slots=True, kw_only=True)
class Probe:
    """A path MTU probe in an IP packet of ``size`` bytes, or the short reply to it."""

    sender: int
    link: int
    size: int
    is_reply: bool = False


Packet = Data | Ping | Probe


class _Packed(bytes):
    """A serialised packet that also carries its parsed form, so in-process receivers can skip parsing."""

    parsed: tuple[Packet, int]


def pack(packet: Packet, crypto: Crypto, *, length: int = 0) -> bytes:
    """Serialise a packet. A ping or probe is padded to ``length`` bytes, not counting crypto overhead."""
    if isinstance(packet, Data):
        kind = _DATA
        body = _DATA_FIELDS.pack(packet.sequence, packet.to_all, packet.fragments, packet.fragment)
        body += packet.payload
    elif isinstance(packet, Ping):
        kind = _PONG if packet.is_reply else _PING
        body = _PING_FIELDS.pack(packet.link, packet.sent_s, packet.sequence, packet.is_timed)
    else:
        kind = _PROBE_REPLY if packet.is_reply else _PROBE
        body = _PROBE_FIELDS.pack(packet.link, packet.size)
    length = max(length, _HEADER.size + len(body))
    total = crypto.wire_length(length)
    key_number, algorithms = divmod(crypto.identifier, 256)
    header = _HEADER.pack(_VERSION, kind, packet.sender, algorithms, total - length)
    key = key_number.to_bytes(_KEY_BYTES, "big") if algorithms else b""
    packed = _Packed((header + body).ljust(total - len(key), b"\0") + key)
    packed.parsed = packet, crypto.identifier
    return packed


def parse(data: bytes) -> tuple[Packet, int]:
    """Parse a packet, and return it with the identifier of its sender's crypto settings.

    The caller must not modify the packet. Raises Malformed if the data is not a kronosnet packet.
    """
    if isinstance(data, _Packed):
        return data.parsed
    try:
        version, kind, sender, identifier, padding = _HEADER.unpack_from(data)
        if version != _VERSION:
            raise Malformed(f"unknown kronosnet version {version}")
        if identifier:
            identifier |= int.from_bytes(data[-_KEY_BYTES:], "big") << 8
        return _parse_body(kind, sender, data[_HEADER.size : max(0, len(data) - padding)]), identifier
    except struct.error:
        raise Malformed("truncated kronosnet packet") from None


def _parse_body(kind: int, sender: int, body: bytes) -> Packet:
    if kind == _DATA:
        sequence, to_all, fragments, fragment = _DATA_FIELDS.unpack_from(body)
        if fragments > 1 and not 1 <= fragment <= fragments:
            raise Malformed(f"kronosnet fragment {fragment} of {fragments}")
        return Data(
            sender=sender,
            sequence=sequence,
            to_all=bool(to_all),
            payload=body[_DATA_FIELDS.size :],
            fragments=fragments,
            fragment=fragment,
        )
    if kind in (_PING, _PONG):
        link, sent_s, sequence, timed = _PING_FIELDS.unpack_from(body)
        is_reply = kind == _PONG
        return Ping(
            sender=sender,
            link=link,
            sent_s=sent_s,
            sequence=sequence,
            is_reply=is_reply,
            is_timed=bool(timed),
        )
    if kind in (_PROBE, _PROBE_REPLY):
        link, size = _PROBE_FIELDS.unpack_from(body)
        return Probe(sender=sender, link=link, size=size, is_reply=kind == _PROBE_REPLY)
    raise Malformed(f"unknown kronosnet packet type {kind}")
