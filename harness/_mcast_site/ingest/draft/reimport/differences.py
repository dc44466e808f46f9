"""Differences between a new draft and the nodes, links and cluster configuration of an existing scenario.

A re-import does not rewrite these parts, because the user may have corrected them. It reports where they
contradict the input.
"""

import re
import zlib
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from _mcast.algorithms import group_by
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.scenario.cluster_config.redaction import without_secrets
from ..firewall.rule_texts import UNSUPPORTED_RULE
from ..model import Draft, DraftLink, DraftNode, DraftSwitch
from ..text import HOST_BRIDGE_PROFILES, format_flow, interface_data, link_data, node_data
from .yaml_edit import normalized

Data = Mapping[str, Any]
_FORMER_UNSUPPORTED_RULE = "# not known here:"
"""The comment that earlier releases wrote to mark an unsupported firewall rule.

``UNSUPPORTED_RULE`` replaces it.
"""
_CLUSTER = "cluster configuration"
_LACKS_CLUSTER = "the input has a cluster, but the traffic of the scenario does not"
_UNSET = "nothing"


def mapping(value: Any, *path: Any) -> Data:
    """Return the mapping at a path of keys in a value, or an empty mapping if there is none."""
    for key in path:
        value = mapping(value).get(key)
    return value if isinstance(value, Mapping) else {}


def items(value: Any) -> list[Any]:
    """Convert a value to a list. A single value becomes a one-item list, and None becomes an empty list."""
    return list(value) if isinstance(value, list | tuple) else [] if value is None else [value]


def switch_of(end: Any) -> str:
    """Return the switch name from a link endpoint, without any VLAN or port suffix."""
    return re.sub(r"(?:\.\d+)?(?::.*)?$", "", str(end), count=1)


def link_ends(link: Any) -> frozenset[str]:
    """Return the switches that an entry in a scenario's ``links`` list connects."""
    return frozenset(map(switch_of, items(link.get("between") if isinstance(link, Mapping) else link)))


def attached_to(device: Any) -> frozenset[str]:
    """Return the switches to which a node or a bond is connected directly."""
    interfaces = [device, *mapping(device, "nics").values()]
    places = [place for interface in interfaces for place in (interface, mapping(interface).get("bond"))]
    return frozenset(switch_of(end) for place in places for end in items(mapping(place).get("on")))


def nodes_of(network: Data) -> dict[str, Data]:
    """Return the nodes of a scenario's network by name.

    A node definition with a ``count`` is expanded into individual nodes.
    """
    found: dict[str, Data] = {}
    for name, node in mapping(network, "nodes").items():
        count = mapping(node).get("count")
        names = [f"{name}{n}" for n in range(1, min(count, 5000) + 1)] if isinstance(count, int) else [name]
        found |= dict.fromkeys(names, mapping(node))
    return found


def network_of(draft: Draft) -> Data:
    """Convert a draft's network to the data structure of a scenario file's ``network`` section."""
    return {
        "switches": {switch.name: {**switch.settings, "bond": switch.bond} for switch in draft.switches},
        "nodes": {node.name: node_data(node) for node in (*draft.nodes, *draft.servers)},
        "links": [link_data(link) for link in draft.links],
    }


def access_switches(network: Data, node: Data) -> frozenset[str]:
    """Return the physical switches to which a node is connected, directly or through its own bridge."""
    found: set[str] = set()
    for name in attached_to(node):
        switch = mapping(network, "switches", name)
        uplinks = {
            end for link in items(network.get("links")) if name in link_ends(link) for end in link_ends(link)
        }
        behind = (
            (uplinks - {name}) | attached_to(switch)
            if switch.get("profile") in HOST_BRIDGE_PROFILES
            else set()
        )
        found |= behind or {name}
    return frozenset(found)


def differences(scenario: Data, draft: Draft, with_rules: Collection[str] = ()) -> dict[str, str]:
    """Compare an existing scenario with a new draft, and describe each difference.

    The result has one entry for each link, node or other item that the imported files specify. Items that
    agree map to an empty string. ``with_rules`` names the nodes whose firewall rules were imported.
    """
    network = mapping(scenario, "network")
    found = dict(_links(network, draft)) | dict(_nodes(network, draft, with_rules))
    for switch in draft.switches:
        written = mapping(network, "switches", switch.name)
        if written and switch.bond and not _is_guess(switch):
            found[f"bond of {switch.name}"] = _compare(mapping(written, "bond"), switch.bond)
    if draft.cluster:
        found[_CLUSTER] = _cluster(scenario, draft.cluster)
        found["message size"] = _message_size(scenario, draft.message_size)
    return found


def _nodes(network: Data, draft: Draft, with_rules: Collection[str]) -> Iterator[tuple[str, str]]:
    nodes, drafted = nodes_of(network), network_of(draft)
    others = [node for name, node in nodes.items() if name not in drafted["nodes"]]
    for node in (*draft.nodes, *draft.servers):
        address = "" if node.has_made_up_address else node.address
        places = access_switches(drafted, drafted["nodes"][node.name]) if is_placed(draft, node) else None
        written = nodes.get(node.name)
        if written is None:  # the user may have renamed it
            same = [other for other in others if address and address in addresses_of(other)]
            same = same or [other for other in others if access_switches(network, other) == places]
            if not same:
                if places or address:
                    yield f"node {node.name}", "the input has this node, but the scenario does not"
                continue
            others.remove(written := same[0])
        yield f"node {node.name}", ""
        if node.nics:
            yield from _interfaces(written, node, draft)
        elif places:
            yield f"port of {node.name}", _placement(network, written, node, places, draft)
        if address and "address" in written:
            yield (
                f"address of {node.name}",
                _compare({"address": addresses_of(written)[0]}, {"address": address}),
            )
        if node.name in with_rules:
            is_same = _rules(mapping(written, "firewall")) == _rules(node.firewall)
            subject, reason = firewall_difference(node)
            yield subject, "" if is_same else reason


def addresses_of(node: Data) -> list[str]:
    """Return the address of each interface of a scenario's node, without its prefix length.

    An address that is assigned automatically is an empty string.
    """
    interfaces = map(mapping, mapping(node, "nics").values()) if "nics" in node else (node,)
    return [str(interface.get("address", "")).partition("/")[0] for interface in interfaces]


def _interfaces(written: Data, node: DraftNode, draft: Draft) -> Iterator[tuple[str, str]]:
    """Compare the interfaces of a multihomed node with the scenario, matching them by address."""
    entries = mapping(written, "nics").values() if "nics" in written else (written,)
    by_address = dict(zip(addresses_of(written), map(mapping, entries), strict=True))
    for nic in node.interfaces:
        subject, own = f"interface {nic.nic} of {node.name}", by_address.get(nic.address)
        if own is None:
            yield (
                subject,
                f"the input has an interface with the address {nic.address}, but the scenario does not",
            )
            continue
        drafted = interface_data(nic)
        keys: tuple[str, ...] = ("on", "bond", "vlan", "tagged") if is_placed(draft, nic) else ()
        keys += ("address", *(() if nic.mtu is None else ("mtu",)))
        yield subject, _compare(own, {key: drafted.get(key) for key in keys})


def firewall_difference(node: DraftNode) -> tuple[str, str]:
    """Return a title and a message stating that a node's imported firewall rules differ from the scenario."""
    checksum = _checksum(repr(_rules(node.firewall)))
    return f"firewall of {node.name}", f"the input has different firewall rules (checksum {checksum})"


def _checksum(text: str) -> str:
    """Return a checksum that identifies one version of the imported text.

    Messages about differences include the checksum, so that accepting one difference does not also accept
    later differences.
    """
    return f"{zlib.crc32(text.encode(errors='replace')):08x}"


def is_placed(draft: Draft, node: DraftNode) -> bool:
    """Return whether the imported files specify where a node, or the node's host bridge, is connected."""
    bridges = (switch for switch in draft.switches if switch.settings["profile"] in HOST_BRIDGE_PROFILES)
    bridge = next((switch for switch in bridges if switch.name == node.on), None)
    return not _is_guess(bridge or node)


def _is_guess(device: DraftNode | DraftSwitch) -> bool:
    return not device.why or device.has_guessed_ports


def _placement(network: Data, written: Data, node: DraftNode, places: frozenset[str], draft: Draft) -> str:
    read = {switch.name for switch in draft.switches}
    current = access_switches(network, written)
    if current & read != places:
        return f"the scenario connects it to {_names(current)}, but the input connects it to {_names(places)}"
    if attached_to(written) != attached_to(node_data(node)):
        is_bridged = node.on not in places
        return f"the input connects it through the bridge {node.on}" if is_bridged else ""
    drafted = node_data(node)
    expected: dict[str, Any] = {key: drafted.get(key) for key in ("vlan", "port_mtu")}
    if any(port for _, port in node.ends):
        expected |= {key: drafted.get(key) for key in ("on", "tagged")}
    expected |= {"mtu": node.mtu} if node.mtu is not None else {}
    vlans = {str(end).rpartition(".")[2] for end in items(written.get("on"))}
    if "vlan" not in written and vlans == {str(expected["vlan"])}:
        del expected["vlan"]  # written as "on: sw1.44"
    return _compare(written, expected) or _compare(mapping(written, "bond"), node.bond)


def _links(network: Data, draft: Draft) -> Iterator[tuple[str, str]]:
    written = group_by(items(network.get("links")), link_ends)
    drafted = group_by(draft.links, lambda new: frozenset(new.between))
    known = mapping(network, "switches").keys()
    read = {switch.name for switch in draft.switches if switch.is_read}
    is_complete = all(link.why for link in draft.links)
    for ends in {**drafted, **written}:
        subject, link = f"link between {_names(ends)}", next(iter(drafted.get(ends, ())), None)
        if link is None:
            bridges = {
                switch.name for switch in draft.switches if switch.settings["profile"] in HOST_BRIDGE_PROFILES
            }
            if ends <= read - bridges and is_complete:
                yield subject, "the scenario has this link, but the input does not"
        elif ends not in written:
            is_missing = link.why or not ends <= known
            yield subject, "the input has this link, but the scenario does not" if is_missing else ""
        elif link.why and any(link.ports):
            yield subject, _named_links(written[ends], drafted[ends])
        elif link.why:
            yield subject, _link(written[ends][-1], link)


def _named_links(written: Sequence[Any], links: Sequence[DraftLink]) -> str:
    """Compare an existing scenario's links between two switches with the newly imported links.

    The comparison allows for port names that the user added and that the imported files do not specify.
    """
    old = [sorted(map(str, items(mapping(link).get("between", link)))) for link in written]
    known = [{f"{switch}:{port}" for switch, port in link.ends if port} for link in links]
    if len(old) == len(links) and all(any(ports <= set(ends) for ends in old) for ports in known):
        reasons = (_compare(mapping(link), {"state": None, "mtu": None}) for link in written)
        return next(filter(None, reasons), "")
    before = ", ".join(format_flow(tuple(ends)) for ends in old)
    after = ", ".join(format_flow(link_data(link)) for link in links)
    return f"the scenario has {before}, but the input has {after}"


def _link(written: Any, link: DraftLink) -> str:
    settings = dict(mapping(written))
    ends = items(settings.get("between", written))
    mtu = link.mtu and (link.mtu if switch_of(ends[0]) == link.between[0] else link.mtu[::-1])
    if isinstance(settings.get("mtu"), int):
        settings["mtu"] = [settings["mtu"]] * 2
    expected = {key: value for key, value in mapping(link_data(link)).items() if key != "between"}
    return _compare(settings, {"state": None, **expected, "vlan": link.vlan, "vlans": link.vlans, "mtu": mtu})


def has_cluster(scenario: Data) -> bool:
    """Return whether the traffic of a scenario includes a corosync ring."""
    return any("corosync" in mapping(traffic) for traffic in mapping(scenario, "traffic").values())


def _message_size(scenario: Data, needed: int | None) -> str:
    rings = (ring for ring in map(mapping, mapping(scenario, "traffic").values()) if "corosync" in ring)
    sizes = [ring.get("size") for ring in rings]
    if needed is None or not sizes or any(isinstance(size, int) and size >= needed for size in sizes):
        return ""
    return f"the messages are too small to test the MTUs; set size to {needed} in the cluster's traffic"


def _cluster(scenario: Data, cluster: str) -> str:
    if not has_cluster(scenario):
        # Without one of these entries, the user has chosen or accepted the generic traffic.
        entries = map(Assumption.from_data, items(scenario.get("assumptions")))
        is_open = any(
            entry.code is AssumptionCode.GENERIC_TRAFFIC
            or (entry.code is AssumptionCode.NOT_UPDATED and entry.text == _CLUSTER)
            for entry in entries
        )
        return _LACKS_CLUSTER if is_open else ""
    configs = [mapping(traffic).get("config") for traffic in mapping(scenario, "traffic").values()]
    inline = [without_secrets(config) for config in configs if isinstance(config, str) and "\n" in config]
    imported = without_secrets(cluster)
    is_same = not inline or imported in inline
    return "" if is_same else f"the input has different cluster settings (checksum {_checksum(imported)})"


def _compare(written: Data, expected: Data) -> str:
    return "; ".join(
        f"{key} is {_shown(written.get(key))} in the scenario, but {_shown(value)} in the input"
        for key, value in expected.items()
        if normalized(written.get(key)) != normalized(value)
    )


def _shown(value: Any) -> str:
    return "not set" if value is None else format_flow(value)


def _names(names: Collection[str]) -> str:
    return " and ".join(sorted(names)) or _UNSET


def _rules(firewall: Data) -> dict[str, list[str]]:
    texts = {tool: " ".join(map(str, items(rules))) for tool, rules in firewall.items()}
    return {
        tool: text.replace(_FORMER_UNSUPPORTED_RULE, UNSUPPORTED_RULE).split() for tool, text in texts.items()
    }
