"""Determine the ports, VLANs and kinds of traffic to which an unmodelled line of a switch can apply."""

import re
from collections.abc import Iterable
from dataclasses import dataclass

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.devices import Device, vlan_subject
from _mcast_site.model.names import find_port
from _mcast_site.model.vlan_ranges import vlans as listed_vlans
from .classify import rule_for
from .line_coverage import Clause, LineCoverage
from .line_rules import Rule
from .ports import parse_port_list
from .setting_effects.common import MLAG_DOMAIN

_VLAN_INTERFACE = re.compile(r"interface (?:vlan|ve)|interfaces (?:irb|vlan) unit", re.IGNORECASE)
_VLAN_LIST = re.compile(r"\bvlan(?:-list)? (\d[\d,-]*)$")
_VLAN_NAME = re.compile(r"secure-access-port vlan (\S+)")
_PORT_LIST = re.compile(r",| (?:-|to) |\d-\d")
_ARP_INSPECTION = re.compile(r"ip arp inspection vlan |arp[- ](?:protect|inspection) vlan ")
_MIRROR_DESTINATION = re.compile(r"monitor session \d+ destination interface (Ethernet\d+(?:/\d+)+)")
_MLAG_DOMAIN = re.compile(
    rf"{MLAG_DOMAIN}(?: (?:domain-id|role|system-(?:mac|priority)|vlt-mac|unit-id|vsx-sync|local-interface"
    r"|(?:peer-)?keepalive|peer-(?:address|link|switch|routing)|peer detection|back-?up destination"
    r"|inter-switch-link|discovery-interface)(?: .*)?)?"
)
"""Matches the statements that set up an MLAG pair. They do not concern a port to a single-homed device."""
_TRUSTED_PORT = re.compile(r"(?:ip )?arp[- ](?:inspection|protect) trust$")


@dataclass(frozen=True, slots=True, kw_only=True)
class LineScope:
    """The ports and VLANs of a line, as ``LineCoverage.subjects`` names them.

    A line without ``subjects`` may apply to the whole switch. ``trusted_ports`` are exempt from the line.
    ``is_routed_only`` is true if the line configures the IP interface of a VLAN, which bridged frames bypass.
    ``is_uniform`` is true for an unknown, global statement that cannot name a port, a VLAN or an address.
    """

    subjects: frozenset[str] = frozenset()
    trusted_ports: frozenset[str] = frozenset()
    is_routed_only: bool = False
    is_uniform: bool = False
    rule: Rule | None = None


def line_scope(device: Device, coverage: LineCoverage, line: Line) -> LineScope:
    """Return the scope of a line. An unknown statement can be confined only by the block that contains it."""
    subjects = frozenset(coverage.subjects(line))
    clauses = coverage.clauses(line)
    if len(clauses) != 1:
        # A range or a group repeats one statement for each of its ports.
        rules = {rule_for(clause) for clause in clauses}
        return LineScope(subjects=subjects, rule=rules.pop() if len(rules) == 1 else None)
    clause = clauses[0]
    rule = rule_for(clause)
    if not subjects and rule is not None:
        subjects = _named_subjects(device, clause)
    return LineScope(
        subjects=subjects,
        trusted_ports=arp_trusted_ports(coverage) if _ARP_INSPECTION.match(clause.text) else frozenset(),
        is_routed_only=_VLAN_INTERFACE.match(str(clause)) is not None,
        is_uniform=not subjects and rule is None and not _may_name_subject(device, clause),
        rule=rule,
    )


def _may_name_subject(device: Device, clause: Clause) -> bool:
    """Return whether a statement or its block contains a number, or the name of a port or a VLAN."""
    text = str(clause)
    names = {*device.ports, *device.lags, *(vlan.name for vlan in device.vlans.values())}
    return any(character.isdigit() for character in text) or not names.isdisjoint(text.split())


def _named_subjects(device: Device, clause: Clause) -> frozenset[str]:
    """Return the VLANs or the single ports that a global statement names."""
    if match := _VLAN_LIST.search(clause.text):
        return frozenset(map(vlan_subject, listed_vlans(match[1]) or ()))
    if match := _VLAN_NAME.search(clause.text):
        named = [number for number, vlan in device.vlans.items() if vlan.name == match[1]]
        return frozenset(map(vlan_subject, named))
    if _MLAG_DOMAIN.fullmatch(str(clause)):
        peer_links = [name for name, port in device.ports.items() if port.is_peer_link]
        return frozenset((*device.lags, *peer_links))
    if _PORT_LIST.search(clause.text):
        return frozenset()  # A range covers ports that it does not name.
    names = set()
    for word in clause.text.split():
        # A plain number may be that of a session or a limit. Junos names a port by its logical unit 0.
        port = None if word.isdecimal() else find_port(device, word.removesuffix(".0"))
        if port is not None:
            names.add(port.name)
    if not names and (match := _MIRROR_DESTINATION.fullmatch(str(clause))):
        names.add(match[1])  # The file has no block for this port.
    return frozenset(names)


def ports_of(device: Device, clause: Clause, subjects: Iterable[str]) -> set[str]:
    """Return the ports that a statement is under or names. The result is empty for a global statement."""
    names = set(subjects)
    # Junos names a port by its logical unit 0.
    names.update(word.removesuffix(".0") for word in clause.text.split())
    if device.platform == "procurve" and clause.text.startswith("spanning-tree "):
        names.update(parse_port_list(clause.text.split()[1]) or ())
    return {name for name in names if name in device.ports or name in device.lags}


def arp_trusted_ports(coverage: LineCoverage) -> frozenset[str]:
    """Return the ports and LAGs whose ARP packets a switch does not inspect."""
    names: set[str] = set()
    for line in coverage.lines:
        if any(_TRUSTED_PORT.match(clause.text) for clause in coverage.clauses(line)):
            names.update(coverage.subjects(line))
    return frozenset(names)
