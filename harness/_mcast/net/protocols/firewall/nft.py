"""Apply nft statements to a host's firewall tables, which are shared with iptables.

The behaviour follows nft(8) 1.0.6. Named sets are collected from all scripts before any rule is parsed, so
each rule uses the final contents of its sets.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import pairwise

from .nft_rules import read_rule
from .nft_sets import NamedSet, Sets, split_elements
from .nft_statements import NftStatement, join_tokens, properties_of, statements, unquoted
from .rules import CONNTRACK_PRIORITY, IP_HOOKS, Chain, Tables, UnsupportedRuleError

_PRIORITIES = {"raw": -300, "mangle": -150, "dstnat": -100, "filter": 0, "security": 50, "srcnat": 100}
_BRIDGE_PRIORITIES = {"dstnat": -300, "filter": -200, "out": 100, "srcnat": 300}
_NAT_PRIORITY_HOOKS = {"dstnat": ("prerouting", "output"), "srcnat": ("postrouting", "input")}
"""The hooks in which a priority name is valid. The second hook requires nft 1.0.9."""
_PRIORITY = re.compile(r"(?:(?P<name>[a-z]+)(?P<offset>[+-]\d{1,9})?|(?P<number>-?\d{1,10}))")
_DEVICE_HOOKS = ("ingress", "egress")
_HOOKS_BY_TYPE = {
    "filter": (*IP_HOOKS, *_DEVICE_HOOKS),
    "nat": ("prerouting", "input", "output", "postrouting"),
    "route": ("output",),
}
_HANDLES = ("handle", "position", "index")
_OTHER_KINDS = frozenset({"ruleset", "table", "chain", "rule", "unknown"})
"""The kinds of statement that do not concern a named object."""


class Nft:
    """Interprets all nft scripts of one host."""

    def __init__(self, tables: Tables) -> None:
        self._tables = tables
        self._sets: Sets = {}
        self._texts: dict[str, tuple[NftStatement, ...]] = {}
        self._dormant: set[tuple[str, str]] = set()
        self.doubts: list[str] = []
        """The reasons why nft, or some of its releases, may reject statements that were applied."""

    def gather(self, texts: Sequence[str]) -> None:
        """Parse all nft scripts of a host and collect the named sets that they define.

        Raises UnsupportedRuleError if a script cannot be parsed or a set is unsupported.
        """
        for text in texts:
            self._texts[text] = statements(text)
            for statement in self._texts[text]:
                try:
                    self.gather_set(statement)
                except UnsupportedRuleError as error:
                    self.reject(statement, error)
        for named in self._sets.values():
            if problem := named.problem():
                message = f"cannot apply the nft set {named.statement.name}: {problem}"
                self.reject(named.statement, UnsupportedRuleError(message))

    def gather_set(self, one: NftStatement) -> None:
        """Apply the effect of an nft statement on the named sets, maps and other objects.

        Raises UnsupportedRuleError if the statement is unsupported.
        """
        if one.kind in _OTHER_KINDS:
            self._update_sets(one)
            return
        key = one.family, one.table, one.name
        if one.verb in ("add", "create") and one.kind != "element":
            named = self._sets.setdefault(key, NamedSet(statement=one))
            if one.kind in ("set", "map"):
                named.declare(one)
            else:
                named.declaration += (word for word in one.words if word not in ("\n", ";"))
        elif key not in self._sets:
            raise _invalid(one, f"{one.name} does not exist")
        elif one.verb in ("add", "create"):
            self._sets[key].elements += split_elements(one.words)
        elif (one.verb, one.kind) == ("delete", "element"):
            for element in split_elements(one.words):
                if element not in self._sets[key].elements:
                    self._sets[key].flags.add("dynamic")  # the element may be a part of a range
                    raise _unsupported(element, one)
                self._sets[key].elements[:] = [
                    other for other in self._sets[key].elements if other != element
                ]
        elif one.verb in ("flush", "delete") and not one.words:
            self._sets[key].elements.clear()
        else:
            raise _unsupported(f"{one.verb} {one.kind}", one)

    def _update_sets(self, one: NftStatement) -> None:
        """Empty the sets of deleted tables, and mark the sets that a rule modifies."""
        if one.kind == "rule":
            for verb, name in pairwise(one.words):
                named = self._sets.get((one.family, one.table, name[1:])) if name[0] == "@" else None
                if named is not None and verb in ("add", "update", "delete"):
                    named.flags.add("dynamic")
        elif one.kind == "ruleset" or (one.kind == "table" and one.verb in ("delete", "destroy")):
            for (family, table, _), named in self._sets.items():
                if one.family in ("", family) and one.table in ("", table):
                    named.elements.clear()

    def run(self, text: str) -> None:
        """Execute an nft script. Raises UnsupportedRuleError if nft would reject the script."""
        for statement in self._texts.get(text, ()):
            try:
                self.do(statement)
            except UnsupportedRuleError as error:
                self.reject(statement, error)

    def reject(self, statement: NftStatement, error: UnsupportedRuleError) -> None:  # noqa: ARG002
        """Handle a statement that is invalid or unsupported, by raising its error."""
        raise error

    def do(self, one: NftStatement) -> None:
        """Execute one nft statement.

        Raises UnsupportedRuleError if the statement is invalid or unsupported.
        """
        if one.verb == "destroy":
            self.doubts.append(f'"{one.text}" is not valid in nft 1.0.6')
        if one.kind == "ruleset":
            self._flush_ruleset(one)
        elif one.kind == "table":
            self._table(one)
        elif one.kind == "chain":
            self._chain(one)
        elif one.kind == "rule":
            self._rule(one)
        elif one.kind == "unknown":
            raise _unsupported(one.words[0], one)
        else:
            self._chains(one)  # ``gather`` has applied the statement, but its table must exist

    def _flush_ruleset(self, statement: NftStatement) -> None:
        if statement.verb != "flush":
            raise _unsupported(f"{statement.verb} ruleset", statement)
        for family, table in list(self._tables):
            if statement.family in ("", family):
                del self._tables[family, table]

    def _table(self, statement: NftStatement) -> None:
        key = statement.family, statement.table
        if statement.verb == "add" or (statement.verb == "create" and key not in self._tables):
            self._set_flags(key, self._tables.setdefault(key, {}), statement)
        elif statement.verb == "destroy":
            self._tables.pop(key, None)
        elif statement.verb == "delete":
            self._chains(statement)
            del self._tables[key]
        elif statement.verb == "flush":
            for chain in self._chains(statement).values():
                chain.rules.clear()
        else:
            raise _unsupported(f"{statement.verb} table", statement)

    def _set_flags(self, key: tuple[str, str], chains: dict[str, Chain], statement: NftStatement) -> None:
        flags = {word for part in properties_of(statement.words) if part[0] == "flags" for word in part[1:]}
        (self._dormant.add if "dormant" in flags else self._dormant.discard)(key)
        for chain in chains.values():
            chain.is_dormant = "dormant" in flags
        if unknown := flags - {"dormant", "owner", "persist", ","}:
            raise _unsupported(f"flags {min(unknown)}", statement)

    def _chains(self, statement: NftStatement) -> dict[str, Chain]:
        chains = self._tables.get((statement.family, statement.table))
        if chains is None:
            raise _invalid(statement, f"table {statement.family} {statement.table} does not exist")
        return chains

    def _find(self, statement: NftStatement) -> Chain:
        chain = self._chains(statement).get(statement.name)
        if chain is None:
            raise _invalid(statement, f"chain {statement.name} does not exist")
        return chain

    def _chain(self, statement: NftStatement) -> None:
        if statement.verb in ("add", "create"):
            chains = self._chains(statement)
            if statement.name not in chains:
                is_dormant = (statement.family, statement.table) in self._dormant
                chains[statement.name] = Chain(name=statement.name, is_dormant=is_dormant)
            elif statement.verb == "create":
                raise _invalid(statement, f"chain {statement.name} already exists")
            self._make_base(chains[statement.name], statement)
            return
        chain = self._find(statement)
        if statement.verb == "flush" and not statement.words:
            chain.rules.clear()
        elif statement.verb == "delete" and not statement.words:
            chains = self._chains(statement)
            used = any(rule.target == chain.name for other in chains.values() for rule in other.rules)
            if used:
                raise _invalid(statement, f"chain {statement.name} is still in use")
            del chains[statement.name]
        else:
            raise _unsupported(f"{statement.verb} chain", statement)

    def _make_base(self, chain: Chain, statement: NftStatement) -> None:
        for part in sorted(properties_of(statement.words), key=lambda part: part[0] != "type"):
            match part:
                case ["type", kind, "hook", hook, *rest] if hook in _HOOKS_BY_TYPE.get(kind, ()):
                    self._attach(chain, hook, rest, statement)
                    chain.translates = kind == "nat"
                    if chain.translates and chain.priority <= CONNTRACK_PRIORITY:
                        raise _invalid(statement, "the priority of a nat chain must be above -200")
                case ["policy", ("accept" | "drop") as policy]:
                    chain.accepts = policy == "accept"
                    chain.policy_line = statement.policy_line
                    chain.policy_text = (
                        f"nft chain {statement.family} {statement.table} {statement.name}: policy {policy}"
                    )
                    if not chain.hook:
                        raise _invalid(statement, "only a base chain has a policy")
                case ["comment", _]:
                    pass
                case _:
                    raise _unsupported(join_tokens(part), statement)

    def _attach(self, chain: Chain, hook: str, words: list[str], statement: NftStatement) -> None:
        """Attach a chain to a hook. ``words`` holds the devices and the priority."""
        start = words.index("priority") if "priority" in words else len(words)
        devices = tuple(unquoted(word) for word in words[1:start] if word not in "={,}")
        if bool(start) != (hook in _DEVICE_HOOKS) or (start and words[0] not in ("device", "devices")):
            raise _unsupported(join_tokens(words), statement)
        priority = self._priority(words[start + 1 :], hook, statement)
        if chain.hook and (chain.hook, chain.priority) != (hook, priority):
            raise _invalid(statement, f"chain {chain.name} already has another hook or priority")
        if not chain.hook:
            chain.born = 1 + sum(
                bool(other.hook) for some in self._tables.values() for other in some.values()
            )
        chain.hook, chain.priority, chain.devices = hook, priority, devices

    def _priority(self, words: list[str], hook: str, statement: NftStatement) -> int:
        names = _BRIDGE_PRIORITIES if statement.family == "bridge" else _PRIORITIES
        match = _PRIORITY.fullmatch("".join(words))
        if match is None or (match["name"] and match["name"] not in names):
            raise _unsupported(f"priority {join_tokens(words)}", statement)
        if match["number"]:
            return int(match["number"])
        name = match["name"]
        hooks = _NAT_PRIORITY_HOOKS.get(name, (hook,))
        if hook not in hooks:
            raise _invalid(statement, f"the priority {name} is not valid in the {hook} hook")
        if hook != hooks[0]:
            self.doubts.append(f'"priority {name}" in the {hook} hook requires nft 1.0.9')
        return names[name] + int(match["offset"] or 0)

    def _rule(self, statement: NftStatement) -> None:
        chain, words = self._find(statement), list(statement.words)
        at = len(chain.rules) if statement.verb == "add" else 0
        if statement.verb not in ("add", "insert") or (words and words[0] in ("handle", "position")):
            raise _unsupported(
                words[0] if words and words[0] in _HANDLES else f"{statement.verb} rule", statement
            )
        if words and words[0] == "index":
            if len(words) < 2 or not words[1].isdecimal():
                raise _unsupported("index", statement)
            at = int(words[1]) + (statement.verb == "add")
            if at > len(chain.rules) or at - (statement.verb == "add") >= len(chain.rules):
                raise _invalid(statement, f"there is no rule at index {words[1]}")
            words = words[2:]
        rules = read_rule(words, statement, self._sets)
        for rule in rules:
            if rule.target and rule.target not in self._chains(statement):
                raise _invalid(statement, f"chain {rule.target} does not exist")
            if rule.target and self._chains(statement)[rule.target].hook:
                raise _invalid(statement, f"a rule cannot jump to the base chain {rule.target}")
        chain.rules[at:at] = rules


def _unsupported(word: str, statement: NftStatement) -> UnsupportedRuleError:
    return UnsupportedRuleError(f'cannot evaluate "{word}" in "{statement.text}"')


def _invalid(statement: NftStatement, problem: str) -> UnsupportedRuleError:
    return UnsupportedRuleError(f'cannot apply "{statement.text}": {problem}')
