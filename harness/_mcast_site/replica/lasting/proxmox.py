"""Finds the lines of cluster.fw or host.fw that drop a path, and writes the rules that must precede them."""

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace

from _mcast.engine.netns.workloads.paths import Path
from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.wire.membership import Address
from _mcast_site.facts.names import join_names
from _mcast_site.ingest.configs.linux.compiled_rules import CompiledRule
from _mcast_site.ingest.configs.linux.proxmox.files import (
    FirewallFile,
    FirewallScope,
    SourceLine,
    parse_firewall_file,
)
from _mcast_site.ingest.configs.linux.proxmox.firewall import compile_firewall
from _mcast_site.model.firewall import RuleLine, parse_rule_lines
from _mcast_site.model.openings import Opening, proxmox_file_rule
from ..kernel_state.model import Exemption, LastingChange, SettingOwner
from .nodes import RecordedNode

_CLUSTER_FILE = "/etc/pve/firewall/cluster.fw"
_ORDER = "the rules in this file precede the built-in rules for corosync and for management"
_QUORUM = (
    "/etc/pve is writable and up to date only on nodes with quorum, so the other nodes must rejoin through "
    "the temporary rules"
)


def open_firewall(
    node: RecordedNode, rule: RuleLine, exemption: Exemption | None, paths: Sequence[Path]
) -> LastingChange | None:
    """Return one change for both directions, because tracked connections can hide one of the drops.

    Return None if the input lacks cluster.fw, or if the files do not drop the paths.
    """
    drops = _dropping_rules(node, paths)
    if not drops:
        return None
    file, sources, is_shared = _responsible_lines(drops)
    quotes = [f"`{source.text}` (line {source.line})" for source in sources]
    cited = join_names(quotes) or "the default policy"
    if rule.table == "proxmox-firewall":
        undone_by = "proxmox-firewall, within 5 s"
    else:
        undone_by = "a reboot or pve-firewall's next update of the chain"
    correction = LastingChange(
        text=f"in {file}, correct {cited}",
        owner=SettingOwner.PROXMOX,
        path=file,
        undone_by=undone_by,
        note=_QUORUM,
        is_shared=is_shared,
    )
    # No rule can precede the blacklist.
    cites_address_set = any(" ipset " in source.section or " aliases" in source.section for source in sources)
    if exemption is None or cites_address_set:
        return correction
    lines = _accept_lines(exemption, paths, drops)
    if not lines:
        return correction
    is_dropped_by_rule = any(" options" not in source.section for source in sources)
    return replace(
        correction,
        text=f"in {file}, accept the traffic at the top of [RULES], before {cited}",
        lines=lines,
        note=f"{_ORDER}; {_QUORUM}" if is_dropped_by_rule else _QUORUM,
    )


def _dropping_rules(node: RecordedNode, paths: Sequence[Path]) -> dict[str, CompiledRule]:
    """Return the first rule of the node's files that drops one of the paths, for each direction."""
    cluster_file = _parse(node, re.escape(_CLUSTER_FILE), FirewallScope.CLUSTER, None)
    if cluster_file is None:
        return {}
    pattern = rf"/etc/pve/(?:local|nodes/{re.escape(node.host.name)})/host\.fw"
    host_file = _parse(node, pattern, FirewallScope.HOST, cluster_file) or FirewallFile(FirewallScope.HOST)
    drops: dict[str, CompiledRule] = {}
    for version in {path.source.version for path in paths}:
        compiled = compile_firewall(cluster_file, host_file, version)
        for path in paths:
            if path.source.version != version:
                continue
            deciding = _first_match(node, compiled, path)
            if deciding is not None and not deciding.accepts:
                drops.setdefault(deciding.direction, deciding)
    return drops


def _responsible_lines(drops: dict[str, CompiledRule]) -> tuple[str, list[SourceLine], bool]:
    """Return the file to correct, the lines to cite, and whether all nodes share that file."""
    # The rules of host.fw precede those of cluster.fw, and they can call a group.
    in_host_file = []
    for drop in drops.values():
        in_host_file += [source for source in drop.origins if source.section.startswith("host rules")]
    is_shared = not in_host_file
    sources: list[SourceLine]
    if is_shared:
        file = _CLUSTER_FILE
        sources = []
        for direction in sorted(drops):
            sources += drops[direction].origins[:1]
    else:
        file = in_host_file[0].file
        sources = in_host_file
    # The line that enables the firewall is the origin of its default policy, but is not wrong.
    cited = [source for source in sources if not source.text.startswith("enable")]
    return file, cited, is_shared


def _parse(
    node: RecordedNode, pattern: str, scope: FirewallScope, cluster: FirewallFile | None
) -> FirewallFile | None:
    """Parse the first file whose path matches a pattern. Return None if the node has no such file."""
    for path, lines in node.files(pattern).items():
        return parse_firewall_file(path, lines, scope, cluster)
    return None


def _first_match(node: RecordedNode, compiled: Sequence[CompiledRule], path: Path) -> CompiledRule | None:
    """Return the rule that decides on a path. A rule with unknown conditions counts only if it drops."""
    if path.receiver == node.host.name:
        direction, interface_field = "in", Field.IN_INTERFACE
    else:
        direction, interface_field = "out", Field.OUT_INTERFACE
    packet: dict[Field, Collection[int | str]] = {
        Field.SOURCE: [int(path.source)],
        Field.DESTINATION: [int(path.destination)],
        Field.PROTOCOL: [path.protocol],
        Field.SOURCE_PORT: [path.source_port or path.port],
        Field.DESTINATION_PORT: [path.port],
        interface_field: node.interfaces([path]),
    }
    tool = "iptables" if path.source.version == 4 else "ip6tables"
    for rule in compiled:
        is_uncertain_accept = rule.accepts and not rule.is_known
        if rule.direction != direction or is_uncertain_accept:
            continue
        # The parser for iptables evaluates the rule, so the rule is written as a listing with one table.
        (line,) = parse_rule_lines(tool, ["*filter", rule.text(for_cluster=True)])
        parsed = line.parsed[0]
        if all(parsed.can_match(field, values) for field, values in packet.items()):
            return rule
    return None


def _accept_lines(
    exemption: Exemption, paths: Sequence[Path], directions: Collection[str]
) -> tuple[str, ...]:
    """Return rules that name all nodes, and are therefore the same on each node.

    Return no rules if the exemption is for certain message types or for fragments.
    """
    needs_raw_rules = any(opening.message_types or opening.is_fragment for opening in exemption.openings)
    if needs_raw_rules:
        return ()
    lines = []
    for direction in sorted(directions):
        for opening in exemption.openings:
            if not opening.sources and not opening.destinations:
                continue  # The firewall always accepts IGMP.
            family_paths = [path for path in paths if path.source.version == opening.version]
            line = proxmox_file_rule(_for_all_nodes(opening, direction, family_paths), direction)
            if line not in lines:  # Openings that differ only in their addresses result in the same rule.
                lines.append(line)
    return tuple(lines)


def _for_all_nodes(opening: Opening, direction: str, paths: Sequence[Path]) -> Opening:
    """Return an opening for all sources of some paths if it is inbound, or else for all destinations."""
    if direction == "in":
        return replace(opening, sources=_sorted_addresses(path.source for path in paths), destinations=())
    return replace(opening, sources=(), destinations=_sorted_addresses(path.destination for path in paths))


def _sorted_addresses(addresses: Iterable[Address]) -> tuple[str, ...]:
    return tuple(str(address) for address in sorted(set(addresses), key=int))
