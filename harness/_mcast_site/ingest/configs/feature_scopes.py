"""Parse the ports, VLANs and named lists to which the unsimulated features of a switch apply."""

import re

from _mcast_site.model.devices import Device
from _mcast_site.model.switch_settings.features import (
    WHOLE_SWITCH,
    FeatureList,
    FeatureScopes,
    ListKind,
    NamedObject,
)
from _mcast_site.model.vlan_ranges import vlans
from .base.classify import defined_names, is_negated, rule_for
from .base.line_coverage import Clause, LineCoverage
from .base.line_rules import INDEPENDENT_OBJECTS, Effect
from .base.line_scope import ports_of
from .base.setting_effects.links import ROOT_GUARD

_NAT_LIST = re.compile(r"(?:ip nat .*\b(?:access-)?list|nat outbound(?: name)?) (\S+)")
_OBJECT_REFERENCE = re.compile(r"\b(vrf|route-map|prefix-list|peer-filter|routing-instances) (?=(.{1,400}))")
_MAX_BLOCK_DEPTH = 16
_INSPECTIONS = ("snooping vlan", "inspection vlan", "arp-protect vlan")


def read_feature_scopes(device: Device, coverage: LineCoverage) -> None:
    """Store the scopes of the features of a switch."""
    scopes = device.scopes
    for _, clause in coverage.all_clauses():
        _read_objects(scopes, str(clause))
    for clause, subjects in coverage.unstored_statements():
        for ports in _port_sets(device, clause):
            ports.update(ports_of(device, clause, subjects) or [WHOLE_SWITCH])
        if not is_negated(clause) and (entry := _parse_list(clause, subjects)):
            scopes.lists[str(clause)] = entry
        scopes.defined_names.update(defined_names(clause))
        # Any word of these statements may be the name of a list.
        if "match" in clause.text:
            scopes.matched_names.update(clause.text.lower().split())
        if "deny" in clause.outermost_block.split():
            scopes.denied_names.update(clause.text.lower().split())
        if match := _NAT_LIST.match(clause.text):
            scopes.nat_names.add(match[1].lower())
        scopes.suspends_both_vpc_legs |= clause.text == "no graceful consistency-check"
        if device.platform.startswith("junos"):
            path = str(clause).split(" ")[:_MAX_BLOCK_DEPTH]
            scopes.blocks.update(" ".join(path[:depth]) for depth in range(1, len(path)))


def _read_objects(scopes: FeatureScopes, statement: str) -> None:
    """Store the objects that a statement configures, and those to which it may refer."""
    text = statement.lower()
    for pattern in INDEPENDENT_OBJECTS:
        if match := pattern.match(text):
            owner = NamedObject(kind=match[1], name=match[2])
            scopes.owners.setdefault(statement, set()).add(owner)
            scopes.objects.add(owner)
    # Keywords or other names can precede a name, as in "vrf member RED" and "prefix-list A B".
    for kind, arguments in _OBJECT_REFERENCE.findall(text):
        scopes.objects.update(NamedObject(kind, name) for name in arguments.split())


def _port_sets(device: Device, clause: Clause) -> list[set[str]]:
    """Return the sets to which a spanning tree statement adds its ports."""
    scopes, rule = device.scopes, rule_for(clause)
    if rule is None:
        return []
    if is_negated(clause):
        return [scopes.silent_ports] if rule.effect is Effect.RUNS_SPANNING_TREE else []
    by_effect = {
        Effect.MARKS_EDGE: [scopes.edge_ports],
        Effect.BLOCKS_BPDUS: [scopes.root_guards if rule is ROOT_GUARD else scopes.bpdu_guards],
        Effect.FILTERS_BPDUS: [scopes.bpdu_filters, scopes.silent_ports],
    }
    return by_effect.get(rule.effect, [])


def _parse_list(clause: Clause, subjects: tuple[str, ...]) -> FeatureList | None:
    feature, _, vteps = str(clause).partition(" flood vtep ")
    if vteps:
        return FeatureList(feature, ListKind.VTEPS, frozenset(vteps.split()))
    command, _, last_word = clause.text.rpartition(" ")
    if last_word == "trust":
        return FeatureList(command, ListKind.TRUSTED_PORTS, frozenset(subjects))
    listed = vlans(last_word) if "vlan" in command or "vni" in command else None
    if listed is None:
        return None
    if command.endswith(_INSPECTIONS) and not clause.context:
        return FeatureList(command.removesuffix(" vlan"), ListKind.INSPECTED_VLANS, frozenset(listed))
    return FeatureList(" ".join((*clause.context, command)), ListKind.VLANS, frozenset(listed))
