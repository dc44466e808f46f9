"""Find the packets that one version of a firewall table passes and another version drops.

All packets traverse both versions at once, as sets. A match that cannot be evaluated has an unknown result,
which is the same in both versions if the rule is the same.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from multicast_harness._internal.net.protocols.firewall.conditions import (
    AnyOf,
    Condition,
    Field,
    NameCondition,
    RangeCondition,
)
from multicast_harness._internal.net.protocols.firewall.outcomes import may_terminate
from multicast_harness._internal.net.protocols.firewall.packet import ICMP, ICMPV6, AddressType, State
from multicast_harness._internal.net.protocols.firewall.packet_sets import (
    ALL_PACKETS,
    FIELDS,
    NO_PACKETS,
    Packets,
    PacketSets,
    TooComplexError,
    describe_packet,
)
from multicast_harness._internal.net.protocols.firewall.rules import (
    LOCAL_HOOKS,
    Action,
    Chain,
    FirewallRule,
    Ruleset,
    Tables,
)

_HOOKS = (*LOCAL_HOOKS, "forward")
_MAX_VISITS = 50_000
"""The number of rules that one traversal may visit. Repeated jumps can take exponential time."""
_ALIASES = {Field.SOURCE_PORT_BYTES: Field.SOURCE_PORT, Field.DESTINATION_PORT_BYTES: Field.DESTINATION_PORT}
_MULTICAST = {4: (0xE0 << 24, (0xF0 << 24) - 1), 6: (0xFF << 120, 2**128 - 1)}
_ICMP = {4: ICMP, 6: ICMPV6}
_OTHER = "\0"
"""Stands for every name, or every ending of a name, that no rule mentions."""
_VERDICTS = frozenset({Action.ACCEPT, Action.DROP, Action.RETURN, Action.JUMP, Action.GOTO})
_SIDE_EFFECTS = frozenset({Action.SET_MARK, Action.NO_TRACKING, Action.UNKNOWN})


@dataclass(frozen=True, slots=True, kw_only=True)
class DroppedTraffic:
    """Packets that only the new table drops.

    ``example`` is empty if the result depends on unknown matches. ``was_permitted`` is true if the example
    had an accept rule that was removed or no longer passes anything. Such a rule shows that hosts may send
    these packets.
    """

    example: str
    was_permitted: bool


@dataclass(slots=True, kw_only=True)
class TableDifference:
    """The newly dropped traffic that the changed lines of a table match, by line number.

    ``unexplained`` holds the lines of the new table that match dropped traffic which no removed or added line
    matches, as after a reordering. Line 0 is present if there is any such traffic. ``is_exact`` is false if a
    change may be harmful although the table drops nothing more: other packets are marked or translated, or
    the table has a chain that only another file can use.
    """

    removed: dict[int, DroppedTraffic] = field(default_factory=dict)
    added: dict[int, DroppedTraffic] = field(default_factory=dict)
    unexplained: dict[int, DroppedTraffic] = field(default_factory=dict)
    is_exact: bool = True


def compare_tables(
    old: Tables, new: Tables, *, removed: Collection[int], added: Collection[int]
) -> TableDifference | None:
    """Compare two versions of a table, given the numbers of the changed lines.

    Return None if the table is too complex, or does not filter IP packets in the usual hooks.
    """
    chains = [chain for tables in (old, new) for table in tables.values() for chain in table.values()]
    families = {family for family, _ in (*old, *new)}
    if not families <= {"ip", "ip6", "inet"} or any(chain.hook not in {"", *_HOOKS} for chain in chains):
        return None
    rules = [rule for chain in chains for rule in chain.rules]
    result = TableDifference(is_exact=not any(map(_has_unused_rules, (*old.values(), *new.values()))))
    sets, rulesets = PacketSets(), (Ruleset(old), Ruleset(new))
    try:
        for version in (4, 6):
            matcher = _Matcher(sets, version, rules)
            for hook in _HOOKS:
                before, after = (_Traversal(matcher, ruleset, hook) for ruleset in rulesets)
                result.is_exact &= before.side_effects == after.side_effects
                _add_dropped_traffic(result, matcher, before, after, removed=removed, added=added)
    except (TooComplexError, RecursionError):
        return None
    return result


def has_side_effect(rule: FirewallRule) -> bool:
    """Return whether a rule may change packets, or the state on which other rules depend."""
    return rule.action in _SIDE_EFFECTS or any("recent" in word for word in rule.unsupported)


def _has_unused_rules(chains: dict[str, Chain]) -> bool:
    targets = {rule.target for chain in chains.values() for rule in chain.rules}
    return any(chain.rules and not chain.hook and name not in targets for name, chain in chains.items())


class _Matcher:
    """Converts the conditions of rules to sets of packets of one IP version."""

    def __init__(self, sets: PacketSets, version: int, rules: Collection[FirewallRule]) -> None:
        self.sets, self.version = sets, version
        interfaces = {
            name.replace("*", _OTHER)
            for rule in rules
            for condition in _simple_conditions(rule)
            if isinstance(condition, NameCondition)
            and condition.field in {Field.IN_INTERFACE, Field.OUT_INTERFACE}
            for name in condition.names
        }
        self._names = dict.fromkeys((Field.IN_INTERFACE, Field.OUT_INTERFACE), sorted({_OTHER, *interfaces}))
        self._names[Field.STATE] = [state.value for state in State]
        self._names[Field.DESTINATION_KIND] = [kind.value for kind in AddressType]
        self._valid = sets.valid(version)
        groups = sets.where(Field.DESTINATION, [_MULTICAST[version]])
        is_group = self._named(Field.DESTINATION_KIND, AddressType.MULTICAST.value)
        contradictory = sets.union(sets.difference(groups, is_group), sets.difference(is_group, groups))
        named = (sets.where(key, [(0, len(names) - 1)]) for key, names in self._names.items())
        self.possible = sets.difference(sets.intersection(self._valid, *named), contradictory)
        self.ordinary = self._named(Field.STATE, State.NEW.value, State.ESTABLISHED.value)
        """The packets of working connections."""

    def matching(self, rule: FirewallRule) -> Packets:
        """Return the packets that match a rule."""
        known = [self._condition(condition, rule) for condition in rule.conditions]
        return self.sets.intersection(*known, self.unknown(rule.text) if rule.unsupported else ALL_PACKETS)

    def unknown(self, name: str) -> Packets:
        """Return the packets for which the unknown match of this name is true."""
        return self.sets.where(name, [(1, 1)])

    def describe(self, packets: Packets) -> str:
        """Describe one packet of a set."""
        # Users recognise TCP, UDP and ICMP more easily than the lowest protocol number.
        common = (
            self.sets.where(Field.PROTOCOL, [(number, number)]) for number in (6, 17, _ICMP[self.version])
        )
        preferred = (self.sets.intersection(packets, protocol) for protocol in common)
        example = self.sets.example(packets, self._valid)
        if Field.PROTOCOL in example:
            example = self.sets.example(next(filter(None, preferred), packets), self._valid)
        for key in (Field.SOURCE, Field.DESTINATION):
            if example.get(key, (1,))[0] == 0:  # such a range holds the addresses that no rule names
                del example[key]
        text = describe_packet(example, self.version)
        for key, label in (
            (Field.IN_INTERFACE, "on"),
            (Field.OUT_INTERFACE, "via"),
            (Field.STATE, "in state"),
        ):
            name = self._names[key][example[key][0]]
            if name not in {_OTHER, State.NEW.value}:
                text += f" {label} {name.replace(_OTHER, '*')}"
        return text if self.version == 4 else f"{text} (IPv6)"

    def _named(self, key: Field, *names: str) -> Packets:
        return self.sets.where(key, [(self._names[key].index(name),) * 2 for name in names])

    def _condition(self, condition: Condition, rule: FirewallRule) -> Packets:
        sets = self.sets
        if isinstance(condition, AnyOf):
            options = ([self._condition(member, rule) for member in some] for some in condition.options)
            found = sets.union(*(sets.intersection(*members) for members in options))
        elif condition.field is Field.VERSION:
            return ALL_PACKETS if condition.holds(self.version) else NO_PACKETS
        elif condition.field in self._names:
            return self._named(condition.field, *filter(condition.holds, self._names[condition.field]))
        elif (key := _ALIASES.get(condition.field, condition.field)) in FIELDS and _is_range(condition):
            assert isinstance(condition, RangeCondition)
            found = sets.where(key, condition.ranges)
        else:
            # A mark may change between two rules, so the result belongs to this rule alone.
            return self.unknown(f"{condition} {rule.text if condition.field is Field.MARK else ''}")
        return sets.difference(ALL_PACKETS, found) if condition.negated else found


def _is_range(condition: RangeCondition | NameCondition) -> bool:
    return isinstance(condition, RangeCondition) and condition.bits == -1


def _simple_conditions(rule: FirewallRule) -> Iterator[RangeCondition | NameCondition]:
    for condition in rule.conditions:
        if isinstance(condition, AnyOf):
            yield from (member for some in condition.options for member in some)
        else:
            yield condition


class _Traversal:
    """The result of sending all packets through the chains of one hook.

    ``matched`` holds the packets that each line acts on, and ``permitted`` those of the accept rules that
    have conditions, all of which are known. ``side_effects`` holds the packets of each rule that has a side
    effect, by its text.
    """

    def __init__(self, matcher: _Matcher, ruleset: Ruleset, hook: str) -> None:
        self._matcher, self._sets, self._visits = matcher, matcher.sets, 0
        self.matched: dict[int, Packets] = defaultdict(lambda: NO_PACKETS)
        self.permitted: dict[int, Packets] = defaultdict(lambda: NO_PACKETS)
        self.side_effects: dict[str, Packets] = {}
        self.passed = matcher.possible
        for chain, chains in ruleset.base_chains(matcher.version, hook):
            self._accepted: list[Packets] = []
            undecided = self._walk(chain, chains, self.passed)
            self._record(self.matched, chain.policy_line, undecided)
            if chain.accepts:  # without a stated policy, the chain keeps the policy that it had
                policy = ALL_PACKETS if chain.policy_text else matcher.unknown(f"policy of {chain.name}")
                self._accepted.append(self._sets.intersection(undecided, policy))
            self.passed = self._sets.union(*self._accepted)

    def _record(self, lines: dict[int, Packets], line: int, packets: Packets) -> None:
        lines[line] = self._sets.union(lines[line], packets)

    def _walk(self, chain: Chain, chains: dict[str, Chain], packets: Packets) -> Packets:
        """Send packets through a chain, and return those that leave it without a verdict."""
        sets, returned = self._sets, []
        for rule in chain.rules:
            self._visits += 1
            if self._visits > _MAX_VISITS:
                raise TooComplexError
            matching = self._matcher.matching(rule)
            found = sets.intersection(packets, matching)
            if found and has_side_effect(rule):
                self.side_effects[rule.text] = sets.union(self.side_effects.get(rule.text, NO_PACKETS), found)
            if not found or not (rule.action in _VERDICTS or may_terminate(rule)):
                continue
            packets = sets.difference(packets, matching)
            self._record(self.matched, rule.line, found)
            if rule.action is Action.ACCEPT:
                self._accepted.append(found)
                if rule.conditions and not rule.unsupported:
                    self._record(self.permitted, rule.line, found)
            elif rule.action is Action.JUMP:
                packets = sets.union(packets, self._walk(chains[rule.target], chains, found))
            elif rule.action is Action.GOTO:
                returned.append(self._walk(chains[rule.target], chains, found))
            elif rule.action is Action.RETURN:
                returned.append(found)
            elif rule.action is not Action.DROP:
                self._accepted.append(sets.intersection(found, self._matcher.unknown(f"accepts {rule.text}")))
        return sets.union(packets, *returned)


def _add_dropped_traffic(
    result: TableDifference,
    matcher: _Matcher,
    old: _Traversal,
    new: _Traversal,
    *,
    removed: Collection[int],
    added: Collection[int],
) -> None:
    """Attribute the packets that pass only the old traversal to the lines that act on them."""
    sets = matcher.sets
    dropped = sets.difference(old.passed, new.passed)
    if dropped == NO_PACKETS:
        return
    withdrawn = [
        packets
        for line, packets in old.permitted.items()
        if line in removed or sets.intersection(packets, matcher.ordinary, new.passed) == NO_PACKETS
    ]
    never_passed = sets.certain(sets.difference(matcher.possible, new.passed))
    lost = sets.intersection(dropped, never_passed, matcher.ordinary, sets.union(*withdrawn))
    changed = [{line: side.matched[line] for line in lines} for side, lines in ((old, removed), (new, added))]
    unexplained = sets.difference(dropped, sets.union(*changed[0].values(), *changed[1].values()))
    for found, lines, scope in (
        (result.removed, changed[0], dropped),
        (result.added, changed[1], dropped),
        (result.unexplained, new.matched | {0: unexplained}, unexplained),
    ):
        for line, matched in lines.items():
            packets = sets.intersection(scope, matched)
            permitted = sets.intersection(packets, lost)
            if packets and (line not in found or (permitted and not found[line].was_permitted)):
                certain = permitted or sets.certain(packets)
                example = matcher.describe(certain) if certain else ""
                found[line] = DroppedTraffic(example=example, was_permitted=bool(permitted))
