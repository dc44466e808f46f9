"""Selects the changes that let failing paths pass a firewall rule, in the rule's own chain and tool."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.engine.netns.workloads.paths import Path
from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.packet import ICMP, ICMPV6, IGMP
from _mcast.net.protocols.firewall.rules import FIRST_HOOKS, UnmodelledEffect
from _mcast.net.wire import ipv6
from _mcast_site.model.firewall import RuleLine, reaching_hooks
from _mcast_site.model.openings import (
    ADDRESS_RESOLUTION,
    MEMBERSHIP,
    NOTRACK_TABLE,
    PATH_MTU_DISCOVERY,
    ChainAddress,
    Manager,
    Opening,
)
from .model import DeviceChange, Exemption, LineEdit, rules_in_same_table

_INBOUND_HOOKS = frozenset({"ingress", "brouting", "prerouting", "input"})
_OUTBOUND_HOOKS = frozenset({"output", "postrouting", "egress"})
_VERSIONS = {"ip": {4}, "ip6": {6}, "arp": {4}}
_IPTABLES = {"ip": "iptables-nft", "ip6": "ip6tables-nft"}
_TABLES = frozenset({"filter", "nat", "mangle", "raw", "security"})
_STALE_NAT = "delete the translated connections with `conntrack -D -p udp`, because they outlive the rule"


class _TrafficKind(Enum):
    """A kind of traffic that a path needs. ALL is any packet between the ends of the path."""

    FLOW = auto()
    ALL = auto()
    FRAGMENTS = auto()
    NEIGHBOURS = auto()
    MEMBERSHIP = auto()
    TOO_BIG = auto()


_CONTROL = {
    _TrafficKind.NEIGHBOURS: ADDRESS_RESOLUTION,
    _TrafficKind.MEMBERSHIP: MEMBERSHIP,
    _TrafficKind.TOO_BIG: PATH_MTU_DISCOVERY,
}


@dataclass(frozen=True, slots=True, kw_only=True)
class BlockingRule:
    """A rule or policy, the listing that contains it, and the edit that disables it.

    ``is_owned`` is true if the kernel lets only one program change the table, so that no command can be
    printed. ``is_exact`` is false if the rule's text lacks a part, such as its comment.
    """

    host: str
    rule: RuleLine
    listing: Sequence[RuleLine]
    reset: DeviceChange
    is_owned: bool
    is_exact: bool


def repair_rule(culprit: BlockingRule, paths: Sequence[Path]) -> list[DeviceChange]:
    """Return the changes that could let the paths pass a rule or policy, the narrowest first."""
    rule = culprit.rule
    table = rules_in_same_table(rule, culprit.listing)
    chain = [line for line in table if line.chain == rule.chain and line.is_rule]
    versions = _VERSIONS.get(rule.family, {4, 6})
    family_paths = [path for path in paths if path.source.version in versions]
    repairs = [*_insertions(culprit, table, chain, family_paths), _remove(culprit, chain)]
    if not _translates(rule):
        return repairs
    with_notes = [_with_note(change, _STALE_NAT) for change in repairs]
    return [*_bypass_tracking(culprit, family_paths), *with_notes]


def _insertions(
    culprit: BlockingRule, table: Sequence[RuleLine], chain: Sequence[RuleLine], paths: Sequence[Path]
) -> list[DeviceChange]:
    """Return the distinct changes that accept more and more traffic at the top of a rule's chain."""
    rule = culprit.rule
    target = ChainAddress(_owning_tool(rule, table), *rule.place)
    if not target.has_safe_names:
        return []
    hooks = reaching_hooks(rule, table)
    if rule.is_rule and Manager.FAIL2BAN.owns_any([rule.chain]):
        return _skip_bans(_exemption([_TrafficKind.ALL], target, hooks, culprit.host, paths))
    by_matches: dict[tuple[str, ...], DeviceChange] = {}
    for kinds in _widening_traffic(rule, paths):
        exemption = _exemption(kinds, target, hooks, culprit.host, paths)
        matches = exemption.matches
        if not matches:
            continue
        if culprit.is_owned:
            change = _describe_insertion(culprit, matches, chain)
        else:
            change = _insert(target, matches)
        # Two sets of traffic kinds can result in the same rules, which are then tried only once.
        by_matches[matches] = replace(change, exemption=exemption)
    return list(by_matches.values())


def _skip_bans(exemption: Exemption) -> list[DeviceChange]:
    """Let the peers skip a chain of bans, which block more than corosync. The other chains still apply."""
    chain = exemption.chain
    verdict = "return" if chain.tool == "nft" else "-j RETURN"
    pairs = [chain.insert_rule(f"{match} {verdict}") for match in exemption.matches]
    if not pairs:
        return []
    commands, undo = zip(*pairs, strict=True)
    return [DeviceChange(commands=commands, undo=undo, exemption=exemption)]


def _translates(rule: RuleLine) -> bool:
    return any(part.effect is UnmodelledEffect.TRANSLATES for part in rule.parsed)


def _owning_tool(rule: RuleLine, table: Sequence[RuleLine]) -> str:
    """Return the tool of a rule, or iptables-nft if nft has listed a table that iptables created.

    A sosreport lists such tables in this way. iptables would misread or reject a rule that nft added.
    """
    has_iptables_name = rule.family in _IPTABLES and rule.table in _TABLES
    # iptables names each base chain after its hook, such as INPUT.
    has_builtin_chains = all(line.chain == line.hook.upper() for line in table if line.hook)
    if rule.tool == "nft" and has_iptables_name and has_builtin_chains:
        return _IPTABLES[rule.family]
    return rule.tool


def _with_note(change: DeviceChange, note: str) -> DeviceChange:
    instruction = f"{change.instruction}; {note}" if change.instruction else note
    return replace(change, instruction=instruction)


def _bypass_tracking(culprit: BlockingRule, paths: Sequence[Path]) -> Iterator[DeviceChange]:
    """Exempt the paths from connection tracking, and thereby from translations that already exist."""
    if not paths:
        return
    if culprit.rule.tool == "nft":
        change = _notrack_with_nft(culprit, paths)
    else:
        change = _notrack_with_xtables(culprit, paths)
    summary = "exempt the traffic from connection tracking, and thereby from address translation"
    yield replace(change, summary=summary)


def _raw_exemption(culprit: BlockingRule, hook: str, paths: Sequence[Path]) -> Exemption:
    """Return the packets of some paths that pass the chain of the raw table at a hook."""
    raw_chain = ChainAddress(culprit.rule.tool, culprit.rule.family, "raw", hook.upper())
    return _exemption([_TrafficKind.FLOW], raw_chain, {hook}, culprit.host, paths)


def _notrack_with_nft(culprit: BlockingRule, paths: Sequence[Path]) -> DeviceChange:
    """Return the change that adds notrack rules in a separate table, which can be deleted as a whole."""
    table = ("inet", NOTRACK_TABLE)
    commands = [command("nft", "add", "table", *table)]
    for hook in FIRST_HOOKS:
        definition = f"{{ type filter hook {hook} priority raw; }}"
        commands.append(command("nft", "add", "chain", *table, hook, definition))
        matches = _raw_exemption(culprit, hook, paths).matches
        commands += [command("nft", "add", "rule", *table, hook, f"{match} notrack") for match in matches]
    return DeviceChange(commands=tuple(commands), undo=(command("nft", "delete", "table", *table),))


def _notrack_with_xtables(culprit: BlockingRule, paths: Sequence[Path]) -> DeviceChange:
    """Return the change that inserts notrack rules at the top of the chains of the raw table."""
    commands = []
    undo = []
    for hook in FIRST_HOOKS:
        exemption = _raw_exemption(culprit, hook, paths)
        for match in exemption.matches:
            words = (*match.split(), "-j", "CT", "--notrack")
            commands.append(exemption.chain.xtables("-I", *words))
            undo.append(exemption.chain.xtables("-D", *words))
    return DeviceChange(commands=tuple(commands), undo=tuple(undo))


def _widening_traffic(rule: RuleLine, paths: Sequence[Path]) -> list[tuple[_TrafficKind, ...]]:
    """Return the sets of traffic kinds to accept, the narrowest first."""
    if rule.family == "arp":
        return [(_TrafficKind.NEIGHBOURS,)]
    membership = []
    if any(path.destination.is_multicast for path in paths):
        membership.append(_TrafficKind.MEMBERSHIP)
    control = [_TrafficKind.NEIGHBOURS, *membership]
    if any(path.size > ipv6.MIN_MTU for path in paths):
        control += [_TrafficKind.FRAGMENTS, _TrafficKind.TOO_BIG]

    sets: list[tuple[_TrafficKind, ...]] = []
    affects_control = any(part.can_match(Field.PROTOCOL, (ICMP, IGMP, ICMPV6)) for part in rule.parsed)
    if _translates(rule) or not affects_control:
        sets.append((_TrafficKind.FLOW,))
    else:
        sets += [(kind,) for kind in control]
        # Blocked queries take minutes to have an effect, so a short test would not show that they are needed.
        sets.append((_TrafficKind.FLOW, *membership))
    sets.append((_TrafficKind.FLOW, *control))
    sets.append((_TrafficKind.ALL, *membership))
    sets.append((_TrafficKind.ALL, _TrafficKind.NEIGHBOURS, *membership))
    return sets


def _exemption(
    kinds: Iterable[_TrafficKind], chain: ChainAddress, hooks: set[str], host: str, paths: Sequence[Path]
) -> Exemption:
    """Return the distinct openings for some kinds of traffic that the chain's tool can express."""
    openings = dict.fromkeys(opening for kind in kinds for opening in _openings(kind, hooks, host, paths))
    return Exemption(chain=chain, openings=tuple(filter(chain.matches, openings)))


def _openings(kind: _TrafficKind, hooks: set[str], host: str, paths: Sequence[Path]) -> Iterator[Opening]:
    """Yield the openings for one kind of traffic. All peers share an opening for each direction and port."""
    if kind in _CONTROL:
        for path in paths:
            yield _CONTROL[kind][path.source.version]
        return
    paths_by_opening: dict[Opening, list[Path]] = {}
    for path in paths:
        opening = Opening(version=path.source.version, is_fragment=kind is _TrafficKind.FRAGMENTS)
        if kind is _TrafficKind.FLOW:
            ports = (path.port,) if path.port else ()
            opening = replace(opening, protocol=path.protocol, ports=ports)
        paths_by_opening.setdefault(opening, []).append(path)
    for opening, alike in paths_by_opening.items():
        yield from _with_addresses(opening, hooks, host, alike)


def _with_addresses(opening: Opening, hooks: set[str], host: str, paths: Sequence[Path]) -> Iterator[Opening]:
    """Limit an opening to the remote ends of some paths, in each direction that the hooks can see."""
    sources = sorted({str(path.source) for path in paths if path.receiver == host})
    destinations = sorted({str(path.destination) for path in paths if path.sender == host})
    if not sources and not destinations:  # The host is a hypervisor, which forwards the traffic.
        sources = sorted({str(path.source) for path in paths})
        destinations = sorted({str(path.destination) for path in paths})
        yield replace(opening, sources=tuple(sources), destinations=tuple(destinations))
        return
    # A chain in the forward hook, or one that only a verdict map refers to, can see both directions.
    sees_inbound = not hooks or not hooks.issubset(_OUTBOUND_HOOKS)
    sees_outbound = not hooks or not hooks.issubset(_INBOUND_HOOKS)
    if sources and sees_inbound:
        yield replace(opening, sources=tuple(sources))
    if destinations and sees_outbound:
        yield replace(opening, destinations=tuple(destinations))


def _insert(chain: ChainAddress, matches: Iterable[str]) -> DeviceChange:
    """Return the change that inserts an accepting rule for each match."""
    commands, undo = zip(*map(chain.insertion, matches), strict=True)
    return DeviceChange(commands=commands, undo=undo)


def _describe_insertion(
    culprit: BlockingRule, matches: Iterable[str], chain: Sequence[RuleLine]
) -> DeviceChange:
    """Like ``_insert``, but edit the rule set, because no command may change the table."""
    rule = culprit.rule
    first = chain[0] if chain else rule
    added = [f"{match} accept" for match in matches]
    document = culprit.reset.edits[0].document
    edit = LineEdit(document=document, line=first.line, text="\n".join([*added, first.text]))
    return DeviceChange(
        edits=(edit,),
        instruction=f"add the equivalent of `{'; '.join(added)}` at the top of chain {rule.chain}",
    )


def _remove(culprit: BlockingRule, chain: Sequence[RuleLine]) -> DeviceChange:
    """Return the change that deletes a rule or opens a policy."""
    rule, reset = culprit.rule, culprit.reset
    address = ChainAddress(rule.tool, *rule.place)
    is_policy = not rule.is_rule
    if is_policy and not culprit.is_owned and address.has_safe_names:
        return DeviceChange(commands=(_set_policy(rule, "accept"),), undo=(_set_policy(rule, "drop"),))
    harmless_text = reset.edits[0].text
    if rule.tool == "nft" or is_policy:
        # The listing has no handles, and those of the replica differ from those of the host.
        action = f"replace the rule with `{harmless_text}`" if harmless_text else "delete the rule"
        listing = command("nft", "--handle", "list", "chain", *rule.place)
        return replace(reset, instruction=f"{action} (`{listing}` shows its handle)")
    return _replace_xtables_rule(culprit, chain, harmless_text)


def _replace_xtables_rule(culprit: BlockingRule, chain: Sequence[RuleLine], new_text: str) -> DeviceChange:
    """Return the change that deletes an iptables rule, and puts ``new_text`` in its place unless empty."""
    rule = culprit.rule
    address = ChainAddress(rule.tool, *rule.place)
    number = chain.index(rule) + 1
    old_arguments = _arguments(rule)
    new_arguments = _arguments(replace(rule, text=new_text))
    # The number of a rule can change, so it is used only if the exact text is unknown.
    selector = old_arguments if culprit.is_exact else [str(number)]
    commands = [address.xtables("-D", *selector)]
    undo = [address.xtables("-I", number, *old_arguments)]
    if new_arguments:
        commands.append(address.xtables("-I", number, *new_arguments))
        undo.insert(0, address.xtables("-D", *new_arguments))
    return DeviceChange(commands=tuple(commands), undo=tuple(undo))


def _set_policy(rule: RuleLine, policy: str) -> LinuxCommand:
    if rule.tool == "nft":
        return command("nft", "chain", *rule.place, f"{{ policy {policy}; }}")
    return ChainAddress(rule.tool, *rule.place).xtables("-P", policy.upper())


def _arguments(rule: RuleLine) -> list[str]:
    """Return the matches and the target of an iptables rule as command-line arguments."""
    words = re.findall(r'"[^"]*"|\S+', rule.bare)
    after_chain = words[2:]  # The rule starts with "-A CHAIN".
    return [word.strip('"') for word in after_chain]
