"""Explanations for the end hosts: sending the datagram, accepting it, and sending membership reports.

Even if the plan has a host send, receive or respond, the host's firewall may prevent it.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_address

from multicast_harness.analysis.explanation import rules
from multicast_harness.analysis.explanation._reasons import root_cause, root_causes, sentences
from multicast_harness.analysis.explanation.firewalls import (
    drops_datagram,
    drops_queries,
    drops_reports,
    quoted,
)
from multicast_harness.analysis.explanation.model import Hop, HopKind
from multicast_harness.analysis.explanation.subject import Case
from multicast_harness.analysis.observations.phrases import moment, names
from multicast_harness.net.protocols.dialect import Dialect
from multicast_harness.net.protocols.firewall.packet import Direction
from multicast_harness.net.protocols.host_config import HostConfig, IgnoredQuery
from multicast_harness.net.protocols.snooping_config import HeaderCheck
from multicast_harness.plan.types.model import Cast
from multicast_harness.scenario.source.duration import text as seconds


def sender_hop(case: Case, number: int) -> Hop:
    """Return the sender's hop for datagram ``number``, which is the last one due, or -1 if none was due."""
    stream, sender = case.stream, case.sender
    hop = Hop(kind=HopKind.SENDER, device=sender, port="eth0", passes=True, why=_sends(case))
    if sender not in stream.senders:
        why = f"is not a sender of stream {stream.name} (senders: {names(stream.senders)})"
        return _stops(case, hop, why)
    if number < 0:
        return _stops(case, hop, f"does not start sending until {moment(stream.start_s)}")
    flow = case.scene.history.flow(stream.number, sender)
    for first, end, error in flow.refused:
        if first <= number < end:
            rule = drops_datagram(case, sender, Direction.OUT)
            firewall = quoted(case.scene.hosts[sender]) if rule is None else ""
            if rule:
                firewall = root_cause(f"the firewall on {sender} drops the outgoing datagram (rule: {rule})")
            why = f"could not send the datagram because the kernel returned an error: {error}"
            return _stops(case, hop, why, firewall)
    if not any(first <= number < end for first, end in flow.sent):
        return _stops(case, hop, "did not send this datagram, according to the run's records")
    if stream.stays_home:
        return _stops(case, hop, "sends with TTL 0, so the IPv4 multicast datagram never leaves the host")
    return hop


def _stops(case: Case, hop: Hop, why: str, because: str = "") -> Hop:
    reasons = (because,) if because else ()
    cause = sentences(case.scene, f"{hop.device} {why}", root_causes(case.scene, reasons))
    return replace(hop, passes=False, why=why, because=tuple(map(str, reasons)), cause=cause)


def _sends(case: Case) -> str:
    stream = case.stream
    whole = stream.size + (28 if stream.group.version == 4 else 48)
    mtu = case.scene.hosts[case.sender].mtu
    parts = f", in fragments of at most {mtu} bytes" if whole > mtu else ""
    target = case.group if stream.cast is Cast.MULTICAST else f"{case.receiver} by unicast"
    return f"sends a packet of {whole} bytes to {target}{parts}"


def receiver_hop(case: Case, *, unwanted: str, reached: bool, delivered: bool | None) -> Hop:
    """Return the receiver's hop. ``unwanted`` is the reason, if any, why it does not want the datagram.

    If every earlier hop passes and the datagram was not delivered, the remaining suspect is the receiver's
    firewall.
    """
    host = case.scene.hosts[case.receiver]
    hop = Hop(kind=HopKind.RECEIVER, device=host.name, port="eth0", passes=True, why="")
    if unwanted:
        flooded = f"{unwanted}, but the datagram still reaches its interface"
        return _stops(case, hop, flooded if delivered else unwanted)
    if elsewhere := answers_elsewhere(case, case.source):
        return _stops(case, hop, f"drops the datagram because {elsewhere}")
    rule = drops_datagram(case, host.name, Direction.IN)
    if rule:
        return _stops(case, hop, f"drops the datagram in its firewall (rule: {rule})")
    if rule is None and reached and delivered is False:
        why = "did not receive the datagram, although every earlier hop forwards it"
        return _stops(case, hop, why, quoted(host))
    intervals = case.scene.history.members.intervals(case.stream.number, case.receiver)
    since_s = max((start for start, end in intervals if start <= case.at_s < end), default=0.0)
    member = f"has been a member of {case.group} {case.since(since_s)}"
    why = "is listening" if case.stream.cast is Cast.UNICAST else member
    return Hop(kind=hop.kind, device=hop.device, port=hop.port, passes=True, why=why)


def answers_elsewhere(case: Case, source: str) -> str:
    """Explain why the receiver's reverse path filter drops packets from ``source``. Empty if it does not."""
    host = case.scene.hosts[case.receiver]
    address = ip_address(source)
    if not host.strict_reverse_path or case.scene.routes.answers(host, address):
        return ""
    by = case.scene.hosts[case.scene.routes.interface(host, address)].interface
    return f"reverse path filtering is strict (rp_filter=1) and the route to {case.named(source)} uses {by}"


# --- what the receiver's stack reports ----------------------------------------------------------------------


def _machine(case: Case) -> HostConfig | None:
    return case.scene.hosts[case.receiver].emulated.get(Dialect(case.protocol))


def reports_nothing(case: Case) -> str:
    """Explain why no reports leave the receiver. Return an empty string if they do or if this is unknown."""
    machine = _machine(case)
    if machine is not None:
        silent = f"{case.receiver} never sends membership reports (host setting `reports: off`)"
        return "" if machine.reports else root_cause(silent)
    rule = drops_reports(case, case.receiver)
    dropped = f"the firewall on {case.receiver} drops its outgoing membership reports (rule: {rule})"
    return root_cause(dropped) if rule else ""


def fails(case: Case, switch: str) -> str:
    """Describe the switch's header check that the receiver's reports fail. Empty if they pass."""
    machine, config = _machine(case), case.behaviour(switch)
    if machine is None or config is None or not config.snooping:
        return ""
    if not config.reads(router_alert=machine.router_alert):
        return root_cause(
            f"{switch} treats the membership reports from {case.receiver} as ordinary data "
            "because they lack the Router Alert option",
            rules.HEADERS[case.protocol],
        )
    for check in config.checks:
        lacks = _lacks(check, machine)
        if lacks:
            rule = rules.setting(case.scene.switches[switch], config, "checks")
            section = rules.HEADERS[case.protocol]
            return root_cause(
                f"{switch} drops the membership reports from {case.receiver} because {lacks}",
                f"{section}; {rule}",
            )
    return ""


def _lacks(check: HeaderCheck, machine: HostConfig) -> str:
    match check:
        case HeaderCheck.ROUTER_ALERT:
            return "" if machine.router_alert else "they lack the Router Alert option"
        case HeaderCheck.HOPS:
            return "" if machine.hops == 1 else f"their TTL is {machine.hops} instead of 1"
        case HeaderCheck.TRAFFIC_CLASS:
            return ""
        case HeaderCheck.DESTINATION:
            wrong = machine.reports_to
            return "" if wrong is None else f"they are sent to {wrong} instead of the group address"


def unanswered(case: Case, querier: str, group: str = "") -> Iterator[str]:
    """Yield the reason why the receiver does not respond to a querier, or nothing if it should respond.

    If ``group`` is given, the queries are group-specific and addressed to that group (RFC 2236 section 9, RFC
    2710 section 8).
    """
    machine, who = _machine(case), case.receiver
    named = case.named(querier)
    if why := reports_nothing(case):
        yield why
    elif machine is None:
        if querier and (elsewhere := answers_elsewhere(case, querier)):
            yield root_cause(f"{who} drops the queries from {named} because {elsewhere}")
            return
        rule = drops_queries(case, who, querier, group) if querier else ""
        queries = f"queries for {group}" if group else "queries"
        if rule is None:
            yield root_cause(
                f"{who} does not answer the {queries} from {named}; {quoted(case.scene.hosts[who])}",
                statement=f"{who} does not answer the {queries} from {named}, possibly because of firewall "
                "rules that could not be evaluated",
            )
        elif rule:
            yield root_cause(f"the firewall on {who} drops the {queries} from {named} (rule: {rule})")
        elif ignored := _ignores(case, None, querier):
            yield ignored
    elif not machine.answers_queries:
        yield root_cause(f"{who} never answers queries (host setting `answers_queries: off`)")
    elif ignored := _ignores(case, machine, querier):
        yield ignored
    elif delay := _answer_delay(case):
        yield root_cause(f"{delay}, so they arrive too late" if group else delay)


def _answer_delay(case: Case) -> str:
    """Describe the receiver's extra delay in answering queries. Return an empty string if it has none."""
    machine = _machine(case)
    if machine is None or not machine.extra_delay_s:
        return ""
    return f"{case.receiver} delays its answers to queries by {seconds(machine.extra_delay_s)}"


def _ignores(case: Case, machine: HostConfig | None, querier: str) -> str:
    """Explain why the receiver ignores a querier. ``machine`` is None if the host uses the kernel's stack."""
    device = case.scene.device_with(querier)
    config = case.scene.querier_of(device, case.at_s, case.protocol) if device else None
    has_alert = config is None or config.router_alert
    ignores = f"{case.receiver} ignores the queries from {case.named(querier)}"
    no_alert = f"{ignores} because they lack the Router Alert option"
    if not has_alert and case.protocol == "mld":
        return root_cause(no_alert, rules.QUERIES_OF_MLD)
    if machine is None:
        return ""
    nowhere = querier in {"0.0.0.0", "::"}  # noqa: S104  compares a recorded address; no socket is bound
    for one in machine.ignores:
        if one is IgnoredQuery.WITHOUT_ROUTER_ALERT and not has_alert:
            return root_cause(no_alert)
        if one is IgnoredQuery.FROM_ZERO and nowhere:
            return root_cause(f"{ignores} because their source address is unspecified")
        if one is IgnoredQuery.OFF_SUBNET and not nowhere:
            return root_cause(f"{case.receiver} ignores queries whose source address is outside its subnet")
    return ""
