"""Compares the lines of a block on Cisco IOS, NX-OS and Arista EOS, and writes the commands for them."""

import re
from collections.abc import Sequence

from _mcast_site.ingest.tickets import cisco_syntax as syntax
from _mcast_site.ingest.tickets.cisco import CiscoEditor
from _mcast_site.ingest.tickets.cisco_settings import NXOS
from _mcast_site.ingest.tickets.cisco_syntax import setting_key
from _mcast_site.ingest.tickets.editor import Entry
from .model import ChangeDraft

CiscoDraft = ChangeDraft[CiscoEditor]
GENERATED = re.compile(
    r"version \d\S*(?: Bios:.*)?$|ntp clock-period |boot-(?:start|end)-marker|license udi |exit-\S+$|vlan 1$"
)
"""Matches the lines that a device prints on its own, and that are not entered as commands."""
_RESET_WITHOUT_VALUE = re.compile(
    r"description|name|hostname|switchname|state|speed|duplex|(?:ip )?mtu|channel-group|lacp (?:rate|timer)"
    r"|switchport (?:mode|(?:access|voice|trunk native|trunk allowed) vlan|trunk encapsulation)"
    r"|spanning-tree (?:mode|portfast|bpduguard|bpdufilter|guard|link-type|port type)|vtp mode|mlag"
    r"|storm-control \S+ level|system (?:mtu.*|jumbomtu)|snmp-server (?:location|contact)"
    r"|.* snooping .*querier (?:address|version|query-interval|max-response-time)"
)
"""Matches the settings whose ``no`` form takes no value. Other ``no`` commands repeat the whole line."""
_NXOS_EXPLICIT = frozenset({"no shutdown", "switchport"})
"""The lines that state the default on some Nexus models, but are required on others."""


def find_block(entries: Sequence[Entry], header: str) -> Entry:
    """Return the entry with a text, or else a new entry that is not part of the configuration."""
    return next((entry for entry in entries if entry.text == header), None) or Entry(text=header)


def negate(text: str) -> str:
    """Return the command that removes a line."""
    if text.startswith("no "):
        return text.removeprefix("no ")
    key = setting_key(text)
    return f"no {key if _RESET_WITHOUT_VALUE.fullmatch(key) else text}"


def compare_lines(
    draft: CiscoDraft, present: Sequence[Entry], wanted: Sequence[Entry]
) -> tuple[list[Entry], list[Entry]]:
    """Return the lines to enter and the lines to remove. A line that another one overwrites is in neither."""
    added, removed = _missing_from(wanted, present), _missing_from(present, wanted)
    removed = [entry for entry in removed if not draft.editor.is_default(entry.text)]
    removed_keys = {setting_key(entry.text) for entry in removed}

    additions = []
    for entry in added:
        is_required = draft.dialect.platform == NXOS and entry.text in _NXOS_EXPLICIT
        if is_required or setting_key(entry.text) in removed_keys or not draft.editor.is_default(entry.text):
            additions.append(entry)
    added_keys = {setting_key(entry.text) for entry in additions}
    return additions, [entry for entry in removed if setting_key(entry.text) not in added_keys]


def _missing_from(entries: Sequence[Entry], others: Sequence[Entry]) -> list[Entry]:
    texts = {entry.text for entry in others}
    return [entry for entry in entries if entry.text not in texts and not GENERATED.match(entry.text)]


def write_block(draft: CiscoDraft, context: tuple[str, ...], present: Entry, wanted: Entry) -> None:
    """Write the commands for a block whose lines have no known dependencies.

    Removals come first, because the ``no`` form of an unknown setting may also erase its new value.
    """
    additions, removals = compare_lines(draft, present.children, wanted.children)
    for entry in reversed(removals):
        draft.remove(negate(entry.text), entry, context)
    for entry in wanted.children:
        own = find_block(present.children, entry.text)
        if entry.children or own.children or syntax.NESTED.match(f"{context[-1]}\n{entry.text}"):
            if entry in additions:
                draft.add("", entry, (*context, entry.text))
            write_block(draft, (*context, entry.text), own, entry)
        elif entry in additions:
            draft.add(entry.text, entry, context)
