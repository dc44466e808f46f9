"""Effects of load on the test host, and whether an evaluation result remains reliable despite that load.

Packet drops on the test host are indistinguishable from network losses. Such drops cast doubt on a failure
that consists only of missing datagrams, and on a pass that depends on datagrams not arriving. They never cast
doubt on a failure caused by an unexpected delivery.

A scheduling delay casts doubt on a failure that would disappear if all times were shifted by that delay. It
also casts doubt on a failure whose time window is too short to leave anything to evaluate.

If the installed corosync aborted because of a race during start-up, the lab did not run the scenario as
written. This casts doubt on every later result, whether it passed or failed.
"""

import math
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from typing import assert_never

from _mcast.plan.types.model import (
    Expectation,
    ExpectCluster,
    ExpectConnections,
    ExpectDelivery,
    ExpectFound,
    ExpectHeal,
    ExpectLoad,
    ExpectMatrix,
    ExpectProgram,
    ExpectQueries,
    ExpectReport,
    ExpectSilence,
    ExpectStop,
    ExpectTables,
    Subject,
)
lazy from _mcast.plan.workloads.corosync import PlanCorosync
lazy from _mcast.plan.workloads.knet import link_timers
from ..observations.history import History
from ..observations.model import HostDisturbance
from . import phrases

_QUEUES = {"backlog": "netdev backlog"}
_HARMLESS = ("capture", "late")
_HEADERS = 62
"""Size in bytes of the Ethernet, IPv6 and UDP headers."""


def losses(history: History, until_s: float, receivers: frozenset[str] | None) -> str:
    """Describe the drops on the test host up to ``until_s`` that could have affected ``receivers``.

    If ``receivers`` is None, include all drops. Drops at a lab switch affect all receivers. Return an empty
    string if there are none.
    """
    hosts = {host.name for host in history.plan.hosts}
    counts: Counter[str] = Counter()
    for record in history.impaired_until(until_s):
        concerns = receivers is None or record.host not in hosts or record.host in receivers
        if record.count and record.what not in _HARMLESS and concerns:
            counts[_place(record)] += record.count
    if not counts:
        return ""
    places = ", ".join(sorted(counts))
    return f"this host dropped {phrases.count(counts.total(), 'frame')} during the run ({places})"


def _place(record: HostDisturbance) -> str:
    if record.what == "socket" and record.host:
        return f"receive buffer of {record.host}"
    return _QUEUES.get(record.what, record.what)


def describe_aborts(records: Iterable[HostDisturbance]) -> str:
    """Describe the corosync daemons that aborted during start-up, or return an empty string."""
    hosts = [record.host for record in records if record.what == "aborted"]
    if not hosts:
        return ""
    return f"corosync on {phrases.listed(hosts)} crashed in a known start-up race"


def lateness_s(history: History, until_s: float) -> float:
    """Return the worst delay of the lab's own event loop, in seconds of scenario time."""
    late = (record.late_s for record in history.impaired_until(until_s) if record.what == "late")
    return max(late, default=0.0)


def longest_delay_s(history: History, until_s: float, from_s: float = -math.inf) -> float:
    """Return the worst delay of the lab, a program or a processor in a period, in scenario seconds."""
    delays = (record.late_s for record in history.impaired_until(until_s) if record.at_s >= from_s)
    return max(delays, default=0.0)


def scheduling_delay(slack_s: float) -> str:
    """Describe a scheduling delay of ``slack_s`` on the test host."""
    return f"this host had a scheduling delay of {phrases.format_time(slack_s)} (scenario time)"


def describe_resolution(history: History, until_s: float) -> str:
    """Describe why a lab in real time cannot decide on which side of a bound a measured time is."""
    if slack_s := longest_delay_s(history, until_s):
        return scheduling_delay(slack_s)
    return (
        f"a lab in real time measures delays only to within {phrases.format_time(history.resolution_s)} "
        "(the virtual backend is exact)"
    )


def describe_queue_overflow(history: History, slack_s: float) -> str:
    """Return a message if a burst of datagrams could have overflowed the queue of a rate-limited link.

    Otherwise return an empty string. After a scheduling delay, all overdue datagrams are sent at once. The
    burst can overflow a queue that is large enough for the scheduled rate.
    """
    plan = history.plan
    queues = [item.queue_bytes for end in plan.impaired_ever for item in end.impairments if item.rate_bit_s]
    bytes_s = sum(
        len(stream.senders) * (stream.size + _HEADERS) * stream.rate_per_s for stream in plan.streams
    )
    if not queues or bytes_s * slack_s < min(queues) / 2:
        return ""
    return f"{scheduling_delay(slack_s)}, and the resulting burst may have overflowed a rate-limited link"


def describe_token_timeout(history: History, expectation: Expectation, slack_s: float) -> str:
    """Return a message if a scheduling delay on the test host could have broken a corosync ring or link.

    Otherwise, return an empty string.
    """
    if not isinstance(expectation, ExpectCluster):
        return ""
    cluster = history.plan.tool(expectation.tool)
    assert isinstance(cluster, PlanCorosync)
    timer, timeout_s = "corosync token", cluster.token_s
    if expectation.throughout and expectation.links_up and slack_s < timeout_s:
        timers_s = (link_timers(cluster, link) for link in cluster.knet.links)
        timer, timeout_s = "kronosnet ping", min(ping_timeout_s for _, ping_timeout_s in timers_s)
    if slack_s < timeout_s:
        return ""
    timeout = phrases.format_time(timeout_s)
    return f"{scheduling_delay(slack_s)}, which is enough to trigger the {timer} timeout of {timeout}"


def end_time_s(expectation: Expectation) -> float:
    """Return the end of the time period that an expectation checks, in seconds."""
    if isinstance(expectation, ExpectTables | ExpectCluster | ExpectConnections):
        return expectation.at_s
    if isinstance(expectation, ExpectReport):
        return expectation.ended_by_s
    if isinstance(expectation, ExpectQueries | ExpectProgram):
        return expectation.until_s
    if isinstance(expectation, ExpectFound):
        return expectation.by_s
    return expectation.subject.until_s


def relax_timing(expectation: Expectation, slack_s: float) -> Expectation:
    """Return a copy of the expectation with a timing tolerance of ``slack_s`` applied.

    Time windows shrink by that amount at both ends, and permitted time ranges grow by that amount.
    Expectation types whose evaluation takes the tolerance as an argument, such as ExpectTables, are returned
    unchanged.
    """
    match expectation:
        case (
            ExpectTables()
            | ExpectQueries()
            | ExpectReport()
            | ExpectCluster()
            | ExpectConnections()
            | ExpectFound()
            | ExpectProgram()
        ):
            return expectation
        case ExpectStop():
            return replace(
                expectation,
                earliest_s=expectation.earliest_s - slack_s,
                latest_s=expectation.latest_s + slack_s,
            )
        case ExpectHeal():
            return replace(
                expectation, by_s=expectation.by_s + slack_s, subject=_narrowed(expectation.subject, slack_s)
            )
        case ExpectSilence():
            return replace(
                expectation,
                at_least_s=max(0.0, expectation.at_least_s - slack_s),
                at_most_s=expectation.at_most_s + slack_s,
                subject=_narrowed(expectation.subject, slack_s),
            )
        case ExpectDelivery() | ExpectMatrix() | ExpectLoad():
            return replace(expectation, subject=_narrowed(expectation.subject, slack_s))
        case _:
            assert_never(expectation)


def _narrowed(subject: Subject, slack_s: float) -> Subject:
    return replace(subject, from_s=subject.from_s + slack_s, until_s=subject.until_s - slack_s)
