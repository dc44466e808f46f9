"""Syntax parser for RouterOS exports that builds a table for each menu and a row for each item.

A menu path appears on its own line, followed by ``add`` and ``set`` commands, or on the same line as a
command. Version 7 may also separate all path components with slashes. ``set`` modifies an existing item, so
it can be the first command that mentions a row. The syntax follows the output of ``/export`` and the
documentation on the command line and scripting.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import SECOND_CONFIGURATION, LineCoverage

PROMPT = re.compile(r"^\[[^\]@\s]+@[^\]]{1,80}\] ?(?P<menu>/?[\w /-]{0,80})> ?(?P<command>.*)$")
_VERBS = frozenset({"add", "set", "remove", "disable", "enable", "unset", "print", "export", "move", "edit"})
_WITHOUT_EFFECT = frozenset({"print", "export", ":log", ":put", ":delay", ":beep"})
_INTERACTIVE = re.compile(r"[^=\[]*|(?:\S+ ){0,3}/?(?:monitor\S*|ping|torch|traceroute|get|find) .*")
"""Matches the other input at a prompt that changes nothing, such as the name of a submenu."""
_LINK_MENUS = ("interface bridge", "interface bonding", "interface vlan")
_LIST_MENUS = (
    *_LINK_MENUS,
    *(f"interface bridge {name}" for name in ("port", "vlan", "mdb")),
    "interface list member",
    "ip address",
    "ip dhcp-client",
)
"""The modelled menus that have several items, so that a command must select its items."""
_WRAPPED_LENGTH = 78
_PROSE = re.compile(r"(?: |\w )[A-Za-z ,.]+")
_BOOLEANS = {"true": "yes", "false": "no"}
_ROOTS = frozenset({"interface", "ip", "ipv6", "routing", "system", "tool", "queue", "user", "snmp"})
_QUOTED = r'"(?:[^"\\]|\\.){0,4000}"'
WORD = re.compile(
    rf"(?P<key>[\w.-]{{1,60}})=(?P<value>{_QUOTED}|\[[^\]]{{0,400}}\]|[^\s\"]*)"
    rf"|(?P<find>\[[^\]]{{0,400}}\])|(?P<word>{_QUOTED}|\S{{1,4000}})"
)
_PART = re.compile(r'(?:"(?:[^"\\]|\\.)*"?|\{[^}]*\}?|(?<=\S)#|[^;#])+|#.*')
"""Matches one of the commands in a line, which are separated by semicolons, or a trailing comment."""
_NAMES = {"name": ("name", "default-name"), "default-name": ("default-name", "name")}
"""The two properties that identify a port. They have the same value unless the port has been renamed."""
_MAX_ROWS_SEARCHED = 2_000_000
"""The maximum total number of menu items that are searched to find the targets of ``set`` commands."""


@dataclass(slots=True, kw_only=True)
class Row:
    """One item of a RouterOS menu, such as a bridge port, with its settings and the lines that set them."""

    values: dict[str, str] = field(default_factory=dict)
    lines: list[Line] = field(default_factory=list)
    sources: dict[str, Line] = field(default_factory=dict)
    """The last line that set each property."""
    is_added: bool = False
    """Whether an ``add`` command created the item. Other items, such as ports, exist by default."""

    def get(self, *keys: str) -> str:
        """Return the value of the first of ``keys`` that is set, or an empty string if no key is set."""
        return next((self.values[key] for key in keys if key in self.values), "")

    def names(self, *keys: str) -> list[str]:
        """Return the names in a comma-separated property.

        A reference to a deleted item, which RouterOS exports as an identifier such as ``*1A``, is omitted.
        """
        return [name for name in self.get(*keys).split(",") if name and not name.startswith("*")]

    def line(self, key: str = "") -> Line:
        """Return the line that set a property, or else the first line of the item."""
        return self.sources.get(key, self.lines[0])

    @property
    def is_off(self) -> bool:
        """Whether this RouterOS configuration item has the property ``disabled=yes``."""
        return self.get("disabled") == "yes"


@dataclass(slots=True, kw_only=True)
class MenuTables:
    """The items of all menus in a RouterOS export.

    ``menus`` maps the line number of each command to the line that selected the command's menu.
    """

    rows: dict[str, list[Row]] = field(default_factory=dict)
    menus: dict[int, Line] = field(default_factory=dict)
    comments: list[Line] = field(default_factory=list)
    unclear: list[tuple[str, Row]] = field(default_factory=list)
    """The commands whose target items can be determined only on the device, each with its menu.

    The ``numbers`` property of such a row contains the item numbers or the search of the command.
    """
    left: int = _MAX_ROWS_SEARCHED

    def of(self, menu: str) -> Sequence[Row]:
        """Return the enabled items of a RouterOS menu."""
        return [row for row in self.rows.get(menu, ()) if not row.is_off]

    def matching(self, menu: str, wanted: dict[str, str]) -> list[Row]:
        """Return the items of a RouterOS menu that have all the property values in ``wanted``."""
        rows = self.rows.get(menu, [])
        self.left -= len(rows)
        for key, value in wanted.items():
            rows = [row for row in rows if row.get(*_NAMES.get(key, (key,))) == value]
        return list(rows)


@dataclass(frozen=True, slots=True, kw_only=True)
class _Command:
    verb: str
    values: dict[str, str]
    wanted: dict[str, str] | None
    """The property values that select the menu items which a RouterOS command modifies.

    The value is None if the command's search conditions cannot be evaluated.
    """
    names: tuple[str, ...]
    search: str
    """The search with which the RouterOS command selects the menu items that it modifies.

    A command without a search or names modifies the only item of its menu.
    """


def tables(coverage: LineCoverage) -> MenuTables:
    """Parse a RouterOS export into one table of items per menu.

    Lines that cannot be interpreted are marked as not understood. Lines that configure an item get their
    coverage status later.
    """
    found = MenuTables()
    menu, named, is_selected = "", None, False
    for line, whole in _commands(coverage):
        text = whole
        if text.startswith("#"):
            if " by RouterOS " in text and any(" by RouterOS " in comment.text for comment in found.comments):
                coverage.mark_not_understood(line, SECOND_CONFIGURATION)
                break
            coverage.mark_irrelevant(line)
            found.comments.append(line)
            continue
        typed = PROMPT.match(text)
        if typed is not None:
            menu = _menu(typed["menu"].replace("/", " ").split())
            text = typed["command"].strip()
        path, rest = _split(text)
        # A path that precedes a command applies only to that command, unless no menu has been selected.
        outer = (menu, named) if is_selected and rest else None
        is_selected = is_selected or (path is not None and not rest)
        if path is not None:
            menu, named = path, line
        below, rest = _below(rest)
        verb = rest.split(maxsplit=1)[0] if rest else "print"
        if verb in _WITHOUT_EFFECT or (typed and verb not in _VERBS and _INTERACTIVE.fullmatch(text)):
            coverage.mark_irrelevant(line)
        else:
            found.menus[line.number] = named or line
            _execute(found, f"{menu} {below}".strip(), line, _command(rest))
        menu, named = outer or (menu, named)
    return found


def _commands(coverage: LineCoverage) -> Iterator[tuple[Line, str]]:
    """Yield each command or comment of a RouterOS script, together with its first line."""
    previous = ""
    for line, text in joined_lines(coverage):
        is_comment = _continues_comment(previous, line.text)
        previous = text
        if is_comment:
            coverage.mark_irrelevant(line)
            continue
        for part in (part.strip() for part in _PART.findall(text)):
            if part and (text.startswith("#") or not part.startswith("#")):
                yield line, part


def _continues_comment(previous: str, text: str) -> bool:
    """Return whether a line is the rest of a long comment, which an export wraps without a backslash."""
    if not previous.startswith("#") or len(previous) < _WRAPPED_LENGTH or not _PROSE.fullmatch(text):
        return False
    return (_VERBS | _ROOTS).isdisjoint(text.split())


def joined_lines(coverage: LineCoverage) -> Iterator[tuple[Line, str]]:
    """Yield each line of a RouterOS export together with its complete text.

    Lines that are continued with a backslash are joined.
    """
    first: Line | None = None
    parts: list[str] = []
    for line in coverage.lines:
        text = line.text.lstrip() if first is not None else line.text.strip()
        if first is None:
            first = line
        elif not text:
            continue
        else:
            coverage.mark_continuation(line, first)
        if text.endswith("\\") and not text.startswith("#"):
            parts.append(text[:-1])
            continue
        parts.append(text)
        if whole := "".join(parts):
            yield first, whole
        first, parts = None, []
    if first is not None:
        yield first, "".join(parts)


def _split(text: str) -> tuple[str | None, str]:
    """Split a line into its menu path and its command."""
    words = text.split(maxsplit=8)
    if not words or not (text.startswith("/") or words[0] in _ROOTS):
        return None, text
    path: list[str] = []
    for at, word in enumerate(words):
        parts = [part for part in word.split("/") if part]
        verb = next((number for number, part in enumerate(parts) if part in _VERBS), None)
        if verb is not None:
            return _menu([*path, *parts[:verb]]), " ".join([parts[verb], *words[at + 1 :]])
        if "=" in word:
            return _menu(path), " ".join(words[at:])
        path.extend(parts)
    return _menu(path), ""


def _below(text: str) -> tuple[str, str]:
    """Split a line such as ``port add bridge=br0`` into a relative submenu path and a command."""
    words = text.split(maxsplit=3)
    at = next((number for number, word in enumerate(words[:3]) if word in _VERBS), 0)
    return (
        (" ".join(words[:at]), " ".join(words[at:])) if at and "=" not in "".join(words[:at]) else ("", text)
    )


def _menu(words: Sequence[str]) -> str:
    return " ".join(word.strip() for word in words if word.strip())


def _command(text: str) -> _Command:
    verb, _, rest = text.partition(" ")
    values: dict[str, str] = {}
    wanted: dict[str, str] | None = {}
    words: list[str] = []
    search = ""
    for match in WORD.finditer(rest):
        if match["find"] and not search and verb != "add":
            search, wanted = match["find"], _conditions(match["find"])
        elif match["key"] and match["key"] not in values:
            values[match["key"]] = unquote(match["value"])
            search = match["value"] if match["value"].startswith("[") else search
        else:
            words.append(unquote(match[0]))
    names = values.pop("numbers").split(",") if "numbers" in values else []
    if words and not (names or search or verb == "add"):
        names = words.pop(0).split(",")
    # The other words are flags, such as "blackhole". A verbose export writes an unset property as "!name".
    values |= {word: "yes" for word in words if verb != "add" or not word.startswith("!")}
    return _Command(verb=verb, values=values, wanted=wanted, names=tuple(names), search=search)


def _conditions(text: str) -> dict[str, str] | None:
    """Parse ``[ find where name=br0 ]``. Return None for conditions that only the device can evaluate."""
    words = text.strip("[] ")
    if words.split(maxsplit=1)[:1] != ["find"]:
        return None
    found: dict[str, str] = {}
    for match in WORD.finditer(words[len("find") :]):
        if match["key"] and not match["value"].startswith("["):
            found[match["key"]] = unquote(match["value"])
        elif match["word"] not in {"where", "and", "&&"}:
            return None
    return found


def unquote(text: str) -> str:
    """Remove the quotes and escapes from a RouterOS value."""
    return (
        text[1:-1].replace('\\"', '"').replace("\\\\", "\\")
        if text.startswith('"') and len(text) > 1
        else text
    )


def _execute(found: MenuTables, menu: str, line: Line, command: _Command) -> None:
    if menu == "interface" and len(command.names) == 1:  # this menu lists the interfaces of every type
        kinds = (kind for kind in _LINK_MENUS if found.matching(kind, {"name": command.names[0]}))
        menu = next(kinds, "interface ethernet")
    rows = found.rows.setdefault(menu, [])
    values = {key: _BOOLEANS.get(value, value) for key, value in command.values.items()}
    if command.verb in {"disable", "enable"}:
        values = {"disabled": "yes" if command.verb == "disable" else "no"}
    sources = dict.fromkeys(values, line)
    has_variable = any(value.startswith("$") for key, value in values.items() if key != "comment")
    if has_variable or (command.values and command.verb not in {"add", "set"}):
        target = command.search if has_variable else " ".join((command.verb, *command.names, command.search))
        found.unclear.append((menu, Row(values={"numbers": target, **command.values}, lines=[line])))
    elif command.verb == "add":
        rows.append(Row(values=values, lines=[line], sources=sources, is_added=True))
    elif command.verb in {"set", "remove", "disable", "enable"}:
        chosen = _chosen(found, menu, command)
        if chosen is None:
            target = ",".join(command.names) or command.search
            found.unclear.append((menu, Row(values={"numbers": target, **values}, lines=[line])))
            return
        for row in chosen:
            row.values.update(values)
            row.sources.update(sources)
            row.lines.append(line)
        if command.verb == "remove":
            gone = {id(row) for row in chosen}
            rows[:] = [row for row in rows if id(row) not in gone]
            for row in chosen:
                rows.append(Row(values={"disabled": "yes"}, lines=row.lines, is_added=True))


def _chosen(found: MenuTables, menu: str, command: _Command) -> list[Row] | None:
    """Return the menu items that a RouterOS command modifies.

    A target item that no earlier line has added is assumed to exist on the device already.
    """
    if command.wanted is None or found.left < 0 or any(name.isdigit() for name in command.names):
        return None
    if not (command.names or command.search) and menu in _LIST_MENUS:
        return None
    wanted = [{**command.wanted, "name": name} for name in command.names] or [command.wanted]
    chosen: list[Row] = []
    for conditions in wanted:
        rows = found.matching(menu, conditions)
        if not rows and command.search and not conditions:
            return None
        if not rows and command.verb != "remove":
            rows = [Row(values=dict(conditions))]
            found.rows[menu].extend(rows)
        chosen.extend(rows)
    return chosen
