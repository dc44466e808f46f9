"""Tracks the assumptions that earlier imports wrote, so that a re-import can preserve the user's edits.

The import record is a comment at the end of the scenario file. It lists a digest of every assumption that an
import has written, grouped by device. An assumption that is in the record but missing from the scenario was
deleted by the user, and is not written again. An assumption that is not in the record was added by the user,
and is kept. If the record is missing, deleted assumptions are written again, which is the safer behaviour.
``switch_merge`` adds the settings of each switch to the record.
"""

import hashlib
import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from _mcast.algorithms import group_by
from _mcast.assumptions import Assumption, AssumptionCode, AssumptionKind
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.names import base_name
from ..redaction import redacted_lines

_HEADING = "# The lines below let mcast import recognise your edits. Do not change them."
_LINE = re.compile(r"^[ \t]*# imported ([0-9a-f]{8}):((?: [0-9a-f]{8})+)[ \t]*(?:\n|\Z)", re.MULTILINE)
_DIGESTS_PER_LINE = 9
_MAX_DEPTH = 8
_STDIN = "-"
_FLAT_SECTION = re.compile(r"interface |vlan |/|\[")
DIFFERS = "not updated by the import: "
"""The message prefix for assumptions that report a difference between the scenario and the imported files."""

Record = dict[str, set[str]]


def split_record(text: str) -> tuple[str, Record]:
    """Separate the import record comment from the text of a scenario file.

    Return the remaining text and the parsed record.
    """
    record: Record = {}
    for group, digests in _LINE.findall(text):
        record.setdefault(group, set()).update(digests.split())
    return _LINE.sub("", text).replace(f"{_HEADING}\n", ""), record


def with_record(text: str, record: Record) -> str:
    """Append the import record, as a comment, to the text of a scenario file."""
    lines: list[str] = []
    for group, digests in sorted(record.items()):
        ordered = sorted(digests)
        chunks = (ordered[at : at + _DIGESTS_PER_LINE] for at in range(0, len(ordered), _DIGESTS_PER_LINE))
        lines.extend(f"# imported {group}: {' '.join(chunk)}" for chunk in chunks)
    return "\n".join((text.removesuffix("\n"), _HEADING, *lines, "")) if lines else text


@dataclass(slots=True, kw_only=True)
class _Source:
    """An imported file. ``group`` identifies the file's device and does not change if the file is moved."""

    group: str
    sections: dict[int, str] = field(default_factory=dict)
    lines: set[str] = field(default_factory=set)


def merge_assumptions(
    entries: Sequence[Any],
    record: Record,
    assumptions: Sequence[Assumption],
    configurations: Sequence[Configuration],
    compared: Collection[str] = (),
    *,
    is_partial: bool = False,
) -> tuple[list[Any], Record]:
    """Merge newly imported assumptions into a scenario's ``assumptions:`` list.

    Return the new list and the new import record. Assumptions about the imported files, and about the
    ``compared`` parts of the scenario, are replaced. A partial import (``is_partial``) cannot reproduce
    assumptions that depend on other files, so those assumptions are kept. Assumptions that the user added are
    also kept, unless there is no import record to identify them.
    """
    sources = _sources(configurations, assumptions)
    listed = [entry.get("text") for entry in entries if isinstance(entry, Mapping)]
    listed += [assumption.text for assumption in assumptions]
    subjects = [subject for subject in compared if subject in listed]
    groups = {source.group for source in sources.values()} | set(map(digest_of, (*subjects, *sources)))
    new_record = {group: digests for group, digests in record.items() if group not in groups}
    occurrences: Counter[str] = Counter()
    recorded: list[Assumption] = []
    for assumption in assumptions:
        is_difference = assumption.code is AssumptionCode.NOT_UPDATED
        source = _Source(group=digest_of(assumption.text)) if is_difference else sources[assumption.file]
        content = f"{source.group}{_content(assumption.as_data())}{source.sections.get(assumption.line, '')}"
        occurrences[content] += 1
        digest = digest_of(f"{content}{occurrences[content]}")
        digests = new_record.setdefault(source.group, set())
        digests.add(digest)
        if not is_difference:
            digests.update((digest_of(assumption.file), _entry_digest(assumption.as_data())))
        if digest in record.get(source.group, ()):
            recorded.append(assumption)

    def is_replaced(entry: Any) -> bool:
        if not isinstance(entry, Mapping):
            return False
        if Assumption.from_data(entry).code is AssumptionCode.NOT_UPDATED:
            return entry.get("text") in compared
        if record and _entry_digest(entry) not in imported:
            return False
        file = str(entry.get("file"))
        file_digest = digest_of(file)
        owners = {group for group, digests in record.items() if file_digest in digests}
        if not (owners <= groups if owners else file in sources and file != _STDIN):
            return False
        if is_partial and _content(entry) not in contents and _may_still_apply(entry, sources):
            for owner in owners:
                new_record.setdefault(owner, set()).update((file_digest, _entry_digest(entry)))
            return False
        return True

    imported = {digest for digests in record.values() for digest in digests}
    contents = {_content(assumption.as_data()) for assumption in assumptions}
    accepted = _deleted(recorded, [entry for entry in entries if isinstance(entry, Mapping)])
    current = {_exact(item.as_data()): item.as_data() for item in assumptions if item not in accepted}
    kept = [entry for entry in entries if not is_replaced(entry) or _exact(entry) in current]
    written = {_exact(entry) for entry in kept if isinstance(entry, Mapping)}
    _record_remaining(new_record, kept, imported if record else None)
    return [*kept, *(data for key, data in current.items() if key not in written)], new_record


def _record_remaining(record: Record, entries: Iterable[Any], imported: Collection[str] | None) -> None:
    """Add the assumptions kept from earlier imports to the import record.

    A later import of their source file can then replace them. If ``imported`` is None, the origin of the
    assumptions is unknown, and all of them count as imported.
    """
    known = {digest for digests in record.values() for digest in digests}
    for entry in (entry for entry in entries if isinstance(entry, Mapping)):
        digest = _entry_digest(entry)
        if digest not in known and (imported is None or digest in imported):
            record.setdefault(digest_of(str(entry.get("file"))), set()).add(digest)


def _may_still_apply(entry: Mapping[str, Any], sources: Mapping[str, _Source]) -> bool:
    """Return whether an assumption from an earlier import may still be valid after a partial import.

    This is the case if the assumption could depend on files that were not imported again, and the
    configuration line that it quotes still exists.
    """
    text = str(entry.get("text", ""))
    is_local = entry.get("kind") == AssumptionKind.NOT_PARSED
    return not is_local and (not text or any(text in source.lines for source in sources.values()))


def _deleted(recorded: Iterable[Assumption], entries: Iterable[Mapping[str, Any]]) -> set[Assumption]:
    """Return the previously imported assumptions that the user has definitely deleted from the scenario.

    Assumptions about identical configuration lines are distinguished by line position. If the lines have
    moved, all of these assumptions count as present.
    """
    present: dict[str, set[str]] = {}
    for entry in entries:
        present.setdefault(_content(entry), set()).add(_exact(entry))
    similar: dict[str, dict[str, Assumption]] = {}
    for assumption in recorded:
        data = assumption.as_data()
        similar.setdefault(_content(data), {})[_exact(data)] = assumption
    return {
        assumption
        for content, group in similar.items()
        if present.get(content, set()) <= group.keys()
        for key, assumption in group.items()
        if key not in present.get(content, ())
    }


def _sources(
    configurations: Sequence[Configuration], assumptions: Sequence[Assumption]
) -> dict[str, _Source]:
    by_file = group_by(configurations, lambda configuration: configuration.coverage.source)
    sources = {assumption.file: _Source(group=digest_of(assumption.file)) for assumption in assumptions}
    for file, devices in by_file.items():
        source = sources[file] = _Source(group=digest_of(" ".join(map(_identity, devices))))
        for device in devices:
            lines = redacted_lines(device.coverage)
            source.sections.update(_sections(lines))
            source.lines.update(map(str.strip, lines.values()))
    return sources


def _identity(configuration: Configuration) -> str:
    device, file = configuration.device, configuration.coverage.source
    if configuration.platform.profile:
        return device.host or base_name(file)
    return f"{device.host}/{base_name(file)}" if device.host or device.cluster else file


def _sections(lines: Mapping[int, str]) -> Iterator[tuple[int, str]]:
    """Yield the number of each configuration line with the headings of its enclosing blocks.

    The headings ensure that a line counts as changed if it moves to another port.
    """
    enclosing: list[tuple[int, str]] = []
    flat_heading = ""
    for number, text in lines.items():
        if not text.strip():
            continue
        indent = len(text) - len(text.lstrip())
        while enclosing and enclosing[-1][0] >= indent:
            enclosing.pop()
        yield number, "\n".join(heading for _, heading in enclosing[-_MAX_DEPTH:]) or flat_heading
        enclosing.append((indent, text.strip()))
        if indent == 0 and (_FLAT_SECTION.match(text) or text.strip() in {"!", "#", "exit"}):
            flat_heading = text


def _content(entry: Mapping[str, Any]) -> str:
    return repr([str(entry.get(key, "")) for key in ("kind", "text", "reason")])


def _exact(entry: Mapping[str, Any]) -> str:
    return f"{entry.get('file')}:{entry.get('line', 0)}:{_content(entry)}"


def _entry_digest(entry: Mapping[str, Any]) -> str:
    return digest_of(f"{entry.get('file')}:{_content(entry)}")


def digest_of(text: str) -> str:
    """Return the short hash that identifies a string in a scenario's import record."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:8]
