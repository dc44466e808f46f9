"""Applies commands to a RouterOS export."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from _mcast_site.model.vlan_ranges import vlans
from ..configs.base.line_coverage import LineCoverage
from ..configs.switches.routeros_tables import WORD, joined_lines, unquote
from ..outputs.base.text import Line
from .editor import Command, CommandError, Editor, Entry
from .status import TicketLineStatus

_WITHOUT_EFFECT = {
    **dict.fromkeys(("print", "export", "monitor", "ping"), TicketLineStatus.READ_ONLY),
    "save": TicketLineStatus.SAVE,
    "quit": TicketLineStatus.NAVIGATION,
}
_VERBS = ("add", "set", "remove", "enable", "disable", "unset", "move", *_WITHOUT_EFFECT)
_ETHERNET = "interface ethernet"
_INTERFACE_MENUS = (_ETHERNET, "interface bridge", "interface bonding", "interface vlan")
_MENUS = (
    *_INTERFACE_MENUS,
    "interface bridge port",
    "interface bridge vlan",
    "interface list member",
    "ip address",
    "system backup",
)
_PHYSICAL = re.compile(r"(?:ether|combo|q?sfp)[a-z-]*\d[\d-]*")
_EXCLUDED_VLAN = re.compile(r" vlan-ids!=(\d{1,4})\b")
_OWNERS = ("interface", "bridge", "list")
"""The properties that name the interface or list without which an item has no effect."""
_REFERENCES = (*_OWNERS, "tagged", "untagged", "slaves", "ports", "in-interface", "out-interface")
DEFAULTS = {
    **dict.fromkeys(("disabled", "dynamic", "igmp-snooping", "multicast-querier", "vlan-filtering"), "no"),
    **dict.fromkeys((*_REFERENCES, "name", "default-name", "comment", "address", "dst-address"), ""),
    "pvid": "1",
    "mtu": "1500",
    "frame-types": "admit-all",
}
"""The values of the properties that an export omits."""
_BUILT_IN_ITEMS = frozenset({"ip service", "ip firewall service-port"})
"""The menus with a fixed set of items, which an export omits while they have their default settings."""
BONDS, BRIDGE_PORTS, BRIDGE_VLANS = "interface bonding", "interface bridge port", "interface bridge vlan"
UNIQUE = {BRIDGE_PORTS: ("interface",), BRIDGE_VLANS: ("bridge", "vlan-ids")}
RULE_MENU = re.compile(
    r"ip(?:v6)? firewall (?:filter|nat|mangle|raw)|interface bridge (?:filter|nat)"
    r"|interface ethernet switch rule|routing (?:filter )?rule"
)
"""Matches the menus whose items are rules that apply in order. A rule has no property that it omits."""


@dataclass(eq=False, kw_only=True)
class Item(Entry):
    """A menu item. ``head`` is ``add``, or the ``set`` command that selects a built-in item."""

    menu: str
    head: str
    values: dict[str, str] = field(default_factory=dict)
    identity: dict[str, str] = field(default_factory=dict)

    @property
    def is_added(self) -> bool:
        """Whether an ``add`` command has created the item, so that it can be removed."""
        return self.head.split()[0] == "add"

    def get(self, key: str) -> str | None:
        """Return the value of a property, or None if it is absent and its default is unknown."""
        known = {**DEFAULTS, "name": self.identity.get("default-name", ""), **self.identity, **self.values}
        return unquote(known[key]) if key in known else None

    def format(self, values: dict[str, str]) -> str:
        """Return the line that sets the given properties, as ``/export terse`` prints it."""
        properties = " ".join(f"{key}={value}" for key, value in values.items())
        return f"/{self.menu} {self.head} {properties}" if properties else ""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Call:
    """A parsed command. ``search`` is the text of its ``[find]``, and ``names`` holds its other arguments."""

    menu: str
    verb: str
    search: str
    names: list[str]
    values: dict[str, str]


class RouterOsEditor(Editor):
    """Edits an export as a list of menu items."""

    def __init__(self, lines: Sequence[Line]) -> None:
        super().__init__()
        self._menu = ""
        self._menus = set(_MENUS)
        self._learnt: list[Item] = []
        self._unused_menus: dict[str, list[Command]] = {}
        for line, text in joined_lines(LineCoverage(source="", lines=lines)):
            call = None if text.startswith("#") else self._parse(text)
            if call is not None and call.verb in {"add", "set"}:
                self._menus.add(call.menu)
                self._create(call).origin = line.number
            elif call is None or call.verb:
                menu = "" if call is None or text.startswith("/") else f"/{self._menu} "
                self.entries.append(Entry(text=menu + text, origin=line.number))
        self._menu = ""
        # An export omits the ports that have default settings.
        for name in sorted(filter(_PHYSICAL.fullmatch, self._referenced())):
            self._port(name)

    def learn(self, other: RouterOsEditor) -> None:
        """Add the built-in items that only another version lists, with their default settings."""
        self._menus |= other._menus
        present = {(item.menu, *item.identity.values()) for item in self.items() if not item.is_added}
        for item in other.items():
            if not item.is_added and (item.menu, *item.identity.values()) not in present:
                self._learnt.append(Item(text="", menu=item.menu, head=item.head, identity=item.identity))
                self.entries.append(self._learnt[-1])

    def settings(self) -> Iterator[tuple[str, Entry]]:
        """Yield each item with its non-default properties, in alphabetical order."""
        for item in self.items():
            values = {}
            for key in sorted(item.values):
                value = item.get(key) or ""
                if value != DEFAULTS.get(key) and (key, value) != (
                    "name",
                    item.identity.get("default-name"),
                ):
                    values[key] = ",".join(sorted(value.split(",")))
            if values:
                yield item.format(values), item

    def finish(self) -> None:
        """Report the unknown menus without commands, and the commands for ports that may not exist."""
        for commands in self._unused_menus.values():
            self._doubt("the effect of this command on the configuration is unknown", commands)
        referenced = self._referenced()
        for port in self.items(_ETHERNET):
            if (
                port.causes
                and not port.origin
                and port not in self._learnt
                and port.get("name") not in referenced
            ):
                self._doubt(f"the configuration has no interface {port.get('name')}", port.causes)

    def _parse(self, text: str) -> _Call:
        """Parse a line. A line without a verb changes the current menu."""
        path = [] if text.startswith("/") else self._menu.split()
        verb, rest = "", text
        while not verb and (match := re.match(r"[/ ]*([\w.-]+)(?![^/ >\[])>?", rest)):
            word, rest = match[1], rest[match.end() :]
            following = {menu.split()[len(path)] for menu in self._menus if _is_inside(menu, path)}
            known = {*following, *_VERBS} if path else following
            longer = [] if word in known or not self._causes else [k for k in known if k.startswith(word)]
            word = longer[0] if len(longer) == 1 else word
            if word in _VERBS:
                verb = word
            else:
                path = path[:-1] if word == ".." else [*path, word]
        if not verb:
            self._menu = " ".join(path)
        search, names, values = "", [], {}
        for match in WORD.finditer(rest.strip("/ ")):
            value = match["find"] or match["value"] or match["word"] or '""'
            if match["key"] not in {None, "numbers"}:
                values[match["key"]] = value
            elif value.startswith("["):
                search = value
            else:
                names.append(value)
        return _Call(menu=" ".join(path), verb=verb, search=search, names=names, values=values)

    def _execute(self, text: str) -> TicketLineStatus:
        text = text.strip().removesuffix(";")
        unquoted = re.sub(r'"(?:[^"\\]|\\.)*"', "", text)
        has_variable = "$" in re.sub(r"\\.", "", text)  # RouterOS also expands variables within quotes
        if has_variable or re.search(r"^:|[;{}]|(?<!numbers)(?<!place-before)=\[|\].*\[", unquoted):
            raise CommandError("scripts and computed values are not evaluated")
        if re.search(r'["\\]', unquoted) or unquoted.count("[") != unquoted.count("]"):
            raise CommandError("this command is incomplete")
        call = self._parse(text)
        if not call.verb:
            if call.values or call.names or call.search:
                raise CommandError("the effect of this command on the configuration is unknown")
            if not any(f"{menu} ".startswith(f"{call.menu} ".lstrip()) for menu in self._menus):
                self._unused_menus.setdefault(call.menu, []).extend(self._causes)
            return TicketLineStatus.NAVIGATION
        self._unused_menus.pop(call.menu, None)
        if call.verb not in _WITHOUT_EFFECT:
            self._call(call)
        return _WITHOUT_EFFECT.get(call.verb, TicketLineStatus.NO_EFFECT)

    def _call(self, call: _Call) -> None:
        has_two_selections = (
            call.search and call.verb != "unset" and any(name[0] != "!" for name in call.names)
        )
        if has_two_selections or (call.values and call.verb in {"remove", "enable", "disable"}):
            raise CommandError("this command has arguments that the device does not accept")
        is_search = call.verb == "add" and call.values.get("place-before", "").startswith("[")
        if call.verb == "move" or "copy-from" in call.values or ("place-before" in call.values) != is_search:
            raise CommandError("the position of an item depends on the live device")
        if call.verb == "add":
            self._add(call)
        elif call.verb == "remove":
            for item in self._select(call, call.names):
                self._delete(item)
        elif call.verb in {"enable", "disable"}:
            for item in self._select(call, call.names):
                self._update(item, {"disabled": "yes" if call.verb == "disable" else "no"})
        elif call.verb in {"set", "unset"}:
            unset = {name[1:]: "" for name in call.names if name.startswith("!")}
            names = [name for name in call.names if not name.startswith("!")]
            if "value-name" in call.values:
                unset[call.values.pop("value-name")] = ""
            elif call.verb == "unset" and names:
                unset[names.pop()] = ""
            for item in self._select(call, names):
                self._update(item, call.values | unset)

    # --- selecting items ------------------------------------------------------------------------------------

    def items(self, *menus: str) -> list[Item]:
        """Return the items of some menus, or by default of all menus."""
        return [item for item in self.entries if isinstance(item, Item) and (not menus or item.menu in menus)]

    def find(self, menu: str, search: str) -> list[Item]:
        """Return the items that a search such as ``[find name=br0]`` matches. Raises CommandError."""
        conditions = _conditions(search)
        return [item for item in self.items(menu) if _matches(item, conditions, _exclusions(search))]

    def _referenced(self) -> set[str]:
        return {name for item in self.items() for key in _REFERENCES for name in listed(item, key)}

    def _port(self, name: str) -> None:
        """Add a physical port with default settings, unless it is known under its current or default name."""
        if all(
            name not in {item.get("name"), item.get("default-name")} for item in self.items(*_INTERFACE_MENUS)
        ):
            head = f"set [ find default-name={name} ]"
            self.entries.append(Item(text="", menu=_ETHERNET, head=head, identity={"default-name": name}))

    def _select(self, call: _Call, arguments: Sequence[str]) -> list[Item]:
        """Return the items that a command modifies. Raises CommandError unless they are certain."""
        names = [name for argument in arguments for name in unquote(argument).split(",")]
        if any(name.isdecimal() or name.startswith("*") for name in names):
            raise CommandError("item numbers depend on the live device; select the item with [find ...]")
        menus = [call.menu]
        if call.menu == "interface":  # this menu contains the interfaces of all types
            menus = [menu for menu in self._menus if re.fullmatch(r"interface (?!list)\S+", menu)]
        searches = [_conditions(call.search)] if call.search else [{"name": name} for name in names]
        if not searches:  # the menu is a single set of properties, such as /system identity
            if call.verb != "set" or call.menu in {"interface", *_MENUS}:
                raise CommandError("this command does not select an item")
            items = [item for item in self.items(call.menu) if item.head == "set"]
            return items or [self._create(_Call(menu=call.menu, verb="set", search="", names=[], values={}))]
        selected, excluded = [], _exclusions(call.search)
        for conditions in searches:
            if _ETHERNET in menus:
                for name in filter(_PHYSICAL.fullmatch, conditions.values()):
                    self._port(name)
            items = [item for item in self.items(*menus) if _matches(item, conditions, excluded)]
            if not items and call.menu in _BUILT_IN_ITEMS and conditions.keys() == {"name"}:
                built_in = _Call(menu=call.menu, verb="set", search="", names=[conditions["name"]], values={})
                items = [self._create(built_in)]
            if not items:
                raise CommandError("the export contains no matching item")
            selected += items
        return selected

    # --- changing items -------------------------------------------------------------------------------------

    def _create(self, call: _Call) -> Item:
        names = [name for name in call.names if not name.startswith("!")]
        head = " ".join(filter(None, (call.verb, call.search, *call.names)))
        identity = {
            match["key"]: match["value"] for match in WORD.finditer(call.search[1:-1]) if match["key"]
        }
        identity |= {"name": names[0]} if names else {}
        item = Item(text="", menu=call.menu, head=head, identity=identity, values=dict(call.values))
        item.text, item.causes = item.format(item.values), self._causes
        siblings = self.items(call.menu) if self._causes else ()
        self.entries.insert(self.entries.index(siblings[-1]) + 1 if siblings else len(self.entries), item)
        return item

    def _add(self, call: _Call) -> None:
        keys = UNIQUE.get(call.menu, ("name",))
        wanted = {key: unquote(call.values.get(key, "")) for key in keys}
        if all(wanted.values()):
            for item in self.items(call.menu):
                if all(item.get(key) == value for key, value in wanted.items()):
                    raise CommandError("the device rejects this command, because the item already exists")
        search = call.values.pop("place-before", "")
        successors = self.find(call.menu, search) if search else []
        if search and len(successors) != 1:
            raise CommandError("the search after place-before must match exactly one item")
        self._check_references(call.menu, call.values)
        self._check_conflicts(Item(text="", menu=call.menu, head="add", values=call.values), None)
        item = self._create(call)
        if successors:
            self.entries.remove(item)
            self.entries.insert(self.entries.index(successors[0]), item)

    def _check_conflicts(self, item: Item, replaced: Item | None) -> None:
        """Raise CommandError if the device rejects an item because of another item."""
        others = [other for other in self.items(BONDS, BRIDGE_PORTS, BRIDGE_VLANS) if other is not replaced]
        for other in others:
            if _enslaved(item) & _enslaved(other):
                raise CommandError("the device rejects this command, because a bond or a bridge has the port")
            is_same_table = item.menu == other.menu == BRIDGE_VLANS and item.get("bridge") == other.get(
                "bridge"
            )
            is_enabled = "yes" not in {item.get("disabled"), other.get("disabled")}
            if is_same_table and is_enabled and vlan_ids(item) & vlan_ids(other):
                raise CommandError("the device rejects this command, because another item has the VLAN")

    def _check_references(self, menu: str, values: dict[str, str]) -> None:
        known = self._referenced() | {item.get("name") for item in self.items()} | {"", "all", "none"}
        for key in values.keys() & _REFERENCES:
            if key == "list" and menu.endswith("address-list"):
                continue  # The first entry of an address list creates the list.
            for name in unquote(values[key]).lstrip("!").split(","):
                if name not in known and not _PHYSICAL.fullmatch(name):
                    raise CommandError(f"the configuration has no interface {name}")

    def _update(self, item: Item, values: dict[str, str]) -> None:
        """Set properties of an item. An empty string removes a property."""
        self._check_references(item.menu, values)
        if all(item.get(key) == unquote(value) for key, value in values.items()):
            return
        if not values.keys().isdisjoint({"slaves", "interface", "vlan-ids"}):
            self._check_conflicts(replace(item, values=item.values | values), item)
        name = item.get("name")
        item.values = {key: value for key, value in (item.values | values).items() if value}
        self._change(item, item.format(item.values), is_cumulative=True)
        if name and item.get("name") != name and item.menu.startswith("interface"):
            self._replace_references(name, item.get("name") or "")

    def _delete(self, item: Item) -> None:
        if not item.is_added:
            raise CommandError("a built-in item cannot be removed")
        self._remove(self.entries, [item])
        if (name := item.get("name")) and item.menu.startswith("interface"):
            self._replace_references(name, "")

    def _replace_references(self, old: str, new: str) -> None:
        """Update the items that refer to a renamed interface, or to a removed one if ``new`` is empty."""
        for item in self.items():
            for key in (key for key in _REFERENCES if old in listed(item, key)):
                if not new and key in _OWNERS:
                    self._remove(self.entries, [item])
                    continue
                names = ",".join(filter(None, (new if name == old else name for name in listed(item, key))))
                item.values[key] = names if re.fullmatch(r"\S+", names) else f'"{names}"'
                self._change(item, item.format(item.values), is_cumulative=True)


def _is_inside(menu: str, path: list[str]) -> bool:
    return menu.split()[: len(path)] == path and len(menu.split()) > len(path)


def listed(item: Item, key: str) -> list[str]:
    """Return the values in a comma-separated property."""
    return [name for name in unquote(item.values.get(key, "")).split(",") if name]


def vlan_ids(item: Item) -> frozenset[int]:
    """Return the VLANs of an item in the VLAN table of a bridge."""
    return frozenset(vlans(item.get("vlan-ids") or "") or ())


def _enslaved(item: Item) -> set[str]:
    """Return the interfaces that an enabled bond or bridge port takes over."""
    key = {BONDS: "slaves", BRIDGE_PORTS: "interface"}.get(item.menu, "")
    return set() if item.get("disabled") == "yes" else set(listed(item, key))


def _conditions(search: str) -> dict[str, str]:
    """Parse ``[find where name=br0]``. Raises CommandError for any condition other than equality."""
    words = list(WORD.finditer(_EXCLUDED_VLAN.sub("", search[1:-1])))
    if {word[0] for word in words if not word["key"]} - {"where", "and", "&&"} != {"find"}:
        raise CommandError("only searches of the form [find NAME=VALUE ...] are evaluated")
    return {word["key"]: unquote(word["value"]) for word in words if word["key"]}


def _exclusions(search: str) -> set[int]:
    """Return the VLANs in the conditions of the form ``vlan-ids!=7``."""
    return {int(number) for number in _EXCLUDED_VLAN.findall(search)}


def _matches(item: Item, conditions: dict[str, str], excluded: set[int]) -> bool:
    """Return whether an item meets all conditions. Raises CommandError if only the device can decide."""
    uncertain = []
    if excluded & vlan_ids(item):
        if len(vlan_ids(item)) == 1:
            return False
        uncertain.append("vlan-ids")
    for key, wanted in conditions.items():
        value = item.get(key)
        if value is None and key != "action" and RULE_MENU.fullmatch(item.menu):
            return False
        if value is None or (value != wanted and wanted in value.split(",")):
            uncertain.append(key)
        elif value != wanted:
            return False
    if uncertain:
        raise CommandError(f"the export does not show which items match this value of {uncertain[0]}")
    return True
