"""Reads the OLD and NEW arguments of ``mcast check-change``: single files, or folders with subfolders."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path

from multicast_harness.ingest.input_files import InputFileError, ParsedInputs, parse_input_file
from multicast_harness.scenario.loader import SUFFIX
from multicast_harness.workflows.rollout._snapshot import InputFile

MAX_FILES = 10_000
_METADATA = frozenset({".git", ".hg", ".svn", ".harness", ".DS_Store", "Thumbs.db"})
"""Names of version control data, run folders and file manager caches."""


def read_snapshots(old: Path, new: Path) -> tuple[list[InputFile], list[InputFile]]:
    """Read both sides of a change. Raises InputFileError or ScenarioError."""
    before = [_read(name, path) for name, path in _files(old)]
    _require_configuration(old, before)
    platforms = {file.name: _switch_platform(file) for file in before}
    paths: Mapping[str, Path] = (
        {before[0].name: new} if not (old.is_dir() or new.is_dir()) else dict(_files(new))
    )
    after = [_read(name, path, platforms.get(name, "")) for name, path in paths.items()]
    if not after:
        _require_configuration(new, after)
    return before, after


def _require_configuration(path: Path, files: list[InputFile]) -> None:
    if not any(file.configurations for file in files):
        raise InputFileError(f"{path} contains no recognised configuration")


def _switch_platform(file: InputFile) -> str:
    platforms = {found.platform for found in file.configurations}
    return next((platform.name for platform in platforms if platform.profile and len(platforms) == 1), "")


def _files(root: Path) -> Iterator[tuple[str, Path]]:
    """Yield the files below a folder by their relative names. An unreadable folder is yielded as a file."""
    if not root.is_dir():
        yield root.name, root
        return
    pending, visited, count = [root], set[str](), 0
    while pending:
        path = pending.pop()
        count += 1
        if count > MAX_FILES:
            message = (
                f"{root} contains more than {MAX_FILES} files; pass only the folder with the configurations"
            )
            raise InputFileError(message)
        try:
            entries = sorted(path.iterdir(), reverse=True)
        except OSError:
            if not path.name.endswith(SUFFIX):
                yield path.relative_to(root).as_posix(), path
            continue
        if (real := os.path.realpath(path)) not in visited:
            visited.add(real)
            pending.extend(entry for entry in entries if entry.name not in _METADATA)


def _read(name: str, path: Path, platform: str = "") -> InputFile:
    """Read one file. ``platform`` is that of its old version, which an edit does not change."""
    file = InputFile(name=name, path=path)
    try:
        if path.exists() and not (path.is_file() or path.is_dir()):
            return replace(file, problem="the path is not a regular file")
        with path.open("rb") as stream:
            file = replace(file, digest=hashlib.file_digest(stream, "sha256").digest())
    except OSError as error:
        return replace(file, problem=f"the file cannot be read: {(error.strerror or str(error)).lower()}")
    given = ParsedInputs()
    try:
        parse_input_file(given, str(path), "")
        if platform and any(
            found.platform.profile and found.platform.name != platform for found in given.devices
        ):
            parse_input_file(given := ParsedInputs(), str(path), platform)
    except InputFileError as error:
        return replace(file, problem=str(error))
    if not given.devices:
        return replace(file, problem="the file is not a configuration in any known format")
    return replace(
        file,
        configurations=tuple(given.devices),
        cluster=given.cluster,
        cluster_text=given.cluster_text,
        evidence=given.evidence,
        output_lines=given.output_lines[str(path)],
    )
