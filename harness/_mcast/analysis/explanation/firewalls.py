"""Explains how a host's firewall affects the traced datagram, incoming queries and outgoing reports.

``HostFirewall`` evaluates the user's rules. Unsupported rules are quoted without drawing a conclusion.
"""

import re
from dataclasses import replace
from ipaddress import ip_address

from _mcast.name_matching import format_names
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT
from _mcast.net.protocols.firewall.packet import ConntrackState, Direction, Packet, is_established
from _mcast.plan.types.filtering import query_packet, report_packet, report_source
from _mcast.plan.types.model import ActionKind, Cast, PlanHost
from _mcast.plan.types.streams import with_reply_ports
from _mcast.text import abbreviate
lazy from _mcast.net.protocols.firewall.host import HostFirewall, problems
lazy from _mcast.net.protocols.firewall.rules import TooManyRulesError, UnsupportedRuleError
from .reasons import Evidence, possible_cause
from .subject import TracedDatagram
lazy from .lab_hosts.loaded_rules import find_loaded_rule, loaded_firewall

_MAX_QUOTED = 2
_DROPS = re.compile(r"\b(drop|reject)\b", re.IGNORECASE)


def drops_datagram(
    case: TracedDatagram, name: str, direction: Direction, state: ConntrackState | None = None
) -> str | None:
    """Return the firewall rule that drops the datagram at a host.

    ``state`` is the connection tracking state, which is NEW by default.
    Return an empty string if the datagram passes, or None if the rules cannot be evaluated.
    """
    stream = case.stream
    if not stream.is_udp and problems(case.network.hosts[name].firewall, (stream.protocol,)):
        return None
    return drops_packet(case, name, direction, case.to_packet(case.fragments, state))


def drops_only_fragments(case: TracedDatagram, name: str) -> bool:
    """Return whether a firewall that drops an incoming datagram would accept it in one piece."""
    packet = case.to_packet(case.fragments)
    whole = replace(packet, fragments=())
    return bool(packet.fragments) and drops_packet(case, name, Direction.IN, whole) == ""


def drops_exchange(case: TracedDatagram, name: str, direction: Direction) -> str:
    """Return the rule that drops a datagram that may be the reply to an opposite one, or an empty string."""
    reply = replace(case, stream=with_reply_ports(case.stream), sender=case.receiver, receiver=case.sender)
    ends = {Direction.OUT: reply.sender, Direction.IN: reply.receiver}
    is_reply = is_established(direction, lambda step: drops_datagram(reply, ends[step], step) == "")
    return drops_datagram(case, name, direction, ConntrackState.ESTABLISHED if is_reply else None) or ""


def drops_tool_datagram(case: TracedDatagram, name: str, direction: Direction) -> str | None:
    """Like ``drops_datagram``, but consider that a tool's unicast datagram can belong to a connection."""
    stream = case.stream
    rule = drops_datagram(case, name, direction)
    can_be_reply = stream.source_port != 0 and stream.port in {stream.source_port, EPHEMERAL_PORT}
    # The answer to a multicast request starts a new connection.
    answers_group = any(tool.asks_group and tool.name == stream.name for tool in case.network.plan.tools)
    if rule and stream.cast is Cast.UNICAST and can_be_reply and not answers_group:
        return drops_exchange(case, name, direction)
    return rule


def drops_routed_datagram(case: TracedDatagram, ingress: PlanHost, egress: PlanHost, receiver: str) -> str:
    """Return the rule of a router that drops the datagram on its way to ``receiver``.

    Return an empty string if no rule is known to do so, for example because a program may have changed them.
    """
    router = ingress.owner
    has_planned_rules = router in case.network.plan.linux_hosts and not describe_programs(case, router)
    if not has_planned_rules and not case.is_observed:
        return ""
    if (firewall := loaded_firewall(case, router)) is None:
        return ""
    # The trace does not know whether a unicast datagram is a reply.
    states = (
        (ConntrackState.ESTABLISHED, ConntrackState.NEW)
        if case.stream.cast is Cast.UNICAST
        else (ConntrackState.NEW,)
    )
    case = replace(case, destination=receiver)
    for state in states:
        packet = replace(case.to_packet(case.fragments, state), interface=ingress.interface)
        try:
            verdict = firewall.evaluate(packet, egress.interface)
        except UnsupportedRuleError:
            return ""
        if verdict.passes:
            return ""
    return verdict.by


def drops_queries(case: TracedDatagram, name: str, querier: str, group: str = "") -> str | None:
    """Return the firewall rule that drops a querier's queries before they reach the host's stack.

    This checks general queries, or group-specific queries if ``group`` is given. The special return values
    are the same as for ``drops_datagram``.
    """
    query = replace(query_packet(ip_address(querier)), size=case.messages.size)
    if group:
        query = replace(query, destination=ip_address(group))
    return drops_packet(case, name, Direction.IN, query)


def drops_reports(case: TracedDatagram, name: str) -> str | None:
    """Return the firewall rule that drops a host's outgoing membership reports.

    Return an empty string if the reports pass, or None if the rules cannot be evaluated.
    """
    host = case.network.hosts[name]
    group = ip_address(case.group)
    is_legacy = case.protocol == "igmp" and host.forced_version.get(Dialect.IGMP) in {1, 2}
    report = report_packet(report_source(host, group), group, records=not is_legacy)
    return drops_packet(case, name, Direction.OUT, replace(report, size=case.messages.size))


def drops_packet(case: TracedDatagram, name: str, direction: Direction, packet: Packet) -> str | None:
    """Like ``drops_datagram``, but for any packet."""
    host = case.network.hosts[name]
    is_recorded = case.is_observed and case.recorded_filters(host.owner) is not None
    has_own_rules = case.network.hosts[host.owner].init or (
        host.forwards and host.owner in case.network.plan.linux_hosts
    )
    # For other streams, ``lab_hosts.findings`` applies the diagnosis of the host's state.
    if is_recorded or has_own_rules or (case.program and describe_changers(case, name)):
        rule = find_loaded_rule(case, host, direction, packet)
        if rule or is_recorded:
            return rule
    return _planned_rule(case, host, direction, packet)


def _planned_rule(case: TracedDatagram, host: PlanHost, direction: Direction, packet: Packet) -> str | None:
    """Like ``drops_datagram``, but evaluate only the ``firewall`` that the scenario specifies."""
    if not host.firewall:
        return ""
    try:
        firewall = HostFirewall.of(host.firewall, case.network.plan.addresses_of(host))
        assert firewall is not None
        ruling = firewall.evaluate(direction, replace(packet, interface=host.interface))
    except TooManyRulesError, UnsupportedRuleError:
        return None
    if ruling.passes:
        return "" if ruling.is_certain else None
    changers = describe_changers(case, host.name)
    return f"{ruling.by}, unless {changers} changed the rules" if changers else ruling.by


def trace_linux_state(case: TracedDatagram, *names: str) -> Evidence:
    """Name the hosts whose Linux state is in effect at the traced time, because only the kernel evaluates it.

    ``names`` defaults to the sender, the receiver and the routers. Return an empty string if there are none.
    """
    network = case.network
    routers = (host.name for host in network.plan.routers)
    hosts = [network.hosts[name] for name in names or (case.sender, case.receiver, *routers)]
    changed = {
        step.action.target for step in network.until(case.at_s) if step.action.kind is ActionKind.LINUX
    }
    owners = dict.fromkeys(host.owner for host in hosts if host.has_linux_state or host.owner in changed)
    if not owners:
        return ""
    changed_ports = network.changes.cite_live_ports(owners)
    mismatch = changed_ports and f"; they may not match the changed switch ports{changed_ports}"
    state = "files and units" if any(host.init for host in hosts) else '"linux" commands and files'
    reason = possible_cause(
        f"the {state} of {format_names(owners)} are a possible cause, but this "
        f"explanation cannot evaluate them{mismatch}"
    )
    return replace(reason, includes_effect=True)


def describe_changers(case: TracedDatagram, name: str) -> str:
    """Name the programs or commands that may have changed a host's planned state, or return ""."""
    commands = f'the "linux" commands of {case.network.hosts[name].owner}'
    return describe_programs(case, name) or (commands if trace_linux_state(case, name) else "")


def describe_programs(case: TracedDatagram, *names: str) -> str:
    """Name the user programs that may have changed the state of hosts. Return "" if there are none."""
    owners = dict.fromkeys(case.network.hosts[name].owner for name in names)
    log = case.network.history.programs
    found = [f"{program} on {owner}" for owner in owners for program in log.started_on(owner, case.at_s)]
    return abbreviate(found, _MAX_QUOTED)


def trace_firewall(host: PlanHost) -> Evidence:
    """Quote a host's firewall rules, preferring the rules that drop packets.

    Return an empty string if the host has no firewall rules.
    """
    if not host.firewall:
        return ""
    dropping = [command for command in host.firewall if _DROPS.search(f"{command} {command.text}")]
    found = dropping or host.firewall
    rules = [f"`{command}`" if not command.text else f"a ruleset for {command.tool}" for command in found]
    listed = abbreviate(rules, _MAX_QUOTED)
    return possible_cause(
        f"{host.name} has firewall rules that could not be evaluated: {listed}",
        statement=f"the firewall on {host.name} is a possible cause, but its rules could not be evaluated",
    )
