"""The exceptions of the harness: a common base class, and a subclass for each source of failure.

A failed expectation is a verdict, not an error. It becomes an exception only in the pytest plugin. Exit codes
match pytest's where an equivalent exists (0 passed, 1 failed, 2 interrupted, 3 internal error, 4 usage error,
5 nothing to do). Exit code 6 means that this host lacks a requirement. Exit code 7 means that nothing failed,
but a doubt remains that could reverse the pass.
"""

from __future__ import annotations

import errno
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from enum import IntEnum
from pathlib import Path
from typing import Any, Self

FOLDER_OPTION = "--folder DIR"
_FULL = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)


class ExitCode(IntEnum):
    """The exit codes of the ``mcast`` command."""

    PASSED = 0
    FAILED = 1
    INTERRUPTED = 2
    INTERNAL = 3
    BAD_INPUT = 4
    NOTHING = 5
    HOST_CANNOT = 6
    UNVERIFIED = 7


class HarnessError(Exception):
    """Base class for all exceptions that the harness raises intentionally.

    Every subclass can be pickled, regardless of its constructor's signature, so that a lab process can pass
    it to its parent.
    """

    exit_code = ExitCode.INTERNAL

    @property
    def first_message(self) -> str:
        """The message. For an invalid file, it is the first problem without its location."""
        return str(self)

    @classmethod
    def restored(cls, arguments: tuple[object, ...], attributes: dict[str, Any]) -> Self:
        """Recreate a pickled exception without calling its constructor."""
        error = cls.__new__(cls, *arguments)
        error.__dict__.update(attributes)
        return error

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self).restored, (self.args, self.__dict__)


@dataclass(frozen=True, slots=True, kw_only=True, order=True)
class Problem:
    """An error at a position in a user-written file. Line and column numbers start at 1."""

    file: Path
    line: int
    column: int
    message: str

    def __str__(self) -> str:
        return f"{self.file}:{self.line}:{self.column}: {self.message}"


class ScenarioError(HarnessError):
    """Raised when a user's file is invalid. ``problems`` holds all errors found, in file order."""

    exit_code = ExitCode.BAD_INPUT

    def __init__(self, problems: tuple[Problem, ...]) -> None:
        self.problems = tuple(sorted(set(problems)))
        super().__init__("\n".join(str(problem) for problem in self.problems))

    @staticmethod
    def for_file(file: Path, message: str, line: int = 1) -> ScenarioError:
        """Return an error with one problem, which concerns a whole file or one of its lines."""
        return ScenarioError((Problem(file=file, line=line, column=1, message=message),))

    @property
    def first_message(self) -> str:
        """The first problem, without its location."""
        return self.problems[0].message


class ArgumentError(HarnessError, ValueError):
    """Raised when a function of the Python API receives an invalid value for ``parameter``."""

    exit_code = ExitCode.BAD_INPUT

    def __init__(self, parameter: str, message: str) -> None:
        self.parameter = parameter
        super().__init__(message)


class ImageError(HarnessError):
    """Raised when an image cannot be prepared. Unlike HostError, it never causes pytest to skip a test."""

    exit_code = ExitCode.BAD_INPUT


class HostError(HarnessError):
    """Raised when this host lacks a requirement. The message states what is missing and how to fix it."""

    exit_code = ExitCode.HOST_CANNOT
    is_skippable = True
    """Whether pytest may skip the test. A missing feature justifies a skip, but a full disk does not."""

    def __init__(self, missing: str, cure: str) -> None:
        self.missing = missing
        self.cure = cure
        super().__init__(f"{missing}; fix: {cure}")


class WriteError(HostError):
    """Raised when a file or folder cannot be created or written."""

    is_skippable = False


def write_error(what: object, error: OSError, *, option: str = FOLDER_OPTION) -> HostError:
    """Return the error to raise for a file that could not be created or written.

    ``option`` is the command-line option with which the user can choose another location, such as ``-o
    FILE``. The default is the option for run folders. Pass an empty string if the command has no such option.
    """
    cure = f"use another folder: {option}" if option else "use another folder"
    if error.errno in _FULL:
        cure = f"free some disk space, or {cure}"
    return WriteError(f"{what} cannot be written: {error.strerror}", cure)


@contextmanager
def reporting_write_errors(what: object, *, option: str = FOLDER_OPTION) -> Iterator[None]:
    """Convert an OSError in a ``with`` block to the result of ``write_error``."""
    try:
        yield
    except OSError as error:
        raise write_error(what, error, option=option) from error


class LabError(HarnessError):
    """Raised when building or running a lab fails.

    The message names the step that failed and the last state that was observed.
    """


class RuleRejectedError(LabError):
    """Raised when a tool or the kernel rejects one of the user's firewall rules or native commands."""

    exit_code = ExitCode.BAD_INPUT


class LoopError(RuleRejectedError):
    """Raised when the user's commands or impairments close a loop whose storm the lab cannot simulate."""


class HostRefusedError(HostError, LabError):
    """Raised when a lab fails because the host's kernel or a system tool rejected an operation."""
