"""Changes that turn a draft into a valid scenario. Each change is recorded as an assumption."""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Network
from itertools import zip_longest
from pathlib import Path
from typing import Any

from _mcast.assumptions import Assumption, AssumptionCode, AssumptionKind, ranked_groups
from _mcast.errors import ScenarioError
from _mcast.text import truncate
from _mcast_site.model.names import base_name, to_scenario_name
from ..configs.base.line_coverage import LineStatus
from ..configs.read import Configuration
from .addresses import configured_addresses
from .hosts.uplinks import is_in_subnet
from .model import Draft, DraftNode, DraftSwitch
from .reimport.yaml_edit import KeyPath
from .text import failover_links, format_flow

_MAX_ASSUMPTIONS = 1000
_MAX_TEXT = 200
"""The maximum length, in characters, of text quoted in an assumption.

Together with the limit on the number of assumptions, it keeps a scenario file within the size that the loader
accepts.
"""
_WIDEST_PREFIX = 8
_OPTIONAL_NODE_FIELDS: Mapping[str, Any] = {"address": "", "mtu": None, "port_mtu": None}


def fit_to_scenario(draft: Draft, configurations: Sequence[Configuration]) -> Draft:
    """Adjust a draft so that it can be written as a valid scenario file.

    In the returned draft, the subnet contains all nodes and the assumptions are within the limits of the
    scenario format. Raises ScenarioError if two devices have the same name.
    """
    names = [switch.name for switch in draft.switches] + [node.name for node in draft.nodes]
    for name, count in Counter(names).items():
        if count > 1:
            file, line = locate(draft, ("network", "nodes", name), configurations, "")
            message = f"two devices are named {name}; give each node and switch a unique name"
            raise ScenarioError.for_file(Path(file), message, line=line or 1)
    return _with_bounded_assumptions(_with_common_subnet(draft, configurations))


def _with_common_subnet(draft: Draft, configurations: Sequence[Configuration]) -> Draft:
    outside = [node for node in draft.nodes if node.address and not is_in_subnet(node.address, draft.subnet)]
    if not outside or not draft.subnet:
        return draft
    subnet = IPv4Network(draft.subnet)
    addresses = [IPv4Address(node.address) for node in outside if is_in_subnet(node.address, "0.0.0.0/0")]
    while subnet.prefixlen > _WIDEST_PREFIX and not all(address in subnet for address in addresses):
        subnet = subnet.supernet()
    if not addresses or not all(address in subnet for address in addresses):
        return draft
    node = outside[0]
    file, line = locate(draft, ("network", "nodes", node.name), configurations, node.address)
    reason = (
        f"{node.address} is outside {draft.subnet}, so the subnet was widened to {subnet}; "
        "the result does not apply if a router separates the nodes"
    )
    guess = AssumptionCode.SUBNET.assumption(file=file, line=line, reason=reason)
    nodes = tuple(
        replace(node, prefix_length=node.prefix_length and subnet.prefixlen) for node in draft.nodes
    )
    return replace(draft, subnet=str(subnet), nodes=nodes, assumptions=(*draft.assumptions, guess))


def _with_bounded_assumptions(draft: Draft) -> Draft:
    assumptions = list(dict.fromkeys(draft.assumptions))
    omitted: Counter[tuple[AssumptionKind, str]] = Counter()
    if len(assumptions) > _MAX_ASSUMPTIONS:
        # The groups take turns, so that one setting on hundreds of ports displaces no other assumption.
        turns = zip_longest(*ranked_groups(assumptions))
        assumptions = [assumption for turn in turns for assumption in turn if assumption is not None]
        omitted.update((assumption.kind, assumption.file) for assumption in assumptions[_MAX_ASSUMPTIONS:])
    kept = (
        replace(
            assumption,
            text=truncate(assumption.text, _MAX_TEXT),
            reason=truncate(assumption.reason, 2 * _MAX_TEXT),
        )
        for assumption in assumptions[:_MAX_ASSUMPTIONS]
    )
    rest = (
        Assumption(
            kind=kind,
            code=AssumptionCode.TRUNCATED,
            file=file,
            reason=f"{count} more assumptions are not listed; see --lines",
        )
        for (kind, file), count in omitted.items()
    )
    return replace(draft, assumptions=(*kept, *rest))


def remove_invalid_values(
    draft: Draft, errors: Mapping[KeyPath, str], configurations: Sequence[Configuration]
) -> Draft:
    """Return a copy of a draft without the optional values that failed validation.

    ``errors`` maps the key path of each invalid value to its error message.
    """
    links = failover_links(draft)
    for path, message in errors.items():
        if path[:1] == ("timeline",):  # the link that should fail is already disconnected
            step = path[1] if len(path) > 1 else None
            rejected = [links[step]] if isinstance(step, int) else links
            draft = replace(draft, untested_links=draft.untested_links.union(rejected))
        repaired, value = _remove(draft, path)
        if repaired != draft:
            text = (
                ""
                if {"firewall", "forward_firewall"} & set(path)
                else truncate(f"{path[-1]}: {format_flow(value)}", _MAX_TEXT)
            )
            file, line = locate(draft, path, configurations, text.partition(": ")[2])
            setting = ".".join(map(str, path[2:] if path[1] != "links" else path[1:]))
            reason = f"{setting} was left out of the scenario: {message}"
            dropped = AssumptionCode.SETTING_DROPPED.assumption(
                file=file, line=line, text=text, reason=reason
            )
            draft = replace(repaired, assumptions=(*draft.assumptions, dropped))
    return draft


def _remove(draft: Draft, path: KeyPath) -> tuple[Draft, Any]:
    """Remove the value at a key path from a draft, and return the new draft and the value.

    Required values are not removed.
    """
    match path:
        case ("network", "switches", name, key, *rest) if key != "profile":
            for index, switch in enumerate(draft.switches):
                if switch.name == name:
                    updated, value = _without_switch_setting(switch, key, rest)
                    return replace(draft, switches=_put(draft.switches, index, updated)), value
        case ("network", "nodes", name, str(key), *rest):
            for index, node in enumerate(draft.nodes):
                if node.name == name:
                    changed, value = _without_node_setting(node, key, rest)
                    return replace(draft, nodes=_put(draft.nodes, index, changed)), value
        case ("network", "links", int(index), "mtu", *_):
            link = draft.links[index]
            return replace(draft, links=_put(draft.links, index, replace(link, mtu=None))), link.mtu
    return draft, None


def _without_switch_setting(
    switch: DraftSwitch, key: str | int, rest: Sequence[str | int]
) -> tuple[DraftSwitch, Any]:
    if key == "bond":
        bond, value = _pop_bond_option(switch.bond, rest)
        return replace(switch, bond=bond), value
    if key == "forward_firewall":
        rest = ()
    if key in {"vlans", "ports"} and len(rest) < 2:
        return switch, None
    settings, value = _pop(switch.settings, (key, *rest))
    return replace(switch, settings=settings), value


def _without_node_setting(node: DraftNode, key: str, rest: Sequence[str | int]) -> tuple[DraftNode, Any]:
    if key == "nics" and len(rest) > 1 and rest[1] != "address":
        for index, nic in enumerate(node.interfaces):
            if nic.nic == rest[0]:
                changed, value = _without_node_setting(nic, str(rest[1]), rest[2:])
                return replace(node, nics=_put(node.nics, index - 1, changed)) if index else changed, value
    if key in _OPTIONAL_NODE_FIELDS:
        changes = {key: _OPTIONAL_NODE_FIELDS[key]}
        if key == "address":
            changes["has_made_up_address"] = False
        return replace(node, **changes), getattr(node, key)
    if key == "bond":
        bond, value = _pop_bond_option(node.bond, rest)
        return replace(node, bond=bond), value
    if key == "firewall":
        return replace(node, firewall=_pop(node.firewall, rest)[0] if rest else {}), None
    return node, None


def _pop_bond_option(bond: Mapping[str, Any], path: Sequence[str | int]) -> tuple[Mapping[str, Any], Any]:
    return _pop(bond, path) if path and path[0] != "on" else (bond, None)


def _pop(settings: Mapping[str, Any], path: Sequence[str | int]) -> tuple[Mapping[str, Any], Any]:
    key, *rest = path
    if key not in settings:
        return settings, None
    value = settings[str(key)]
    if not rest or not isinstance(value, Mapping):
        return {name: item for name, item in settings.items() if name != key}, value
    inner, removed = _pop(value, rest)
    return {**settings, str(key): True if key == "querier" and not inner else inner}, removed


def _put(items: tuple[Any, ...], index: int, item: Any) -> tuple[Any, ...]:
    return (*items[:index], item, *items[index + 1 :])


def locate(
    draft: Draft, path: KeyPath, configurations: Sequence[Configuration], text: str
) -> tuple[str, int]:
    """Return the input file and line number that a value in a draft scenario most likely came from.

    ``text`` contains the value in question. The line number is 0 if no parsed line contains that value.
    """
    name = str(path[2]) if len(path) > 2 else ""
    if path[:2] == ("network", "links") and name:
        name = draft.links[int(name)].between[0]
    if path == ("network", "subnet"):
        written = [address for item in configurations for address in configured_addresses(item.device)]
        written += [node.address for node in draft.nodes]
        hosts = (address.partition("/")[0] for address in written)
        text = next((host for host in hosts if is_in_subnet(host, draft.subnet)), text)
    owners = [item for item in configurations if _is_named(item, name)]
    clusters = [item for item in configurations if item.device.cluster is not None]
    is_switch = path[:2] in {("network", "switches"), ("network", "links")}
    candidates = (owners if is_switch else [*clusters, *owners]) or list(configurations)
    values = [word.removesuffix("s") for word in re.findall(r"[\w./-]*\d[\w./-]*", text)]
    values += [name] if name and not is_switch else []
    for configuration in (*candidates, *(() if is_switch else configurations)):
        if line := _line_with(configuration, values):
            return configuration.coverage.source, line
    return (owners or candidates)[-1].coverage.source, 0


def _is_named(configuration: Configuration, name: str) -> bool:
    file = base_name(configuration.coverage.source)
    own = to_scenario_name(configuration.device.host) or to_scenario_name(file.rpartition(".")[0] or file)
    return bool(own) and (name == own or (not configuration.platform.profile and name.startswith(f"{own}-")))


def _line_with(configuration: Configuration, values: Iterable[str]) -> int:
    """Return the number of the last parsed configuration line that contains one of ``values``.

    Return 0 if no line matches. A value that is a plain number counts only if it matches exactly one line.
    """
    used = [line for line, fate, _ in configuration.coverage if fate is LineStatus.USED]
    for value in values:
        pattern = re.compile(rf"(?:(?<![\w./-])|(?<=lan)){re.escape(value)}(?![\w.-])")
        found = [line.number for line in used if pattern.search(line.text)]
        if len(found) == 1 or (found and not value.replace(".", "", 1).isdecimal()):
            return found[-1]
    return 0
