"""Plan the streams of a scenario: their senders, their receivers and the stream numbers in their datagrams.

A stream is first planned without an end time, because the duration of the scenario may depend on the
expectations about the stream. :func:`finish` then sets the end time and the non-member hosts at which traffic
is recorded.
"""

from collections.abc import Container, Iterator, Mapping
from dataclasses import replace

from _mcast.net.protocols.firewall.packet import UDP, VRRP
from _mcast.scenario.sections.connections import Connections
from _mcast.scenario.sections.tools import ToolUse
from _mcast.scenario.sections.traffic import Bulk, Mesh, Stream, Traffic
from ..resolve.names import ErrorCollector, Loc, Names
from ..resolve.times import TimeResolver
from ..types.model import Cast, PlanStream
from ..types.tools import PlanTool


class Streams:
    """Looks up the streams and probe tools of a plan by name.

    One name can refer to several streams: one per group, or a multicast and a unicast stream for a mesh.
    """

    def __init__(self, streams: tuple[PlanStream, ...], tools: tuple[PlanTool, ...] = ()) -> None:
        self.all = streams
        self.tools = tools
        self._by_name: dict[str, tuple[PlanStream, ...]] = {}
        for stream in streams:
            self._by_name[stream.name] = (*self._by_name.get(stream.name, ()), stream)

    @property
    def multicast(self) -> tuple[PlanStream, ...]:
        """The multicast streams."""
        return tuple(stream for stream in self.all if stream.cast is Cast.MULTICAST)

    def tool(self, name: str, loc: Loc, errors: ErrorCollector) -> PlanTool | None:
        """Return the probe tool with the given name.

        If there is no such tool, report an error and return None.
        """
        found = next((tool for tool in self.tools if tool.name == name), None)
        if found is None and name in self._by_name:
            errors.add(loc, f'{name} is not a probe tool; use "deliver: {name}" instead')
        elif found is None:
            errors.add_unknown(loc, "tool", name, (tool.name for tool in self.tools))
        return found

    def named(self, name: str, by: Cast, loc: Loc, errors: ErrorCollector) -> tuple[PlanStream, ...]:
        """Return the streams with the given name, one per group, or an empty tuple on error.

        A mesh has both a multicast and a unicast stream, and ``by`` selects which of the two is returned.
        """
        if any(tool.name == name for tool in self.tools):
            errors.add(loc, f'{name} is a probe tool, not a stream; use "reports: {name}" instead')
            return ()
        if name not in self._by_name:
            errors.add_unknown(loc, "stream", name, self._by_name)
            return ()
        found = tuple(stream for stream in self._by_name[name] if stream.cast is by)
        if not found:
            errors.add((*loc[:-1], "by"), f"{name} is not a mesh, so it has no {by.value} traffic")
        return found


def plan_streams(
    traffic: dict[str, Traffic],
    names: Names,
    times: TimeResolver,
    errors: ErrorCollector,
    with_programs: Container[str],
) -> tuple[PlanStream, ...]:
    """Plan all streams of a scenario, numbering them from 1.

    The hosts in ``with_programs`` are not default receivers, because Linux would deliver the group to a
    program whose own join has failed.

    The ``watchers`` field is still empty, and a stream has no end time unless the scenario file sets one.
    """
    found: list[PlanStream] = []
    for name, written in traffic.items():
        if isinstance(written, ToolUse | Bulk | Connections):
            continue
        start_s, stop_s = times.traffic_times_s(name, written.start, written.stop)
        streams: tuple[PlanStream, ...]
        if isinstance(written, Mesh):
            streams = _mesh(name, written, start_s, stop_s, names, errors)
        else:
            stream = _stream(name, written, start_s, stop_s, names, errors)
            if "receivers" not in written.model_fields_set:
                receivers = tuple(host for host in stream.receivers if host not in with_programs)
                stream = replace(stream, receivers=receivers)
            streams = tuple(replace(stream, group=group) for group in written.all_groups)
        found += [phase for stream in streams for phase in _phases(stream, names.starts)]
    return tuple(replace(stream, number=number) for number, stream in enumerate(found, start=1))


def bulk_times(traffic: dict[str, Traffic], times: TimeResolver) -> dict[str, tuple[float, float]]:
    """Return the start and stop times of each bulk flow."""
    flows = ((name, written) for name, written in traffic.items() if isinstance(written, Bulk))
    return {name: times.traffic_times_s(name, written.start, written.stop) for name, written in flows}


def plan_marks(traffic: dict[str, Traffic]) -> tuple[tuple[str, int], ...]:
    """Return the name and DSCP of each traffic entry that is marked."""
    return tuple((name, dscp) for name, written in traffic.items() if (dscp := getattr(written, "dscp", 0)))


def _phases(stream: PlanStream, starts: Mapping[str, float]) -> Iterator[PlanStream]:
    """Split a stream into several streams if some of its hosts start late.

    There is one additional stream for each distinct start time.
    """
    hosts = (*stream.senders, *stream.receivers)
    late = {name for name, at_s in starts.items() if at_s > stream.start_s}
    if late.isdisjoint(hosts):
        yield stream
        return
    since = {name: max(stream.start_s, starts.get(name, 0.0)) for name in hosts}
    for start_s in sorted(set(since.values())):
        new = tuple(name for name in stream.senders if since[name] == start_s)
        if stream.cast is Cast.MULTICAST:
            if new:
                yield replace(stream, senders=new, start_s=start_s)
            continue
        before = tuple(name for name in stream.senders if since[name] < start_s)
        arriving = tuple(name for name in stream.receivers if since[name] == start_s)
        if before and arriving:
            yield replace(stream, senders=before, receivers=arriving, start_s=start_s)
        if new:
            there = tuple(name for name in stream.receivers if since[name] <= start_s)
            yield replace(stream, senders=new, receivers=there, start_s=start_s)


def _stream(
    name: str, written: Stream, start_s: float, stop_s: float, names: Names, errors: ErrorCollector
) -> PlanStream:
    loc: Loc = ("traffic", name)
    empty = f"no host sends {name}"
    senders = names.who(written.senders, (*loc, "senders"), errors, everyone=names.nodes, if_empty=empty)
    protocol, port = (VRRP, 0) if written.pattern == "keepalived" else (UDP, written.port)
    if protocol == VRRP and "port" in written.model_fields_set:
        errors.add((*loc, "port"), 'VRRP (IP protocol 112) has no ports; remove "port"', key=True)
    return PlanStream(
        name=name,
        number=0,
        cast=Cast.MULTICAST,
        group=written.group,
        protocol=protocol,
        port=port,
        source_specific=written.source_specific,
        senders=senders,
        receivers=names.who(written.receivers, (*loc, "receivers"), errors, everyone=names.nodes),
        period_s=1 / written.rate,
        burst=written.burst,
        size=written.size,
        ttl=written.ttl,
        start_s=start_s,
        stop_s=stop_s,
    )


def _mesh(
    name: str, written: Mesh, start_s: float, stop_s: float, names: Names, errors: ErrorCollector
) -> tuple[PlanStream, PlanStream]:
    loc: Loc = ("traffic", name, "mesh")
    before = len(errors)
    nodes = names.who(written.mesh, loc, errors, everyone=names.nodes)
    if len(nodes) < 2 and len(errors) == before:
        errors.add(loc, f"{name} needs at least two nodes")
    multicast = PlanStream(
        name=name,
        number=0,
        cast=Cast.MULTICAST,
        group=written.group,
        port=written.port,
        senders=nodes,
        receivers=nodes,
        period_s=written.interval,
        size=written.size,
        ttl=written.ttl,
        start_s=start_s,
        stop_s=stop_s,
    )
    unicast = replace(multicast, cast=Cast.UNICAST, port=written.port + 1)
    return multicast, unicast


def finish(
    streams: tuple[PlanStream, ...], duration_s: float, leavers: frozenset[tuple[str, int]], names: Names
) -> tuple[PlanStream, ...]:
    """Return the streams with their end times and ``watchers`` fields set.

    ``leavers`` holds a (node, stream number) pair for every leave on the timeline. The watchers are the hosts
    that are not group members for the whole run: routers, and nodes that join later, leave or never join.
    """
    finished: list[PlanStream] = []
    for stream in streams:
        always = {name for name in stream.receivers if (name, stream.number) not in leavers}
        watchers = tuple(name for name in names.hosts if name not in always)
        finished.append(
            replace(
                stream,
                stop_s=min(stream.stop_s, duration_s),
                watchers=watchers if stream.cast is Cast.MULTICAST else (),
            )
        )
    return tuple(finished)
