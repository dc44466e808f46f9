"""Shrink the scenario of an imported network, by predicting it without some of its settings."""

import time
from collections.abc import Callable, Iterator, Sequence
from copy import deepcopy
from functools import partial
from typing import Any

from _mcast.engine.runner.backends import MODEL
from _mcast.errors import HarnessError
from _mcast.net.protocols.firewall.rules import RuleAction
from _mcast.testing.scenario_check import ScenarioCheck
from _mcast.testing.scenario_data import Section
from _mcast.testing.trial import OnProgress
from _mcast_site.model.firewall import parse_rule_lines
from _mcast_site.replica.budget import OutOfTimeError
from _mcast_site.replica.plans import plan_of
from _mcast_site.replica.search import needed_items
from ..attribution import is_host_bridge
from ..forecast import cluster_of
from ..regression import FAULT, FIX, format_scenario
from .check import observe_behaviour, with_lost_assumptions
from .cluster_keys import cluster_keys

MAX_TRIALS = 24
MAX_CPU_S = 60.0

_Place = tuple[str, ...]
_Removal = Callable[[Section], None]
_CONTAINERS = frozenset({"switches", "bridges", "nodes", "routers", "nics", "ports", "vlans"})
_STRUCTURE = frozenset(
    {"profile", "on", "address", "address6", "subnet", "subnet6", "links", "bond", "members", "lacp", "image"}
    | {"mode", "vlan", "vlans", "native", "tagged", "spanning_tree", "snooping", "lacp_rate"}
)
"""The keys that are never removed, because they define the devices and their connections."""


def shrink_network(whole: Section, on_progress: OnProgress, backend: str) -> Section:
    """Return a checked scenario without the settings that affect neither its result nor its cause.

    Raises HarnessError unless the whole scenario passes in the model, and the result on ``backend``.
    """
    on_progress("shrinking the scenario")
    deadline_s = time.process_time() + MAX_CPU_S
    expected = observe_behaviour(whole)
    warnings = _warnings(whole)
    removals = list(_removals(whole))

    def without_others(kept: Sequence[_Removal]) -> Section:
        candidate = deepcopy(whole)
        for remove in removals:
            if remove not in kept:
                remove(candidate)
        return with_lost_assumptions(candidate, whole, expected.assumptions)

    def is_sufficient(kept: Sequence[_Removal]) -> bool:
        if time.process_time() > deadline_s:
            raise OutOfTimeError
        try:
            candidate = without_others(kept)
            return _warnings(candidate) <= warnings and observe_behaviour(candidate) == expected
        except HarnessError:
            return False

    short = without_others(needed_items(removals, is_sufficient, MAX_TRIALS, on_progress))
    if backend != MODEL:
        on_progress("running the shortened scenario and its control")
        ScenarioCheck(backend).verify(format_scenario(short))
    return short


def _warnings(sections: Section) -> set[str]:
    """Return the planner's warnings about a scenario, which every run of it would repeat."""
    return {warning.message for warning in plan_of(sections, FIX).warnings}


def _removals(sections: Section) -> Iterator[_Removal]:
    """Yield the possible removals. Equal settings go together, and those that the fix changes remain."""
    fix = sections["variants"][FIX]
    equal_settings: dict[str, list[_Place]] = {}
    for place, value in _settings(sections["network"], ("network",)):
        if place[-1] in _lookup(fix, place[:-1]):
            yield from _rule_removals(place, value, _lookup(fix, place))
        else:
            equal_settings.setdefault(repr((place[-1], value)), []).append(place)
    for places in equal_settings.values():
        yield partial(_remove_settings, places)

    plan = plan_of(sections, FAULT)
    unchanged = sections["network"]["switches"].keys() - _lookup(fix, ("network", "switches")).keys()
    if bridges := sorted(name for name in unchanged if is_host_bridge(name, plan)):
        yield partial(_bypass_bridges, bridges)
    cluster = cluster_of(plan)
    if cluster is None or cluster.differing:
        return
    if "config" not in _lookup(fix, ("traffic", cluster.name)):
        yield partial(_replace_config, cluster.name, cluster_keys(cluster, plan))


def _settings(entry: Section, place: _Place) -> Iterator[tuple[_Place, Any]]:
    """Yield the optional settings of a network, a device or a port, including those of its parts."""
    for key, value in entry.items():
        if key in _CONTAINERS and isinstance(value, dict):
            for name, part in value.items():
                if isinstance(part, dict):
                    yield from _settings(part, (*place, key, name))
        elif key not in _STRUCTURE:
            yield (*place, key), value


def _lookup(data: Any, place: _Place) -> Any:
    """Return the value at a place, or an empty mapping if it is missing."""
    for key in place:
        data = (data.get(key) or {}) if isinstance(data, dict) else {}
    return data


def _remove_settings(places: Sequence[_Place], sections: Section) -> None:
    for place in places:
        del _lookup(sections, place[:-1])[place[-1]]


def _rule_removals(place: _Place, faulty: Any, fixed: Any) -> Iterator[_Removal]:
    """Yield a removal for each accepting rule that a firewall or an ACL has both before and after the fix.

    A lost packet has matched none of these rules, so the same rule drops it without them.
    """
    if place[-1] not in {"firewall", "forward_firewall", "acls"}:
        return
    for name in sorted(set(faulty).intersection(fixed)):
        rules = _rules(faulty[name])
        if place[-1] == "acls":
            accepting = [entry for entry in rules if entry["action"] == "permit"]
        else:
            parsed = parse_rule_lines(name, rules)
            accepting = [rules[rule.line - 1] for rule in parsed if rule.actions == {RuleAction.ACCEPT}]
        for rule in accepting:
            if rule in _rules(fixed[name]):
                yield partial(_remove_rule, place, name, rule)


def _rules(listing: Any) -> list[Any]:
    """Return the lines of a text or the entries of a list. Any other value has no rules."""
    if isinstance(listing, str):
        return listing.split("\n")
    return listing if isinstance(listing, list) else []


def _remove_rule(place: _Place, name: str, rule: object, sections: Section) -> None:
    for version in (sections, sections["variants"][FIX]):
        listings = _lookup(version, place)
        remaining = [other for other in _rules(listings[name]) if other != rule]
        listings[name] = "\n".join(remaining) if isinstance(listings[name], str) else remaining


def _bypass_bridges(bridges: Sequence[str], sections: Section) -> None:
    """Connect each interface that is alone on a bridge with a single uplink directly to the switch."""
    network = sections["network"]
    interfaces: list[Section] = []
    for node in network["nodes"].values():
        interfaces += (node, *node.get("nics", {}).values())
    links = [link for link in network.get("links", ()) if isinstance(link, list)]
    for bridge in bridges:
        attached = [interface for interface in interfaces if interface.get("on") == bridge]
        uplinks = [link for link in links if link[1].partition(":")[0] == bridge]
        if len(attached) == len(uplinks) == 1:
            attached[0]["on"] = uplinks[0][0]
            network["links"].remove(uplinks[0])
            del network["switches"][bridge]
    if network.get("links") == []:
        del network["links"]


def _replace_config(name: str, keys: Section, sections: Section) -> None:
    entry = sections["traffic"][name]
    if entry.pop("config", None):
        for key, value in keys.items():
            entry.setdefault(key, value)
