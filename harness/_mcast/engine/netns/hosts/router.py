"""The querier of a multicast router, which runs a querier state machine on the host's interface.

A node can also have a querier, like a host that runs a PIM daemon. Such a daemon sends through the network
stack, so the node receives its own queries and responds like any other host. A router that can have firewall
rules also sends through its stack, so that the rules apply to its queries.
"""

import socket
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from _mcast.engine.common.host_queriers import QuerierRole
from _mcast.errors import LabError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Effect, Send
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.sockets.bpf import CONTROL_FRAMES
from _mcast.net.sockets.groups import sockaddr
from _mcast.net.sockets.loop import Alarm
from _mcast.net.sockets.packet import Tap
from _mcast.net.wire import ethernet, ipv4, ipv6
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import PeerKind, Plan, PlanHost
from ..lab_part import LabContext, LabPart
from ..linux.interfaces import interface_of
from ..linux.sockets import index_of, open_raw_sender
from ..recording.journal import LabJournal

WIRE_RESPONSE_S = {Dialect.IGMP: 0.1, Dialect.MLD: 0.02}
"""The smallest Max Response Time that a query can use, in real seconds, for each protocol.

IGMP encodes the time in tenths of a second (RFC 2236 section 2.2), and the value 0 denotes a version 1 query.
MLD encodes it in milliseconds (RFC 2710 section 3.4), but a host needs five kernel ticks at HZ=250 to
respond.
"""


def clamp_last_member_interval(config: QuerierConfig) -> QuerierConfig:
    """Raise the last member query interval to the smallest response time that a query can specify.

    A host's querier uses a fixed interval of 1 s, which can become too short in an accelerated lab. The user
    cannot configure this interval, so it is raised automatically. In contrast, an interval that is too short
    on a switch is rejected.
    """
    least_s = WIRE_RESPONSE_S[config.dialect]
    return replace(config, last_member_interval_s=max(config.last_member_interval_s, least_s))


def advertised_intervals(plan: Plan, speed: float) -> dict[Address, list[float]]:
    """Return the query intervals that each querier address advertises at normal speed, in the lab's time."""
    configs = [querier.config for host in plan.hosts for querier in host.querier.values()]
    behaviours = [switch.behaviour for switch in plan.switches]
    behaviours += (action.behaviour for action in plan.actions)
    for behaviour in behaviours:
        configs += (config.querier for config in behaviour.values() if config.querier)
    found: dict[Address, list[float]] = {}
    for config in configs:
        if config.supports_sources:
            found.setdefault(config.address, []).append(config.advertised_interval_s / speed)
    return found


class RouterQuerier(LabPart):
    """Drives one IGMP or MLD querier state machine. Must be created inside the router's namespace."""

    def __init__(
        self,
        lab: LabContext,
        router: PlanHost,
        role: QuerierRole,
        *,
        dialect: Dialect = Dialect.IGMP,
        may_have_rules: bool = False,
    ) -> None:
        super().__init__(lab)
        querier = router.querier.get(dialect)
        if querier is None:
            msg = f"{router.name} has no {dialect.name} querier"
            raise LabError(msg)
        self._dialect = dialect
        self._journal = LabJournal(router.name, lab.clock, lab.emit)
        self._interface = interface_of(router)
        self._role = role
        config = clamp_last_member_interval(querier.config.scaled(lab.clock.speed))
        self._machine = role.create(config, self._interface, lab.clock.speed)
        self._router = router
        self._alarm = Alarm(lab.loop, lambda due_s: self._carry_out(self._machine.tick(due_s)))
        # The stack would replace an unspecified source address.
        self._uses_stack = may_have_rules and not querier.config.address.is_unspecified
        self._may_be_blocked = router.has_linux_state or bool(router.firewall)
        """Whether the host's own commands or rules can prevent a query, in which case the attempt counts."""
        self.has_queried = False
        self.open()

    def use_exact_intervals(self, intervals_s: Mapping[Address, Sequence[float]]) -> None:
        """Make the querier adopt these query intervals instead of the whole seconds in the queries."""
        self._machine.exact_intervals_s = intervals_s

    def open(self) -> None:
        """Open the sockets in the current thread's namespace."""
        self._tap = Tap(self._interface, CONTROL_FRAMES)
        is_node = self._router.kind is PeerKind.NODE
        self._stack = None
        if is_node or self._uses_stack:
            self._stack = StackSender(self._dialect, index_of(self._router), loops_back=is_node)
        self._loop.watch(self._tap.fileno(), self._read)

    @property
    def is_settled(self) -> bool:
        """Whether the querier has finished starting up, by either sending a query or detecting another
        querier.

        A querier that listens for other queriers before its first query may never send a query.
        """
        return self.has_queried or self._machine.is_silent

    def start(self) -> None:
        """Start the querier."""
        self._clear_error()
        self._carry_out(self._machine.start(self._loop.now()))

    def link_up(self) -> None:
        """Notify the querier that its link has come up."""
        self._clear_error()
        self._carry_out(self._role.link_up(self._machine, self._loop.now()))

    def _clear_error(self) -> None:
        # If the interface has just been down, as during a boot, the pending error would fail the first query.
        self._tap.socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)

    def stop(self) -> None:
        """Stop the querier."""
        self._carry_out(self._machine.stop(self._loop.now()))

    def _read(self) -> None:
        for frame in self._tap.frames():
            self._carry_out(self._machine.tick(frame.at_s))
            self._carry_out(self._machine.receive(self._interface, frame.data, frame.at_s))

    def _carry_out(self, effects: Iterable[Effect]) -> None:
        for effect in effects:
            if isinstance(effect, Send):
                self.has_queried = self._send(effect) or self.has_queried or self._may_be_blocked
            else:
                self._role.record(self._journal, self._machine, effect, self._loop.now())
        self._alarm.set(self._machine.next_deadline())

    def _send(self, effect: Send) -> bool:
        if self._stack is None:
            return self._tap.send(effect.port, effect.frame)
        return self._stack.send(effect.frame)

    def close(self) -> None:
        """Close the sockets."""
        if self._stack is not None:
            self._stack.close()
        self._loop.unwatch_and_close(self._tap)


class StackSender:
    """Sends packets through a host's network stack, so that they pass the host's firewall."""

    def __init__(self, dialect: Dialect, index: int, *, loops_back: bool = True) -> None:
        self._dialect = dialect
        self._index = index
        self._socket = open_raw_sender(4 if dialect is Dialect.IGMP else 6, index, loops_back=loops_back)

    def send(self, frame: bytes) -> bool:
        """Send the IP packet contained in a frame. Return False if the stack rejects it."""
        packet = ethernet.decode(frame).payload
        try:
            self._socket.sendto(packet, sockaddr(self._destination(packet), 0, self._index))
        except OSError:
            return False
        return True

    def _destination(self, packet: bytes) -> Address:
        read = ipv4.decode if self._dialect is Dialect.IGMP else ipv6.decode
        return read(packet).destination

    def close(self) -> None:
        """Close the socket."""
        self._socket.close()
