"""Applies the recorded diagnosis of the hosts' kernel state to the hops of a lost datagram.

A lab records the state once, at the end of the run. The diagnosis therefore applies to an earlier datagram
only if the loss has lasted since then and nothing is known to have changed the state in between.
"""

import math
from collections.abc import Callable, Iterator
from dataclasses import replace

from _mcast.analysis.observations.host_checks import HostChecked
from _mcast.analysis.observations.phrases import format_time
from _mcast.net.protocols.firewall.packet import Direction
from _mcast.plan.types.routing import stays_on_link
from ..firewalls import (
    describe_changers,
    describe_programs,
    drops_datagram,
    trace_firewall,
    trace_linux_state,
)
from ..hosts import trace_no_reports
from ..model import Hop, HopKind
from ..reasons import root_causes, sentences
from ..receiver_groups import explain_not_reported, explain_not_wanted, is_watched_at_interface
from ..subject import TracedDatagram
from ..tools.messages import between_cluster_interfaces
from .bridges import with_dropping_bridge
from .passages import Passage, passages

HOST_KINDS = frozenset({HopKind.SENDER, HopKind.ROUTER, HopKind.RECEIVER})
_LEARNED = frozenset({"route", "membership"})
"""The faults in state that also depends on other devices and on the traffic."""


def with_unplanned_state(
    case: TracedDatagram,
    number: int,
    hops: tuple[Hop, ...],
    trace_network: Callable[[TracedDatagram], Iterator[Hop]],
) -> tuple[Hop, ...]:
    """Revise the hops of the lost datagram ``number`` for the hosts' own daemons, rules and bridges.

    A receiver that has not joined cannot be the one that kept the datagram from its interface.
    """
    if unjoined := explain_not_wanted(case):
        has_other_drop = hops[-1].why != unjoined or any(hop.passes is False for hop in hops[:-1])
        if has_other_drop or not is_watched_at_interface(case):
            return hops
        why = f"{unjoined}, and the datagram does not reach its interface"
        hops = (*hops[:-1], replace(hops[-1], passes=True, why=why, cause=""))
    between = between_cluster_interfaces(case)
    hops = with_dropping_bridge(between, with_host_findings(between, number, hops), trace_network)
    if unjoined and all(hop.passes for hop in hops) and any(hop.unknown for hop in hops[1:-1]):
        doubt = f"{case.receiver} {unjoined}, and a daemon or a bridge may require a join"
        hops = (*hops[:-1], replace(hops[-1], unknown=doubt))
    return hops


def with_host_findings(case: TracedDatagram, number: int, hops: tuple[Hop, ...]) -> tuple[Hop, ...]:
    """Revise the hops of the lost datagram ``number`` at the hosts whose state the plan does not know.

    If no other hop is known to drop the datagram, each such host either drops it or is marked as unknown.
    """
    path = passages(case)
    places = [index for index, hop in enumerate(hops) if hop.kind in HOST_KINDS][: len(path)]
    checks = [_applicable_check(case, number, passage) for passage in path]
    revised = list(hops)
    changer = ""  # the first host that may change the TTL
    for index, passage, check in zip(places, path, checks, strict=True):
        may_change_ttl = check.changes_ttl if check else _may_change_ttl(case, passage)
        changer = changer or (passage.host if may_change_ttl else "")
        revised[index] = _revise_planned_drop(case, hops[index], passage, check, changer)
        if changer and check is not None and check.fault == "ttl":
            checks[checks.index(check)] = replace(check, is_certain=False)
    if any(hop.passes is False for hop in revised):
        return tuple(revised)
    unchecked = [_interface(passage) for passage, check in zip(path, checks, strict=True) if check is None]
    for index, passage, check in zip(places, path, checks, strict=True):
        if check is None:
            revised[index] = _unchecked_hop(case, revised[index], _interface(passage), unchecked)
        else:
            revised[index] = _checked_hop(case, revised[index], passage, check)
    return tuple(revised)


def _may_change_ttl(case: TracedDatagram, passage: Passage) -> bool:
    """Return whether a host without a diagnosis may have a rule that changes the traced TTL."""
    if case.is_observed and passage.incoming is None:  # the lab saw the TTL after the sender's rules
        return False
    return bool(describe_changers(case, _interface(passage)))


def _interface(passage: Passage) -> str:
    return (passage.incoming or passage.sender).name


def _applicable_check(case: TracedDatagram, number: int, passage: Passage) -> HostChecked | None:
    """Return the diagnosis of a passage, or None if there is none or if it may not apply to the datagram."""
    history = case.network.history
    check = history.host_checks.get(passage.key)
    if check is None or any(
        history.flow(case.stream.number, case.sender).heard.get(case.receiver, b"")[number:]
    ):
        return None
    changed = set(_changed_hosts(case))
    # A program's flow is diagnosed only if it lasts until the end.
    has_ended = not case.is_observed and case.stream.stop_s < history.plan.duration_s
    if check.fault in _LEARNED and (changed or has_ended):
        return None
    return None if passage.host in changed else check


def _changed_hosts(case: TracedDatagram) -> Iterator[str]:
    """Yield the devices with a step, a reset, or a program start or exit after the datagram."""
    network = case.network
    for step in network.steps:
        if step.at_s > case.at_s:
            for device in step.action.devices or network.hosts:
                yield network.hosts[device].owner if device in network.hosts else device
    yield from (reset.host for reset in network.history.resets if reset.at_s > case.at_s)
    for execution in network.history.programs.executions:
        if (execution.exited or execution.started).at_s > case.at_s:
            yield execution.started.host


def _revise_planned_drop(
    case: TracedDatagram, hop: Hop, passage: Passage, check: HostChecked | None, ttl_changer: str
) -> Hop:
    """Name the rule that made a send fail, or qualify a drop that rests on the planned routes or TTL."""
    if hop.passes is not False:
        return hop
    if hop.kind is HopKind.SENDER and hop.because and check is not None and check.is_certain:
        return _dropping_hop(case, hop, check)
    starts_later = case.network.history.programs.started_on(passage.host, math.inf)
    if (
        hop.kind is HopKind.ROUTER
        and not hop.rule
        and starts_later
        and not describe_programs(case, _interface(passage))
    ):
        return replace(hop, cause=sentences(case.network, hop.cause, "its programs have not started yet"))
    is_ttl_drop = hop.kind is HopKind.ROUTER and passage.stream.ttl <= 1
    if not is_ttl_drop or not ttl_changer or stays_on_link(case.stream.group):
        return hop
    if check is None:
        doubt = f"this assumes that no rule on {ttl_changer} changes the TTL"
        return replace(hop, cause=sentences(case.network, hop.cause, doubt))
    unknown = f"the TTL at {passage.host} is unknown, because a rule on {ttl_changer} may change it"
    return replace(
        hop, passes=True, why=f"may route the datagram: {unknown}", unknown=unknown, rule="", cause=""
    )


def _checked_hop(case: TracedDatagram, hop: Hop, passage: Passage, check: HostChecked) -> Hop:
    # Without a route, a router may simply not be the one that is meant to forward the stream.
    if check.is_certain and (check.is_routed or not passage.has_other_route):
        return _dropping_hop(case, hop, check)
    recorded = f"the state of {check.host} at {format_time(check.at_s)}"
    if check.finding:
        unknown = f"{recorded} shows a possible cause: {check.finding}"
    else:
        unknown = f"the diagnosis found no cause in {recorded} ({', '.join(check.checked)})"
    why = f"may route the datagram: {unknown}" if hop.kind is HopKind.ROUTER else f"{hop.why}; {unknown}"
    return replace(hop, why=why, unknown=unknown)


def _dropping_hop(case: TracedDatagram, hop: Hop, check: HostChecked) -> Hop:
    recorded = f"this is the kernel state of {check.host} at the end of the run ({format_time(check.at_s)})"
    # A routing daemon forwards a group only to the networks from which it receives reports.
    silence = trace_no_reports(case) if check.fault == "route" else ""
    unjoined = explain_not_reported(case) if check.fault == "route" else ""
    because = (recorded, str(silence), unjoined, check.remedy and f"fix: {check.remedy}")
    return replace(
        hop,
        passes=False,
        why=check.finding,
        because=tuple(filter(None, because)),
        rule="",
        unknown="",
        cause=sentences(
            case.network, f"at the end of the run, {check.finding}", root_causes(case.network, [silence])
        ),
    )


def _unchecked_hop(case: TracedDatagram, hop: Hop, interface: str, unchecked: list[str]) -> Hop:
    """Mark a host as unknown if its firewall, its commands or its programs may have dropped the datagram."""
    unknown = ""
    if hop.kind is HopKind.SENDER and drops_datagram(case, interface, Direction.OUT) is None:
        unknown = str(trace_firewall(case.network.hosts[interface]))
    elif trace_linux_state(case, interface):
        unknown = str(trace_linux_state(case, *unchecked))
    elif describe_programs(case, interface) and not hop.unknown:
        programs = describe_programs(case, *unchecked)
        unknown = f"programs may have changed addresses, routes or firewall rules ({programs})"
    if not unknown:
        return hop
    planned = "may route the datagram" if hop.kind is HopKind.ROUTER else hop.why
    return replace(hop, why=f"{planned}; its state was not checked", unknown=hop.unknown or unknown)
