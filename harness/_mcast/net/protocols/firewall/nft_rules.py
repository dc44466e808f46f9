"""Parse one nft rule: its expressions, statements and verdicts.

This follows "Statements" in nft(8) 1.0.6. As in nft, a selector's implicit dependencies are tested first, so
``udp dport`` matches only UDP and ``ip daddr`` only IPv4. Every token becomes a typed value, or part of an
unknown match or action.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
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
from .names import header_condition
from .nft_selectors import HEADER_NEEDS, IPV4, IPV6, SELECTORS, UNKNOWN_SELECTOR, Selector
from .nft_sets import NamedSet, Sets, join_value, split_elements, with_definitions
from .nft_statements import NftStatement, unquoted
from .packet import ICMP, ICMPV6, IGMP
from .rules import (
    FirewallRule,
    RuleAction,
    UnknownAction,
    UnmodelledEffect,
    UnsupportedRuleError,
    without_ports,
)

_IP_VERSIONS = {"ip": 4, "ip6": 6}
_VERDICTS = {
    "accept": RuleAction.ACCEPT,
    "drop": RuleAction.DROP,
    "return": RuleAction.RETURN,
    "continue": RuleAction.NOTHING,
}
_JUMPS = {"jump": RuleAction.JUMP, "goto": RuleAction.GOTO}
_FINAL_STATEMENTS = dict.fromkeys(("masquerade", "snat", "dnat", "redirect"), UnmodelledEffect.TRANSLATES)
_FINAL_STATEMENTS |= dict.fromkeys(
    ("queue", "tproxy", "dup", "fwd", "synproxy", "xt"), UnmodelledEffect.DECIDES
)
"""The nft statements that are not modelled, and whose arguments extend to the end of the rule."""
_STARTERS = frozenset(
    {key.split()[0] for key in SELECTORS}
    | {*_VERDICTS, *_JUMPS, *_FINAL_STATEMENTS, "reject", "counter", "log", "comment", "notrack"}
)
_OPERATORS = {operator: operator for operator in ("==", "!=", "<", ">", "<=", ">=", "!")}
_OPERATORS |= {"eq": "==", "ne": "!=", "lt": "<", "gt": ">", "le": "<=", "ge": ">="}
_BINARY = frozenset({"&", "|", "^", "<<", ">>", "and", "or", "xor"})
_CONNECTORS = frozenset(",.-|/")
_ELEMENT = re.compile(r"(?P<key>.*?) ?: ?(?P<verdict>accept|drop|return|continue|(?:jump|goto) \S+)")
_HEADER_FIELDS = {"ether saddr": Field.SOURCE_MAC, "ip dscp": Field.DSCP, "ip6 dscp": Field.DSCP}
_USUAL_ROUTES: dict[tuple[str, ...], bool] = {("exists",): True, ("missing",): False, ("0",): False}
_LOOKAHEAD = 24
_UNIT = r"(?:second|minute|hour|day|week)"
_PHRASE = re.compile(
    r"(?P<remark>counter(?: packets \d+ bytes \d+| name (?!\w+ \w+ map)\S+)?|(?:meta )?nftrace set [01]"
    r'|log(?: prefix (?:"[^"]*"|\S+)| level (?:emerg|alert|crit|err|warn|notice|info|debug|audit)'
    r"| (?:group|snaplen|queue-threshold) \d+| flags (?:all|ether|skuid|ip options"
    r"|tcp (?:sequence|options)(?: , (?:sequence|options))?))*) "
    r"|(?P<reject>reject(?: with (?:tcp reset|icmp(?:v6|x)? (?:type )?(?:\d+|no-route|policy-fail"
    r"|reject-route|(?:net|host|prot|port|addr)-unreachable|(?:net|host|admin)-prohibited|frag-needed)))?) "
    rf"|(?P<rate>limit rate (?:over )?[1-9]\d*(?: ?[km]?bytes)? ?/ ?{_UNIT}"
    r"(?: burst \d+ (?:packets|[km]?bytes))?"
    r"|quota (?:over |until )?\d+ [km]?bytes(?: used \d+ [km]?bytes)?|(?:limit|quota) name \S+) "
    r"|(?P<record>(?:add|update|delete) @\S+|meter \S+(?: size \d+)?) (?=\{)"
    r"|(?P<offload>flow (?:add|offload) @\S+) |(?P<extension>xt match \S+) "
)
"""Matches the statements that have a fixed syntax. A space follows each token."""
_TOKEN = re.compile(r'"[^"]*"|\S+')
_STRING = re.compile(r'"[^"]*"|[A-Za-z_.][\w./-]*')
_MAX_PREFIX_BYTES = 127
_REPLY_NEEDS = {"tcp": HEADER_NEEDS["tcp"], "icmp": IPV4, "icmpv6": IPV6}


@dataclass(slots=True)
class _Key:
    """The left side of a comparison. ``selectors`` has None for each part that is not modelled."""

    name: str = ""
    tokens: list[str] = field(default_factory=list)
    selectors: list[Selector | None] = field(default_factory=list)
    operations: list[str] = field(default_factory=list)
    """The binary operators and their operands, as in ``& 0xff``."""

    @property
    def modelled(self) -> list[Selector]:
        """The selectors, or an empty list unless the whole key is modelled."""
        is_masked = (
            len(self.selectors) == 1 and len(self.operations) == 2 and self.operations[0] in ("&", "and")
        )
        if None in self.selectors or (self.operations and not is_masked):
            return []
        return [selector for selector in self.selectors if selector is not None]


@dataclass(frozen=True, slots=True, kw_only=True)
class _Value:
    """The right side of a comparison: a single element, an anonymous set, or the set ``named``."""

    elements: Sequence[str]
    is_set: bool = False
    named: NamedSet | None = None


class Clause(NamedTuple):
    """One expression or statement of a rule: the selectors with which it starts, and its other tokens."""

    key: tuple[str, ...]
    tokens: tuple[str, ...]


def read_rule(words: Sequence[str], one: NftStatement, sets: Sets) -> tuple[FirewallRule, ...]:
    """Parse an nft rule into one firewall rule for each action and each element of a verdict map."""
    return _RuleReader(words, one, sets).read()


def read_clauses(one: NftStatement, sets: Sets) -> tuple[FirewallRule, list[Clause]]:
    """Parse an nft rule into one rule with all its conditions, and clauses that contain every token."""
    return _RuleReader(one.words, one, sets).read_clauses()


class _RuleReader:
    def __init__(self, words: Sequence[str], one: NftStatement, sets: Sets) -> None:
        self._words = list(words)
        self._statement = one
        self._sets = sets
        self._conditions: list[Condition] = []
        self._unknown: list[UnknownMatch] = []
        self._changing: list[tuple[Condition, str]] = []
        self._remarks: list[str] = []
        self._problem = ""
        self._is_finished = False
        self._done: list[FirewallRule] = []
        self._key_length = 0
        self._clauses: list[Clause] = []

    def read(self) -> tuple[FirewallRule, ...]:
        comment = ""
        if self._words[-2:-1] == ["comment"]:
            self._clauses.append(Clause((), tuple(self._words[-2:])))
            comment = unquoted(self._words.pop())
            self._words.pop()
        while self._words:
            if self._is_finished:
                raise self._error(f'"{self._words[0]}" follows the verdict')
            words, self._key_length = tuple(self._words), 0
            self._read_statement()
            end = len(words) - len(self._words)
            self._clauses.append(Clause(words[: self._key_length], words[self._key_length : end]))
        if not self._done:
            self._emit(RuleAction.NOTHING)
        remarks, problem = tuple(self._remarks), self._problem
        if comment or remarks or problem:
            return tuple(
                replace(rule, comment=comment, remarks=remarks, problem=problem) for rule in self._done
            )
        return tuple(self._done)

    def read_clauses(self) -> tuple[FirewallRule, list[Clause]]:
        return replace(self.read()[0], conditions=tuple(self._conditions)), self._clauses

    # --- tokens ---------------------------------------------------------------------------------------------

    def _error(self, problem: str) -> UnsupportedRuleError:
        return UnsupportedRuleError(f'cannot apply "{self._statement.text}": {problem}')

    def _check_log_prefix(self, word: str) -> None:
        """Record a problem if nft rejects the prefix of a log statement."""
        if word in _STARTERS or not _STRING.fullmatch(word):
            self._problem = self._problem or "the log prefix needs double quotes"
        elif len(unquoted(word).encode(errors="replace")) > _MAX_PREFIX_BYTES:
            self._problem = self._problem or f"the log prefix is longer than {_MAX_PREFIX_BYTES} bytes"

    def _peek(self) -> str:
        return self._words[0] if self._words else ""

    def _next(self) -> str:
        if not self._words:
            raise UnsupportedRuleError(f'cannot parse "{self._statement.text}": the rule is incomplete')
        return self._words.pop(0)

    def _take(self, count: int) -> list[str]:
        taken = self._words[:count]
        del self._words[:count]
        return taken

    def _take_pattern(self, pattern: re.Pattern[str]) -> tuple[str, list[str]]:
        """Consume the tokens that a pattern matches. Return the name of the matching group and the tokens."""
        match = pattern.match(" ".join((*self._words[:_LOOKAHEAD], "")))
        return (
            ("", []) if match is None else (match.lastgroup or "", self._take(len(_TOKEN.findall(match[0]))))
        )

    def _term(self) -> list[str]:
        """Consume one token, or all tokens up to the matching closing brace or parenthesis."""
        depth = 0
        for count, word in enumerate(self._words, start=1):
            depth += (word in ("{", "(")) - (word in ("}", ")"))
            if depth <= 0:
                return self._take(count)
        raise UnsupportedRuleError(f'cannot parse "{self._statement.text}": the rule is incomplete')

    # --- statements -----------------------------------------------------------------------------------------

    def _emit(
        self,
        action: RuleAction,
        target: str = "",
        unknown_action: UnknownAction | None = None,
    ) -> None:
        """Add a firewall rule that has the matches which have been read so far."""
        rule = FirewallRule(
            text=self._statement.text,
            conditions=tuple(self._conditions),
            unknown_matches=tuple(self._unknown),
            changing=tuple(self._changing),
            action=action,
            target=target,
            unknown_action=unknown_action,
            line=self._statement.line,
        )
        self._done.append(rule)

    def _defined(self, words: Sequence[str]) -> tuple[str, ...]:
        return with_definitions(words, self._statement, self._sets)

    def _emit_unknown(
        self, name: str, words: Sequence[str], effect: UnmodelledEffect, *fields: Field
    ) -> None:
        source = words[words.index("to") + 1 :][:1] if name == "snat" and "to" in words else ()
        action = UnknownAction(
            name=name,
            tokens=self._defined(words),
            effect=effect,
            fields=frozenset(fields),
            source=without_ports("".join(source)),
        )
        self._emit(RuleAction.UNKNOWN, unknown_action=action)

    def _read_statement(self) -> None:
        word = self._peek()
        if word in _VERDICTS or word in _JUMPS:
            self._next()
            self._emit(*((_JUMPS[word], unquoted(self._next())) if word in _JUMPS else (_VERDICTS[word], "")))
            self._is_finished = word != "continue"
        elif word == "notrack":
            self._next()
            self._emit(RuleAction.NO_TRACKING)
        elif (phrase := self._take_pattern(_PHRASE))[0]:
            self._apply_phrase(*phrase)
        elif word in _FINAL_STATEMENTS:
            words = self._take(len(self._words))
            family = "".join(words[1:2])
            if word == "snat" and family in _IP_VERSIONS and self._statement.family == "inet":
                self._require(IPV4 if family == "ip" else IPV6)  # The other family skips the statement.
            self._emit_unknown(word, words, _FINAL_STATEMENTS[word])
        else:
            self._expression()

    def _check_reference(self, name: str) -> None:
        """Record a problem if a statement refers to a named object that its table does not contain."""
        name = unquoted(name).removeprefix("@")
        if (self._statement.family, self._statement.table, name) not in self._sets:
            self._problem = self._problem or f"{name} does not exist"

    def _apply_phrase(self, kind: str, words: list[str]) -> None:
        if words[1:2] == ["name"] or (kind in ("record", "offload") and words[0] != "meter"):
            self._check_reference(words[-1])
        if kind == "remark":
            self._remarks += words[:1] if "packets" in words[1:2] else words
            if words[0] == "log" and "prefix" in words[:-1]:
                self._check_log_prefix(words[words.index("prefix") + 1])
        elif kind == "reject":
            self._remarks += words
            if need := _REPLY_NEEDS.get("".join(words[2:3])):
                self._require(need)
            self._emit(RuleAction.DROP)
            self._is_finished = True
        elif kind == "rate":
            self._add_rate_match(words)
        elif kind == "record":
            words += self._term()
            if words[0] != "meter":
                self._emit_unknown(words[0], words, UnmodelledEffect.RECORDS)
            if not {"limit", "count", "quota"}.isdisjoint(words):
                self._add_rate_match(words)
        elif kind == "offload":
            self._emit_unknown(words[0], words, UnmodelledEffect.MODIFIES)
        else:
            # nft does not print the options of an iptables extension, so no two rules can share the result.
            self._unknown.append(UnknownMatch(name="xt", tokens=(self._statement.text,)))

    def _add_rate_match(self, words: Sequence[str]) -> None:
        tokens = self._defined(words)
        match = UnknownMatch(name=words[0], tokens=tokens, kind=MatchKind.RATE, usual="over" not in tokens)
        self._unknown.append(match)

    def _unrecognised(self, name: str, words: Sequence[str]) -> None:
        """Record tokens that may be invalid as an unknown match."""
        self._unknown.append(UnknownMatch(name=name, tokens=self._defined(words)))
        self._problem = self._problem or f'"{name}" is not recognised'

    def _skip_unrecognised(self, read: Sequence[str]) -> None:
        """Consume the tokens up to the next known statement. They may be a match or an action."""
        word = self._peek()
        name = " ".join(self._words[:2]) if word in _STARTERS else word
        words = [*read, *self._term()]
        while self._words and self._peek() not in _STARTERS:
            words += self._term()
        self._unrecognised(name, words)
        if "vmap" in words or not self._words:
            self._emit_unknown(
                name, words, UnmodelledEffect.DECIDES if "vmap" in words else UnmodelledEffect.MODIFIES
            )

    def _assignment(self, key: _Key) -> None:
        """Parse the rest of a statement such as ``meta mark set 1``."""
        value = self._key(requires=False)
        words = [*value.tokens, *value.operations] or self._term()
        while self._peek() in {"map", *_BINARY}:
            words += [self._next(), *self._term()]
        fields = [selector.field for selector in key.selectors if selector is not None]
        fields += [_HEADER_FIELDS[key.name]] if key.name in _HEADER_FIELDS else []
        if fields == [Field.MARK] and len(words) == 1 and words[0][0].isdigit():
            try:
                mark = SELECTORS["mark"].bits(words[0]), SELECTORS["mark"].limit
            except ValueError:
                raise self._error(f"the mark {words[0]} is not valid") from None
            self._emit(RuleAction.SET_MARK)
            self._done[-1] = replace(self._done[-1], mark=mark)
        elif key.name == "ct helper":
            self._emit_unknown(key.name, words, UnmodelledEffect.MODIFIES)
            # No simulated connection has related connections.
            self._done[-1] = replace(self._done[-1], action=RuleAction.NOTHING)
        else:
            self._emit_unknown(f"{key.name} set", (*key.tokens, *words), UnmodelledEffect.MODIFIES, *fields)
        # The rest of the rule depends on the value that a field had before the assignment.
        for condition in list(self._conditions):
            if any(part.field in fields for part in simple_conditions([condition])):
                self._conditions.remove(condition)
                self._unknown.append(UnknownMatch(name=f"{key.name} set", tokens=(repr(condition),)))

    # --- expressions ----------------------------------------------------------------------------------------

    def _expression(self) -> None:
        key = self._key()
        self._key_length = len(key.tokens)
        if not key.selectors or key.tokens[-1] == ".":
            if self._peek() in HEADER_NEEDS and not key.selectors:
                self._require(HEADER_NEEDS[self._peek()])
            self._skip_unrecognised(key.tokens)
        elif self._peek() == "set":
            self._next()
            self._assignment(key)
        elif self._peek() == "vmap":
            self._next()
            self._verdict_map(key)
        else:
            self._comparison(key)

    def _key(self, *, requires: bool = True) -> _Key:
        """Consume as much of a key as is recognised, and add its dependencies if ``requires`` is true."""
        key = _Key()
        while True:
            words, selector = self._selector()
            if not words:
                return key
            if not key.name or selector is None:
                key.name = " ".join(words)
            key.tokens += words
            key.selectors.append(selector)
            for need in (selector.needs if selector else [HEADER_NEEDS.get(words[0])]) if requires else ():
                is_optional = words[0] in HEADER_NEEDS.keys() - _IP_VERSIONS and need in (IPV4, IPV6)
                if need is not None and not (is_optional and self._values_of(Field.VERSION)):
                    self._require(need)
            if self._peek() != ".":
                break
            key.tokens.append(self._next())
        while self._peek() in _BINARY:
            key.operations += [self._next(), join_value(self._term())]
        return key

    def _selector(self) -> tuple[list[str], Selector | None]:
        length = next((count for count in (3, 2, 1) if " ".join(self._words[:count]) in SELECTORS), 0)
        name = " ".join(self._words[:length])
        if name.endswith(("if", "status")) or not length:
            words = self._take_pattern(UNKNOWN_SELECTOR)[1]
            if words or not length:
                return words, None
        is_modelled = not name.startswith("th ") or self._matches_only_port_protocols()
        return self._take(length), SELECTORS[name] if is_modelled else None

    def _values_of(self, tested: Field) -> list[RangeCondition]:
        ranges = (condition for condition in self._conditions if isinstance(condition, RangeCondition))
        return [condition for condition in ranges if condition.field is tested]

    def _require(self, need: RangeCondition) -> None:
        family = _IP_VERSIONS.get(self._statement.family)
        if need.field is Field.VERSION and family is not None:
            if not need.holds(family):
                raise self._error("the rule's address family differs from the table's")
            return
        for condition in self._values_of(need.field):
            if (
                len(condition.ranges) == 1
                and not condition.negated
                and not condition.holds(need.ranges[0][0])
            ):
                raise self._error("the rule specifies conflicting protocols")
        if need not in self._conditions:
            self._conditions.append(need)

    def _matches_only_port_protocols(self) -> bool:
        """Return whether the conditions parsed so far restrict the rule to protocols that have ports.

        The ``th`` (transport header) selector requires this restriction.
        """
        return any(
            not any(condition.holds(number) for number in (ICMP, IGMP, ICMPV6))
            for condition in self._values_of(Field.PROTOCOL)
        )

    def _value(self) -> _Value:
        if self._peek() in _VERDICTS:
            raise self._error(f'a value is missing before "{self._peek()}"')
        words = self._term()
        if words[0] == "{":
            if len(words) == 2:
                raise self._error("the set is empty")
            return _Value(elements=split_elements(words[1:-1]), is_set=True)
        if words[0].startswith("@"):
            named = self._sets.get((self._statement.family, self._statement.table, words[0][1:]))
            if named is None:
                raise self._error(f"set {words[0]} does not exist")
            return _Value(elements=named.elements, is_set=True, named=named)
        while self._words and (self._peek() in _CONNECTORS or words[-1][-1] in _CONNECTORS):
            words += self._term()
        return _Value(elements=[join_value(words)])

    def _comparison(self, key: _Key) -> None:
        operator = _OPERATORS[self._next()] if self._peek() in _OPERATORS else ""
        value = self._value()
        if not key.modelled:
            self._unknown_comparison(key, operator, value)
            return
        types = value.named.types if value.named else ()
        pairs = zip(key.modelled, types, strict=False)
        if any(selector.data_type not in {"", data_type} for selector, data_type in pairs):
            raise self._error("the set has another type")
        try:
            condition = _condition(key, operator, value)
        except ValueError as error:
            self._unrecognised(str(error), (*key.tokens, *key.operations, operator, *value.elements))
            return
        self._conditions.append(condition)
        if value.named is not None and value.named.is_changing:
            self._changing.append(
                (condition, " ".join((value.named.statement.name, *value.named.declaration)))
            )

    def _unknown_comparison(self, key: _Key, operator: str, value: _Value) -> None:
        tokens, values = (*key.tokens, *key.operations), tuple(value.elements)
        if key.name.startswith("ct count"):
            self._add_rate_match((*tokens, *values))
            return
        # For a bit mask, the default operator tests single bits, and "!=" is not its negation.
        is_equality = operator in ("", "==", "!=") and key.name not in ("ct status", "ct label", "ct event")
        header, invalid = None, next((element for element in values if "$" in element), "")
        if value.named is not None and value.named.is_changing:
            tokens, values = (*tokens, *self._defined([value.named.statement.name])), ()
        elif is_equality and (header_field := _HEADER_FIELDS.get(" ".join(tokens))):
            try:
                header = header_condition(header_field, values)
            except ValueError as error:
                invalid = str(error)
        if invalid:
            self._problem = self._problem or f'"{invalid}" is not recognised'
        is_reverse_path = key.tokens[:2] == ["fib", "saddr"] and key.tokens[-1] == "oif"
        match = UnknownMatch(
            name=key.name,
            tokens=tokens if is_equality else (*tokens, operator, "set" * value.is_set),
            values=values,
            negated=is_equality and operator == "!=",
            kind=MatchKind.RANDOM if key.name.startswith(("numgen", "meta random")) else MatchKind.PACKET,
            usual=_USUAL_ROUTES.get(values) if is_reverse_path else None,
            header=header,
        )
        self._unknown.append(match)

    def _verdict_map(self, key: _Key) -> None:
        if self._peek().startswith("@") and self._defined(self._words[:1]) == (self._peek(),):
            self._problem = self._problem or f"map {self._peek()} does not exist"
            self._emit_unknown("vmap @", (*key.tokens, self._next()), UnmodelledEffect.DECIDES)
            return
        value = self._value()
        if self._words and self._peek() not in ("counter", "log"):
            raise UnsupportedRuleError(f'cannot evaluate "{self._peek()}" in "{self._statement.text}"')
        matches = [_ELEMENT.fullmatch(element) for element in value.elements]
        if not all(matches):
            raise self._error("the map contains an invalid verdict")
        found = [(match["key"], *match["verdict"].partition(" ")[::2]) for match in matches if match]
        if value.named is not None and value.named.is_changing:
            self._emit(RuleAction.NOTHING, unknown_action=self._run_time_verdict(key, value.named))
        # "*" is the default for all other keys, so it must come last.
        for element, verdict, target in sorted(found, key=lambda entry: entry[0] == "*"):
            action = _VERDICTS.get(verdict) or _JUMPS[verdict]
            known = len(self._conditions), len(self._unknown)
            others = [other for other, _, _ in found if other != "*"] if element == "*" else []
            self._add_map_key(
                key, "!=" if others else "==", _Value(elements=others or [element], is_set=True)
            )
            self._emit(action, unquoted(target))
            del self._conditions[known[0] :], self._unknown[known[1] :]

    def _run_time_verdict(self, key: _Key, named: NamedSet) -> UnknownAction:
        """Describe the elements that are added to a verdict map later, which only a comparison considers."""
        tokens = (*key.tokens, named.statement.name, *named.declaration)
        return UnknownAction(name="vmap", tokens=tokens, effect=UnmodelledEffect.DECIDES)

    def _add_map_key(self, key: _Key, operator: str, value: _Value) -> None:
        if not key.modelled:
            self._unknown_comparison(key, operator, value)
            return
        try:
            self._conditions.append(_condition(key, operator, value))
        except ValueError as error:
            self._unrecognised(f"vmap {error}", (*key.tokens, *key.operations, operator, *value.elements))


def _condition(key: _Key, operator: str, value: _Value) -> Condition:
    """Return the condition for a comparison with a modelled key. Raises ValueError with the invalid token."""
    selectors, negated = key.modelled, operator in ("!=", "!")
    if (value.is_set or len(selectors) > 1) and operator not in ("", "==", "!="):
        raise ValueError(operator)
    if len(selectors) > 1:
        return AnyOf(options=tuple(_parts(selectors, element) for element in value.elements), negated=negated)
    selector = selectors[0]
    mask = selector.bits(key.operations[1]) if key.operations else -1
    if selector.flags is not None and not value.is_set:
        text, slash, examined = value.elements[0].partition("/")
        bits = selector.bits(text)
        if slash:
            mask &= selector.bits(examined)
        elif operator == "!" or not (operator or key.operations):  # tests whether any of the bits is set
            return selector.bit_condition([(0, 0)], mask & bits, negated=not operator)
        value = _Value(elements=[str(bits)])
    if key.name == "ct status" and operator in ("", "!") and not value.is_set:
        value = _Value(elements=value.elements[0].split(","))  # tests whether any of the bits is set
    if operator == "!" and selector.field is not Field.TRANSLATED:
        raise ValueError(operator)
    if operator in ("<", ">", "<=", ">="):
        bound = selector.range(value.elements[0])[0] if selector.shift else selector.bits(value.elements[0])
        last = selector.limit + selector.shift
        ends = {"<": (0, bound - 1), "<=": (0, bound), ">": (bound + 1, last), ">=": (bound, last)}
        return selector.bit_condition([ends[operator]], mask)
    if mask == -1:
        return selector.condition(value.elements, negated=negated)
    ranges = [(selector.bits(element),) * 2 for element in value.elements]
    return selector.bit_condition(ranges, mask, negated=negated)


def _parts(selectors: Sequence[Selector], element: str) -> tuple[RangeCondition | NameCondition, ...]:
    words = element.split(" . ")
    if len(words) != len(selectors):
        raise ValueError(element)
    return tuple(selector.condition([word]) for selector, word in zip(selectors, words, strict=True))
