"""Network partitions as plain data, which the backends and the explanations evaluate in the same way.

A partition drops packets on the switch port of each receiving host. It therefore works in any topology, and
does not depend on the state of a host.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property

from _mcast.net.protocols.firewall.conditions import Field, exactly
from _mcast.net.protocols.firewall.packet import ICMP, ICMPV6, IGMP, UDP, VRRP
from _mcast.net.wire import mld
from .filters import FilterRule

_PROTOCOLS = {
    "tcp": (6, 6),
    "udp": (UDP, UDP),
    "sctp": (132, 132),
    "icmp": (ICMP, ICMPV6),
    "vrrp": (VRRP, VRRP),
}
"""The number of each protocol in IPv4 and in IPv6."""
_IPV4, _IPV6 = exactly(Field.VERSION, 4), exactly(Field.VERSION, 6)
_MEMBERSHIP_MESSAGES = (
    FilterRule(conditions=(_IPV4, exactly(Field.PROTOCOL, IGMP)), drops=False),
    FilterRule(
        conditions=(_IPV6, exactly(Field.PROTOCOL, ICMPV6), exactly(Field.MESSAGE_TYPE, *sorted(mld.TYPES))),
        drops=False,
    ),
)


@dataclass(frozen=True, kw_only=True)
class Partition:
    """A partition between two or more sides, each of which lists nodes and routers.

    If ``one_way`` is true, only the packets from the first side to the second side are dropped. An empty
    ``protocol`` selects all frames, and a ``port`` of 0 selects all ports.
    """

    sides: tuple[tuple[str, ...], ...]
    one_way: bool = False
    protocol: str = ""
    port: int = 0
    stand_in_ports: tuple[int, ...] = ()
    """The UDP ports on which the built-in quorum device stands in for the selected TCP traffic.

    A partition of TCP drops these datagrams, and a partition of UDP passes them.
    """

    def senders_to(self, receiver: str) -> tuple[str, ...]:
        """Return the hosts whose packets do not reach a node or router."""
        if self.one_way:
            return self.sides[0] if receiver in self.sides[1] else ()
        others = [side for side in self.sides if receiver not in side]
        return sum(others, ()) if len(others) < len(self.sides) else ()

    def receivers_from(self, sender: str) -> tuple[str, ...]:
        """Return the hosts that the packets of a node or router do not reach."""
        if self.one_way:
            return self.sides[1] if sender in self.sides[0] else ()
        return self.senders_to(sender)

    @cached_property
    def rules(self) -> tuple[FilterRule, ...]:
        """The rules for the packets that cross the partition. IGMP and MLD always pass."""
        if not self.protocol:
            return (*_MEMBERSHIP_MESSAGES, FilterRule())
        stand_ins = _rules_for("udp", self.stand_in_ports, drops=self.protocol == "tcp")
        selected = _rules_for(self.protocol, (self.port,) if self.port else (), drops=True)
        return (*_MEMBERSHIP_MESSAGES, *(stand_ins if self.stand_in_ports else ()), *selected)

    def __str__(self) -> str:
        """Describe the partition, e.g. ``between n1 and [n2, n3] for TCP port 6379``."""
        *first, last = (side[0] if len(side) == 1 else f"[{', '.join(side)}]" for side in self.sides)
        text = f"from {first[0]} to {last}" if self.one_way else f"between {', '.join(first)} and {last}"
        if self.protocol:
            text += f" for {self.protocol.upper()}"
        return f"{text} port {self.port}" if self.port else text


def _rules_for(protocol: str, ports: tuple[int, ...], *, drops: bool) -> Iterator[FilterRule]:
    """Yield the rules that match a protocol's packets from or to the given ports, or to any port if empty."""
    for version, number in zip((_IPV4, _IPV6), _PROTOCOLS[protocol], strict=True):
        header = (version, exactly(Field.PROTOCOL, number))
        if not ports:
            yield FilterRule(conditions=header, drops=drops)
            continue
        for field in (Field.SOURCE_PORT, Field.DESTINATION_PORT):
            yield FilterRule(conditions=(*header, exactly(field, *ports)), drops=drops)
