"""Parser for Junos on EX and QFX switches and on routers, in both legacy and ELS switching syntax.

The syntax follows the Junos statement references: ``ethernet-switching-options``, ``port-mode`` and
``vlan.N`` on legacy EX, ``interface-mode`` and ``irb.N`` on ELS, and ``bridge-domains`` on MX. ELS snoops
only in the VLANs that are listed. The factory configuration of a legacy EX has a statement that enables
snooping in all VLANs. If a complete configuration lacks that statement, snooping is off. If a partial
configuration lacks it, the state is unknown.
"""

import re

from _mcast_site.model.devices import Device, State, vlan_subject
from ..base.line_coverage import LineCoverage, LineStatus
from ..base.platform import Platform
from ..syntax.junos_paths import tree
from ..syntax.junos_tree import classify_lines
from .junos_groups import range_members, resolve
from .junos_ports import read_interfaces
from .junos_protocols import read_protocols
from .junos_vlans import VlanIndex, read_vlans

_PORT = re.compile(r"(?:ge|xe|et|fe|mge)-\d+/\d+/\d+(?::\d+)?|(?:ae|reth)\d+")
_UNIT_REFERENCE = re.compile(
    r"interfaces \S+ unit (?!0 )\S+ family ethernet-switching.*|vlans \S+ interface \S+\.(?!0$)\S+"
    r"|.* (?:l3|routing)-interface (?P<gateway>\S+)|routing-instances \S+ interface (?P<member>\S+)"
)


def _read(coverage: LineCoverage, device: Device) -> None:
    root = tree(coverage)
    names = VlanIndex(doubts=resolve(root, coverage.lines))
    instances = root.below_at("routing-instances")
    places = (root, *instances)
    for place in places:
        read_vlans(device, place, names)
    is_whole = bool(release := root.value("version"))
    device.release = release
    device.host = root.value("system", "host-name")
    is_els = device.platform == "junos-els"
    if is_els:
        names.numbers.setdefault("default", (1,))
    device.snooping.state = State.DEFAULT_DISABLED if is_whole or is_els else State.UNKNOWN
    device.querier.state = device.snooping.state
    read_interfaces(device, root, names, is_whole=is_whole)
    for instance in instances:
        for name in instance.values("interface"):
            if name in device.routed:
                device.routed[name].vrf = instance.word
    for place in places:
        read_protocols(device, place, names)
    classify_lines(root, coverage, _classify_path)
    _record_subjects(device, coverage, names, range_members(root))
    _mark_lost_units(device, coverage)
    for line, note in names.doubts:
        coverage.mark_not_understood(line, note)
    for line, topic in names.topics:
        coverage.set_topic(line, topic)


def _classify_path(path: tuple[str, ...]) -> LineStatus | None:
    """Return the coverage status of a Junos statement path that no parser has used.

    Return None if the general classification rules should decide. Configuration groups and interface ranges
    are templates, so their lines are classified at the place that inherits them.
    """
    is_range = path[:2] == ("interfaces", "interface-range") and not "".join(path[3:4]).startswith("member")
    is_template = path[0] == "groups" or is_range
    return LineStatus.WITHOUT_INFLUENCE if is_template else None


def _record_subjects(
    device: Device, coverage: LineCoverage, names: VlanIndex, ranges: dict[str, list[str]]
) -> None:
    """Record which port or VLAN each line configures. ``ranges`` maps interface ranges to their ports."""
    for line, clause in coverage.all_clauses():
        match clause.text.split():
            case ["interfaces", name, "unit", unit, *_] if f"{name}.{unit}" in device.routed:
                coverage.about(line, device.routed[f"{name}.{unit}"].subject)
            case ["interfaces", "interface-range", name, *_]:
                coverage.about(line, *ranges.get(name, ()))
            case ["interfaces", name, *_]:
                coverage.about(line, name)
            case ["vlans" | "bridge-domains", name, *_] | [
                "protocols",
                "igmp-snooping" | "mld-snooping",
                "vlan",
                name,
                *_,
            ]:
                coverage.about(line, *map(vlan_subject, names.of(name) or ()))
            case ["protocols", "stp" | "rstp" | "mstp" | "vstp" | "dot1x", *rest]:
                listed = [port for word in rest for port in ranges.get(word, (word,))]
                ports = (word.partition(".")[0] for word in listed)
                coverage.about(line, *filter(_PORT.fullmatch, ports))


def _mark_lost_units(device: Device, coverage: LineCoverage) -> None:
    """Mark the statements that name a logical unit which the device model does not contain.

    The model contains the routed units, and unit 0 of each switch port.
    """
    for line, clause in coverage.all_clauses():
        unit = _UNIT_REFERENCE.fullmatch(clause.text)
        routed = device.routed.get(unit["gateway"] or unit["member"]) if unit else None
        if unit and (routed is None or (unit["gateway"] and routed.vlan is None)):
            coverage.set_stored(line, clause, is_stored=False)


_ETHERNET = 14
"""The size of the Ethernet header, in bytes.

A Junos interface MTU includes the header but not the checksum.
"""
_TOPS = r"(?:interfaces|protocols|vlans|system|routing-instances|routing-options|ethernet-switching-options)"
_CONCLUSIVE_MARKS = r"## Last (?:commit|changed): |(?:set )?version \d\d\.\d+[RSXFBID]"
_OTHERS = (
    rf"(?:set|delete|deactivate) {_TOPS} (?![^\n]{{0,300}}')|\[edit\b.{{0,200}}\]",  # VyOS has quotes
    (
        r"(?:protocols|vlans) \{$|"
        r"family (?:ethernet-switching|inet)(?: \{|;)|unit \d+ \{|igmp-snooping \{|vlan all;|host-name \S+;"
    ),
)
_OLDER = (
    r"port-mode (?:trunk|access);|l3-interface vlan\.|ethernet-switching-options \{"
    r"|set ethernet-switching-options |set (?:\S+ ){1,9}(?:port-mode |l3-interface vlan\.)"
)
_ELS = (
    r"interface-mode (?:trunk|access);|l3-interface irb\.|irb \{|l2-querier"
    r"|set interfaces irb |set (?:\S+ ){1,9}(?:interface-mode |l3-interface irb\.|l2-querier )"
)
_LEGACY_RELEASE = r"(?:set )?version (?:1[01]\.|12\.(?=[12][A-Z]|3X48))"
"""Matches the releases that predate ELS, and 12.3X48 for the SRX. A router may show no other difference."""
_ELS_RELEASE = r"(?:set )?version (?:(?:1[6-9]|[2-9]\d)\.|15\.(?=1X49))"
"""Matches the releases after 15.1, the last release for switches with the legacy syntax.

It also matches 15.1X49, in which the SRX changed to ELS.
"""
PLATFORMS = (
    Platform(
        name="junos",
        title="Juniper Junos",
        profile="juniper-ex",
        names_vlans=True,
        header=_ETHERNET,
        read=_read,
        marks=(f"{_CONCLUSIVE_MARKS}|{_OLDER}", f"{_OTHERS[0]}|{_LEGACY_RELEASE}", _OTHERS[1]),
    ),
    Platform(
        name="junos-els",
        title="Juniper Junos with ELS",
        profile="juniper-els",
        names_vlans=True,
        header=_ETHERNET,
        read=_read,
        marks=(f"{_CONCLUSIVE_MARKS}|{_ELS}", f"{_OTHERS[0]}|{_ELS_RELEASE}", _OTHERS[1]),
    ),
)
