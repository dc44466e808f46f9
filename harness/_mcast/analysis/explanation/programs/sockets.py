"""Explains from a host's recorded memberships and sockets why its programs do not get a datagram.

Each explanation is a phrase whose subject is the host, and is empty if the records show no obstacle.
"""

from ipaddress import ip_address

from _mcast.analysis.observations.multicast import BoundSocket, Channel, FlowSeen, MulticastLog, SocketsSeen
from _mcast.analysis.observations.phrases import format_time
from _mcast.analysis.observations.switch_log import read_filter
from _mcast.net.protocols.effects import FilterMode, SourceFilter
from _mcast.net.wire.membership import is_automatic
from _mcast.plan.types.model import PlanHost
from _mcast.text import abbreviate, count
from ..receiver_groups import NO_ROUTE_TO_GROUP, describe_group_limit

JOIN_DELAY_S = 0.05
"""The longest time between a join and the sample that its membership report triggers."""
_UNREAD_S = 2.0
_MAX_LISTED = 4
_DEFAULT_GROUP_LIMIT = 20


def memberships_at(log: MulticastLog, group: str, at_s: float) -> dict[str, SourceFilter]:
    """Return the source filter of each interface on which a host was a member of a group."""
    joined = log.sample_at(at_s).joined(group) or log.sample_at(at_s + JOIN_DELAY_S).joined(group)
    return {interface: read_filter(text) for interface, text in joined.items()}


def explain_membership(host: PlanHost, log: MulticastLog, datagram: FlowSeen) -> str:
    """Explain why a host's memberships do not include a datagram."""
    group, at_s = datagram.group, datagram.at_s
    if is_automatic(ip_address(group)):
        return ""
    joined = memberships_at(log, group, at_s)
    if not joined:
        return _explain_missing_join(host, log, group, at_s)
    if set(joined) == {"lo"}:
        return f"has joined {group} only on the loopback interface"
    filters = list(joined.values())
    if any(source_filter.passes(ip_address(datagram.source)) for source_filter in filters):
        return ""
    if filters[0].mode is FilterMode.EXCLUDE:
        return f"blocks the source {datagram.source} in its membership of {group}"
    sources = abbreviate(list(map(str, filters[0].sources)), _MAX_LISTED)
    return f"accepts {group} only from {sources}, but the source is {datagram.source}"


def find_join_obstacle(host: PlanHost, sample: SocketsSeen, group: str) -> str:
    """Return the likely reason why the kernel would reject a join, or "". Failed calls are not observed."""
    address = ip_address(group)
    ipv4_groups = sum(":" not in joined for joined in sample.groups)
    if host.lacks_route_to(address) and not ipv4_groups:
        return NO_ROUTE_TO_GROUP
    # The kernel does not show which socket has joined a group, so only the exact number is evidence.
    if address.version == 4 and ipv4_groups == (host.most_memberships or _DEFAULT_GROUP_LIMIT):
        return describe_group_limit(ipv4_groups)
    return ""


def _explain_missing_join(host: PlanHost, log: MulticastLog, group: str, at_s: float) -> str:
    times = [sample.at_s for sample in log.samples if group in sample.groups]
    if earlier := [joined_s for joined_s in times if joined_s <= at_s]:
        left_s = min(
            sample.at_s for sample in log.samples if sample.at_s >= earlier[-1] and group not in sample.groups
        )
        return f"left {group} at {format_time(left_s)}"
    if times:
        return f"did not join {group} until {format_time(times[0])}, after the datagram was sent"
    if obstacle := find_join_obstacle(host, log.sample_at(at_s), group):
        return f"has not joined {group}, probably because {obstacle}"
    others = abbreviate(list(dict.fromkeys(log.sample_at(at_s).groups)), _MAX_LISTED)
    return f"has not joined {group}" + (f"; it is a member of {others}" if others else "")


def explain_sockets(log: MulticastLog, datagram: FlowSeen) -> str:
    """Explain why no program reads a datagram that the host's IP stack has accepted."""
    channel = datagram.channel
    before, after = log.sample_at(datagram.at_s), log.sample_after(datagram.at_s)
    if not channel.port:
        return ""
    if _matching_sockets(before, channel) or _matching_sockets(after, channel):
        return _explain_backlog(log, channel, after)
    if bound := [each.address for each in before.sockets if each.port == channel.port]:
        addresses = abbreviate(bound, _MAX_LISTED)
        return f"has bound port {channel.port} to {addresses}, so the socket does not receive {channel.group}"
    ports = abbreviate(list(map(str, dict.fromkeys(before.ports))), _MAX_LISTED) or "none"
    return f"has no socket on UDP port {channel.port} (its UDP ports: {ports})"


def _matching_sockets(sample: SocketsSeen, channel: Channel) -> list[BoundSocket]:
    """Return the sockets whose address and port match a channel. An IPv6 socket can also receive IPv4."""
    addresses = {channel.group, "::", "::" if ":" in channel.group else "0.0.0.0"}  # noqa: S104  nothing is bound
    return [each for each in sample.sockets if each.port == channel.port and each.address in addresses]


def _explain_backlog(log: MulticastLog, channel: Channel, sample: SocketsSeen) -> str:
    """Describe unread or dropped datagrams, unless one socket keeps up. Other sockets may only send."""
    sockets = _matching_sockets(sample, channel)
    queued = min((each.queued for each in sockets), default=0)
    if queued and sample.paused:
        return f"does not read its socket on port {channel.port}, because the program is paused"
    earlier = _matching_sockets(log.sample_at(sample.at_s - _UNREAD_S), channel)
    drops = min((each.drops for each in sockets), default=0)
    if drops > min((each.drops for each in earlier), default=0):
        reason = "because its receive buffer is full" if queued else "for wrong checksums or lack of space"
        return f"has dropped {count(drops, 'datagram')} at its socket on port {channel.port}, {reason}"
    if 0 < min((each.queued for each in earlier), default=0) < queued:
        return f"does not keep up with its socket on port {channel.port}, whose queue holds {queued} bytes"
    return ""
