"""Run folders, named ``.harness/<stem>-<variant>-<backend>-<seed>/``.

A run locks its folder with flock(2) until the run ends, so concurrent runs never share a folder: the second
run takes the next free name. An unlocked folder is replaced entirely by a new run of the same variant of the
same scenario file. A run of a different scenario file with the same file name also takes the next free name.

Only its owner can enter a run folder, because it contains the output of programs and captured traffic.
"""

import os
import re
import shutil
import sys
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from _mcast.errors import FOLDER_OPTION, ScenarioError, WriteError, write_error
from _mcast.plan.types.model import Plan
from _mcast.scenario.file_names import RUN_COPY
from ..locks import try_lock
from . import plan_file
from .paths import relative_path
lazy from ..netns.linux.userns import has_capabilities

DEFAULT_PARENT = Path(".harness")
TESTS_FOLDER = ".tests"
"""The subdirectory for the run folders of labs that test code controls."""
TEST_RESULT = "lab-result.json"
LOG = "lab.log"
PLAN = "plan.json"
RECORDS = "run.jsonl"
SOURCE = RUN_COPY
"""The file name of the scenario's copy in a run folder.

The name deliberately lacks the suffix of scenario files, so that the copy is not collected as a scenario.
"""
_MAX_VERSION_LENGTH = 80
"""The maximum length of the kernel version in a run folder's name.

The limit keeps folder names within 255 bytes (NAME_MAX in linux/limits.h).
"""
_ATTEMPTS = 1000
_TRASH_PREFIX = ".gone-"
_UNPORTABLE = re.compile(r'[<>:"/\\|?*\x00-\x1f]')
"""Matches the characters that Windows does not allow in file names.

These include every character that GitHub's artifact upload rejects.
"""
_RESERVED_START = re.compile(r"(?i)^(?=(?:con|prn|aux|nul|com[0-9]|lpt[0-9])?\.)")
"""Matches the start of a folder name that is not portable and therefore needs a prefix.

GitHub does not upload hidden files, whose names start with a dot, and Windows reserves device names such as
CON and NUL.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class RunFolder:
    """A run folder that this process has locked until ``release`` is called."""

    path: Path
    lock: int
    origin: str = ""
    """The identifier of the scenario that was run.

    The identifier consists of the scenario file's path, relative to the run folder's parent, and the variant
    name.
    """

    @property
    def log(self) -> Path:
        """The file that captures the stdout and stderr of the lab process."""
        return self.path / LOG

    @property
    def plan(self) -> Path:
        """The path of the file that stores the plan that was run."""
        return self.path / PLAN

    @property
    def source(self) -> Path:
        """The path of the run folder's copy of the scenario file."""
        return self.path / SOURCE

    @property
    def records(self) -> Path:
        """The file that contains the run's records."""
        return self.path / RECORDS

    def admit_lab_users(self) -> None:
        """Let the programs of a test enter the folder as any user, until ``make_private`` is called on it.

        The parent becomes private instead. The lab's nodes see a substitute for the parent.
        """
        make_private(self.path.parent)
        with suppress(OSError):
            if not self.path.parent.stat().st_mode & 0o077:
                self.path.chmod(0o755)

    def release(self) -> None:
        """Close this process's file descriptor for the folder lock.

        A child process that inherited the descriptor continues to hold the lock.
        """
        os.close(self.lock)


def check_folder(path: Path) -> None:
    """Raise ScenarioError if ``path`` is not a run folder."""
    for name in (PLAN, RECORDS):
        if not (path / name).exists():
            message = f"not a run folder: {name} is missing"
            raise ScenarioError.for_file(path, message)


def is_locked(path: Path) -> bool:
    """Return whether a run in progress has locked the folder."""
    lock = try_lock(path)
    if lock is None:
        return path.exists()
    os.close(lock)
    return False


def name_of(plan: Plan, backend: str) -> str:
    """Return the name of the run folder for a plan and a backend.

    The name is valid on Linux, on Windows and in CI artifacts. If the backend specifies a kernel by its path,
    the name includes the last two components of that path.
    """
    kind, colon, version = backend.partition(":")
    kernel = "-".join(version.split("/")[-2:])[-_MAX_VERSION_LENGTH:]
    name = f"{plan.name.replace('::', '-')}-{kind}{colon}{kernel}-{plan.seed}"
    return _RESERVED_START.sub("_", _UNPORTABLE.sub("-", name))


def origin_of(plan: Plan, parent: Path) -> str:
    """Return an identifier for the scenario file and variant that a run comes from.

    The identifier distinguishes runs that would get the same folder name in one parent directory.
    """
    return f"{relative_path(plan.file.resolve(), parent.resolve()).as_posix()}::{plan.variant}"


def make_parent(parent: Path) -> None:
    """Create a folder for results. If it is in ``.harness``, make git ignore that folder. Raises OSError."""
    parent.mkdir(parents=True, exist_ok=True)
    for folder in (parent, *parent.parents):
        ignore_file = folder / ".gitignore"
        if folder.name == DEFAULT_PARENT.name and not ignore_file.exists():
            ignore_file.write_text("# Created by multicast-harness.\n*\n", encoding="utf-8")


def make_private(folder: Path) -> None:
    """Close a folder to everyone but its owner. Under sudo, the owner is the user who called sudo."""
    with suppress(OSError):  # FAT has no permissions
        folder.chmod(0o700)
        user = os.environ.get("SUDO_UID", "")
        # A lab in a user namespace cannot enter another user's folder.
        if sys.platform == "linux" and user.isdecimal() and os.geteuid() == 0 and has_capabilities():
            os.chown(folder, int(user), -1, follow_symlinks=False)


def claim(parent: Path, name: str, origin: str = "") -> RunFolder:
    """Create and lock an empty run folder.

    The folder of a finished run with the same name is replaced. If the folder is locked or has a different
    ``origin``, ``name-2`` is tried next, and so on. Raises HostError if the location is not writable.
    """
    try:
        make_parent(parent)
        for left in parent.glob(f"{_TRASH_PREFIX}*"):  # left by a process killed during removal
            shutil.rmtree(left, ignore_errors=True)
        for number in range(1, _ATTEMPTS):
            path = parent / (name if number == 1 else f"{name}-{number}")
            lock = _replace(path, origin)
            if lock is not None:
                return RunFolder(path=path, lock=lock, origin=origin)
    except OSError as error:
        raise write_error(f"the run folder {parent}/{name}", error) from error
    raise WriteError(
        f"cannot create a run folder: the name {name} is already used by {_ATTEMPTS} other runs",
        f"use {FOLDER_OPTION}",
    )


def _replace(path: Path, origin: str) -> int | None:
    """Create a new folder at ``path`` and return its lock.

    Return None if the existing folder belongs to another run or another user.
    """
    if path.exists() and not os.access(path, os.R_OK):
        return None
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
        path.mkdir(mode=0o700)
    except FileExistsError:
        return None
    make_private(path)
    return try_lock(path)
