"""The state of one packet on its way through a firewall, and the facts about the host that rules can test."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field
from functools import cached_property
from ipaddress import ip_network
from typing import TYPE_CHECKING

from .conditions import AnyOf, Condition, Field, MatchKind, UnknownMatch, simple_conditions
from .packet import TCP, ConntrackState, Direction, OwnAddress, Packet, address_type, link_type

if TYPE_CHECKING:
    from .rules import Chain

SYN, ACK = 0x02, 0x10
_FRAGMENT_HEADER = 44
_FIRST_BYTES_OF_IPV6 = 0x6000
_TRANSPORT_FIELDS = (
    Field.SOURCE_PORT,
    Field.DESTINATION_PORT,
    Field.SOURCE_PORT_BYTES,
    Field.DESTINATION_PORT_BYTES,
    Field.TCP_FLAGS,
    Field.MESSAGE_TYPE,
    Field.MESSAGE_CODE,
)


def _tcp_flags(packet: Packet) -> int:
    return SYN if packet.tracked_state is ConntrackState.NEW else ACK


class PacketState:
    """The current field values of a packet as it traverses the netfilter hooks.

    Fields that the packet does not have are None.
    """

    def __init__(self, direction: Direction, packet: Packet, own: Sequence[OwnAddress]) -> None:
        incoming = direction is Direction.IN
        self.fragments = packet.fragments
        self._packet = packet
        self.tracked = True
        self.uncertain: frozenset[Field] = frozenset()
        """The fields that a rule may have changed to an unknown value."""
        self.values: dict[Field, int | str | None] = {
            Field.VERSION: packet.version,
            Field.PROTOCOL: packet.protocol,
            Field.NEXT_HEADER: 0 if packet.hop_by_hop else packet.protocol,
            Field.SOURCE: int(packet.source),
            Field.DESTINATION: int(packet.destination),
            Field.SOURCE_PORT: packet.source_port,
            Field.DESTINATION_PORT: packet.destination_port,
            Field.SOURCE_PORT_BYTES: packet.source_port,
            Field.DESTINATION_PORT_BYTES: packet.destination_port,
            Field.TCP_FLAGS: _tcp_flags(packet) if packet.protocol == TCP else None,
            Field.MESSAGE_TYPE: packet.message_type,
            Field.MESSAGE_CODE: None if packet.message_type is None else packet.message_code,
            Field.HOPS: packet.hops,
            Field.LENGTH: packet.size,
            Field.MARK: 0,
            Field.LINK_TYPE: link_type(packet, direction, own).value,
            Field.SOURCE_KIND: address_type(packet.source, own).value,
            Field.DESTINATION_KIND: address_type(packet.destination, own).value,
            Field.IN_INTERFACE: packet.interface if incoming else "",
            Field.OUT_INTERFACE: "" if incoming else packet.interface,
        }

    def fragment(self, number: int) -> PacketState:
        """Return the state of one IP fragment of the packet.

        Each fragment has its own size, and only the first fragment has ports. In later fragments, nft on an
        older kernel reads the IPv4 payload, which is zero in simulated datagrams, or the first bytes of the
        IPv6 header, whose flow label is assumed to be 0.
        """
        piece = copy(self)
        piece.values = self.values | {Field.LENGTH: self.fragments[number]}
        if self.values[Field.VERSION] == 6:
            piece.values[Field.NEXT_HEADER] = _FRAGMENT_HEADER
        if number:
            piece.values |= dict.fromkeys(_TRANSPORT_FIELDS)
        if number and self._packet.on_older_kernel:
            first_bytes = 0 if self.values[Field.VERSION] == 4 else _FIRST_BYTES_OF_IPV6
            piece.values[Field.SOURCE_PORT_BYTES] = first_bytes
            piece.values[Field.DESTINATION_PORT_BYTES] = 0
        return piece

    def reassemble(self, piece: PacketState) -> None:
        """Reassemble the packet, keeping the changes that rules made to the first fragment."""
        self.tracked, self.uncertain = piece.tracked, piece.uncertain
        self.values[Field.MARK] = piece.values[Field.MARK]

    def enter(self, base: Chain) -> None:
        """Update the conntrack fields on entering a base chain."""
        state = ConntrackState.INVALID if base.precedes_conntrack else self._packet.tracked_state
        self.values[Field.STATE] = state.value if self.tracked else ConntrackState.UNTRACKED.value
        known = self.tracked and state is not ConntrackState.INVALID and state is not ConntrackState.UNTRACKED
        self.values[Field.TRANSLATED] = "" if known else None

    def matches(self, condition: Condition) -> bool:
        """Return whether the packet matches a condition."""
        if isinstance(condition, AnyOf):
            met = any(
                all(member.holds(self.values[member.field]) for member in some) for some in condition.options
            )
            return met is not condition.negated
        return condition.holds(self.values[condition.field])

    def matches_all(self, conditions: Sequence[Condition]) -> bool | None:
        """Return whether the packet matches all conditions, or None if that depends on an uncertain field."""
        met: bool | None = True
        for condition in conditions:
            if self.uncertain and any(
                part.field in self.uncertain for part in simple_conditions([condition])
            ):
                met = None
            elif not self.matches(condition):
                return False
        return met

    def set_mark(self, value: int, bits: int) -> None:
        """Clear ``bits`` in the packet mark, then XOR the mark with ``value``."""
        old = self.values[Field.MARK]
        assert isinstance(old, int)
        self.values[Field.MARK] = old & ~bits ^ value

    def disable_tracking(self) -> None:
        """Exempt the packet from connection tracking."""
        self.tracked = False
        self.values[Field.STATE] = ConntrackState.UNTRACKED.value
        self.values[Field.TRANSLATED] = None


class IpSet:
    """An IP set. Its entries are in ``ipset save`` format and are parsed on first use."""

    def __init__(self, entries: Sequence[str]) -> None:
        self._entries = entries

    @cached_property
    def _networks(self) -> dict[tuple[int, int, int], bool] | None:
        found: dict[tuple[int, int, int], bool] = {}
        for entry in self._entries:
            try:
                network = ip_network(entry.partition(" ")[0], strict=False)
            except ValueError:
                return None
            host_bits = network.max_prefixlen - network.prefixlen
            found[network.version, host_bits, int(network.network_address) >> host_bits] = (
                "nomatch" not in entry
            )
        return found

    def contains(self, version: int, address: int) -> bool | None:
        """Return whether the set contains an address, or None if the set does not store addresses.

        The most specific entry takes precedence, and may be an exception (``nomatch``).
        """
        if (networks := self._networks) is None:
            return None
        keys = ((version, bits, address >> bits) for bits in range(33 if version == 4 else 129))
        return next((networks[key] for key in keys if key in networks), False)


@dataclass(frozen=True, slots=True, kw_only=True)
class FlowContext:
    """The host addresses, IP sets and options that are needed to evaluate firewall rules for a packet.

    ``sets`` maps the name of each IP set to its contents. If ``is_bridged`` is true, the packet's interface
    is a bridge that forwards the packet. ``is_worst_case`` specifies whether every rate limit is exceeded and
    every random match has the unfavourable result. If it is None, both results are possible. ``routed_to`` is
    the outgoing interface of a packet that the host routes.
    """

    own: tuple[OwnAddress, ...] = ()
    sets: Mapping[str, IpSet] = field(default_factory=dict)
    is_bridged: bool = False
    is_worst_case: bool | None = None
    routed_to: str = ""

    def result(self, match: UnknownMatch, state: PacketState) -> bool | None:
        """Return the result of an unknown match for a packet, or None if the context does not show it."""
        if match.kind is MatchKind.ADDRESS_SET and match.subject in self.sets and match.field is not None:
            version, address = state.values[Field.VERSION], state.values[match.field]
            assert isinstance(version, int)
            assert isinstance(address, int)
            is_member = self.sets[match.subject].contains(version, address)
            return None if is_member is None else is_member is not match.negated
        if match.kind is MatchKind.BRIDGE_PORT and self.is_bridged:
            # A rule for a named port belongs to a guest.
            return bool(match.subject) is match.negated
        return match.assumed
