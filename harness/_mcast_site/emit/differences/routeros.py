"""The dialect of RouterOS."""

import re
from collections.abc import Collection, Sequence
from dataclasses import replace

from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.configs.switches.routeros_tables import WORD
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.tickets.routeros import (
    BRIDGE_VLANS,
    RULE_MENU,
    Item,
    RouterOsEditor,
    listed,
    vlan_ids,
)
from _mcast_site.model.devices import vlan_subject
from .model import (
    ChangeDraft,
    CommandDialect,
    Edit,
    EditorLine,
    Setting,
    ShownSection,
    UnwritableError,
    Version,
    unknown_lines,
)
from .privacy import SECRET, has_secret
from .routeros_commands import CommandWriter
from .routeros_items import comparable, format_names, pair_items, properties

_KNOWN = re.compile(r"/(?:interface (?:bridge|bonding|ethernet|vlan|list)|ip (?:address|route)) ")
_SHARED_MENUS = frozenset({BRIDGE_VLANS, "interface list"})
"""The menus in which one item concerns several ports."""


class RouterOsDialect(CommandDialect[RouterOsEditor]):
    """Commands that take effect, and are saved, line by line."""

    orders = 2

    def open(self, lines: Sequence[Line], other: Sequence[Line] = ()) -> RouterOsEditor:
        """Return an editor that also knows the ports and menus in the lines of another version."""
        editor = RouterOsEditor(lines)
        editor.learn(RouterOsEditor(other))
        return editor

    def normalise(self, editor: RouterOsEditor, configuration: Configuration) -> None:  # noqa: ARG002
        """Omit the properties that have their default value."""
        for item in editor.items():
            item.text = item.format({key: item.values[key] for key in properties(item)})

    def sections(self, editor: RouterOsEditor) -> dict[ShownSection, list[Setting]]:
        """Return the items of each menu, as ``export terse`` prints them."""
        sections: dict[ShownSection, list[Setting]] = {}
        for item in editor.items():
            if port := item.identity.get("default-name"):
                item = replace(item, head=f"set [ find default-name={port} ]")  # noqa: PLW2901
            if text := item.format(comparable(item)):
                sections.setdefault(ShownSection("section", item.menu), []).append((text,))
        for section, settings in sections.items():
            if not RULE_MENU.fullmatch(section.name):
                settings.sort()
        if unknown := unknown_lines(editor, Item):
            sections[ShownSection("section", "")] = [(text,) for text in unknown]
        return sections

    def obstacle(self, setting: Setting) -> str:
        """Return the reason why a command cannot be printed, or an empty string."""
        (text,) = setting
        comments = []

        def extract(word: re.Match[str]) -> str:
            if word["find"] or (word["value"] or "").startswith("["):
                return WORD.sub(extract, word[0].partition("[")[2][:-1])
            if word["key"] != "comment":
                return word[0]
            comments.append(word["value"])
            return ""

        command = WORD.sub(extract, text)
        is_known = _KNOWN.match(text) is not None
        return SECRET if has_secret(command, " ".join(comments), is_known=is_known) else ""

    def combine(self, base: Version, source: Version, subjects: Collection[str]) -> list[EditorLine]:
        """Take some ports and VLANs from ``source``, including the ports' entries in the VLAN table."""
        own, other = self.open(base.numbered()), self.open(source.numbered())

        def is_taken(entry: object, version: Version) -> bool:
            if not isinstance(entry, Item) or entry.menu in _SHARED_MENUS:
                return False
            return any(subject in subjects for subject in version.line_of(entry).subjects)

        pairs = pair_items(own.items(BRIDGE_VLANS), other.items(BRIDGE_VLANS))
        for item in own.items(BRIDGE_VLANS):
            if item not in pairs.values():
                _take_members(item, replace(item, values={}), subjects)
        added = []
        for item in other.items(BRIDGE_VLANS):
            is_new = _take_vlans(pairs.get(item), item, subjects, source.device.bridges)
            if is_new:
                added.append(item)
        lines = base.lines_of((text, entry) for text, entry in own.lines() if not is_taken(entry, base))
        taken = ((text, entry) for text, entry in other.lines() if is_taken(entry, source) or entry in added)
        return [*lines, *source.lines_of(taken)]

    def write(self, draft: ChangeDraft[RouterOsEditor], order: int) -> list[Edit]:
        """Return the edits, which change the VLAN table either before or after the bridge ports."""
        if unknown_lines(draft.editor, Item) != unknown_lines(draft.target, Item):
            raise UnwritableError('a changed line is neither an "add" nor a "set" command')
        CommandWriter(draft, ports_first=order == 1).write()
        return draft.edits


def _take_vlans(old: Item | None, new: Item, subjects: Collection[str], bridges: Collection[str]) -> bool:
    """Merge an item of the VLAN table into ``old``. Return whether ``new`` must be added instead."""
    gained = vlan_ids(new) - vlan_ids(old) if old else vlan_ids(new)
    has_vlan = any(vlan_subject(vlan) in subjects for vlan in gained)
    if old is not None:
        if has_vlan:
            old.values["vlan-ids"] = new.values["vlan-ids"]
        _take_members(old, new, subjects)
        return False
    has_port = any(name in subjects for key in ("tagged", "untagged") for name in listed(new, key))
    complete = replace(new, values=dict(new.values))
    new.values.update(tagged="", untagged="")
    _take_members(new, complete, {*subjects, *bridges})
    return has_vlan or has_port


def _take_members(item: Item, source: Item, ports: Collection[str]) -> None:
    """Give some ports the membership that they have in another item of the VLAN table."""
    for key in ("tagged", "untagged"):
        names = [name for name in listed(item, key) if name not in ports or name in listed(source, key)]
        names += [name for name in listed(source, key) if name in ports and name not in names]
        item.values.pop(key, None)
        if names:
            item.values[key] = format_names(names)
    item.text = item.format(item.values)
