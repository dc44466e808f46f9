"""Socket sharing on hosts that limit the number of group memberships per socket.

On such a host, a single socket joins all multicast groups of a stream. The socket is not bound to a group
address, so it needs exclusive use of its UDP port. This module has no side effects.
"""

from collections.abc import Collection, Iterable, Iterator
from itertools import product

from _mcast.algorithms import group_by
from ..types.model import Cast, PlanHost, PlanStream
from ..types.tools import PlanTool
lazy from ..resolve.names import ErrorCollector


def find_socket_sharing_streams(streams: Iterable[PlanStream]) -> dict[int, frozenset[int]]:
    """Return the sets of streams that share a socket, keyed by stream number.

    An IPv4 stream with several groups is planned as several numbered streams with the same name. Each of
    these numbers maps to the whole set.
    """
    multicast = (stream for stream in streams if stream.cast is Cast.MULTICAST and stream.group.version == 4)
    by_name = group_by(multicast, lambda stream: stream.name)
    several = (alike for alike in by_name.values() if len({member.group for member in alike}) > 1)
    return {
        member.number: frozenset(sibling.number for sibling in alike) for alike in several for member in alike
    }


def check_source_limits(hosts: Iterable[PlanHost], tools: Iterable[PlanTool], errors: ErrorCollector) -> None:
    """Check that each host can join the sources of its tools, which would otherwise exit at their start."""
    by_name = {host.name: host for host in hosts if not host.has_linux_state}
    for tool in tools:
        for stream in tool.answers():
            receivers = (by_name[name] for name in stream.receivers if name in by_name)
            if host := next(filter(stream.exceeds_source_limit, receivers), None):
                problem = (
                    f"{tool.name} joins more than {host.most_sources} sources on one socket of {host.name}"
                )
                errors.add(("traffic", tool.name), f'{problem}; raise "igmp_max_msf" on the nodes', key=True)


def check_ports(
    hosts: Iterable[PlanHost],
    streams: Collection[PlanStream],
    tools: Collection[PlanTool],
    joiners: Collection[tuple[str, int]],
    errors: ErrorCollector,
) -> None:
    """Check that no other program on a host needs the UDP port of a socket that is not bound to a group."""
    _check_server_ports(streams, tools, errors)
    limited = {host.name: host.owner for host in hosts if host.most_memberships}
    if not limited:
        return
    shared = find_socket_sharing_streams(streams)
    taken = {
        (limited[host], stream.port): stream.name
        for stream in streams
        if stream.number in shared
        for host in limited
        if host in stream.receivers or (host, stream.number) in joiners
    }
    reported: set[str] = set()
    for name, needs, port in _needed(streams, tools):
        host = limited.get(needs, needs)  # a node's interfaces share one port space
        if (host, port) in taken and name not in reported:
            reported.add(name)
            message = (
                f"port {port} on {host} is already used by the socket that the groups of "
                f"{taken[host, port]} share; choose a different port"
            )
            errors.add(("traffic", name), message)


def _check_server_ports(
    streams: Collection[PlanStream], tools: Iterable[PlanTool], errors: ErrorCollector
) -> None:
    """Check that no stream is received on the port of ssmpingd, which binds it for all addresses."""
    for tool, stream in product(tools, streams):
        if tool.program not in {"ssmping", "asmping"} or tool.version != stream.group.version:
            continue
        for host, port in tool.ports:
            if port == stream.port and host in stream.receivers:
                message = (
                    f"port {port} on {host} is needed by ssmpingd; choose a different port for {stream.name}"
                )
                errors.add(("traffic", stream.name), message)


def _needed(streams: Iterable[PlanStream], tools: Iterable[PlanTool]) -> Iterator[tuple[str, str, int]]:
    """Yield (traffic name, host, port) for each port that a tool or stream needs exclusively."""
    for tool in tools:
        yield from ((tool.name, host, port) for host, port in tool.ports)
    for stream in streams:
        if stream.cast is Cast.UNICAST:
            yield from ((stream.name, host, stream.port) for host in stream.receivers)
