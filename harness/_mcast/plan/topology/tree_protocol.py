"""Derive the port states of a spanning tree from the protocol and timers of its switches.

An STP port keeps the best BPDU that it has received until ``max_age`` has passed without a refresh, and
ignores inferior BPDUs until then (IEEE 802.1D-1998, 8.6.2). This causes the additional delay after an
indirect failure. An RSTP port accepts them immediately (IEEE 802.1D-2004, 17.6), and discards the last BPDU
of a silent link after three hello times.

BPDUs take no time to travel, and the root is assumed to have sent one just before each change. A real network
can therefore differ by about one hello time. All links have the same cost. This module uses no I/O or clock.
"""

import math
from collections import deque
from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from _mcast.config.tree_timers import port_delay_s
from _mcast.scenario.sections.switch_tree import SwitchTree, TreeMode, is_rapid_link

_RAPID_MAX_AGE_S = 6.0
"""Three times the hello time of 2 s."""


class PortId(NamedTuple):
    """A port. ``bridge`` is the rank of its switch in the root election, in which 0 wins."""

    bridge: int
    number: int


class _Vector(NamedTuple):
    """A spanning tree priority vector. The lesser of two vectors is the better one."""

    root: int
    cost: int
    sender: PortId


class _Bpdu(NamedTuple):
    """The information that a port has received. ``expires_s`` is infinite while a root refreshes it."""

    vector: _Vector
    expires_s: float


class TreeProtocol:
    """Tracks the port roles and forward delay timers of all switches. The tree starts out converged.

    ``bridges`` is ordered by rank, and ``links`` holds the links that are up. The ``edge_ports`` forward as
    soon as their link comes up.
    """

    def __init__(
        self,
        bridges: Sequence[SwitchTree],
        links: Iterable[tuple[PortId, PortId]],
        edge_ports: Collection[PortId] = (),
    ) -> None:
        self._bridges = bridges
        self._edge_ports = edge_ports
        self._peers: list[dict[PortId, PortId]] = [{} for _ in bridges]
        self._received: dict[PortId, _Bpdu] = {}
        """The information of each root port and alternate port. All other ports are designated."""
        self._root_ports: dict[int, PortId] = {}
        self._new_ports: set[PortId] = set()
        self._silent: set[PortId] = set()
        """The ports whose outgoing BPDUs are lost."""
        self._now_s = -math.inf
        self.forwards_at_s: dict[PortId, float] = {}
        """The time from which each root port and designated port forwards."""
        for link in links:
            self.set_link(link, up=True)
        self.advance(0.0)
        self.forwards_at_s = dict.fromkeys(self.forwards_at_s, -math.inf)

    def reconfigure(self, bridges: Sequence[SwitchTree], edge_ports: Collection[PortId]) -> None:
        """Replace the settings of the switches and the edge ports. Running timers are not changed."""
        self._bridges = bridges
        self._edge_ports = edge_ports

    def set_link(self, link: tuple[PortId, PortId], *, up: bool) -> None:
        """Bring a link up or down. The other ports react in the next call to ``advance``."""
        for port, peer in (link, link[::-1]):
            peers = self._peers[port.bridge]
            if up and port not in peers:
                peers[port] = peer
                self._new_ports.add(port)
            elif not up:
                peers.pop(port, None)
                self._received.pop(port, None)
                self.forwards_at_s.pop(port, None)
                self._select_roles(port.bridge)

    def set_silent(self, port: PortId, *, silent: bool) -> None:
        """Start or stop losing the BPDUs that a port sends. This takes effect in ``advance``."""
        if silent:
            self._silent.add(port)
        else:
            self._silent.discard(port)

    def is_disputed(self, port: PortId) -> bool:
        """Return whether RSTP blocks a designated port because its peer also claims to be designated."""
        peer = self._peers[port.bridge][port]
        is_unidirectional = port in self._silent and peer not in self._silent
        are_designated = port not in self._received and peer not in self._received
        are_rapid = self._is_rapid(port.bridge) and self._is_rapid(peer.bridge)
        return is_unidirectional and are_designated and are_rapid

    @property
    def next_timer_s(self) -> float:
        """The time at which the next timer expires, or infinity if the tree has converged."""
        timers_s = (*self.forwards_at_s.values(), *(bpdu.expires_s for bpdu in self._received.values()))
        return min((due_s for due_s in timers_s if due_s > self._now_s), default=math.inf)

    def root_of(self, bridge: int) -> int:
        """Return the switch that ``bridge`` regards as the root, and whose timers it therefore uses."""
        port = self._root_ports.get(bridge)
        return bridge if port is None else self._received[port].vector.root

    def receives_hellos(self, bridge: int) -> bool:
        """Return whether the BPDUs of a root keep arriving on the root port of ``bridge``."""
        port = self._root_ports.get(bridge)
        return port is not None and self._received[port].expires_s == math.inf

    def advance(self, now_s: float) -> None:
        """Discard the expired information, exchange BPDUs until nothing changes, and update the timers."""
        self._now_s = now_s
        for port in [port for port, bpdu in self._received.items() if bpdu.expires_s <= now_s]:
            self._received.pop(port, None)
            self._select_roles(port.bridge)
        before = None
        while before != self._received:
            before = dict(self._received)
            self._send_hellos()
        for peers in self._peers:
            for port, peer in peers.items():
                self._update_timer(port, peer)
        self._new_ports.clear()

    def _is_rapid(self, bridge: int) -> bool:
        return self._bridges[bridge].mode is TreeMode.RSTP

    def _update_timer(self, port: PortId, peer: PortId) -> None:
        is_root_port = self._root_ports.get(port.bridge) == port
        if (port in self._received and not is_root_port) or self.is_disputed(port):
            self.forwards_at_s.pop(port, None)
            return
        is_rapid = is_rapid_link(self._bridges[port.bridge], self._bridges[peer.bridge])
        delay_s = port_delay_s(self._bridges[self.root_of(port.bridge)].forward_delay, blocks=not is_rapid)
        is_edge = port in self._new_ports and port in self._edge_ports
        if is_edge or (is_root_port and self._is_rapid(port.bridge)):
            delay_s = 0.0
        due_s = round(self._now_s + delay_s, 9)
        self.forwards_at_s[port] = min(due_s, self.forwards_at_s.get(port, math.inf))

    def _send_hellos(self) -> None:
        """Let the roots and all RSTP switches send BPDUs. An STP switch only relays and answers them."""
        for port, bpdu in self._received.items():
            if bpdu.expires_s == math.inf:
                max_age_s = self._bridges[bpdu.vector.root].max_age
                if self._expires_rapidly(port):
                    max_age_s = _RAPID_MAX_AGE_S
                self._received[port] = bpdu._replace(expires_s=round(self._now_s + max_age_s, 9))
        senders: deque[PortId] = deque()
        for bridge, peers in enumerate(self._peers):
            if bridge not in self._root_ports or self._is_rapid(bridge):
                senders.extend(peers)
        while senders:
            port = senders.popleft()
            if port not in self._received and port not in self._silent:
                answers = self._receive(self._peers[port.bridge][port], self._bpdu_of(port))
                senders.extend(answer for answer in answers if answer not in senders)

    def _expires_rapidly(self, port: PortId) -> bool:
        """Return whether a port runs RSTP and receives no BPDUs from its peer."""
        return self._is_rapid(port.bridge) and self._peers[port.bridge][port] in self._silent

    def _bpdu_of(self, port: PortId) -> _Bpdu:
        root_port = self._root_ports.get(port.bridge)
        if root_port is None:
            return _Bpdu(_Vector(port.bridge, 0, port), math.inf)
        vector, expires_s = self._received[root_port]
        if self._expires_rapidly(root_port):  # the switch still sends its own BPDUs in every hello time
            expires_s = math.inf
        return _Bpdu(_Vector(vector.root, vector.cost + 1, port), expires_s)

    def _receive(self, port: PortId, bpdu: _Bpdu) -> Iterable[PortId]:
        """Process a BPDU, and return the ports on which the switch sends a BPDU in response."""
        stored = self._received.get(port)
        is_replaced = stored is not None and self._is_rapid(port.bridge)
        if not is_replaced and bpdu.vector > (stored or self._bpdu_of(port)).vector:
            return () if stored else (port,)
        if bpdu.vector.cost < len(self._bridges):
            self._received[port] = bpdu
        else:  # the information about a lost root has circulated in a loop
            self._received.pop(port, None)
        self._select_roles(port.bridge)
        return self._peers[port.bridge] if self._root_ports.get(port.bridge) == port else ()

    def _select_roles(self, bridge: int) -> None:
        offers = [
            (self._received[port].vector, port) for port in self._peers[bridge] if port in self._received
        ]
        self._root_ports.pop(bridge, None)
        if offers and min(offers)[0].root < bridge:
            self._root_ports[bridge] = min(offers)[1]
        for vector, port in offers:
            if port != self._root_ports.get(bridge) and self._bpdu_of(port).vector < vector:
                del self._received[port]
