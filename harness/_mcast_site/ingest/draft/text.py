"""Writes a draft as a scenario file."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from _mcast.errors import ScenarioError
from _mcast.scenario.cluster_config.cmap import ip_version_of
from _mcast.scenario.cluster_config.read import read
from _mcast.scenario.cluster_config.redaction import without_secrets
from _mcast.text import join_names
from .bonds import HASHING_MODES
from .model import Draft, DraftLink, DraftNode, DraftSwitch, ScenarioValue

_PLAIN = re.compile(r"[A-Za-z0-9_./][A-Za-z0-9_./:@+-]*(?:(?<!:) [A-Za-z0-9_./(][A-Za-z0-9_./:@()-]*)*(?<!:)")
_HAS_PORT = re.compile(r"^[^:]+:[^:]+$")
"""Matches ``sw1:Gi1/0/1`` and ``sw1.cfg:20``, which some YAML parsers reject in flow style unless quoted."""
_WORDS = frozenset({"on", "off", "yes", "no", "true", "false", "null", "y", "n"})
_NUMBER = re.compile(r"[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?|0[xo][\da-f]+|\.inf|\.nan", re.IGNORECASE)
_WHOLE_NUMBER = re.compile(r"0|[1-9][0-9]{0,9}")
_TABLES = frozenset({"vlans", "ports", "acls"})
_WIDTH = 120
STREAM_GROUP = "239.192.3.20"
_TRAFFIC = "totem"
_FAILOVER_AT = "300s"
_OTHER_FAILOVERS_AT = "570s"
_SPEED = 100
_BRIDGE = "linux-bridge"
HOST_BRIDGE_PROFILES = frozenset({_BRIDGE, "ovs"})
_SPEED_OF_BRIDGES = 30
"""The maximum speed-up factor for a draft scenario that contains Linux bridges.

The limit exists because the kernel bridge does not support query intervals shorter than one second.
"""
_UNPRINTABLE = re.compile("[^\t\x20-\x7e\xa0-\u2027\u202a-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
"""Matches the characters that YAML rejects or treats as line breaks."""
ASSUMPTIONS_HEADING = (
    "assumptions:  # input that this scenario does not represent; delete an entry to accept it"
)


def scenario_text(draft: Draft, read: Iterable[str], *, max_speed: int = _SPEED) -> str:
    """Return the text of the scenario file for a draft.

    The lines in ``read`` describe the imported files and are written as comments at the top.
    """
    return join_lines((*(f"# {line}" for line in read), *_lines(draft, max_speed), ""))


def network_text(draft: Draft) -> str:
    """Return the YAML text of a draft's ``network`` section."""
    return join_lines(_network(draft))


def join_lines(lines: Iterable[str]) -> str:
    """Join lines, replacing unprintable characters so that imported text cannot escape from a
    YAML comment.
    """
    return "\n".join(_UNPRINTABLE.sub("?", line) for line in lines)


def _lines(draft: Draft, max_speed: int) -> Iterator[str]:
    remote = {nic.on for router in draft.routers for nic in router.nics}
    physical = [
        s
        for s in draft.switches
        if s.settings["profile"] not in HOST_BRIDGE_PROFILES and s.name not in remote
    ]
    names = join_names([switch.name for switch in physical or draft.switches])
    where = f"in VLAN {draft.vlan} on {names}" if draft.vlan is not None else f"on {names}"
    yield f"scenario: {format_flow(f'The cluster {where}')}"
    yield "source: imported from device configurations"
    if draft.vlan is not None:
        yield f"# The cluster VLAN is {draft.vlan} ({draft.why_vlan}). Use --vlan to select a different VLAN."
    yield from (f"# {remark}" for remark in draft.remarks)
    has_bridges = any(switch.settings["profile"] == _BRIDGE for switch in draft.switches)
    yield f"speed: {min(max_speed, _SPEED_OF_BRIDGES if has_bridges else _SPEED)}"
    yield "duration: 600s"
    yield from _network(draft)
    yield from _traffic(draft)
    if draft.assumptions:
        yield from assumption_lines(assumption.as_data() for assumption in draft.assumptions)


def assumption_lines(entries: Iterable[ScenarioValue]) -> Iterator[str]:
    """Yield the lines of a scenario's ``assumptions`` section."""
    yield ASSUMPTIONS_HEADING
    yield from (f"  - {format_flow(entry)}" for entry in entries)


def _network(draft: Draft) -> Iterator[str]:
    yield "network:"
    if draft.subnet:
        yield f"  subnet: {draft.subnet}"
    if draft.has_ring:
        yield "  spanning_tree: on  # required because the links below form a loop"
    yield SWITCHES
    for switch in draft.switches:
        yield from switch_lines(switch)
    yield from _nodes((*draft.nodes, *draft.servers))
    if draft.routers:
        yield "  routers:  # placeholders for routes that the input does not show"
        for router in draft.routers:
            yield f"    {format_key(router.name)}:"
            yield "      querier: off"
            yield from _nic_lines(router)
    yield from _links(draft.links)


_GUESSED_BOND = "guessed: check which switches the bond members are connected to"
SWITCHES = "  switches:  # imported from the configurations; updated when you run mcast import again"


def switch_lines(switch: DraftSwitch) -> Iterator[str]:
    """Yield the YAML lines for one switch in the ``switches`` section. Any bond is written last."""
    yield f"    {format_key(switch.name)}:  # {switch.title}"
    for key, value in switch.settings.items():
        yield from setting_lines(key, value)
    if switch.bond:
        yield f"      bond: {format_flow(switch.bond)}  # {switch.why or _GUESSED_BOND}"


def setting_lines(key: str, value: ScenarioValue) -> Iterator[str]:
    """Yield the lines of one switch setting."""
    if key == "forward_firewall" and isinstance(value, Mapping):
        yield f"      {key}:"
        for name, item in value.items():
            is_text = isinstance(item, str) and item.endswith("\n")
            yield f"        {name}: {'|' if is_text else format_flow(item)}"
            yield from (f"          {line}" for line in str(item).splitlines() if is_text)
        return
    if key == "stp":
        yield from _wrapped(f"      {key}: {format_flow(value)}")
        return
    is_short = key == "vlans" and isinstance(value, Mapping) and (len(value) == 1 or not any(value.values()))
    if not isinstance(value, Mapping) or key not in _TABLES or is_short:
        yield f"      {key}: {format_flow(value)}"
    else:
        yield f"      {key}:"
        yield from (line for name, entry in value.items() for line in _table_lines(name, entry))


def _table_lines(name: str, entry: ScenarioValue) -> Iterator[str]:
    """Yield a VLAN or a port in flow style, or an ACL with one line for each of its entries."""
    if isinstance(entry, tuple) and entry:
        yield f"        {format_key(name)}:"
        yield from (f"          - {format_flow(item)}" for item in entry)
    else:
        yield from _wrapped(f"        {format_key(name)}: {format_flow(entry)}")


def _wrapped(line: str) -> Iterator[str]:
    """Move the source lines of a long entry to continuation lines, which flow style permits."""
    settings, key, cited = line.rpartition(", lines: {")
    if len(line) <= _WIDTH or not key:
        yield line
        return
    yield f"{settings},"
    current, *others = re.split(r'(?<=\d"), ', f"          lines: {{{cited}")
    for item in others:
        if len(f"{current}, {item},") > _WIDTH:
            yield f"{current},"
            current = f"            {item}"
        else:
            current += f", {item}"
    yield current


def _nodes(nodes: tuple[DraftNode, ...]) -> Iterator[str]:
    if any(not nic.why for node in nodes for nic in node.interfaces):
        yield "  # Check where each node is connected. Entries with no port in their comment are guesses."
    if made_up := [node.name for node in nodes if node.has_made_up_address]:
        yield (
            f"  # The input has no address for {join_names(made_up)}, so placeholder addresses were assigned."
        )
    yield "  nodes:"
    for node in nodes:
        yield from node_lines(node)


def node_lines(node: DraftNode) -> Iterator[str]:
    """Yield the YAML lines for one node in the ``nodes`` section."""
    settings = node_data(node)
    why = f"  # {node.why}" if node.why else ""
    if not node.firewall and not node.nics:
        yield f"    {format_key(node.name)}: {format_flow(settings)}{why}"
        return
    yield f"    {format_key(node.name)}:{'' if node.nics else why}"
    for key, value in settings.items():
        yield from _nic_lines(node) if key == "nics" else (f"      {key}: {format_flow(value)}",)
    if node.firewall:
        yield "      firewall:"
    for tool, rules in node.firewall.items():
        yield f"        {tool}: |"
        yield from (f"          {line}" for line in rules.splitlines())


def _nic_lines(host: DraftNode) -> Iterator[str]:
    yield "      nics:"
    for nic in host.interfaces:
        yield f"        {nic.nic}: {format_flow(interface_data(nic))}" + (f"  # {nic.why}" if nic.why else "")


def node_data(node: DraftNode) -> dict[str, ScenarioValue]:
    """Return the entry of a node in the ``nodes`` section, without its firewall."""
    if not node.nics:
        return {**interface_data(node), **node.kernel}
    settings: dict[str, ScenarioValue] = {"nics": {nic.nic: interface_data(nic) for nic in node.interfaces}}
    settings.update(node.kernel)
    return settings | ({"default_route": node.default_nic} if node.default_nic else {})


def interface_data(node: DraftNode) -> dict[str, ScenarioValue]:
    """Return the scenario settings of a node's interface."""
    settings: dict[str, ScenarioValue] = (
        {"bond": node.bond} if node.bond else {"on": _end(node.on, node.port)}
    )
    is_on_named_port = any(port for _, port in node.ends)
    if node.vlan is not None and (node.tagged or not is_on_named_port):
        settings["vlan"] = node.vlan
    if node.tagged and (is_on_named_port or not node.bond):
        settings["tagged"] = True
    if node.address:
        settings["address"] = f"{node.address}/{node.prefix_length}" if node.prefix_length else node.address
    if node.is_down:
        settings["port"] = "down"
    if node.multicast_mtu is not None:
        settings["impair"] = {"loss": "100%", "only": "multicast", "larger_than": node.multicast_mtu}
    sizes = {"mtu": node.mtu, "port_mtu": None if is_on_named_port else node.port_mtu}
    return settings | {key: size for key, size in sizes.items() if size is not None}


def _links(links: tuple[DraftLink, ...]) -> Iterator[str]:
    if not links:
        return
    if any(not link.why for link in links):
        yield "  # Check the links between the switches. Entries with no port in their comment are guesses."
    yield "  links:"
    yield from map(link_line, links)


def link_line(link: DraftLink) -> str:
    """Return the YAML line for one link in the ``links`` section."""
    return f"    - {format_flow(link_data(link))}" + (f"  # {link.why}" if link.why else "")


def _end(switch: str, port: str, vlan: int | None = None) -> str:
    return f"{switch}:{port}" if port else switch if vlan is None else f"{switch}.{vlan}"


def link_data(link: DraftLink) -> ScenarioValue:
    """Return a link as an item of the scenario's ``links``."""
    if any(link.ports):
        return tuple(_end(switch, port, link.vlan) for switch, port in link.ends)
    settings = {"vlan": link.vlan, "vlans": link.vlans, "mtu": link.mtu}
    given: dict[str, ScenarioValue] = {key: value for key, value in settings.items() if value is not None}
    return {"between": link.between, **given} if given else link.between


def _traffic(draft: Draft) -> Iterator[str]:
    links = failover_links(draft)
    yield "traffic:"
    if not draft.cluster:
        yield f"  {_TRAFFIC}: {{group: {STREAM_GROUP}}}"
        yield from _timeline(links)
        yield "expect:"
        yield from _stream_expectations(len(links))
        return
    yield "  ring:"
    yield f"    corosync: {format_flow(tuple(node.name for node in draft.nodes)) if draft.servers else 'all'}"
    if _has_ipv6_nodes(draft):
        yield "    version: 4  # the IPv6 addresses and filters are not imported"
    if draft.needs_system_tool:
        yield "    tool: system  # the firewalls would block the built-in quorum device, which uses UDP"
    if draft.message_size is not None:
        yield f"    size: {draft.message_size}  # messages that fill a packet test the MTUs on the path"
    if draft.fencing == "proxmox" and draft.armed_nodes is not None:
        section = format_flow({"policy": draft.fencing, "nodes": draft.armed_nodes or "none"})
        yield f"    fencing: {section}  # the HA services of the other nodes were idle"
    elif draft.specified_fencing:
        yield f"    fencing: {format_flow(draft.specified_fencing)}"
    elif draft.fencing:
        yield f"    fencing: {draft.fencing}  # guessed; the policies are proxmox, pacemaker and sbd"
    if named := list(_links_by_name(draft)):
        yield f"    links: {{{', '.join(named)}}}  # the node list gives names instead of addresses"
    yield "    config: |"
    yield from (f"      {line}".rstrip() for line in without_secrets(draft.cluster).splitlines())
    yield from _timeline(links)
    yield "expect:"
    yield "  - {cluster: ring, at: 60s, ring: whole, quorate: all}"
    yield "  - {cluster: ring, at: 600s, ring: whole, since: 60s, new_rings: 0}"
    fenced = ", fenced: none" if draft.fencing else ""
    yield f"  - {{cluster: ring, at: 600s, since: 60s, longest_pause: 10s{fenced}}}"
    if len(draft.cluster_links) > 1:
        yield "  - {cluster: ring, at: 600s, links: up}"


def _has_ipv6_nodes(draft: Draft) -> bool:
    try:
        return ip_version_of(read(draft.cluster, Path("config"))) == 6
    except ScenarioError:  # The planner reports the error with its location.
        return False


def _stream_expectations(failovers: int) -> Iterator[str]:
    """Yield the expectations that the stream is delivered, and that it recovers from each failover."""
    until = f"until: {_FAILOVER_AT}, " if failovers else ""
    yield f"  - {{deliver: {_TRAFFIC}, {until}result: all}}"
    if failovers:
        until = f"until: {_OTHER_FAILOVERS_AT}, " if failovers > 1 else ""
        yield f"  - {{heals: {_TRAFFIC}, after: {_FAILOVER_AT}, {until}within: 5s}}"
    if failovers > 1:
        yield f"  - {{heals: {_TRAFFIC}, after: {_OTHER_FAILOVERS_AT}, within: 5s}}"


def _links_by_name(draft: Draft) -> Iterator[str]:
    """Yield the interface of each further link whose addresses the cluster configuration does not contain."""
    words = set(draft.cluster.split())
    for number in draft.cluster_links[1:]:
        nics = [nic for node in draft.nodes for nic in node.nics if nic.nic == f"link{number}"]
        if len(nics) == len(draft.nodes) and any(nic.address.partition("/")[0] not in words for nic in nics):
            yield f"{number}: link{number}"


def failover_links(draft: Draft) -> list[tuple[str, str]]:
    """Return the ends of the active link of each bond that connects to several switches."""
    if not draft.tests_failover:
        return []
    links = []
    devices: tuple[DraftSwitch | DraftNode, ...] = (*draft.switches, *draft.nodes)
    for device in devices:
        name, bond, ends = device.name, device.bond, [switch for switch, _ in device.ends]
        if isinstance(device, DraftNode) and device.default_nic:
            name = f"{name}.{device.nic}"
        if len(set(ends)) > 1 and bond["mode"] not in HASHING_MODES:
            carries = ends[int(str(bond.get("primary", "eno1")).removeprefix("eno")) - 1]
            if ends.count(carries) == 1 and (name, carries) not in draft.untested_links:
                links.append((name, carries))
    return links


def _timeline(links: Sequence[tuple[str, str]]) -> Iterator[str]:
    """Yield the steps that make bonds fail over.

    The first bond fails over alone, which tests the path between the switches for longer than a membership
    lasts. The other bonds follow, which tests their backup ports.
    """
    if not links:
        return
    yield "timeline:"
    why = "the bond should fail over to its other link"
    yield f"  - {{at: {_FAILOVER_AT}, link_down: {format_flow(links[0])}}}  # {why}"
    for link in links[1:]:
        yield f"  - {{at: {_OTHER_FAILOVERS_AT}, link_down: {format_flow(link)}}}"


def format_key(name: str) -> str:
    """Format a name as a YAML mapping key.

    ``on`` is not quoted because YAML 1.2 reads it as a string, and VLAN numbers are not quoted either.
    """
    return name if name == "on" or _WHOLE_NUMBER.fullmatch(name) else format_flow(name)


def format_flow(value: ScenarioValue | None) -> str:
    """Format a value as single-line YAML, quoting strings that YAML would otherwise misread."""
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "on" if value else "off"
    if isinstance(value, int | float):
        return str(value)
    if isinstance(value, str):
        is_plain = (
            _PLAIN.fullmatch(value)
            and not _HAS_PORT.search(value)
            and value.lower() not in _WORDS
            and not _NUMBER.fullmatch(value)
        )
        return value if is_plain else _UNPRINTABLE.sub("?", json.dumps(value, ensure_ascii=False))
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{format_key(key)}: {format_flow(item)}" for key, item in value.items()) + "}"
    return "[" + ", ".join(map(format_flow, value)) + "]"
