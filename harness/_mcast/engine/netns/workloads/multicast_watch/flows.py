"""Count the multicast datagrams of one host by flow."""

from collections.abc import Callable
from dataclasses import dataclass
from ipaddress import ip_address

from _mcast.analysis.observations.multicast import FlowSeen
from _mcast.engine.common.base import Emit
from _mcast.net.wire.datagrams import Datagram, DatagramAssembler
from _mcast.net.wire.ipv4 import PROTOCOL_IGMP
from _mcast.net.wire.ipv6 import PROTOCOL_ICMPV6
from _mcast.net.wire.pim import PROTOCOL_PIM

MAX_FLOWS = 4096
_CONTROL_PROTOCOLS = frozenset({PROTOCOL_IGMP, PROTOCOL_ICMPV6, PROTOCOL_PIM})
"""The protocols that are not counted."""
_GAP_FACTOR = 1.5
"""A gap ends a flow's record if it is this many times as long as the previous gap."""
_MIN_GAP_NS = 2e8
_MIN_GAP_GROWTH = 1.05
"""Each gap raises the minimum for the next, so that an irregular flow has a bounded number of records."""


@dataclass(slots=True, kw_only=True)
class _Flow:
    interface: str
    is_outgoing: bool
    last: Datagram
    last_ns: int
    count: int = 0
    """The number of datagrams since the flow's last record."""
    first_ns: int = 0
    max_size: int = 0
    max_size_ns: int = 0
    gap_ns: int = 0
    min_gap_ns: float = _MIN_GAP_NS


class FlowCounter:
    """Turns packets into ``FlowSeen`` records.

    ``name_interface`` looks up an interface index, and ``to_scenario`` converts the timestamp of a packet.
    """

    def __init__(
        self, host: str, name_interface: Callable[[int], str], to_scenario: Callable[[int], float], emit: Emit
    ) -> None:
        self.missed = 0
        self._host = host
        self._name_interface = name_interface
        self._to_scenario = to_scenario
        self._emit = emit
        self._assembler = DatagramAssembler()
        self._flows: dict[tuple[object, ...], _Flow] = {}

    def add(self, at_ns: int, index: int, is_outgoing: bool, packet: bytes) -> None:
        """Count a packet on the interface with the given index."""
        place = index, is_outgoing
        datagram = self._assembler.add(packet, place)
        if datagram is None or datagram.protocol in _CONTROL_PROTOCOLS:
            return
        key = place, datagram.source, datagram.destination, datagram.protocol, datagram.port, datagram.ttl
        if (flow := self._flows.get(key)) is None:
            if len(self._flows) >= MAX_FLOWS:
                self.missed += 1
                return
            flow = self._flows[key] = _Flow(
                interface=self._name_interface(index), is_outgoing=is_outgoing, last=datagram, last_ns=at_ns
            )
        at_ns = max(at_ns, flow.last_ns)
        gap_ns = at_ns - flow.last_ns
        if gap_ns > _GAP_FACTOR * flow.gap_ns and gap_ns > flow.min_gap_ns:
            flow.min_gap_ns *= _MIN_GAP_GROWTH
            self._record(flow)
        if not flow.count:
            flow.first_ns = at_ns
        if datagram.size >= flow.max_size:
            flow.max_size, flow.max_size_ns = datagram.size, at_ns
        flow.count += 1
        flow.last, flow.last_ns, flow.gap_ns = datagram, at_ns, gap_ns

    def flush(self) -> None:
        """Record the datagrams that are in no record yet."""
        for flow in self._flows.values():
            self._record(flow)

    def sources(self) -> set[tuple[str, bytes]]:
        """Return the interface and the source address of each flow that has arrived."""
        return {(flow.interface, flow.last.source) for flow in self._flows.values() if not flow.is_outgoing}

    def _record(self, flow: _Flow) -> None:
        if not flow.count:
            return
        self._emit(
            FlowSeen(
                at_s=self._to_scenario(flow.last_ns),
                host=self._host,
                outgoing=flow.is_outgoing,
                interface=flow.interface,
                source=str(ip_address(flow.last.source)),
                group=str(ip_address(flow.last.destination)),
                protocol=flow.last.protocol,
                port=flow.last.port,
                ttl=flow.last.ttl,
                source_port=flow.last.source_port,
                first_s=self._to_scenario(flow.first_ns),
                count=flow.count,
                size=flow.last.size,
                max_size=flow.max_size,
                max_size_s=self._to_scenario(flow.max_size_ns),
            )
        )
        flow.count = flow.max_size = 0
