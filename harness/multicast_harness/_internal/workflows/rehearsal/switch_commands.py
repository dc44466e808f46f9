"""The configuration commands that take a switch from one state to another."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.ingest.draft.site_network.switches import Switch
from multicast_harness._internal.secrets import HIDDEN
from multicast_harness._internal.workflows.rehearsal.command_replay import (
    GLOBAL_SETTINGS,
    is_physical_port,
    replay_commands,
)
from multicast_harness._internal.workflows.rollout.line_diff import Change, changed_settings

_CISCO_STYLE = frozenset({"cisco-ios", "cisco-nxos", "arista-eos"})
_LAG_PREFIX = "interface port-channel"


class _Command(NamedTuple):
    """A line as the runbook prints it, and as the operator enters it. They differ if it has a secret."""

    printed: str
    entered: str


def switch_commands(old: Switch | None, new: Switch | None) -> list[str]:
    """Return commands for the platforms with the syntax of Cisco IOS, and otherwise the lines to change.

    Commands are returned only if a replay shows that they lead to the settings of ``new``.
    """
    if new is None:
        return ["# disconnect the switch"]
    if old is None:
        return [f"# load {new.configuration.ledger.source}, and connect the switch"]
    changes = [change for change in _changes(old, new) if not change.text.startswith("description ")]
    platform = new.device.platform
    if platform not in _CISCO_STYLE or old.device.platform != platform:
        return _settings_to_change(old, new, changes)
    if any(change.kind == "moved" for change in changes):
        return _settings_to_change(old, new, changes)

    commands = []
    if changes:
        commands = [_plain("configure terminal"), *_cisco_commands(changes), _plain("end")]
    mismatch = replay_commands(old, new, [command.entered for command in commands])
    if mismatch is None:
        return [command.printed for command in commands]

    lines = [
        f"# the commands are withheld, because {mismatch.reason}",
        *_settings_to_change(old, new, changes),
    ]
    if mismatch.sections:
        lines.append("# afterwards, these sections must have exactly these settings:")
        lines.extend(f"#   {line}" for line in mismatch.sections)
    return lines


def _settings_to_change(old: Switch, new: Switch, changes: Sequence[Change]) -> list[str]:
    """Return comments that list the removed and added lines."""
    # A step that changes only some ports takes them from another file than the rest of the switch.
    subjects = (*new.parts, *old.parts)
    changed = next((each for each in subjects if new.source(each) is not old.source(each)), GLOBAL_SETTINGS)
    file = new.source(changed).ledger.source
    lines = [f"# make these changes, as in {file}:"]
    for change in changes:
        sign = "-" if change.kind == "removed" else "+"
        lines.append(f"#   {sign} {': '.join((*change.setting.clause.context, change.text))}")
    return lines


def _changes(old: Switch, new: Switch) -> Iterator[Change]:
    """Yield the changed settings. Each port and VLAN is compared between the files that it comes from."""
    subjects = {*old.parts, *new.parts}
    pairs: dict[tuple[int, int], tuple[Configuration, Configuration]] = {}
    for subject in (GLOBAL_SETTINGS, *sorted(subjects)):
        pair = old.source(subject), new.source(subject)
        pairs[id(pair[0]), id(pair[1])] = pair
    for before, after in pairs.values():
        if before is after:
            continue
        for change in changed_settings(before, after):
            # During a rollout, some ports already come from the new file and others still from the old one.
            # A change applies only if its port or VLAN moves between exactly these two files.
            affected = subjects.intersection(change.setting.subjects) or {GLOBAL_SETTINGS}
            if any(old.source(subject) is before and new.source(subject) is after for subject in affected):
                yield change


def _plain(text: str) -> _Command:
    return _Command(printed=text, entered=text)


def _addition(change: Change, indent: str = "") -> _Command:
    """Return the command that adds a line. The operator copies a line with a secret from its file."""
    if HIDDEN not in change.text:
        return _plain(indent + change.text)
    line = change.setting.line
    return _Command(
        printed=f"{indent}! copy the line {change.setting.file}:{line.number}, whose text is not shown",
        entered=indent + line.text.strip(),
    )


def _cisco_commands(changes: Sequence[Change]) -> Iterator[_Command]:
    blocks: dict[tuple[str, ...], list[Change]] = {}
    for change in changes:
        clause = change.setting.clause
        blocks.setdefault(clause.context or (clause.text,), []).append(change)
    removals = []
    # A VLAN or a LAG must exist before a port refers to it.
    for context in sorted(
        blocks,
        key=lambda context: (
            context[0].startswith("interface "),
            not context[0].lower().startswith(_LAG_PREFIX),
        ),
    ):
        own = blocks[context]
        header = next((change for change in own if not change.setting.clause.context), None)
        if header is not None and header.kind == "removed":
            is_port = is_physical_port(context[0])
            removals.append(f"default {header.text}" if is_port else _negated(header.text))
            continue
        if header is None:
            yield from map(_plain, context)
        else:
            yield _addition(header)
        added = [change.text for change in own if change.kind == "added" and change is not header]
        for change in own:
            if change.kind == "removed" and not any(_replaces(text, change.text) for text in added):
                yield _plain(f" {_negated(change.text)}")
        for change in own:
            if change.kind == "added" and change is not header:
                yield _addition(change, indent=" ")
    yield from map(_plain, removals)


def _replaces(added: str, removed: str) -> bool:
    """Return whether a new line overwrites an old line, because only their last values differ."""
    new, old = added.split(), removed.split()
    is_entry = old[0] in {"permit", "deny"} or old[0].isdecimal() or old[0] == "channel-group"
    return len(old) > 1 and new[:-1] == old[:-1] and not is_entry


def _negated(line: str) -> str:
    return line.removeprefix("no ") if line.startswith("no ") else f"no {line}"
