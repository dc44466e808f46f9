"""Reads the OLD and NEW arguments of ``mcast check-change``: single files, or folders with subfolders."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from multicast_harness._secrets import redact
from multicast_harness.errors import ScenarioError
from multicast_harness.ingest.input_files import _MAX_BYTES, InputFileError, ParsedInputs, parse_input_file
from multicast_harness.scenario.loader import SUFFIX
from multicast_harness.scenario.source.decoding import decode
from multicast_harness.workflows.rollout._snapshot import EMPTY, UNKNOWN_FORMAT, InputFile

MAX_FILES = 10_000
_METADATA = frozenset({".git", ".hg", ".svn", ".harness", ".DS_Store", "Thumbs.db"})
"""The file and folder names to skip: version control data, run folders and file manager caches."""


def read_snapshots(
    old: Path, new: Path, on_progress: Callable[[str], None] = lambda _: None
) -> tuple[list[InputFile], list[InputFile]]:
    """Read the configuration files from before and after a change.

    An unchanged file is parsed only once. Raises HarnessError on failure.
    """
    old_paths = dict(_files(old))
    paths = {old.name: new} if not (old.is_dir() or new.is_dir()) else dict(_files(new))
    before: dict[str, InputFile] = {}
    after = []
    for name, path in old_paths.items():
        on_progress(name)
        is_same = name in paths and _digest(path) == _digest(paths[name]) != b""
        before[name] = read_file(name, paths[name] if is_same else path, is_current=True)
    _require_configuration(old, list(before.values()))
    for name, path in paths.items():
        on_progress(name)
        was = before.get(name)
        now = was if was and was.path == path else read_file(name, path, switch_platform(was) if was else "")
        if was and was.is_switch and now.problem == UNKNOWN_FORMAT:
            message = f"{path} is no longer a switch configuration; save the device's configuration again"
            raise InputFileError(message)
        after.append(now)
    if not after:
        _require_configuration(new, after)
    return list(before.values()), after


def _require_configuration(path: Path, files: list[InputFile]) -> None:
    if not any(file.configurations for file in files):
        raise InputFileError(f"{path} contains no recognised configuration")


def switch_platform(file: InputFile) -> str:
    """Return the name of the switch platform that a configuration file is written for.

    Return an empty string if the file contains no switch or mixes several platforms.
    """
    platforms = {found.platform for found in file.configurations}
    return next((platform.name for platform in platforms if platform.profile and len(platforms) == 1), "")


def _files(root: Path) -> Iterator[tuple[str, Path]]:
    """Yield (relative name, path) for each file in a folder and its subfolders.

    An unreadable folder is yielded as if it were a file.
    """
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


def _digest(path: Path) -> bytes:
    """Return the SHA-256 digest of a regular file, or empty bytes if the file cannot be read."""
    with suppress(OSError):
        if path.is_file():
            with path.open("rb") as stream:
                return hashlib.file_digest(stream, "sha256").digest()
    return b""


def read_file(name: str, path: Path, platform: str = "", *, is_current: bool = False) -> InputFile:
    """Read and parse one configuration file.

    ``platform`` is the platform detected in the file's old version, because editing a file does not change
    its platform. Raises ScenarioError if ``is_current`` is true and the file is an invalid cluster
    configuration.
    """
    file = InputFile(name=name, path=path)
    try:
        if path.exists() and not (path.is_file() or path.is_dir()):
            return replace(file, problem="the path is not a regular file")
        with path.open("rb") as stream:
            data = stream.read(_MAX_BYTES)
    except OSError as error:
        return replace(file, problem=f"the file cannot be read: {(error.strerror or str(error)).lower()}")
    file, text = replace(file, digest=_digest(path)), decode(data, "replace")
    if not text.strip():
        return replace(file, problem=EMPTY)
    return _parse(file, text, platform, is_current=is_current)


def _parse(file: InputFile, text: str, platform: str, *, is_current: bool) -> InputFile:
    path = file.path
    given = ParsedInputs()
    try:
        parse_input_file(given, str(path), "")
        if platform and any(
            found.platform.profile and found.platform.name != platform for found in given.devices
        ):
            parse_input_file(given := ParsedInputs(), str(path), platform)
    except InputFileError as error:
        return replace(file, problem=str(error))
    except ScenarioError as error:
        if is_current:
            raise
        return replace(file, text=text, problem=redact(str(error.problems[0])), is_rejected=True)
    if not given.devices:
        return replace(file, problem=UNKNOWN_FORMAT)
    return replace(
        file,
        text=text,
        configurations=tuple(given.devices),
        cluster=given.cluster,
        cluster_text=given.cluster_text,
        evidence=given.evidence,
        output_lines=given.output_lines[str(path)],
    )
