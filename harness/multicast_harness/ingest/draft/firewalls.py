"""Drafts the node firewall rules that may affect multicast.

A scenario node has a single interface, so rules for the cluster interface are rewritten to use its name.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from multicast_harness.assumptions import Assumption, AssumptionKind
from multicast_harness.ingest.draft._rule_sources import PROXMOX
from multicast_harness.ingest.draft._rule_tables import Table, tables
from multicast_harness.ingest.draft.evidence import HostRules
from multicast_harness.ingest.draft.model import DraftNode
from multicast_harness.ingest.draft.names import source_device
from multicast_harness.net.protocols.firewall.outcomes import matched_interfaces_and_sources
from multicast_harness.net.protocols.firewall.packet import INTERFACE, Direction
from multicast_harness.net.protocols.firewall.pasted import iptables_ruleset, nft_ruleset
from multicast_harness.net.protocols.firewall.rules import Action, Ruleset, UnsupportedRuleError

_HOOKS = ("prerouting", "input", "output", "postrouting")
_OTHER = "other0"
"""An interface name that no scenario node has."""
_MADE_BY_IPTABLES = re.compile(r"chain (?:PREROUTING|INPUT|FORWARD|OUTPUT|POSTROUTING) ")
"""nft also lists the tables that iptables creates, with these chains."""
_LINK_LAYER = re.compile(r"(?:bridge|netdev|arp) ")
_LINK_LAYER_VERDICT = r"(?i)\b(?:drop|reject|queue|fwd|redirect|[sd]nat|set)\b"
_REWRITES = (
    r"^(?!.*(?:(?<!! )-p |\b(?<!!= ))(?:tcp|icmp)\b)"
    r".*(?:-j (?:[DS]NAT|REDIRECT|NETMAP)|\b(?:[ds]nat|redirect|drop))\b"
)
"""A rule of a NAT table that changes or drops packets, unless it is limited to TCP or ICMP."""
_USES_BR_NETFILTER = r"\bphysdev\b|\b(?:DOCKER|KUBE-FORWARD|PVEFW-FORWARD)\b"
"""Matches the rules of programs that enable br_netfilter, and matches that work only with it."""
_STATE_ACTIONS = frozenset({Action.NO_TRACKING, Action.SET_MARK})
_NOT_MODELLED = AssumptionKind.NOT_MODELLED
_SET = re.compile(r"--match-set (?P<name>\S+)")
_IDLE_WITH_SET = re.compile(r"^-A (?=.* -p (?:tcp|icmp) ).*--match-set .*(?:\n|$)", re.MULTILINE)
"""Matches ipset rules for traffic that no scenario sends. A lab would reject them as it lacks the set."""


def with_firewalls(
    nodes: Sequence[DraftNode], rules: Sequence[HostRules], interfaces: Mapping[str, str]
) -> tuple[tuple[DraftNode, ...], tuple[str, ...]]:
    """Return the nodes with their firewall rules, and remarks for the user to review.

    ``interfaces`` maps each node to its cluster interface, if its configuration identifies one.
    """
    result = _convert(nodes, rules, interfaces, ())
    return tuple(result.nodes), tuple(dict.fromkeys(result.remarks))


def firewall_assumptions(
    nodes: Sequence[DraftNode],
    rules: Sequence[HostRules],
    interfaces: Mapping[str, str],
    *,
    bridged: Collection[str] | None = None,
) -> Iterator[Assumption]:
    """Yield the firewall input that ``with_firewalls`` leaves out or guesses, if it could affect the result.

    ``bridged`` names the nodes that are behind their own bridge. By default, any node may be.
    """
    behind = [node.name for node in nodes] if bridged is None else bridged
    yield from dict.fromkeys(_convert(nodes, rules, interfaces, behind).assumptions)


def _forward_rules(nodes: Sequence[DraftNode], rules: Sequence[HostRules]) -> Mapping[str, Mapping[str, str]]:
    """Return the rules that filter the packets on the bridges of each node, by tool."""
    return _convert(nodes, rules, {}, [node.name for node in nodes]).forward


@dataclass(slots=True)
class _Result:
    nodes: list[DraftNode] = field(default_factory=list)
    remarks: list[str] = field(default_factory=list)
    assumptions: list[Assumption] = field(default_factory=list)
    forward: dict[str, dict[str, str]] = field(default_factory=dict)
    """The rules that filter bridged packets, by node and tool."""


def _convert(
    nodes: Sequence[DraftNode],
    rules: Sequence[HostRules],
    interfaces: Mapping[str, str],
    bridged: Collection[str],
) -> _Result:
    result = _Result()
    names = [node.name for node in nodes]
    owned: dict[str, list[Table]] = {name: [] for name in names}
    for output in rules:
        owner = source_device(output.host, output.source, names)
        result.assumptions.extend(output.assumptions)
        if not owner and output.tool != PROXMOX:
            result.remarks.append(f"the firewall rules in {output.source} do not belong to any cluster node")
        for table in tables(output):
            if (unusable := _unusable(table)) is not None:
                result.assumptions.extend(unusable)
            elif owner:
                owned[owner].append(table)
            elif _relevant_rules(table.tool, table.text, "", set()):
                reason = "these rules belong to no known node and are ignored; name the file after its node"
                result.assumptions.append(table.assume(_NOT_MODELLED, reason))
    for node in nodes:
        own = _distinct(owned[node.name], result)
        result.nodes.append(_with_tables(node, own, interfaces.get(node.name, ""), result))
        if node.name in bridged:
            _add_forward_rules(node.name, own, result)
    return result


def _unusable(table: Table) -> list[Assumption] | None:
    """Return the assumptions about a table that scenarios do not support, or None for any other table."""
    if not table.is_complete:
        reason = "this table is truncated, so its rules are ignored"
        return [table.assume(AssumptionKind.NOT_PARSED, reason)]
    if table.tool == PROXMOX:
        reason = "Proxmox VE firewall files are not evaluated; add each node's iptables-save output instead"
        is_enabled = not table.matching(r"^enable: ?0")
        return [table.assume(_NOT_MODELLED, reason, *table.matching(r"^enable:")[:1])] if is_enabled else []
    if table.tool in {"ebtables", "arptables"} or _LINK_LAYER.match(table.name):
        reason = (
            "link-layer filters (ebtables, arptables, and nft bridge, netdev or arp tables) are not modelled"
        )
        return [table.assume(_NOT_MODELLED, reason, index) for index in table.matching(_LINK_LAYER_VERDICT)]
    return None


def _distinct(found: Sequence[Table], result: _Result) -> list[Table]:
    """Return the last version of each table of a node, without nft's copies of the iptables tables."""
    latest: dict[tuple[str, str], Table] = {}
    for table in found:
        earlier = latest.get((table.tool, table.name))
        if earlier is not None and earlier.lines != table.lines:
            reason = "this table appears again with different rules, and only the last version is used"
            result.assumptions.append(earlier.assume(AssumptionKind.GUESS, reason))
        latest[table.tool, table.name] = table
    distinct: list[Table] = []
    for table in latest.values():
        original = latest.get(("iptables", table.name.removeprefix("ip "))) if table.tool == "nft" else None
        if original is None or not _MADE_BY_IPTABLES.search(table.text):
            distinct.append(table)
        elif _relevant_rules("nft", table.text, "", set()) and not _relevant_rules(
            "iptables", original.text, "", set()
        ):
            reason = "this table is ignored as a copy of the iptables output, but its rules differ"
            result.assumptions.append(table.assume(AssumptionKind.GUESS, reason))
    return distinct


def _with_tables(node: DraftNode, own: Sequence[Table], interface: str, result: _Result) -> DraftNode:
    """Return a node with the tables that can drop its traffic, and record what is left out or guessed."""
    kept: dict[str, list[str]] = {}
    omitted: list[Table] = []
    open_names: set[str] = set()
    for table in own:
        names: set[str] = set()
        if text := _relevant_rules(table.tool, table.text, interface, names):
            kept.setdefault(table.tool, []).append(text)
            result.assumptions.extend(_kept_table_assumptions(table, names, knows_interface=bool(interface)))
            open_names |= names
        else:
            omitted.append(table)
        if table.name.endswith("nat") or table.matching(r"\btype nat\b"):
            reason = "address translation is not modelled"
            rewriting = table.matching(_REWRITES) if not text else []
            result.assumptions.extend(table.assume(_NOT_MODELLED, reason, index) for index in rewriting)
    for table in omitted:
        result.assumptions.extend(_omitted_table_assumptions(table, node, has_filter=bool(kept)))
    firewall = {tool: _IDLE_WITH_SET.sub("", "\n".join(texts)) for tool, texts in kept.items()}
    for text in firewall.values():
        sets = (match["name"] for match in _SET.finditer(text))
        result.remarks.extend(
            f"the firewall rules of {node.name} refer to the ipset {name}, which does not exist in a lab"
            for name in sets
        )
    if open_names:
        listed = " and ".join(sorted(open_names))
        result.remarks.append(
            f"the firewall rules of {node.name} refer to {listed}; "
            f"replace the name of the cluster interface with {INTERFACE}"
        )
    return replace(node, firewall=firewall)


def _kept_table_assumptions(
    table: Table, open_names: Collection[str], *, knows_interface: bool
) -> Iterator[Assumption]:
    if _ruleset(table.tool, table.text) is None:
        yield table.assume(AssumptionKind.NOT_PARSED, "this table could not be parsed")
    for index in table.matching(_SET.pattern):
        if not _IDLE_WITH_SET.match(table.lines[index]):
            yield table.assume(_NOT_MODELLED, "the members of this ipset are unknown", index)
    if not knows_interface and (indexes := table.matching(rf"(?<![\w.@-]){INTERFACE}(?![\w.@-])")):
        reason = f"{INTERFACE} is assumed to be the cluster interface; add the node's network configuration"
        yield table.assume(AssumptionKind.GUESS, reason, indexes[0])
    for name in sorted(open_names):
        reason = f"{name} is assumed not to be the cluster interface; add the node's network configuration"
        indexes = table.matching(rf"(?<![\w.@-]){re.escape(name.rstrip('*'))}")
        yield table.assume(AssumptionKind.GUESS, reason, *indexes[:1])


def _omitted_table_assumptions(table: Table, node: DraftNode, *, has_filter: bool) -> Iterator[Assumption]:
    if table.tool == "ip6tables" or table.name.startswith("ip6 "):
        may_use_ipv6 = node.has_made_up_address or not node.address
        if may_use_ipv6 and (indexes := table.matching(r"(?i)\b(?:drop|reject)\b")):
            reason = "IPv6 rules are ignored, but the node has no known IPv4 address"
            yield table.assume(_NOT_MODELLED, reason, indexes[0])
        return
    ruleset = _ruleset(table.tool, table.text) if has_filter else None
    if ruleset is not None and any(rule.action in _STATE_ACTIONS for rule in ruleset.reachable()):
        reason = "this table is left out, but the node's other rules may depend on its marks or notrack rules"
        yield table.assume(_NOT_MODELLED, reason, *table.matching(r"(?i)notrack|\bmark\b")[:1])


def _add_forward_rules(node: str, own: Sequence[Table], result: _Result) -> None:
    """Add the tables whose forward chain can drop bridged packets, if br_netfilter is evidently on."""
    is_loaded = any(table.matching(_USES_BR_NETFILTER) for table in own)
    for table in own:
        assumptions = list(_forwarding(table))
        if assumptions and is_loaded:
            texts = result.forward.setdefault(node, {})
            texts[table.tool] = texts.get(table.tool, "") + _IDLE_WITH_SET.sub("", table.text).rstrip() + "\n"
        else:
            result.assumptions.extend(assumptions)


def _forwarding(table: Table) -> Iterator[Assumption]:
    """Report a forward chain that can drop packets, by evaluating it in place of the other base chains."""
    if table.tool == "nft":
        text = re.sub(r"type \w+ hook (?!forward)\w+ [^\n]*", "", table.text).replace(
            "hook forward", "hook input"
        )
    else:
        text = re.sub(r"\b(?:PREROUTING|INPUT|OUTPUT|POSTROUTING)\b", r"UNUSED-\g<0>", table.text)
        text = re.sub(r"(?<![\w-])FORWARD(?![\w-])", "INPUT", text)
    indexes = table.matching(r"^:FORWARD |^-A FORWARD |hook forward")
    if indexes and _relevant_rules(table.tool, text, "", set()):
        reason = "forward rules are ignored; if br_netfilter is loaded, they also filter bridged frames"
        yield table.assume(_NOT_MODELLED, reason, indexes[0])


def _relevant_rules(tool: str, table: str, interface: str, open_names: set[str]) -> str:
    """Return a table in scenario form, or an empty string if it cannot affect multicast.

    If the host's ``interface`` is unknown, any interface in the rules may be the cluster interface. Their
    names are then added to ``open_names``.
    """
    ruleset = _ruleset(tool, table)
    named = set(_interfaces(ruleset)) if ruleset is not None else set()
    if interface:
        table = _renamed(table, interface, named)
        return table if _can_matter(tool, table) else ""
    judged = table
    for name in named:
        judged = _replace_interface(judged, name, INTERFACE)
    if not _can_matter(tool, judged):
        return ""
    open_names |= named - {INTERFACE}
    return table


def _ruleset(tool: str, table: str) -> Ruleset | None:
    """Parse a single table. Return None if it contains an unsupported rule."""
    try:
        return nft_ruleset(table) if tool == "nft" else iptables_ruleset(tool, table.splitlines())
    except UnsupportedRuleError:
        return None


def _can_matter(tool: str, table: str) -> bool:
    """Return whether a table may drop an IPv4 packet sent by a cluster or a switch."""
    if tool == "ip6tables" or re.match(r"table (?!inet |ip )", table):
        return False
    ruleset = _ruleset(tool, table)
    if ruleset is None:
        return True
    bases = [chain for hook in _HOOKS for chain, _ in ruleset.base_chains(4, hook) if not chain.translates]
    if not bases or not all(chain.accepts for chain in bases):
        return bool(bases)
    return any(rule.action in {Action.DROP, Action.UNKNOWN} for rule in ruleset.reachable())


def _interfaces(ruleset: Ruleset) -> Iterator[str]:
    for direction in Direction:
        yield from (
            name
            for name in matched_interfaces_and_sources(ruleset, 4, direction)[0]
            if name not in {"", "*", "lo"}
        )


def _renamed(text: str, interface: str, named: set[str]) -> str:
    """Rename the cluster interface to the scenario's interface name, and rename any conflicting interface."""
    if interface != INTERFACE:
        text = _replace_interface(text, INTERFACE, _OTHER)
    for name in named:
        if name == interface or (name.endswith("*") and interface.startswith(name[:-1])):
            text = _replace_interface(text, name, INTERFACE)
    return text


def _replace_interface(text: str, name: str, other: str) -> str:
    written = re.escape(name[:-1]) + r"[+*]" if name.endswith("*") else re.escape(name)
    return re.sub(rf"(?<![\w.@-]){written}(?![\w.@+*-])", other, text)
