"""Present the changes that repair a replica as the steps of a fix."""

from collections.abc import Collection, Sequence
from dataclasses import replace

from _mcast.terminal import replace_unprintable
from _mcast_site.replica.kernel_state.model import (
    DeviceChange,
    LastingChange,
    SettingOwner,
    StateClass,
    Suspect,
)
from ..presentation.content import FixStep
from ..proposals import group_by_nodes

_UNTESTED = "the replica tested the equivalent change to the running host, and not this tool or file"
_ANY_NODE = "any quorate node"
_WITHOUT_OWN_CHANGE = frozenset({SettingOwner.UNKNOWN, SettingOwner.OTHER_PROGRAM})


def remedy(suspect: Suspect, change: DeviceChange | None = None) -> str:
    """Return the phrase that tells the user how to correct a setting. ``change`` is the chosen repair."""
    change = change or suspect.reset
    lasting = change.lasting
    # The phrase names the lasting change if that is specific enough, and otherwise the temporary one.
    if lasting is not None and lasting.is_shared:
        text = lasting.text
    elif change.summary and change.edits:
        text = change.summary
    elif lasting is not None and lasting.is_needed and lasting.owner not in _WITHOUT_OWN_CHANGE:
        purpose = f", in order to {change.summary}" if change.summary and lasting.lines else ""
        text = f"on {suspect.host}, {lasting.text}{purpose}"
    elif suspect.state_class is StateClass.FIREWALL:
        text = f"exempt the traffic from the responsible firewall rule on {suspect.host}"
    elif change.instruction and not change.commands:
        text = change.instruction
    else:
        action = change.summary or f"correct {suspect.text}"
        text = f"{action} on {suspect.host}"
    return replace_unprintable(text)


def fix_text(corrections: Sequence[tuple[Suspect, DeviceChange]], nodes: Collection[str] = ()) -> str:
    """Return the phrase that summarises a whole fix. Equal changes on several ``nodes`` are merged."""
    phrases = [replace_unprintable(lasting.text) for lasting in _shared_changes(corrections)]
    for suspect, change in corrections:
        if not _is_shared(change):
            phrases.append(remedy(suspect, change))
    return "; also ".join(group_by_nodes(phrases, nodes))


def fix_steps(corrections: Sequence[tuple[Suspect, DeviceChange]]) -> list[FixStep]:
    """Return a step for each correction, and then one step for each change to a shared file."""
    steps: list[FixStep] = []
    for suspect, change in corrections:
        step = fix_step(suspect, change)
        # The lines of a lasting change appear only once, in the first step or in that for the shared file.
        listed_for_device = [earlier.persist for earlier in steps if earlier.device == step.device]
        is_repeated = bool(step.persist) and step.persist in listed_for_device
        if _is_shared(change) or is_repeated:
            step = replace(step, persist=(), notes=_notes(change, ()))
        steps.append(step)
    for lasting in _shared_changes(corrections):
        text, *notes = _printable(lasting.text, lasting.note, _UNTESTED)
        steps.append(
            FixStep(device=_ANY_NODE, text=text, persist=_printable(*lasting.lines), notes=tuple(notes))
        )
    return steps


def fix_step(suspect: Suspect, change: DeviceChange) -> FixStep:
    """Return the step of the report that applies a change."""
    lasting = change.lasting
    if change.summary:
        text = change.summary
    elif change.commands and suspect.state_class is StateClass.FIREWALL:
        text = f"exempt the traffic from {suspect.text}"
    elif change.commands:
        text = f"correct {suspect.text}"
    elif change.instruction:
        text = change.instruction
    elif lasting is not None:
        text = lasting.text
    else:
        text = f"remove {suspect.text}"

    lasting_lines: tuple[str, ...] = ()
    lasting_notes: list[str] = []
    if lasting is not None:
        lasting_lines = _printable(*lasting.lines)
        lasting_notes = _describe(lasting)
    return FixStep(
        device=suspect.host,
        text=replace_unprintable(text),
        commands=tuple(map(str, change.commands)),
        undo=tuple(map(str, change.undo)),
        persist=lasting_lines,
        notes=_notes(change, lasting_notes),
    )


def _describe(lasting: LastingChange) -> list[str]:
    """Return the notes that explain a lasting change. Some of them can be empty."""
    if not lasting.is_needed:
        return [lasting.text]
    notes = [f"lasting change: {lasting.text}", lasting.note]
    if lasting.lines:
        notes.append(_UNTESTED)
    return notes


def _notes(change: DeviceChange, lasting_notes: Sequence[str]) -> tuple[str, ...]:
    """Return the notes on the commands of a change, followed by the ``lasting_notes``."""
    notes = []
    if change.commands:
        notes.append(change.instruction)
        if change.lasting is not None and change.lasting.is_needed:
            notes.append(f"these commands are temporary, and are undone by {change.lasting.undone_by}")
    return _printable(*notes, *lasting_notes)


def _is_shared(change: DeviceChange) -> bool:
    return change.lasting is not None and change.lasting.is_shared


def _shared_changes(corrections: Sequence[tuple[Suspect, DeviceChange]]) -> list[LastingChange]:
    """Return one change for the lines of a shared file that several nodes cite."""
    merged: dict[object, LastingChange] = {}
    for _, change in corrections:
        lasting = change.lasting
        if lasting is None or not lasting.is_shared:
            continue
        key = (lasting.path, lasting.text)
        earlier = merged.get(key, lasting)
        distinct_lines = dict.fromkeys(earlier.lines + lasting.lines)
        merged[key] = replace(earlier, lines=tuple(distinct_lines))
    return list(merged.values())


def _printable(*texts: str) -> tuple[str, ...]:
    """Sanitise some texts for display, and leave out the empty ones."""
    return tuple(replace_unprintable(text) for text in texts if text)
