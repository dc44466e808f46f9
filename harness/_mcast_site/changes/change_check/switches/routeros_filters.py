"""Compare the firewall rules of a RouterOS device as sets of packets, like the firewall of a host."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import asdict

from _mcast.net.protocols.firewall.conditions import Field, NameCondition, exactly
from _mcast.net.protocols.firewall.difference import DroppedTraffic, compare_tables
from _mcast.net.protocols.firewall.packet import ICMP, TCP, UDP
from _mcast.net.protocols.firewall.packet_sets import Packets, PacketSets, TooComplexError
from _mcast.net.protocols.firewall.rules import FirewallRule, RuleAction, UnsupportedRuleError
from _mcast.net.protocols.firewall.set_matching import Matcher
from _mcast_site.ingest.configs.base.line_coverage import LineCoverage
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.configs.switches.routeros_firewall import (
    FILTER_MENUS,
    NAT_MENUS,
    PEER_MENU,
    internal_forwardings,
    parse_filter_menu,
    parse_nat_menu,
    peer_addresses,
)
from _mcast_site.ingest.configs.switches.routeros_lists import InterfaceLists
from _mcast_site.ingest.configs.switches.routeros_tables import MenuTables, tables
from _mcast_site.model.devices import Device
from ..line_diff import SettingChange
from ..losses import ConnectivityLoss, Finding, PossibleDrop
from .change import SwitchChange
from .routeros_items import list_users

_TO_DEVICE = NameCondition(field=Field.OUT_INTERFACE, names=("",))
_LOGIN_PORTS = exactly(Field.DESTINATION_PORT, 21, 22, 23, 80, 161, 443, 8291, 8728, 8729)
"""Matches FTP, SSH, Telnet, WebFig, SNMP, WinBox and the API."""
_MANAGEMENT = "the firewall drops more management traffic to the device itself, which is not checked"
_EXEMPTIONS = (
    FirewallRule(text=_MANAGEMENT, conditions=(_TO_DEVICE, exactly(Field.PROTOCOL, TCP, UDP), _LOGIN_PORTS)),
    FirewallRule(text=_MANAGEMENT, conditions=(_TO_DEVICE, exactly(Field.PROTOCOL, ICMP))),
    FirewallRule(
        text="the firewall drops more invalid packets, and routes are assumed to be symmetric",
        conditions=(NameCondition(field=Field.STATE, names=("invalid",)),),
    ),
)


def is_filter_rule(change: SettingChange) -> bool:
    """Return whether a change belongs to a filter rule, which this module evaluates completely."""
    return _menu(change) in FILTER_MENUS


def routeros_firewall_findings(switch: SwitchChange) -> Iterator[Finding]:
    """Yield the changes that may drop more packets, or take packets from a NAT rule or a VPN peer."""
    if switch.new.platform != "routeros":
        return
    yield from _invalidated_rules(switch)
    for menu, changes in _unstored_lines_by_menu(switch).items():
        try:
            if menu in FILTER_MENUS:
                yield from _compare_filters(switch, menu, changes)
            elif menu in NAT_MENUS:
                yield from _competing_translations(switch, menu, changes)
            elif menu == PEER_MENU:
                yield from _competing_peers(switch, changes)
        except UnsupportedRuleError as error:
            yield from switch.unverified(changes, str(error))
        except TooComplexError as error:
            yield from switch.unverified(changes, f"comparing the firewall needs {error}")


def _unstored_lines_by_menu(switch: SwitchChange) -> dict[str, list[SettingChange]]:
    """Return one change for each unstored line. Each property of a line is a change, and the last is used."""
    by_menu: dict[str, dict[tuple[str, int], SettingChange]] = {}
    for change in switch.pair.changes:
        if not change.setting.is_stored:
            by_line = by_menu.setdefault(_menu(change), {})
            by_line[change.kind, change.setting.line.number] = change
    return {menu: list(by_line.values()) for menu, by_line in by_menu.items()}


def _menu(change: SettingChange) -> str:
    return change.setting.clause.outermost_block.removeprefix("/")


def _invalidated_rules(switch: SwitchChange) -> Iterator[Finding]:
    """Report the interfaces that join a bridge or a bond, although IP rules or services refer to them."""
    before, after = _masters(switch.pair.old.device), _masters(switch.pair.new.device)
    joining_ports = sorted(after.keys() - before.keys())
    if not joining_ports:
        return
    lists = InterfaceLists(_export(switch.pair.new))
    for port in joining_ports:
        master = after[port]
        # A rule for an interface list keeps working if the list also contains the master.
        lists_without_master = lists.containing(port) - lists.containing(master)
        names = {port} | lists_without_master
        if any(_is_used_in_ip_menu(switch.pair.new, name) for name in names):
            reason = f"{port} joins {master}, so the rules and services for {port} stop working"
            yield from switch.unverified(switch.lines_about(port), reason)


def _is_used_in_ip_menu(configuration: Configuration, name: str) -> bool:
    """Return whether an item under /ip or /ipv6 refers to an interface or an interface list."""
    for clause, _ in list_users(configuration, name):
        menu = clause.context[0]
        if menu.startswith("/ip"):
            return True
    return False


def _by_line(changes: Sequence[SettingChange], kind: str) -> dict[int, SettingChange]:
    """Return the changes of one kind, such as "added", by their line numbers."""
    return {change.setting.line.number: change for change in changes if change.kind == kind}


def _masters(device: Device) -> dict[str, str]:
    """Return the bridge or bond of each interface that has one."""
    masters = {}
    for bridge in device.bridges.values():
        for name in bridge.ports:
            masters[name] = bridge.name
    for name, port in device.ports.items():
        if port.lag:
            masters[name] = port.lag
    return masters


def _competing_peers(switch: SwitchChange, changes: Sequence[SettingChange]) -> Iterator[Finding]:
    """Report the new WireGuard peers that repeat a prefix, which can belong to only one peer."""
    added = _by_line(changes, "added")
    entries = list(peer_addresses(_export(switch.pair.new)))
    counts = Counter((interface, prefix) for _, interface, prefix in entries)
    for line, interface, prefix in entries:
        if line in added and counts[interface, prefix] > 1:
            yield added[line].unverified(f"another peer on {interface} has the address {prefix}")


def _competing_translations(
    switch: SwitchChange, menu: str, changes: Sequence[SettingChange]
) -> Iterator[Finding]:
    """Report the new NAT rules that may match the packets of a later rule with another translation."""
    added = _by_line(changes, "added")
    matcher = Matcher(PacketSets(NAT_MENUS[menu]))
    export = _export(switch.pair.new)
    for line in internal_forwardings(export, menu):
        if line in added:
            yield added[line].unverified("this NAT rule also diverts the outgoing traffic of internal hosts")
    for chain in parse_nat_menu(export, menu).values():
        for rule in _shadowing_rules(chain, added, matcher):
            yield added[rule.line].unverified("this NAT rule may take the traffic of another rule or a VPN")


def _shadowing_rules(
    chain: Sequence[FirewallRule], added_lines: Collection[int], matcher: Matcher
) -> Iterator[FirewallRule]:
    """Yield the added rules that share packets with a later, existing rule that has another action."""
    later_rules: list[tuple[FirewallRule, Packets]] = []
    for rule in reversed(chain):
        packets = matcher.superset(rule, frozenset())
        if rule.line not in added_lines:
            later_rules.append((rule, packets))
            continue
        if rule.action is RuleAction.NOTHING:
            continue
        for later_rule, later_packets in later_rules:
            # Translations are not modelled, so they are stored with their arguments as unknown actions.
            has_other_translation = later_rule.unknown_action != rule.unknown_action
            if has_other_translation and matcher.sets.intersection(packets, later_packets):
                yield rule
                break


def _compare_filters(switch: SwitchChange, menu: str, changes: Sequence[SettingChange]) -> Iterator[Finding]:
    """Report the traffic that a filter menu starts to drop, with the rules that are responsible."""
    _, table = FILTER_MENUS[menu]
    # The raw table sees a packet before its state and its route are known.
    exemptions = _EXEMPTIONS if table == "filter" else ()
    difference = compare_tables(
        parse_filter_menu(_export(switch.pair.old), menu),
        parse_filter_menu(_export(switch.pair.new), menu),
        removed=set(_by_line(changes, "removed")),
        added=set(_by_line(changes, "added")),
        exemptions=exemptions,
    )
    for change in changes:
        if change.kind == "moved":
            continue
        traffic_by_line = difference.removed if change.kind == "removed" else difference.added
        traffic = traffic_by_line.get(change.setting.line.number)
        if traffic is not None:
            yield from _report(switch, [change], traffic)

    # The number 0 holds the traffic that no added or removed rule explains, so the order is the likely cause.
    unexplained_traffic = difference.unexplained.get(0)
    if unexplained_traffic is not None:
        moved = [change for change in changes if change.kind == "moved"]
        suspects = moved or changes
        yield from _report(switch, suspects, unexplained_traffic)


def _export(configuration: Configuration) -> MenuTables:
    """Parse the menus of a RouterOS export as tables of items."""
    # Parsing sets the status of lines, so it must not use the configuration's own line coverage.
    coverage = LineCoverage(lines=configuration.coverage.lines, source=configuration.coverage.source)
    return tables(coverage)


def _report(
    switch: SwitchChange, changes: Sequence[SettingChange], traffic: DroppedTraffic
) -> Iterator[Finding]:
    """Report dropped traffic as an assumption if it is exempt, as a loss, or as unverified."""
    if traffic.exemption is not None:
        for change in changes:
            yield change.unverified(traffic.exemption.text).out_of_scope()
    elif traffic.was_permitted:
        reason = f"the firewall of {switch.name} no longer accepts {traffic.example}"
        yield ConnectivityLoss(
            device=switch.name, port="firewall", reason=reason, responsible=switch.culprits(changes)
        )
    elif _are_forward_rules(switch, changes):  # The needs are traced through this chain.
        for doubt in switch.unverified(changes, traffic.reason):
            yield PossibleDrop(**asdict(doubt), host=switch.name)
    else:  # only an accept rule shows that the device routes such traffic
        yield from switch.unverified(changes, traffic.reason)


def _are_forward_rules(switch: SwitchChange, changes: Sequence[SettingChange]) -> bool:
    """Return whether all changes are in a forward chain, and the nodes' gateway is known."""
    if not switch.inventory.traces_routers:
        return False
    old, new = _forward_lines(switch.pair.old), _forward_lines(switch.pair.new)
    return all(change.setting.line.number in (old if change.kind == "removed" else new) for change in changes)


def _forward_lines(configuration: Configuration) -> set[int]:
    menus = _export(configuration).rows
    rows = (*menus.get("ip firewall filter", ()), *menus.get("ipv6 firewall filter", ()))
    return {row.line().number for row in rows if row.get("chain") == "forward"}
