"""Record the IGMP and MLD queries that reach hosts covered by a ``queries`` expectation.

A packet socket captures the queries before the host's firewall, including any that the kernel would ignore. A
host's own queries are not captured.
"""

from functools import partial

from _mcast.net.protocols.dialect import read
from _mcast.net.sockets.bpf import CONTROL_FRAMES
from _mcast.net.sockets.packet import Tap
from _mcast.net.wire.ethernet import is_addressed_to
from _mcast.net.wire.membership import Query
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.model import PlanHost
from ..lab_part import LabContext, LabPart
from ..linux.interfaces import interface_of
from ..linux.namespaces import Enter
from ..recording.journal import LabJournal


class QuerySniffers(LabPart):
    """Captures queries on hosts between ``start`` and ``close``."""

    def __init__(self, lab: LabContext, enter_host: Enter, *, on_all_hosts: bool = False) -> None:
        """Prepare the hosts whose queries the plan expects, or all hosts if a test may ask for any."""
        super().__init__(lab)
        self._hosts = tuple(
            host for host in lab.plan.hosts if on_all_hosts or host.name in lab.plan.query_recording_hosts
        )
        self._enter_host = enter_host
        self._taps: dict[str, tuple[Tap, LabJournal]] = {}

    def start(self) -> None:
        """Open the sockets and start recording queries."""
        for host in self._hosts:
            self._open(host)

    def reopen(self, node: str) -> None:
        """Move the open sockets of a node to its new namespace."""
        for host in self._hosts:
            if host.owner == node and host.name in self._taps:
                self._close(host.name)
                self._open(host)

    def _open(self, host: PlanHost) -> None:
        with self._enter_host(host.name):
            tap = Tap(interface_of(host), CONTROL_FRAMES)
        journal = LabJournal(host.name, self._clock, self._emit)
        self._taps[host.name] = tap, journal
        self._loop.watch(tap.fileno(), partial(self._read_queries, host, tap, journal))

    def _read_queries(self, host: PlanHost, tap: Tap, journal: LabJournal) -> None:
        own = mac_bytes(host.mac)
        for frame in tap.frames():
            found = read(frame.data) if is_addressed_to(own, frame.data) else None
            if found is not None and isinstance(found[1].message, Query):
                journal.queried(found[0], found[1].message, found[1].source, frame.at_s)

    def report_drops(self) -> None:
        """Record how many frames the sockets have dropped since the last call."""
        for tap, journal in self._taps.values():
            journal.report_drops(tap)

    def close(self) -> None:
        """Close the sockets."""
        for name in tuple(self._taps):
            self._close(name)

    def _close(self, name: str) -> None:
        tap, _ = self._taps.pop(name)
        self._loop.unwatch_and_close(tap)
