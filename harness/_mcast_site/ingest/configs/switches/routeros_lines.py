"""Assigns a coverage status to each line of a RouterOS export.

One line sets several properties, so each property is recorded as a separate clause. A line counts as used
only if each of its properties is either stored or harmless.
"""

import re
from ipaddress import IPv4Interface

from _mcast_site.model.devices import Device, vlan_subject
from _mcast_site.model.vlan_ranges import vlans
from ..base.classify import rule_for
from ..base.line_coverage import Clause, LineCoverage, LineStatus, topic_of_keyword
from ..base.line_rules import Impact
from ..base.notes import CodedNote, Note, NoteCode
from .addresses import parse_address
from .routeros_lists import InterfaceLists
from .routeros_tables import MenuTables, Row

_ALWAYS, _EVERYTHING = "comment|disabled", ".*"
_SYNTAX = {
    "disabled|igmp-snooping|multicast-querier|vlan-filtering": "yes|no",
    r"pvid|vid|vlan-id": r"[1-9]\d{0,2}|[1-3]\d{3}|40[0-8]\d|409[0-4]",
    r"l2mtu|mtu|\w+-version|\S+-count": r"\d{1,5}",
    r"\S+-interval": r"(?:\d+(?:[dhms]|ms))+|\d+(?::\d\d:\d\d)?",
    "frame-types": "admit-all|admit-only-vlan-tagged|admit-only-untagged-and-priority-tagged",
    "bridge|interface|name|group|vlan-ids|network": ".+",
    ".*=.*": "",  # a repeated property, which the syntax parser keeps as a flag
}
"""Maps properties to a pattern for their values. A property with any other value is not stored."""
_STORED = {
    "interface bridge": (
        r"name|igmp-snooping|multicast-querier|(?:igmp|mld)-version|vlan-filtering|pvid|frame-types"
        r"|(?:membership|querier|query|query-response|startup-query)-interval|startup-query-count"
        r"|ether-type=0x8100|protocol-mode=[rm]?stp|(?:forward-delay|max-message-age)=[1-9]\d?s"
    ),
    "interface bridge mdb": "bridge|group|ports|interface|vid",
    "interface bridge port": (
        r"bridge|interface|pvid|frame-types|multicast-router=(?:permanent|temporary-query)|horizon=none"
        r"|learn=auto|\S+-flood=yes|(?:auto-isolate|restricted-\S+|tag-stacking|fast-leave)=no"
        r"|edge=(?:auto|no|no-discover)"
    ),
    "interface bridge vlan": "bridge|vlan-ids|tagged|untagged",
    "interface bonding": (
        "name|slaves|mode|mtu|forced-mac-address=00:00:00:00:00:00|min-links=0|(?:up|down)-delay=0m?s"
        "|arp=enabled|arp-timeout=auto|arp-interval=100ms|arp-ip-targets="
    ),
    "interface ethernet": "name|default-name|mtu|l2mtu",
    "interface ethernet switch port": "name",
    "interface list": "name|include|exclude",
    "interface list member": "interface|list",
    "interface vlan": "name|interface|vlan-id|mtu",
    "ip address": "address|interface|network|netmask",
    "ip dhcp-client": "name|interface",
    "ipv6 address": "address|interface",
    "routing pim interface": "interface",
    "routing pimsm interface-template": "interfaces|instance",
    "system identity": "name",
}
"""Maps each RouterOS menu that the parser reads to a pattern for the properties that the parser stores.

The pattern matches property names, or ``property=value`` pairs if only some values are stored.
"""
_HARMLESS = {
    "interface bridge": (
        r"multicast-router|last-member-\S+|mtu|admin-mac|auto-mac|protocol-mode|priority|port-cost-mode|arp"
        r"|arp-timeout|fast-forward|ingress-filtering|ageing-time|dhcp-snooping|region-\S+|max-\S+|mvrp"
        r"|forward-delay|transmit-hold-count"
    ),
    "interface bridge port": (
        r"fast-leave|multicast-router|unknown-multicast-flood|hw|edge|(?:internal-)?path-cost|priority"
        r"|ingress-filtering|point-to-point|trusted|bpdu-guard"
    ),
    "interface bonding": r"transmit-hash-policy|lacp-\S+|link-monitoring|mii-\S+|primary",
    "interface ethernet": (
        r"mac-address|speed|advertise|auto-negotiation|full-duplex|[rt]x-flow-control|poe-\S+|sfp-\S+"
        r"|fec-mode|loop-protect\S*|arp|arp-timeout|disable-running-check"
    ),
    "interface ethernet switch port": r"storm-rate|limit-\S+",
    "interface vlan": "arp",
    "ip dhcp-client": r"use-peer-\S+|add-default-route",
    "ipv6 address": "advertise|eui-64|from-pool|no-dad",
}
"""Patterns for the other properties that do not prevent a line from counting as used.

These properties do not filter traffic on a working network, or are reported by ``report_unmodelled``.
"""
_INACTIVE = {
    "interface bridge mlag": "(?:bridge|peer-port)=none|heartbeat=5s|priority=128",
    "interface bridge port": "mvrp-applicant-state=normal-participant|mvrp-registrar-state=normal",
    "interface bridge settings": r"allow-fast-path=yes|use-ip-firewall\S*=no",
    "interface ethernet": "bandwidth=unlimited/unlimited|orig-mac-address",
    "interface ethernet switch": (
        r"name=switch\d|!cpu-flow-control|(?:l3-hw-offloading|qos-hw-offloading|rspan)=no"
        r"|mirror-(?:source|target)=none|rspan-(?:in|e)gress-vlan-id=1"
    ),
    "interface ethernet switch port": (
        r"!(?:in|e)gress-rate|(?:l3-hw-offloading|limit-broadcasts)=yes|storm-rate=100"
        r"|(?:limit-unknown-\w+|mirror-(?:in|e)gress)=no"
    ),
    "interface ethernet switch port-isolation": "!forwarding-override",
    "interface macsec profile": "(?:default-)?name=default|server-priority=10",
    "interface vlan": (
        r"arp-timeout=auto|loop-protect=default|loop-protect-(?:disable-time|send-interval)"
        r"|(?:mvrp|use-service-tag)=no"
    ),
    "routing igmp-proxy": "query-interval=2m5s|query-response-interval=10s|quick-leave=no",
}
"""Patterns for the defaults and the unset properties that a verbose export lists for unused features."""
_PORT_MENUS = frozenset({"interface bonding", "interface ethernet", "interface ethernet switch port"})
_LIST_MENUS = frozenset({"interface list", "interface list member"})
_BRIDGE_MENUS = frozenset({"interface bridge port", "interface bridge vlan"})


def account_for_lines(
    device: Device, found: MenuTables, lists: InterfaceLists, coverage: LineCoverage
) -> None:
    """Record the clauses, subjects and coverage status of the lines that configure RouterOS items."""
    default_menus = {menu for menu in _INACTIVE if _has_only_defaults(found, menu)}
    for menu, row in found.unclear:
        if menu in default_menus:
            _record_defaults(menu, row, coverage)
            continue
        _record(menu, row, coverage, stored="")
        impact, reason = _assess(menu)
        reason = "cannot determine which items this command changes" if menu in _STORED else reason
        coverage.assess(row.line(), impact, reason)
        coverage.set_topic(row.line(), topic_of_keyword(menu))
    users = _list_users(found, lists)
    for menu, rows in found.rows.items():
        for row in rows:
            for line in row.lines:
                coverage.about(line, *_subjects(device, menu, row, lists))
            if row.is_off and row.is_added and menu not in _STORED:
                for line in row.lines:
                    coverage.assess(line, Impact.NONE, "the item is disabled")
            elif menu in default_menus:
                _record_defaults(menu, row, coverage)
            elif menu in _LIST_MENUS:
                _use_list(found, coverage, menu, row, users.get(row.get("list", "name"), set()))
            elif menu in _STORED:
                _use(found, coverage, menu, row)
                _check_item(device, coverage, menu, row)
            else:
                _record(menu, row, coverage, stored="comment")
                for line in row.lines:
                    coverage.assess(line, *_assess(menu, coverage.unstored(line)))
                    coverage.set_topic(line, topic_of_keyword(menu))


def _has_only_defaults(found: MenuTables, menu: str) -> bool:
    """Return whether all commands of a menu state defaults, so that none of them resets another's value."""
    unclear = [row for row_menu, row in found.unclear if row_menu == menu]
    for row in (*unclear, *found.rows.get(menu, ())):
        clauses = [Clause((), f"{key}={value}") for key, value in row.values.items() if key != "numbers"]
        if row.is_added or not clauses or not all(_matches(_INACTIVE[menu], clause) for clause in clauses):
            return False
    return True


def _record_defaults(menu: str, row: Row, coverage: LineCoverage) -> None:
    _record(menu, row, coverage, stored="")
    for line in row.lines:
        coverage.assess(line, Impact.NONE, "the line only states defaults")


def _assess(menu: str, properties: tuple[Clause, ...] = ()) -> tuple[Impact, str]:
    rule = None if menu in _STORED else rule_for(Clause((), f"/{menu}"))
    if rule is not None and rule.impact is Impact.NONE:  # single properties of such a menu can still matter
        exceptions = filter(None, map(rule_for, properties))
        rule = next((other for other in exceptions if other.impact is not Impact.NONE), rule)
    if rule is None and menu not in _STORED and len(properties) == 1:
        rule = rule_for(properties[0])  # The only property that an item sets may be a known one.
    if rule is not None:
        return rule.impact, rule.reason
    return Impact.UNMODELLED, f"/{menu} is not modelled"


def _subjects(device: Device, menu: str, row: Row, lists: InterfaceLists) -> list[str]:
    """Return the ports, VLANs and layer 3 interfaces that an item configures."""
    if menu in _PORT_MENUS:
        return row.names("name", "default-name")
    if menu == "interface vlan":
        return [*map(vlan_subject, vlans(row.get("vlan-id")) or ()), *row.names("name")]
    names = row.names("interface")
    if menu == "interface bridge vlan":
        names = [*map(vlan_subject, vlans(row.get("vlan-ids")) or ()), *row.names("tagged")]
        names += row.names("untagged")
    elif menu == "interface list":
        names = row.names("name")
    subjects = []
    for name, _ in lists.expand(names):
        interface = device.vlan_ifs.get(name)
        if interface is not None and interface.vlan is not None and name not in device.ports:
            subjects.append(vlan_subject(interface.vlan))
        elif name not in device.bridges:
            subjects.append(name)
        elif menu != "interface bridge vlan":
            return []  # a setting of the bridge interface may affect all its ports
    return subjects


def _record(menu: str, row: Row, coverage: LineCoverage, *, stored: str) -> None:
    """Record each property of a RouterOS item as a clause of the last line that sets the property.

    ``stored`` is a pattern for the properties whose effect the device model contains.
    """
    is_management = _assess(menu)[0] is Impact.NONE and not row.is_added
    if (menu in _STORED or is_management) and "numbers" not in row.values:
        identity = row.get("vlan-ids", "name", "default-name", "group", "interface")
    else:
        identity = " ".join(f"{key}={value}" for key, value in row.values.items() if key != "comment")
    for key, value in row.values.items():
        clause = Clause((f"/{menu}", identity), f"{key}={value}")
        coverage.record(row.line(key), clause.text, clause.context)
        is_stored = stored == _EVERYTHING or (_matches(stored, clause) and _is_valid(key, value))
        is_stored |= is_management and _assess(menu, (clause,))[0] is Impact.NONE
        coverage.set_stored(row.line(key), clause, is_stored=is_stored)


def _is_valid(key: str, value: str) -> bool:
    return all(re.fullmatch(values, value) for keys, values in _SYNTAX.items() if re.fullmatch(keys, key))


def _matches(pattern: str, clause: Clause) -> bool:
    """Return whether a pattern matches the name of a property, or the name together with the value."""
    return any(re.fullmatch(pattern, text) for text in (clause.text.partition("=")[0], clause.text))


def _use(found: MenuTables, coverage: LineCoverage, menu: str, row: Row) -> None:
    is_absent = row.is_off and row.is_added
    _record(menu, row, coverage, stored=_EVERYTHING if is_absent else f"{_ALWAYS}|{_STORED[menu]}")
    for line in row.lines:
        unknown = [
            clause.text.partition("=")[0]
            for clause in coverage.unstored(line)
            if not _matches(_HARMLESS.get(menu, ""), clause) and not _matches(_INACTIVE.get(menu, ""), clause)
        ]
        if unknown:
            coverage.mark_not_understood(line, f"the property {', '.join(unknown)} is not modelled")
            coverage.set_topic(line, topic_of_keyword(" ".join(unknown)))
            continue
        coverage.mark_used(line)
        if line.number in found.menus:
            coverage.mark_used(found.menus[line.number])


def _check_item(device: Device, coverage: LineCoverage, menu: str, row: Row) -> None:
    """Correct the status of an item of a stored menu if the parser could not apply the item."""
    if row.is_off:
        return
    bridge = device.bridges.get(row.get("bridge"))
    problem: Note = ""
    if menu == "interface bridge vlan" and bridge is not None and not bridge.vlan_aware:
        for line in row.lines:
            coverage.note(line, LineStatus.WITHOUT_INFLUENCE, "vlan-filtering is not enabled on the bridge")
    elif menu == "interface bridge vlan" and vlans(row.get("vlan-ids")) is None:
        problem = "expected a valid VLAN list"
    elif menu == "interface bridge mdb" and row.get("bridge") not in device.bridges:
        problem = CodedNote(NoteCode.UNDEFINED, "this bridge")
    elif menu == "ip address" and not _is_plain_address(row):
        _record(menu, row, coverage, stored="comment")
    elif menu == "interface bridge port" and row.get("interface") in {"all", "static"}:
        problem = "this interface list is applied only to ports that other lines mention"
    elif menu == "interface vlan" and row.get("name") in device.ports:
        problem = "a VLAN interface that is a bridge port is modelled as a separate port"
    if problem:
        _record(menu, row, coverage, stored="comment")
        for line in row.lines:
            coverage.mark_not_understood(line, problem)


def _is_plain_address(row: Row) -> bool:
    """Return whether an address is valid, and has the network that its prefix length implies."""
    if "/" in row.get("address") and row.get("netmask"):
        return False  # The parser would use only the prefix length.
    address = parse_address((row.get("address"), row.get("netmask") or "32"))
    return "/" in address and row.get("network") in {"", str(IPv4Interface(address).network.network_address)}


def _list_users(found: MenuTables, lists: InterfaceLists) -> dict[str, set[str]]:
    """Return the menus that refer to each interface list, directly or through another list."""
    users: dict[str, set[str]] = {}
    items = [(menu, row) for menu in found.rows for row in found.of(menu)]
    for menu, row in (*found.unclear, *items):
        keys = [key for key in row.values if "interface" in key or key.endswith("tagged")]
        names = [name.lstrip("!") for key in keys for name in row.names(key)]
        for name in lists.dependencies(names) if menu not in _LIST_MENUS else ():
            users.setdefault(name, set()).add(menu)
    return users


def _use_list(found: MenuTables, coverage: LineCoverage, menu: str, row: Row, users: set[str]) -> None:
    """Set the status of an interface list or its entry from the menus that use the list."""
    _use(found, coverage, menu, row)
    others = [_assess(user) for user in sorted(users - _BRIDGE_MENUS)]
    impact, reason = max(others, key=lambda other: other[0].value, default=(Impact.NONE, "management"))
    if impact is not Impact.NONE and not row.is_off:
        _record(menu, row, coverage, stored="comment")
    if users.isdisjoint(_BRIDGE_MENUS):
        for line in row.lines:
            coverage.assess(line, impact, reason if users else "this interface list is not used")
