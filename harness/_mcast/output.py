"""Safe writing of the output files that the user names on the command line.

A command never overwrites its input files. If a command declares the type of its output, it overwrites only
files of that type. This protects the inputs that the command does not know by name: included topologies and
profiles, other scenarios, and the files in run folders. An output folder is replaced only if it still has
exactly the files that a command wrote.
"""

from __future__ import annotations

import hashlib
import os
import shutil
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from .errors import ExitCode, HostError, write_error
from .files import is_stream, write_atomically

_HEAD_SIZE = 4096
MANIFEST = ".mcast-checksums"
"""The file in an output folder that lists the folder's files, in the format of ``sha256sum``."""


@dataclass(frozen=True, slots=True, kw_only=True)
class OutputKind:
    """A type of output file, and how to recognise an earlier output of that type."""

    name: str
    mark: str = ""
    """A marker string that appears near the beginning of every output file of this type."""
    starts: tuple[bytes, ...] = (b"",)
    """The byte prefixes that identify this type of output. A file must begin with one of the prefixes."""
    suffixes: tuple[str, ...] = ()
    """File name suffixes that allow an existing file to be overwritten, regardless of its contents."""


@dataclass(frozen=True, slots=True)
class FolderFile:
    """A file in an output folder. The user's umask applies to ``mode``."""

    content: str | bytes
    mode: int = 0o644
    is_link: bool = False
    """Whether this is a symbolic link, whose ``content`` is its target."""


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
    path: Path, kind: OutputKind | None = None, *, inputs: Iterable[Path] = (), option: str = ""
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
    kind: OutputKind | None = None,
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


def _is_replaceable(path: Path, kind: OutputKind) -> bool:
    # Use the suffix of the link's target, since the link's own name does not identify the contents.
    if Path(os.path.realpath(path)).suffix.lower() in kind.suffixes and path.stat().st_nlink == 1:
        return True
    with path.open("rb") as file:
        head = file.read(_HEAD_SIZE)
    return not head or (head.startswith(kind.starts) and kind.mark.encode() in head)


def check_output_folder(
    path: Path, *, inputs: Iterable[Path] = (), option: str, replaces: bool = True
) -> None:
    """Raise HostError if an output folder is in an input, cannot be created, or has files that must be kept.

    If ``replaces`` is false, the command only adds files to the folder, and creates its parents.
    """
    other = f"choose another name with {option}"
    inputs = list(inputs)
    try:
        target = path.resolve()
        for source in inputs:
            if source.is_dir() and target.is_relative_to(source.resolve()):
                problem = f"{path} is in the input folder {source}, and would become a part of the input"
                raise OverwriteError(problem, f"choose a folder outside {source} with {option}")
        if not replaces:
            return
        if not path.absolute().parent.is_dir():
            problem = f"{path} cannot be written: the folder {path.parent} does not exist"
            raise HostError(problem, f"create the folder, or {other}")
        if not path.exists():
            return
        if not path.is_dir():
            raise OverwriteError(f"{path} already exists and is not a folder", other)
        if Path.cwd().is_relative_to(target):
            raise OverwriteError(f"{path} is or contains the current folder", other)
        for source in inputs:
            if source.resolve().is_relative_to(target):
                raise OverwriteError(f"{path} contains {source}, which is an input of this command", other)
        foreign = _find_foreign_file(path)
    except OSError as error:
        raise HostError(f"{path} cannot be read: {error.strerror}", other) from error
    if foreign is not None:
        raise OverwriteError(
            f"{path} already exists, and {foreign} was changed or was not written by mcast",
            f"{other}, or remove the folder first",
        )


def write_output_folder(
    path: Path, files: Mapping[str, FolderFile], *, inputs: Iterable[Path] = (), option: str
) -> None:
    """Check an output folder, and then replace it as a whole. Raises HostError.

    The keys of ``files`` are relative paths. If the write fails, the previous folder remains.
    """
    check_output_folder(path, inputs=inputs, option=option)
    for name in files:
        relative = PurePosixPath(name)
        is_below_file = any(str(parent) in files for parent in relative.parents)
        if relative.is_absolute() or ".." in relative.parts or is_below_file or not name.isprintable():
            raise HostError(f"{name!r} is not a valid name for a file in {path}", "rename it in the input")
    target = path.resolve()
    staging = target.parent / f".mcast-{os.urandom(6).hex()}.tmp"
    fresh, previous = staging / "new", staging / "old"
    try:
        fresh.mkdir(parents=True)
        _fill_folder(fresh, files)
        if target.exists():
            target.rename(previous)
        fresh.rename(target)
    except OSError as error:
        raise write_error(path, error, option=f"{option} DIR") from error
    finally:
        if previous.exists() and not target.exists():
            previous.rename(target)
        shutil.rmtree(staging, ignore_errors=True)


def _fill_folder(folder: Path, files: Mapping[str, FolderFile]) -> None:
    manifest = []
    for name, file in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        content = file.content
        data = content.encode("utf-8", "backslashreplace") if isinstance(content, str) else content
        if file.is_link:
            path.symlink_to(os.fsdecode(data))
        else:
            path.touch(file.mode, exist_ok=False)
            path.write_bytes(data)
        manifest.append(f"{_manifest_line(folder, path)}\n")
    (folder / MANIFEST).write_text("".join(manifest), encoding="utf-8")


def _find_foreign_file(folder: Path) -> Path | None:
    """Return a file that the folder's manifest does not list with its present contents, or None."""
    manifest = folder / MANIFEST
    listed = set()
    if manifest.is_file():
        listed = set(manifest.read_text(encoding="utf-8", errors="replace").splitlines())
    for path in folder.rglob("*"):
        if path.is_symlink():
            if _manifest_line(folder, path) not in listed:
                return path
            continue
        if path == manifest or path.is_dir():
            continue
        if not listed or not path.is_file() or _manifest_line(folder, path) not in listed:
            return path
    return None


def _manifest_line(folder: Path, path: Path) -> str:
    if path.is_symlink():  # sha256sum ignores comments.
        return f"# {path.relative_to(folder).as_posix()} -> {path.readlink()}"
    with path.open("rb") as file:
        checksum = hashlib.file_digest(file, "sha256").hexdigest()
    return f"{checksum}  {path.relative_to(folder).as_posix()}"
