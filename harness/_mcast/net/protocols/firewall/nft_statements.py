"""Parse nft scripts into statements that add, flush or delete objects.

This follows nft(8) 1.0.6 and supports comments, quoted strings, ``define``, blocks and single commands. A
table block is expanded into statements for the table, its chains and sets, and then its rules. Rule bodies
remain tokens, which ``read_rule`` interprets.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from .nft_literals import is_constant, is_identifier
from .rules import UnsupportedRuleError

_WORD = re.compile(
    r'(?P<skip>[^\S\n]+|\\\n|#[^\n]*)|"[^"\n]*"|\n|[!=<>]=|<<|>>|[{};,()=<>!&|^"]|[^\s{};,()=<>!&|^"#]+'
)
_VARIABLE = re.compile(r"\$(\w+)")
_MAX_EXPANSION = 20_000_000
"""The number of characters that variables may expand to. Nested variables can grow exponentially."""
FAMILIES = ("ip", "ip6", "inet", "arp", "bridge", "netdev")
VERBS = ("add", "create", "insert", "replace", "delete", "destroy", "flush", "rename", "list", "reset")
_ENDS = frozenset({"\n", ";"})
_KINDS = frozenset({"table", "chain", "rule", "set", "map", "element", "ruleset"})
_OBJECTS = frozenset({"counter", "quota", "limit", "ct", "flowtable", "secmark", "synproxy"})
"""The other types of named object that an nft table can contain."""
_CHAIN_PROPERTIES = frozenset({"type", "policy", "comment", "flags", "device", "devices"})
_BEFORE_VARIABLE = re.compile(
    r"[sd]addr|[sd]port|[io]if(?:name)?|state|type|protocol|l4proto|nexthdr|mark|dscp|to|priority"
    r"|policy|jump|goto|vmap|set|[!=<>]?=|[{,.:<>&-]"
)
"""Matches the tokens that a variable may follow. Unlike a macro, it can only stand for a value."""
_LIST_TOKENS = frozenset("{,}")


@dataclass(frozen=True, slots=True, kw_only=True)
class NftStatement:
    """One nft command. Its ``kind`` is "unknown" if it cannot be parsed.

    ``words`` holds the tokens inside the command's braces or, if the command adds a rule, the body of that
    rule. ``line`` is the number of its first line, and ``policy_line`` is the line of a chain's policy.
    """

    verb: str
    kind: str
    family: str = "ip"
    table: str = ""
    name: str = ""
    words: tuple[str, ...] = ()
    text: str = ""
    line: int = 0
    policy_line: int = 0
    is_member: bool = False
    """Whether the command appears in the block of a table."""


class Expansion(NamedTuple):
    """A script without its variables, with the same line numbers.

    ``definitions`` holds the numbers of the lines that defined variables. References to the ``undefined``
    variables remain in the text.
    """

    text: str
    definitions: set[int]
    undefined: list[str]


def unquoted(word: str) -> str:
    """Strip the surrounding quotes from a token."""
    return word[1:-1] if len(word) > 1 and word[0] == word[-1] == '"' else word


def statements(text: str) -> tuple[NftStatement, ...]:
    """Parse a script into statements, in order. Raises UnsupportedRuleError if it cannot be parsed."""
    return tuple(_Reader(expand_variables(text).text).read())


def syntax_doubts(text: str) -> list[str]:
    """Return the reasons why nft may reject a script, as far as its statements do not show them.

    Raises UnsupportedRuleError if the script cannot be parsed.
    """
    expander = _Expander(text)
    reader = _Reader(expander.expand().text)
    tuple(reader.read())
    return [*expander.doubts, *reader.doubts]


def expand_variables(text: str) -> Expansion:
    """Replace the variables of a script with their values, and blank their definitions.

    Raises UnsupportedRuleError if the result would be too large.
    """
    if "$" not in text and "define" not in text:
        return Expansion(text, set(), [])
    return _Expander(text).expand()


class _Expander:
    def __init__(self, text: str) -> None:
        self._tokens = _WORD.finditer(text)
        self._values: dict[str, str] = {}
        self._result = Expansion("", set(), [])
        self._line = 1
        self._left = _MAX_EXPANSION
        self._scopes: list[set[str]] = [set()]
        self.doubts: list[str] = []

    def expand(self) -> Expansion:
        pieces, previous = [], "\n"
        for token in self._tokens:
            word = token[0]
            if word in ("define", "redefine") and previous in (*_ENDS, "{"):
                pieces.append(self._define(word))
                continue
            self._line += word.count("\n")
            if word == "{":
                self._scopes.append(set())
            elif word == "}" and len(self._scopes) > 1:
                self._scopes.pop()
            elif word.isspace() and word.strip(" \t\n"):
                self.doubts.append("nft accepts only spaces and tabs as white space, and no CRLF")
            pieces.append(word if token["skip"] else self._substitute(word, previous))
            if not token["skip"] and not (word == "\n" and previous in ("{", ",")):
                previous = word
        return self._result._replace(text="".join(pieces))

    def _define(self, keyword: str) -> str:
        """Consume a definition, and return its replacement. An invalid definition is kept."""
        words, depth, first, end = [keyword], 0, self._line, ""
        for token in self._tokens:
            if not depth and token[0] in _ENDS:
                end = token[0]
                break
            self._line += token[0].count("\n")
            depth += (token[0] == "{") - (token[0] == "}")
            if not token["skip"] and token[0] != "\n":
                words.append(self._substitute(token[0], words[-1]))
        blank = "\n" * (self._line - first) + end
        lines, self._line = range(first, self._line + 1), self._line + end.count("\n")
        if depth or len(words) < 4 or words[2] != "=":
            return join_tokens(words) + blank
        is_repeated = keyword == "define" and self._is_visible(words[1])
        if is_repeated or not is_identifier(words[1]) or not is_constant(words[3:]):
            self.doubts.append(f"the definition of ${words[1]} in line {first} may be invalid")
        self._scopes[-1].add(words[1])
        self._values[words[1]] = join_tokens(words[3:])
        self._result.definitions.update(lines)
        return blank

    def _is_visible(self, name: str) -> bool:
        return any(name in scope for scope in self._scopes)

    def _substitute(self, word: str, previous: str) -> str:
        if word.startswith('"') or "$" not in word:
            return word
        # These two keywords also introduce declarations, in which a name cannot be a variable.
        is_name = previous in ("type", "set") and self._values.get(word[1:], "")[:1].isalpha()
        is_visible = word.startswith("$") and self._is_visible(word[1:])
        if is_name or not is_visible or not _BEFORE_VARIABLE.fullmatch(previous):
            self.doubts.append(f"{word} may be invalid in line {self._line}")

        def value(reference: re.Match[str]) -> str:
            if reference[1] not in self._values:
                self._result.undefined.append(reference[0])
            found = self._values.get(reference[1], reference[0])
            self._left -= len(found)
            if self._left < 0:
                raise UnsupportedRuleError("cannot parse the nft ruleset: its variables are too large")
            # A set inside a set contributes its elements.
            return found.strip("{} ,") if previous in ("{", ",") else found

        return _VARIABLE.sub(value, word)


class _Reader:
    def __init__(self, text: str) -> None:
        self._words: list[str] = []
        self._lines: list[int] = []
        self._at = 0
        self.doubts: list[str] = []
        line = 1
        for token in _WORD.finditer(text):
            if token[0] == '"':
                raise UnsupportedRuleError(
                    f"cannot parse the nft ruleset: a quote in line {line} is not closed"
                )
            if token["skip"] is None:
                self._words.append(token[0])
                self._lines.append(line)
            line += token[0].count("\n")

    def read(self) -> Iterator[NftStatement]:
        while self._skip_blank():
            verb = self._next() if self._peek() in VERBS else "add"
            yield from self._command(NftStatement(verb=verb, kind="unknown", line=self._line()))

    # --- tokens ---------------------------------------------------------------------------------------------

    def _line(self) -> int:
        return self._lines[min(self._at, len(self._lines) - 1)]

    def _next(self) -> str:
        if self._at >= len(self._words):
            raise UnsupportedRuleError("cannot parse the nft ruleset: a brace is not closed")
        self._at += 1
        return self._words[self._at - 1]

    def _peek(self) -> str:
        return self._words[self._at] if self._at < len(self._words) else "\n"

    def _doubt(self, problem: str) -> None:
        self.doubts.append(f"{problem} in line {self._line()}")

    def _name(self) -> str:
        if not is_identifier(self._peek()):
            self._doubt(f'"{unquoted(self._peek())}" is quoted, reserved or otherwise not a valid name')
        return unquoted(self._next())

    def _check_line_breaks(self, words: Sequence[str], depth: int = 0) -> None:
        """Record a doubt if a line ends in the middle of an element."""
        previous, is_broken = "{", False
        for word in words:
            if word == "\n":
                is_broken = depth > 0
                continue
            if is_broken and _LIST_TOKENS.isdisjoint((previous, word)):
                self._doubt("a line break splits an element of the set that ends")
            depth += (word == "{") - (word == "}")
            previous, is_broken = word, False

    def _skip_blank(self) -> bool:
        """Skip empty statements, and return whether any token remains."""
        while self._peek() in _ENDS and self._at < len(self._words):
            self._at += 1
        return self._at < len(self._words)

    def _until_end(self) -> list[str]:
        """Consume the tokens up to the end of the statement. Braces may span several lines."""
        found: list[str] = []
        depth = 0
        while depth or self._peek() not in (*_ENDS, "}"):
            word = self._next()
            depth += (word == "{") - (word == "}")
            found.append(word)
        return found

    def _members(self) -> Iterator[int]:
        """Consume the braces of a block. In between, yield the line number at the start of each statement."""
        self._next()
        while self._skip_blank() and self._peek() != "}":
            yield self._line()
            if self._peek() not in _ENDS:
                self._doubt("a semicolon or a line break is missing")
        self._next()

    # --- commands -------------------------------------------------------------------------------------------

    def _unknown(self, place: NftStatement, *read: str) -> NftStatement:
        words = (*read, *self._until_end()) or (self._next(),)
        return replace(place, kind="unknown", words=words, text=f"nft {join_tokens(words)}")

    def _command(self, place: NftStatement) -> Iterator[NftStatement]:
        kind = self._peek()
        if place.verb in ("list", "reset"):
            if (place.verb, *self._until_end()) != ("list", "ruleset"):
                self._doubt(f'the model cannot validate "{place.verb}"')
        elif kind not in _KINDS | _OBJECTS:
            yield self._unknown(place)
        elif kind == "ruleset":
            self._next()
            family = self._next() if self._peek() in FAMILIES else ""
            yield replace(place, kind=kind, family=family, text=f"nft {place.verb} ruleset")
        else:
            place = replace(place, kind=self._kind())
            family = self._next() if self._peek() in FAMILIES else "ip"
            place = replace(place, family=family, table=self._name())
            if self._peek() == "{" and place.verb != "add":
                self._doubt(f'the model cannot validate a block after "{place.verb}"')
            rules: list[NftStatement] = []
            yield from self._table(place, rules) if kind == "table" else self._object(place, rules)
            yield from rules
        if self._peek() not in _ENDS:
            yield self._unknown(place)

    def _kind(self) -> str:
        kind = self._next()
        return f"ct {self._next()}" if kind == "ct" else kind

    def _table(self, place: NftStatement, rules: list[NftStatement]) -> Iterator[NftStatement]:
        """Parse a table. Its rules are appended to ``rules``, so that they follow all chains and sets."""
        flags: list[str] = []
        members: list[NftStatement] = []
        for line in self._members() if self._peek() == "{" else ():
            member = replace(place, verb="add", line=line, is_member=True)
            if self._peek() in {"chain", "set", "map", *_OBJECTS}:
                members += self._object(replace(member, kind=self._kind()), rules)
            elif self._peek() in ("flags", "comment"):
                flags += [*self._until_end(), ";"]
            else:
                members.append(self._unknown(member))
        yield _with_words(place, flags)
        yield from members

    def _object(self, place: NftStatement, rules: list[NftStatement]) -> Iterator[NftStatement]:
        """Parse the name and the body of a chain, a set, a rule or another object."""
        place = replace(place, name=self._name())
        if place.kind == "chain" and self._peek() == "{" and place.verb not in ("add", "create"):
            self._doubt(f'the model cannot validate a block after "{place.verb}"')
        if place.kind == "chain" and self._peek() == "{":
            yield self._chain(place, rules)
            return
        words = self._until_end()
        is_block = place.kind != "rule" and words[:1] == ["{"] and words[-1] == "}"
        body = words[1:-1] if is_block else words
        if place.kind != "rule" and not is_block and (body or place.is_member):
            self._doubt("braces are missing")
        self._check_line_breaks(body, depth=place.kind == "element")
        yield _with_words(place, body)

    def _chain(self, place: NftStatement, rules: list[NftStatement]) -> NftStatement:
        properties: list[str] = []
        for line in self._members():
            words = self._until_end()
            self._check_line_breaks(words)
            if words[0] == "policy":
                place = replace(place, policy_line=line)
            if words[0] in _CHAIN_PROPERTIES:
                properties += [*words, ";"]
            else:
                rules.append(_with_words(replace(place, verb="add", kind="rule", line=line), words))
        return _with_words(place, properties)


def _with_words(place: NftStatement, words: list[str]) -> NftStatement:
    shown = [word for word in words if word != "\n"]
    text = f"nft {place.verb} {place.kind} {place.family} {place.table} {place.name} {join_tokens(shown)}"
    return replace(place, words=tuple(shown if place.kind == "rule" else words), text=text.rstrip())


def properties_of(words: Sequence[str]) -> Iterator[list[str]]:
    """Split the body of a table, a chain or a set into its properties."""
    found: list[str] = []
    depth = 0
    for word in (*words, ";"):
        depth += (word == "{") - (word == "}")
        if word in _ENDS and not depth and found:
            yield found
            found = []
        elif word != "\n" and (depth or word != ";"):
            found.append(word)


def join_tokens(words: Sequence[str]) -> str:
    """Join tokens with conventional spacing for display."""
    return re.sub(r" ([,;)])|(\() ", r"\1\2", " ".join(words))
