"""Update the switches and assumptions of an existing scenario file when configurations are imported again.

The user may have edited the file, so a re-import preserves names, expectations and the switches to which
nodes and links are connected. It also preserves switches for which no configuration is given, and settings
and ports that the user has edited. If a preserved value contradicts the imported files, an assumption is
added to the scenario.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import Problem, ScenarioError
from _mcast.scenario import source
from _mcast.scenario.source.decoding import normalise_pasted_text
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.names import mentions
from ..model import Draft, DraftSwitch, ScenarioValue
from ..switches.static_ports import restrict_to_devices
from ..text import (
    ASSUMPTIONS_HEADING,
    HOST_BRIDGE_PROFILES,
    assumption_lines,
    join_lines,
    link_line,
    node_lines,
    setting_lines,
    switch_lines,
)
from . import differences as compare
from .differences import Data, items, mapping
from .import_record import DIFFERS, Record, merge_assumptions, split_record, with_record
from .rewiring import RECORD_GROUP, ends_in, named_ports, rewire, wiring_digests
from .switch_merge import digests, merge_switch, record_group
from .yaml_edit import KeyPath, edited, normalized

_UNNAMED = Path("scenario")


@dataclass(frozen=True, slots=True, kw_only=True)
class ScenarioUpdate:
    """The result of re-importing configurations into an existing scenario file.

    ``changes`` describes the switch settings that were changed or kept. ``replaces_edits`` is true if
    ``text`` lacks a value or an assumption that the user may have written.
    """

    text: str
    changes: tuple[str, ...]
    differences: tuple[Assumption, ...]
    replaces_edits: bool


def merge_draft(
    before: str,
    draft: Draft,
    file: Path,
    configurations: Sequence[Configuration] = (),
    with_rules: Collection[str] = (),
) -> ScenarioUpdate:
    """Update an existing scenario file's text from a new draft.

    Raises ScenarioError if the update would lose the user's edits.
    """
    text, record = split_record(_editable(before))
    scenario = mapping(source.to_data(source.parse(before, file)))
    rewired = rewire(scenario, draft, record.get(RECORD_GROUP, set()))
    original, wiring = scenario, wiring_digests(draft, record.get(RECORD_GROUP, set()))
    scenario, network, draft = {**scenario, "network": rewired.network}, rewired.network, rewired.draft
    old = mapping(network, "switches")
    if not old:
        raise _error(
            file,
            "cannot update this file: it has no network.switches section; use -o to write to another file",
        )
    switches = dict(old)
    blocks: dict[KeyPath, Sequence[str]] = {}
    had = items(scenario.get("assumptions"))
    compared = compare.differences(scenario, draft, with_rules) | rewired.conflicts
    changes, replaces_edits = rewired.notes, False
    imported: list[DraftSwitch] = []
    for switch in draft.switches:
        if switch.is_read or (switch.name not in old and _is_needed(switch, draft, old)):
            fitted = _fitted(switch, network)
            imported.append(fitted)
            if switch.name in old:
                previous = record.get(record_group(switch.name))
                merged = merge_switch(switch.name, mapping(old[switch.name]), fitted.settings, previous)
                switches[switch.name] = merged.settings
                changes += merged.notes
                replaces_edits |= merged.replaces_edits
                compared |= _compared_settings(switch.name, merged.conflicts, had)
            else:
                switches[switch.name] = {**fitted.settings, **({"bond": fitted.bond} if fitted.bond else {})}
                changes.append(f"{switch.name}: added this switch")
            blocks |= _blocks(fitted)

    differences = [_difference(file, subject, reason) for subject, reason in compared.items() if reason]
    assumptions = [
        *differences,
        *(item for item in draft.assumptions if not _is_corrected(item, draft, scenario)),
    ]
    is_partial = not old.keys() <= {switch.name for switch in draft.switches if switch.is_read}
    is_partial |= compare.has_cluster(scenario) and not draft.cluster
    entries, new_record = merge_assumptions(
        had, record, assumptions, configurations, compared, is_partial=is_partial
    )
    blocks["assumptions",] = list(assumption_lines(entries))
    wanted = {key: value for key, value in scenario.items() if key != "assumptions" or not (had or entries)}
    wanted |= {"network": {**network, "switches": switches}} | ({"assumptions": entries} if entries else {})

    text = edited(text, wanted, blocks)
    if had and not entries:
        text = text.replace(ASSUMPTIONS_HEADING.partition("  ")[2] + "\n", "")
    removals = [] if record else list(_removed_assumptions(had, entries))
    if record or normalized(wanted) != normalized(original):  # an up-to-date file gets no record
        text = with_record(text, new_record | _switch_record(imported) | {RECORD_GROUP: wiring})
    if normalized(_scenario(text)) != normalized(wanted):
        raise _error(
            file, "cannot update this file safely because of its YAML layout; use -o to write to another file"
        )
    return ScenarioUpdate(
        text=text.replace("\n", "\r\n") if "\r\n" in before else text,
        changes=(*changes, *removals),
        differences=tuple(item for item in differences if item.as_data() in entries),
        replaces_edits=replaces_edits or bool(removals),
    )


def with_import_record(text: str, draft: Draft, configurations: Sequence[Configuration]) -> str:
    """Append an import record to the text of a newly drafted scenario.

    The record lists the imported assumptions, switch settings and firewall rules for use by a later
    re-import. If the scenario's firewall rules then differ although the imported rules are unchanged, the
    difference is treated as an edit by the user.
    """
    edits = (
        _difference(_UNNAMED, *compare.firewall_difference(node)) for node in draft.nodes if node.firewall
    )
    _, record = merge_assumptions((), {}, (*draft.assumptions, *edits), configurations)
    return with_record(text, record | _switch_record(draft.switches) | {RECORD_GROUP: wiring_digests(draft)})


def _blocks(switch: DraftSwitch) -> dict[KeyPath, Sequence[str]]:
    """Return the YAML lines for adding a switch or one of its settings to a scenario, keyed by YAML path."""
    path = ("network", "switches", switch.name)
    blocks: dict[KeyPath, Sequence[str]] = {
        path: [line[4:] for line in join_lines(switch_lines(switch)).split("\n")]
    }
    for key, value in switch.settings.items():
        blocks[*path, key] = [line[6:] for line in join_lines(setting_lines(key, value)).split("\n")]
    return blocks


def _switch_record(switches: Sequence[DraftSwitch]) -> Record:
    return {record_group(switch.name): set(digests(switch.settings)) for switch in switches}


def _compared_settings(switch: str, conflicts: Mapping[str, str], entries: Sequence[Any]) -> dict[str, str]:
    """Map each setting of a switch that conflicts with the imported configuration to a description of the
    conflict.

    Settings whose earlier conflict has been resolved map to an empty string.
    """
    prefix = f"{switch} setting "
    subjects = (str(mapping(entry).get("text")) for entry in entries)
    resolved = {subject: "" for subject in subjects if subject.startswith(prefix)}
    return resolved | {prefix + key: reason for key, reason in conflicts.items()}


def _removed_assumptions(before: Sequence[Any], after: Sequence[Any]) -> Iterator[str]:
    """Yield a message for each assumption that was removed from a scenario file that has no import record.

    The removal is reported because the user may have written the assumption.
    """
    remaining = {(str(entry.get("text")), str(entry.get("reason"))) for entry in map(mapping, after)}
    for entry in map(mapping, before):
        if (str(entry.get("text")), str(entry.get("reason"))) not in remaining:
            yield f"removed an assumption about {entry.get('file')}: {entry.get('reason')}"


def _difference(file: Path, subject: str, reason: str) -> Assumption:
    return AssumptionCode.NOT_UPDATED.assumption(file=file.name, text=subject, reason=DIFFERS + reason)


def read_assumptions(text: str) -> Iterator[Assumption]:
    """Yield the entries in the ``assumptions`` section of a valid scenario file."""
    for entry in items(_scenario(text).get("assumptions")):
        yield Assumption.from_data(entry)


def _error(file: Path, message: str) -> ScenarioError:
    return ScenarioError((Problem(file=file, line=1, column=1, message=message),))


def _editable(before: str) -> str:
    """Prepare the text of a scenario file for editing.

    Line endings are converted to Unix style. If necessary, copy-and-paste damage is repaired in the same way
    as by the scenario loader.
    """
    text = before.removeprefix("\ufeff").replace("\r\n", "\n").replace("\r", "\n")
    typed = normalise_pasted_text(text)
    return text if _without_comments(typed) == _without_comments(text) else typed


def _without_comments(text: str) -> str:
    return re.sub(r"(?:^| )#.*", "", text, flags=re.MULTILINE)


def _is_needed(placeholder: DraftSwitch, draft: Draft, old: Data) -> bool:
    """Return whether a placeholder for an unknown switch must be added to the scenario.

    The placeholder is needed if the bond of a newly imported bridge connects to it.
    """
    new = (switch for switch in draft.switches if switch.name not in old)
    return any(placeholder.name in compare.attached_to({"bond": switch.bond}) for switch in new)


def has_multihomed_node(before: str) -> bool:
    """Return whether any node of a scenario has several interfaces."""
    return any("nics" in node for node in compare.nodes_of(_network(before)).values())


def read_node_vlans(before: str) -> set[int]:
    """Return the VLANs of a scenario's nodes, including VLANs that are set on the uplink of a host bridge."""
    network = _network(before)
    places = (*compare.nodes_of(network).values(), *map(mapping, items(network.get("links"))))
    switches = mapping(network, "switches")
    named = named_ports((end for end, _ in ends_in({"nodes": network.get("nodes")})), network)
    ports = (mapping(switches, switch, "ports", port) for switch, port in named)
    return {place["vlan"] for place in (*places, *ports) if isinstance(place.get("vlan"), int)}


def _fitted(switch: DraftSwitch, network: Data) -> DraftSwitch:
    """Return a draft switch without the settings that conflict with the existing scenario's nodes
    and links.
    """
    was = mapping(network, "switches").get(switch.name)
    switch = _without_addresses(switch, mapping(was), _node_addresses(network))
    settings = _with_referenced_parts(switch, mapping(was), network)
    return replace(switch, settings=restrict_to_devices(settings, _connections(network, switch)))


def _with_referenced_parts(switch: DraftSwitch, was: Data, network: Data) -> dict[str, Any]:
    """Return the settings of a switch, adding the VLANs and the MLAG peer that the scenario still needs.

    A VLAN that was deleted from the switch is marked as suspended instead of being removed, because a
    connection that names no port requires its VLAN to be listed.
    """
    settings: dict[str, Any] = dict(switch.settings)
    if "vlans" in settings and "vlans" in was and settings["profile"] not in HOST_BRIDGE_PROFILES:
        ends = ((end, vlan) for end, vlan in ends_in(network) if compare.switch_of(end) == switch.name)
        used = {end[len(switch.name) + 1 :] or str(vlan) for end, vlan in ends if ":" not in end}
        deleted = (used & set(map(str, was["vlans"] or ()))) - settings["vlans"].keys()
        settings["vlans"] = {
            **settings["vlans"],
            **{vlan: {"state": "suspended"} for vlan in sorted(deleted)},
        }
    if "mlag_peer" in was and "mlag_peer" not in settings:
        numbers = {name: mapping(port).get("mlag") for name, port in mapping(was, "ports").items()}
        settings["mlag_peer"] = was["mlag_peer"]
        settings["ports"] = {
            name: {
                **port,
                **({} if numbers.get(name) is None or "members" not in port else {"mlag": numbers[name]}),
            }
            for name, port in settings.get("ports", {}).items()
        }
    return settings


def _connections(network: Data, switch: DraftSwitch) -> frozenset[str]:
    """Return the names of the devices connected to a switch in a scenario, and of the switch ports in use."""
    ports = mapping(switch.settings, "ports")
    used = {end.partition(":")[2] for end, _ in ends_in(network) if compare.switch_of(end) == switch.name}
    names = (name for name, port in ports.items() if not used.isdisjoint((name, *items(port.get("members")))))
    own = ports if switch.settings["profile"] in HOST_BRIDGE_PROFILES else names
    return _connected_devices(network, switch.name).union(own)


def read_used_ports(before: str) -> list[tuple[str, str]]:
    """Return the switch name and port name of each switch port that is in use in a scenario."""
    network = _network(before)
    return list(named_ports((end for end, _ in ends_in(network)), network))


def _is_corrected(assumption: Assumption, draft: Draft, scenario: Data) -> bool:
    """Return whether the user has already corrected an import assumption by editing the scenario.

    Two kinds of assumption can be corrected: guessed links, and generic traffic that was used in place of a
    cluster.
    """
    network = mapping(scenario, "network")
    if assumption.code is AssumptionCode.GENERIC_TRAFFIC:
        return compare.has_cluster(scenario)
    if assumption.code is AssumptionCode.NODE_PLACEMENT:
        nodes, drafted = compare.nodes_of(network), compare.network_of(draft)
        return any(
            not compare.is_placed(draft, node)
            and compare.access_switches(network, nodes.get(node.name, {}))
            != compare.access_switches(drafted, drafted["nodes"][node.name])
            for node in draft.nodes
            if node.name == assumption.parameter("node")
        )
    if assumption.code is AssumptionCode.SWITCH_LINK:
        written = {compare.link_ends(link) for link in items(network.get("links"))}
        ends = frozenset((assumption.parameter("switch"), assumption.parameter("peer")))
        return ends not in written and ends <= frozenset().union(*written)
    return False


def missing_entries(before: str, draft: Draft) -> Iterator[str]:
    """Yield YAML lines for the imported nodes and links that are missing from an existing scenario file."""
    network = _network(before)
    nodes = [node for node in (*draft.nodes, *draft.servers) if node.why and not mentions(before, node.name)]
    if nodes:
        yield "  nodes:"
        yield from (line for node in nodes for line in node_lines(node))
    known = mapping(network, "switches")
    links = [link for link in draft.links if not known.keys() >= set(link.between)]
    if links:
        yield "  links:"
        yield from map(link_line, links)


def without_existing_links(draft: Draft, text: str) -> Draft:
    """Return a draft without the links that a scenario already has."""
    linked = {compare.link_ends(link) for link in items(_network(text).get("links"))}
    return replace(draft, links=tuple(link for link in draft.links if frozenset(link.between) not in linked))


def vlans_in(before: str) -> frozenset[int]:
    """Return the VLANs defined on the switches of a scenario."""
    found: set[int] = set()
    for switch in mapping(_network(before), "switches").values():
        vlans = mapping(switch).get("vlans")
        numbers = vlans if isinstance(vlans, dict | list) else ()
        found.update(int(str(number)) for number in numbers if str(number).isdecimal())
    return frozenset(found)


def _node_addresses(network: Data) -> frozenset[str] | None:
    """Return the addresses of a scenario's nodes, or None if any node's address is assigned automatically."""
    addresses = [text for node in compare.nodes_of(network).values() for text in compare.addresses_of(node)]
    return None if "" in addresses else frozenset(addresses)


def _connected_devices(network: Data, switch: str) -> frozenset[str]:
    """Return the devices that a scenario connects to a switch."""
    devices = {**compare.nodes_of(network), **mapping(network, "switches")}
    found = {name for name, device in devices.items() if switch in compare.attached_to(device)}
    links = map(compare.link_ends, items(network.get("links")))
    return frozenset(found.union(*(ends - {switch} for ends in links if switch in ends)))


def _without_addresses(switch: DraftSwitch, was: Data, held: frozenset[str] | None) -> DraftSwitch:
    """Return a copy of a switch without newly imported addresses that could conflict with a node.

    An address conflicts if a node of the scenario has it or may be assigned it automatically.
    """
    vlans = switch.settings.get("vlans")
    if not isinstance(vlans, Mapping):
        return switch
    old = [mapping(vlan) for vlan in mapping(was, "vlans").values()]
    had = [place.get("address") for vlan in old for place in (vlan, mapping(vlan, "querier"))]

    def stays(key: str, value: ScenarioValue) -> bool:
        is_free = held is not None and str(value) not in held
        return key != "address" or is_free or value in had

    kept: dict[str, ScenarioValue] = {
        number: {key: value for key, value in settings.items() if stays(key, value)}
        for number, settings in vlans.items()
        if isinstance(settings, Mapping)
    }
    return replace(switch, settings={**switch.settings, "vlans": kept})


def _scenario(text: str) -> Data:
    """Parse the text of a scenario file into plain data.

    Return an empty mapping if the text is not valid YAML.
    """
    try:
        return mapping(source.to_data(source.parse(text, _UNNAMED)))
    except ScenarioError:
        return {}


def _network(text: str) -> Data:
    return mapping(_scenario(text), "network")
