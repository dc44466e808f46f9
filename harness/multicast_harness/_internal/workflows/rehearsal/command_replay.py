"""Replay the commands of a runbook on a switch's configuration, and compare the result with the intention."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from multicast_harness._internal.ingest.configs.read import Configuration, read
from multicast_harness._internal.ingest.draft.progress import quote
from multicast_harness._internal.ingest.draft.redaction import redacted_lines
from multicast_harness._internal.ingest.draft.site_network.switches import Switch
from multicast_harness._internal.ingest.outputs.base.text import Line
from multicast_harness._internal.ingest.tickets.cisco import CiscoEditor
from multicast_harness._internal.ingest.tickets.cisco_syntax import DEFAULT
from multicast_harness._internal.ingest.tickets.editor import Command, Entry
from multicast_harness._internal.site.devices import Device, Port
from multicast_harness._internal.workflows.rollout.line_diff import changed_settings

GLOBAL_SETTINGS = ""
"""The subject of the lines that belong to neither a port nor a VLAN."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Mismatch:
    """The reason why some commands do not lead to the intended settings.

    ``sections`` holds the intended lines of the blocks that the commands get wrong, without secrets.
    """

    reason: str
    sections: tuple[str, ...] = ()


def replay_commands(old: Switch, new: Switch, commands: Sequence[str]) -> Mismatch | None:
    """Apply commands in the syntax of Cisco IOS to ``old``. Return None if the result equals ``new``."""
    platform = new.device.platform
    editor, target = _open_editor(old), _open_editor(new)
    _add_omitted_ports(editor, target)
    _add_omitted_ports(target, editor)
    for number, text in enumerate(commands, 1):
        editor.apply(Command(file="", line=number, text=text, device=old.name))
    editor.finish()

    intended = _parse(target, platform)
    wrong = _wrong_settings(_parse(editor, platform), intended)
    if wrong:
        reason = f"they would not lead to the intended settings of {wrong[0]}"
        return Mismatch(reason=reason, sections=_intended_sections(editor, target, intended, commands))
    for problem in editor.problems.values():
        return Mismatch(reason=f"the effect of one command is uncertain: {problem}")
    return None


def _open_editor(switch: Switch) -> CiscoEditor:
    """Return an editor for the settings that a switch runs, which may come from several files."""
    platform = switch.device.platform
    combined = CiscoEditor(switch.configuration.ledger.lines, platform)
    if not switch.parts:
        return combined
    combined.entries = []
    versions = {id(version): version for version in (switch.configuration, *switch.parts.values())}
    for version in versions.values():
        lines = {line.number: line for line in version.ledger.lines}
        for entry in CiscoEditor(version.ledger.lines, platform).entries:
            subjects = _subjects(entry, version, lines[entry.origin])
            if any(switch.source(subject) is version for subject in subjects):
                combined.entries.append(entry)
    return combined


def _add_omitted_ports(editor: CiscoEditor, other: CiscoEditor) -> None:
    """Add the physical ports that only another version lists, because an excerpt omits its unused ports."""
    present = {entry.text for entry in editor.entries}
    for entry in other.entries:
        if is_physical_port(entry.text) and entry.text not in present:
            editor.entries.append(Entry(text=entry.text))


def is_physical_port(header: str) -> bool:
    """Return whether a line opens the block of a port that can be reset, but not deleted."""
    return header.startswith("interface ") and "/" in header and "." not in header


def _subjects(entry: Entry, version: Configuration, line: Line) -> Sequence[str]:
    """Return the ports or VLANs that a top-level statement configures."""
    subjects = version.ledger.subjects(line)
    if entry.text in subjects:
        return [entry.text]  # The editor has split a list such as "vlan 10,20".
    return subjects or [GLOBAL_SETTINGS]


def _parse(editor: CiscoEditor, platform: str) -> Configuration:
    configuration = read("".join(f"{text}\n" for text, _ in editor.lines()), platform=platform)
    assert configuration is not None
    return configuration


def _wrong_settings(result: Configuration, intended: Configuration) -> list[str]:
    """Return the names of the blocks and global lines in which two configurations differ."""
    wrong = []
    for change in changed_settings(result, intended):
        # A device does not save a default, so the parsed ports below show whether such a line matters.
        if change.text.startswith("description ") or DEFAULT.fullmatch(change.text):
            continue
        context = change.setting.clause.context
        wrong.append(f'"{quote(context[0]) if context else change.text}"')

    # The lines do not show the order of an access list that the parser understands.
    actual, expected = result.device, intended.device
    lists = {**actual.acls, **expected.acls}
    wrong += [f"the access list {name}" for name in lists if actual.acls.get(name) != expected.acls.get(name)]
    ports = {**actual.ports, **actual.lags, **expected.ports, **expected.lags}
    wrong += [name for name in ports if _port_settings(actual, name) != _port_settings(expected, name)]
    return wrong


def _port_settings(device: Device, name: str) -> object:
    """Return the settings of a port or a LAG. An omitted port equals a port without settings."""
    port = device.lags.get(name) or device.ports.get(name) or Port(name=name)
    return replace(port, description="", members=sorted(port.members), speed=None)


def _intended_sections(
    result: CiscoEditor, target: CiscoEditor, intended: Configuration, commands: Sequence[str]
) -> tuple[str, ...]:
    """Return the intended lines of each block that the commands enter and leave with other settings."""
    actual = {entry.text: _block_settings(entry) for entry in result.entries}
    shown: set[Entry] = set()
    for entry in target.entries:
        if entry.text in commands and entry.children and actual.get(entry.text) != _block_settings(entry):
            shown.update((entry, *entry.children))
    texts = redacted_lines(intended.ledger)
    lines = []
    for number, (text, entry) in enumerate(target.lines(), 1):
        if entry in shown and not entry.text.startswith("description "):
            indent = " " if text.startswith(" ") else ""
            lines.append(indent + texts[number].strip())
    return tuple(lines)


def _block_settings(block: Entry) -> list[str]:
    texts = [child.text for child in block.children if not child.text.startswith("description ")]
    return texts if "access-list" in block.text else sorted(texts)
