"""Applies configuration commands to a Junos configuration in either notation."""

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace

from ..configs.base.line_coverage import LineCoverage
from ..configs.base.ports import parse_port_list
from ..configs.syntax.junos_commands import EDITING_VERBS, NAVIGATION, JunosCommand, JunosSession
from ..configs.syntax.junos_paths import tree
from ..configs.syntax.junos_tree import JunosNode
from ..outputs.base.text import Line
from .editor import Command, CommandError, Editor, Entry
from .status import TicketLineStatus

_Path = tuple[str, ...]
_WITHOUT_EFFECT = {
    TicketLineStatus.NAVIGATION: re.compile(
        r"configure(?: private| exclusive)?|load set terminal|cli|\^D|\{[\w:-]+\}"
    ),
    TicketLineStatus.READ_ONLY: re.compile(r"(?:run )?(?:show|status|ping|traceroute)(?: [^;]*)?"),
    TicketLineStatus.SAVE: re.compile(r"save \S+"),
    TicketLineStatus.COMMENT: re.compile(r"annotate .*"),
}
_COMMIT_OPTIONS = re.compile(
    r'(?: *(?:check|and-q\S*|sync\w*|full|conf\w*(?: \d+)?|comment (?:"[^"]*"|\S+)|\| display detail))*'
)
_ONE_VALUE = re.compile(
    r"speed|link-speed|link-mode|periodic|minimum-links|device-count|time-zone|location|contact|input|output"
    r"|encapsulation|vni|\S*(?:priority|interval|-time|timeout|metric|preference)|cost|(?:peer|local)-as"
    r"|autonomous-system|(?:router|system)-id|(?:local|virtual-gateway)-address|route-distinguisher"
    r"|vtep-source-interface|instance-type|admin-key|configuration-name|revision-level"
)
"""Matches the single-valued keywords that the parser does not read."""
_ALTERNATIVES = ({"active", "passive"}, {"enable", "disable"}, {"accept", "discard", "reject", "next-hop"})
"""The keywords that replace each other. A policy can both accept a route and set its next hop."""
_REMAINS = re.compile(
    r".* (?:(?:family|unit|address|interface) \S+|lacp|l2-querier)|vlans \S+|protocols \S+(?: vlan \S+)?"
)
"""Matches a statement that stays in the configuration when the last statement below it is deleted."""
_PORT = re.compile(r"(?:ge|xe|et|fe|mge)-[\d/:]+")
_UNCONFIRMED = 'Junos rolls this commit back unless it is confirmed; add "commit" after it'
_RANGE = re.compile(r"\[(\d[\d, -]*)\]")


@dataclass(eq=False, kw_only=True)
class Statement(Entry):
    """A ``set`` or ``deactivate`` statement."""

    verb: str
    path: _Path


class JunosEditor(Editor):
    """Edits a configuration as a list of ``set`` and ``deactivate`` statements."""

    def __init__(self, lines: Sequence[Line], ports: Collection[str]) -> None:
        super().__init__()
        self._ports = ports
        self._session = JunosSession()
        self._not_found: dict[Command, _Path] = {}
        coverage = LineCoverage(source="", lines=lines)
        self._load(tree(coverage), ())
        # Comments may identify the platform, and lines that are not understood must remain visible.
        parsed = {entry.origin for entry in self.entries}
        for line in lines:
            is_unknown = not coverage.is_decided(line) and not line.text.endswith(("{", ";"))
            if line.number not in parsed and (line.text.startswith("#") or is_unknown):
                self.entries.append(Entry(text=line.text.strip(), origin=line.number))
        self._commits = [list(self.entries)]

    def _load(self, node: JunosNode, path: _Path) -> None:
        lines = node.lines or node.openers
        origin = lines[-1].number if lines else 0
        if path and (node.lines or not node.children):
            self.entries.append(_statement("set", path, origin=origin))
        for word, child in node.children.items():
            self._load(child, (*path, word))
        if node.is_off:
            self.entries.append(_statement("deactivate", path, origin=origin or self.entries[-1].origin))

    def lines(self) -> list[tuple[str, Entry]]:
        """Return the statements. A statement can be deactivated only after it has been set."""
        return sorted(super().lines(), key=lambda line: line[0].startswith("deactivate "))

    def settings(self) -> Iterator[tuple[str, Entry]]:
        """Yield the statements, except for those that a longer statement implies."""
        statements = self.below(())
        implied = {entry.path[:end] for entry in statements for end in range(len(entry.path))}
        for entry in statements:
            if entry.verb != "set" or entry.path not in implied:
                yield entry.text, entry

    def finish(self) -> None:
        """Report the deletions that found nothing, and the commands for ports that may not exist."""
        super().finish()
        for command, path in self._not_found.items():
            if not self.below(path):  # tickets often clear a statement before they set it
                self._doubt("the configuration does not contain this statement", [command])
        self._not_found.clear()
        for entry in self.below(("interfaces",)):
            name = "".join(entry.path[1:2])
            # Junos does not list unconfigured ports, so a port that is put into service is assumed to exist.
            if entry.causes and _PORT.fullmatch(name) and name not in self._ports:
                statements = self.below(entry.path[:2])
                if not any(other.origin or {"family", "802.3ad"} & {*other.path} for other in statements):
                    self._doubt(f"the configuration has no interface {name}", entry.causes)

    def _execute(self, text: str) -> TicketLineStatus:
        command = self._session.interpret(text)
        verb, rest, words = command.verb, command.rest, command.words
        for status, pattern in _WITHOUT_EFFECT.items():
            if pattern.fullmatch(f"{verb} {rest}".strip()):
                return status
        self.is_live = verb == "commit" and words[:1] != ("check",)
        if verb == NAVIGATION:
            return TicketLineStatus.NAVIGATION
        status = TicketLineStatus.NO_EFFECT
        match verb, words:
            case "commit", _ if _COMMIT_OPTIONS.fullmatch(rest):
                self._commits += [list(self.entries)] if self.is_live else []
                self._timers.clear()  # "commit check" also confirms a commit.
                if re.search(r"\bconf", re.sub(r'comment (?:"[^"]*"|\S+)', "", rest)):
                    self._timers = dict.fromkeys(self._causes, _UNCONFIRMED)
                status = TicketLineStatus.SAVE if self.is_live else TicketLineStatus.READ_ONLY
            case "rollback", () | (_,):
                self._roll_back(rest or "0")
            case "wildcard", ("range", *_):
                self._apply_range(rest.partition(" ")[2], command.level)
            case _:
                self._edit(command)
        return status

    def _roll_back(self, number: str) -> None:
        if number not in map(str, range(len(self._commits))):
            raise CommandError("this rollback restores a configuration that is not in the input")
        self._remove(self.entries, set(self.entries) - set(self._commits[-1 - int(number)]))
        self.entries[:] = self._commits[-1 - int(number)]

    def _apply_range(self, text: str, level: _Path) -> None:
        """Apply a command once for each number in its bracketed ranges."""
        match = _RANGE.search(text)
        if match is None:
            self._edit(replace(JunosSession().interpret(text), level=level))
            return
        if (numbers := parse_port_list(match[1])) is None:
            raise CommandError("this is not a valid range")
        size = len(self.entries)
        for number in numbers:
            self._apply_range(text[: match.start()] + number + text[match.end() :], level)
        if len(self.entries) < size:  # a range may include ports that have nothing to delete
            self._not_found.pop(self._causes[0], None)

    # --- statements -----------------------------------------------------------------------------------------

    def _edit(self, command: JunosCommand) -> None:
        verb, words = command.verb, command.words
        keywords = {"rename": {"to"}, "copy": {"to"}, "insert": {"before", "after"}}.get(verb, set())
        if at := next((index for index, word in enumerate(words) if word in keywords), 0):
            source, name = command.path(words[:at]), words[at + 1 :]
            self._relocate(verb, source, (*source[: -len(name)], *name), is_after=words[at] == "after")
            return
        if verb not in EDITING_VERBS:
            raise CommandError("the effect of this command on the configuration is unknown")
        if not (command.level or words):
            raise CommandError("this command does not name a statement")
        for path in command.statements():
            if verb == "set":
                self._set(path)
            elif verb == "delete":
                self._delete(path)
            else:
                self._activate(path, is_active=verb == "activate")

    def below(self, path: _Path) -> list[Statement]:
        """Return the statements whose path starts with ``path``."""
        statements = (entry for entry in self.entries if isinstance(entry, Statement))
        return [entry for entry in statements if entry.path[: len(path)] == path]

    def _set(self, path: _Path) -> None:
        if any(entry.verb == "set" for entry in self.below(path)):
            return
        if has_one_value("".join(path[-2:-1])):
            replaced = [entry for entry in self.below(path[:-1]) if len(entry.path) == len(path)]
        else:
            others = next((words for words in _ALTERNATIVES if path[-1] in words), set())
            others = others - {"next-hop"} if "then" in path else others
            replaced = [entry for word in others for entry in self.below((*path[:-1], word))]
        if path[-1] != "enable" or path[0] != "interfaces":  # the default of an interface is not saved
            self._add("set", path)
        self._remove(self.entries, replaced)

    def _add(self, verb: str, path: _Path) -> None:
        """Insert a statement after the last statement that shares the longest part of its path."""
        relatives = (self.below(path[:end]) for end in range(len(path), 0, -1))
        closest = next(filter(None, relatives), None)
        position = self.entries.index(closest[-1]) + 1 if closest else len(self.entries)
        self.entries.insert(position, _statement(verb, path, causes=self._causes))

    def _delete(self, path: _Path) -> None:
        entries = self.below(path)
        is_default = path[-1] in {"disable", "description"} and self.below(path[:-1])
        if not entries and not is_default:
            self._not_found[self._causes[0]] = path
        for end in range(len(path) - 1, 0, -1) if entries else ():
            if _REMAINS.fullmatch(" ".join(path[:end])):
                if len(self.below(path[:end])) == len(entries):
                    self._add("set", path[:end])
                break
        self._remove(self.entries, entries)

    def _activate(self, path: _Path, *, is_active: bool) -> None:
        entries = self.below(path)
        if not entries:
            raise CommandError("the configuration does not contain this statement")
        # The curly-brace notation attaches "inactive:" to a keyword together with its value.
        has_value = {len(entry.path) for entry in entries} == {len(path) + 1}
        paths = {path, entries[0].path} if has_value else {path}
        marks = [entry for entry in entries if entry.verb == "deactivate" and entry.path in paths]
        for entry in entries if is_active == bool(marks) else ():
            entry.causes = self._causes  # a report may cite any statement that comes into or out of effect
        if is_active:
            self._remove(self.entries, marks)
        elif not marks:
            self._add("deactivate", path)

    def _relocate(self, verb: str, source: _Path, target: _Path, *, is_after: bool) -> None:
        """Apply ``rename``, ``copy`` or ``insert``. The references to a renamed item do not change."""
        entries, others = self.below(source), self.below(target)
        if not entries or source == target or bool(others) != (verb == "insert"):
            raise CommandError("the source of this command is missing, or its destination is not valid")
        path = source if verb == "insert" else target
        copies = [_statement(e.verb, (*path, *e.path[len(source) :]), causes=self._causes) for e in entries]
        if verb == "insert":
            position = self.entries.index(others[-1]) + 1 if is_after else self.entries.index(others[0])
        else:
            position = self.entries.index(entries[-1]) + 1
        self.entries[position:position] = copies
        self._remove(self.entries, () if verb == "copy" else entries)


def _statement(verb: str, path: _Path, *, origin: int = 0, causes: tuple[Command, ...] = ()) -> Statement:
    return Statement(text=f"{verb} {format_path(path)}", verb=verb, path=path, origin=origin, causes=causes)


def format_path(path: Sequence[str]) -> str:
    """Join the words of a statement, with quotes around each word that has a special character."""
    return " ".join(word if re.fullmatch(r"[\w./:<>*@+,-]+", word) else f'"{word}"' for word in path)


def has_one_value(keyword: str) -> bool:
    """Return whether a new value of a keyword is known to replace the old value."""
    is_parsed = JunosNode(word=keyword, children={"": JunosNode(word="")}).has_value
    return is_parsed or _ONE_VALUE.fullmatch(keyword) is not None
