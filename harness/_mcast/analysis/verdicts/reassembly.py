"""Assumptions for results that depend on how nearly a receiver's reassembly memory is full.

The model estimates the size of the kernel's buffers, which differs between kernels and drivers. An
accelerated lab rounds the timeout to whole seconds. Both limits matter only if the lost datagrams and the
duplicated fragments of one timeout could fill a host's memory. A lab does not scale the timeout for a host
that receives fragments only from a probe tool or a cluster. A bridge with a ``forward_firewall`` has
one memory for all senders. The model omits it, and a lab uses it only for the ports of one VLAN with filters.
"""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.fragments import (
    QUEUE_BYTES,
    REASSEMBLY_LIMIT_BYTES,
    REASSEMBLY_TIMEOUT_S,
    fragment_memory,
    packet_sizes,
    scaled_timeout_s,
)
from _mcast.plan.fragmented_flows import FragmentedFlow, fragmented_flows
from _mcast.plan.types.model import Audience, Cast, Expectation, ExpectDelivery, Plan, Subject
from _mcast.plan.types.tools import PlanTool
from _mcast.verdict.counterexamples import as_counterexample
from ..explanation.fragments import incomplete_share
from ..explanation.trace import build_case
from ..observations.history import History
from .host_load import end_time_s
lazy from .filters.program_fragments import network_for, program_streams

_CRITICAL_BYTES = REASSEMBLY_LIMIT_BYTES * 3 // 4
"""The margin allows for other random losses, and for drivers with somewhat larger buffers."""
_MAX_RETRANSMISSIONS = 2500
"""The number of token rotations for which corosync requests a lost message (fail_recv_const)."""
_STEP_S = 1.0
_INSTANT_S = 1e-6
_BRIDGE_REASON = (
    "incomplete datagrams may fill the reassembly memory of {}, whose firewall tracks connections; a real "
    'bridge then drops all fragments, so avoid fragments or build the bridge with "linux" commands'
)


def reassembly_assumptions(
    history: History, subject: Subject, flows: Sequence[FragmentedFlow]
) -> Iterator[Assumption]:
    """Yield an assumption for the first evaluated receiver whose memory could be full."""
    plan, is_predicted = history.plan, history.is_predicted
    if not history.reassembly and not _can_lose_some_fragments(plan):
        return
    incoming: dict[tuple[str, int], list[FragmentedFlow]] = {}
    for flow in flows:
        for receiver in flow.receivers:
            if subject.audience is not Audience.NAMED or receiver in subject.names:
                incoming.setdefault((receiver, flow.stream.group.version), []).append(flow)
    for (receiver, version), own in incoming.items():
        default_s = REASSEMBLY_TIMEOUT_S[version]
        timeout_s = default_s if is_predicted else scaled_timeout_s(version, plan.speed) * plan.speed
        is_exact = not is_predicted and timeout_s == default_s
        if is_exact or not any(flow.stream.number in subject.streams for flow in own):
            continue
        changes = history.reassembly.get((plan.host(receiver).owner, version), [])
        if is_predicted:  # The model only estimates when the memory becomes full, and when it has room again.
            from_s, until_s = subject.from_s - _STEP_S, subject.until_s + _STEP_S
            changes = [change for change in changes if from_s <= change.at_s <= until_s]
        if changes or _delivers_at_risk(history, subject, own, receiver, max(timeout_s, default_s)):
            yield _assumption(plan, receiver, timeout_s, default_s)
            return


def tool_reassembly_assumptions(
    history: History, tool: PlanTool, until_s: float, flows: Sequence[FragmentedFlow]
) -> Iterator[Assumption]:
    """Yield an assumption if a tool's fragmented datagrams could meet a full memory before ``until_s``."""
    plan = history.plan
    if not history.is_predicted and plan.speed == 1:
        return
    sizes = _largest_datagram(plan, tool)
    if len(sizes) == 1 or not _can_lose_some_fragments(plan):
        return
    default_s = REASSEMBLY_TIMEOUT_S[tool.version]
    timeout_s = default_s if history.is_predicted else default_s * plan.speed
    if tool.program == "corosync":
        # A ring that loses fragments retransmits them in every rotation, until a step ends the loss.
        own_bytes = math.inf if any(action.at_s < until_s for action in plan.actions) else 0.0
    else:
        datagrams = len(tool.parties) * len(tool.casts) * min(timeout_s, until_s) / tool.period_s
        own_bytes = datagrams * _incomplete_bytes(sizes)
    for receiver in tool.parties:
        incoming = [flow for flow in flows if receiver in flow.receivers]
        stream_bytes = _lost_bytes(history, incoming, receiver, 0.0, min(until_s, plan.duration_s))
        if own_bytes + stream_bytes > _CRITICAL_BYTES:
            yield _assumption(plan, receiver, timeout_s, default_s)
            return


def bridge_memory_assumptions(
    history: History, expectation: Expectation, evaluated: Sequence[FragmentedFlow]
) -> Iterator[Assumption]:
    """Yield a counterexample for each bridge whose memory can be full while fragments are evaluated."""
    if isinstance(expectation, ExpectDelivery) and expectation.loss_at_most == 1:
        return
    plan, until_s = history.plan, end_time_s(expectation)
    from_s = expectation.subject.from_s if hasattr(expectation, "subject") else 0.0
    versions = {flow.stream.group.version for flow in evaluated}
    bridges = {item.chassis: item.reassembles for item in plan.switches_ever}
    for bridge, tracked in bridges.items():
        if any(
            _fills_bridge(history, bridge, version, from_s, until_s)
            for version in versions.intersection(tracked)
        ):
            reason = _BRIDGE_REASON.format(bridge)
            finding = AssumptionCode.REASSEMBLY_MEMORY.assumption(file=str(plan.file), reason=reason)
            yield as_counterexample(finding, switch=bridge)


def _fills_bridge(history: History, bridge: str, version: int, from_s: float, until_s: float) -> bool:
    """Return whether incomplete datagrams of streams, tools and programs can fill a bridge's memory."""
    plan, timeout_s = history.plan, REASSEMBLY_TIMEOUT_S[version]
    streams = [*plan.streams, *program_streams(history, until_s)]
    for tool in plan.tools:
        for stream in tool.answers():
            size = min(stream.size, tool.largest_payload) or 1
            streams.append(replace(stream, size=size, burst=math.ceil(stream.size / size)))
    times_s = (*range(int(from_s), int(until_s)), until_s)
    used: dict[object, list[float]] = {}
    for flow in fragmented_flows(plan, streams):
        stream = flow.stream
        if stream.group.version != version or not (shares := _shares_at(history, flow, bridge, until_s)):
            continue
        share = max(shares.values())
        if any(tool.number == stream.number and tool.program == "corosync" for tool in plan.tools):
            share = share / (1 - share) if share < 1 else _MAX_RETRANSMISSIONS
        sizes: list[float] = []
        for at_s in times_s:
            if stream in plan.streams:  # the records show which datagrams no host behind the bridge has got
                sizes.append(
                    min(_lost_bytes(history, [flow], name, at_s - timeout_s, at_s) for name in shares)
                )
            else:
                # A lab only counts the unicast datagrams of programs, so they may all be sent in one burst.
                is_untimed = stream.number == history.unused_stream_number and stream.cast is Cast.UNICAST
                start_s, end_s = (0.0, stream.stop_s) if is_untimed else (at_s - timeout_s, at_s)
                count = stream.sequence_at(end_s) - stream.sequence_at(start_s)
                sizes.append(count * share * _incomplete_bytes(flow.sizes))
        key = stream.name, stream.cast, flow.sender, stream.start_s  # the same for alternative streams
        used[key] = max(used.get(key, []), sizes, key=sum)
    return any(sum(sizes) > _CRITICAL_BYTES for sizes in zip(*used.values(), strict=True))


def _shares_at(history: History, flow: FragmentedFlow, bridge: str, until_s: float) -> dict[str, float]:
    """Return the share of a flow's datagrams that may be incomplete at a bridge, for each host behind it."""
    stream, end_s = flow.stream, min(until_s, flow.stream.stop_s)
    network = network_for(history, stream, until_s)
    # A bridge also reassembles the flooded datagrams that none of its hosts has requested.
    attached = (host.name for host in network.plan.hosts if network.switches[host.switch].chassis == bridge)
    times_s = [end_s, *(step.at_s for step in history.steps if stream.start_s < step.at_s < end_s)]
    shares = {}
    for name in {*flow.receivers, *(attached if stream.cast is Cast.MULTICAST else ())} - {flow.sender}:
        case = build_case(network, stream, flow.sender, name, end_s)
        if share := max(incomplete_share(case.at(at_s - _INSTANT_S), bridge) for at_s in times_s):
            shares[name] = share
    return shares


def _largest_datagram(plan: Plan, tool: PlanTool) -> tuple[int, ...]:
    """Return the packet sizes of a tool's largest datagram, on the host with the smallest MTU."""
    mtu = min(plan.host(name).mtu for name in tool.parties)
    return packet_sizes(tool.largest_payload, mtu, tool.version)


def _incomplete_bytes(sizes: tuple[int, ...]) -> int:
    """Return the most memory that an incomplete datagram occupies. It lacks at least its last fragment."""
    return QUEUE_BYTES + sum(map(fragment_memory, sizes[:-1]))


def _can_lose_some_fragments(plan: Plan) -> bool:
    if plan.has_filters or plan.linux_hosts or any(host.firewall for host in plan.hosts):
        return True
    if any(plan.impaired_ever) or any(action.partitions for action in plan.actions):
        return True
    mtus = {host.mtu for host in plan.hosts}
    for switch in plan.switches_ever:
        mtus.update(port.mtu for port in switch.ports)
    return min(mtus) < max(host.mtu for host in plan.hosts)


def _delivers_at_risk(
    history: History, subject: Subject, flows: Sequence[FragmentedFlow], receiver: str, timeout_s: float
) -> bool:
    """Return whether an evaluated datagram arrived while earlier losses could have filled the memory."""
    from_s, end_s = subject.from_s, min(subject.until_s, history.plan.duration_s)
    if _lost_bytes(history, flows, receiver, from_s - timeout_s, end_s) <= _CRITICAL_BYTES:
        return False
    evaluated = [flow for flow in flows if flow.stream.number in subject.streams]
    while from_s < end_s:
        until_s = min(from_s + _STEP_S, end_s)
        has_arrivals = any(any(_arrivals(history, flow, receiver, from_s, until_s)) for flow in evaluated)
        if (
            has_arrivals
            and _lost_bytes(history, flows, receiver, from_s - timeout_s, until_s) > _CRITICAL_BYTES
        ):
            return True
        from_s = until_s
    return False


def _arrivals(
    history: History, flow: FragmentedFlow, receiver: str, from_s: float, until_s: float
) -> bytearray:
    """Return how often the receiver got each datagram of a period."""
    start, end = flow.stream.sequence_at(from_s), flow.stream.sequence_at(until_s)
    counts = history.flow(flow.stream.number, flow.sender).heard.get(receiver)
    return bytearray(max(0, end - start)) if counts is None else counts[start:end]


def _lost_bytes(
    history: History, flows: Sequence[FragmentedFlow], receiver: str, from_s: float, until_s: float
) -> int:
    """Return the most memory that the lost datagrams and the duplicated fragments of a period can occupy."""
    total = 0
    impairments = (item for end in history.plan.impaired_ever for item in end.impairments)
    duplicated = max((item.duplicate for item in impairments), default=0.0)
    for flow in flows:
        arrivals = _arrivals(history, flow, receiver, from_s, until_s)
        lost = arrivals.count(0)
        total += lost * _incomplete_bytes(flow.sizes)
        total += round(len(arrivals) * duplicated * (QUEUE_BYTES + fragment_memory(flow.sizes[-1])))
    return total


def _assumption(plan: Plan, receiver: str, timeout_s: float, default_s: float) -> Assumption:
    risk = f"incomplete datagrams may fill the reassembly memory of {receiver}"
    if timeout_s == default_s:
        reason = f"{risk}, which the model only estimates; run the scenario in a lab"
        return AssumptionCode.REASSEMBLY_MEMORY.assumption(file=str(plan.file), reason=reason)
    reason = (
        f"{risk}, and at this speed they expire after {timeout_s:g} s instead of {default_s:g} s; "
        "use --backend virtual"
    )
    return AssumptionCode.REASSEMBLY_TIMER.assumption(file=str(plan.file), reason=reason)
