"""Cite the configuration lines that the chosen fix corrects, so that the cause agrees with the fix."""

from collections.abc import Iterator, Sequence

from _mcast.secrets import redact
from _mcast.terminal import replace_unprintable
from _mcast.text import join_names
from ..changes.change_check.config_version import VERSION_SETTING
from ..changes.change_check.inputs.written_fix import with_commit
from ..diagnosis.cause_types import Cause
from ..emit.differences.verification import apply_commands
from ..emit.differences.versions import parse_text
from ..ingest.configs.read import Configuration
from ..ingest.draft.progress import named_switches
from ..ingest.load import Site
from ..model.changes import FilePatch, HostCommands, SwitchCommands
from .proposals import ChosenFix

_MAX_LINES = 4
"""A fix that replaces more lines is easier to read as a patch."""


def describe_faulty_lines(fix: ChosenFix, causes: Sequence[Cause], site: Site) -> str:
    """Return a sentence about the lines that a fix replaces on the devices at fault, or an empty string."""
    at_fault: set[str] = set()
    for cause in causes:
        at_fault.update(place.switch or place.host for place in cause.sites if not place.peer)
    for part in fix.parts:
        if part.origin is not None:
            at_fault.add(part.origin.switch or part.origin.host)
            at_fault.update(edit.device for edit in part.fix.change.edits if isinstance(edit, HostCommands))
    citations: list[str] = []
    hosts_by_line: dict[tuple[str, str], list[str]] = {}
    for edit in fix.change.edits:
        if isinstance(edit, FilePatch) and edit.device in at_fault:
            for line in _patched_lines(edit, fix):
                hosts_by_line.setdefault(line, []).append(edit.device)
        elif isinstance(edit, SwitchCommands) and edit.device in at_fault and edit.file:
            citations += _switch_lines(edit, site)
    for (text, place), hosts in hosts_by_line.items():
        citations.append(f"`{text}` ({join_names(hosts)}, {place})")
    if not 0 < len(citations) <= _MAX_LINES:
        return ""
    return replace_unprintable(f"The fix corrects {join_names(citations)}.")


def _patched_lines(patch: FilePatch, fix: ChosenFix) -> Iterator[tuple[str, str]]:
    """Yield the text and the position of each line that a patch removes or replaces."""
    # If several copies of corosync.conf change, their higher version only serves to distribute the change.
    copies = sum(isinstance(edit, FilePatch) and edit.path == patch.path for edit in fix.change.edits)
    for hunk in patch.hunks:
        for number, text in enumerate(hunk.removed, hunk.start + 1):
            if text.strip() and not (copies > 1 and VERSION_SETTING.match(text)):
                yield redact(text.strip()), f"{patch.path or patch.file}:{number}"


def _switch_lines(edit: SwitchCommands, site: Site) -> Iterator[str]:
    old = named_switches(site.switches)[edit.device]
    # Applying any commands also reformats some lines, such as VLAN lists. The fix does not correct these.
    replaced = _lines_after(old, ()) - _lines_after(old, with_commit(old, edit.commands))
    for line in old.coverage.lines:
        subjects, text = old.coverage.subjects(line), line.text.strip()
        if subjects and (subjects, text) in replaced:
            yield f"`{redact(text)}` ({edit.device} {join_names(subjects)}, {edit.file}:{line.number})"


def _lines_after(old: Configuration, commands: Sequence[str]) -> set[tuple[tuple[str, ...], str]]:
    """Return the subjects and the text of each line that a configuration has after some commands."""
    coverage = parse_text(apply_commands(old, commands).text, old).coverage
    return {(coverage.subjects(line), line.text.strip()) for line in coverage.lines}
