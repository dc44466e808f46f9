"""Finds the firewall rules and policies that could stop packets, and the edits that disable them."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from operator import itemgetter

from _mcast.net.protocols.firewall.rules import RuleAction
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.outputs.firewall.iptables_listing import without_padding
from _mcast_site.model.firewall import RuleLine, disable_rule, parse_rule_lines
from _mcast_site.model.lab_rules import OWNER_MARK
from .model import DeviceChange, HostState, LineEdit, RestoreStep, StateClass, Suspect
from .rule_repairs import BlockingRule, repair_rule
from .rule_sets import rule_tool, without_free_text

_RuleKey = tuple[tuple[str, str, str], str]
"""The chain and the text of a rule, which are equal on all hosts that have the rule."""

_HARMFUL = frozenset({RuleAction.DROP, RuleAction.NO_TRACKING, RuleAction.SET_MARK, RuleAction.UNKNOWN})
_PASSING = frozenset({RuleAction.ACCEPT, RuleAction.JUMP, RuleAction.GOTO})
"""The actions that accept packets, or pass them to a chain that may accept them."""
_OWNED_TABLE = re.compile(rf"(?m)^table (\S+) (\S+) \{{\s*{OWNER_MARK}")
"""Captures the family and the name of a table that only one program may change."""
_NFT_MANGLING = re.compile(
    r"(?<!\S)(?:(?:@\S+|tcp option \S+ \S+|\S+ [^@\s]+) set |notrack |(?:add|update) @)"
    r".*?(?=\b(?:accept|jump \S+|goto \S+)$)"
)
"""Matches the statements that change a packet or a set before a rule accepts the packet or jumps."""
_LIMIT = re.compile(
    r"\blimit rate (?:over )?\d+(?: \w+)?/\w+(?: burst \d+ \w+)? |\b(?:limit|quota) name \S+ "
    r"|\bquota (?:over )?\d+ \w+(?: used \d+ \w+)? |\bct count (?:over )?\d+ |(?<!\S)meter \S+ [^{]*\{.*\} "
    r"|-m (?:limit|hashlimit|quota|connlimit|statistic) .*?(?=-[mjg] )|--limit \S+ --limit-burst \d+ "
)


def rule_suspects(host: HostState, peers: Sequence[HostState], members: Sequence[Member]) -> list[Suspect]:
    """Return the suspect rules and policies of a host, the most likely first."""
    peer_rules: set[_RuleKey] = set()
    for peer in peers:
        for _, rules in _rule_sets(peer):
            peer_rules.update((rule.place, rule.bare) for rule in rules)
    ranked = []
    for rule, suspect in _find_suspects(host, peer_rules, members):
        rank = _rank(rule, is_shared=(rule.place, rule.bare) in peer_rules)
        ranked.append((rank, suspect))
    ranked.sort(key=itemgetter(0))
    return [suspect for _, suspect in ranked]


def _find_suspects(
    host: HostState, peer_rules: set[_RuleKey], members: Sequence[Member]
) -> Iterator[tuple[RuleLine, Suspect]]:
    """Yield each rule or policy that could stop packets with its suspect, in the order of the listings."""
    for step, rules in _rule_sets(host):
        recorded_lines = _recorded_lines(members, step.file)
        owned_tables = _OWNED_TABLE.findall(host.documents[step.document])
        for rule, harmless_text in _harmful_rules(rules, peer_rules):
            edit = LineEdit(document=step.document, line=rule.line, text=harmless_text)
            recorded_line = recorded_lines[rule.line - 1] if rule.line <= len(recorded_lines) else ""
            culprit = BlockingRule(
                host=host.name,
                rule=rule,
                listing=rules,
                reset=DeviceChange(edits=(edit,)),
                is_owned=(rule.family, rule.table) in owned_tables,
                is_exact=without_padding(recorded_line).rstrip() == rule.text,
            )
            yield rule, _suspect(culprit, step.file, recorded_line)


def _recorded_lines(members: Sequence[Member], file: str) -> list[str]:
    for member in members:
        if member.name == file:
            return list(member.lines())
    return []


def _harmful_rules(rules: Sequence[RuleLine], peer_rules: set[_RuleKey]) -> Iterator[tuple[RuleLine, str]]:
    """Yield the rules of a listing that could stop packets, each with its text without that effect."""
    chains = {rule.place for rule in rules}
    peer_chains = {chain for chain, _ in peer_rules}
    last_accepts = _last_accepting_lines(rules)
    for rule in rules:
        is_shared = (rule.place, rule.bare) in peer_rules
        is_jump = bool(rule.targets & chains)

        # A return or goto is harmful if it skips a later accept rule. If the peers have it too, it is part of
        # the firewall's design, and the drop that follows it is the suspect.
        precedes_accept = rule.line < last_accepts.get(rule.place, 0)
        harmless_text = _reset(rule, is_jump=is_jump, skips=precedes_accept and not is_shared)
        has_harmful_effect = harmless_text != rule.text

        # If the peers have the target chain too, then the jump is the difference, and not the chain.
        jumps_to_peer_chain = bool(rule.targets & peer_chains)
        if has_harmful_effect:
            yield rule, harmless_text
        elif jumps_to_peer_chain and not is_shared:
            yield rule, disable_rule(rule.text)


def _last_accepting_lines(rules: Sequence[RuleLine]) -> dict[tuple[str, ...], int]:
    """Return the number of the last line in each chain that may accept packets."""
    lines: dict[tuple[str, ...], int] = {}
    for rule in rules:
        if rule.actions & _PASSING:
            lines[rule.place] = rule.line
    return lines


def _rank(rule: RuleLine, *, is_shared: bool) -> tuple[bool, ...]:
    """Return a sort key that puts the most likely cause first.

    A rule that has matched no packet is the least likely, and then one that a peer has too. Among equals, a
    rule that has counted packets precedes one without a counter, and a rule precedes a policy.
    """
    has_never_matched = rule.packets == 0
    lacks_counted_packets = not rule.packets
    is_policy = not rule.is_rule
    return has_never_matched, is_shared, lacks_counted_packets, is_policy


def _suspect(culprit: BlockingRule, file: str, recorded_line: str) -> Suspect:
    """Return the suspect for a rule or policy. A rule is quoted from the input, without its free text."""
    rule = culprit.rule
    quote = rule.text
    if rule.is_rule and recorded_line:
        quote = without_free_text(recorded_line).strip()
    return Suspect(
        host=culprit.host,
        state_class=StateClass.FIREWALL,
        text=_describe(rule),
        quote=quote,
        file=file,
        line=rule.line,
        reset=culprit.reset,
        rule=" ".join((*rule.place, rule.bare)),
        repairs=partial(repair_rule, culprit),
    )


def _rule_sets(host: HostState) -> Iterator[tuple[RestoreStep, list[RuleLine]]]:
    """Yield each step of a host that loads firewall rules, together with the parsed rules."""
    for step in host.steps:
        if not step.document:
            continue
        tool = rule_tool(step)
        if tool != "ipset":
            lines = host.documents[step.document].split("\n")
            yield step, parse_rule_lines(tool, lines)


def _reset(rule: RuleLine, *, is_jump: bool, skips: bool) -> str:
    """Return the line without its harmful effect, or unchanged if it has none.

    ``skips`` is true if a later rule of the chain may accept packets. A rule that accepts packets keeps doing
    so, because the reset would otherwise expose them to the policy.
    """
    if not rule.is_rule:
        return _with_accept_policy(rule.text)
    text = _without_harmful_parts(rule, skips=skips)

    # Disable the rule if it is still harmful. An iptables target that is not a chain has an unknown effect.
    edited = rule if text == rule.text else replace(rule, text=text)
    is_extension = rule.tool != "nft" and rule.targets and not is_jump
    returns_early = skips and RuleAction.RETURN in edited.actions
    has_harmful_action = not edited.actions.isdisjoint(_HARMFUL)
    if is_extension or has_harmful_action or returns_early:
        return disable_rule(text)
    lets_packets_pass = RuleAction.RETURN in edited.actions or not edited.actions.isdisjoint(_PASSING)
    if lets_packets_pass:  # The packets above a limit fall through to later rules.
        return _LIMIT.sub("", text)
    return text


def _with_accept_policy(text: str) -> str:
    """Open the policy in the declaration of a chain, in the syntax of iptables-save or of nft."""
    text = re.sub(r"(?<= )DROP(?= \[|$)", "ACCEPT", text)
    return text.replace("policy drop", "policy accept")


def _without_harmful_parts(rule: RuleLine, *, skips: bool) -> str:
    """Return the text of a rule without those harmful parts that can be removed separately.

    With ``skips``, a goto becomes a jump, so that the later rules of the chain see the packet.
    """
    if rule.tool != "nft":
        return rule.text.replace(" -g ", " -j ") if skips else rule.text
    text = re.sub(r" : drop\b", " : continue", rule.text)  # an element of a verdict map
    if skips:
        text = re.sub(r" : return\b", " : continue", text)
        text = re.sub(r"(?<!\S)goto ", "jump ", text)
    may_change_packets = any(part.unknown_action or part.action in _HARMFUL for part in rule.parsed)
    if may_change_packets:
        text = _NFT_MANGLING.sub("", text)
    return text


def _describe(rule: RuleLine) -> str:
    """Return the noun phrase that names a rule or policy."""
    if rule.tool == "nft":
        place = f"chain {rule.chain} of the nftables table {rule.family} {rule.table}"
    else:
        place = f"chain {rule.chain} of the {rule.tool} table {rule.table}"
    if rule.is_rule:
        rule_text = rule.bare.removeprefix(f"-A {rule.chain} ")
        return f"the rule `{rule_text}` in {place}"
    return f"the drop policy of {place}"
