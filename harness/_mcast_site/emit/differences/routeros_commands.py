"""Writes the commands for a RouterOS export. They select items with ``[find]``, never by their numbers."""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from difflib import SequenceMatcher

from _mcast_site.ingest.configs.base.line_coverage import Clause
from _mcast_site.ingest.tickets.editor import CommandError
from _mcast_site.ingest.tickets.routeros import (
    BONDS,
    BRIDGE_PORTS,
    BRIDGE_VLANS,
    RULE_MENU,
    Item,
    RouterOsEditor,
    listed,
    vlan_ids,
)
from ..model import OutageScope
from .model import ALL_LINKS, ChangeDraft, Edit, UnwritableError
from .routeros_items import (
    BRIDGES,
    comparable,
    default,
    identifying_keys,
    identity,
    pair_items,
    properties,
    without_names,
)

_INTERFACE_MENUS = (BRIDGES, "interface ethernet", BONDS, "interface vlan", "interface list")
"""The menus whose items other items refer to, in the order in which they are created."""
_HAS_DYNAMIC_ITEMS = re.compile(r"interface bridge vlan|ip(?:v6)? (?:address|route|firewall .*)")
_CAN_OVERLAP = re.compile(r"ip(?:v6)? (?:address|route|pool|firewall address-list)|interface list member")
"""Matches the menus in which an item is added before the item that it replaces is removed."""
_SEARCHABLE = re.compile(r'"?[^",\\]+"?')
_L2MTU_NOTE = 'First write down the L2MTU of these ports from "/interface print", because the undo needs it.'
"""The default depends on the model, and the ``reset`` of RouterOS 7 would erase all settings of the port."""


class CommandWriter:
    """Writes one change. With ``ports_first``, the bridge ports change before the VLAN table."""

    def __init__(self, draft: ChangeDraft[RouterOsEditor], *, ports_first: bool) -> None:
        self._draft, self._editor, self._target = draft, draft.editor, draft.target
        self._ports_first = ports_first
        self._has_restarted_links = False

    def write(self) -> None:
        """Create and change the items first, and remove the obsolete items last."""
        others = dict.fromkeys(item.menu for item in (*self._target.items(), *self._editor.items()))
        menus = list(dict.fromkeys((*_INTERFACE_MENUS, BRIDGE_PORTS, BRIDGE_VLANS, *others)))
        self._release_ports()
        for menu in _INTERFACE_MENUS:
            self._write_items(menu, self._target.items(menu), defers_filtering=menu == BRIDGES)
        self._write_bridge_tables()
        for menu in menus[len(_INTERFACE_MENUS) + 2 :]:
            if RULE_MENU.fullmatch(menu):
                self._write_rules(menu)
                continue
            # A new item, such as a DHCP server, may conflict with the item that it replaces.
            if not _CAN_OVERLAP.fullmatch(menu):
                for item in self._obsolete(menu):
                    self._remove(item)
            self._write_items(menu, self._target.items(menu))
        for menu in reversed(menus):
            for item in self._obsolete(menu):
                self._remove(item)
        # These are the ports that a bond has just released, and the bridges that begin to filter VLANs.
        for menu in (BRIDGE_PORTS, BRIDGES):
            self._write_items(menu, self._target.items(menu))

    def _release_ports(self) -> None:
        """Remove the ports that will join a bond from their bridge or from their previous bond."""
        slaves = _slaves(self._target)
        for item in self._obsolete(BRIDGE_PORTS):
            if item.get("interface") in slaves:
                self._remove(item)
        for bond in self._editor.items(BONDS):
            name, own = bond.get("name"), listed(bond, "slaves")
            leaving = [port for port in own if slaves.get(port, name) != name]
            if leaving == own:
                self._remove_bond(bond)
            elif leaving:
                self._update(bond, without_names(bond, leaving))

    def _remove_bond(self, bond: Item) -> None:
        """Remove a bond after all references to it, which RouterOS would keep as invalid entries."""
        name = bond.get("name") or ""
        for item in reversed(self._editor.items()):
            if item.get("interface") == name:
                self._remove(item)
            elif item.menu == BRIDGE_VLANS:
                self._update(item, without_names(item, [name]))
        self._remove(bond)

    def _write_bridge_tables(self) -> None:
        """Give the ports their new VLANs before their PVID changes and before they lose their old VLANs."""
        wanted = self._target.items(BRIDGE_VLANS)
        pairs = pair_items(self._editor.items(BRIDGE_VLANS), wanted)
        slaves = _slaves(self._editor)
        ports = [item for item in self._target.items(BRIDGE_PORTS) if item.get("interface") not in slaves]
        if self._ports_first:
            self._write_items(BRIDGE_PORTS, ports)
        # A VLAN can appear in only one item, so an item must give it up before another item takes it.
        used = frozenset[int]().union(*map(vlan_ids, wanted))
        for item in self._obsolete(BRIDGE_VLANS):
            if vlan_ids(item) & used:
                self._remove(item)
        gaining = []
        for item in wanted:
            old = pairs.get(item)
            if old is not None and (vlan_ids(old) - vlan_ids(item)) & used:
                self._update(old, item)
            elif old is None or _members(old) <= _members(item):
                gaining.append(item)
        self._write_items(BRIDGE_VLANS, gaining)
        self._write_items(BRIDGE_PORTS, ports)
        self._write_items(BRIDGE_VLANS, wanted)

    def _write_items(self, menu: str, wanted: Sequence[Item], *, defers_filtering: bool = False) -> None:
        pairs = pair_items(self._editor.items(menu), self._target.items(menu))
        for item in wanted:
            old = pairs.get(item)
            if old is None:
                self._add(item)
            elif not (defers_filtering and item.get("vlan-filtering") == "yes" != old.get("vlan-filtering")):
                self._update(old, item)

    def _write_rules(self, menu: str) -> None:
        """Insert each new rule before the next rule that stays."""
        old, new = self._editor.items(menu), self._target.items(menu)
        matcher = SequenceMatcher(a=list(map(identity, old)), b=list(map(identity, new)), autojunk=False)
        opcodes = matcher.get_opcodes()
        obsolete = [item for tag, start, end, _, _ in opcodes if tag != "equal" for item in old[start:end]]
        for tag, start, end, new_start, new_end in opcodes:
            if tag == "equal":
                for own, item in zip(old[start:end], new[new_start:new_end], strict=True):
                    self._update(own, item)
                continue
            for item in new[new_start:new_end]:
                # A search cannot tell a rule from a copy of it, or from a rule that has more conditions.
                for similar in [
                    own for own in obsolete if properties(own).items() <= properties(item).items()
                ]:
                    self._remove(similar)
                    obsolete.remove(similar)
                self._add(item, f" place-before={self._selector(old[end])}" if end < len(old) else "")
        for item in obsolete:
            self._remove(item)

    def _obsolete(self, menu: str) -> list[Item]:
        present = self._editor.items(menu)
        kept = set(pair_items(present, self._target.items(menu)).values())
        return [item for item in present if item not in kept]

    def _add(self, item: Item, position: str = "") -> None:
        if any(name.startswith("*") for key in item.values for name in listed(item, key) if key != "comment"):
            raise UnwritableError(f"an item of /{item.menu} refers to an item that has been deleted")
        self._draft.add(f"/{item.menu} {item.head} {_format(properties(item))}{position}", item)

    def _remove(self, item: Item) -> None:
        self._draft.remove(f"/{item.menu} remove {self._selector(item)}", item)

    def _update(self, old: Item, new: Item) -> None:
        before, after = comparable(old), comparable(new)
        values = {key: value for key, value in properties(new).items() if before.get(key) != after[key]}
        unknown = []
        for key in [key for key in before if key not in after]:
            if (value := default(old, key)) is None:
                unknown.append(key)
            else:
                values[key] = value or '""'
        if "l2mtu" in after.keys() - before.keys() and _L2MTU_NOTE not in self._draft.notes:
            self._draft.notes.append(_L2MTU_NOTE)
        if values:
            self._pause_between_restarts(old.menu, values)
            self._draft.add(" ".join(filter(None, (self._set_command(old), _format(values)))), new)
        for key in unknown:
            place = self._draft.old.line_of(old).place
            manual = f"Set {key} of the item in {place} to its default, which an export does not show."
            self._draft.enter(Edit(text=f"{self._set_command(old)} !{key}", manual=manual))

    def _pause_between_restarts(self, menu: str, keys: Iterable[str]) -> None:
        """Let the links recover from one command that restarts all of them, before another one follows."""
        rows = [row for key in keys for row in self._draft.effects.rows(Clause((f"/{menu}",), key))]
        if any(row.interrupts is OutageScope.ALL_LINKS for row in rows):
            if self._has_restarted_links:
                self._draft.enter(Edit(text="", awaited=ALL_LINKS))
            self._has_restarted_links = True

    def _set_command(self, item: Item) -> str:
        if item.is_added:
            return f"/{item.menu} set {self._selector(item)}"
        if any(value.isdecimal() for value in item.identity.values()):
            raise UnwritableError(f"the export identifies an item of /{item.menu} only by its number")
        return f"/{item.menu} {' '.join(word for word in item.head.split() if word[0] != '!')}"

    def _selector(self, item: Item) -> str:
        """Return a search that matches only one item."""
        for conditions in self._searches(item):
            if _HAS_DYNAMIC_ITEMS.fullmatch(item.menu):
                conditions.append("dynamic=no")
            search = f"[find {' '.join(conditions)}]"
            with suppress(CommandError):
                if conditions and self._editor.find(item.menu, search) == [item]:
                    return search
        raise UnwritableError(f"no search is certain to match only the changed item of /{item.menu}")

    def _searches(self, item: Item) -> Iterator[list[str]]:
        """Yield the conditions that may identify an item. RouterOS compares lists in undocumented ways."""
        conditions = {}
        for key, value in properties(item).items():
            is_list = key in {"tagged", "untagged", "slaves"} or (key == "vlan-ids" and not value.isdecimal())
            if _SEARCHABLE.fullmatch(value) and not is_list:
                # Without quotes, a search compares an address or a protocol as a value of another type.
                is_bare = value.startswith('"') or value.isdecimal() or value in {"yes", "no"}
                conditions[key] = f"{key}={value}" if is_bare else f'{key}="{value}"'
        for keys in (identifying_keys(item), ("comment",)):
            if keys and all(key in conditions for key in keys):
                yield [conditions[key] for key in keys]
        if item.menu == BRIDGE_VLANS and "bridge" in conditions:
            # An item with several VLANs can be described as the one that has none of the other VLANs.
            others = [own for own in self._editor.items(item.menu) if own is not item]
            numbers = [own.get("vlan-ids") or "" for own in others if own.get("bridge") == item.get("bridge")]
            if all(number.isdecimal() for number in numbers):
                yield [conditions["bridge"], *(f"vlan-ids!={number}" for number in numbers)]
        else:
            yield list(conditions.values())


def _format(values: dict[str, str]) -> str:
    return " ".join(f"{key}={value}" for key, value in values.items())


def _slaves(editor: RouterOsEditor) -> dict[str, str | None]:
    """Return the bond of each port that has one."""
    return {name: bond.get("name") for bond in editor.items(BONDS) for name in listed(bond, "slaves")}


def _members(item: Item) -> set[tuple[str, str]]:
    return {(key, name) for key in ("tagged", "untagged") for name in listed(item, key)}
