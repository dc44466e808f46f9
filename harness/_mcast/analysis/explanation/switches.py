"""Explains a switch's forwarding decision for an egress port, using the history of its snooping tables.

The tables at the time of the datagram are reconstructed from the records and loaded into
``ForwardingTables``, which makes the decision. This module only describes the decision. A native Linux bridge
floods until a querier is known but does not report this as a mode (docs/internals/kernel-quirks.md), so that
behaviour is added here.
"""

from collections.abc import Iterator
from ipaddress import ip_address
from typing import assert_never

from _mcast.net.protocols.bridge_table import MAX_BRIDGE_SOURCES, is_source_list_full
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import never_pruned
from _mcast.net.protocols.forwarding_rules import ForwardingRule, ForwardingTables
from _mcast.net.protocols.snooping_config import FloodUntil, Lookup, SnoopingConfig
from _mcast.net.wire.ethernet import multicast_mac
from _mcast.scenario.source.duration import text as seconds
from _mcast.text import count
from ..observations.causes import in_brackets
from ..observations.model import TableUpdate
from ..observations.phrases import format_time, names
from ..observations.switch_log import Tables, read_filter
from . import rules
from .forwarding_tables import forwarding
from .members import trace_missing_member
from .model import Hop, HopKind
from .queriers import (
    describe_querier_change,
    response_time_s,
    trace_never_queried,
    trace_unrecognised_querier,
)
from .reasons import Evidence, cause_of_drop, is_transient, root_cause, root_causes, sentences
from .receiver_groups import downstream_interfaces, explain_not_reported, explain_not_wanted
from .routed_path import trace_missing_proxy_join
from .routers import trace_missing_router_port
from .subject import TracedDatagram

Finding = tuple[str, Iterator[Evidence], str]
"""A switch's forwarding decision as a tuple: its description, the reasons for it, and the cited rule."""
_SETTINGS_OF_RULES = {
    ForwardingRule.NOT_SNOOPING: ("snooping",),
    ForwardingRule.NO_MEMBER: ("snooping",),
    ForwardingRule.SOURCE_REFUSED: ("snooping", "source_filtering"),
    ForwardingRule.SPARED: ("no_unregistered_ports",),
    ForwardingRule.UNREGISTERED_FLOODS: ("unregistered",),
    ForwardingRule.UNREGISTERED_TO_ROUTERS: ("snooping", "unregistered"),
    ForwardingRule.UNREGISTERED_DROPPED: ("snooping", "unregistered"),
}
"""The scenario keys of the settings without which a switch would not apply a forwarding rule."""
_MAX_REASONS = 5
"""The maximum number of reasons that are shown as evidence for a switch's forwarding decision.

The cause in the summary is derived from all reasons, including the reasons that are not shown.
"""


def forwarding_hop(case: TracedDatagram, switch: str, port: str, why: str) -> Hop:
    """Return the hop of a switch that forwards the datagram without consulting its snooping tables."""
    cause = sentences(case.network, why)
    return Hop(kind=HopKind.SWITCH, device=switch, port=port, passes=True, why=why, cause=cause)


def switch_hop(case: TracedDatagram, switch: str, port: str) -> Hop:
    """Return the switch's decision about forwarding the datagram through ``port``."""
    config = case.behaviour(switch)
    if config is None:
        why = f"{switch} does not support MLD snooping and floods all IPv6 multicast"
        return forwarding_hop(case, switch, port, why)
    tables = case.tables(switch)
    plane = forwarding(case.network.switches[switch], config, tables)
    rule = plane.rule(case.stream.group, ip_address(case.source), port)
    why, because, cited = _PortRules(case, switch, port, config, tables, plane).explain(rule)
    reasons = tuple(because)
    cause = _cause(case, rule, why, reasons)
    changed = case.cite(switch, *_SETTINGS_OF_RULES.get(rule, ()))
    if changed and changed not in cause:
        cause = sentences(case.network, cause, f"the snooping settings of {switch} have changed{changed}")
    return Hop(
        kind=HopKind.SWITCH,
        device=switch,
        port=port,
        passes=rule.passes,
        why=why,
        because=tuple(map(str, reasons[:_MAX_REASONS])),
        rule=cited,
        knew=_summarise_tables(case, tables, plane),
        cause=cause,
        is_transient=is_transient(reasons),
    )


def _cause(case: TracedDatagram, rule: ForwardingRule, why: str, reasons: tuple[Evidence, ...]) -> str:
    """State the cause of a switch's decision in complete sentences."""
    network = case.network
    causes = root_causes(network, reasons)
    if rule.passes or rule is ForwardingRule.SOURCE_REFUSED:
        return sentences(network, why, causes)
    if rule is ForwardingRule.SPARED:  # the exclusion is a cause in itself
        return sentences(network, cause_of_drop(network, why, reasons) if causes else "", why)
    return cause_of_drop(network, why, reasons)


def _summarise_tables(case: TracedDatagram, tables: Tables, plane: ForwardingTables) -> str:
    """Summarise the tables for the group: ``member ports: p1 p4; router ports: none; querier: none``."""
    if not plane.snooping:
        return ""
    members = tuple(
        f"{port} ({text})" if (text := tables.filters.get((case.group, port))) else port
        for port in tables.groups.get(case.group, ())
    )
    return (
        f"member ports: {names(members)}; router ports: {names(tables.router_ports)}; "
        f"querier: {tables.querier or 'none'}"
    )


class _PortRules:
    """Explains which forwarding rules apply at one switch port, and why."""

    def __init__(
        self,
        case: TracedDatagram,
        switch: str,
        port: str,
        config: SnoopingConfig,
        tables: Tables,
        plane: ForwardingTables,
    ) -> None:
        self._case = case
        self._switch = switch
        self._port = port
        self._config = config
        self._tables = tables
        self._plane = plane
        self._planned = case.network.switches[switch]
        self._place = f"port {case.towards(switch, port)} on {switch}"
        self._protocol = case.protocol

    def explain(self, rule: ForwardingRule) -> Finding:
        """Return the description, reasons and citation for a forwarding rule."""
        match rule:
            case ForwardingRule.NOT_SNOOPING:
                found = self._floods()
            case ForwardingRule.NEVER_PRUNED:
                found = self._never_pruned()
            case ForwardingRule.MEMBER:
                found = self._member()
            case ForwardingRule.ROUTER_PORT | ForwardingRule.NO_MEMBER:
                found = self._router_port_or_not(rule)
            case ForwardingRule.SOURCE_REFUSED:
                found = self._source_excluded()
            case ForwardingRule.SPARED:
                found = self._excluded_from_flooding()
            case (
                ForwardingRule.UNREGISTERED_FLOODS
                | ForwardingRule.UNREGISTERED_TO_ROUTERS
                | ForwardingRule.UNREGISTERED_DROPPED
            ):
                found = self._without_members(rule)
            case _:
                assert_never(rule)
        return found

    def _router_port_or_not(self, rule: ForwardingRule) -> Finding:
        cited = rules.MEMBERS_AND_ROUTERS[self._protocol]
        if rule is ForwardingRule.ROUTER_PORT:
            line = self._case.last_router_line(self._switch, self._port)
            if line is not None and line.cause.kind is CauseKind.CROWDED:
                return self._over_port_limit(line)
            return f"{self._place} is a router port", self._router_port_history(line), cited
        group = self._case.group
        why = f"{self._place} is neither a member port for {group} nor a router port"
        if group in self._tables.deserted:
            why = (
                f"{self._place} is not a router port, and {group} is forwarded only to router ports because "
                "it remains registered for a while after its last member has left"
            )
        return why, self._why_not_egress(), cited

    def _router_port_history(self, line: TableUpdate | None) -> Iterator[Evidence]:
        yield from self._since(line)
        case = self._case
        is_learned = self._port not in self._config.static_router_ports
        queries = case.queries(self._switch, port=self._port)
        if is_learned and queries and case.network.device_with(queries[-1].source) == case.receiver:
            yield root_cause(f"{case.receiver} has sent queries, so its port receives all groups")

    def _over_port_limit(self, line: TableUpdate) -> Finding:
        limit = count(self._config.most_groups_per_port, "group")
        why = (
            f"{self._place} exceeded its limit of {limit} at "
            f"{format_time(line.at_s)} and now receives all groups"
        )
        return why, iter(()), self._setting("most_groups_per_port")

    def _without_members(self, rule: ForwardingRule) -> Finding:
        no_members = f"{self._switch} has no members for {self._case.group}"
        match rule:
            case ForwardingRule.UNREGISTERED_FLOODS:
                cited = self._setting("unregistered", "flood_until")
                return f"{no_members} and floods unregistered groups", self._unregistered(), cited
            case ForwardingRule.UNREGISTERED_TO_ROUTERS:
                routers = names(self._tables.router_ports)
                why = f"{no_members} and forwards unregistered groups only to router ports ({routers})"
                return why, self._why_not_egress(), self._setting("unregistered")
            case _:
                why = f"{no_members} and drops unregistered groups"
                return why, self._why_dropped(), self._setting("unregistered")

    def _why_dropped(self) -> Iterator[Evidence]:
        """Explain the drop of an unregistered group. With any other setting, a router port would get it."""
        case = self._case
        is_wanted = case.network.hosts[case.receiver].forwards or not explain_not_reported(case)
        # A host on the port itself can register the group, so its missing membership is the cause.
        is_local = case.network.peer(self._switch, self._port) == case.receiver and not explain_not_wanted(
            case
        )
        if not is_wanted or is_local or self._port not in self._tables.router_ports:
            yield from self._why_not_egress()
            return
        yield root_cause(
            f"{self._switch} has no members for {case.group} and drops unregistered groups (unregistered: "
            f"drop), even towards its router port {case.towards(self._switch, self._port)}"
        )
        yield from map(str, self._why_not_egress())

    def _setting(self, name: str, *more: str) -> str:
        return rules.setting(self._planned, self._config, name, name, *more)

    def _since(self, line: TableUpdate | None) -> Iterator[str]:
        if line is not None and line.present:
            yield f"the table entry has existed {self._case.since(line.at_s)}{in_brackets(line.cause)}"

    def _floods(self) -> Finding:
        mode, config, switch = self._tables.mode, self._config, self._switch
        if not config.snooping:
            why = f"{switch} floods all groups because {self._protocol.upper()} snooping is disabled"
            return why, iter(()), self._setting("snooping")
        if mode is not None and mode.cause.kind is CauseKind.TABLE_OVERFLOWED:
            return self._describe_overflow(), self._mode_since(), self._setting("most_groups")
        if self._case.is_native(switch) and (hidden := self._inferred_flooding()):
            return hidden, iter(()), self._setting("flood_until")
        if self._waits_for_a_querier():
            why = f"{switch} floods all groups until it detects a querier"
            return why, self._no_querier(), self._setting("flood_until")
        if mode is None:
            return f"{switch} floods all groups because snooping has not started yet", iter(()), ""
        return f"{switch} floods all groups{in_brackets(mode.cause)}", self._mode_since(), ""

    def _describe_overflow(self) -> str:
        limit = count(self._config.most_groups, "group")
        return f"{self._switch} floods all groups because its snooping table overflowed (limit: {limit})"

    def _inferred_flooding(self) -> str:
        """Infer why a Linux bridge floods multicast although the bridge has not reported any flooding.

        Return an empty string if no cause is found or no querier is known.
        """
        lines = self._case.querier_lines(self._switch)
        if not lines or not lines[-1].present:
            return ""
        began_s = lines[-1].at_s
        response_s = response_time_s(self._case, lines[-1].address)
        if self._case.at_s - began_s > response_s + 1.0:
            return ""
        return (
            f"{self._switch} floods all groups for {seconds(response_s)} while hosts answer the first query"
        )

    def _waits_for_a_querier(self) -> bool:
        return self._config.flood_until is FloodUntil.QUERIER and not self._tables.querier

    def _no_querier(self) -> Iterator[Evidence]:
        gone = [line for line in self._case.querier_lines(self._switch) if not line.present]
        if gone:
            last = gone[-1]
            querier = self._case.named(last.address)
            yield (
                f"the querier {querier} has been absent since "
                f"{format_time(last.at_s)}{in_brackets(last.cause)}"
            )
            device = self._case.network.device_with(last.address)
            if device and self._case.querier_of(device) is None:
                yield root_cause(f"the querier on {device} was {describe_querier_change(self._case, device)}")
            return
        if queries := self._case.queries(self._switch):
            yield from trace_unrecognised_querier(self._case, self._switch, queries[-1])
        else:
            yield from trace_never_queried(self._case, self._switch)

    def _mode_since(self) -> Iterator[str]:
        mode = self._tables.mode
        if mode is not None and mode.at_s > 0:
            yield f"flooding started at {format_time(mode.at_s)}"

    def _never_pruned(self) -> Finding:
        group = self._case.stream.group
        why = f"{self._switch} floods {group} to every port because the group is in the link-local range"
        if group.version == 6 and self._config.floods_link_groups:
            return why, iter(()), self._setting("floods_link_groups")
        if group.version == 6:
            why = f"{self._switch} floods {group} because all nodes join that group without a report"
        if self._config.lookup is Lookup.MAC and not never_pruned(group):
            mac = multicast_mac(group).hex(":")
            flooded = "ff02::1" if group.version == 6 else "a group in 224.0.0.0/24"
            why = (
                f"{self._switch} forwards by MAC address, and {group} shares {mac} with {flooded}, "
                "which is always flooded"
            )
            return why, iter(()), self._setting("lookup")
        return why, iter(()), rules.LINK_GROUPS[self._protocol]

    def _member(self) -> Finding:
        case = self._case
        if self._port in self._tables.groups.get(case.group, ()):
            line = case.last_member_line(self._switch, self._port)
            why = f"{self._place} is a member port for {case.group}"
            return why, self._entry_history(line), rules.MEMBERS_AND_ROUTERS[self._protocol]
        mac = multicast_mac(case.stream.group)
        alias = next(
            group
            for group, ports in self._tables.groups.items()
            if self._port in ports and multicast_mac(ip_address(group)) == mac
        )
        why = (
            f"{self._place} is a member port for {alias}, which shares {mac.hex(':')} with {case.group}, "
            "and the switch forwards by MAC address"
        )
        line = case.last_member_line(self._switch, self._port, alias)
        return why, self._since(line), self._setting("lookup")

    def _entry_history(self, line: TableUpdate | None) -> Iterator[Evidence]:
        """Describe when the switch port became a member port.

        If the snooping entry has lasted longer than its timeout, also name the active querier.
        """
        yield from self._since(line)
        lives_s, queries = self._config.membership_interval_s, self._case.queries(self._switch)
        if not queries and self._is_stale():
            yield root_cause(f"{explain_not_reported(self._case)}, but no query has confirmed the leave")
            yield from trace_never_queried(self._case, self._switch)
        if line is not None and lives_s and self._case.at_s - line.at_s > lives_s and queries:
            last = queries[-1]
            querier = f"{self._switch} itself" if last.sent else self._case.named(last.source)
            yield (
                f"queries from {querier} keep the entry refreshed, most recently at {format_time(last.at_s)}"
            )

    def _is_stale(self) -> bool:
        """Return whether the port has a learned entry, and leads to a receiver that has left the group."""
        case = self._case
        line = case.last_member_line(self._switch, self._port)
        return (
            line is not None
            and line.cause.kind is not CauseKind.CONFIGURED
            and case.network.peer(self._switch, self._port) == case.receiver
            and case.network.history.members.left_s(case.stream.number, case.receiver) <= case.at_s
            and bool(explain_not_reported(case))
        )

    def _source_excluded(self) -> Finding:
        case = self._case
        wanted = self._tables.filters.get((case.group, self._port), "")
        mode, _, sources = wanted.partition(" ")
        only = f"only from {sources}" if mode == "include" else f"from all sources except {sources}"
        why = f"{self._place} accepts {case.group} {only}, but the sender is {case.named(case.source)}"
        line = case.last_member_line(self._switch, self._port)
        if self._config.is_linux_bridge and mode == "include" and is_source_list_full(read_filter(wanted)):
            why = (
                f"{self._place} already has {MAX_BRIDGE_SOURCES} sources of {case.group}, the most that a "
                f"Linux bridge keeps for a port, so it does not accept {case.named(case.source)}"
            )
            return why, self._since(line), self._setting("source_filtering")
        return why, self._since(line), rules.SOURCES[self._protocol]

    def _excluded_from_flooding(self) -> Finding:
        """Explain that the ``no_unregistered_ports`` setting excludes a switch port from
        multicast flooding.
        """
        if not self._plane.snooping:
            floods = "the switch is currently flooding all groups"
        elif self._config.never_prunes(self._case.stream.group):
            floods = f"the switch always floods {self._case.group}"
        else:
            floods = f"the switch floods {self._case.group} as an unregistered group"
        why = f"{floods}, but {self._place} is excluded from flooding (no_unregistered_ports)"
        return why, self._why_not_egress(), rules.SET_BY_SCENARIO

    def _unregistered(self) -> Iterator[str]:
        """Describe when the port stopped being a member port, if it ever was one, and why the switch still
        floods the group.
        """
        line = self._case.last_member_line(self._switch, self._port)
        if line is not None and not line.present:
            yield (
                f"{self._place} stopped being a member port at "
                f"{format_time(line.at_s)}{in_brackets(line.cause)}"
            )
        if self._config.flood_until is FloodUntil.ROUTER_PORT:
            yield f"{self._switch} floods unregistered groups until it learns a router port"

    def _why_not_egress(self) -> Iterator[Evidence]:
        """Explain why the switch does not forward the datagram through this port.

        If the port first stopped being a member port and later stopped being a router port, the loss of the
        router port status is the cause.
        """
        case, switch, port = self._case, self._switch, self._port
        is_proxy = bool(downstream_interfaces(case))
        if is_proxy and explain_not_reported(case):
            yield from trace_missing_proxy_join(case)
            return
        if case.network.hosts[case.receiver].forwards and not is_proxy and explain_not_wanted(case):
            yield from trace_missing_router_port(
                case, switch, port
            )  # a transit router receives without joining
            return
        router, member = case.last_router_line(switch, port), case.last_member_line(switch, port)
        was_router = router is not None and not router.present
        latest = member is None or (router is not None and router.at_s > member.at_s)
        if was_router and latest and not explain_not_reported(case):
            reasons = tuple(trace_missing_router_port(case, switch, port))
        else:
            reasons = tuple(trace_missing_member(case, switch, port))
        # A member needs no router port, so the lack of one is only evidence.
        yield from reasons or map(str, trace_missing_router_port(case, switch, port))
