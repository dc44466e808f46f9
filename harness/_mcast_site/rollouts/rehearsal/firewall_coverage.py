"""Find the new firewall tables that concern only corosync, so that a rehearsal shows their whole effect."""

from collections.abc import Iterator

from _mcast.net.protocols.firewall.conditions import Field, RangeCondition
from _mcast.net.protocols.firewall.packet import UDP
from _mcast.net.protocols.firewall.rules import FirewallRule, RuleAction
from _mcast_site.changes.needs.catalogue import corosync_needs
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.model.firewall import Table
from .switch_coverage import Place


def untracking_lines(old: SiteState, new: SiteState) -> Iterator[Place]:
    """Yield the lines of each formerly empty table that only exempts corosync from connection tracking."""
    for name, firewall in new.firewalls.items():
        before = old.firewalls.get(name)
        if firewall is None or before is None:
            continue
        in_use = {table.key for table in before.tables if _rules(table)}
        for table in firewall.tables:
            rules = [] if table.key in in_use else _rules(table)
            accepts = all(chain.accepts for chain in table.chains.values())
            if rules and accepts and all(_untracks_corosync(rule, new) for rule in rules):
                yield from ((table.source, listed.line) for listed in table.rules)


def _rules(table: Table) -> list[FirewallRule]:
    rules: list[FirewallRule] = []
    for chain in table.chains.values():
        rules += chain.rules
    return rules


def _untracks_corosync(rule: FirewallRule, state: SiteState) -> bool:
    if rule.action is not RuleAction.NO_TRACKING or not _is_limited(rule, Field.PROTOCOL, {UDP}):
        return False
    ports, addresses = set(), set()
    for need in corosync_needs(state):
        for connection in need.connections:
            ports.add(connection.port)
            addresses.add(int(connection.group or connection.destination))
    has_peer = _is_limited(rule, Field.SOURCE, addresses) or _is_limited(rule, Field.DESTINATION, addresses)
    port_fields = (Field.DESTINATION_PORT, Field.DESTINATION_PORT_BYTES)
    return has_peer and any(_is_limited(rule, field, ports) for field in port_fields)


def _is_limited(rule: FirewallRule, field: Field, values: set[int]) -> bool:
    """Return whether a rule matches only packets that have one of some values in a field."""
    for condition in rule.conditions:
        if not isinstance(condition, RangeCondition) or condition.field is not field or condition.negated:
            continue
        if condition.bits == -1 and all(_has_range(values, first, last) for first, last in condition.ranges):
            return True
    return False


def _has_range(values: set[int], first: int, last: int) -> bool:
    return all(value in values for value in range(first, last + 1))
