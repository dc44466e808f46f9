"""An index of a run's records for evaluation: transmissions, deliveries and memberships over time.

The index is built in one pass over the records. Deliveries are stored as one byte per datagram for each
sender and receiver, so that they can be counted with ``bytes.count``. This module has no side effects and
does not depend on expectations.
"""

from collections.abc import Iterable, Mapping
from copy import copy, deepcopy
from dataclasses import replace
from functools import cached_property

from _mcast.plan.neighbours import resolved_in_earlier_release
from _mcast.plan.types.model import Cast, Plan, PlanStream
from _mcast.plan.workloads.probe_replies import all_reply_streams, unicast_stream_number
from _mcast.plan.workloads.send_times import SendTimes
from _mcast.plan.workloads.transit import real_time_resolution_s, virtual_time_resolution_s
lazy from _mcast.plan.types.resets import PowerChange, with_resets
from .boots import BootError, BootRecord
from .cluster_log import ClusterLog, continue_numbers
from .connection_log import ConnectionLog
from .flows import Flow
from .host_checks import ConnectionsProbed, HostChecked, NeighbourFault
from .membership import MembershipLog
from .model import (
    VIRTUAL_TIME_BUFFER_S,
    Arrived,
    Ended,
    HostDisturbance,
    IdleBulkFlow,
    Igmp,
    Membership,
    Mode,
    NodeBooted,
    NodeReset,
    Phase,
    PimSeen,
    PortState,
    Queried,
    QueueLoad,
    ReassemblyState,
    Record,
    Remark,
    Repeated,
    Sent,
    Started,
    StepExecuted,
    TableUpdate,
    ToolCrashed,
    ToolEnded,
    ToolRecord,
    UserspaceRouting,
)
from .multicast import MulticastLog, MulticastRecord
from .probe_log import ToolLog
from .program_log import ProgramLog
from .program_records import ProgramRecord
from .schedule import due, first_due, near
from .spans import Periods, Spans, normalise
from .switch_log import SwitchLog

GUARD_REAL_S = 0.001
"""The real time, in seconds, that a frame needs to cross the lab.

The order of two events that are closer together than this is undefined.
"""
REPORTED_EVERY_REAL_S = 0.2
"""The maximum real time, in seconds, before a lab reports the arrival or loss of a datagram.

The value is twice the lab's reporting interval.
"""
_ROUNDING_S = 1e-6


class History:
    """An index of all observations of a run.

    ``guard_s`` is the safety margin ``GUARD_REAL_S``, converted from real time to scenario time. The
    timeline of ``plan`` includes the resets that occurred in the run.
    """

    def __init__(self, records: Iterable[Record], plan: Plan) -> None:
        self.plan = plan
        self.guard_s = GUARD_REAL_S * plan.speed
        self.started: Started | None = None
        self.ended: Ended | None = None
        self.queries: dict[str, list[Queried]] = {}
        """The recorded IGMP and MLD queries, keyed by the name of the receiving host."""
        self.programs = ProgramLog()
        self.multicast: dict[str, MulticastLog] = {}
        """The flows and sockets of each host that has run user programs."""
        self.observed_stream: int | None = None
        """The number of the stream that ``with_datagram`` has added."""
        self.connections = ConnectionLog()
        self.port_states: list[PortState] = []
        self.queue_loads: list[QueueLoad] = []
        self.repeaters: dict[int, list[str]] = {}
        """The hosts that have sent copies of other hosts' datagrams, keyed by stream number."""
        self.reassembly: dict[tuple[str, int], list[ReassemblyState]] = {}
        """The changes of each reassembly memory, keyed by host and IP version."""
        self.boot_errors: list[BootError] = []
        self.userspace_routers: list[str] = []
        self.idle_bulk_flows: list[IdleBulkFlow] = []
        self.pim_hellos: list[PimSeen] = []
        self.host_checks: dict[tuple[int | str, str, str, str], HostChecked] = {}
        """The diagnoses of host state, keyed like ``Passage.key``."""
        streams = (*plan.streams, *all_reply_streams(plan))
        self._streams = {stream.number: stream for stream in streams}
        self._flows = {
            (stream.number, sender): Flow(count=first_due(stream, min(stream.stop_s, plan.duration_s)))
            for stream in streams
            for sender in stream.senders
        }
        self._asking_groups = frozenset(tool.number for tool in plan.tools if tool.asks_group)
        self._read(records)
        self._contested = {number: self._near_steps(stream) for number, stream in self._streams.items()}

    def _read(self, records: Iterable[Record]) -> None:  # noqa: C901, PLR0912, PLR0915  one case per type of record
        sent: dict[tuple[int, str], list[Sent]] = {}
        members: list[Membership] = []
        switch_events: list[TableUpdate | Mode | Igmp] = []
        steps: list[StepExecuted] = []
        impairments: list[HostDisturbance] = []
        tools: list[ToolRecord] = []
        power: list[NodeReset | NodeBooted] = []
        last_s = 0.0
        for record in records:
            match record:
                case Arrived():
                    self._arrived(record)
                case Sent():
                    sent.setdefault((record.stream, record.sender), []).append(record)
                case Repeated():
                    self.repeaters.setdefault(record.stream, []).append(record.host)
                case Queried():
                    self.queries.setdefault(record.host, []).append(record)
                case TableUpdate() | Mode() | Igmp():
                    switch_events.append(record)
                case PimSeen():
                    self.pim_hellos.append(record)
                case Membership():
                    members.append(record)
                case StepExecuted():
                    steps.append(record)
                case HostDisturbance():
                    impairments.append(record)
                case Started():
                    self.started = record
                case Ended():
                    self.ended = record
                case ProgramRecord():
                    self.programs.add(record)
                case MulticastRecord():
                    self.multicast.setdefault(record.host, MulticastLog(record.host)).add(record)
                    continue  # these records must not change the period that the verdicts cover
                case NodeReset() | NodeBooted():
                    power.append(record)
                case PortState():
                    self.port_states.append(record)
                case QueueLoad():
                    self.queue_loads.append(record)
                case IdleBulkFlow():
                    self.idle_bulk_flows.append(record)
                case ReassemblyState():
                    self.reassembly.setdefault((record.host, record.version), []).append(record)
                case ConnectionsProbed() | NeighbourFault():
                    self.connections.add(record)
                case UserspaceRouting():
                    self.userspace_routers.append(record.host)
                case HostChecked():
                    flow = record.channel or record.stream
                    self.host_checks[flow, record.sender, record.incoming, record.outgoing] = record
                case BootError():
                    self.boot_errors.append(record)
                case Phase() | Remark() | BootRecord():
                    continue
                case _:
                    tools.append(record)
            if not isinstance(record, Started) and record.at_s > last_s:
                last_s = record.at_s
        self.last_at_s = last_s
        """The latest timestamp in the records."""
        self._take_power(power)
        self._take_sent(sent)
        self.steps = tuple(steps)
        self.tools = ToolLog(continue_numbers(tools, self.plan))
        self.clusters = ClusterLog(tools, self.plan)
        if not self.is_from_earlier_release:
            for tool in self.plan.tools:
                self.clusters.require_quorum_reports(tool.number)
        self.tool_exits = tuple(record for record in tools if isinstance(record, ToolEnded | ToolCrashed))
        self._take_tools()
        self.impairments = tuple(impairments)
        self._joins = members
        self.members = MembershipLog(self.plan, self._streams.values(), members, self.guard_s)
        self.switches = SwitchLog(self.plan, switch_events)

    def _take_power(self, records: list[NodeReset | NodeBooted]) -> None:
        """Add the resets and the following boots to the plan's timeline."""
        self.resets = tuple(record for record in records if isinstance(record, NodeReset))
        if records:
            changes = (
                PowerChange(at_s=record.at_s, node=record.host, on=isinstance(record, NodeBooted))
                for record in records
            )
            self.plan = with_resets(self.plan, changes)

    def _arrived(self, record: Arrived) -> None:
        flow = self._flows.get((record.stream, record.sender))
        if flow is not None and 0 <= record.sequence < record.sequence + record.count <= flow.count:
            flow.add(record)

    def _take_sent(self, sent: dict[tuple[int, str], list[Sent]]) -> None:
        for key, records in sent.items():
            flow = self._flows.get(key)
            if flow is None:
                continue
            # If a host's own rules or routes reject a datagram, the datagram counts as sent and lost.
            owner = self.plan.host(key[1]).owner
            is_loss = owner in self.plan.linux_hosts or self.plan.has_interface_steps(owner)
            flow.sent = normalise(
                (record.first, record.first + record.count)
                for record in records
                if is_loss or not record.error
            )
            flow.refused = tuple(
                (record.first, record.first + record.count, record.error)
                for record in records
                if record.error
            )

    def _take_tools(self) -> None:
        """Add the probe tools' requests and replies to the index of sent and delivered datagrams.

        The replies of each probe tool are treated as a stream.
        """
        sent: dict[tuple[int, str], list[tuple[int, int]]] = {}
        for (tool, host, peer), numbers in self.tools.all_requests():
            spans = [(first - 1, end - 1) for first, end in numbers]
            to_group = (tool, host if tool in self._asking_groups else peer)
            for key in (to_group, (unicast_stream_number(tool), peer), (unicast_stream_number(tool), host)):
                sent.setdefault(key, []).extend(spans)
        for key, spans in sent.items():
            if (flow := self._flows.get(key)) is not None:
                flow.sent = normalise((first, min(end, flow.count)) for first, end in spans)
        for (tool, host, cast, peer), replies in self.tools.all_replies():
            number = unicast_stream_number(tool) if cast == Cast.UNICAST.value else tool
            flow = self._flows.get((number, peer))
            if flow is not None:
                row = flow.heard.setdefault(host, bytearray(flow.count))
                for first, end in replies.answers:
                    row[first - 1 : end - 1] = b"\1" * (min(end - 1, flow.count) - (first - 1))

    def _near_steps(self, stream: PlanStream) -> Spans:
        spans = (
            near(stream, step.at_s - self.guard_s, step.at_s + step.late_s + self.guard_s)
            for step in self.steps
        )
        return normalise(span for found in spans for span in found)

    def answers(self, tool: int, cast: Cast) -> PlanStream | None:
        """Return the stream that represents a probe tool's multicast or unicast replies.

        Return None if the tool has no such stream.
        """
        return self._streams.get(tool if cast is Cast.MULTICAST else unicast_stream_number(tool))

    def flow(self, stream: int, sender: str) -> Flow:
        """Return the delivery results for a sender.

        Raises KeyError if the stream or sender is not in the plan.
        """
        return self._flows[stream, sender]

    @property
    def unused_stream_number(self) -> int:
        """A number that no stream or probe tool of the plan has."""
        return max((0, *self._streams, *(tool.number for tool in self.plan.tools))) + 1

    def with_datagram(
        self, plan: Plan, stream: PlanStream, joins: Iterable[Membership], *, has_arrived: bool
    ) -> History:
        """Return a copy for ``plan`` and another stream, which has sent one datagram to its watchers."""
        other = copy(self)
        other.observed_stream = stream.number
        vars(other).pop("send_times", None)  # the cached value belongs to the original plan
        other.plan = replace(
            plan, streams=(*plan.streams, stream), duration_s=max(plan.duration_s, stream.stop_s)
        )
        flow = Flow(
            count=1, sent=((0, 1),), heard={host: bytearray([has_arrived]) for host in stream.watchers}
        )
        other._streams = self._streams | {stream.number: stream}
        other._flows = self._flows | {(stream.number, stream.senders[0]): flow}
        other._contested = self._contested | {stream.number: ()}
        other.members = MembershipLog(
            other.plan, other._streams.values(), (*self._joins, *joins), self.guard_s
        )
        return other

    def with_outages(self, streams: Iterable[int], outages: Mapping[str, Periods]) -> History:
        """Return a copy in which each host loses the datagrams that some streams send in its outages."""
        other = copy(self)
        other._flows = dict(self._flows)
        for stream in map(self.plan.stream, streams):
            for sender in stream.senders:
                flow = other._flows[stream.number, sender] = deepcopy(self.flow(stream.number, sender))
                for host, row in (*flow.heard.items(), *flow.flooded.items()):
                    for start, end in (span for gap in outages.get(host, ()) for span in due(stream, *gap)):
                        row[start:end] = bytes(len(row[start:end]))
        return other

    def contested(self, stream: int) -> Spans:
        """Return the ranges of datagrams that were scheduled at almost the same time as a timeline step.

        It is unknown whether these datagrams were sent before or after the step.
        """
        return self._contested[stream]

    @property
    def complete(self) -> bool:
        """Return whether the run reached the end of its scenario."""
        return self.ended is not None and self.ended.status == "complete"

    @property
    def known_until_s(self) -> float:
        """Return the time up to which the records are complete."""
        if self.complete:
            return max(self.plan.duration_s, self.last_at_s)
        behind_s = self.guard_s if self.ended is not None else REPORTED_EVERY_REAL_S * self.plan.speed
        return max(0.0, self.last_at_s - behind_s - self._held_s)

    @cached_property
    def send_times(self) -> SendTimes:
        """The times at which the senders transmit their datagrams."""
        return SendTimes(self.plan)

    @property
    def is_from_earlier_release(self) -> bool:
        """Whether release 0.10.0 or earlier recorded the run, whose verdicts must not change."""
        return self.started is None or self.started.resolves_neighbours is None

    @property
    def is_predicted(self) -> bool:
        """Whether the records come from the model instead of a lab."""
        return self.started is not None and self.started.backend == "model"

    @cached_property
    def has_resolved_neighbours(self) -> bool:
        """Whether the hosts used ARP and neighbour discovery instead of permanent entries."""
        started = self.started
        if started is not None and started.resolves_neighbours is not None:
            return started.resolves_neighbours
        return not self.is_predicted and resolved_in_earlier_release(self.plan)

    @property
    def _backend(self) -> str:
        return "" if self.started is None else self.started.backend.partition(":")[0]

    @property
    def is_real_time(self) -> bool:
        """Whether the load of the test host can have delayed the datagrams."""
        return self._backend not in {"model", "virtual"}

    @property
    def resolution_s(self) -> float:
        """The longest time that the backend can add to the delay of a datagram without reporting it."""
        if self.is_real_time:
            return real_time_resolution_s(self.plan.speed)
        return virtual_time_resolution_s(self.plan) if self._backend == "virtual" else _ROUNDING_S

    @property
    def _held_s(self) -> float:
        """The extra delay, in seconds, with which a lab in virtual time reports its observations.

        If such a lab is interrupted, the observations that are still buffered are lost.
        """
        return VIRTUAL_TIME_BUFFER_S if self._backend == "virtual" else 0.0

    def impaired_until(self, at_s: float) -> tuple[HostDisturbance, ...]:
        """Return the packet drops and scheduling delays that occurred on the test host up to ``at_s``.

        Such events are recorded with a delay, so the result also includes slightly later records. A
        stall is recorded when it ends, but counts from its start.
        """
        told_s = at_s + REPORTED_EVERY_REAL_S * self.plan.speed + self._held_s
        return tuple(record for record in self.impairments if record.at_s - record.late_s <= told_s)
