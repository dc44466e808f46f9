"""Safe writing of the output files that the user names on the command line.

A command never overwrites its input files. If a command declares the type of its output, it overwrites only
files of that type. This protects the inputs that the command does not know by name: included topologies and
profiles, other scenarios, and the files in run folders.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from multicast_harness._internal.errors import ExitCode, HostError, write_error
from multicast_harness._internal.files import is_stream, write_atomically

_HEAD_SIZE = 4096


@dataclass(frozen=True, slots=True, kw_only=True)
class Kind:
    """A type of output file, and how to recognise an earlier output of that type."""

    name: str
    mark: str = ""
    """A marker string that appears near the beginning of every output file of this type."""
    starts: tuple[bytes, ...] = (b"",)
    """The byte prefixes that identify this type of output. A file must begin with one of the prefixes."""
    suffixes: tuple[str, ...] = ()
    """File name suffixes that allow an existing file to be overwritten, regardless of its contents."""


class OverwriteError(HostError):
    """Raised when a command's output would overwrite a file that must be preserved.

    The error counts as a usage error.
    """

    exit_code = ExitCode.BAD_INPUT


def is_same_file(first: Path, second: Path) -> bool:
    """Return whether two paths refer to the same existing file, directly or through links."""
    with suppress(OSError, ValueError):
        return first.samefile(second)
    return False


def check_output(
    path: Path, kind: Kind | None = None, *, inputs: Iterable[Path] = (), option: str = ""
) -> None:
    """Raise HostError if an output file cannot be created, or would replace a file that must be kept.

    ``option`` is the command-line option that names the file, such as ``-o``. It appears in the remedy.
    """
    other = f"choose another name with {option}" if option else "choose another name"
    try:
        if is_stream(path):
            return
        if path.is_dir():
            raise HostError(f"{path} is a folder", "specify a file name instead")
        if not path.parent.is_dir():
            problem = f"{path} cannot be written: the folder {path.parent} does not exist"
            raise HostError(problem, f"create the folder, or {other}")
        for source in inputs:
            if is_same_file(path, source):
                alias = "" if path == source else f" ({source})"
                raise OverwriteError(
                    f"{path} is an input of this command{alias} and would be overwritten", other
                )
        if kind is not None and path.exists() and not _is_replaceable(path, kind):
            raise OverwriteError(
                f"{path} already exists and is not a {kind.name}",
                f"{other}, or remove the file first",
            )
    except OSError as error:
        raise HostError(f"{path} cannot be read: {error.strerror}", other) from error


def write_output(
    path: Path,
    content: str | bytes,
    kind: Kind | None = None,
    *,
    inputs: Iterable[Path] = (),
    option: str = "",
    executable: bool = False,
) -> None:
    """Check an output file with ``check_output``, then write it atomically. Raises HostError."""
    check_output(path, kind, inputs=inputs, option=option)
    try:
        write_atomically(path, content, executable=executable)
    except BrokenPipeError:
        raise
    except OSError as error:
        raise write_error(path, error, option=f"{option} FILE" if option else "") from error


def _is_replaceable(path: Path, kind: Kind) -> bool:
    # Use the suffix of the link's target, since the link's own name does not identify the contents.
    if Path(os.path.realpath(path)).suffix.lower() in kind.suffixes and path.stat().st_nlink == 1:
        return True
    with path.open("rb") as file:
        head = file.read(_HEAD_SIZE)
    return not head or (head.startswith(kind.starts) and kind.mark.encode() in head)
