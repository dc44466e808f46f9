"""Builds the commands that let failing paths pass a firewall rule, in the rule's own chain and tool."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from multicast_harness._internal.engine.netns.replica.paths import Path
from multicast_harness._internal.site.linux_commands import HANDLE, LinuxCommand, command
from multicast_harness._internal.workflows.replica.kernel_state.model import Change, Edit
from multicast_harness._internal.workflows.replica.kernel_state.rule_lines import RuleLine

_INBOUND_HOOKS = frozenset({"ingress", "brouting", "prerouting", "input"})
_OUTBOUND_HOOKS = frozenset({"output", "postrouting", "egress"})
_MATCHES = {
    # The matches for nft, iptables and ebtables. An empty match means that the tool does not see the traffic.
    ("port", 4): (
        "ip {side}addr {hosts} udp dport {port}",
        "-{side} {hosts} -p udp --dport {port}",
        "-p IPv4 --ip-{end} {hosts} --ip-proto udp --ip-dport {port}",
    ),
    ("port", 6): (
        "ip6 {side}addr {hosts} udp dport {port}",
        "-{side} {hosts} -p udp --dport {port}",
        "-p IPv6 --ip6-{end} {hosts} --ip6-proto udp --ip6-dport {port}",
    ),
    ("protocol", 4): (
        "ip {side}addr {hosts} meta l4proto {protocol}",
        "-{side} {hosts} -p {protocol}",
        "-p IPv4 --ip-{end} {hosts} --ip-proto {protocol}",
    ),
    ("protocol", 6): (
        "ip6 {side}addr {hosts} meta l4proto {protocol}",
        "-{side} {hosts} -p {protocol}",
        "-p IPv6 --ip6-{end} {hosts} --ip6-proto {protocol}",
    ),
    ("all", 4): ("ip {side}addr {hosts}", "-{side} {hosts}", "-p IPv4 --ip-{end} {hosts}"),
    ("all", 6): ("ip6 {side}addr {hosts}", "-{side} {hosts}", "-p IPv6 --ip6-{end} {hosts}"),
    ("fragments", 4): ("ip {side}addr {hosts} ip frag-off & 0x1fff != 0", "-{side} {hosts} -f", ""),
    ("fragments", 6): ("ip6 {side}addr {hosts} exthdr frag exists", "-{side} {hosts} -m frag", ""),
    ("neighbours", 4): ("arp ptype ip", "", "-p ARP"),
    ("neighbours", 6): (
        "icmpv6 type {{ nd-neighbor-solicit, nd-neighbor-advert }}",
        "-p ipv6-icmp --icmpv6-type 135|-p ipv6-icmp --icmpv6-type 136",
        "-p IPv6 --ip6-proto ipv6-icmp --ip6-icmp-type 135:136",
    ),
    ("membership", 4): ("ip protocol igmp", "-p igmp", "-p IPv4 --ip-proto igmp"),
    ("membership", 6): (
        "icmpv6 type {{ mld-listener-query, mld-listener-report, mld2-listener-report }}",
        "|".join(f"-p ipv6-icmp --icmpv6-type {number}" for number in (130, 131, 143)),
        "-p IPv6 --ip6-proto ipv6-icmp",
    ),
    ("too big", 4): ("icmp type destination-unreachable", "-p icmp --icmp-type 3/4", ""),
    ("too big", 6): ("icmpv6 type packet-too-big", "-p ipv6-icmp --icmpv6-type 2", ""),
}
"""The matches by kind of traffic and IP version. A vertical bar separates the matches of several rules."""
_VERSIONS = {"ip": {4}, "ip6": {6}, "arp": {4}}
_IPTABLES = {"ip": "iptables-nft", "ip6": "ip6tables-nft"}
_TABLES = frozenset({"filter", "nat", "mangle", "raw", "security"})
_MIN_MTU = 1280
_MANAGERS = {
    r"firewalld|\b(?:filter_)?IN_\w+|_ZONES\b|_direct\b": ("firewalld", "with firewall-cmd --permanent"),
    r"\bufw6?-": ("ufw", "with ufw, or in /etc/ufw/before.rules or before6.rules"),
    r"PVEFW-|proxmox-firewall": ("the Proxmox VE firewall", "in /etc/pve/firewall/cluster.fw or in host.fw"),
    r"\bDOCKER": ("Docker", "in the published ports or the network of the container"),
    r"\bKUBE-|kube-proxy|\bcali-": ("Kubernetes", "in the service or the network policy"),
    r"\bf2b-": ("fail2ban", "with ignoreip in jail.local"),
}
"""The programs that rebuild their rules, by the names of their tables and chains."""
_NAT = re.compile(
    r"-j (?:[DS]NAT|MASQUERADE|REDIRECT|NETMAP)|\b(?:[sd]nat .*to |masquerade|redirect(?: to |$))"
)
_STALE_NAT = "delete the translated connections with `conntrack -D -p udp`, because they outlive the rule"
_NOTRACK_TABLE = "untracked_cluster"
_NAME = re.compile(r"\w[\w./-]*")


@dataclass(frozen=True, slots=True, kw_only=True)
class Culprit:
    """A rule or policy, the listing that contains it, and the edit that disables it.

    ``is_owned`` is true if the kernel lets only one program change the table, so that no command can be
    printed. ``is_exact`` is false if the rule's text lacks a part, such as its comment.
    """

    host: str
    rule: RuleLine
    listing: Sequence[RuleLine]
    reset: Change
    is_owned: bool
    is_exact: bool


def jump_targets(rule: RuleLine) -> list[str]:
    """Return the chains that a rule jumps to. For iptables, the target can also be a verdict or extension."""
    return re.findall(r"\b(?:jump|goto) ([^\s,]+)" if rule.tool == "nft" else r" -[jg] (\S+)", rule.text)


def repair_rule(culprit: Culprit, paths: Sequence[Path]) -> list[Change]:
    """Return the changes that could let the paths pass a rule or policy, the narrowest first."""
    host, rule = culprit.host, culprit.rule
    table = [other for other in culprit.listing if other.place[:2] == rule.place[:2]]
    chain = [other for other in table if other.chain == rule.chain and other.is_rule]
    hooks = _hooks(rule, table)
    versions = _VERSIONS.get(rule.family, {4, 6})
    own = [path for path in paths if host in {path.sender, path.receiver} and path.source.version in versions]
    target = _with_owning_tool(rule, table)
    changes: dict[tuple[str, ...], Change] = {}
    for kinds in _widening_traffic(rule, own) if all(map(_NAME.fullmatch, rule.place)) else ():
        if matches := tuple(match for kind in kinds for match in _matches(kind, target, hooks, host, own)):
            is_owned = culprit.is_owned
            changes[matches] = (
                _describe_insertion(culprit, matches, chain) if is_owned else _insert(target, matches)
            )
    repairs = [*changes.values(), _remove(culprit, chain)]
    if rule.is_rule and _NAT.search(rule.text):
        repairs = [*_bypass_tracking(culprit, own), *(_with_note(change, _STALE_NAT) for change in repairs)]
    return [_with_note(change, _manager_note(rule, table)) for change in repairs]


def _with_owning_tool(rule: RuleLine, table: Sequence[RuleLine]) -> RuleLine:
    """Return a rule with iptables-nft as its tool, if nft has listed a table that iptables created.

    A sosreport lists such tables in this way. iptables would misread or reject a rule that nft added.
    """
    has_builtin_chains = all(other.chain == other.hook.upper() for other in table if other.hook)
    if rule.tool == "nft" and rule.family in _IPTABLES and rule.table in _TABLES and has_builtin_chains:
        return replace(rule, tool=_IPTABLES[rule.family])
    return rule


def _with_note(change: Change, note: str) -> Change:
    return replace(change, instruction="; ".join(filter(None, (change.instruction, note))))


def _bypass_tracking(culprit: Culprit, paths: Sequence[Path]) -> Iterator[Change]:
    """Exempt the paths from connection tracking, and thereby from translations that already exist."""
    rule = culprit.rule
    commands: list[LinuxCommand] = []
    undo: list[LinuxCommand] = []
    for hook in ("prerouting", "output"):
        matches = _matches("flow", rule, {hook}, culprit.host, paths)
        if rule.tool == "nft":
            chain = ("inet", _NOTRACK_TABLE, hook)
            commands.append(
                command("nft", "add", "chain", *chain, f"{{ type filter hook {hook} priority raw; }}")
            )
            commands += (command("nft", "add", "rule", *chain, f"{match} notrack") for match in matches)
        else:
            rules = [(hook.upper(), *match.split(), "-j", "CT", "--notrack") for match in matches]
            commands += (command(rule.tool, "-t", "raw", "-I", *words) for words in rules)
            undo += (command(rule.tool, "-t", "raw", "-D", *words) for words in rules)
    if rule.tool == "nft":
        commands.insert(0, command("nft", "add", "table", "inet", _NOTRACK_TABLE))
        undo.append(command("nft", "delete", "table", "inet", _NOTRACK_TABLE))
    if paths:
        yield Change(commands=tuple(commands), undo=tuple(undo))


def _hooks(rule: RuleLine, table: Sequence[RuleLine]) -> set[str]:
    """Return the hooks of the base chains from which a rule can be reached."""
    callers: dict[str, set[str]] = {}
    for other in table:
        for target in jump_targets(other):
            callers.setdefault(target, set()).add(other.chain)
    reached, pending = set(), {rule.chain}
    while pending:
        chain = pending.pop()
        reached.add(chain)
        pending |= callers.get(chain, set()) - reached
    return {other.hook for other in table if other.hook and other.chain in reached}


def _widening_traffic(rule: RuleLine, paths: Sequence[Path]) -> list[tuple[str, ...]]:
    """Return the sets of traffic kinds to accept, the narrowest first."""
    if rule.family == "arp":
        return [("neighbours",)]
    membership = ("membership",) if any(path.destination.is_multicast for path in paths) else ()
    large = ("fragments", "too big") if any(path.size > _MIN_MTU for path in paths) else ()
    control = ("neighbours", *membership, *large)
    if re.search(r"\budp\b", rule.text) or _NAT.search(rule.text):
        narrow: list[tuple[str, ...]] = [("flow",)]
    else:
        # Blocked queries take minutes to have an effect, so a short test would not show that they are needed.
        narrow = [*((kind,) for kind in control), ("flow", *membership)]
    return [*narrow, ("flow", *control), ("all", *membership), ("all", "neighbours", *membership)]


def _matches(kind: str, rule: RuleLine, hooks: set[str], host: str, paths: Sequence[Path]) -> list[str]:
    """Return the matches for one kind of traffic. All peers share a match if the tool allows that."""
    dialect = 0 if rule.tool == "nft" else 2 if rule.family == "bridge" else 1
    templates: dict[tuple[str, str, int, int], set[str]] = {}
    for path in paths:
        name = ("port" if path.port else "protocol") if kind == "flow" else kind
        template = _MATCHES[name, path.source.version][dialect]
        if template.startswith("arp") and rule.family in {"ip", "inet"}:
            continue
        # A chain in the forward hook, or one that only a verdict map refers to, can see both directions.
        is_control = "{hosts}" not in template
        if path.receiver == host and (is_control or not hooks or hooks - _OUTBOUND_HOOKS):
            templates.setdefault((template, "s", path.protocol, path.port), set()).add(str(path.source))
        if path.sender == host and (is_control or not hooks or hooks - _INBOUND_HOOKS):
            templates.setdefault((template, "d", path.protocol, path.port), set()).add(str(path.destination))
    matches = []
    for (template, side, protocol, port), addresses in templates.items():
        listed = sorted(addresses)
        nft_set = f"{{ {', '.join(listed)} }}" if listed[1:] else listed[0]
        end = "src" if side == "s" else "dst"
        for hosts in ([nft_set], [",".join(listed)], listed)[dialect]:
            matches += template.format(side=side, end=end, hosts=hosts, protocol=protocol, port=port).split(
                "|"
            )
    return list(dict.fromkeys(filter(None, matches)))


def _xtables(rule: RuleLine) -> tuple[str, ...]:
    return (rule.tool,) if rule.table == "filter" else (rule.tool, "-t", rule.table)


def _insert(rule: RuleLine, matches: Iterable[str]) -> Change:
    commands, undo = [], []
    for match in matches:
        if rule.tool == "nft":
            words = [f"{match} accept"] if re.search("[{&]", match) else [*match.split(), "accept"]
            commands.append(command("nft", "--echo", "--handle", "insert", "rule", *rule.place, *words))
            undo.append(command("nft", "delete", "rule", *rule.place, "handle", HANDLE))
        else:
            commands.append(command(*_xtables(rule), "-I", rule.chain, *match.split(), "-j", "ACCEPT"))
            undo.append(command(*_xtables(rule), "-D", rule.chain, *match.split(), "-j", "ACCEPT"))
    return Change(commands=tuple(commands), undo=tuple(undo))


def _describe_insertion(culprit: Culprit, matches: Iterable[str], chain: Sequence[RuleLine]) -> Change:
    rule, document = culprit.rule, culprit.reset.edits[0].document
    added, first = [f"{match} accept" for match in matches], chain[0] if chain else rule
    return Change(
        edits=(Edit(document=document, line=first.line, text="\n".join((*added, first.text))),),
        instruction=f"add the equivalent of `{'; '.join(added)}` at the top of chain {rule.chain}",
    )


def _remove(culprit: Culprit, chain: Sequence[RuleLine]) -> Change:
    """Return the change that deletes a rule or opens a policy."""
    rule, reset = culprit.rule, culprit.reset
    is_nft, text = rule.tool == "nft", reset.edits[0].text
    if not rule.is_rule and not culprit.is_owned and all(map(_NAME.fullmatch, rule.place)):
        opened, closed = (
            command("nft", "chain", *rule.place, f"{{ policy {policy}; }}")
            if is_nft
            else command(*_xtables(rule), "-P", rule.chain, policy.upper())
            for policy in ("accept", "drop")
        )
        return Change(commands=(opened,), undo=(closed,))
    if is_nft or not rule.is_rule:
        # The listing has no handles, and those of the replica differ from those of the host.
        action = f"replace the rule with `{text}`" if text else "delete the rule"
        listing = command("nft", "--handle", "list", "chain", *rule.place)
        return replace(reset, instruction=f"{action} (`{listing}` shows its handle)")
    number, start = chain.index(rule) + 1, _xtables(rule)
    old, new = (_arguments(replace(rule, text=line)) for line in (rule.text, text))
    # The number of a rule can change, so it is used only if the exact text is unknown.
    commands = [command(*start, "-D", rule.chain, *(old if culprit.is_exact else [number]))]
    undo = [command(*start, "-I", rule.chain, number, *old)]
    if new:
        commands.append(command(*start, "-I", rule.chain, number, *new))
        undo.insert(0, command(*start, "-D", rule.chain, *new))
    return Change(commands=tuple(commands), undo=tuple(undo))


def _arguments(rule: RuleLine) -> list[str]:
    """Return the matches and the target of an iptables rule as command-line arguments."""
    return [word.strip('"') for word in re.findall(r'"[^"]*"|\S+', rule.bare)[2:]]


def _manager_note(rule: RuleLine, table: Sequence[RuleLine]) -> str:
    """Name the program that would overwrite a change to the rule's chain, or return an empty string."""
    # A policy belongs to the program whose chains the base chain calls.
    called = [target for other in table if other.chain == rule.chain for target in jump_targets(other)]
    names = " ".join((rule.table, rule.chain, *(jump_targets(rule) if rule.is_rule else called)))
    for pattern, (manager, place) in _MANAGERS.items():
        if re.search(pattern, names):
            return f"{manager} manages these rules, so make the change permanent {place}"
    return ""
