"""Select the conditional assumptions that a verdict depends on.

A conditional assumption is relevant only if certain conditions hold during a run.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from ipaddress import ip_address

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host import REPORT_DELAY_S
from _mcast.plan.fragmented_flows import fragmented_flows
from _mcast.plan.neighbours import QUEUED_S, crosses_router, unicast_traffic
from _mcast.plan.types.conditional import AssumptionCondition, ConditionalAssumption
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.model import (
    ActionKind,
    Audience,
    Cast,
    Expectation,
    ExpectCluster,
    ExpectConnections,
    ExpectDelivery,
    ExpectFound,
    ExpectMatrix,
    ExpectProgram,
    ExpectQueries,
    ExpectReport,
    ExpectSilence,
    ExpectStop,
    ExpectTables,
    Plan,
    Subject,
)
from _mcast.plan.types.tools import PlanTool
lazy from _mcast.net.protocols.totem.effects import GatherReason
lazy from _mcast.plan.router_rules import has_only_rules
lazy from _mcast.plan.workloads.corosync import PlanCorosync
from ..observations.history import History
from ..observations.model import ClusterLost
from ..observations.program_groups import groups_of_programs
from .crashes import merge_assumptions
from .defaults.reach import isolation_time_s
from .defaults.vendor_defaults import Domain, Evaluated
from .host_load import end_time_s
from .model import Status, Verdict
from .paths import networks_until
from .races.neighbour_expiry import neighbour_expiry_assumptions
from .races.random_outcomes import RandomOutcomes
from .router_joins import program_route_assumptions, static_route_assumptions
lazy from .bulk_flows import idle_flow_assumptions
lazy from .defaults.pim_hellos import with_pim_evidence
lazy from .filters.later_fragments import evaluated_flows, fragment_assumptions
lazy from .races.cluster_races import ClusterRaces
lazy from .reassembly import bridge_memory_assumptions, reassembly_assumptions, tool_reassembly_assumptions

_TOKEN_RETRANSMITS = 4.2
"""The number by which corosync divides its token timeout to obtain the token retransmission interval."""
_NEIGHBOUR_CONDITIONS = frozenset(
    {
        AssumptionCondition.PERMANENT_NEIGHBOURS,
        AssumptionCondition.UNPLANNED_STEPS,
        AssumptionCondition.UNSCALED_TIMERS,
    }
)


class Selector:
    """Selects the conditional assumptions that apply to each expectation of one run.

    Expectations about the same traffic and time window share intermediate results.
    """

    def __init__(self, history: History) -> None:
        self._history = history
        self._plan = history.plan
        self._fragmented = tuple(fragmented_flows(self._plan))
        self._domains: dict[tuple[Evaluated, str], Domain] = {}
        self._random = RandomOutcomes(history)
        self._races: dict[int, ClusterRaces] = {}

    def with_assumptions(self, verdict: Verdict) -> Verdict:
        """Return a verdict with the assumptions on which it depends."""
        found = self.assumptions(verdict.expectation)
        if verdict.status is not Status.INCONCLUSIVE:
            found += tuple(self._races_of(verdict))
        if verdict.status is Status.PASSED:
            tool = self._plan.tool_of(verdict.expectation)
            found += tuple(static_route_assumptions(self._history, verdict.expectation, tool))
            found += tuple(neighbour_expiry_assumptions(self._history, verdict.expectation))
            found += tuple(self._counterexamples_of_traffic(verdict.expectation))
        return replace(verdict, assumptions=found)

    def _counterexamples_of_traffic(self, expectation: Expectation) -> Iterator[Assumption]:
        """Yield the findings about idle bulk flows, and about fragments that a real firewall may drop."""
        if self._plan.bulk:
            from_s = _evaluated(self._history, expectation).from_s
            yield from idle_flow_assumptions(self._history, expectation, from_s)
        yield from self.fragment_findings(expectation)

    def fragment_findings(self, expectation: Expectation) -> Iterator[Assumption]:
        """Yield the counterexamples for the evaluated fragments that a real firewall may drop."""
        if self._has_firewalls and (flows := list(evaluated_flows(self._history, expectation))):
            yield from fragment_assumptions(self._history, flows, end_time_s(expectation))
            yield from bridge_memory_assumptions(self._history, expectation, flows)

    def random_outcomes(self, expectation: Expectation, *, in_tables: bool = True) -> Iterator[Assumption]:
        """Yield the random values that could reverse a pass, optionally without those of snooping."""
        evaluated = _evaluated(self._history, expectation)
        domains = [self._domain(evaluated, dialect.value) for dialect in Dialect if in_tables]
        return self._random.assumptions(expectation, self._plan.tool_of(expectation), evaluated, domains)

    def _races_of(self, verdict: Verdict) -> Iterator[Assumption]:
        """Yield an assumption for each random value or race that could reverse a verdict."""
        tool = self._plan.tool_of(verdict.expectation)
        # A failure that only some random values cause is still a fault of the network.
        is_sample = self._history.is_predicted or not self._history.is_from_earlier_release
        if is_sample and verdict.status is Status.PASSED:
            # The review of a lab examines the races in the snooping tables.
            yield from self.random_outcomes(verdict.expectation, in_tables=self._history.is_predicted)
        if tool is not None and tool.program == "corosync" and tool.made is not Made.SYSTEM:
            if tool.number not in self._races:
                self._races[tool.number] = ClusterRaces(self._history, tool)
            yield from self._races[tool.number].assumptions(verdict)

    def assumptions(self, expectation: Expectation) -> tuple[Assumption, ...]:
        """Return the assumptions whose conditions hold for this expectation."""
        candidates = self._plan.conditional_assumptions
        tool = self._plan.tool_of(expectation)
        evaluated = _evaluated(self._history, expectation)
        if any(item.condition is AssumptionCondition.DEFAULT_USED for item in candidates):
            evaluated = replace(evaluated, isolated_s=isolation_time_s(self._plan, expectation))

        def holds(item: ConditionalAssumption) -> bool:
            if item.condition is AssumptionCondition.DEFAULT_USED:
                return self._uses_default(item, evaluated)
            if item.condition in _NEIGHBOUR_CONDITIONS:
                return self._depends_on_neighbours(item, expectation)
            if item.condition is AssumptionCondition.PREDICTED and not item.subjects:
                return self._history.is_predicted
            if item.condition is AssumptionCondition.PREDICTED and hasattr(expectation, "subject"):
                unicast = _unicast_of(self._plan, expectation)
                return self._history.is_predicted and not unicast.isdisjoint(item.subjects)
            return (
                tool is not None
                and tool.name in item.subjects
                and self._holds(item.condition, tool, expectation)
            )

        held = [item for item in candidates if holds(item)]
        selected = [item.assumption for item in held]
        if self._history.pim_hellos:
            selected = with_pim_evidence(self._history, held, evaluated.until_s)
        if isinstance(expectation, ExpectProgram):
            selected += program_route_assumptions(self._history, expectation.until_s)
        if tool is not None and (self._history.is_predicted or tool.made is not Made.SYSTEM):
            selected += merge_assumptions(self._history, tool, end_time_s(expectation))
        if tool is not None:
            selected += tool_reassembly_assumptions(
                self._history, tool, end_time_s(expectation), self._fragmented
            )
        elif self._fragmented and (subject := getattr(expectation, "subject", None)) is not None:
            selected += reassembly_assumptions(self._history, subject, self._fragmented)
        selected += self._boot_errors()
        selected += self._incomplete_signals(end_time_s(expectation))
        return tuple(dict.fromkeys((*selected, *self._bypassed_routers(end_time_s(expectation)))))

    def _boot_errors(self) -> Iterator[Assumption]:
        """Yield an assumption for each error of a booted node, which may not be configured as intended."""
        for error in self._history.boot_errors:
            yield AssumptionCode.BOOT_ERROR.assumption(
                file=str(self._plan.file), reason=error.describe(), node=error.host, subject=error.unit
            )

    def _incomplete_signals(self, until_s: float) -> Iterator[Assumption]:
        """Yield an assumption for each killed or paused program whose daemons may have kept running."""
        for record in self._history.programs.incomplete_signals:
            if record.at_s <= until_s:
                reason = (
                    f"a daemon of {record.program} on {record.host} may have kept running when the "
                    "program was killed or paused; crash or pause the node instead"
                )
                yield AssumptionCode.SIGNAL_INCOMPLETE.assumption(
                    file=str(self._plan.file), reason=reason, node=record.host, subject=record.program
                )

    def _bypassed_routers(self, until_s: float) -> Iterator[Assumption]:
        """Yield an assumption for each router whose kernel has more state than the lab's forwarding uses."""
        for router in self._history.userspace_routers:
            if self._history.programs.started_on(router, until_s) or not has_only_rules(self._plan, router):
                reason = (
                    f"this kernel cannot route multicast, so the lab forwards it for {router} and applies "
                    'only the firewall rules of its "linux" commands; use --backend virtual'
                )
                yield AssumptionCode.USERSPACE_ROUTER.assumption(
                    file=str(self._plan.file), reason=reason, router=router
                )
            mtu = min(host.mtu for host in self._plan.interfaces_of(router))
            if any(flow.stream.cast is Cast.MULTICAST and flow.sizes[0] > mtu for flow in self._fragmented):
                reason = (
                    "this kernel cannot route multicast, so the lab drops the fragments that exceed an MTU "
                    f"of {router} instead of dividing them; use --backend virtual"
                )
                yield AssumptionCode.USERSPACE_ROUTER.assumption(
                    file=str(self._plan.file), reason=reason, router=router
                )

    def defaults_of_run(self, from_s: float = 0.0) -> tuple[Assumption, ...]:
        """Return the unverified vendor defaults that affect the run's multicast traffic from ``from_s`` on.

        This serves callers that measure delivery themselves instead of evaluating expectations.
        """
        plan = self._plan
        streams = [*plan.streams, *(stream for tool in plan.tools for stream in tool.answers())]
        multicast = [stream for stream in streams if stream.cast is Cast.MULTICAST]
        evaluated = Evaluated(
            groups=frozenset(stream.group for stream in multicast),
            senders=frozenset(name for stream in multicast for name in stream.senders),
            receivers=frozenset(name for stream in multicast for name in stream.receivers),
            from_s=from_s,
            until_s=plan.duration_s,
        )
        used = (item for item in plan.conditional_assumptions if self._uses_default(item, evaluated))
        return tuple(dict.fromkeys(item.assumption for item in used))

    def _uses_default(self, item: ConditionalAssumption, evaluated: Evaluated) -> bool:
        if item.condition is not AssumptionCondition.DEFAULT_USED:
            return False
        domain = self._domain(evaluated, item.protocol)
        return any(domain.depends_on(name, item.setting) for name in item.subjects)

    def _domain(self, evaluated: Evaluated, protocol: str) -> Domain:
        if (evaluated, protocol) not in self._domains:
            self._domains[evaluated, protocol] = Domain(self._history, evaluated, Dialect[protocol.upper()])
        return self._domains[evaluated, protocol]

    @cached_property
    def _has_firewalls(self) -> bool:
        plan = self._plan
        if plan.linux_hosts or self._history.multicast or any(host.firewall for host in plan.hosts):
            return True
        return any(switch.filters or switch.reassembles for switch in plan.switches_ever)

    def _depends_on_neighbours(self, item: ConditionalAssumption, expectation: Expectation) -> bool:
        traffic = _unicast_of(self._plan, expectation).intersection(item.subjects)
        from_s = item.from_s
        ends_outage = item.assumption.parameter("cause") == "path-change"
        if ends_outage and requires_loss(expectation) and not self._history.is_from_earlier_release:
            from_s -= QUEUED_S
        if not traffic or end_time_s(expectation) < from_s:
            return False
        if item.condition is AssumptionCondition.UNSCALED_TIMERS:
            return self._plan.speed > 1
        if not self._history.has_resolved_neighbours:
            return True
        is_step = item.assumption.parameter("cause") != "unplanned"
        return is_step and any(crosses_router(self._plan, name) for name in traffic)

    def _holds(self, condition: AssumptionCondition, tool: PlanTool, expectation: Expectation) -> bool:
        is_predicted = self._history.is_predicted
        if condition in {AssumptionCondition.PREDICTED, AssumptionCondition.IN_LAB}:
            return is_predicted == (condition is AssumptionCondition.PREDICTED)
        assert isinstance(tool, PlanCorosync)
        until_s = end_time_s(expectation)
        if condition is AssumptionCondition.INCOMPLETE_START:
            return self._started_alone(tool, until_s)
        if tool.made is Made.SYSTEM and not is_predicted:
            return False
        if condition is AssumptionCondition.SLOW_ROTATION:
            return len(tool.hosts) * tool.hop_s(self._plan.speed) * _TOKEN_RETRANSMITS > tool.token_s
        return self._lost_multicast(tool, expectation)

    def _started_alone(self, tool: PlanCorosync, until_s: float) -> bool:
        clusters = self._history.clusters
        restarted = any(action.kind is ActionKind.RESTART_NODE for action in self._plan.actions)
        for host in tool.hosts:
            if len(clusters.members(tool.number, host, until_s)) == 1:
                changes = clusters.changes(tool.number, host, -1.0, until_s)
                if restarted or all(len(clusters.members(tool.number, host, at_s)) == 1 for at_s in changes):
                    return True
        return False

    def _lost_multicast(self, tool: PlanCorosync, expectation: Expectation) -> bool:
        """Return whether a corosync ring that was once complete later lost multicast.

        This is the case if a node left the ring because it failed to receive multicast, or if a switch
        withheld the cluster's group.
        """
        until_s = end_time_s(expectation)
        was_whole = False
        for record in self._history.clusters.records:
            if record.tool != tool.number or record.at_s > until_s:
                continue
            if not isinstance(record, ClusterLost):
                was_whole |= len(record.members) == len(tool.hosts)
            elif was_whole and record.why == GatherReason.FAILED_TO_RECEIVE.value:
                return True
        protocol = Dialect.of(tool.group).name.lower()
        return was_whole and self._domain(_evaluated(self._history, expectation), protocol).withheld


def requires_loss(expectation: Expectation) -> bool:
    """Return whether the late delivery of a stream's datagram can violate an expectation."""
    if isinstance(expectation, ExpectDelivery):
        return expectation.loss_at_least > 0
    return isinstance(expectation, ExpectMatrix | ExpectStop | ExpectSilence)


def _unicast_of(plan: Plan, expectation: Expectation) -> set[str]:
    """Return the names of the traffic entries whose unicast packets can affect an expectation."""
    if isinstance(expectation, ExpectProgram | ExpectConnections):  # these use the entries of all traffic
        return set(unicast_traffic(plan))
    if (tool := plan.tool_of(expectation)) is not None:
        return {tool.name}
    subject: Subject | None = getattr(expectation, "subject", None)
    streams = () if subject is None else map(plan.stream, subject.streams)
    return {stream.name for stream in streams if stream.cast is Cast.UNICAST}


def _evaluated(history: History, expectation: Expectation) -> Evaluated:
    plan = history.plan
    until_s = end_time_s(expectation)
    match expectation:
        case ExpectTables():
            hosts = {host.name: host.switch for host in plan.network_at(until_s).querying_hosts}
            return Evaluated(
                groups=frozenset(group for group, _ in expectation.groups or ()),
                inspected=frozenset({hosts.get(expectation.switch, expectation.switch)}),
                from_s=until_s,
                until_s=until_s,
            )
        case ExpectProgram():
            parties = frozenset(run.started.host for run in history.programs.executions)
            groups = frozenset(map(ip_address, groups_of_programs(history)))
            return Evaluated(groups=groups, senders=parties, receivers=parties, from_s=0.0, until_s=until_s)
        case ExpectConnections():
            entries = [entry for entry in plan.connections if entry.name == expectation.name]
            parties = frozenset(node for entry in entries for node in entry.nodes)
            groups = frozenset(entry.group for entry in entries if entry.group is not None)
            return Evaluated(
                groups=groups, senders=parties, receivers=parties, from_s=until_s, until_s=until_s
            )
        case ExpectQueries():
            networks = networks_until(plan, until_s)
            switches = frozenset(
                network.host(name).switch for network in networks for name in expectation.hosts
            )
            return Evaluated(inspected=switches, from_s=expectation.from_s, until_s=until_s)
        case ExpectCluster() | ExpectFound() | ExpectReport():
            tool = plan.tool_of(expectation)
            by_unicast = isinstance(expectation, ExpectReport) and expectation.cast != Cast.MULTICAST.value
            streams = [] if tool is None or by_unicast else tool.answers()
            parties = frozenset(() if tool is None else tool.parties)
            return Evaluated(
                groups=frozenset(stream.group for stream in streams if stream.cast is Cast.MULTICAST),
                senders=parties,
                receivers=parties,
                from_s=0.0 if tool is None else tool.start_s,
                until_s=until_s,
                # A node repeats the messages that it sends before the switches have received its report.
                tolerated_s=0.0 if isinstance(expectation, ExpectReport) else 2 * REPORT_DELAY_S,
            )
        case _:
            return _of_subject(plan, expectation.subject)


def _of_subject(plan: Plan, subject: Subject) -> Evaluated:
    streams = [stream for stream in map(plan.stream, subject.streams) if stream.cast is Cast.MULTICAST]
    members = {name for stream in streams for name in stream.receivers}
    members |= {
        action.target
        for action in plan.actions
        if action.kind is ActionKind.JOIN and action.stream in subject.streams
    }
    receivers = {
        Audience.MEMBERS: members,
        Audience.NON_MEMBERS: {name for stream in streams for name in stream.watchers},
        Audience.ROUTER_PORTS: {router.name for router in plan.routers},
        Audience.NAMED: set(subject.names),
    }[subject.audience]
    return Evaluated(
        groups=frozenset(stream.group for stream in streams),
        senders=frozenset(subject.senders),
        receivers=frozenset(receivers),
        receivers_are_members=subject.audience is not Audience.NON_MEMBERS and receivers <= members,
        from_s=subject.from_s,
        until_s=subject.until_s,
    )
