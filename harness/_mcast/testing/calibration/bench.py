"""The hosts that a calibration impersonates on a switch's ports, and the probes that they send.

An experiment is a generator that queues frames on the bench and yields the time at which it wants to resume.
The driver sends the queued frames, passes received frames to the bench, and advances the bench's clock.
"""

import math
import struct
from collections import Counter
from collections.abc import Callable, Collection, Generator, Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network, IPv6Address
from itertools import count
from random import Random
from typing import Any

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Send
from _mcast.net.protocols.listening import frames
from _mcast.net.wire import ethernet, ipv4, ipv6, pim, probe
from _mcast.net.wire.checksum import checksum, pseudo_header
from _mcast.net.wire.membership import Address, ControlFrame, Message, Report

type Experiment[Result] = Generator[float, None, Result]

DEFAULT_NETWORK = IPv4Network("198.18.0.0/24")
"""The subnet of the source addresses, which is reserved for testing network devices (RFC 2544)."""
LEARNING_S = 0.5
"""The time that a switch may take to act on a message, unless it has been found to be slower."""

_ALL_HOSTS = IPv4Address("224.0.0.1")
_BROADCAST = b"\xff" * ethernet.MAC_LENGTH
_COPIES = 3
"""The number of copies of a message, so that frame loss does not hide a stimulus."""
_PROBES = 6
_PROBE_GAPS_S = (0.02, 0.05, 0.25)
"""The time between probes in each attempt. Later attempts are slower, in case of storm control."""
_TRANSIT_S = 0.1
_MIN_POLL_S = 0.2
_PAUSE_S = 0.25
_TOKEN_BYTES = 18
"""The length of the unique bytes in each probe. An IPv4 probe of this length needs no padding."""
_UDP = struct.Struct("!HHHH")
_UDP_PORTS = (49152, 9)
"""The source and destination ports differ, because the DoS filters of switches drop equal ports."""


class InconclusiveError(Exception):
    """Raised by an experiment whose control or precondition failed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Received:
    """An IGMP message that arrived on a port. ``is_foreign`` is false if the bench sent the message."""

    at_s: float
    port: str
    frame: ControlFrame
    is_foreign: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """The time after a stimulus at which forwarding changed. ``latest_s`` is infinite if it did not."""

    earliest_s: float
    latest_s: float = math.inf

    @property
    def happened(self) -> bool:
        """Whether forwarding changed before the experiment ended."""
        return self.latest_s < math.inf


class Bench:
    """Sends and receives the frames of experiments. ``macs`` maps each port to its source MAC address."""

    def __init__(
        self, macs: Mapping[str, bytes], rng: Random, network: IPv4Network = DEFAULT_NETWORK
    ) -> None:
        self.now = 0.0
        self.ports = tuple(macs)
        self.outbox: list[Send] = []
        self.messages: list[Received] = []
        self.saw_pim_router = False
        self.latency_s = 0.0
        """The longest time that the switch has needed to act on a report, or 0 if it acts at once."""
        self._macs = macs
        self._rng = rng
        self._network = network
        # Each run uses other groups, because the switch may still have the members of the previous run.
        self._run = rng.randrange(1, 250)
        self._groups = count(1)
        self._sequence = count()
        self._arrivals: dict[bytes, set[str]] = {}
        self._broadcasts_controls = False

    def receive(self, port: str, frame: bytes, at_s: float) -> None:
        """Process an untagged frame that arrived on a port."""
        # The token need not end the frame, because some network adapters append a trailer.
        token = frame[frame.rfind(probe.MAGIC) :][:_TOKEN_BYTES]
        if (arrivals := self._arrivals.get(token)) is not None:
            arrivals.add(port)
            return
        parsed = frames.read(frame)
        if parsed is None:
            return
        is_foreign = parsed.source_mac not in self._macs.values()
        if isinstance(parsed.content, pim.Hello):
            self.saw_pim_router |= is_foreign
        elif isinstance(parsed.content, ControlFrame) and parsed.dialect is Dialect.IGMP:
            self.messages.append(Received(at_s=at_s, port=port, frame=parsed.content, is_foreign=is_foreign))

    # --- scheduling -----------------------------------------------------------------------------------------

    def sleep(self, duration_s: float) -> Experiment[None]:
        """Wait for a duration."""
        yield self.now + duration_s

    def wait_for_switch(self) -> Experiment[None]:
        """Wait until the switch should have acted on the messages that were just sent."""
        return self.sleep(LEARNING_S + 1.5 * self.latency_s)

    def sleep_randomly(self, shortest_s: float, longest_s: float) -> Experiment[None]:
        """Wait for a random duration."""
        return self.sleep(self._rng.uniform(shortest_s, longest_s))

    def together(self, *experiments: Experiment[Any]) -> Experiment[None]:
        """Run experiments concurrently until all of them have finished."""
        due = dict.fromkeys(experiments, self.now)
        while due:
            yield min(due.values())
            for experiment, at_s in list(due.items()):
                if at_s <= self.now:
                    try:
                        due[experiment] = next(experiment)
                    except StopIteration:
                        del due[experiment]

    def repeating[Result](
        self, action: Callable[[], None], interval_s: float, experiment: Experiment[Result]
    ) -> Experiment[Result]:
        """Run an experiment, and call ``action`` before it starts and at every interval until it ends."""
        action_s = resume_s = self.now
        while True:
            if action_s <= self.now:
                action()
                action_s = self.now + interval_s
            if resume_s <= self.now:
                try:
                    resume_s = next(experiment)
                except StopIteration as stop:
                    result: Result = stop.value
                    return result
            yield min(action_s, resume_s)

    # --- stimuli --------------------------------------------------------------------------------------------

    def new_group(self, prefix: str = "239.77.0.0") -> Address:
        """Return a group in a /16 or /112 prefix whose MAC address no other experiment uses."""
        first = IPv6Address(prefix) if ":" in prefix else IPv4Address(prefix)
        return first + (self._run << 8) + next(self._groups)

    def address(self, port: str, dialect: Dialect = Dialect.IGMP) -> Address:
        """Return a port's source address. The IPv6 addresses are low enough to win a querier election."""
        number = self.ports.index(port) + 2
        return self._network[-number] if dialect is Dialect.IGMP else IPv6Address("fe80::") + number

    def frame(self, port: str, message: Message, dialect: Dialect = Dialect.IGMP, **header: Any) -> bytes:
        """Build the frame of a message. ``header`` overrides arguments of ``Dialect.frame``."""
        header.setdefault("source", self.address(port, dialect))
        return dialect.frame(message, source_mac=self._macs[port], **header)

    def send(self, port: str, frame: bytes, copies: int = _COPIES) -> None:
        """Queue copies of a frame."""
        self.outbox += [Send(port=port, frame=frame)] * copies

    def send_hello(self, port: str, hold_time_s: float) -> None:
        """Queue a PIM hello."""
        hello = pim.Hello(source=self.address(port), hold_time_s=hold_time_s)
        self.send(port, pim.hello_frame(hello, source_mac=self._macs[port]))

    def join(self, port: str, group: Address) -> None:
        """Join an IPv4 group in a way that every switch understands. The group cannot be left."""
        for version in (1, 2):
            self.send(port, self.frame(port, Report(version=version, group=group)), copies=2)

    # --- probes ---------------------------------------------------------------------------------------------

    def datagram(self, port: str, group: Address, token: bytes, source: Address | None = None) -> bytes:
        """Build a UDP datagram that no router forwards."""
        source = source or self.address(port, Dialect.of(group))
        length = _UDP.size + len(token)
        udp = _UDP.pack(*_UDP_PORTS, length, 0) + token
        if isinstance(source, IPv4Address) and isinstance(group, IPv4Address):
            ethertype = ethernet.ETHERTYPE_IPV4
            packet = ipv4.encode(
                ipv4.Ipv4Packet(
                    source=source, destination=group, protocol=frames.PROTOCOL_UDP, ttl=1, payload=udp
                )
            )
        else:
            assert isinstance(source, IPv6Address)
            assert isinstance(group, IPv6Address)
            total = checksum(pseudo_header(source, group, length, frames.PROTOCOL_UDP) + udp) or 0xFFFF
            udp = _UDP.pack(*_UDP_PORTS, length, total) + token
            ethertype = ethernet.ETHERTYPE_IPV6
            packet = ipv6.encode(
                ipv6.Ipv6Packet(
                    source=source, destination=group, protocol=frames.PROTOCOL_UDP, hop_limit=1, payload=udp
                )
            )
        return ethernet.HEADER.pack(ethernet.multicast_mac(group), self._macs[port], ethertype) + packet

    def reach(
        self, group: Address, ports: Collection[str], source: Address | None = None
    ) -> Experiment[frozenset[str]]:
        """Return the ports that receive a group when any of the other ports sends to it."""
        return self.reach_of(lambda port, token: self.datagram(port, group, token, source), ports)

    def reach_of(
        self, build: Callable[[str, bytes], bytes], ports: Collection[str], delay_s: float = 0.0
    ) -> Experiment[frozenset[str]]:
        """Return the ports that receive the frames that ``build`` creates from a sending port and a token.

        A port receives the frames if most of them arrive, and does not if none arrives. Each probe is
        followed by a control datagram, which must arrive. Raises InconclusiveError if repeated attempts give
        no clear answer, or if the answer depends on the sender. ``delay_s`` allows for slow forwarding.
        """
        paths = [(sender, receiver) for sender in ports for receiver in ports if sender != receiver]
        for gap_s in _PROBE_GAPS_S:
            probes, controls = [], []
            for _ in range(_PROBES):
                for port in ports:
                    probes.append((port, self._probe(port, build)))
                    controls.append((port, self._probe(port, self._control)))
                yield from self.sleep(gap_s)
            yield from self.sleep(_TRANSIT_S + delay_s)
            probed, controlled = self._count(probes), self._count(controls)
            reached = frozenset(receiver for sender, receiver in paths if probed[sender, receiver])
            broken = [path for path in paths if controlled[path] < _PROBES / 2]
            unclear = [path for path in paths if path[1] in reached and probed[path] < _PROBES / 2]
            if not broken and not unclear:
                return reached
            self._broadcasts_controls |= not controlled
        sender, receiver = (broken or unclear)[0]
        message = f"multicast passes inconsistently from {sender} to {receiver}"
        if broken:
            message = (
                f"control frames do not pass from {sender} to {receiver}; check the ports' state, storm "
                f"control and filters for UDP from {self._network} (see --subnet), and that all or none "
                "block unknown multicast"
            )
        raise InconclusiveError(message)

    def watch(
        self,
        group: Address,
        sender: str,
        expected: Mapping[str, bool],
        *,
        limit_s: float,
        resolution: float,
        since_s: float | None = None,
        proceed: Callable[[], bool] = lambda: True,
        is_paused: Callable[[], bool] = lambda: False,
    ) -> Experiment[Change]:
        """Poll a group until its delivery differs from ``expected``, which is true for receiving ports.

        Times count from ``since_s``, or from now. ``resolution`` is the polling interval as a fraction of the
        elapsed time. ``proceed`` is called after each poll that found no change, and can end the polling.
        After the first poll, polling is suspended while ``is_paused`` returns True.
        """
        since_s = self.now if since_s is None else since_s
        unchanged_s = 0.0
        while True:
            elapsed_s = self.now - since_s
            token = self._probe_group(sender, group)
            yield from self.sleep(_TRANSIT_S)
            latest_s = self.now - _TRANSIT_S - since_s  # later than elapsed_s if this host delayed the probe
            reached: Collection[str] = self._arrivals.pop(token)
            if any((port in reached) != receives for port, receives in expected.items()):
                reached = yield from self.reach(group, (sender, *expected))
            if any((port in reached) != receives for port, receives in expected.items()):
                return Change(earliest_s=unchanged_s, latest_s=latest_s)
            unchanged_s = elapsed_s
            if elapsed_s >= limit_s or not proceed():
                return Change(earliest_s=unchanged_s)
            # The jitter gives concurrent samples different polling times, which refines their minimum.
            interval_s = max(_MIN_POLL_S, elapsed_s * resolution * self._rng.uniform(0.8, 1))
            yield since_s + min(elapsed_s + interval_s, limit_s + _TRANSIT_S)
            while is_paused() and self.now < since_s + limit_s:
                yield (self.now // _PAUSE_S + 1) * _PAUSE_S  # all paused experiments resume together

    def _control(self, port: str, token: bytes) -> bytes:
        """Build a datagram to 224.0.0.1, which is a broadcast if the switch has blocked it on all ports."""
        frame = self.datagram(port, _ALL_HOSTS, token)
        return _BROADCAST + frame[ethernet.MAC_LENGTH :] if self._broadcasts_controls else frame

    def _probe_group(self, port: str, group: Address) -> bytes:
        return self._probe(port, lambda port, token: self.datagram(port, group, token))

    def _probe(self, port: str, build: Callable[[str, bytes], bytes]) -> bytes:
        buffer = bytearray(_TOKEN_BYTES)
        probe.pack_into(buffer, self._run, 0, next(self._sequence))
        token = bytes(buffer)
        self._arrivals[token] = set()
        self.send(port, build(port, token), copies=1)
        return token

    def _count(self, probes: list[tuple[str, bytes]]) -> Counter[tuple[str, str]]:
        """Count the probes that arrived, by sender and receiver."""
        counts = Counter[tuple[str, str]]()
        for sender, token in probes:
            counts.update((sender, receiver) for receiver in self._arrivals.pop(token))
        return counts
