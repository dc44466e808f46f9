"""Updates the switch ports to which nodes, host bridges and links are connected when a scenario is
re-imported.

A node, bridge or link is updated only if it stays on the same switches and the user has not edited its
connections. The connections count as unedited if the record of the previous import contains their digest, or
if they equal the simplified form without port names that earlier releases wrote.
"""

import json
import re
from collections.abc import Iterator, Mapping, Set
from dataclasses import dataclass, field, replace
from typing import Any

from ..model import Draft, DraftSwitch
from ..text import HOST_BRIDGE_PROFILES, format_flow
from .differences import (
    Data,
    access_switches,
    is_placed,
    items,
    link_ends,
    mapping,
    network_of,
    nodes_of,
    switch_of,
)
from .import_record import digest_of
from .yaml_edit import normalized

RECORD_GROUP = digest_of("wiring")
_NODE_KEYS = ("on", "bond", "vlan", "tagged", "port_mtu")
_LINK_KEYS = ("between", "vlan", "vlans", "mtu")
_VLAN_KEYS = ("vlan_aware", "vlan_snooping", "vlans", "ports")
_NUMBERED_PORT = re.compile(r'[":]p\d+"')
_SUBJECT = 4
"""The length of the digest prefix that identifies a node or link in the import record.

The rest of the digest covers the connections of that node or link.
"""


@dataclass(kw_only=True)
class Rewired:
    """The result of updating a scenario's connections during a re-import.

    ``network`` is the updated network section, and ``draft`` is the draft whose switch settings are to be
    merged into that section. ``conflicts`` describes the items that had to stay in the format of earlier
    releases, keyed by item.
    """

    network: dict[str, Any]
    draft: Draft
    notes: list[str] = field(default_factory=list)
    conflicts: dict[str, str] = field(default_factory=dict)


def rewire(scenario: Data, draft: Draft, previous: Set[str]) -> Rewired:
    """Update the connections of a scenario's nodes, host bridges and links from a new draft.

    ``previous`` contains the digests that the previous import recorded, which are used to detect manual
    edits.
    """
    network = mapping(scenario, "network")
    result = Rewired(network=dict(network), draft=draft)
    if draft.outline is None:
        return result
    subject = "ports of the switches"
    has_ports = any("ports" in mapping(switch) for switch in mapping(network, "switches").values())
    result.conflicts[subject] = ""
    if not has_ports and _NUMBERED_PORT.search(json.dumps(normalized(scenario), default=str)):
        result.draft = replace(draft.outline, switches=tuple(map(_without_ports, draft.outline.switches)))
        result.conflicts[subject] = (
            "the scenario refers to ports by number, such as p1, so the port settings of the input are not "
            "applied; refer to the neighbours of these ports instead"
        )
        return result
    drafted, outline = network_of(draft), network_of(draft.outline)
    for node in draft.nodes:
        written = mapping(result.network, "nodes", node.name)
        if node.nics:
            continue  # differences in a node with several interfaces are reported instead
        is_same_place = access_switches(network, written) == access_switches(
            drafted, drafted["nodes"][node.name]
        )
        old, new = _host(result.network, node.name), _host(drafted, node.name)
        is_unedited = old == _host(outline, node.name) or not previous.isdisjoint(
            _digest(node.name, [old, was_read]) for was_read in (False, node.is_read)
        )
        is_downgrade = not is_placed(draft, node) and any(named_ports(_host_ends(old), network))
        if written and is_same_place and is_unedited and old != new and not is_downgrade:
            _replace_host(result, node.name, drafted)
        else:
            _keep_bridge_in_outline(result, node.on)
    _replace_links(result, drafted, outline, previous)
    _add_sibling_bridges(result, drafted)
    return result


def wiring_digests(draft: Draft, previous: Set[str] = frozenset()) -> set[str]:
    """Return the digests of a draft's node and link connections, for storing in the import record.

    Digests from the previous import (``previous``) are kept for the nodes and links that the draft does not
    supersede.
    """
    network = network_of(draft)
    found = {_digest(node.name, [_host(network, node.name), node.is_read]) for node in draft.nodes}
    found |= {_digest(sorted(ends), _wires(links)) for ends, links in _switch_links(network).items()}
    unread = {_digest(node.name, None)[:_SUBJECT] for node in draft.nodes if not node.is_read}
    subjects = {digest[:_SUBJECT] for digest in found} - unread
    return found | {digest for digest in previous if digest[:_SUBJECT] not in subjects}


def ends_in(network: Data) -> Iterator[tuple[str, Any]]:
    """Yield each link endpoint in a scenario's network section, as written in the file.

    Each endpoint is paired with the ``vlan`` setting of the link or device that specifies the endpoint.
    """
    hosts = (*nodes_of(network).values(), *map(mapping, mapping(network, "routers").values()))
    nics = (mapping(nic) for host in hosts for nic in mapping(host, "nics").values())
    switches = (mapping(item) for key in ("switches", "bridges") for item in mapping(network, key).values())
    for device in (*hosts, *nics, *switches):
        for end in (*items(device.get("on")), *items(mapping(device, "bond").get("on"))):
            yield str(end), device.get("vlan")
    for link in items(network.get("links")):
        yield from ((str(end), mapping(link).get("vlan")) for end in _wire(link)["between"])


def named_ports(ends: Iterator[str], network: Data) -> Iterator[tuple[str, str]]:
    """Yield a (switch, port) pair for each link endpoint that specifies a switch port by name.

    Ports of host bridges are skipped.
    """
    for end in ends:
        switch, port = switch_of(end), end.partition(":")[2]
        entry = mapping(network, "switches", switch)
        is_numbered = re.fullmatch(r"p\d+", port) and port not in mapping(entry, "ports")
        if port and not is_numbered and entry.get("profile") not in HOST_BRIDGE_PROFILES:
            yield switch, port


def _digest(subject: Any, wiring: Any) -> str:
    return (
        digest_of(repr(subject))[:_SUBJECT]
        + digest_of(json.dumps(wiring, sort_keys=True, default=str))[_SUBJECT:]
    )


def _without_ports(switch: DraftSwitch) -> DraftSwitch:
    omitted = {"ports", "acls", "mlag_peer", "storm_control", "refused_groups"}
    return replace(
        switch, settings={key: value for key, value in switch.settings.items() if key not in omitted}
    )


def _bridge_of(network: Data, name: str) -> str:
    """Return the name of the host bridge to which a node is attached, or an empty string if the node is not
    on a host bridge.
    """
    on = str(mapping(network, "nodes", name).get("on"))
    return on if mapping(network, "switches", on).get("profile") in HOST_BRIDGE_PROFILES else ""


def _host(network: Data, name: str) -> dict[str, Any]:
    """Return the connections of a node and its host bridge, normalised for comparison."""
    node, bridge = mapping(network, "nodes", name), _bridge_of(network, name)
    return {
        "node": normalized({key: node[key] for key in _NODE_KEYS if key in node}),
        "bond": normalized(mapping(network, "switches", bridge, "bond")),
        "links": _wires(_uplinks(network, bridge)),
    }


def _host_ends(host: Data) -> Iterator[str]:
    node = mapping(host["node"])
    places = (node, mapping(node, "bond"), mapping(host["bond"]))
    yield from (str(end) for place in places for end in items(place.get("on")))
    yield from (str(end) for link in host["links"] for end in link["between"])


def _uplinks(network: Data, bridge: str) -> list[Any]:
    return [link for link in items(network.get("links")) if bridge in link_ends(link)] if bridge else []


def _wire(link: Any) -> dict[str, Any]:
    settings = link if isinstance(link, Mapping) else {"between": link}
    return {key: settings[key] for key in _LINK_KEYS if key in settings} | {
        "between": items(settings.get("between"))
    }


def _wires(links: list[Any]) -> list[Any]:
    return [normalized(_wire(link)) for link in links]


def _switch_links(network: Data) -> dict[frozenset[str], list[Any]]:
    """Return a scenario's links between switches, grouped by the pair of switches that they connect.

    Links to host bridges are omitted.
    """
    switches = mapping(network, "switches")
    found: dict[frozenset[str], list[Any]] = {}
    for link in items(network.get("links")):
        if not any(
            mapping(switches, name).get("profile") in HOST_BRIDGE_PROFILES for name in link_ends(link)
        ):
            found.setdefault(link_ends(link), []).append(link)
    return found


def _replace_links(result: Rewired, drafted: Data, outline: Data, previous: Set[str]) -> None:
    written, outlined = _switch_links(result.network), _switch_links(outline)
    for ends, new in _switch_links(drafted).items():
        old = written.get(ends, [])
        is_unedited = (
            _wires(old) == _wires(outlined.get(ends, [])) or _digest(sorted(ends), _wires(old)) in previous
        )
        has_ports = any(":" in str(end) for link in new for end in _wire(link)["between"])
        if old and is_unedited and has_ports and _wires(old) != _wires(new):
            _substitute(result, old, new)
            result.notes.append(
                f"link between {' and '.join(sorted(ends))}: now {', '.join(map(format_flow, new))}"
            )
            if len(new) > len(old) and result.draft.has_ring:
                result.network.setdefault("spanning_tree", True)


def _substitute(result: Rewired, old: list[Any], new: list[Any]) -> None:
    """Replace the ``old`` links in a scenario's ``links`` list with the ``new`` links.

    Settings that do not describe the connection, such as impairments, are carried over to the new links.
    """
    replacements = list(new)
    for position, link in enumerate(old[: len(new)]):
        if others := {key: value for key, value in mapping(link).items() if key not in _LINK_KEYS}:
            replacements[position] = _wire(new[position]) | others
    links = items(result.network.get("links"))
    position = links.index(old[0]) if old else len(links)
    links = [*links[:position], *replacements, *(link for link in links[position:] if link not in old)]
    if links:
        result.network["links"] = links
    else:
        result.network.pop("links", None)


def _replace_host(result: Rewired, name: str, drafted: Data) -> None:
    network, new = result.network, drafted["nodes"][name]
    old_bridge, bridge = _bridge_of(network, name), _bridge_of(drafted, name)
    nodes, switches = dict(mapping(network, "nodes")), dict(mapping(network, "switches"))
    if old_bridge not in {"", bridge} or (not old_bridge and bridge in switches):
        return  # the bridge may have other users, so the difference is reported instead
    _substitute(result, _uplinks(network, old_bridge), _uplinks(drafted, bridge))
    if bridge:
        entry = dict(mapping(switches.get(bridge, drafted["switches"][bridge])))
        bond = drafted["switches"][bridge]["bond"]
        if "vlans" not in entry and "vlans" in drafted["switches"][bridge]:
            guests = (guest for guest, own in nodes.items() if mapping(own).get("on") == bridge)
            nodes |= {guest: {"vlan": new["vlan"], **nodes[guest]} for guest in guests}
        entry.pop("bond", None)
        switches[bridge] = entry | ({"bond": bond} if bond else {})
    wiring = {key: new[key] for key in _NODE_KEYS if key in new}
    nodes[name] = wiring | {key: value for key, value in nodes[name].items() if key not in _NODE_KEYS}
    network |= {"nodes": nodes, "switches": switches}
    ends = ", ".join(dict.fromkeys(_host_ends(_host(drafted, name))))
    result.notes.append(f"{name}: updated its connection ({ends})")
    result.conflicts[f"VLANs of {bridge}"] = ""


def _add_sibling_bridges(result: Rewired, drafted: Data) -> None:
    """Add uplinks to the scenario for newly imported host bridges that have no cluster node.

    A bridge is omitted from the draft if the scenario does not already use the switch ports of the bridge's
    uplink.
    """
    draft = result.draft
    known = {*mapping(result.network, "switches"), *(node.on for node in draft.nodes if not node.nics)}
    used = {end for end, _ in ends_in(result.network)}
    omitted: set[str] = set()
    for switch in draft.switches:
        if switch.settings["profile"] in HOST_BRIDGE_PROFILES and switch.name not in known:
            links = _uplinks(drafted, switch.name)
            if used.issuperset((*items(switch.bond.get("on")), *(link[0] for link in links))):
                _substitute(result, [], links)
            else:
                omitted.add(switch.name)
    result.draft = replace(
        draft,
        switches=tuple(switch for switch in draft.switches if switch.name not in omitted),
        links=tuple(link for link in draft.links if omitted.isdisjoint(link.between)),
    )


def _keep_bridge_in_outline(result: Rewired, name: str) -> None:
    """Keep a host bridge in the untagged form that earlier releases wrote, because the user has edited its
    connections.
    """
    written = mapping(result.network, "switches", name)
    draft = result.draft
    own = next((switch for switch in draft.switches if switch.name == name), None)
    if written.get("profile") not in HOST_BRIDGE_PROFILES or own is None or draft.outline is None:
        return
    result.conflicts[f"VLANs of {name}"] = ""
    if "ports" in written:
        if not own.why and "vlans" in written and "vlans" not in own.settings:  # its switch was not imported
            kept = {key: written[key] for key in _VLAN_KEYS if key in written}
            _replace_switch(result, replace(own, settings={**own.settings, **kept}))
        return
    flat = next((switch for switch in draft.outline.switches if switch.name == name), None)
    flat = flat or replace(own, settings={"profile": own.settings["profile"], "snooping": False})
    _replace_switch(result, flat)
    if "vlan_snooping" in own.settings:
        result.conflicts[f"VLANs of {name}"] = (
            "the bridge carries tagged VLANs, but stays untagged because its wiring was edited; "
            "import into a new file to model them"
        )


def _replace_switch(result: Rewired, new: DraftSwitch) -> None:
    switches = tuple(new if switch.name == new.name else switch for switch in result.draft.switches)
    result.draft = replace(result.draft, switches=switches)
