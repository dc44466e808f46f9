"""Writes a change in both directions, and withholds it unless both directions are verified."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache

from .model import ALL_LINKS, ChangeDraft, Edit, Script, Stage, UnwritableError, Version
from .verification import replay, sections_of
from .versions import CACHE_SIZE, State, dialect_of, supports, version_of

_MIN_TENTATIVE_MINUTES = 15


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchChange:
    """The commands of a change and their undo. If ``withheld`` states a reason, the scripts are empty."""

    commands: Script = field(default_factory=Script)
    undo: Script = field(default_factory=Script)
    withheld: str = ""


def settings_differ(old: State, new: State) -> bool:
    """Return whether two states of a supported platform differ in more than layout, comments and defaults."""
    before, after = version_of(old), version_of(new)
    return sections_of(before) != sections_of(after) or bool(_changed_free_text(before, after))


def write_change(old: State, new: State) -> SwitchChange:
    """Return the verified commands that lead from one state of a switch to another, and back."""
    if not supports(old, new):
        return SwitchChange(withheld="they cannot be tested for this platform")
    before, after = version_of(old), version_of(new)
    commands = _write(before, after, 0)
    if isinstance(commands, str):
        return SwitchChange(withheld=commands)
    undo = _write(after, before, 0)
    if isinstance(undo, str):
        return SwitchChange(withheld=f"their undo cannot be verified, as {undo}")
    return SwitchChange(commands=commands, undo=undo)


def alternative_scripts(old: State, new: State) -> Iterator[Script]:
    """Yield the verified scripts that make a change in different orders, starting with the usual order."""
    before, after = version_of(old), version_of(new)
    found = []
    for order in range(dialect_of(before).orders):
        script = _write(before, after, order)
        if isinstance(script, Script) and script not in found:
            found.append(script)
            yield script


def tentative_minutes(duration_s: float) -> int:
    """Return the minutes for which a switch keeps a tentative change that must last for ``duration_s``."""
    return max(_MIN_TENTATIVE_MINUTES, math.ceil(duration_s / 60))


def tentative_closing(state: State, duration_s: float = 0) -> str:
    """Return the command that applies changes for at least ``duration_s``. Most platforms have none."""
    return dialect_of(state).tentative_closing.format(minutes=tentative_minutes(duration_s))


def made_tentative(script: Script, state: State) -> Script:
    """Return a script whose changes the switch reverts unless they are confirmed, if the platform can."""
    command = tentative_closing(state)
    if not command or not script.stages:
        return script
    if script.closing:
        return replace(script, closing=(*script.closing[:-1], command))
    *earlier, last = script.stages
    return replace(script, stages=(*earlier, last._replace(lines=(*last.lines[:-1], command))))


def confirmation(state: State) -> tuple[str, ...]:
    """Return the commands that confirm a tentative script. Most platforms have none."""
    return dialect_of(state).confirmation


@lru_cache(maxsize=CACHE_SIZE)
def _write(old: Version, new: Version, order: int) -> Script | str:
    """Return a verified script, or else the reason why there is none."""
    dialect = dialect_of(old)
    draft = ChangeDraft(dialect, old, new)
    try:
        edits = dialect.write(draft, order)
    except UnwritableError as error:
        return str(error)

    printed = [edit for edit in edits if not edit.manual]
    manual = [edit for edit in edits if edit.manual]
    stages: list[Stage] = []
    settings: list[str] = []
    closing = dialect.closing if manual else ()
    parts = _split_at_pauses(printed) if edits else []
    for number, (awaited, part) in enumerate(parts, 1):
        commands = dialect.render(part)
        if awaited == ALL_LINKS:
            settings.append("# Wait until all links are up again.")
        elif awaited:
            settings.append(f"! Wait until all members of {awaited} are bundled.")
        settings += commands
        # Manual edits belong to the last session, so that Junos commits the whole change at once.
        end = () if manual and number == len(parts) else dialect.closing
        stages.append(Stage(awaited=awaited, lines=(*dialect.opening, *commands, *end)))
    entered = [*(line for stage in stages for line in stage.lines), *dialect.render(manual), *closing]
    if reason := replay(old, new, entered):
        return reason
    sentences = [*(edit.manual for edit in manual), *_changed_free_text(old, new)]
    return Script(
        stages=tuple(stages),
        settings=tuple(settings),
        manual=tuple(dict.fromkeys(sentences)),
        closing=closing,
        notes=tuple(draft.notes),
        entered=tuple(entered),
    )


def _split_at_pauses(edits: Sequence[Edit]) -> list[tuple[str, list[Edit]]]:
    """Return the runs of edits between the pauses, each with the links that it waits for."""
    parts: list[tuple[str, list[Edit]]] = []
    for edit in edits:
        if edit.awaited:
            parts.append((edit.awaited, []))
        elif parts:
            parts[-1][1].append(edit)
        else:
            parts.append(("", [edit]))
    return parts or [("", [])]


def _changed_free_text(old: Version, new: Version) -> list[str]:
    """Return a sentence about the banners and certificates, if they differ."""
    old_texts, new_texts = ({line.text for line in version.free_text} for version in (old, new))
    for line in new.free_text:
        if line.text not in old_texts:
            return [f"Configure the banners and certificates as in the file, starting at {line.place}."]
    for line in old.free_text:
        if line.text not in new_texts:
            return [
                f"Remove the lines of banners and certificates that {new.source} lacks, such as {line.place}."
            ]
    return []
