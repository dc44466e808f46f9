"""Explains whether the end hosts send a datagram, accept the datagram and send membership reports.

A host's firewall may block traffic even if the plan specifies that the host sends, receives or responds.
"""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_address

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.firewall.packet import Direction
from _mcast.net.protocols.fragments import SYSCTL_PREFIX
from _mcast.net.protocols.header_checks import describe_header_defect
from _mcast.net.protocols.host_config import HostConfig, IgnoredQuery
from _mcast.plan.types.model import ActionKind, Cast
from _mcast.scenario.source.duration import text as seconds
from ..observations.phrases import format_time, names
from . import rules
from .firewalls import (
    describe_changers,
    describe_programs,
    drops_datagram,
    drops_only_fragments,
    drops_queries,
    drops_reports,
    drops_tool_datagram,
    trace_firewall,
    trace_linux_state,
)
from .model import Hop, HopKind
from .reasons import Evidence, possible_cause, root_cause, root_causes, sentences
from .receiver_groups import lacks_route
from .subject import HEADER_BYTES, UNSPECIFIED, TracedDatagram
from .tools.messages import describe_unusable_address, is_in_ring
lazy from .lab_hosts.loaded_rules import find_fragment_filter


def sender_hop(case: TracedDatagram, number: int, wire: TracedDatagram | None = None) -> Hop:  # noqa: PLR0911  one per obstacle
    """Return the first hop of an explanation, which describes whether the sender sent the datagram.

    ``number`` is the sequence number of the most recently scheduled datagram, or -1 if no datagram was
    scheduled yet. ``wire`` is the same datagram between the interfaces that carry it.
    """
    stream, sender = case.stream, case.sender
    hop = _sending_hop(case)
    if sender not in stream.senders:
        why = f"is not a sender of stream {stream.name} (senders: {names(stream.senders)})"
        return _stopped_hop(case, hop, why)
    if number < 0:
        return _stopped_hop(case, hop, f"does not start sending until {format_time(stream.start_s)}")
    needs_address = stream.cast is Cast.UNICAST or stream.group.version == 4
    unusable = describe_unusable_address(case, (wire or case).sender, needs_address=needs_address)
    if why := _describe_pause(case, sender) or unusable:
        return _stopped_hop(case, hop, why)
    flow = case.network.history.flow(stream.number, sender)
    linux = trace_linux_state(case, sender)
    was_sent = any(first <= number < end for first, end in flow.sent)
    may_have_route = linux or (was_sent and describe_programs(case, sender))
    if not may_have_route and (why := _missing_route(case)):
        return _stopped_hop(case, hop, why)
    for first, end, error in flow.refused:
        if first <= number < end:
            rule = drops_datagram(case, sender, Direction.OUT)
            firewall = trace_firewall(case.network.hosts[sender]) if rule is None else ""
            if rule:
                firewall = root_cause(f"the firewall on {sender} drops the outgoing datagram (rule: {rule})")
            why = f"could not send the datagram because the kernel returned an error: {error}"
            return _stopped_hop(case, hop, why, firewall or linux)
    if case.program and not (filtered := tool_sender_hop(case, wire or case)).passes:
        return filtered
    if not was_sent and (why := _describe_unsent(case, number)):
        return _stopped_hop(case, hop, why)
    why = "sends with TTL 0, so the IPv4 multicast datagram never leaves the host"
    return _stopped_hop(case, hop, why) if stream.is_host_local else hop


def _describe_unsent(case: TracedDatagram, number: int) -> str:
    """Describe a datagram without a record. Return "" if a tool sends other packets in its place."""
    stream = case.stream
    sent = case.network.history.flow(stream.number, case.sender).sent
    if is_in_ring(case, case.sender):
        return ""  # A stalled ring blocks the application, but corosync itself keeps sending.
    if case.program not in {"", "corosync"} and not sent:
        return ""  # Neither omping's initial message nor the requests of an installed tool are recorded.
    if sent and number >= sent[-1][1]:
        return f"sent its last datagram at about {format_time(stream.sent_at(sent[-1][1] - 1))}"
    return "did not send this datagram, according to the run's records"


def tool_sender_hop(case: TracedDatagram, wire: TracedDatagram) -> Hop:
    """Return the first hop of a tool's packet from the firewall rules, since tools record no send errors."""
    hop = _sending_hop(case)
    if rule := drops_tool_datagram(wire, wire.sender, Direction.OUT):
        return _stopped_hop(case, hop, f"drops the outgoing datagram in its firewall (rule: {rule})")
    return hop


def _sending_hop(case: TracedDatagram) -> Hop:
    return Hop(kind=HopKind.SENDER, device=case.sender, port="eth0", passes=True, why=_describe_sending(case))


def _describe_pause(case: TracedDatagram, host: str) -> str:
    """State since when a host has been paused. Return an empty string if it is not paused."""
    step = case.last_step(host, ActionKind.PAUSE, ActionKind.RESUME, ActionKind.CRASH)
    if step is None or step.action.kind is not ActionKind.PAUSE:
        return ""
    return f"has been paused since {format_time(step.at_s)} (line {step.action.line})"


def _missing_route(case: TracedDatagram) -> str:
    """Explain why the sender has no route for the datagram. Return an empty string if it has one."""
    if case.stream.cast is Cast.MULTICAST and lacks_route(case, case.sender):
        return f"cannot send to {case.group}: its socket relies on a default route, and it has none"
    sender, receiver = case.network.hosts[case.sender], case.network.hosts[case.receiver]
    is_unicast4 = case.stream.cast is Cast.UNICAST and case.stream.group.version == 4
    if not is_unicast4 or not case.network.routes.lacks_gateway(sender, receiver):
        return ""
    lacking = (
        "it has no default route"
        if case.network.routes.lacks_route(sender, receiver)
        else "no router leads there"
    )
    return f"has no interface in the subnet of {receiver.name} ({receiver.address}), and {lacking}"


def _stopped_hop(case: TracedDatagram, hop: Hop, why: str, because: Evidence = "") -> Hop:
    reasons = (because,) if because else ()
    cause = sentences(case.network, f"{hop.device} {why}", root_causes(case.network, reasons))
    return replace(hop, passes=False, why=why, because=tuple(map(str, reasons)), cause=cause)


def _describe_sending(case: TracedDatagram) -> str:
    stream = case.stream
    whole = case.payload + HEADER_BYTES[stream.group.version]
    mtu = case.network.hosts[case.sender].mtu
    parts = f", in fragments of at most {mtu} bytes" if whole > mtu else ""
    target = case.group if stream.cast is Cast.MULTICAST else f"{case.receiver} by unicast"
    if case.payload < stream.size:
        return f"sends a message to {target}, in several packets of up to {whole} bytes{parts}"
    return f"sends a packet of {whole} bytes to {target}{parts}"


def receiver_hop(case: TracedDatagram, *, unwanted: str, reached: bool, delivered: bool | None) -> Hop:
    """Return the last hop of an explanation, which describes whether the receiver accepted the datagram.

    ``unwanted`` is the reason, if any, why the receiver does not want the datagram. If every earlier hop
    forwards the datagram and it was not delivered, an unevaluated firewall makes the hop unknown.
    """
    host = case.network.hosts[case.receiver]
    hop = Hop(kind=HopKind.RECEIVER, device=host.name, port="eth0", passes=True, why="")
    needs_address = case.stream.cast is Cast.UNICAST or (
        host.rp_filter > 0 and case.stream.group.version == 4
    )
    if not delivered and (why := describe_unusable_address(case, host.name, needs_address=needs_address)):
        return _stopped_hop(case, hop, why)
    if unwanted:
        flooded = f"{unwanted}, but the datagram still reaches its interface"
        return _stopped_hop(case, hop, flooded if delivered else unwanted)
    if elsewhere := explain_reverse_path_drop(case, case.source):
        return _stopped_hop(case, hop, f"drops the datagram because {elsewhere}")
    rule = drops_tool_datagram(case, host.name, Direction.IN)
    why = _describe_incoming_drop(case, rule) if rule else _describe_pause(case, host.name)
    if not why and delivered is False:
        why = _describe_fragment_filter(case) or describe_full_reassembly(case)
    if why:
        return _stopped_hop(case, hop, why)
    if reached and delivered is False and rule is None:
        unknown = str(trace_firewall(host))
        return replace(hop, why=f"did not receive the datagram; {unknown}", unknown=unknown)
    intervals = case.network.history.members.intervals(case.stream.number, case.receiver)
    since_s = max((start for start, end in intervals if start <= case.at_s < end), default=0.0)
    member = f"has been a member of {case.group} {case.since(since_s)}"
    why = "is listening" if case.stream.cast is Cast.UNICAST or case.is_broadcast else member
    return replace(hop, why=why)


def _describe_incoming_drop(case: TracedDatagram, rule: str) -> str:
    dropped = _describe_fragment(case) if drops_only_fragments(case, case.receiver) else "the datagram"
    return f"drops {dropped} in its firewall (rule: {rule})"


def _describe_fragment_filter(case: TracedDatagram) -> str:
    """Name a rule that tests for fragments. The test is not evaluated, so it explains only a known loss."""
    if len(case.fragments) == 1:
        return ""
    rule = find_fragment_filter(case, case.network.hosts[case.receiver])
    return rule and f"probably drops {_describe_fragment(case)} in its firewall (rule: {rule})"


def _describe_fragment(case: TracedDatagram) -> str:
    version = case.stream.group.version
    return f"a fragment of the IPv{version} packet of {case.payload + HEADER_BYTES[version]} bytes"


def describe_full_reassembly(case: TracedDatagram) -> str:
    """State that the receiver has no memory for the datagram's fragments. Return "" if it has."""
    history, version = case.network.history, case.stream.group.version
    changes = history.reassembly.get((case.network.hosts[case.receiver].owner, version), ())
    earlier = [change for change in changes if change.at_s <= case.at_s + history.guard_s]
    if not earlier or not earlier[-1].full or len(case.fragments) == 1:
        return ""
    prefix = SYSCTL_PREFIX[version]
    return (
        f"drops the fragments because its reassembly memory ({prefix}_high_thresh) is full of incomplete "
        f"datagrams that have not timed out yet ({prefix}_time)"
    )


def explain_reverse_path_drop(case: TracedDatagram, source: str) -> str:
    """Explain why the receiver's reverse path filter drops packets from ``source``.

    Return an empty string if the filter accepts the packets.
    """
    host = case.network.hosts[case.receiver]
    address = ip_address(source)
    if not host.strict_reverse_path or case.network.routes.answers(host, address):
        return ""
    by = case.network.hosts[case.network.routes.interface(host, address)].interface
    why = f"reverse path filtering is strict (rp_filter=1) and the route to {case.named(source)} uses {by}"
    sender = case.network.plan.host_with(address)
    if sender is not None and case.network.routes.lacks_route(host, sender):
        why = f"reverse path filtering is strict (rp_filter=1) and there is no route to {case.named(source)}"
    filters = case.recorded_filters(host.owner)
    if filters is not None and filters.is_unroutable(host.interface, source):
        return why
    changers = describe_changers(case, host.name)
    return f"{why}, unless {changers} changed these settings" if changers else why


# --- membership reports from the receiver -------------------------------------------------------------------


def _host_config(case: TracedDatagram) -> HostConfig | None:
    return case.network.hosts[case.receiver].emulated.get(Dialect(case.protocol))


def trace_no_reports(case: TracedDatagram) -> Evidence:
    """Explain why the receiver sends no membership reports.

    Return an empty string if the receiver does send reports, or if this cannot be determined.
    """
    stack = _host_config(case)
    if stack is not None:
        silent = f"{case.receiver} never sends membership reports (host setting `reports: off`)"
        return "" if stack.reports else root_cause(silent)
    rule = drops_reports(case, case.receiver)
    dropped = f"the firewall on {case.receiver} drops its outgoing membership reports (rule: {rule})"
    return root_cause(dropped) if rule else ""


def trace_failed_header_check(case: TracedDatagram, switch: str) -> Evidence:
    """Describe the IP header check on a switch that rejects the receiver's membership reports.

    Return an empty string if the reports pass the switch's checks.
    """
    stack, config = _host_config(case), case.behaviour(switch)
    if stack is None or config is None or not config.snooping:
        return ""
    if not config.recognises(router_alert=stack.router_alert):
        return root_cause(
            f"{switch} treats the membership reports from {case.receiver} as ordinary data "
            "because they lack the Router Alert option",
            rules.HEADERS[case.protocol],
        )
    if defect := describe_header_defect(config, stack):
        rule = rules.setting(case.network.switches[switch], config, "checks")
        return root_cause(
            f"{switch} drops the membership reports from {case.receiver} because {defect}",
            f"{rules.HEADERS[case.protocol]}; {rule}",
        )
    return ""


def trace_unanswered_queries(case: TracedDatagram, querier: str, group: str = "") -> Iterator[Evidence]:
    """Yield the reason why the receiver does not respond to a querier.

    Yield nothing if the receiver is expected to respond. If ``group`` is given, the queries are
    group-specific and addressed to that group (RFC 2236 section 9, RFC 2710 section 8).
    """
    stack, receiver = _host_config(case), case.receiver
    named = case.named(querier)
    if why := trace_no_reports(case):
        yield why
    elif stack is None and (martian := _trace_own_source(case, querier)):
        yield martian
    elif stack is None:
        if querier and (elsewhere := explain_reverse_path_drop(case, querier)):
            yield root_cause(f"{receiver} drops the queries from {named} because {elsewhere}")
            return
        rule = drops_queries(case, receiver, querier, group) if querier else ""
        queries = f"queries for {group}" if group else "queries"
        if rule is None:
            no_answer = f"{receiver} may not receive the {queries} from {named}"
            statement = f"{no_answer}, because it has firewall rules that could not be evaluated"
            planned = trace_firewall(case.network.hosts[receiver])
            yield possible_cause(f"{no_answer}; {planned}" if planned else statement, statement=statement)
        elif rule:
            yield root_cause(f"the firewall on {receiver} drops the {queries} from {named} (rule: {rule})")
        elif ignored := _why_ignored(case, None, querier) or trace_linux_state(case, receiver):
            yield ignored
    elif not stack.answers_queries:
        yield root_cause(f"{receiver} never answers queries (host setting `answers_queries: off`)")
    elif ignored := _why_ignored(case, stack, querier):
        yield ignored
    elif delay := trace_answer_delay(case):
        yield root_cause(f"{delay}, so they arrive too late") if group else delay


def _trace_own_source(case: TracedDatagram, querier: str) -> Evidence:
    """Explain that the receiver drops queries from its own address, as the host of a querying bridge does.

    Return an empty string if the queries have another source, or if the receiver itself sends them.
    """
    host = case.network.hosts[case.receiver]
    if querier != str(host.address) or Dialect.IGMP in host.querier:
        return ""
    return root_cause(
        f"{case.receiver} drops the queries as martian packets because their source is its own address, "
        f"{querier}; a Linux bridge with mcast_query_use_ifaddr 1 needs mcast_router 2 to keep forwarding "
        "multicast to its own host"
    )


def answer_delay_s(case: TracedDatagram) -> float:
    """Return the receiver's extra delay in answering queries."""
    stack = _host_config(case)
    return 0.0 if stack is None else stack.extra_delay_s


def trace_answer_delay(case: TracedDatagram) -> Evidence:
    """Describe the receiver's extra delay in answering queries.

    Return an empty string if there is no delay.
    """
    if not (delay_s := answer_delay_s(case)):
        return ""
    return root_cause(f"{case.receiver} delays its answers to queries by {seconds(delay_s)}")


def _why_ignored(case: TracedDatagram, stack: HostConfig | None, querier: str) -> Evidence:
    """Explain why the receiver ignores a querier. ``stack`` is None if the host uses the kernel's stack."""
    config = case.querier_of(case.network.device_with(querier))
    has_alert = config is None or config.router_alert
    ignores = f"{case.receiver} ignores the queries from {case.named(querier)}"
    no_alert = f"{ignores} because they lack the Router Alert option"
    if not has_alert and case.protocol == "mld":
        return root_cause(no_alert, rules.QUERIES_OF_MLD)
    if stack is None:
        return ""
    nowhere = querier in UNSPECIFIED
    for ignored in stack.ignores:
        if ignored is IgnoredQuery.WITHOUT_ROUTER_ALERT and not has_alert:
            return root_cause(no_alert)
        if ignored is IgnoredQuery.FROM_ZERO and nowhere:
            return root_cause(f"{ignores} because their source address is unspecified")
        if ignored is IgnoredQuery.OFF_SUBNET and not nowhere:
            return root_cause(f"{case.receiver} ignores queries whose source address is outside its subnet")
    return ""
