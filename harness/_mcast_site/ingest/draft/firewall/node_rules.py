"""Adds the node firewall rules that may affect multicast to a draft scenario.

A scenario node has a single interface, so rules for the host's cluster interface are rewritten to use the
name of that single interface.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise, starmap

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.conditions import Field, MatchKind, NameCondition, simple_conditions
from _mcast.net.protocols.firewall.outcomes import matched_interfaces_and_sources
from _mcast.net.protocols.firewall.packet import ICMP, IGMP, INTERFACE, TCP, UDP, Direction
from _mcast.net.protocols.firewall.rules import LOCAL_HOOKS, FirewallRule, RuleAction, UnmodelledEffect
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast.secrets import redact
from _mcast_site.facts.firewall import FRONT_ENDS
from _mcast_site.facts.traffic import COROSYNC_PORT
from _mcast_site.ingest.outputs.firewall.guest_chains import GUEST_MATCH, guest_chain_lines
from _mcast_site.model.firewall import (
    IP_TOOLS,
    ListedRule,
    Table,
    disable_rule,
    may_drop,
    parse_rule_lines,
    reaching_hooks,
)
from _mcast_site.model.names import source_device
from ..evidence import HostRules
from ..model import DraftNode
from .rule_texts import PROXMOX, UNSUPPORTED_RULE, listing_of

_MAX_QUOTED = 160
_OTHER = "other0"
"""A placeholder interface name for firewall rules that do not apply to the cluster interface.

No scenario node has an interface with this name.
"""
_LINK_LAYER = frozenset({"ebtables", "arptables", "bridge", "netdev", "arp"})
_LINK_LAYER_VERDICT = r"(?i)\b(?:drop|reject|queue|fwd|redirect|[sd]nat)\b|\S set\b"
_BR_NETFILTER_CHAINS = frozenset({"DOCKER", "DOCKER-USER", "KUBE-FORWARD", "PVEFW-FORWARD"})
"""The chains of the programs that enable br_netfilter."""
_STATE_ACTIONS = frozenset({RuleAction.NO_TRACKING, RuleAction.SET_MARK})
_SENT_PROTOCOLS = frozenset(range(256)) - {TCP, ICMP}
_NAT_REASON = "address translation is not modelled"

type Traffic = Sequence[Mapping[Field, Collection[int]]]
"""Some kinds of packets, each with the possible values of its known fields."""


def with_firewalls(
    nodes: Sequence[DraftNode], rules: Sequence[HostRules], interfaces: Mapping[str, str]
) -> tuple[tuple[DraftNode, ...], tuple[str, ...]]:
    """Return the nodes with their firewall rules, and remarks for the user to review.

    ``interfaces`` maps each node to its cluster interface, if the node's configuration identifies that
    interface.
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
    """Yield assumptions about the firewall rules that ``with_firewalls`` omits or has to guess.

    Only rules that could affect the result are reported. ``bridged`` names the nodes that are connected
    through a host bridge. By default, every node is treated as possibly having such a bridge.
    """
    behind = [node.name for node in nodes] if bridged is None else bridged
    yield from dict.fromkeys(_convert(nodes, rules, interfaces, behind).assumptions)


def bridge_filter_rules(
    nodes: Sequence[DraftNode], rules: Sequence[HostRules]
) -> Mapping[str, Mapping[str, str]]:
    """Return the firewall rules that filter bridged packets, keyed by node and then by firewall tool."""
    return _convert(nodes, rules, {}, [node.name for node in nodes]).forward


@dataclass(slots=True)
class _Result:
    nodes: list[DraftNode] = field(default_factory=list)
    remarks: list[str] = field(default_factory=list)
    assumptions: list[Assumption] = field(default_factory=list)
    forward: dict[str, dict[str, str]] = field(default_factory=dict)
    """The firewall rules that filter bridged packets, keyed by node and then by firewall tool."""


def _convert(
    nodes: Sequence[DraftNode],
    rules: Sequence[HostRules],
    interfaces: Mapping[str, str],
    bridged: Collection[str],
) -> _Result:
    result = _Result()
    names = [node.name for node in nodes]
    owned: dict[str, list[Table]] = {name: [] for name in names}
    filters_bridged: dict[str, bool | None] = {}
    listed = {_owner(output, names) for output in rules if output.tool in IP_TOOLS}
    for output in rules:
        owner = _owner(output, names)
        if output.tool in FRONT_ENDS and owner and owner in listed:
            continue  # The kernel's listing contains the rules of the front end.
        filters_bridged[owner] = output.filters_bridged
        result.assumptions.extend(output.assumptions)
        if not owner and output.tool != PROXMOX:
            result.remarks.append(f"the firewall rules in {output.source} do not belong to any cluster node")
        for table in listing_of(output).tables:
            if (unusable := unusable_table(table)) is not None:
                result.assumptions.extend(unusable)
            elif owner:
                owned[owner].append(table)
            elif _can_drop(table):
                reason = "these rules belong to no known node and are ignored; name the file after its node"
                result.assumptions.append(_assume(table, reason))
    for node in nodes:
        own = _distinct(owned[node.name], result)
        result.nodes.append(_with_tables(node, own, interfaces.get(node.name, ""), result))
        if node.name in bridged and filters_bridged.get(node.name) is not False:
            _add_forward_rules(node.name, own, result, is_loaded=bool(filters_bridged.get(node.name)))
    return result


def _owner(rules: HostRules, names: Sequence[str]) -> str:
    return source_device(rules.host, rules.source, names)


def _assume(
    table: Table, reason: str, index: int = 0, *, code: AssumptionCode = AssumptionCode.FIREWALL_RULE
) -> Assumption:
    """Return an assumption that points to a line of a firewall table, by default the first line."""
    rule = table.rules[index]
    text = " ".join(redact(rule.text).split())[:_MAX_QUOTED]
    return code.assumption(file=table.source, line=rule.line, reason=reason, text=text)


def unusable_table(table: Table) -> list[Assumption] | None:
    """Return the assumptions about a firewall table that cannot be used in a scenario.

    Return None if the table is supported.
    """
    if not table.is_complete:
        reason = "this table is truncated, so its rules are ignored"
        return [_assume(table, reason, code=AssumptionCode.FIREWALL_NOT_PARSED)]
    if table.tool == PROXMOX:
        reason = (
            "the simulation omits the rules of the Proxmox VE firewall, which mcast check-change evaluates; "
            "add each node's iptables-save output to include them"
        )
        is_enabled = not table.matching(r"^enable: ?0$")
        return [_assume(table, reason, *table.matching(r"^enable:")[:1])] if is_enabled else []
    if table.tool in FRONT_ENDS:
        reason = f"the status of {table.tool} is not simulated; add the output of iptables-save or nft"
        return [
            _assume(table, reason, index) for index in table.matching(r"^Status: |^target: (?!ACCEPT)")[:1]
        ]
    if table.key[0] in _LINK_LAYER:
        reason = (
            "link-layer filters (ebtables, arptables, and nft bridge, netdev or arp tables) are not modelled"
        )
        of_guests = guest_chain_lines([rule.text for rule in table.rules])
        indexes = (index for index in table.matching(_LINK_LAYER_VERDICT) if index not in of_guests)
        return [_assume(table, reason, index) for index in indexes]
    return None


def link_layer_doubts(
    rules: Sequence[HostRules], evaluated: Sequence[Table], traffic: Traffic
) -> Iterator[Assumption]:
    """Yield the assumptions about the link-layer rules that may match some packets of the host itself."""
    for table in (table for output in rules for table in listing_of(output).tables):
        if table.key[0] not in _LINK_LAYER or table in evaluated:
            continue
        lines = parse_rule_lines(table.tool, [rule.text for rule in table.rules])
        of_host = [line for line in lines if not GUEST_MATCH.search(line.text)]
        harmless = set()
        for line in lines:
            may_match = line in of_host and any(_may_match(rule, traffic) for rule in line.parsed)
            # A chain without a known caller may be the target of a named verdict map.
            is_bypassed = reaching_hooks(line, lines) and reaching_hooks(line, of_host) <= {"forward"}
            if is_bypassed or not may_match:
                harmless.add(table.rules[line.line - 1].line)
        yield from (doubt for doubt in unusable_table(table) or () if doubt.line not in harmless)


def stream_doubts(rules: Sequence[HostRules]) -> Iterator[Assumption]:
    """Yield the link-layer and NAT rules that may match the stream of a draft without a cluster."""
    traffic = [to_ports({UDP, IGMP}, {COROSYNC_PORT})]
    yield from link_layer_doubts(rules, (), traffic)
    for table in (table for output in rules for table in listing_of(output).tables):
        if table.tool in IP_TOOLS and any(chain.translates for chain in table.chains.values()):
            indexes = table.find(lambda rule: _rewrites(rule) and _may_match(rule, traffic))
            yield from (_assume(table, _NAT_REASON, index) for index in indexes)


def to_ports(protocols: set[int], ports: set[int]) -> dict[Field, set[int]]:
    """Return the fields of the packets with one of some protocols and one of some destination ports."""
    return {Field.PROTOCOL: protocols, Field.DESTINATION_PORT: ports, Field.DESTINATION_PORT_BYTES: ports}


def _may_match(rule: FirewallRule, traffic: Traffic) -> bool:
    return any(all(starmap(rule.can_match, fields.items())) for fields in traffic)


def _distinct(found: Sequence[Table], result: _Result) -> list[Table]:
    """Remove duplicates from a node's firewall tables, keeping the last version of each table.

    Tables that nft lists but iptables created also count as duplicates.
    """
    latest: dict[object, Table] = {}
    for table in found:
        earlier = latest.get((table.tool, table.key))
        if earlier is not None and earlier.is_legacy != table.is_legacy:
            latest[table.tool, table.key] = _of_both_back_ends(earlier, table, result)
            continue
        if earlier is not None and earlier.text != table.text:
            reason = "this table appears again with different rules, and only the last version is used"
            result.assumptions.append(_assume(earlier, reason, code=AssumptionCode.FIREWALL_INPUT))
        latest[table.tool, table.key] = table
    distinct: list[Table] = []
    for table in latest.values():
        originals = [other for other in found if other.key == table.key and other.tool != "nft"]
        if table.tool != "nft" or not any(table.chains.keys() & other.chains.keys() for other in originals):
            distinct.append(table)
        elif _can_drop(table) and not any(map(table.is_copy_of, originals)):
            reason = "this table is ignored as a copy of the iptables output, but its rules differ"
            result.assumptions.append(_assume(table, reason, code=AssumptionCode.FIREWALL_INPUT))
    return distinct


def _of_both_back_ends(first: Table, second: Table, result: _Result) -> Table:
    """Choose the iptables-nft or the iptables-legacy version of a table, preferring one that filters packets.

    The kernel applies both tables, so an assumption is recorded if both filter packets.
    """
    filtering = [table for table in (first, second) if _can_drop(table) or _filters_forwarded(table)]
    reason = "iptables-nft and iptables-legacy both filter packets, and only the other table is modelled"
    result.assumptions.extend(_assume(table, reason) for table in filtering[1:])
    return filtering[0] if filtering else first


def _with_tables(node: DraftNode, own: Sequence[Table], interface: str, result: _Result) -> DraftNode:
    """Return a copy of a node with the firewall tables that can drop the node's traffic.

    Anything that is omitted or guessed is recorded in ``result``.
    """
    kept: dict[str, list[str]] = {}
    omitted: list[Table] = []
    open_names: set[str] = set()
    for table in own:
        is_kept = _can_drop(table, (interface, *node.further_interfaces) if interface else ())
        if is_kept:
            # If the cluster interface is unknown, it may be any interface that the rules name.
            names = set() if interface else _interfaces(table) - {INTERFACE}
            text = _loadable_text(table)
            text = _renamed(text, interface, _interfaces(table)) if interface else text
            if table.is_legacy:
                text = f"# {table.tool}-legacy\n{text}"  # A fix must use the same back end.
            kept.setdefault(table.tool, []).append(text)
            result.assumptions.extend(_kept_table_assumptions(table, names, knows_interface=bool(interface)))
            open_names |= names
            result.remarks.extend(
                f"the firewall rules of {node.name} refer to the ipset {name}, which does not exist in a lab"
                for rule in filter(_is_sent, table.parsed_rules())
                for name in _ipsets(rule)
            )
        else:
            omitted.append(table)
        if not is_kept and any(chain.translates for chain in table.chains.values()):
            result.assumptions.extend(_assume(table, _NAT_REASON, index) for index in table.find(_rewrites))
    for table in omitted:
        result.assumptions.extend(_omitted_table_assumptions(table, node, has_filter=bool(kept)))
    firewall = {tool: "\n".join(texts) for tool, texts in kept.items()}
    if open_names:
        listed = " and ".join(sorted(open_names))
        result.remarks.append(
            f"the firewall rules of {node.name} refer to {listed}; "
            f"replace the name of the cluster interface with {INTERFACE}"
        )
    has_patterns = any(name[1:].endswith("*") for table in own for name in _mentioned_names(table))
    renamed = {INTERFACE: interface, _OTHER: INTERFACE} if interface not in {"", INTERFACE} else {}
    return replace(node, firewall=firewall, renamed_interfaces=renamed, has_interface_patterns=has_patterns)


def _is_sent(rule: FirewallRule) -> bool:
    return rule.can_match(Field.PROTOCOL, _SENT_PROTOCOLS)


def _rewrites(rule: FirewallRule) -> bool:
    """Return whether a NAT rule may rewrite or drop cluster traffic. Masquerading keeps a host's address."""
    translates = rule.effect is UnmodelledEffect.TRANSLATES and rule.unsupported[-1] not in {
        "-j MASQUERADE",
        "masquerade",
    }
    return (translates or may_drop(rule)) and _is_sent(rule)


def _ipsets(rule: FirewallRule) -> list[str]:
    tokens = (token for match in rule.unknown_matches for token in match.tokens)
    return [name for option, name in pairwise(tokens) if option == "--match-set"]


def _loadable_rules(table: Table) -> list[ListedRule]:
    """Return a table without the ipset rules for TCP or ICMP. A lab lacks the sets and would reject them."""
    idle = set(table.find(lambda rule: _ipsets(rule) and not _is_sent(rule)))
    return [rule for index, rule in enumerate(table.rules) if index not in idle]


def _loadable_text(table: Table) -> str:
    return "\n".join(rule.text for rule in _loadable_rules(table))


def imported_lines(table: Table) -> set[tuple[str, int]]:
    """Return the file and the line of each rule that a scenario takes from a table."""
    rules = _loadable_rules(table) if _can_drop(table) else []
    return {(table.source, rule.line) for rule in rules if not rule.text.startswith(UNSUPPORTED_RULE)}


def with_only_omitted_drops(table: Table) -> Table | None:
    """Return a table in which only the rules that a scenario omits drop packets, or None if it has none."""
    imported = imported_lines(table)
    if not imported:
        return table
    if table.tool == "nft":
        return None
    rules = list(table.rules)
    for rule in table.parsed_rules():
        listed, callee = rules[rule.line - 1], table.chains.get(rule.target)
        if (table.source, listed.line) in imported:
            text = disable_rule(listed.text) if may_drop(rule) else listed.text
        else:  # The rules of the called chain are disabled, so the omitted jump takes over their verdict.
            drops = callee is not None and any(may_drop(inner) or inner.target for inner in callee.rules)
            text = re.sub(r" -[jg] \S+", " -j DROP", listed.text) if drops else listed.text
        rules[rule.line - 1] = replace(listed, text=text)
    return replace(table, rules=tuple(rules))


def with_interface(node: DraftNode, interface: str, nic: str) -> DraftNode:
    """Return a copy of a node whose firewall rules use ``nic`` as the name of an additional interface."""
    name = _OTHER if interface == INTERFACE else interface
    firewall = {tool: _replace_interface(text, name, nic) for tool, text in node.firewall.items()}
    return replace(node, firewall=firewall, renamed_interfaces={**node.renamed_interfaces, nic: interface})


def _kept_table_assumptions(
    table: Table, open_names: Collection[str], *, knows_interface: bool
) -> Iterator[Assumption]:
    if table.parsed is None:
        yield _assume(table, "this table could not be parsed", code=AssumptionCode.FIREWALL_NOT_PARSED)
    for index in table.find(lambda rule: _ipsets(rule) and _is_sent(rule)):
        yield _assume(table, "the members of this ipset are unknown", index)
    mentioned = _mentioned_names(table)
    if not knows_interface and INTERFACE in mentioned:
        reason = f"{INTERFACE} is assumed to be the cluster interface; add the node's network configuration"
        yield _assume(table, reason, mentioned[INTERFACE], code=AssumptionCode.FIREWALL_INPUT)
    for name in sorted(open_names):
        reason = f"{name} is assumed not to be the cluster interface; add the node's network configuration"
        yield _assume(table, reason, mentioned.get(name, 0), code=AssumptionCode.FIREWALL_INPUT)


def _omitted_table_assumptions(table: Table, node: DraftNode, *, has_filter: bool) -> Iterator[Assumption]:
    if table.key[0] == "ip6":
        may_use_ipv6 = node.has_made_up_address or not node.address
        if may_use_ipv6 and (indexes := [0] if table.parsed is None else table.find(may_drop)):
            reason = "IPv6 rules are ignored, but the node has no known IPv4 address"
            yield _assume(table, reason, indexes[0])
        return
    if has_filter and any(rule.action in _STATE_ACTIONS for rule in Ruleset(table.parsed or {}).reachable()):
        reason = "this table is left out, but the node's other rules may depend on its marks or notrack rules"
        yield _assume(table, reason, *table.find(lambda rule: rule.action in _STATE_ACTIONS)[:1])


def _add_forward_rules(node: str, own: Sequence[Table], result: _Result, *, is_loaded: bool) -> None:
    """Record a node's firewall tables whose forward chain can drop bridged packets.

    The tables are recorded only if br_netfilter is known to be enabled, or if the rules show that it is.
    """
    is_loaded = is_loaded or any(map(_needs_br_netfilter, own))
    for table in filter(_filters_forwarded, own):
        if is_loaded:
            texts = result.forward.setdefault(node, {})
            texts[table.tool] = texts.get(table.tool, "") + _loadable_text(table).rstrip() + "\n"
        else:
            reason = "forward rules are ignored; if br_netfilter is loaded, they also filter bridged frames"
            result.assumptions.append(_assume(table, reason, next(table.parsed_rules("forward")).line - 1))


def _needs_br_netfilter(table: Table) -> bool:
    kinds = (match.kind for rule in table.parsed_rules() for match in rule.unknown_matches)
    return MatchKind.BRIDGE_PORT in kinds or not _BR_NETFILTER_CHAINS.isdisjoint(table.chains)


def _filters_forwarded(table: Table) -> bool:
    return any(table.parsed_rules("forward")) and _can_drop(table, hooks=("forward",))


def _can_drop(table: Table, interfaces: Sequence[str] = (), hooks: Sequence[str] = LOCAL_HOOKS) -> bool:
    """Return whether a firewall table may drop an IPv4 packet of a cluster node or a switch.

    ``interfaces`` lists the interfaces that such packets use. By default, they may use any interface.
    """
    if table.key[0] not in {"ip", "inet"} or table.parsed is None:
        return table.key[0] in {"ip", "inet"}
    bases = [chain for chain in table.chains.values() if chain.hook in hooks and not chain.translates]
    if not bases or not all(chain.accepts for chain in bases):
        return bool(bases)
    ruleset = Ruleset(table.parsed)
    return any(
        rule.action in {RuleAction.DROP, RuleAction.UNKNOWN}
        for name in interfaces or {_OTHER, *_mentioned_names(table)} - {"lo"}
        for rule in ruleset.reachable(interface=name, hooks=hooks)
    )


def _mentioned_names(table: Table) -> dict[str, int]:
    """Map each name in a table's conditions, such as an interface name, to the index of its first rule."""
    found: dict[str, int] = {}
    for rule in table.parsed_rules():
        for condition in simple_conditions(rule.conditions):
            for name in condition.names if isinstance(condition, NameCondition) else ():
                found.setdefault(name, rule.line - 1)
    return found


def _interfaces(table: Table) -> set[str]:
    """Return the interface names and patterns that can affect a host's own multicast or UDP traffic."""
    ruleset = Ruleset(table.parsed or {})
    names = (matched_interfaces_and_sources(ruleset, 4, direction)[0] for direction in Direction)
    return set[str]().union(*names) - {"", "*", "lo"}


def _renamed(text: str, interface: str, named: set[str]) -> str:
    """Rewrite firewall rules to use the scenario's interface name for the cluster interface.

    Any other interface that already has that name is renamed.
    """
    if interface != INTERFACE:
        text = _replace_interface(text, INTERFACE, _OTHER)
    for name in named:
        if name == interface or (name.endswith("*") and interface.startswith(name[:-1])):
            text = _replace_interface(text, name, INTERFACE)
    return text


def _replace_interface(text: str, name: str, other: str) -> str:
    written = re.escape(name[:-1]) + r"[+*]" if name.endswith("*") else re.escape(name)
    return re.sub(rf"(?<![\w.@-]){written}(?![\w.@+*-])", other, text)
