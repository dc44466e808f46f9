"""Decide whether a replica that loses no traffic proves that a host's firewall rules are harmless.

It does if each rule treats the replica's packets like the real ones. Rules that cannot match the cluster's
traffic, and tables that neither drop nor change it, are ignored.

A rule that depends on rates, chance or other programs is harmless if the traffic survives its worst case: a
drop of every packet that the rule may match.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.net.protocols.firewall.conditions import Field, MatchKind, UnknownMatch, simple_conditions
from _mcast.net.protocols.firewall.packet import ICMPV6, IGMP
from _mcast.net.protocols.firewall.rules import FirewallRule, RuleAction, UnmodelledEffect
from ..model.firewall import RuleLine, tested_ranges
from ..model.openings import MEMBERSHIP
from .kernel_state.model import HostState, LineEdit
from .omissions import HostTraffic
from .site_replica import SiteReplica

_LINK_LAYER = frozenset({"arp", "bridge", "netdev"})
_CONSTANT_SELECTORS = (
    "arp",
    "ether",
    "vlan",
    "tcp",
    "meta protocol",
    "ip dscp",
    "ip6 dscp",
    "meta ibr",
    "meta obr",
    "fib",
    "set",
    "meta skuid",
    "meta skgid",
    "-m owner",
    "-m mac",
    "-m dscp",
    "-m tos",
    "-m rpfilter",
    "-m rt",
    "-m policy",
)
"""The selectors that are not modelled, but that have the same result for an idle and a busy cluster."""
_HARMFUL = frozenset({RuleAction.DROP, RuleAction.UNKNOWN, RuleAction.SET_MARK, RuleAction.NO_TRACKING})
_PASSIVE = frozenset({RuleAction.NOTHING, RuleAction.RETURN})
_MEMBERSHIP_VALUES = {Field.PROTOCOL: (IGMP,), Field.MESSAGE_TYPE: MEMBERSHIP[6].message_types}
_FIRST_EPHEMERAL_PORT = 32768
_MAX_PACKET_BYTES = 65535
_MAX_WORDS = 60
"""The number of words of a rule in which to look for matches. The search takes quadratic time."""


def find_untestable_rule(replica: SiteReplica, name: str) -> str:
    """Return the location of a host's first rule that the replica cannot test, or an empty string."""
    host = replica.hosts[name]
    # A link-layer rule can affect only the backup member of a bond, or the address of a real gateway.
    has_bond = any(interface.kind == "bond" for interface in host.interfaces)
    has_other_frames = has_bond or replica.network.router is not None
    uses_multicast = replica.application.uses_multicast
    size_limits: set[int] = set()  # The limits of all rules so far.
    for file, line in _relevant_rules(replica, host):
        if _is_unreached_rate_limit(line):
            continue
        for rule in line.parsed:
            if rule.action is RuleAction.NOTHING:
                continue
            # The replica sends the smallest and the largest packets, so it covers both sides of one limit.
            if line.family != "arp":  # ARP packets have a fixed size.
                size_limits.update(_size_limits(rule))
            is_testable = _is_testable(
                rule, line.family, has_other_frames=has_other_frames, uses_multicast=uses_multicast
            )
            if len(size_limits) > 1 or not is_testable:
                return f"{file}:{line.line}"
    return ""


def _is_testable(rule: FirewallRule, family: str, *, has_other_frames: bool, uses_multicast: bool) -> bool:
    """Return whether a rule treats the replica's packets like the real ones, apart from their sizes."""
    if not _is_repeatable(rule):
        return False
    is_link_layer = family in _LINK_LAYER
    if is_link_layer and (has_other_frames or _tests_membership(rule)):
        return False
    # The diagnosis rules evaluate the queries in the IP tables, except for unknown actions.
    is_unevaluated = is_link_layer or rule.action is RuleAction.UNKNOWN
    if uses_multicast and is_unevaluated:
        return not _may_depend_on_querier(rule)
    return True


def assume_worst_cases(replica: SiteReplica) -> tuple[str, ...]:
    """Replace each rule in the replica that is not repeatable with its worst case. Return the locations."""
    locations = []
    for name, recorded in list(replica.hosts.items()):
        edited = recorded
        for file, document, worst in _list_worst_cases(replica, recorded):
            edited = _with_worst_case(edited, worst, file=file, document=document)
            locations.append(f"{file}:{worst.line}")
        replica.hosts[name] = edited
    return tuple(locations)


def _with_worst_case(host: HostState, worst: RuleLine, *, file: str, document: str) -> HostState:
    """Return a host on which a rule is replaced, both in the listing of a file and in its document."""
    listing = [worst if line.line == worst.line else line for line in host.listings[file]]
    # The worst case also covers the state of the rule that was not restored, such as a quota.
    assumptions = [entry for entry in host.assumptions if (entry.file, entry.line) != (file, worst.line)]
    edited = host.edited([LineEdit(document=document, line=worst.line, text=worst.text)])
    return replace(edited, listings={**host.listings, file: listing}, assumptions=tuple(assumptions))


def _list_worst_cases(replica: SiteReplica, host: HostState) -> Iterator[tuple[str, str, RuleLine]]:
    """Yield the file, the document and the worst case of each restored rule that is not repeatable."""
    uses_multicast = replica.application.uses_multicast
    documents = {step.file: step.document for step in host.steps if step.document}
    for file, line in _relevant_rules(replica, host):
        if not _needs_worst_case(line) or file not in documents:
            continue
        document = documents[file]
        if not _is_restored_unchanged(line, host.documents[document]):
            continue
        if line.tool.startswith("ebtables"):  # The parser reads only a part of an ebtables rule.
            continue
        worst = worst_case(line)
        if uses_multicast and _may_depend_on_querier(worst.parsed[0]):
            continue
        yield file, document, worst


def _needs_worst_case(line: RuleLine) -> bool:
    """Return whether a part of a rule acts and is not repeatable. An unreached rate limit does not count."""
    acting_parts = [rule for rule in line.parsed if rule.action is not RuleAction.NOTHING]
    if all(_is_repeatable(rule) for rule in acting_parts):
        return False
    return not _is_unreached_rate_limit(line)


def _is_restored_unchanged(line: RuleLine, document: str) -> bool:
    """Return whether a document has the text of a listed rule at the rule's line number."""
    lines = document.split("\n")
    restored = lines[line.line - 1] if 0 < line.line <= len(lines) else ""
    return restored.strip() == line.text.strip()


def worst_case(line: RuleLine) -> RuleLine:
    """Return a repeatable rule that drops at least the packets that a rule may match.

    The result keeps each run of words that the parser reads as repeatable matches of the original rule.
    """
    words = line.bare.split()[:_MAX_WORDS]
    prefix_length = 0 if line.tool == "nft" else 2  # A rule of iptables starts with "-A CHAIN".
    kept = words[:prefix_length]
    remaining = words[prefix_length:]
    while remaining:
        matches = _longest_repeatable_run(line, kept, remaining)
        kept += matches
        consumed = len(matches) or 1  # A word that starts no such run is skipped.
        remaining = remaining[consumed:]
    return _as_drop_rule(line, kept)


def _longest_repeatable_run(line: RuleLine, kept: list[str], remaining: list[str]) -> list[str]:
    """Return as many of the first ``remaining`` words as can follow the ``kept`` words in a worst case."""
    for length in range(len(remaining), 0, -1):
        run = remaining[:length]
        if _is_wider_drop(_as_drop_rule(line, kept + run), line):
            return run
    return []


def _as_drop_rule(line: RuleLine, words: Sequence[str]) -> RuleLine:
    verdict = "drop" if line.tool == "nft" else "-j DROP"
    return replace(line, text=" ".join((*words, verdict)))


def _is_wider_drop(candidate: RuleLine, original: RuleLine) -> bool:
    """Return whether a line is a repeatable drop rule that has only matches of another rule."""
    # A line with several actions can change a packet between two matches.
    if len(candidate.parsed) != 1 or len(original.parsed) != 1:
        return False
    drop, rule = candidate.parsed[0], original.parsed[0]
    if drop.action is not RuleAction.DROP or drop.problem or not _is_repeatable(drop):
        return False
    original_matches = (*rule.conditions, *rule.unknown_matches)
    drop_matches = (*drop.conditions, *drop.unknown_matches)
    return all(match in original_matches for match in drop_matches)


def list_unreached_rate_limits(replica: SiteReplica) -> Iterator[str]:
    """Yield the locations of the rate limits that apply to the traffic, but have not been exceeded so far."""
    for host in replica.hosts.values():
        for file, line in _relevant_rules(replica, host):
            if _is_unreached_rate_limit(line):
                yield f"{file}:{line.line}"


def _is_unreached_rate_limit(line: RuleLine) -> bool:
    """Return whether a rule acts only above a rate, and its counter shows that the real load stays below."""
    if line.packets != 0:
        return False
    for rule in line.parsed:
        for match in rule.unknown_matches:
            # The assumed result of a rate match is that for a packet below the limit.
            matches_above_rate = match.kind is MatchKind.RATE and match.assumed is False
            if matches_above_rate:
                return True
    return False


def _relevant_rules(replica: SiteReplica, host: HostState) -> Iterator[tuple[str, RuleLine]]:
    """Yield the rules that the traffic may reach, in the tables that may drop or change it."""
    # The paths of a hypervisor's guests are not its own, so all of its rules count.
    traffic = None
    if host.name in replica.application.addresses:
        traffic = HostTraffic(host, replica.application)
    for file, listing in host.listings.items():
        tables: dict[tuple[str, str], list[RuleLine]] = {}
        for line in listing:
            is_reachable = traffic is None or line.family == "arp" or traffic.may_reach(line, file)
            if is_reachable:
                tables.setdefault((line.family, line.table), []).append(line)
        for table_lines in tables.values():
            may_do_harm = any(line.actions & _HARMFUL for line in table_lines)
            if may_do_harm:
                for line in _without_logging_chains(table_lines):
                    yield file, line


def _without_logging_chains(lines: Sequence[RuleLine]) -> Iterator[RuleLine]:
    """Omit the chains that only log, and the jumps to them. Front ends such as ufw limit their rate."""
    deciding_chains = set()
    for line in lines:
        is_passive = line.actions.issubset(_PASSIVE)
        if line.hook or not is_passive:
            deciding_chains.add(line.place)
    for line in lines:
        jumps_to_logging = line.actions == {RuleAction.JUMP} and deciding_chains.isdisjoint(line.targets)
        if line.place in deciding_chains and not jumps_to_logging:
            yield line


def _is_repeatable(rule: FirewallRule) -> bool:
    """Return whether a rule is independent of rates, contents, other programs and chance."""
    if rule.action is RuleAction.UNKNOWN:
        effect = rule.unknown_action.effect if rule.unknown_action else UnmodelledEffect.DECIDES
        if effect in {UnmodelledEffect.DECIDES, UnmodelledEffect.RECORDS}:
            return False
    if _tests_ephemeral_port(rule):  # The kernel chooses such a port at random.
        return False
    return all(_is_constant(match) for match in rule.unknown_matches)


def _tests_ephemeral_port(rule: FirewallRule) -> bool:
    """Return whether a rule compares the source port with a range that includes ephemeral ports."""
    ranges = tested_ranges(rule, Field.SOURCE_PORT, Field.SOURCE_PORT_BYTES)
    return any(last >= _FIRST_EPHEMERAL_PORT for _, last in ranges)


def _size_limits(rule: FirewallRule) -> Iterator[int]:
    """Yield the packet sizes at which the result of a rule changes."""
    for first, last in tested_ranges(rule, Field.LENGTH):
        if first > 0:
            yield first
        if last < _MAX_PACKET_BYTES:
            yield last + 1


def _is_constant(match: UnknownMatch) -> bool:
    """Return whether a match that is not modelled has the same result for an idle and a busy cluster."""
    if match.kind in {MatchKind.ADDRESS_SET, MatchKind.BRIDGE_PORT}:
        return True
    return match.kind is MatchKind.PACKET and match.name.startswith(_CONSTANT_SELECTORS)


def _tests_membership(rule: FirewallRule) -> bool:
    """Return whether a rule selects IGMP or MLD, on which neighbour discovery can depend too."""
    for field, values in _MEMBERSHIP_VALUES.items():
        # Only a range that starts or ends at such a value names it. A wide range merely includes it.
        if any(first in values or last in values for first, last in tested_ranges(rule, field)):
            return True
    return False


def _may_depend_on_querier(rule: FirewallRule) -> bool:
    """Return whether a rule may treat the real querier differently from the querier of a replica."""
    if not rule.can_match(Field.PROTOCOL, (IGMP, ICMPV6)):
        return False
    fields = {condition.field for condition in simple_conditions(rule.conditions)}
    tests_sender = Field.SOURCE in fields or Field.SOURCE_MAC in fields
    return tests_sender or bool(rule.unknown_matches)
