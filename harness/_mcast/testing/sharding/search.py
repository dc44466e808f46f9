"""Find and read the shard records in the output folders of CI jobs, and report any missing results."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from _mcast.engine.runner.folder import PLAN
from _mcast.errors import ScenarioError
from .record import NAME, PENDING, Record, read
from .walk import walk

_SHARD_FOLDER = re.compile(r"shard-[0-9]+-of-[0-9]+")


@dataclass(slots=True, kw_only=True)
class Search:
    """The shard records and problems found while searching the CI output folders that are to be merged."""

    files: list[Path] = field(default_factory=list)
    """The paths of all shard record files that were found, including damaged files."""
    records: list[Record] = field(default_factory=list)
    unusable: dict[Path, str] = field(default_factory=dict)
    """Maps each file or folder from which no shard results could be read to an error message."""
    unsharded: list[Path] = field(default_factory=list)
    """Run folders that belong to no shard."""


def search(folders: Sequence[Path]) -> Search:
    """Read all shard records under the given folders.

    A folder that is reachable by several paths is read once.
    """
    found = Search()
    seen: set[Path] = set()
    shard_folders: set[Path] = set()
    for top in folders:
        has_shard = False
        for folder, names in _readable(top, found):
            is_shard = NAME in names or PENDING in names or bool(_SHARD_FOLDER.fullmatch(folder.name))
            has_shard |= is_shard
            real = folder.resolve()
            if real in seen:
                continue
            seen.add(real)
            if is_shard:
                shard_folders.add(real)
                _add_shard(found, folder, names)
            elif PLAN in names and shard_folders.isdisjoint(real.parents[:2]):
                found.unsharded.append(folder)
        if not has_shard:
            found.unusable.setdefault(
                top, f"{top} contains no shard record ({NAME}); run that job again, or omit this folder"
            )
    # A user's own folder for a job's artifact may be named like the shard folder inside it.
    for folder in {parent for file in found.files for parent in file.parents[1:]}:
        if not (folder / PENDING).exists():
            found.unusable.pop(folder, None)
    return found


def _readable(top: Path, found: Search) -> Iterator[tuple[Path, list[str]]]:
    def unreadable(error: OSError) -> None:
        message = f"{error.filename} cannot be read ({error.strerror}); make it readable, or remove it"
        found.unusable[Path(error.filename)] = message

    return walk(top, unreadable)


def _add_shard(found: Search, folder: Path, names: Sequence[str]) -> None:
    if NAME not in names:
        found.unusable[folder] = (
            f"{folder} has no {NAME}, because its job ended before it ran any scenario or the file was lost; "
            "check the job's log and run it again"
        )
        return
    file = folder / NAME
    found.files.append(file)
    try:
        record = read(file)
    except ScenarioError as error:
        found.unusable[file] = str(error)
        return
    found.records.append(record)
    # If a result is missing too, the merge reports that the shard ended early.
    if record.damaged_lines and record.ran.keys() >= set(record.own):
        found.unusable[file] = (
            f"{file}:{record.damaged_lines[0]}:1: this line of the shard record is damaged; "
            "run that shard again"
        )
