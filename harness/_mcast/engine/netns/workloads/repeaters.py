"""Identify the hosts that send copies of other hosts' datagrams, and end a run in which the copies loop.

The copies are captured where they leave a host, so their addresses and the method of repeating do not matter.
"""

from collections import Counter
from functools import partial
from itertools import islice
from typing import NamedTuple

from _mcast.analysis.observations.model import Record, Repeated
from _mcast.analysis.observations.program_records import ProgramStarted
from _mcast.engine.common.guest import is_guest_kernel
from _mcast.errors import LoopError
from _mcast.net.sockets.bpf import forwarded_probes
from _mcast.net.sockets.packet import Frame, Tap
from _mcast.net.wire import ethernet, probe
from _mcast.plan.types.model import Action
from _mcast.text import join_names
from ..lab_part import LabContext, LabPart
from ..network.devices import Devices
from ..network.storm_guards import command_words, may_bridge_frames, may_redirect_frames, planned_words
from .traffic import sender_numbers

_STORM_COPIES = 100
"""The number of identical copies of one datagram from one interface that only a loop can explain."""
_MAX_COUNTERS = 1 << 16
_READ_AT_ONCE = 1024
_ROUTE_FIELDS = {4: (slice(8, 9), slice(16, 20)), 6: (slice(7, 8), slice(24, 40))}
"""The TTL and the destination address in the header of each IP version."""
_DESTINATION_PORT = slice(-6, -4)


class _Copy(NamedTuple):
    """A datagram that a host has sent. Its copies to different destinations are not a loop.

    ``route`` has the interface, the VLAN, and the destination with the TTL. A routing loop ends by itself.
    """

    host: str
    datagram: probe.Probe
    route: tuple[str, int, bytes]


class Repeaters(LabPart):
    """Watches the hosts on which the user's programs or commands can repeat the datagrams of a stream."""

    def __init__(self, lab: LabContext, devices: Devices) -> None:
        super().__init__(lab)
        self._devices = devices
        self._streams = {stream.number: stream.name for stream in lab.plan.streams}
        self._taps: dict[str, Tap] = {}
        self._recorded: set[tuple[int, str]] = set()
        self._copies: Counter[_Copy] = Counter()

    def start(self) -> None:
        """Watch the nodes that boot, and the hosts whose commands redirect frames."""
        for name in self._plan.booted_nodes:
            self.watch(name)
        for name in self._plan.linux_hosts:
            if may_redirect_frames(command_words(self._plan.host(name).commands)):
                self.watch(name)

    def follow(self, action: Action) -> None:
        """Watch the host of a step whose commands redirect frames."""
        if may_redirect_frames(command_words(action.commands)):
            self.watch(self._plan.host(action.target).owner)

    def emit(self, record: Record) -> None:
        """Emit a record, and watch the host of a program that has started."""
        self._emit(record)
        if isinstance(record, ProgramStarted):
            self.watch(record.host)

    def watch(self, name: str) -> None:
        """Watch a host from now on. Do nothing for a switch."""
        if not self._streams or name in self._taps or all(host.name != name for host in self._plan.hosts):
            return
        self._open(name)
        if is_guest_kernel() and len(self._plan.interfaces_of(name)) > 1 and not self._plan.has_storm:
            self._limit(name)

    def _open(self, name: str) -> None:
        numbers = sender_numbers(self._plan)
        own = [numbers[host.name] for host in self._plan.interfaces_of(name)]
        with self._devices.enter_host(name):
            tap = self._taps[name] = Tap(program=forwarded_probes(own), outgoing=True)
        tap.report_tags()
        self._loop.watch(tap.fileno(), partial(self._read, name))

    def _limit(self, name: str) -> None:
        """Bound a loop inside the kernel, which would stop virtual time before the lab reads the copies."""
        ends: list[tuple[str, str]] = []
        for host in self._plan.interfaces_of(name):
            if (switch := self._plan.switch(host.switch)).is_bond:
                ends += ((port.peer, port.peer_port) for port in switch.ports if port.name != host.port)
            else:
                ends.append((host.switch, host.port))
        for namespace, port in dict.fromkeys(self._devices.link_interface(*end) for end in ends):
            self._devices.guards.guard_repeater(name, namespace, port)

    def renew(self, name: str) -> None:
        """Follow a watched host into the new namespace in which it boots."""
        if name in self._taps:
            self._loop.unwatch_and_close(self._taps.pop(name))
            self._open(name)

    def close(self) -> None:
        """Stop watching all hosts."""
        for name in list(self._taps):
            self._loop.unwatch_and_close(self._taps.pop(name))

    def _read(self, name: str) -> None:
        """Count a host's copies. Raises LoopError if they are a storm."""
        looping = self._count(name)
        if looping is None or not self._ends_storms(name):
            return
        for other in self._taps:
            self._count(other)
        hosts = set()
        for copy, count in self._copies.items():
            if copy.datagram == looping and count > 1:
                hosts.add(copy.host)
        raise LoopError(
            f"a loop causes a packet storm: {name} has sent {_STORM_COPIES} copies of one datagram of "
            f"{self._streams[looping.stream]}, repeated by {join_names(sorted(hosts))}; "
            "fix: let only one host repeat the group between the same networks"
        )

    def _ends_storms(self, name: str) -> bool:
        """Return False if the scenario expects a storm, or if the host's spanning tree can still end it."""
        return not self._plan.has_storm and not may_bridge_frames(planned_words(self._plan, name))

    def _count(self, name: str) -> probe.Probe | None:
        """Count a host's captured copies, and stop at the first datagram that loops. Return that datagram."""
        for frame in islice(self._taps[name].frames(), _READ_AT_ONCE):
            copy = _identify(name, frame)
            if copy is None or copy.datagram.stream not in self._streams:
                continue
            if (copy.datagram.stream, name) not in self._recorded:
                self._recorded.add((copy.datagram.stream, name))
                self._emit(Repeated(at_s=self._clock.now(), stream=copy.datagram.stream, host=name))
            if len(self._copies) > _MAX_COUNTERS:  # forget the datagrams that were repeated only once
                self._copies = +Counter({key: count // 2 for key, count in self._copies.items()})
            self._copies[copy] += 1
            if self._copies[copy] == _STORM_COPIES:
                return copy.datagram
        return None


def _identify(host: str, frame: Frame) -> _Copy | None:
    packet = frame.data[ethernet.HEADER.size :]
    for offset in probe.PACKET_OFFSETS:
        if packet.startswith(probe.MAGIC, offset) and len(packet) >= offset + probe.MINIMUM_SIZE:
            fields = [packet[field] for field in _ROUTE_FIELDS.get(packet[0] >> 4, ())]
            fields.append(packet[:offset][_DESTINATION_PORT])
            route = (frame.port, frame.vlan, b"".join(fields))
            return _Copy(host, probe.parse(packet[offset:]), route)
    return None
