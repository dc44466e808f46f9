"""The configuration commands that take a switch from one state to another."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.ingest.draft.site_network.switches import Switch
from multicast_harness._internal.secrets import HIDDEN
from multicast_harness._internal.workflows.rollout.line_diff import Change, changed_settings

_CISCO_STYLE = frozenset({"cisco-ios", "cisco-nxos", "arista-eos"})
_LAG_PREFIX = "interface port-channel"


def switch_commands(old: Switch | None, new: Switch | None) -> list[str]:
    """Return commands for the platforms with the syntax of Cisco IOS, and otherwise the lines to change."""
    if new is None:
        return ["# disconnect the switch"]
    if old is None:
        return [f"# load {new.configuration.ledger.source}, and connect the switch"]
    changes = [change for change in _changes(old, new) if not change.text.startswith("description ")]
    if new.device.platform in _CISCO_STYLE and not any(change.kind == "moved" for change in changes):
        return ["configure terminal", *_cisco_commands(changes), "end"] if changes else []
    lines = [f"# make these changes, as in {new.configuration.ledger.source}:"]
    for change in changes:
        sign = "-" if change.kind == "removed" else "+"
        lines.append(f"#   {sign} {': '.join((*change.setting.clause.context, change.text))}")
    return lines


def _changes(old: Switch, new: Switch) -> Iterator[Change]:
    """Yield the changed settings. Each port and VLAN is compared between the files that it comes from."""
    subjects = {*old.parts, *new.parts}
    pairs: dict[tuple[int, int], tuple[Configuration, Configuration]] = {}
    for subject in ("", *subjects):
        pair = old.source(subject), new.source(subject)
        pairs[id(pair[0]), id(pair[1])] = pair
    for before, after in pairs.values():
        for change in changed_settings(before, after) if before is not after else ():
            own = subjects.intersection(change.setting.subjects) or {""}
            if any(old.source(subject) is before and new.source(subject) is after for subject in own):
                yield change


def _cisco_commands(changes: Sequence[Change]) -> Iterator[str]:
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
            is_port = context[0].startswith("interface ") and "/" in context[0]
            removals.append(f"default {header.text}" if is_port else _negated(header.text))
            continue
        yield from (header.text,) if header is not None else context
        added = [change.text for change in own if change.kind == "added" and change is not header]
        for change in own:
            if change.kind == "removed" and not any(_replaces(text, change.text) for text in added):
                yield f" {_negated(change.text)}"
        for change in own:
            if change.kind == "added" and change is not header:
                place = f"{change.setting.file}:{change.setting.line.number}"
                yield (
                    f" ! copy the line {place}, whose text is not shown"
                    if HIDDEN in change.text
                    else f" {change.text}"
                )
    yield from removals


def _replaces(added: str, removed: str) -> bool:
    """Return whether a new line overwrites an old line, because only their last values differ."""
    new, old = added.split(), removed.split()
    is_entry = old[0] in {"permit", "deny"} or old[0].isdecimal() or old[0] == "channel-group"
    return len(old) > 1 and new[:-1] == old[:-1] and not is_entry


def _negated(line: str) -> str:
    return line.removeprefix("no ") if line.startswith("no ") else f"no {line}"
