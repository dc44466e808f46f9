"""Apply a fix for a scenario to the files that the scenario was imported from.

The import names these files in comments at the end of the scenario, each with a checksum.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from multicast_harness._internal.errors import HarnessError
from multicast_harness._internal.scenario.source.decoding import decode
from multicast_harness._internal.site.changes import SiteChange, SwitchCommands
from multicast_harness._internal.terminal import replace_unprintable

_NAME = r'"(?:[^"\\\x00-\x1f]|\\["\\]|\\u[0-9a-f]{4})*"'
_LINE = re.compile(rf"^# input (?P<checksum>[0-9a-f]{{8}}): (?P<name>{_NAME})\r?\n", re.MULTILINE)
_NO_ORIGIN = "the scenario names no original configuration files, as it would after mcast import -o"


def with_origin(text: str, checksums: Mapping[str, str], folder: Path | None) -> str:
    """Record the inputs of an import in a scenario, relative to the scenario's folder if that is known."""
    text = without_origin(text)
    ending = "\r\n" if text.endswith("\r\n") else "\n"
    lines = [text.removesuffix(ending)]
    for argument, checksum in checksums.items():
        path = Path(argument).absolute()
        name = path if folder is None else Path(os.path.relpath(path, folder.resolve()))
        lines.append(f"# input {checksum}: {json.dumps(name.as_posix())}")
    return ending.join(lines) + ending


def without_origin(text: str) -> str:
    """Remove the record of the inputs from the text of a scenario."""
    return _LINE.sub("", text)


def apply_to_origin(changes: Sequence[SiteChange], scenario: Path) -> list[SiteChange]:
    """Test and complete some changes. Without the original files, each change gives the reason."""
    recorded = _read_origin(scenario)
    if not recorded or all(change.is_manual for change in changes):
        return [change if change.is_manual else _not_applied(change, _NO_ORIGIN) for change in changes]
    # A scenario that was not imported needs no parsers.
    from multicast_harness._internal.workflows.planned.apply import apply_change, load_unchanged  # noqa: PLC0415

    try:
        site = load_unchanged(recorded)
    except HarnessError as error:
        return [_not_applied(change, replace_unprintable(str(error))) for change in changes]
    return [apply_change(change, site) for change in changes]


def _read_origin(scenario: Path) -> dict[str, str]:
    """Return the checksum of each input of a scenario, by its path."""
    try:
        text = decode(scenario.read_bytes(), "replace") if scenario.is_file() else ""
    except OSError:
        return {}
    recorded = {}
    for line in _LINE.finditer(text):
        path = Path(os.path.normpath(scenario.resolve().parent / json.loads(line["name"])))
        shown = path.relative_to(Path.cwd()) if path.is_relative_to(Path.cwd()) else path
        recorded[shown.as_posix()] = line["checksum"]
    return recorded


def _not_applied(change: SiteChange, reason: str) -> SiteChange:
    edits = [
        replace(each, reason=reason) if isinstance(each, SwitchCommands) else each for each in change.edits
    ]
    return replace(change, edits=tuple(edits), problems=(*change.problems, reason))
