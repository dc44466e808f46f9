"""Find the parts of nft scripts that are not known to load with nft 1.0.6.

The evaluator collects all named objects in advance. The validator also tracks when each object exists.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence

from .nft import Nft
from .nft_clauses import COUNTERS, ClauseValidator
from .nft_literals import DURATION, STRING
from .nft_rules import read_clauses
from .nft_statements import NftStatement, properties_of, syntax_doubts
from .nft_values import (
    MAX_KEY_PARTS,
    SELECTORS_BY_TYPE,
    Declaration,
    MissingInterfaceError,
    data_type,
    read_elements,
    require,
)
from .placement import placement_doubts
from .rules import Tables

_NUMBER = r"(?:0|[1-9]\d{0,8})"
_SET = {
    "flags": r"interval(?: , timeout)?|timeout(?: , (?:interval|dynamic))?|dynamic(?: , timeout)?",
    "timeout": DURATION,
    "size": r"[1-9]\d{0,6}",
    "policy": "performance|memory",
    "auto-merge": "",
    "counter": "",
    "comment": STRING,
    "elements": r"= \{ .* \}",
}
_PROPERTIES = {
    "table": {"comment": STRING},
    "chain": {
        "type": rf"\w+ hook \w+ priority (?:(?:- ?)?{_NUMBER}|[a-z]+(?:(?: ?\+ ?| - ?){_NUMBER})?)",
        "policy": "accept|drop",
        "comment": STRING,
    },
    "set": _SET | dict.fromkeys(("type", "typeof"), "[^:]+"),
    "map": _SET | dict.fromkeys(("type", "typeof"), "[^:]+ : verdict"),
    "counter": {"packets": COUNTERS.removeprefix("packets "), "comment": STRING},
}
"""The syntax of the properties of each kind of object."""


class NftValidator(Nft):
    """Applies scripts like ``Nft``, and records a doubt about each statement that it cannot validate."""

    def __init__(self, tables: Tables, interfaces: Collection[str]) -> None:
        super().__init__(tables)
        self._interfaces = interfaces
        self._objects: dict[tuple[str, str], dict[str, Declaration]] = {}
        self._chain_types: dict[tuple[str, str, str], str] = {}
        self.used_tables: set[tuple[str, str]] = set()

    def run(self, text: str) -> None:
        """Validate and execute a script. Raises UnsupportedRuleError if nft would reject it."""
        self.doubts += syntax_doubts(text)
        super().run(text)
        self._check_elements()
        self._check_map_targets()

    def do(self, one: NftStatement) -> None:
        """Validate and execute a statement. Raises UnsupportedRuleError if it is invalid or unsupported."""
        if not one.is_member and one.kind != "rule":
            self._check_map_targets()
        if one.verb in ("flush", "delete"):
            self.doubts += placement_doubts(self._tables)
            self._check_elements()
        self.used_tables.add((one.family, one.table))
        try:
            self._check(one)
        except MissingInterfaceError as error:
            self.doubts.append(f'the interface {error} does not exist in "{one.text}"')
        except ValueError as error:
            self.doubts.append(f'the model cannot validate "{error}" in "{one.text}"')
        super().do(one)
        for key in self._objects.keys() - self._tables.keys():
            del self._objects[key]

    def _check_elements(self) -> None:
        for objects in self._objects.values():
            for name, declaration in objects.items():
                if conflict := declaration.find_conflict():
                    self.doubts.append(f"the {declaration.kind} {name} has {conflict}")

    def _check_map_targets(self) -> None:
        for key, objects in self._objects.items():
            chains = self._tables.get(key, {})
            for name, declaration in objects.items():
                elements = declaration.elements if declaration.kind == "map" else ()
                for target in sorted({element.chain for element in elements} - {""}):
                    if target not in chains or chains[target].hook:
                        self.doubts.append(f"the map {name} cannot jump to {target}")

    def _check(self, one: NftStatement) -> None:
        """Raise ValueError, with the offending text, unless a statement is known to be valid."""
        objects = self._objects.setdefault((one.family, one.table), {})
        is_set = one.name in objects and objects[one.name].kind in ("set", "map")
        if one.kind == "rule":
            self._check_rule(one, objects)
        elif one.kind == "element":
            require(one.verb == "add" and is_set, f"{one.verb} element")
            self._add_elements(objects[one.name], one.words)
        elif one.verb in ("add", "create"):
            self._declare(one, objects)
        elif one.kind in ("ruleset", "table", "chain"):
            require(not one.words, one.verb)
        else:
            require(one.verb == "flush" and is_set and objects[one.name].kind == one.kind, one.verb)
            objects[one.name].elements.clear()

    def _check_rule(self, one: NftStatement, objects: dict[str, Declaration]) -> None:
        require(one.words[:1] != ("index",), "index")
        rule, clauses = read_clauses(one, self._sets)
        if rule.problem:
            self.doubts.append(f'{rule.problem} in "{one.text}"')
        else:
            ClauseValidator(one.family, objects, self._interfaces).check_rule(rule, clauses)

    def _declare(self, one: NftStatement, objects: dict[str, Declaration]) -> None:
        require(one.kind in _PROPERTIES, one.kind)
        tokens = _read_properties(one.words, _PROPERTIES[one.kind])
        properties = {name: " ".join(words) for name, words in tokens.items() if name != "elements"}
        if one.kind == "chain" and "type" in tokens:
            chain = self._tables.get((one.family, one.table), {}).get(one.name)
            key, kind = (one.family, one.table, one.name), tokens["type"][0]
            require(
                chain is None or (chain.hook and self._chain_types.get(key) == kind), "another chain type"
            )
            self._chain_types[key] = kind
        if one.kind in ("table", "chain"):
            return
        declaration = Declaration(kind=one.kind, properties=properties)
        if one.kind in ("set", "map"):
            require(one.words and one.words[-1] in ("\n", ";", "}"), "a property without a final semicolon")
            _describe_set(declaration)
        require(one.verb == "add" or one.name not in objects, one.verb)
        require(
            objects.setdefault(one.name, declaration) == declaration, f"another declaration of {one.name}"
        )
        if "elements" in tokens:
            self._add_elements(objects[one.name], tokens["elements"][2:-1])

    def _add_elements(self, declaration: Declaration, words: Sequence[str]) -> None:
        require("counter" in declaration.properties or "counter" not in words, "counter")
        is_map = declaration.kind == "map"
        declaration.elements += read_elements(declaration.keys, words, self._interfaces, is_map=is_map)


def _read_properties(words: Sequence[str], patterns: Mapping[str, str]) -> dict[str, list[str]]:
    properties: dict[str, list[str]] = {}
    for name, *values in properties_of(words):
        is_valid = name in patterns and re.fullmatch(patterns[name], " ".join(values), re.ASCII)
        require(is_valid and name not in properties, " ".join((name, *values)))
        properties[name] = values
    return properties


def _describe_set(declaration: Declaration) -> None:
    """Derive the keys and flags of a set or map from its properties."""
    properties = declaration.properties
    require(("type" in properties) != ("typeof" in properties), "the type")
    parts = (properties.get("type") or properties["typeof"]).removesuffix(" : verdict").split(" . ")
    require(len(parts) <= MAX_KEY_PARTS, "the length of the key")
    for part in parts:
        name = part if "type" in properties else data_type(part)
        require(name in SELECTORS_BY_TYPE, name)
        declaration.keys += SELECTORS_BY_TYPE[name][:1]
    declaration.flags = set(properties.get("flags", "").split()) - {","} | properties.keys() & {"timeout"}
    can_merge = "interval" in declaration.flags and len(parts) == 1 and declaration.kind == "set"
    require(can_merge or "auto-merge" not in properties, "auto-merge")
