"""Find the packets that one version of a ruleset passes and another version drops or modifies.

Each hook is compared separately, for all packets at once. A match that cannot be evaluated has an unknown
result, which is the same in both versions if the match is the same.
"""

from __future__ import annotations

import sys
from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from .conditions import Field
from .ordinary import Traffic
from .packet_sets import ALL_PACKETS, NO_PACKETS, Packets, PacketSets, TooComplexError
from .rules import IP_FAMILIES, Chain, FirewallRule, RuleAction, Tables, UnmodelledEffect, modified_fields
from .set_matching import History, Matcher
from .set_walk import Segment, SetWalk, Step, changed_packets, select_rules, side_effect

_NOT_IP = 0
"""The IP version of the other frames that link-layer tables filter."""
_LINK_LAYER = frozenset({"bridge", "netdev", "arp"})
_NAT_PRIORITIES = {"prerouting": -100, "output": -100, "input": 100, "postrouting": 100}
_ABSENT_INTERFACES = dict.fromkeys(("prerouting", "input", "ingress"), Field.OUT_INTERFACE)
_ABSENT_INTERFACES["output"] = Field.IN_INTERFACE
_MAX_DEPTH = 50_000
"""The recursion limit during a comparison. A set has one level for each unknown match."""
_MAX_NESTING = 200
_MAX_EXAMPLES = 20
_FIRST_PORTS = 1023
_MANY_RULES = 1000


@dataclass(frozen=True, slots=True, kw_only=True)
class DroppedTraffic:
    """Packets that only the new ruleset drops or, if ``is_modified`` is true, that it modifies differently.

    ``example`` is empty if the result depends on unknown matches. ``is_ordinary`` is true if the example is
    a packet of a working connection. ``was_permitted`` is true if it also had an accept rule that was removed
    or no longer passes anything. ``exemption`` is an exemption that applies, if all packets are exempt.
    """

    example: str = ""
    is_ordinary: bool = False
    was_permitted: bool = False
    is_modified: bool = False
    is_unusual: bool = False
    """Whether working connections are affected only if they have unknown sources or asymmetric paths."""
    exemption: FirewallRule | None = None

    @property
    def severity(self) -> tuple[bool, ...]:
        """A key that sorts the least important traffic first."""
        return self.exemption is None, self.was_permitted, self.is_ordinary, bool(self.example)

    @property
    def reason(self) -> str:
        """A description of the traffic for a report."""
        if self.example:
            return f"the firewall drops more traffic, such as {self.example}"
        if self.is_unusual:
            return "the firewall drops more traffic, but only of unknown hosts or on asymmetric paths"
        if self.is_modified:
            return "other packets are marked, recorded or translated, and the effect is not evaluated"
        return (
            "the firewall may drop more traffic, depending on a match, a chain or a policy that is not known"
        )


@dataclass(slots=True, kw_only=True)
class TableDifference:
    """The newly dropped or modified traffic that the changed lines of a ruleset match, by line number.

    ``unexplained`` holds the lines of the new ruleset that match such traffic which no removed or added line
    matches, as after a reordering. Line 0 is present if there is any such traffic. ``is_exact`` is false if
    other packets are marked, recorded or translated.
    """

    removed: dict[int, DroppedTraffic] = field(default_factory=dict)
    added: dict[int, DroppedTraffic] = field(default_factory=dict)
    unexplained: dict[int, DroppedTraffic] = field(default_factory=dict)
    is_exact: bool = True


class _Base(NamedTuple):
    """A chain at which packets enter a table, and all chains of that table."""

    table: tuple[str, str]
    chain: Chain
    chains: dict[str, Chain]

    @property
    def key(self) -> Hashable:
        return self.table, self.chain.name


class _MinorTraffic(NamedTuple):
    """The less important traffic of one IP version at one hook, as ``compare_tables`` describes it."""

    exemptions: Sequence[FirewallRule]
    unused: FirewallRule | None
    unusual: FirewallRule | None


def compare_tables(
    old: Tables,
    new: Tables,
    *,
    removed: Collection[int],
    added: Collection[int],
    exemptions: Sequence[FirewallRule] = (),
    unused_input: Mapping[int, FirewallRule] | None = None,
    unusual: Mapping[int, FirewallRule] | None = None,
) -> TableDifference:
    """Compare two versions of a ruleset, given the numbers of the changed lines.

    The conditions of each of the ``exemptions`` describe traffic that may be dropped, unless it loses its
    accept rule. ``unused_input`` holds an exemption for each IP version that applies only to the input hook,
    but even to traffic that loses its accept rule. ``unusual`` matches the packets of each IP version that
    may not occur at the input hook, so that their loss is not certain. Raises TooComplexError.
    """
    result = TableDifference()
    rules = [rule for tables in (old, new) for _, chain, _ in _chains(tables) for rule in chain.rules]
    with _deep_recursion():
        for version in (4, 6, _NOT_IP):
            entries = _entry_points(old, new, version)
            matcher = Matcher(PacketSets(version), rules if entries else ())
            for (hook, *_), (before, after) in entries.items():
                fixed: dict[Field, str | None] = {Field.PROTOCOL: None} if version == _NOT_IP else {}
                matcher.fix_fields(
                    fixed | ({_ABSENT_INTERFACES[hook]: ""} if hook in _ABSENT_INTERFACES else {})
                )
                scope = _scope(matcher, before, after)
                unused = unused_input.get(version) if unused_input and hook == "input" else None
                doubtful = unusual.get(version) if unusual and hook == "input" else None
                minor = _MinorTraffic(exemptions, unused, doubtful)
                comparison = _Comparison(matcher, hook, before, after, scope, minor)
                if comparison.may_be_exempt:
                    # Only a comparison of all packets shows whether an accept rule is completely shadowed.
                    comparison = _Comparison(matcher, hook, before, after, ALL_PACKETS, minor)
                comparison.report(result, removed, added)
    return result


@contextmanager
def _deep_recursion() -> Iterator[None]:
    limit = sys.getrecursionlimit()
    sys.setrecursionlimit(max(limit, _MAX_DEPTH))
    try:
        yield
    except RecursionError:
        raise TooComplexError(f"more than {_MAX_DEPTH:,} levels of recursion") from None
    finally:
        sys.setrecursionlimit(limit)


def _chains(tables: Tables) -> Iterator[_Base]:
    for table, chains in tables.items():
        for chain in chains.values():
            yield _Base(table, chain, chains)


def _entry_points(
    old: Tables, new: Tables, version: int
) -> dict[tuple[str, ...], tuple[list[_Base], list[_Base]]]:
    """Group the old and the new base chains that the same packets traverse in turn. Keys start with the hook.

    A chain without a hook that no rule calls forms a group too, because other files or programs may call it.
    """
    families = IP_FAMILIES.get(version, frozenset()) | _LINK_LAYER
    sides = [[base for base in _chains(tables) if base.table[0] in families] for tables in (old, new)]
    bases = [base for side in sides for base in side]
    translated = {base.chain.hook for base in bases if base.chain.translates and base.chain.rules}
    used = {(base.table, rule.target) for base in bases for rule in base.chain.rules}
    used.update((base.table, base.chain.name) for base in bases if base.chain.hook)
    complete = {base.table for base in bases if base.chain.hook}
    common = {base.key for base in sides[0]} & {base.key for base in sides[1]}
    entries: dict[tuple[str, ...], tuple[list[_Base], list[_Base]]] = defaultdict(lambda: ([], []))
    for index, side in enumerate(sides):
        for base in sorted(side, key=lambda base: (base.chain.priority, -base.chain.born)):
            table, chain, _ = base
            if chain.hook and not chain.is_dormant:
                # Chains before and after a translation see different packets.
                is_late = chain.hook in translated and chain.priority > _NAT_PRIORITIES[chain.hook]
                phase = "nat" if chain.translates else "late" if is_late else "early"
                for device in chain.devices or ("",):
                    entries[chain.hook, table[0] if table[0] in _LINK_LAYER else "", device, phase][
                        index
                    ].append(base)
            elif base.key not in used and (base.key in common or table not in complete):
                entries["", *table, chain.name][index].append(base)
    return entries


def _reachable(bases: Sequence[_Base]) -> dict[Hashable, Sequence[FirewallRule]]:
    """Return the rules of the chains that packets can reach. Raises TooComplexError."""
    found: dict[Hashable, Sequence[FirewallRule]] = {}
    level = list(bases)
    for _ in range(_MAX_NESTING):
        waiting = {base.key: base for base in level if base.key not in found}
        found |= {key: base.chain.rules for key, base in waiting.items()}
        level = [
            base._replace(chain=base.chains[rule.target])
            for base in waiting.values()
            for rule in base.chain.rules
            if rule.target
        ]
        if not level:
            return found
    raise TooComplexError(f"more than {_MAX_NESTING} levels of jumps")


def _scope(matcher: Matcher, old: Sequence[_Base], new: Sequence[_Base]) -> Packets:
    """Return a set that contains every packet that the two versions may treat differently."""
    before, after = _reachable(old), _reachable(new)
    settings = [
        [(base.key, base.chain.priority, base.chain.accepts, not base.chain.policy_text) for base in bases]
        for bases in (old, new)
    ]
    if settings[0] != settings[1]:
        return ALL_PACKETS
    rules = (rule for chain in (*before.values(), *after.values()) for rule in chain)
    modified = frozenset[Field]().union(*map(modified_fields, rules))
    if any(base.chain.precedes_conntrack for base in old):
        modified |= {Field.STATE}
    # The jump to a chain that only one version reaches has changed, so the chain's own rules do not matter.
    common = (key for key in before if key in after)
    return matcher.sets.union(
        *(changed_packets(matcher, before[key], after[key], modified) for key in common)
    )


def _records_only_bans(bases: Sequence[_Base]) -> bool:
    """Return whether recording fewer packets can only accept more, as with a list of port scanners."""
    rules = [rule for base in bases for chain in base.chains.values() for rule in chain.rules]
    for rule in rules:
        tests = [match for match in rule.unknown_matches if match.name == "-m recent" and not match.assumed]
        if tests and (
            rule.action is not RuleAction.DROP or any(test.negated or "!" in test.tokens for test in tests)
        ):
            return False
    return bool(rules) and all(rule.effect is not UnmodelledEffect.RECORDS for rule in rules)


class _Traversal:
    """The result of sending packets through one version of a hook's base chains.

    The chains in ``unstated`` have no stated policy, and therefore keep the policy that they had.
    """

    def __init__(
        self, matcher: Matcher, bases: Sequence[_Base], scope: Packets, unstated: Collection[Hashable]
    ) -> None:
        self._sets, self._walk = matcher.sets, SetWalk(matcher, scope)
        self._segments: list[Segment] = []
        self.rules = [rule for rules in _reachable(bases).values() for rule in rules]
        for base in bases if scope else ():
            default = None
            if base.key in unstated and base.chain.hook:
                default, matcher.assumed["policy", base.key] = matcher.sets.where(("policy", base.key)), True
            elif not base.chain.hook:
                default = matcher.sets.where("caller")
            self._segments.append(self._walk.pass_base(base.chain, base.chains, default))
        self.passed = self._sets.intersection(scope, *(segment.accepted for segment in self._segments))

    def steps(self, packets: Packets, is_wanted: Callable[[FirewallRule], bool]) -> Iterator[Step]:
        """Yield the wanted rules that act on some of the packets."""
        for segment in self._segments if packets else ():
            yield from self._walk.trace(select_rules(segment, is_wanted), packets)
            packets = self._sets.intersection(packets, segment.accepted)

    def by_line(self, packets: Packets, lines: Collection[int] | None = None) -> dict[int, Packets]:
        """Return the parts of the packets that each of the lines (default: all lines) acts on."""
        found = defaultdict(list)
        for step in self.steps(packets, lambda rule: lines is None or rule.line in lines):
            found[step.rule.line].append(step.packets)
        return {line: self._sets.union(*parts) for line, parts in found.items()}

    def side_effects(self, scope: Packets) -> dict[tuple[bool, History, Hashable], Packets]:
        """Return the packets of each side effect. The first part of a key is true if it records packets."""
        found = defaultdict(list)
        for rule, packets, history in self.steps(scope, lambda rule: side_effect(rule) is not None):
            if rule.effect is not UnmodelledEffect.DECIDES:
                records = rule.effect is UnmodelledEffect.RECORDS or not (
                    rule.unknown_action or modified_fields(rule)
                )
                found[records, history, side_effect(rule)].append(packets)
        return {key: self._sets.union(*parts) for key, parts in found.items()}


class _Comparison:
    """The packets in ``scope`` that the two versions of one hook treat differently."""

    def __init__(
        self,
        matcher: Matcher,
        hook: str,
        old: Sequence[_Base],
        new: Sequence[_Base],
        scope: Packets,
        minor: _MinorTraffic,
    ) -> None:
        exemptions, unused, unusual = minor
        self._matcher, self._sets, self._scope, self._hook = matcher, matcher.sets, scope, hook
        self._exemptions = exemptions if unused is None else (*exemptions, unused)
        self._unused = NO_PACKETS if unused is None else matcher.matching(unused, History())
        self._unusual = NO_PACKETS if unusual is None else matcher.matching(unusual, History())
        self._traffic = Traffic(matcher, hook)
        sets = matcher.sets
        unstated = {base.key for base in old if not base.chain.policy_text}
        self._old = _Traversal(matcher, old, scope, unstated)
        self._new = _Traversal(
            matcher, new, scope, unstated - {base.key for base in new if base.chain.policy_text}
        )
        passed = [side.passed for side in (self._old, self._new)]
        if not hook and not (old and new):  # a missing chain leaves the verdict to its caller
            passed[bool(old)] = sets.intersection(scope, sets.where("caller"))
        self._dropped = self._if_possible(sets.difference(*passed))
        before, after = self._old.side_effects(scope), self._new.side_effects(scope)
        only_bans = any(key[0] for key in before) and _records_only_bans(new)
        differing: dict[bool, list[Packets]] = {False: [], True: []}
        for key in before | after:
            was, now = before.get(key, NO_PACKETS), after.get(key, NO_PACKETS)
            differing[key[0]].append(sets.difference(now, was))
            if not (key[0] and only_bans):
                differing[key[0]].append(sets.difference(was, now))
        self._recorded = self._if_possible(sets.union(*differing[True]))
        self._modified = self._if_possible(sets.intersection(sets.union(*differing[False]), *passed))

    def _if_possible(self, packets: Packets) -> Packets:
        """Return the packets, or the empty set if none of them can exist."""
        return packets if packets and self._sets.intersection(packets, self._traffic.possible) else NO_PACKETS

    @cached_property
    def _exempt(self) -> dict[FirewallRule, Packets]:
        return {rule: self._matcher.matching(rule, History()) for rule in self._exemptions}

    @property
    def may_be_exempt(self) -> bool:
        """Whether some newly dropped packets are exempt, unless a wider comparison shows otherwise."""
        if not self._dropped or not self._exemptions or self._scope == ALL_PACKETS:
            return False
        return bool(self._sets.intersection(self._sets.union(*self._exempt.values()), self._dropped))

    @cached_property
    def _withdrawn(self) -> Packets:
        """The dropped packets whose rule was removed or changed, or no longer passes any ordinary packet."""
        sets, kept = self._sets, {rule.behaviour for rule in self._new.rules}
        rules = set(map(id, self._old.rules))  # this excludes the policies
        found, shadowed = [], {}
        for rule, packets, _ in self._old.steps(
            self._dropped, lambda rule: rule.action is not RuleAction.DROP
        ):
            if id(rule) in rules and rule.behaviour not in kept:
                found.append(packets)
            elif rule.action is RuleAction.ACCEPT and rule.conditions:
                shadowed[id(rule)] = rule
        related = sets.union(*(self._matcher.superset(rule, frozenset()) for rule in shadowed.values()))
        related = sets.intersection(self._scope, related)
        for _, packets, _ in self._old.steps(related, lambda rule: id(rule) in shadowed):
            if not sets.intersection(packets, self._new.passed, self._traffic.ordinary):
                found.append(packets)
        return sets.intersection(sets.union(*found), sets.difference(self._dropped, self._unused))

    def report(self, result: TableDifference, removed: Collection[int], added: Collection[int]) -> None:
        """Attribute the differing packets to the lines that act on them."""
        sets = self._sets
        result.is_exact &= not (self._modified or self._recorded)
        differing = sets.union(self._dropped, self._modified, self._recorded)
        if not differing:
            return
        explained: list[Packets] = []
        for found, side, lines in ((result.removed, self._old, removed), (result.added, self._new, added)):
            changed = side.by_line(differing, lines) if lines else {}
            explained += changed.values()
            self._record(found, changed)
        if unexplained := self._if_possible(sets.difference(differing, sets.union(*explained))):
            self._record(result.unexplained, self._new.by_line(unexplained))
            self._record(result.unexplained, {0: unexplained})

    def _record(self, found: dict[int, DroppedTraffic], lines: dict[int, Packets]) -> None:
        """Classify the packets of each line. Many lines share one result, which is the most severe."""
        for group in [list(lines)] if len(lines) > _MAX_EXAMPLES else [[line] for line in lines]:
            if packets := self._if_possible(self._sets.union(*map(lines.__getitem__, group))):
                traffic = self._classify(packets)
                for line in group:
                    if line not in found or traffic.severity > found[line].severity:
                        found[line] = traffic

    def _classify(self, packets: Packets) -> DroppedTraffic:
        sets = self._sets
        withdrawn = sets.difference(self._withdrawn, self._traffic.unicast_igmp)
        is_protected = sets.intersection(packets, withdrawn) or sets.intersection(packets, self._recorded)
        exempt = {rule: some for rule, some in self._exempt.items() if sets.intersection(packets, some)}
        remaining = self._if_possible(sets.difference(packets, sets.union(*exempt.values())))
        if not remaining and not is_protected:
            return DroppedTraffic(exemption=next(iter(exempt)))
        dropped = sets.intersection(packets if is_protected else remaining, self._dropped)
        # A few ports usually contain an example, and are much faster to search than all ports.
        for part in (sets.where(Field.DESTINATION_PORT, [(0, _FIRST_PORTS)]), ALL_PACKETS):
            certain = self._if_possible(sets.certain(sets.intersection(dropped, part), self._matcher.assumed))
            ordinary = certain and sets.intersection(certain, self._traffic.ordinary, self._traffic.possible)
            if sets.difference(ordinary, self._unusual) and len(self._old.rules) > _MANY_RULES:
                break
        if not certain or not self._hook:  # nothing shows that any packet reaches a chain without a caller
            return DroppedTraffic(is_modified=not dropped)
        if ordinary and not sets.difference(ordinary, self._unusual):
            return DroppedTraffic(is_unusual=True)
        if ordinary:
            ordinary, certain = (sets.difference(each, self._unusual) for each in (ordinary, certain))
        was_permitted = bool(sets.intersection(ordinary, self._withdrawn))
        example = self._traffic.describe(
            sets.intersection(certain, self._withdrawn) if was_permitted else certain
        )
        return DroppedTraffic(example=example, is_ordinary=bool(ordinary), was_permitted=was_permitted)
