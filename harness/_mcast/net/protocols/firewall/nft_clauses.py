"""Validate the expressions and statements of an nft rule against the forms that are known to load."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from functools import lru_cache

from .conditions import Condition, Field, RangeCondition
from .names import ICMP_CODES, ICMPV6_CODES, TCP_FLAGS
from .nft_literals import DURATION, STRING, is_identifier
from .nft_rules import Clause
from .nft_selectors import HEADER_NEEDS, SELECTORS
from .nft_statements import unquoted
from .nft_values import Declaration, have_overlap, read_element, read_elements, read_value, require
from .packet import TCP, UDP
from .rules import FirewallRule

_COUNT = r"[1-9]\d{0,3}"
_RATE = (
    rf"rate (?:over )?(?:[1-9]\d{{0,6}} ?/ ?(?:second|minute|hour|day)(?: burst {_COUNT} packets)?"
    rf"|{_COUNT} [km]?bytes/second(?: burst {_COUNT} [km]?bytes)?)"
)
"""Matches the rate limits that cannot overflow the kernel's token bucket."""
COUNTERS = r"packets \d{1,18} bytes \d{1,18}"
_PREFIX = r' prefix (?:"[ !#%-~]*"|(?!(?:group|level|prefix|snaplen|queue-threshold)\b)(?P<name>[\w./-]+))'
_KIND = r"(?:local|(?:uni|broad|multi|any)cast)"
_LOG_FLAGS = r"(?:all|ether|skuid|ip options|tcp \w+(?: , \w+)?)"
_STATEFUL = rf"limit {_RATE}|counter(?: {COUNTERS})?|ct count (?:over )?{_COUNT}"
_STATEMENTS = tuple(
    re.compile(pattern, re.ASCII)
    for pattern in (
        rf"accept|drop|return|continue|notrack|{_STATEFUL}|(?:meta )?nftrace set [01]",
        r"(?:jump|goto) (?P<name>\S+)",
        r'comment (?:"[^"]{0,42}"|' + STRING + r"|(?P<name>\S{1,127}))",
        rf"log(?:{_PREFIX}| level (?!audit)\w+| flags {_LOG_FLAGS})*",
        rf"log(?:{_PREFIX}| (?:group|snaplen|queue-threshold) (?:0|{_COUNT}))*",
        r"reject(?: with tcp reset)?",
        r"fib [sd]addr(?: \. mark)?(?: \. iif)? oif (?:(?:eq |== |!= )?0|missing|exists)",
        rf"fib [sd]addr \. iif type (?:!= )?(?:{_KIND}|\{{(?: {_KIND} ,)* {_KIND} \}})",
        r"tcp option maxseg size set rt mtu|ct mark set (?:meta )?mark|(?:meta )?mark set ct mark",
    )
)
"""The forms that refer to no set and are valid in every family. A ``name`` must be an identifier."""
_ASSIGNABLE = frozenset(
    {
        "mark",
        "meta mark",
        "ct mark",
        "ip dscp",
        "ip6 dscp",
        "ip ttl",
        "ip6 hoplimit",
        "tcp option maxseg size",
    }
)
_REPLIES = {
    "icmp": ICMP_CODES,
    "icmpv6": ICMPV6_CODES,
    "icmpx": ("no-route", "admin-prohibited", "host-unreachable", "port-unreachable"),
}
_BITS = {
    "tcp flags": "|".join(TCP_FLAGS) + r"|0|0x[0-9a-f]{1,2}",
    "ct state": "new|established|related|invalid|untracked|0",
    "ct status": "expected|seen-reply|assured|confirmed|snat|dnat|dying",
}
_MASKABLE = frozenset({"mark", "meta mark", "ct mark", "ip frag-off", "ip saddr", "ip daddr"})
_EQUALITY = ("==", "!=", "eq", "ne")
_ORDER = ("<", ">", "<=", ">=", "lt", "gt", "le", "ge")
_TRANSLATION = re.compile(
    r"(?:masquerade|redirect|[sd]nat(?: (?P<family>ip6?))?(?= to [^:]))"
    r"(?: to (?:(?P<ipv4>[\d.-]+)|(?P<ipv6>[\da-f]*:[\da-f]*:[\da-f:]*)"
    r"|\[(?P<bracketed>[\da-f:]+)\](?=:)|(?=:))(?::(?P<ports>[\d-]+))?)?"
    r"(?: (?:random|fully-random|persistent))?"
)
_UPDATE = re.compile(
    rf"(?:add|update) @(?P<set>\S+) \{{ (?P<key>.*?)(?P<timeout> timeout {DURATION})?"
    rf"(?P<state> (?:{_STATEFUL}))? \}}"
)


class ClauseValidator:
    """Validates the clauses of one rule, in order.

    Each method raises ValueError, with the offending text, unless its input is known to be valid.
    """

    def __init__(self, family: str, objects: Mapping[str, Declaration], interfaces: Collection[str]) -> None:
        self._family = family
        self._objects = objects
        self._interfaces = interfaces
        self._conditions: list[Condition] = []

    def check_rule(self, rule: FirewallRule, clauses: Sequence[Clause]) -> None:
        """Validate the result of ``read_clauses``."""
        require(clauses, "an empty rule")
        self._conditions = list(rule.conditions)
        if self._family in HEADER_NEEDS:
            self._conditions.append(HEADER_NEEDS[self._family])
        for clause in clauses:
            self._check_clause(clause)
        # Whether nft accepts different conditions on one protocol layer depends on their order.
        for fields in ((Field.PROTOCOL, Field.NEXT_HEADER), (Field.VERSION,)):
            require(len(self._alternatives(*fields)) <= 1, "the combination of protocols")

    def _alternatives(self, *fields: Field) -> set[frozenset[int]]:
        """Return the values that each condition on some one-byte fields allows."""
        found = set()
        for condition in self._conditions:
            if isinstance(condition, RangeCondition) and condition.field in fields:
                found.add(_byte_values(condition))
        return found

    def _check_clause(self, clause: Clause) -> None:
        text, key = " ".join((*clause.key, *clause.tokens)), " ".join(clause.key)
        for pattern in _STATEMENTS:
            if match := pattern.fullmatch(text):
                name = match.groupdict().get("name")
                require(name is None or is_identifier(name), text)
                return
        require("nfproto" not in clause.key or self._family == "inet", key)
        match clause.tokens:
            case ["set", value] if key in _ASSIGNABLE:
                require("-" not in value, text)
                read_value(key, value, ())
            case _ if key:
                self._check_comparison(key, clause.tokens, text)
            case ["counter", "name", name]:
                self._find("counter", unquoted(name))
            case ["reject", "with", kind, *_, code]:
                require(code in _REPLIES[kind] and (kind != "icmpx" or self._family == "inet"), text)
            case _ if match := _TRANSLATION.fullmatch(text):
                self._check_translation(match)
            case _ if match := _UPDATE.fullmatch(text):
                self._check_update(match)
            case _:
                raise ValueError(text)

    def _find(self, kind: str, name: str) -> Declaration:
        require(name in self._objects and self._objects[name].kind == kind, f"{kind} {name}")
        return self._objects[name]

    def _check_comparison(self, key: str, words: Sequence[str], text: str) -> None:
        if key in _BITS and _is_bit_test(_BITS[key], " ".join(words)):
            return
        keys, operator = key.split(" . "), ""
        if len(words) > 2 and words[0] in ("&", "and") and key in _MASKABLE:
            require({"-", "/"}.isdisjoint(words[1]), text)
            read_value(key, words[1], ())
            words = words[2:]
        if words and words[0] in (*_EQUALITY, *_ORDER, "vmap"):
            operator, *words = words
        is_map = operator == "vmap"
        match words:
            case [name] if name.startswith("@") and operator not in _ORDER:
                self._find("map" if is_map else "set", name[1:]).check_keys(keys)
            case ["{", *body, "}"] if operator not in _ORDER:
                elements = read_elements(keys, body, self._interfaces, is_map=is_map)
                # nft merges the overlapping elements of an anonymous set only if they are simple values.
                require(not ((is_map or len(keys) > 1) and have_overlap(elements)), text)
            case _:
                require(len(keys) == 1 and not is_map and {"counter", "comment"}.isdisjoint(words), text)
                ((low, high),) = read_element(keys, words, self._interfaces, is_map=False).parts
                require(low == high or operator not in _ORDER, text)

    def _check_translation(self, match: re.Match[str]) -> None:
        if match["ports"]:
            read_value("th dport", match["ports"], ())
            require(any(found <= {TCP, UDP} for found in self._alternatives(Field.PROTOCOL)), match[0])
        if address := match["ipv4"] or match["ipv6"] or match["bracketed"]:
            family = "ip" if match["ipv4"] else "ip6"
            read_value(f"{family} saddr", address, ())
            require(match[0].startswith(("snat", "dnat")), match[0])
            require((match["family"] or self._family) == family, match[0])
            self._conditions.append(HEADER_NEEDS[family])

    def _check_update(self, match: re.Match[str]) -> None:
        keys = match["key"].split(" . ")
        for key in keys:
            require(key in SELECTORS and key != "ct state", key)
            self._conditions += SELECTORS[key].needs
        target = self._find("set", match["set"])
        require(target.flags and target.flags <= {"dynamic", "timeout"}, match[0])
        require("timeout" in target.flags or not match["timeout"], match[0])
        require("counter" not in target.properties or not match["state"], match[0])
        target.check_keys(keys)
        # The kernel expires the elements of a connection limit itself.
        require("ct count" not in match[0] or "timeout" not in target.flags, match[0])


@lru_cache(maxsize=256)
def _byte_values(condition: RangeCondition) -> frozenset[int]:
    return frozenset(filter(condition.holds, range(256)))


def _is_bit_test(names: str, text: str) -> bool:
    union = rf"(?:{names})(?: \| (?:{names}))*"
    mask = rf"(?:{union}|\( {union} \))"
    listed = rf"(?:{names})(?: , (?:{names}))+"
    options = rf"\{{ {union}(?: , {union})*(?: ,)? \}}"
    forms = (
        rf"& {mask} (?:[=!]= )?(?:{mask}|{options})",
        rf"! (?:{mask}|{listed})",
        rf"(?:[=!]= )?(?:(?:{mask}|{listed})(?: / {listed})?|{options})",
    )
    return any(re.fullmatch(form, text) for form in forms)
