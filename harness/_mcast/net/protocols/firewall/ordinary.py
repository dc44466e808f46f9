"""The packets that working hosts send, as opposed to invalid or forged packets, and their descriptions."""

from __future__ import annotations

from functools import cached_property

from .conditions import Field
from .packet import ICMP, ICMPV6, IGMP, TCP, UDP, UNTRACKED_ICMPV6
from .packet_sets import Packets, describe_packet
from .packet_state import ACK, SYN
from .set_matching import OTHER_NAME, Matcher

_MULTICAST = {4: (0xE0 << 24, (0xF0 << 24) - 1), 6: (0xFF << 120, 2**128 - 1)}
_RESERVED = {4: ((0, 2**24 - 1), (0xE0 << 24, 2**32 - 1)), 6: ((0, 0), _MULTICAST[6])}
"""The addresses that no host uses as its source."""
_LOOPBACK = {4: (127 << 24, (128 << 24) - 1), 6: (1, 1)}
_FIN, _RST, _PSH = 0x01, 0x04, 0x08
_MIN_LENGTH = {4: 28, 6: 48}
_LABELS = ((Field.IN_INTERFACE, "on"), (Field.OUT_INTERFACE, "via"), (Field.STATE, "in state"))


class Traffic:
    """Classifies the packets of one IP version at one hook."""

    def __init__(self, matcher: Matcher, hook: str) -> None:
        self._matcher, self._sets, self._hook = matcher, matcher.sets, hook
        self._version = matcher.sets.version or 4

    @cached_property
    def possible(self) -> Packets:
        """The packets whose fields do not contradict each other."""
        groups = self._sets.where(Field.DESTINATION, [_MULTICAST[self._version]])
        is_group = self._matcher.where(Field.DESTINATION_KIND, "multicast")
        return self._sets.intersection(self._implies(groups, is_group), self._implies(is_group, groups))

    @cached_property
    def ordinary(self) -> Packets:
        """The packets of working connections and of neighbour discovery."""
        sets, where, version = self._sets, self._matcher.where, self._version
        icmp = where(Field.PROTOCOL, ICMP if version == 4 else ICMPV6)
        tcp, new = where(Field.PROTOCOL, TCP), where(Field.STATE, "new")
        discovery = sets.intersection(
            icmp, where(Field.MESSAGE_TYPE, *UNTRACKED_ICMPV6 if version == 6 else ())
        )
        states = sets.union(
            sets.difference(where(Field.STATE, "new", "established"), discovery),
            sets.difference(sets.intersection(where(Field.STATE, "related"), icmp), discovery),
            sets.intersection(where(Field.STATE, "untracked"), discovery),
        )
        later_flags = where(Field.TCP_FLAGS, ACK, ACK | SYN, ACK | _PSH, ACK | _FIN, ACK | _RST)
        is_looped = where(
            Field.OUT_INTERFACE if self._hook in ("output", "postrouting") else Field.IN_INTERFACE, "lo"
        )
        return sets.intersection(
            states,
            self._implies(sets.intersection(tcp, new), where(Field.TCP_FLAGS, SYN)),
            self._implies(sets.difference(tcp, new), later_flags),
            sets.union(
                where(Field.NEXT_HEADER, 0), sets.intersection(discovery, where(Field.NEXT_HEADER, 1))
            ),
            self._implies(sets.where(Field.SOURCE, [_LOOPBACK[version]]), is_looped),
            self._implies(sets.where(Field.DESTINATION, [_LOOPBACK[version]]), is_looped),
            sets.complement(sets.where(Field.SOURCE, _RESERVED[version])),
            where(Field.SOURCE_KIND, "unicast", "local"),
            self._destinations(),
            sets.complement(self.unicast_igmp),
            sets.where(Field.LENGTH, [(_MIN_LENGTH[version], 0xFFFF)]),
            sets.where(Field.HOPS, [(1, 255)]),
        )

    @cached_property
    def unicast_igmp(self) -> Packets:
        """The IGMP messages that are not addressed to a group. Queriers and members do not send them."""
        where = self._matcher.where
        return self._sets.difference(where(Field.PROTOCOL, IGMP), where(Field.DESTINATION_KIND, "multicast"))

    def _destinations(self) -> Packets:
        sets, where = self._sets, self._matcher.where
        unicast = ("local",) if self._hook == "input" else ("local", "unicast")
        kinds = {"host": unicast, "multicast": ("multicast",)}
        if self._version == 4:
            kinds["broadcast"] = ("broadcast",)
        parts = (
            sets.intersection(where(Field.LINK_TYPE, link_type), where(Field.DESTINATION_KIND, *names))
            for link_type, names in kinds.items()
        )
        return sets.union(*parts)

    def _implies(self, condition: Packets, consequence: Packets) -> Packets:
        return self._sets.union(self._sets.complement(condition), consequence)

    def describe(self, packets: Packets) -> str:
        """Describe one packet of a set, preferably an ordinary packet."""
        # Users recognise TCP, UDP and ICMP more easily than the lowest protocol number.
        where = self._matcher.where
        common = (
            where(Field.PROTOCOL, number) for number in (TCP, UDP, ICMP if self._version == 4 else ICMPV6)
        )
        example = self._sets.example(packets, self.possible, self.ordinary, *common)
        is_unlisted = Field.SOURCE in example and self._sets.intersection(packets, where(Field.SOURCE, 0))
        for key in (Field.SOURCE, Field.DESTINATION):
            # Such a range holds the addresses that no rule names.
            if key in example and example[key][0] <= _RESERVED[self._version][0][1] + 2:
                del example[key]
        text = describe_packet(example, self._version)
        if is_unlisted and Field.SOURCE not in example:
            text += " from unlisted sources"
        for key, label in _LABELS:
            name = self._matcher.names[key][example.get(key, (0,))[0]]
            if name not in {OTHER_NAME, "new"}:
                text += f" {label} {name.replace(OTHER_NAME, '*')}"
        if Field.DSCP in example:
            text += f" with DSCP {example[Field.DSCP][0]}"
        if example.get(Field.SOURCE_MAC, (0,))[0]:
            text += f" from MAC address {example[Field.SOURCE_MAC][0].to_bytes(6).hex(':')}"
        if Field.TCP_FLAGS in example and not self._sets.intersection(packets, self.ordinary):
            text += f" with TCP flags {example[Field.TCP_FLAGS][0]:#04x}"
        return text + {0: " (not IP)", 4: "", 6: " (IPv6)"}[self._sets.version]
