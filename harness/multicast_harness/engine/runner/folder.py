"""Run folders, named ``.harness/<stem>-<variant>-<backend>-<seed>/``.

A run locks its folder with flock(2) until it ends, so concurrent runs never share a folder: the second run
takes the next free name. An unlocked folder is replaced entirely by a new run of the same variant of the same
file. A run of a different file with the same name also takes the next free name.
"""

from __future__ import annotations

import os
import re
import shutil
from dataclasses import dataclass
from pathlib import Path

from multicast_harness.engine.runner import plan_file
from multicast_harness.engine.runner._locks import try_lock
from multicast_harness.engine.runner._paths import relative_path
from multicast_harness.errors import HostError, Problem, ScenarioError, write_error
from multicast_harness.plan.types.model import Plan

DEFAULT_PARENT = Path(".harness")
LOG = "lab.log"
PLAN = "plan.json"
RECORDS = "run.jsonl"
SOURCE = "scenario-as-run.yaml"
"""Deliberately not named like a scenario file, so that it is not collected as one."""
_MAX_VERSION_LENGTH = 80
"""Keeps folder names within 255 bytes (NAME_MAX in linux/limits.h)."""
_ATTEMPTS = 1000
_TRASH_PREFIX = ".gone-"
_UNPORTABLE = re.compile(r'[<>:"/\\|?*\x00-\x1f]')
"""The characters that Windows rejects in a name. They include all that GitHub's artifact upload rejects."""
_RESERVED_START = re.compile(r"(?i)^(?=(?:con|prn|aux|nul|com[0-9]|lpt[0-9])?\.)")
"""The start of a hidden name, which GitHub does not upload, or of a name that Windows takes for a device."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RunFolder:
    """A run folder that this process has locked until ``release`` is called."""

    path: Path
    lock: int
    origin: str = ""
    """The scenario file, relative to the folder's parent, and the variant."""

    @property
    def log(self) -> Path:
        """The file that captures the stdout and stderr of the lab process."""
        return self.path / LOG

    @property
    def plan(self) -> Path:
        """The plan that was run."""
        return self.path / PLAN

    @property
    def source(self) -> Path:
        """A copy of the scenario file."""
        return self.path / SOURCE

    @property
    def records(self) -> Path:
        """The file that contains the run's records."""
        return self.path / RECORDS

    def release(self) -> None:
        """Close this process's lock descriptor. A process that inherited the lock still holds it."""
        os.close(self.lock)


def check_folder(path: Path) -> None:
    """Raise ScenarioError if ``path`` is not a run folder."""
    for name in (PLAN, RECORDS):
        if not (path / name).exists():
            message = f"not a run folder: {name} is missing"
            raise ScenarioError((Problem(file=path, line=1, column=1, message=message),))


def is_locked(path: Path) -> bool:
    """Return whether a run in progress has locked the folder."""
    lock = try_lock(path)
    if lock is None:
        return path.exists()
    os.close(lock)
    return False


def name_of(plan: Plan, backend: str) -> str:
    """Return a folder name for a run of this plan that is valid on Linux, Windows and in CI artifacts.

    If the backend names a kernel by its path, the name includes the last two components of that path.
    """
    kind, colon, version = backend.partition(":")
    kernel = "-".join(version.split("/")[-2:])[-_MAX_VERSION_LENGTH:]
    name = f"{plan.name.replace('::', '-')}-{kind}{colon}{kernel}-{plan.seed}"
    return _RESERVED_START.sub("_", _UNPORTABLE.sub("-", name))


def origin_of(plan: Plan, parent: Path) -> str:
    """Return an identifier that distinguishes runs with the same name in one parent directory."""
    return f"{relative_path(plan.file.resolve(), parent.resolve()).as_posix()}::{plan.variant}"


def claim(parent: Path, name: str, origin: str = "") -> RunFolder:
    """Create and lock an empty run folder.

    The folder of a finished run with the same name is replaced. If the folder is locked or has a different
    ``origin``, ``name-2`` is tried next, and so on. Raises HostError if the location is not writable.
    """
    try:
        parent.mkdir(parents=True, exist_ok=True)
        for left in parent.glob(f"{_TRASH_PREFIX}*"):  # left by a process killed during removal
            shutil.rmtree(left, ignore_errors=True)
        for number in range(1, _ATTEMPTS):
            path = parent / (name if number == 1 else f"{name}-{number}")
            lock = _replace(path, origin)
            if lock is not None:
                return RunFolder(path=path, lock=lock, origin=origin)
    except OSError as error:
        raise write_error(f"the run folder {parent}/{name}", error) from error
    raise HostError(
        f"cannot create a run folder: the name {name} is already used by {_ATTEMPTS} other runs",
        "use --folder DIR",
    )


def _replace(path: Path, origin: str) -> int | None:
    """Create a new folder at ``path`` and return its lock.

    Return None if the existing folder belongs to another run.
    """
    old = try_lock(path)
    if old is not None:
        try:
            if origin and plan_file.origin(path / PLAN) not in ("", origin):
                return None
            gone = path.with_name(f"{_TRASH_PREFIX}{os.getpid()}-{path.name}")
            path.rename(gone)
            shutil.rmtree(gone, ignore_errors=True)
        finally:
            os.close(old)
    try:
        path.mkdir()
    except FileExistsError:
        return None
    return try_lock(path)
