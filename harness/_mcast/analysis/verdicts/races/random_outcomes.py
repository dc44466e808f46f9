"""Assumptions for passes that other random numbers could reverse.

A run draws each random value once: which frames a link loses, when a host answers a query, and in
which order hosts join. The rules in this module read the records of that one run, and simulate nothing.
"""

import math
from collections.abc import Callable, Iterator
from functools import cache, cached_property, partial
from itertools import chain, product

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Mode, QueueLoad
from _mcast.analysis.observations.spans import Periods
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import GroupLimit, RelayTo, SnoopingConfig
from _mcast.plan.fragmented_flows import fragmented_flows
from _mcast.plan.snooping_settings import snooping_configurations
from _mcast.plan.types.impairment import FrameKind, Impairment, physical_link
from _mcast.plan.types.model import (
    ActionKind,
    End,
    Expectation,
    ExpectDelivery,
    ExpectHeal,
    ExpectLoad,
    ExpectQueries,
    ExpectReport,
    ExpectStop,
    Plan,
    PlanStream,
)
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.probe_replies import all_reply_streams
from _mcast.scenario.profiles import DataPlane
from _mcast.verdict.counterexamples import as_counterexample
lazy from _mcast.analysis.explanation import HopKind, explain
from ..defaults.vendor_defaults import Domain, Evaluated
from ..model import Status
from ..pairs import Pair, select
from .kernel_races import depends_on_bond_return, depends_on_bridge_race, may_omit_older_member
from .member_entries import MemberEntries
lazy from ..judge import evaluate_expectation

HEAVY_LOSS = 0.05
"""The loss from which the retransmissions of a protocol fail often enough to matter in a short run."""
_BRIDGE_LATENESS_S = 1.25
"""A bridge's timers expire up to an eighth late, and it floods for 10 s after the first query."""
_LINK_CHANGES = (
    ActionKind.LINK_UP,
    ActionKind.LINK_DOWN,
    ActionKind.RESTART_NODE,
    ActionKind.TOPOLOGY_CHANGE,
)
_RECURRING = frozenset({"suppression", "postponed-report", "late-renewal"})
"""The causes that can interrupt a tool's traffic after each query, whatever the times of its expectation."""
_SIGMAS = 3.0
_MAX_TRACED_PAIRS = 48
_MAX_TRACES = 200
_REASONS = {
    "loss": "a link drops datagrams at random, and the expectation leaves too little margin for that",
    "competing-senders": "the timing of competing senders decides which datagrams a full queue drops, and "
    "the expectation leaves too little margin for that",
    "lost-reports": "a link drops queries or reports at random",
    "response-time": "hosts send reports after a random delay, so the snooping tables can change "
    "earlier or later than the expectation allows",
    "postponed-report": "each MLDv2 general query restarts the random delay of a Linux host, so frequent "
    "queries can postpone its report far beyond the max response time",
    "late-renewal": "the membership interval is so close to the query interval that the random delay of a "
    "response decides whether a membership expires",
    "bridge-timer": "the timers of a real Linux bridge can expire late, or restart when a link changes",
    "bond-return": "a query or report crosses a bond just as the bond starts to work again, so it may or may "
    "not arrive",
    "older-report": "a Linux bridge that tracks sources withholds them from a port that joins with an older "
    "IGMP or MLD version, unless another port requests them afterwards",
    "suppression": "the host that answers a query first suppresses the reports of the others, so a switch "
    "learns a random subset of the members",
    "expiry-order": "a switch floods a group only after its last membership has expired, and the members "
    "that expire earlier lose datagrams until then",
    "last-reporter": "only the host that answered the last query first sends a leave, which triggers "
    "group-specific queries",
    "join-order": "a switch has reached its group limit, and the order of simultaneous joins decides which "
    "groups it learns",
}


def lossy_periods(plan: Plan) -> Iterator[tuple[Impairment, float, float]]:
    """Yield each impairment that drops frames at random, with its start and end."""
    return _periods(plan, lambda impairment: 0 < impairment.effective_loss < 1)


def _periods(
    plan: Plan, is_wanted: Callable[[Impairment], bool]
) -> Iterator[tuple[Impairment, float, float]]:
    changes = [(0.0, plan.impaired), *((action.at_s, action.impaired) for action in plan.actions)]
    next_change_s: dict[End, float] = {}
    for at_s, ends in reversed(changes):
        for end in ends:
            for impairment in end.impairments:
                if is_wanted(impairment):
                    yield impairment, at_s, next_change_s.get(end.end, math.inf)
            next_change_s[end.end] = at_s


class RandomOutcomes:
    """Finds the random values on which the verdicts of one run depend."""

    def __init__(self, history: History) -> None:
        self._history = history
        self._plan = history.plan
        self._losses = tuple(lossy_periods(self._plan))
        self._members = cache(partial(MemberEntries, history))
        self._configurations = snooping_configurations(self._plan)

    def assumptions(
        self, expectation: Expectation, tool: PlanTool | None, evaluated: Evaluated, domains: list[Domain]
    ) -> Iterator[Assumption]:
        """Yield an assumption for each kind of random value that could reverse a pass."""
        causes = []
        needs_loss = _first_required_loss_s(self._plan, expectation) is not None
        if self._depends_on_loss(expectation, tool, evaluated):
            causes.append("loss")
        if self._depends_on_senders(expectation, evaluated):
            causes.append("competing-senders")
        for domain in domains:
            if self._depends_on_lost_reports(expectation, evaluated, domain):
                causes.append("lost-reports")
            if self._depends_on_join_order(evaluated, domain):
                causes.append("join-order")
            has_race = depends_on_bridge_race(self._plan, evaluated, domain)
            if has_race or self._depends_on_bridge_timers(expectation, evaluated, domain):
                causes.append("bridge-timer")
            if may_omit_older_member(self._history, evaluated, domain):
                causes.append("older-report")
            if depends_on_bond_return(self._history, evaluated, domain, needs_loss=needs_loss):
                causes.append("bond-return")
            if _may_omit_leave(domain) and _depends_on_leave(expectation, evaluated, domain):
                causes.append("last-reporter")
            causes += self._response_races(expectation, evaluated, domain)
        for cause in dict.fromkeys(causes):
            reason = f"{_REASONS[cause]}; another run can give another result"
            found = AssumptionCode.RANDOM_OUTCOME.assumption(
                file=str(self._plan.file), reason=reason, cause=cause
            )
            # No seed of the model shows this loss, but the kernel has it in one order of the reports.
            is_lost = cause == "older-report" and evaluated.receivers_are_members and not needs_loss
            # The delay of a postponed report has a long tail, which other seeds would miss.
            yield as_counterexample(found) if is_lost or cause == "postponed-report" else found

    # --- random loss ----------------------------------------------------------------------------------------

    def _depends_on_loss(self, expectation: Expectation, tool: PlanTool | None, evaluated: Evaluated) -> bool:
        if tool is not None and tool.program == "corosync":  # Totem retransmits lost messages
            return False
        periods = [(from_s, until_s) for _, from_s, until_s in self._losses]
        if any(config.storm_control for _, config in self._configurations):
            periods.append((0.0, math.inf))
        if any(fragmented_flows(self._plan)):  # Reassembly fails if the fragments are too far apart.
            reordering = _periods(
                self._plan, lambda impairment: bool(impairment.jitter_s or impairment.reorder)
            )
            periods += ((from_s, until_s) for _, from_s, until_s in reordering)
        # The path of a datagram can change within a period, so both of its ends are traced.
        times_s: set[float] = set()
        for from_s, until_s in periods:
            if from_s < evaluated.until_s and evaluated.from_s < until_s:
                times_s |= {max(from_s, evaluated.from_s), min(until_s, evaluated.until_s)}
        if not times_s:
            return False
        pairs = [
            pair for pair in self._pairs(expectation, tool) if not _has_margin(expectation, pair, self._plan)
        ]
        if len(pairs) > _MAX_TRACED_PAIRS:
            return True
        is_load = isinstance(expectation, ExpectLoad)
        return any(
            self._is_random(pair, at_s, evaluated, is_load=is_load) for pair, at_s in product(pairs, times_s)
        )

    def _depends_on_senders(self, expectation: Expectation, evaluated: Evaluated) -> bool:
        """Return whether a competing sender crosses a queue that streams have filled at least halfway."""
        loads: dict[tuple[str, str], QueueLoad] = {}
        for load in self._history.queue_loads:
            is_filled = load.dropped or load.wait_s * load.rate_bit_s / 8 >= load.queue_bytes / 2
            is_evaluated = evaluated.from_s <= load.at_s and load.from_s < evaluated.until_s
            if load.streams and is_filled and is_evaluated:
                loads.setdefault((load.sender, load.receiver), load)
        if not loads:
            return False
        pairs = [
            pair for pair in self._pairs(expectation, None) if not _has_margin(expectation, pair, self._plan)
        ]
        return any(self._competes_for(load, pair, evaluated) for load, pair in product(loads.values(), pairs))

    def _competes_for(self, load: QueueLoad, pair: Pair, evaluated: Evaluated) -> bool:
        if self._overtakes(pair.stream, load):
            return False
        from_s = max(load.from_s, evaluated.from_s, pair.stream.start_s)
        at_s = max(from_s, (from_s + min(load.at_s, evaluated.until_s)) / 2)
        if not self._history.send_times.competes(pair.stream, pair.sender, at_s):
            return False
        hops = explain(self._history, pair.stream, pair.sender, pair.receiver, at_s).hops
        results = [hop.passes for hop in hops]
        ingress = physical_link(self._plan.place_of(self._plan.host(pair.sender)))
        egress = physical_link(*((hop.device, hop.port) for hop in hops))
        is_on_path = load.sender in egress if load.sender else load.receiver in ingress
        return (is_on_path or None in results) and False not in results

    def _overtakes(self, stream: PlanStream, load: QueueLoad) -> bool:
        """Return whether a stream uses the priority queue of a link, and a load is in its other queue."""
        if load.priority or self._plan.linux_hosts:  # a "linux" command can change the DSCP
            return False
        dscp = self._plan.dscp_of(stream.name)
        has_priority = set()
        for end in self._plan.impaired_ever:
            for item in end.impairments:
                if (item.rate_bit_s, item.queue_bytes) == (load.rate_bit_s, load.queue_bytes):
                    has_priority.add(dscp in item.priority)
        return has_priority == {True}

    def _pairs(self, expectation: Expectation, tool: PlanTool | None) -> Iterator[Pair]:
        if (subject := getattr(expectation, "subject", None)) is not None:
            yield from select(self._history, subject).pairs
        if tool is None:
            return
        for stream in tool.answers():
            for sender, receiver in product(stream.senders, stream.receivers):
                flow = self._history.flow(stream.number, sender)
                if sender != receiver and flow.count:
                    part = (flow.heard.get(receiver, bytes(flow.count)), 0, flow.count)
                    yield Pair(
                        stream=stream, sender=sender, receiver=receiver, parts=(part,), judged=flow.count
                    )

    def _is_random(self, pair: Pair, at_s: float, evaluated: Evaluated, *, is_load: bool) -> bool:
        """Return whether the delivery of the evaluated datagram before or after ``at_s`` is random."""
        number = pair.stream.sequence_at(at_s)
        for sent_s in map(pair.stream.sent_at, (number - 1, number)):
            if evaluated.from_s <= sent_s < evaluated.until_s:
                trace = explain(self._history, pair.stream, pair.sender, pair.receiver, sent_s)
                # Loads and non-members count a datagram at the interface, even if the host then discards it.
                ends_at_interface = is_load or pair.receiver in pair.stream.watchers
                results = [hop.passes for hop in (trace.hops[:-1] if ends_at_interface else trace.hops)]
                if None in results and False not in results:
                    return True
        return False

    def _depends_on_lost_reports(
        self, expectation: Expectation, evaluated: Evaluated, domain: Domain
    ) -> bool:
        kinds = {FrameKind.ALL, FrameKind.MULTICAST, FrameKind.LAST_HOP, FrameKind(domain.dialect.value)}
        for impairment, from_s, until_s in self._losses:
            is_heavy = impairment.effective_loss >= HEAVY_LOSS and impairment.larger_than is None
            end_s = min(until_s, evaluated.until_s)
            if not is_heavy or impairment.kind not in kinds or from_s >= end_s:
                continue
            if isinstance(expectation, ExpectQueries):
                return bool(domain.queriers)
            # A lost message matters once a step needs a new entry, or an old entry can have expired.
            has_step = any(from_s < action.at_s < end_s for action in domain.actions)
            for router in domain.following_routers.values():
                if has_step or router.membership_interval_s < evaluated.until_s:
                    return True
            for switch in domain.switches.values():
                can_expire = any(
                    0 < item.membership_interval_s < evaluated.until_s for item in switch.configs
                )
                if switch.has_snooping and (has_step or can_expire):
                    return True
        return False

    # --- snooping tables ------------------------------------------------------------------------------------

    def _depends_on_join_order(self, evaluated: Evaluated, domain: Domain) -> bool:
        """Return whether groups compete for a table that is too small."""
        plan = self._plan
        if not domain.groups:
            return False
        groups = {stream.group for stream in (*plan.streams, *all_reply_streams(plan))}
        for host in plan.hosts:
            groups.update(host.own_groups)
        groups = {group for group in groups if Dialect.of(group) is domain.dialect}
        for name, config in self._configurations:
            count = len(groups) + len({entry.group for entry in config.static_groups} - groups)
            is_exceeded = any(
                0 < limit < count for limit in (config.most_groups, config.most_groups_per_port)
            )
            refuses = config.dialect is domain.dialect and config.above_most_groups is GroupLimit.REFUSE
            if is_exceeded and refuses and config.snooping and _is_relevant(name, evaluated, domain):
                return True
        return False

    def _depends_on_bridge_timers(
        self, expectation: Expectation, evaluated: Evaluated, domain: Domain
    ) -> bool:
        bridges = [
            switch.name for switch in self._plan.switches if switch.data_plane is DataPlane.LINUX_BRIDGE
        ]
        has_querier = any(name in domain.switches and domain.switches[name].queriers for name in bridges)
        may_restart_queries = has_querier and domain.saw(*_LINK_CHANGES)
        if isinstance(expectation, ExpectQueries):
            return may_restart_queries
        if isinstance(expectation, ExpectReport):
            # The only replies that arrive may be those that the bridge floods after its first query.
            return has_querier and domain.withheld and expectation.loss is None
        sent_s = _first_required_loss_s(self._plan, expectation)
        if sent_s is None:
            return False
        if may_restart_queries and domain.withheld and evaluated.receivers_are_members:
            return True  # An early query would restore the membership.
        # The datagram still arrives if the bridge floods slightly longer.
        earliest_s = max(sent_s - _BRIDGE_LATENESS_S, 0.0)
        for name in bridges:
            for event in self._history.switches.until(name, sent_s):
                is_recent = isinstance(event, Mode) and event.snooping and event.at_s > earliest_s
                if is_recent and _is_relevant(name, evaluated, domain):
                    return True
        return False

    def _response_races(
        self, expectation: Expectation, evaluated: Evaluated, domain: Domain
    ) -> Iterator[str]:
        """Yield the causes of the uncertain member entries that can reverse a pass."""
        subject = getattr(expectation, "subject", None)
        deadlines_s = _deadlines_s(expectation, evaluated)
        ports = list(self._uncertain_ports(evaluated, domain))
        for _, periods, cause_of in ports:
            crossed = (_overlapping(periods, at_s, at_s) for at_s in deadlines_s)
            yield from map(cause_of, filter(None, crossed))
            if subject is None and cause_of(periods) in _RECURRING:
                yield cause_of(periods)
        if subject is None or not ports:
            return
        pairs = list(self._pairs(expectation, None))
        is_traced = len(pairs) * sum(len(periods) for _, periods, _ in ports) <= _MAX_TRACES
        outages: dict[str, Periods] = {}
        causes = []
        for place, periods, cause_of in ports:
            times_s = [min(max(at_s, evaluated.from_s), evaluated.until_s) for at_s in chain(*periods)]
            hosts = self._receivers_behind(place, pairs, times_s if is_traced else [])
            outages |= {host: outages.get(host, ()) + periods for host in hosts}
            causes += [cause_of(periods)] if hosts else []
        worst_case = self._history.with_outages(subject.streams, outages)
        if evaluate_expectation(worst_case, expectation).status is not Status.PASSED:
            yield from causes

    def _uncertain_ports(
        self, evaluated: Evaluated, domain: Domain
    ) -> Iterator[tuple[tuple[str, str], Periods, Callable[[Periods], str]]]:
        """Yield each evaluated port that has uncertain periods, with a function that returns their cause."""
        devices = [name for name in domain.switches if _is_relevant(name, evaluated, domain)]
        for device, group in product((*devices, *domain.following_routers), sorted(map(str, domain.groups))):
            entries = self._members(device, domain.dialect, tuple(domain.queriers))
            bounds = entries.bounds(group)
            ports = entries.uncertain_forwarding(group, sorted(domain.egress_ports.get(device, bounds)))
            if device in evaluated.inspected:
                ports = ((port, own.uncertain) for port, own in bounds.items())
            for port, periods in ports:
                if evaluated_periods := _overlapping(periods, evaluated.from_s, evaluated.until_s):
                    yield (device, port), evaluated_periods, partial(entries.cause, group)

    def _receivers_behind(self, place: tuple[str, str], pairs: list[Pair], times_s: list[float]) -> set[str]:
        """Return the hosts that need a port at some times. Without times, any receiver may need it."""
        if place in self._hosts_by_place:
            return {self._hosts_by_place[place]}
        if not times_s or self._plan.routes or self._plan.vxlans:
            return {pair.receiver for pair in pairs}
        found = set()
        for pair, at_s in product(pairs, times_s):
            hops = explain(self._history, pair.stream, pair.sender, pair.receiver, at_s).hops
            ports = {(hop.device, hop.port) for hop in hops if hop.kind is HopKind.SWITCH}
            if place in ports or not all(hop.passes for hop in hops):
                found.add(pair.receiver)
        return found

    @cached_property
    def _hosts_by_place(self) -> dict[tuple[str, str], str]:
        return {(host.switch, host.port): host.name for host in self._plan.hosts}


def _overlapping(periods: Periods, from_s: float, until_s: float) -> Periods:
    return tuple((start_s, end_s) for start_s, end_s in periods if from_s < end_s and start_s < until_s)


def _relays_reports_to_hosts(config: SnoopingConfig) -> bool:
    return config.floods_reports or config.relay_reports_to is RelayTo.ALL


def _may_omit_leave(domain: Domain) -> bool:
    """Return whether a host leaves a group whose reports may have been suppressed (RFC 2236 section 3)."""
    has_old_querier = any(querier.version < domain.dialect.records_version for querier in domain.queriers)
    if not domain.saw(ActionKind.LEAVE) or not (has_old_querier or domain.mixes_versions):
        return False
    for switch in domain.switches.values():
        if not switch.has_snooping or any(map(_relays_reports_to_hosts, switch.configs)):
            return True
    return False


def _depends_on_leave(expectation: Expectation, evaluated: Evaluated, domain: Domain) -> bool:
    """Return whether an expectation counts a leave's queries, or can meet the fast leave of a shared port."""
    if isinstance(expectation, ExpectQueries):
        return bool(expectation.group)
    switches = domain.switches.values()
    is_fast = any(item.fast_leave or item.fast_leave_ports for switch in switches for item in switch.configs)
    left_s = max(action.at_s for action in domain.actions if action.kind is ActionKind.LEAVE)
    wait_s = max((item.query_interval_s + item.max_response_s for item in domain.queriers), default=math.inf)
    return (
        is_fast and not all(switch.has_snooping for switch in switches) and evaluated.from_s < left_s + wait_s
    )


def _first_required_loss_s(plan: Plan, expectation: Expectation) -> float | None:
    """Return the time of the datagram from which a stream must be lost, or None if all may arrive."""
    if not isinstance(expectation, ExpectStop | ExpectDelivery):
        return None
    subject = expectation.subject
    stream = plan.stream(subject.streams[0])
    if isinstance(expectation, ExpectStop):
        return stream.sent_at(stream.sequence_at(expectation.latest_s))
    if expectation.loss_at_least == 0:
        return None
    first, end = stream.sequence_at(subject.from_s), stream.sequence_at(subject.until_s)
    return stream.sent_at(end - math.ceil(expectation.loss_at_least * (end - first)))


def _is_relevant(switch: str, evaluated: Evaluated, domain: Domain) -> bool:
    return switch in domain.switches and (domain.switches[switch].on_path or switch in evaluated.inspected)


def _deadlines_s(expectation: Expectation, evaluated: Evaluated) -> tuple[float, ...]:
    """Return the times that a table change must not cross. Expectations that only limit a loss have none."""
    if isinstance(expectation, ExpectStop):
        return expectation.earliest_s, expectation.latest_s
    is_lossless = isinstance(expectation, ExpectDelivery) and expectation.loss_at_least == 0
    return () if is_lossless or isinstance(expectation, ExpectHeal) else (evaluated.from_s, evaluated.until_s)


def _has_margin(expectation: Expectation, pair: Pair, plan: Plan) -> bool:
    """Return whether a pair's loss is so far inside the expected range that any other sample is too."""
    if isinstance(expectation, ExpectDelivery):
        least, most = expectation.loss_at_least, expectation.loss_at_most
    elif isinstance(expectation, ExpectReport) and expectation.loss is not None:
        least, most = expectation.loss
    else:
        return False
    # The added datagrams keep the deviation above zero if none or all were lost (Agresti and Coull).
    run_length = plan.loss_run_length  # the datagrams of a run are not independent samples
    count = pair.judged / run_length + 4
    loss = (pair.missing() / run_length + 2) / count
    margin = _SIGMAS * math.sqrt(loss * (1 - loss) / count)
    return least <= max(loss - margin, 0.0) and min(loss + margin, 1.0) <= most
