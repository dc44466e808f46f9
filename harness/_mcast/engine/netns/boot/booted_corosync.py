"""Record the rings and the exits of a corosync that the systemd of a node runs.

The log comes from the journal. The quorum and the messages come from the same test application as on any
other node.
"""

from collections.abc import Iterator
from syslog import LOG_NOTICE

from _mcast.config.corosync_messages import LINK_CONFIGURED
from _mcast.engine.common.corosync_log import RingLogged, StartFailed
from _mcast.engine.common.daemon_messages import DaemonMessages
from _mcast.engine.common.probe_records import HostToolRecorder
from _mcast.engine.node_programs.corosync_node import identify_host
from _mcast.errors import LabError
from _mcast.net.protocols.probes.program import Event, ProbeExited
from _mcast.plan.workloads.corosync import PlanCorosync
from ..workloads.probe_output import ToolOutput
from .systemd_journal import JournalEntry, SystemEvent

_UNIT = "corosync.service"
_RING_SUBSYSTEM = "[TOTEM ]"


class CorosyncJournal:
    """Converts the journal of one boot to the events of a cluster node."""

    def __init__(self, cluster: PlanCorosync, recorder: HostToolRecorder) -> None:
        self._cluster = cluster
        self._host = recorder.host
        self._recorder = recorder
        self._output: ToolOutput | None = None
        """The parser for the running daemon."""
        self._messages = DaemonMessages()
        self._has_started = False
        self._logs_rings = False

    def feed(self, entry: JournalEntry, at_s: float) -> None:
        """Record the events of an entry that was logged at ``at_s``."""
        for event in self._events(entry):
            self._recorder(event, at_s)

    def adds_link(self, entry: JournalEntry) -> bool:
        """Return whether an entry reports a kronosnet link that the node's initial files lack."""
        found = LINK_CONFIGURED.search(entry.message)
        if found is None or entry.source != "corosync":
            return False
        return all(link.number != int(found["link"]) for link in self._cluster.knet.links)

    def check_log(self) -> None:
        """Raise LabError if corosync is running without logging its rings."""
        if self._has_started and not self._logs_rings:
            raise LabError(
                f"corosync on {self._host} does not log its rings to the journal; in its corosync.conf, "
                'set "to_syslog: yes" and remove "syslog_priority"'
            )

    def _events(self, entry: JournalEntry) -> Iterator[Event]:
        if entry.source == "corosync":
            if self._output is None:
                self._output = ToolOutput(self._cluster)
                node_id = self._cluster.installed_ids[self._host]
                yield from self._output.feed(identify_host(self._host, node_id))
            self._logs_rings |= _RING_SUBSYSTEM in entry.message and entry.priority >= LOG_NOTICE
            self._messages.feed(entry.message)
            yield from self._output.feed(entry.message)
        elif entry.unit == _UNIT:
            yield from self._follow_unit(entry)

    def _follow_unit(self, entry: JournalEntry) -> Iterator[Event]:
        if entry.event is SystemEvent.UNIT_STARTED:
            self._has_started = True
        elif entry.event is SystemEvent.PROCESS_EXITED and entry.status:
            if not self._has_started:
                yield StartFailed(message=self._messages.reason_of("corosync"))
            yield ProbeExited(status=entry.status)
        elif entry.event in {SystemEvent.UNIT_ENDED, SystemEvent.UNIT_FAILED}:
            if self._has_started:
                yield RingLogged(ring="", members=())
            self._output = None
            self._has_started = self._logs_rings = False
