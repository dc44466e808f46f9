"""Determines from the receiver's group and stream memberships whether the receiver wants a datagram."""

from collections.abc import Sequence

from _mcast.plan.types.model import Cast, PlanStream
from _mcast.plan.types.routing import proxy_upstreams, stays_on_link
from _mcast.plan.workloads.probe_replies import unicast_stream_number
from _mcast.text import count
from ..observations.membership import INTERFACE_CHANGED
from ..observations.phrases import format_time, names
from .subject import TracedDatagram

NO_ROUTE_TO_GROUP = "its socket relies on a default route, and it has none"


def explain_not_reported(case: TracedDatagram) -> str:
    """Explain why the receiver's membership reports do not request the traced datagram.

    Return an empty string if the reports do request the datagram. Reports cover all of a host's sockets, so
    the host may have joined the group for another stream.
    """
    if any(has_member(case, interface) for interface in downstream_interfaces(case)):
        return ""
    others = _other_memberships(case)
    if _is_joined_by_stack(case) or any(_is_for_source(case, other) for other in others):
        return ""
    return f"{case.receiver} {unwanted}" if (unwanted := explain_not_wanted(case)) else ""


def explain_not_wanted(case: TracedDatagram) -> str:
    """Explain why the receiver does not want the traced stream, as a phrase without the receiver's name.

    Return an empty string if the receiver does want the stream.
    """
    if case.stream.cast is Cast.UNICAST:
        return _program_mismatch(case)
    if downstream_interfaces(case):
        return f"has not joined stream {case.stream.name} and reports {case.group} only as a proxy"
    intervals = case.network.history.members.intervals(case.stream.number, case.receiver)
    if case.is_broadcast or any(start <= case.at_s < end for start, end in intervals):
        return _join_error(case) or _program_mismatch(case)
    return "" if _has_listener(case) else _missing_membership(case, intervals)


def is_watched_at_interface(case: TracedDatagram) -> bool:
    """Return whether the receiver is not a member, so that a datagram counts if it reaches the interface."""
    if case.is_observed or case.receiver not in case.stream.watchers:
        return False
    is_member = case.network.history.members.is_member(case.stream.number, case.receiver, case.at_s)
    return not is_member and bool(explain_not_wanted(case))


def downstream_interfaces(case: TracedDatagram) -> list[str]:
    """Return the interfaces whose members the receiver reports, if it is the upstream side of a proxy."""
    if stays_on_link(case.stream.group):
        return []
    upstreams = proxy_upstreams(case.network.plan.routes)
    return [interface for interface, upstream in upstreams.items() if upstream == case.receiver]


def has_member(case: TracedDatagram, interface: str) -> bool:
    """Return whether a router interface has a member that wants the traced datagram."""
    group = case.stream.group
    source = case.network.hosts[case.sender].address_for(group)
    periods = case.network.history.switches.periods_without_member(interface, group, source)
    return not any(from_s <= case.at_s < until_s for from_s, until_s in periods)


def _has_listener(case: TracedDatagram) -> bool:
    """Return whether a tool such as mcfirst is waiting for the datagram on the receiver."""
    for tool in case.network.plan.tools:
        if case.receiver in tool.hosts and tool.listens_to(case.stream, case.sender):
            ended = case.network.history.tools.ended(tool.number, case.receiver)
            if tool.start_s <= case.at_s < (tool.stop_s if ended is None else ended.at_s):
                return True
    return False


def _missing_membership(case: TracedDatagram, intervals: Sequence[tuple[float, float]]) -> str:
    """Explain why the receiver is not a member of the traced stream, given its membership intervals."""
    other = f"has not joined stream {case.stream.name}"
    if _is_joined_by_stack(case):
        return f"{other} and is a member of {case.group} only for neighbour discovery"
    if others := _other_memberships(case):
        alike = [stream.name for stream in others if _is_for_source(case, stream)]
        if alike:
            return f"{other} and is a member of {case.group} only for {names(tuple(alike))}"
        senders = dict.fromkeys(name for stream in others for name in stream.senders if name != case.receiver)
        return f"{other} and accepts {case.group} only from {names(tuple(senders))}"
    later = [start for start, _ in intervals if start > case.at_s]
    before = [end for _, end in intervals if end <= case.at_s]
    if before:
        return f"left {case.group} at {format_time(max(before))}"
    never = _no_route(case) if lacks_route(case, case.receiver) else f"never joins {case.group}"
    return f"does not join {case.group} until {format_time(min(later))}" if later else never


def lacks_route(case: TracedDatagram, host: str) -> bool:
    """Return whether a host cannot use the traced group because it has no default route.

    All tools except peer discovery specify an interface, so they do not need a route to the group.
    """
    tools = (tool for tool in case.network.plan.tools if tool.number == case.stream.number)
    names_interface = any(tool.program != "discovery" for tool in tools)
    return case.network.hosts[host].lacks_route_to(case.stream.group) and not names_interface


def _no_route(case: TracedDatagram) -> str:
    return f"could not join {case.group} because {NO_ROUTE_TO_GROUP}"


def describe_group_limit(limit: int) -> str:
    """Return a clause which states that a socket cannot join any more IPv4 groups."""
    return f"its socket has reached the limit of {count(limit, 'group')} (net.ipv4.igmp_max_memberships)"


def _join_error(case: TracedDatagram) -> str:
    """Explain why the receiver's kernel rejected its join. Return an empty string if the join succeeded."""
    error = case.network.history.members.join_error(case.stream.number, case.receiver, case.at_s)
    if not error:
        return ""
    if error == INTERFACE_CHANGED:
        return f"joined {case.group} on an interface that has since been deleted or has lost its address"
    if case.network.hosts[case.receiver].lacks_route_to(case.stream.group):
        return _no_route(case)
    if case.network.hosts[case.receiver].owner in case.network.plan.linux_hosts:
        return (
            f'could not join {case.group}: its "linux" commands left it without its address, or set a limit'
        )
    host = case.network.hosts[case.receiver]
    most = host.most_memberships
    if error == "ENODEV":
        reason = "its interface was down or had no address at that time"
    elif case.stream.exceeds_source_limit(host):
        reason = f"a socket can join at most {count(host.most_sources, 'source')} (net.ipv4.igmp_max_msf)"
    elif case.stream.group.version == 6 or _count_groups(case) < most:
        reason = f"the kernel returned an error: {error}"
    else:
        reason = describe_group_limit(most)
    return f"could not join {case.group} because {reason}"


def _count_groups(case: TracedDatagram) -> int:
    """Return the number of other groups that the receiver has joined, or tried to join, so far."""
    groups = set()
    for stream in case.network.plan.streams:
        intervals = case.network.history.members.intervals(stream.number, case.receiver)
        if any(start <= case.at_s for start, _ in intervals):
            groups.add(stream.group)
    return len(groups - {case.stream.group})


def _program_mismatch(case: TracedDatagram) -> str:
    """Describe the setting, if any, that prevents the receiving program from receiving the sender's
    datagrams.
    """
    for tool in case.network.plan.tools:
        if case.stream.number in (tool.number, unicast_stream_number(tool.number)):
            return tool.not_heard(case.sender, case.receiver)
    return ""


def _is_joined_by_stack(case: TracedDatagram) -> bool:
    """Return whether the receiver's IP stack joins the group automatically."""
    return case.stream.group in case.network.hosts[case.receiver].own_groups


def _other_memberships(case: TracedDatagram) -> tuple[PlanStream, ...]:
    """Return the other streams for which the receiver is a member of the traced datagram's group at the
    traced time.
    """
    members = case.network.history.members
    return tuple(
        stream
        for stream in case.network.plan.streams
        if (stream.cast, stream.group) == (Cast.MULTICAST, case.stream.group)
        and stream.number != case.stream.number
        and members.is_member(stream.number, case.receiver, case.at_s)
        and not members.is_refused(stream.number, case.receiver, case.at_s)
    )


def _is_for_source(case: TracedDatagram, stream: PlanStream) -> bool:
    return not stream.source_specific or case.sender in stream.senders
