"""Assigns a coverage status to each line of a RouterOS export.

One line sets several properties, so each property is recorded as a separate clause. A line counts as used
only if all of its properties are known.
"""

from __future__ import annotations

import re

from multicast_harness._internal.ingest.configs.base.line_coverage import LineCoverage, topic_of_keyword
from multicast_harness._internal.ingest.configs.base.line_rules import Impact
from multicast_harness._internal.ingest.configs.switches.routeros_tables import Row, Tables

_ALWAYS = "comment|disabled|name"
_PROPERTIES = {
    "interface bridge": (
        r"igmp-snooping|multicast-(?:querier|router)|(?:igmp|mld)-version|\S+-interval|\S+-query-count|mtu"
        r"|vlan-filtering|pvid|admin-mac|auto-mac|protocol-mode|priority|port-cost-mode|arp|arp-timeout"
        r"|fast-forward|ingress-filtering|frame-types|ageing-time|dhcp-snooping|region-\S+|max-\S+|mvrp"
        r"|forward-delay|transmit-hold-count|ether-type=0x8100"
    ),
    "interface bridge mdb": "bridge|group|ports|interface|vid",
    "interface bridge port": (
        r"bridge|interface|pvid|frame-types|fast-leave|multicast-router|unknown-multicast-flood|hw|edge"
        r"|(?:internal-)?path-cost|priority|ingress-filtering|point-to-point|trusted|bpdu-guard|horizon=none"
        r"|learn=auto|(?:broadcast|unknown-unicast)-flood=yes|(?:auto-isolate|restricted-\S+|tag-stacking)=no"
    ),
    "interface bridge vlan": "bridge|vlan-ids|tagged|untagged",
    "interface bonding": r"slaves|mode|mtu|transmit-hash-policy|lacp-\S+|link-monitoring|mii-\S+|primary",
    "interface ethernet": (
        r"default-name|mtu|l2mtu|mac-address|speed|advertise|auto-negotiation|full-duplex|[rt]x-flow-control"
        r"|poe-\S+|sfp-\S+|fec-mode|loop-protect\S*|arp|arp-timeout|disable-running-check"
    ),
    "interface ethernet switch port": r"storm-rate|limit-\S+",
    "interface list": "",
    "interface list member": "interface|list",
    "interface vlan": "interface|vlan-id|mtu|arp",
    "ip address": "address|interface|network|netmask",
    "ip dhcp-client": r"interface|use-peer-\S+|add-default-route",
    "routing pim interface": "interface",
    "routing pimsm interface-template": "interfaces|instance",
    "system identity": "",
}
"""Maps each RouterOS menu that the parser reads to a pattern for the menu's harmless properties.

The pattern matches the property names, or ``property=value`` pairs, that cannot filter traffic.
"""
_KNOWN = {menu: re.compile(f"{_ALWAYS}|{names}") for menu, names in _PROPERTIES.items()}
_OTHER_MENUS = (
    (
        (
            r"(?:system (?:clock|ntp|logging|note|leds|health)|snmp|user|radius|certificate|console|port"
            r"|ip (?:dns|service|ssh|cloud|neighbor|traffic-flow|smb|upnp)"
            r"|tool (?:e-mail|graphing|mac-server|bandwidth-server|romon|sms))\b"
        ),
        Impact.NONE,
        "management",
    ),
    (
        r"(?:ip(?:v6)? (?:route|firewall|nd|ipsec)|routing (?:ospf|bgp|rip|bfd|table|rule|filter))\b",
        Impact.ROUTING,
        "routing between subnets is not modelled",
    ),
    (
        (
            r"(?:system|tool|ip|ipv6|ppp|disk|queue|interface (?:wireless|wifi|wireguard|lte|detect-internet"
            r"|ethernet poe|\S+-server|\S+-client|bridge msti))\b"
        ),
        Impact.ON_CHANGE,
        "this system setting is not modelled",
    ),
)
_PORT_MENUS = frozenset({"interface bonding", "interface ethernet", "interface ethernet switch port"})


def account_for_lines(found: Tables, ledger: LineCoverage) -> None:
    """Set the coverage status of the RouterOS lines that configure an item or select a menu."""
    bridged = {row.get("interface") for row in found.of("interface bridge port")}
    for menu, line in found.unclear:
        impact, reason = _assess(menu)
        ledger.assess(
            line, impact, "cannot determine which items this command changes" if menu in _KNOWN else reason
        )
        ledger.set_topic(line, topic_of_keyword(menu))
    for menu, rows in found.rows.items():
        for row in rows:
            _record(menu, row, ledger)
            if menu.startswith("interface list") and row.get("list", "name") not in bridged:
                for line in row.lines:
                    ledger.assess(line, Impact.ROUTING, "this interface list is not used as a bridge port")
            elif menu in _KNOWN:
                _use(found, ledger, menu, row)
            else:
                for line in row.lines:
                    ledger.assess(line, *_assess(menu))
                    ledger.set_topic(line, topic_of_keyword(menu))


def _assess(menu: str) -> tuple[Impact, str]:
    for pattern, impact, reason in _OTHER_MENUS if menu not in _KNOWN else ():
        if re.match(pattern, menu):
            return impact, reason
    return Impact.UNMODELLED, f"/{menu} is not modelled"


def _record(menu: str, row: Row, ledger: LineCoverage) -> None:
    """Record each property of a RouterOS menu item as a clause of the last line that sets the property."""
    port = row.get("interface") if menu == "interface bridge port" else ""
    port = row.get("name", "default-name") if menu in _PORT_MENUS else port
    identity = port or row.get("vlan-ids", "name", "group", "interface")
    if menu not in _KNOWN:
        identity = " ".join(f"{key}={value}" for key, value in row.values.items() if key != "comment")
    for key, value in row.values.items() if row.lines else ():
        line = next((line for line in reversed(row.lines) if f"{key}=" in line.text), row.lines[-1])
        ledger.record(line, f"{key}={value}", (f"/{menu}", identity))
    for line in row.lines if port else ():
        ledger.about(line, port)


def _use(found: Tables, ledger: LineCoverage, menu: str, row: Row) -> None:
    known = _KNOWN[menu]
    for line in row.lines:
        settings = (clause.text for clause in ledger.clauses(line))
        keys = [text.partition("=")[0] for text in settings if not known.fullmatch(text)]
        if unknown := [key for key in keys if not known.fullmatch(key)]:
            ledger.mark_not_understood(line, f"the property {', '.join(unknown)} is not modelled")
            ledger.set_topic(line, topic_of_keyword(" ".join(unknown)))
            continue
        ledger.mark_used(line)
        if line.number in found.menus:
            ledger.mark_used(found.menus[line.number])
