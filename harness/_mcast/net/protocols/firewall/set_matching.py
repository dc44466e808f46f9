"""Convert the matches of firewall rules to sets of packets.

A match that cannot be evaluated becomes a variable. Two rules share the variable if they certainly get the
same result, whether they belong to one version of a ruleset or to two.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Hashable, Iterable, Mapping
from typing import NamedTuple

from .conditions import (
    AnyOf,
    Condition,
    Field,
    MatchKind,
    NameCondition,
    RangeCondition,
    UnknownMatch,
    simple_conditions,
)
from .packet import AddressType, ConntrackState, LinkType
from .packet_sets import ALL_PACKETS, FIELDS, NO_PACKETS, Packets, PacketSets
from .rules import FirewallRule

OTHER_NAME = "\0"
"""Stands for every name, or every ending of a name, that no rule mentions."""
EXTENSION_HEADERS = (None, 0, 43, 44, 60)
"""The values of the variable NEXT_HEADER: the first IPv6 extension header, if there is any."""
_INTERFACES = (Field.IN_INTERFACE, Field.OUT_INTERFACE)
_ALIASES = {Field.SOURCE_PORT_BYTES: Field.SOURCE_PORT, Field.DESTINATION_PORT_BYTES: Field.DESTINATION_PORT}
STATEFUL_KINDS = frozenset({MatchKind.RATE, MatchKind.RANDOM, MatchKind.HISTORY})
"""The kinds of match whose result belongs to a single rule."""
_MAX_POOL_SIZE = 256
"""The number of rate limits that share a variable. Each addition to a larger pool would take too long."""


class History(NamedTuple):
    """Identifies the sequence of modifying rules that precedes a rule, with the fields that they change."""

    number: int = 0
    fields: frozenset[Field] = frozenset()


class _Pool(NamedTuple):
    """A variable that several rate limits share, and the packets that can reach any of these limits."""

    variable: Hashable
    packets: Packets = NO_PACKETS
    size: int = 0


class Matcher:
    """Converts conditions to sets. ``rules`` must include every rule that names an interface.

    ``names`` lists the values of the fields that are not numeric. ``assumed`` holds the results of the rate
    limits for traffic that stays below them.
    """

    def __init__(self, sets: PacketSets, rules: Iterable[FirewallRule] = ()) -> None:
        self.sets = sets
        interfaces = {OTHER_NAME, "lo"}
        for condition in simple_conditions(condition for rule in rules for condition in rule.conditions):
            if isinstance(condition, NameCondition) and condition.field in _INTERFACES:
                interfaces.update(name.replace("*", OTHER_NAME) for name in condition.names)
        self.names = dict.fromkeys(_INTERFACES, sorted(interfaces))
        self.names[Field.STATE] = [state.value for state in ConntrackState]
        self.names[Field.LINK_TYPE] = [*(kind.value for kind in LinkType), "other"]
        for key in (Field.SOURCE_KIND, Field.DESTINATION_KIND):
            self.names[key] = [*(kind.value for kind in AddressType), "anycast", "blackhole"]
            self.names[key] += ["unreachable", "prohibit", "throw"]
        for key, names in (*self.names.items(), (Field.NEXT_HEADER, EXTENSION_HEADERS)):
            sets.limit_values(key, len(names))
        self.assumed: dict[Hashable, bool] = {}
        self._constants: Mapping[Field, int | str | None] = {}
        self._known: dict[Condition, Packets | None] = {}
        self._histories: dict[Hashable, int] = {}
        self._pools: dict[bool, _Pool] = {}
        self._limits: dict[Hashable, Hashable] = {}
        self.fix_fields({})

    def fix_fields(self, values: Mapping[Field, int | str | None]) -> None:
        """Set the fields that have the same value in all packets, for the following conversions."""
        self._constants = {Field.VERSION: self.sets.version, **values}
        self._known = {}

    def extend(self, history: History, step: Hashable, fields: frozenset[Field] = frozenset()) -> History:
        """Return the history after a further modification."""
        number = self._histories.setdefault((history.number, step), len(self._histories) + 1)
        return History(number, history.fields | fields)

    def matching(self, rule: FirewallRule, history: History, occurrence: int = 0) -> Packets:
        """Return the packets that match a rule. ``occurrence`` distinguishes copies of a stateful rule."""
        parts = [self._condition(condition, rule, history) for condition in rule.conditions]
        reaching = self.sets.intersection(*parts)
        parts = [reaching]
        for match in rule.unknown_matches if reaching else ():
            if match.header is not None:
                parts.append(
                    self._negate(self._condition(match.header, rule, history), negated=match.negated)
                )
                continue
            owner = (rule.matches, rule.action, occurrence) if match.kind in STATEFUL_KINDS else None
            parts.append(self._unknown(match, (history.number, owner), reaching))
        return self.sets.intersection(*parts)

    def superset(self, rule: FirewallRule, modified: frozenset[Field]) -> Packets:
        """Return the packets that may match a rule, after other rules have ``modified`` some fields."""
        changing = [condition for condition, _ in rule.changing]
        parts = (
            self.exact(condition)
            for condition in rule.conditions
            if condition not in changing and not _tests(condition, modified)
        )
        return self.sets.intersection(*(packets for packets in parts if packets is not None))

    def where(self, key: Field, *values: int | str) -> Packets:
        """Return the packets in which a field has one of the given numbers or names."""
        numbers = (value if isinstance(value, int) else self.names[key].index(value) for value in values)
        return self.sets.where(key, [(number, number) for number in numbers])

    def exact(self, condition: Condition) -> Packets | None:
        """Return the packets that meet a condition, or None if the variables cannot express it."""
        found = self._known.get(condition)
        if found is None:
            found = self._known[condition] = self._convert(condition)
        return found

    def _condition(self, condition: Condition, rule: FirewallRule, history: History) -> Packets:
        declarations = tuple(declaration for changing, declaration in rule.changing if changing == condition)
        if not declarations and not _tests(condition, history.fields):
            if (packets := self.exact(condition)) is not None:
                return packets
            if isinstance(condition, AnyOf):
                options = (
                    self.sets.intersection(*(self._condition(part, rule, history) for part in option))
                    for option in condition.options
                )
                return self._negate(self.sets.union(*options), negated=condition.negated)
        return self.sets.where((condition, declarations, history.number))

    def _unknown(self, match: UnknownMatch, context: Hashable, reaching: Packets) -> Packets:
        variables: list[Hashable] = [(match.tokens, value, context) for value in match.values or ("",)]
        if match.kind is MatchKind.RATE and match.usual is not None:
            variables = [self._limit_variable(own, reaching, usual=match.usual) for own in variables]
            self.assumed |= dict.fromkeys(variables, match.usual)
        return self._negate(self.sets.union(*map(self.sets.where, variables)), negated=match.negated)

    def _limit_variable(self, own: Hashable, reaching: Packets, *, usual: bool) -> Hashable:
        """Return the variable for a rate limit.

        Limits that no packet has in common can share a variable without changing any result. Otherwise, each
        port with a limit would need a separate copy of every address list that precedes its rule.
        """
        key = own, reaching
        if key not in self._limits:
            pool = self._pools.get(usual)
            if pool is None or pool.size == _MAX_POOL_SIZE:
                pool = _Pool(("pool", key))
            if self.sets.intersection(pool.packets, reaching):
                self._limits[key] = own
            else:
                self._limits[key] = pool.variable
                self._pools[usual] = _Pool(
                    pool.variable, self.sets.union(pool.packets, reaching), pool.size + 1
                )
        return self._limits[key]

    def _negate(self, packets: Packets, *, negated: bool) -> Packets:
        return self.sets.complement(packets) if negated else packets

    def _convert(self, condition: Condition) -> Packets | None:
        if isinstance(condition, AnyOf):
            options = []
            for option in condition.options:
                parts = [packets for packets in map(self.exact, option) if packets is not None]
                if len(parts) < len(option):
                    return None
                options.append(self.sets.intersection(*parts))
            return self._negate(self.sets.union(*options), negated=condition.negated)
        key = _ALIASES.get(condition.field, condition.field)
        if key in self._constants:
            return ALL_PACKETS if condition.holds(self._constants[key]) else NO_PACKETS
        if key not in FIELDS:
            return None
        if isinstance(condition, NameCondition):
            return self._named(condition)
        return self._next_header(condition) if key is Field.NEXT_HEADER else self._numeric(key, condition)

    def _numeric(self, key: Field, condition: RangeCondition) -> Packets | None:
        if condition.bits == -1:
            return self._negate(self.sets.where(key, condition.ranges), negated=condition.negated)
        if key in (Field.TCP_FLAGS, Field.PROTOCOL, Field.HOPS):  # these fields have only 256 values
            return self.where(key, *filter(condition.holds, range(256)))
        return None

    def _next_header(self, condition: RangeCondition) -> Packets:
        indexes = (index for index, number in enumerate(EXTENSION_HEADERS) if condition.holds(number))
        protocols = self.where(Field.PROTOCOL, *filter(condition.holds, range(256)))
        plain = self.sets.intersection(protocols, self.where(Field.NEXT_HEADER, 0))
        return self.sets.union(plain, self.where(Field.NEXT_HEADER, *indexes))

    def _named(self, condition: NameCondition) -> Packets:
        names = self.names[condition.field]
        if condition.field not in _INTERFACES:
            return self.where(condition.field, *filter(condition.holds, names))
        # The names are sorted, so those with a common prefix are adjacent.
        ranges = []
        for name in condition.names:
            prefix = name.removesuffix("*")
            end = prefix + (OTHER_NAME if prefix == name else "\U0010ffff")
            ranges.append((bisect_left(names, prefix), bisect_left(names, end) - 1))
        return self._negate(self.sets.where(condition.field, ranges), negated=condition.negated)


def _tests(condition: Condition, fields: frozenset[Field]) -> bool:
    """Return whether a condition tests any of the fields, or the bytes of such a field."""
    if not fields:
        return False
    tested = {_ALIASES.get(part.field, part.field) for part in simple_conditions([condition])}
    return any(_ALIASES.get(field, field) in tested for field in fields)
