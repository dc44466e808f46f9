"""Find the passes that ignore a link or a device which drops ARP or neighbour discovery, but not the data.

A real host then stops sending at a random time, which a run with permanent neighbour entries cannot show.
"""

import math
from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import chain, combinations, pairwise, product
from typing import NamedTuple

from _mcast.plan.neighbour_assumptions import link_peers
from _mcast.plan.neighbours import (
    PROBES_S,
    QUEUED_S,
    can_stop_resolution,
    has_packet_filters,
    resolves_neighbours,
)
from _mcast.plan.types.impairment import Impairment
from _mcast.plan.types.model import (
    Cast,
    End,
    Expectation,
    ExpectCluster,
    ExpectDelivery,
    ExpectHeal,
    ExpectSilence,
    Plan,
    PlanStream,
    Subject,
)
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.corosync import PlanCorosync
from ..explanation.neighbours import Unresolved, drops_resolution, find_unresolved, is_cut
from ..explanation.network_state import NetworkState
from ..explanation.subject import TracedDatagram
from ..explanation.trace import build_case
from ..observations.history import History
from .host_load import end_time_s
from .pairs import Pair, select

_RETRY_S = 1.0
"""The interval at which a host repeats an unanswered request."""
_BRIEF_FAULT_S = 10.0
"""The longest fault that cannot fence a node. Fast LACP removes even a unidirectional member sooner."""
_CLUSTER_RECOVERY_S = 30.0
"""The time within which a cluster forms its ring again after a fault."""
_INSTANT_S = 1e-6


class _Flow(NamedTuple):
    """Unicast datagrams. ``tolerated_s`` is the outage that the expectation permits, or None."""

    stream: PlanStream
    sender: str
    receiver: str
    tolerated_s: float | None = None


_Connection = list[list[_Flow]]
"""The alternative paths between two hosts. Each path needs all of its flows."""


def describe_unresolved_neighbour(history: History, expectation: Expectation) -> str:
    """State which failure of neighbour resolution could reverse a pass. Return "" if there is none."""
    initial = NetworkState(history)
    periods = chain(_faulty_periods(history.plan), _blocked_periods(initial, expectation))
    for since_s, start_s, until_s in periods:
        at_s = min(until_s, end_time_s(expectation)) - _INSTANT_S
        from_s = max(since_s, _sensitive_from_s(expectation, at_s - since_s))
        if at_s < max(start_s, since_s + QUEUED_S, from_s):
            continue
        for connection in _connections(history, expectation):
            if (found := _find_failure(initial.at(at_s), connection, from_s, at_s)) is not None:
                remedy = _name_lab(history.plan, found)
                return f"{found.cause}; only a lab that resolves neighbours can show the effect ({remedy})"
    return ""


def _name_lab(plan: Plan, found: Unresolved) -> str:
    if found.is_permanent_in_lab:
        return "hosts resolve a router only for IPv4, in a Python test or in a scenario with programs"
    is_small = resolves_neighbours(replace(plan, speed=1.0))
    return "use --backend virtual" if is_small else "use --backend virtual with at most 16 nodes"


def _faulty_periods(plan: Plan) -> Iterator[tuple[float, float, float]]:
    """Yield the start of a link's fault, with the start and end of each period between its steps."""
    changes = [(0.0, plan.impaired), *((action.at_s, action.impaired) for action in plan.actions)]
    peers = link_peers(plan)
    losses: dict[End, list[Impairment]] = {}
    faulty_since_s: dict[End, float] = {}
    for (at_s, impaired), (until_s, _) in pairwise((*changes, (math.inf, ()))):
        for entry in impaired:
            losses[entry.end] = list(filter(can_stop_resolution, entry.own_impairments))
        silent = {end for end, items in losses.items() if any(map(_drops_everything, items))}
        for end, items in losses.items():
            if items and not {end, peers.get(end)} <= silent:  # an outage stops the data as well
                faulty_since_s.setdefault(end, at_s)
            else:
                faulty_since_s.pop(end, None)
        if faulty_since_s and until_s > at_s:
            yield min(faulty_since_s.values()), at_s, until_s


def _blocked_periods(network: NetworkState, expectation: Expectation) -> Iterator[tuple[float, float, float]]:
    """Like ``_faulty_periods``, but for the devices and VXLANs that stop neighbour resolution.

    Such a fault begins with a step or with any traffic, and can end with any change of a snooping table.
    """
    history = network.history
    paths = chain.from_iterable(_connections(history, expectation))
    flows = list(_flows_at_risk(network, chain.from_iterable(paths)))
    from_s, end_s = _sensitive_from_s(expectation, math.inf) - QUEUED_S, end_time_s(expectation)
    changes_s = {flow.stream.start_s for flow in flows}
    streams = chain(history.plan.streams, *(tool.answers() for tool in history.plan.tools))
    changes_s.update(stream.stop_s for stream in streams)  # ends an excess at a rate limit
    times_s = {at_s for at_s in (*changes_s, *(step.at_s for step in history.steps)) if at_s < end_s}
    since_s = math.inf
    for start_s, until_s in pairwise((*sorted(times_s), end_s) if flows else ()):
        last_s = until_s - _INSTANT_S
        samples_s = {min(max(start_s + PROBES_S, from_s), last_s), last_s}
        if last_s < from_s or not any(_is_blocked(network.at(at_s), flows, at_s) for at_s in samples_s):
            since_s = math.inf
            continue
        since_s = min(since_s, start_s)
        tables = (
            history.switches.change_times(item.name, start_s, until_s) for item in history.plan.switches
        )
        for period in pairwise(sorted({start_s, until_s}.union(*tables))):
            yield since_s, *period


def _flows_at_risk(network: NetworkState, flows: Iterable[_Flow]) -> Iterator[_Flow]:
    """Yield the flows whose neighbour resolution a device or a VXLAN may stop.

    A plain underlay carries ARP if the run has delivered all multicast of a mesh, and all unicast back.
    """
    history, plan = network.history, network.history.plan
    has_ipv6_underlay = any(vxlan.group.version == 6 for vxlan in plan.vxlans)
    is_plain = not (has_ipv6_underlay or plan.routers or has_packet_filters(plan))
    multicast = {stream.name: stream for stream in plan.streams if is_plain and stream.cast is Cast.MULTICAST}

    def is_lossless(stream: PlanStream | None, sender: str, receiver: str) -> bool:
        if stream is None or sender not in stream.senders or len(plan.interfaces_of(sender)) != 1:
            return False
        return 0 not in (history.flow(stream.number, sender).heard.get(receiver) or b"\0")

    for flow in flows:
        stream, sender, receiver, _ = flow
        if stream.group.version == 6 or (
            plan.vxlans
            and not (
                is_lossless(multicast.get(stream.name), sender, receiver)
                and is_lossless(stream, receiver, sender)
            )
        ):
            yield flow


def _is_blocked(network: NetworkState, flows: list[_Flow], at_s: float) -> bool:
    """Return whether a device or a VXLAN stops the neighbour resolution of any flow."""
    plan = network.history.plan
    depends_on_sender = has_packet_filters(plan) or plan.linux_hosts
    is_dropped: dict[tuple[str, str], bool] = {}
    for flow in flows:
        case = _traced(network, flow, at_s)
        # Snooping treats all senders on a switch alike, which saves most traces of a large mesh.
        key = case.sender if depends_on_sender else network.hosts[case.sender].switch, flow.receiver
        if flow.stream.group.version == 4:  # only the underlay between the two switches can drop ARP
            key = network.hosts[case.sender].switch, network.hosts[flow.receiver].switch
        if key not in is_dropped:
            is_dropped[key] = drops_resolution(case)
        if is_dropped[key] and any(find_unresolved(case)):
            return True
    return False


def _drops_everything(impairment: Impairment) -> bool:
    return impairment.effective_loss == 1 and not impairment.frames


def _sensitive_from_s(expectation: Expectation, fault_s: float) -> float:
    """Return the time after which a fault of a given length must end to affect an expectation."""
    if isinstance(expectation, ExpectCluster):
        if expectation.fenced is not None and fault_s > _BRIEF_FAULT_S:
            return 0.0
        has_period = expectation.throughout or expectation.new_rings or expectation.longest_pause_s
        return (expectation.since_s if has_period else expectation.at_s) - _CLUSTER_RECOVERY_S
    if isinstance(expectation, ExpectHeal):
        return expectation.by_s - _RETRY_S
    subject: Subject | None = getattr(expectation, "subject", None)
    return 0.0 if subject is None else subject.from_s - _RETRY_S  # a tool's report covers its whole run


def _find_failure(
    network: NetworkState, connection: _Connection, from_s: float, at_s: float
) -> Unresolved | None:
    """Return a failure if resolution fails on every path that forwards the data."""
    found = None
    for flows in connection:
        cases = [_traced(network, flow, at_s) for flow in flows]
        if any(map(is_cut, cases)):
            continue
        failures: list[Unresolved] = []
        for flow, case in zip(flows, cases, strict=True):
            failures += _harmful_failures(flow, case, from_s)
        if not failures:
            return None
        found = failures[0]
    return found


def _harmful_failures(flow: _Flow, case: TracedDatagram, from_s: float) -> Iterator[Unresolved]:
    """Yield the failures that the run cannot show, and that the expectation does not tolerate."""
    for item in find_unresolved(case):
        if case.network.history.has_resolved_neighbours and not item.is_permanent_in_lab:
            continue
        outage_s = min(item.outage_s(from_s, case.at_s), case.at_s - from_s)
        if outage_s > (flow.tolerated_s or 0.0) and (
            flow.tolerated_s is not None or item.outweighs_data_loss
        ):
            yield item


def _traced(network: NetworkState, flow: _Flow, at_s: float) -> TracedDatagram:
    address = network.hosts[flow.receiver].unicast_for(flow.stream.group)
    egress = network.routes.interface(network.hosts[flow.sender], address)
    return build_case(network, flow.stream, egress, flow.receiver, at_s)


def _connections(history: History, expectation: Expectation) -> Iterator[_Connection]:
    """Yield the unicast traffic on which an expectation depends."""
    plan = history.plan
    subject: Subject | None = getattr(expectation, "subject", None)
    names = set() if subject is None else {plan.stream(number).name for number in subject.streams}
    for tool in plan.tools:
        if tool.name in names or tool.number == getattr(expectation, "tool", None):
            yield from _tool_connections(
                tool, isinstance(expectation, ExpectCluster) and expectation.links_up
            )
            return
    for pair in () if subject is None else select(history, subject).pairs:
        if pair.stream.cast is Cast.UNICAST and pair.first_received() is not None:
            yield [[_Flow(pair.stream, pair.sender, pair.receiver, _tolerated_s(expectation, pair))]]


def _tolerated_s(expectation: Expectation, pair: Pair) -> float | None:
    """Return the length of the outage that would take a pair to the upper bound of an expectation."""
    if isinstance(expectation, ExpectSilence):
        return max(expectation.at_most_s - _RETRY_S - pair.stream.period_s, 0.0)
    if not isinstance(expectation, ExpectDelivery):
        return None
    missing, subject = pair.missing(), expectation.subject
    share = (expectation.loss_at_most * pair.judged - missing) / (pair.judged - missing)
    return max(share, 0.0) * (subject.until_s - subject.from_s)


def _tool_connections(tool: PlanTool, needs_all_links: bool) -> Iterator[_Connection]:
    if not tool.unicasts and not isinstance(tool, PlanCorosync):  # a multicast cluster has a unicast token
        return
    stream = replace(tool.answers()[0], cast=Cast.UNICAST, size=0)
    for first, second in product(tool.parties, tool.helpers):
        yield [_both_ways(stream, first, second)]
    if not isinstance(tool, PlanCorosync):
        for first, second in combinations(tool.parties, 2):
            yield [_both_ways(stream, first, second)]
        return
    for first_index, second_index in combinations(range(len(tool.hosts)), 2):
        paths = []
        for link in tool.knet.links:
            port, interfaces = tool.port_of(link), tool.endpoints(link)
            on_link = replace(stream, port=port, source_port=port)
            paths.append(_both_ways(on_link, interfaces[first_index], interfaces[second_index]))
        yield from ([path] for path in paths) if needs_all_links else (paths,)


def _both_ways(stream: PlanStream, first: str, second: str) -> list[_Flow]:
    return [_Flow(stream, first, second), _Flow(stream, second, first)]
