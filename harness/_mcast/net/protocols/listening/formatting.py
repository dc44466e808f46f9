"""Format events and summaries as text, with one sentence per line.

"(here)" marks outgoing frames, which may come from this host or from a guest behind the interface. Times are
rounded to tenths of a second.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import assert_never

from _mcast.text import abbreviate, count
from ..dialect import Dialect, is_link_local_group
from .events import (
    Event,
    GroupLeft,
    GroupReported,
    MalformedReceived,
    MembershipExpired,
    QuerierChanged,
    QuerierTimedOut,
    QueryReceived,
    RouterSeen,
    StreamStarted,
)
from .frames import Vlans
from .listener import Listener
from .queriers import QUERY_INTERVAL_S
from .summary import (
    Group,
    ListenerSummary,
    NetworkSummary,
    OwnMembership,
    QuerierSummary,
    ReportingHost,
    RouterSummary,
    StreamSummary,
)

_HERE = " (here)"
_SHOWN_TIMES = 4
_SHOWN_HOSTS = 8
_SHOWN_LINES = 50
"""The maximum number of lines in each section of the text summary. The JSON output is not truncated."""


def format_duration(value: float) -> str:
    """Format a duration, for example ``130 s``, ``128.1 s`` or ``infinite``."""
    return f"{round(value, 1):.10g} s" if math.isfinite(value) else "infinite"


def format_time(value: float) -> str:
    """Format the time elapsed since listening started with one decimal place, for example ``3.0 s``."""
    return f"{value:.1f} s"


def vlan_suffix(vlans: Vlans) -> str:
    """Return a suffix such as `` in VLAN 20``, or an empty string for untagged frames."""
    return f" in VLAN {'.'.join(map(str, vlans))}" if vlans else ""


def event_line(event: Event) -> str:
    """Format an event as one line that starts with its timestamp."""
    return f"{event.at_s:8.1f} s  {event.dialect.name:<4}  {_describe_event(event)}{vlan_suffix(event.vlans)}"


def _describe_event(event: Event) -> str:
    match event:
        case QueryReceived():
            text = _query(event)
        case QuerierChanged():
            text = _change(event)
        case QuerierTimedOut():
            since = "" if event.last_s is None else f" (last query at {format_time(event.last_s)})"
            text = f"no querier seen for {format_duration(event.for_s)}{since}"
        case GroupReported():
            text = _report(event)
        case GroupLeft():
            where = _HERE if event.here else ""
            text = f"{event.host}{where} leaves {event.group}{_fault_suffix('the leave', event.faults)}"
        case MembershipExpired():
            text = _aged_out(event)
        case RouterSeen():
            text = f"PIM hello from router {event.router}: {_hold_time(event.hold_time_s)}"
        case StreamStarted():
            text = _data(event)
        case MalformedReceived():
            text = f"malformed message from {event.mac.hex(':')}: {event.why}"
        case _:
            assert_never(event)
    return text


def _fault_suffix(subject: str, faults: tuple[str, ...]) -> str:
    return f"; {subject} {', '.join(faults)}" if faults else ""


def _query(event: QueryReceived) -> str:
    query = event.query
    about = "general query" if query.group is None else f"query for {query.group}"
    if query.sources:
        about += f" and {len(query.sources)} sources"
    details = f"v{query.version}, max response time {format_duration(query.max_response_s)}"
    if query.robustness or query.query_interval_s:
        details += f", QRV {query.robustness}, QQIC {format_duration(query.query_interval_s)}"
    where = _HERE if event.here else f" ({event.mac.hex(':')})"
    late = "" if event.silence_s is None else f"; first general query in {format_duration(event.silence_s)}"
    ignored = "" if event.heeded else "; hosts ignore this query"
    zero = (
        "; some switches and hosts ignore queries from the unspecified address"
        if event.source.is_unspecified
        else ""
    )
    wrong = _fault_suffix("the query", event.faults)
    return f"{about} from {event.source}{where}: {details}{late}{zero}{wrong}{ignored}"


def _change(event: QuerierChanged) -> str:
    if event.after is None:
        return f"{event.before} is no longer the querier: {event.why}"
    if event.before is None:
        return f"{event.after} is the querier"
    return f"{event.after} replaces {event.before} as the querier: {event.why}"


def _report(event: GroupReported) -> str:
    where = _HERE if event.here else ""
    again = "is still" if event.again else "is"
    only = "" if event.sources is None else f", only for sources {abbreviate(event.sources, _SHOWN_HOSTS)}"
    wrong = _fault_suffix("the report", event.faults)
    return f"{event.host}{where} {again} a member of {event.group}{only} (v{event.version}){wrong}"


def _aged_out(event: MembershipExpired) -> str:
    why = "although there was a query" if event.asked else "and there was no query"
    return (
        f"the membership of {event.group} aged out: no report for "
        f"{format_duration(event.for_s)} (last report from "
        f"{event.host} at {format_time(event.last_s)}), {why}"
    )


def _data(event: StreamStarted) -> str:
    port = "" if event.port is None else f" port {event.port}"
    if event.here:
        return f"{event.source}{_HERE} sends to {event.group}{port}"
    flooded = ", which this host has not joined" if event.asked is False else ""
    return f"received data for {event.group}{port} from {event.source}{flooded}"


# --- the summary --------------------------------------------------------------------------------------------


def is_routine(event: Event) -> bool:
    """Return whether a listener event is hidden by default.

    Membership refreshes and events about link-local groups are hidden.
    """
    match event:
        case GroupReported(again=True, faults=()):
            return True
        case (
            GroupReported(group=group)
            | GroupLeft(group=group)
            | MembershipExpired(group=group)
            | StreamStarted(group=group)
        ):
            return is_link_local_group(group)
        case _:
            return False


def progress(listener: Listener, listened_s: float, left_s: float) -> str:
    """Format a one-line progress message."""
    queries, groups, streams = listener.counts()
    asked = "1 query" if queries == 1 else f"{queries} queries"
    counts = f"{asked}, {count(groups, 'reported group')}, {count(streams, 'stream')}"
    return f"listened for {listened_s:.0f} s, {max(left_s, 0):.0f} s left: {counts}"


def summary_lines(summary: ListenerSummary, where: str) -> tuple[str, ...]:
    """Format the summary as lines. ``where`` names the interface or capture file."""
    return (f"{where}: listened for {format_duration(summary.listened_s)}", *_lines(summary))


def _lines(summary: ListenerSummary) -> Iterator[str]:
    for network in summary.networks:
        yield from _network(network, summary.listened_s)
    groups = [_group(group) for group in summary.groups if not is_link_local_group(group.group)]
    if local := len(summary.groups) - len(groups):
        groups.append(f"and {count(local, 'link-local group')}")
    yield from _section("reported groups:", groups)
    own = [] if summary.own is None else [_own_membership(membership, summary) for membership in summary.own]
    yield from _section("joined by this host:", own)
    yield from _section("flooded, not joined by this host:", [_stream(stream) for stream in summary.flooded])
    rest = [stream for stream in summary.streams if not stream.flooded]
    yield from _section("data:", [_stream(stream) for stream in rest if stream.pruned])
    yield from _section(
        "data for link-local groups:", [_stream(stream) for stream in rest if not stream.pruned]
    )
    yield from _section("PIM routers:", [_router(router) for router in summary.routers])
    yield from _section(
        "damaged:", [f"{count(entry.count, 'frame')}: {entry.what}" for entry in summary.damaged]
    )
    yield from _section(
        "not in this summary:", [f"{count(entry.count, 'frame')} {entry.what}" for entry in summary.lacking]
    )
    yield from _section("note:", list(summary.notes))


def _section(title: str, lines: list[str]) -> Iterator[str]:
    if lines:
        yield title
        yield from (f"    {line}" for line in lines[:_SHOWN_LINES])
        if len(lines) > _SHOWN_LINES:
            yield f"    and {len(lines) - _SHOWN_LINES} more; use --json for the full list"


def _network(network: NetworkSummary, listened_s: float) -> Iterator[str]:
    name = f"{network.dialect.name}{vlan_suffix(network.vlans)}"
    if network.silent_s is None:
        hint = ""
        if listened_s < QUERY_INTERVAL_S:
            usual = f"the default query interval is {format_duration(QUERY_INTERVAL_S)}"
            hint = f" ({usual}, so listen for longer to be sure)"
        yield f"{name}: no querier seen for {format_duration(listened_s)}{hint}"
    elif network.querier_timed_out:
        last = format_time(listened_s - network.silent_s)
        yield f"{name}: no querier seen for {format_duration(network.silent_s)} (last query at {last})"
    for querier in network.queriers:
        yield f"{name}: {_querier(querier)}"
        yield from (f"    {line}" for line in _querier_details(querier, network))
    yield from (f"    {line}" for line in _election_lines(network))


def _querier(querier: QuerierSummary) -> str:
    versions = " and ".join(f"v{version}" for version in querier.versions)
    dialect = Dialect.of(querier.address).name
    where = _HERE if querier.here else ""
    if not querier.general:
        return f"querier {querier.address}{where} sent only group-specific queries ({dialect} {versions})"
    every = "" if querier.every_s is None else f", every {format_duration(querier.every_s)}"
    queries = "a query" if querier.general == 1 else "queries"
    sent = f"sent {queries} at {_query_times(querier)}"
    return f"querier {querier.address}{where} {sent} ({dialect} {versions}{every})"


def _query_times(querier: QuerierSummary) -> str:
    if querier.general <= _SHOWN_TIMES:
        return ", ".join(format_time(at_s) for at_s in querier.moments_s)
    first = ", ".join(format_time(at_s) for at_s in querier.moments_s[: _SHOWN_TIMES - 1])
    return f"{first} ... {format_time(querier.last_s or 0.0)}, {querier.general} times"


def _querier_details(querier: QuerierSummary, network: NetworkSummary) -> Iterator[str]:
    details = [f"MAC {querier.mac.hex(':')}"]
    if querier.max_response_s is not None:
        details.append(f"max response time {format_duration(querier.max_response_s)}")
    if querier.robustness or querier.query_interval_s:
        details.append(
            f"QRV {querier.robustness or 0}, QQIC {format_duration(querier.query_interval_s or 0.0)}"
        )
    if querier.specific:
        details.append(f"{querier.specific} group-specific quer{'y' if querier.specific == 1 else 'ies'}")
    yield ", ".join(details)
    if querier.other_macs:
        others = f"{querier.other_macs} of this querier's queries came from other MAC addresses"
        yield f"{others}: do two devices use the same IP address?"
    if len(querier.versions) > 1:
        yield "this querier's queries have different versions: do two devices use the same IP address?"
    if querier.address.is_unspecified:
        yield "this querier has no IP address, so some switches and hosts ignore its queries"
    if querier.longest_gap_s is not None and querier.longest_gap_s > network.other_querier_s:
        yield (
            f"it sent no query for {format_duration(querier.longest_gap_s)}, "
            "but other queriers time it out after "
            f"{format_duration(network.other_querier_s)}"
        )
    for fault in querier.faults:
        yield f"its query {fault}"


def _election_lines(network: NetworkSummary) -> Iterator[str]:
    """Describe the election between several queriers (RFC 2236 section 7, RFC 9776 section 6.6.2)."""
    queriers = [querier for querier in network.queriers if querier.general]
    for querier in queriers:
        if querier.wins and len(queriers) > 1:
            yield f"{querier.address} wins the querier election because it has the lowest address"
        if querier.asked_after_losing > 1:
            yield (
                f"{querier.address} sent {querier.asked_after_losing} more queries although another querier "
                "has a lower address: either it does not receive that querier's queries, or it does not "
                "take part in the election"
            )
    versions = {querier.address: querier.versions for querier in queriers}
    if len(set(versions.values())) > 1:
        listed = ", ".join(f"{address} v{max(found)}" for address, found in versions.items())
        yield f"the queriers use different versions: {listed}"


def _group(group: Group) -> str:
    hosts = abbreviate(tuple(_host(host) for host in group.hosts), _SHOWN_HOSTS)
    ended = "" if group.ran_out_s is None else f"; aged out at {format_time(group.ran_out_s)}"
    return f"{group.group}{vlan_suffix(group.vlans)}: {hosts}{ended}"


def _host(host: ReportingHost) -> str:
    where = ", here" if host.here else ""
    only = "" if host.sources is None else f", only for sources {abbreviate(host.sources, _SHOWN_HOSTS)}"
    left = "" if host.left_s is None else f", left at {format_time(host.left_s)}"
    details = f"v{host.version}{where}{only}, last at {format_time(host.last_s)}{left}"
    return f"{host.address} ({details}){_report_faults(host)}"


def _report_faults(host: ReportingHost) -> str:
    return f" whose report {', '.join(host.faults)}" if host.faults else ""


def _own_membership(own: OwnMembership, summary: ListenerSummary) -> str:
    if own.reports:
        times = "once" if own.reports == 1 else f"{own.reports} times"
        return f"{own.group}: reported {times}, last at {format_time(own.last_s or 0.0)}"
    dialect = Dialect.of(own.group)
    queriers = [
        querier
        for network in summary.networks
        if network.dialect is dialect
        for querier in network.queriers
        if querier.general
    ]
    due = any(
        querier.moments_s[0] + (querier.max_response_s or 0.0) < summary.listened_s for querier in queriers
    )
    why = (
        "although there was a query"
        if due
        else "but none is due yet"
        if queriers
        else "and there was no query"
    )
    return f"{own.group}: no report in {format_duration(summary.listened_s)}, {why}"


def _stream(stream: StreamSummary) -> str:
    port = "" if stream.port is None else f" port {stream.port}"
    counts = count(stream.received, "packet")
    if stream.sent:
        counts = f"{count(stream.sent, 'packet')} out" + (
            f" and {stream.received} in" if stream.received else ""
        )
    words = [f"{stream.group}{port} from {stream.source}{vlan_suffix(stream.vlans)}: {counts}"]
    words.append(f"from {format_time(stream.first_s)} to {format_time(stream.last_s)}")
    if stream.pruned and not stream.reported and not stream.asked:
        words.append("no host has reported this group")
    return ", ".join(words)


def _router(router: RouterSummary) -> str:
    hellos = count(router.hellos, "hello")
    return f"{router.router}{vlan_suffix(router.vlans)}: {hellos}, {_hold_time(router.hold_time_s)}"


def _hold_time(hold_time_s: float) -> str:
    """Format the hold time of a PIM hello.

    A router that is shutting down sends 0 (RFC 7761 section 4.9.2).
    """
    return (
        f"hold time {format_duration(hold_time_s)}"
        if hold_time_s
        else "hold time 0 s (the router is shutting down)"
    )
