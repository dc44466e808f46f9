"""Safe writing of the output files that the user names on the command line.

A command never overwrites its input files, and replaces only an unedited earlier output of the same type. An
output file contains its own checksum, and an output folder lists the checksums of its files. Both therefore
remain replaceable in a copy or a fresh clone.
"""

import hashlib
import os
import re
import shutil
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from itertools import count
from pathlib import Path, PurePosixPath

from .errors import ExitCode, HostError, write_error
from .files import encode_text, is_stream, write_atomically

_HEAD_SIZE = 4096
_LABEL = b"mcast-checksum:"
_CHECKSUM = re.compile(rb"(?<=%b)[0-9a-f]{64}" % _LABEL)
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
    checksum_line: bytes = b"# %b"
    """The format of the line that contains the checksum. It is empty if the file has no place for one."""
    checksum_after: int | None = None
    """The number of lines before the checksum. By default, the checksum is the last line."""
    unedited_starts: tuple[bytes, ...] = ()
    """The prefixes of files that users do not edit. Such a file is replaced even if it has no checksum."""


MARKUP_COMMENT = b"<!-- %b -->"
PAGE = OutputKind(
    name="report written by mcast",
    mark='<meta name="generator" content="multicast-harness">',
    starts=(b"<",),
    checksum_line=MARKUP_COMMENT,
    unedited_starts=(b"<",),
)
JUNIT = OutputKind(
    name="JUnit file written by mcast",
    mark='<testsuites name="mcast"',
    starts=(b"<",),
    checksum_line=MARKUP_COMMENT,
    unedited_starts=(b"<",),
)
MARKDOWN = OutputKind(
    name="Markdown report written by mcast",
    starts=(b"<!-- mcast ",),
    checksum_line=MARKUP_COMMENT,
    unedited_starts=(b"<!-- mcast check-change ",),  # the report of a rehearsal contains a runbook
)
SCENARIO = OutputKind(name="scenario written by mcast", mark="scenario:")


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
        if kind is not None and path.exists() and (obstacle := _describe_obstacle(path, kind)):
            raise OverwriteError(
                f"{path} already exists and {obstacle}", f"{other}, or remove the file first"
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
    """Check an output file with ``check_output``, then write it atomically. Raises HostError.

    Without a ``kind``, the file gets no checksum, and the caller must protect an existing file.
    """
    check_output(path, kind, inputs=inputs, option=option)
    try:
        if kind is not None and not is_stream(path):
            content = _with_checksum(encode_text(content), kind)
        write_atomically(path, content, executable=executable)
    except BrokenPipeError:
        raise
    except OSError as error:
        raise write_error(path, error, option=f"{option} FILE" if option else "") from error


def write_backup(path: Path) -> Path:
    """Copy a file to a new, numbered name, and return that name. Raises HostError.

    The copy is hidden, so that a shell pattern does not pass it to the next command as an input.
    """
    names = (path.with_name(f".{path.name}.~{number}~") for number in count(1))
    backup = next(name for name in names if not os.path.lexists(name))
    try:
        shutil.copy2(path, backup)
    except OSError as error:
        raise write_error(backup, error, option="") from error
    return backup


@contextmanager
def without_earlier_report(path: Path, kind: OutputKind, inputs: Iterable[Path] = ()) -> Iterator[None]:
    """Discard an earlier report, so that it cannot be mistaken for the result of the block.

    The file is emptied at once, which also covers a killed process, and keeps its owner and permissions for
    the new report. It is removed if the block writes no report. A file that ``check_output`` rejects remains.
    """
    with ExitStack() as stack:
        with suppress(OSError, HostError):  # writing the report raises the error again
            if path.is_file() and not is_stream(path) and path.stat().st_size:
                check_output(path, kind, inputs=inputs)
                write_atomically(path, b"")
                stack.callback(_remove_if_empty, path.resolve())
        yield


def _remove_if_empty(path: Path) -> None:
    with suppress(OSError):
        if not path.stat().st_size:
            path.unlink()


def _checksums(data: bytes) -> list[str]:
    """Return the checksums of data as it is, with LF and with CRLF, because git can convert line endings."""
    unix = data.replace(b"\r\n", b"\n")
    return [hashlib.sha256(form).hexdigest() for form in (data, unix, unix.replace(b"\n", b"\r\n"))]


def _with_checksum(data: bytes, kind: OutputKind) -> bytes:
    """Add a line with the checksum of the result. The checksum covers everything except its own digits."""
    if kind.checksum_after is None:
        head, tail = data.removesuffix(b"\n"), b""
    else:
        *lines, tail = data.split(b"\n", kind.checksum_after)
        head = b"\n".join(lines)
    blank = b"\n".join((head, kind.checksum_line % _LABEL, tail))
    checksum = _checksums(_CHECKSUM.sub(b"", blank))[0].encode()
    return b"\n".join((head, kind.checksum_line % (_LABEL + checksum), tail))


def _describe_obstacle(path: Path, kind: OutputKind) -> str:
    """Return the reason why an existing file must not be replaced, or an empty string."""
    with path.open("rb") as file:
        head = file.read(_HEAD_SIZE)
        if head and not (head.startswith(kind.starts) and kind.mark.encode() in head):
            return f"is not a {kind.name}"
        if not head or not kind.checksum_line:
            return ""
        data = head + file.read()
    if _LABEL not in data:
        return "" if data.startswith(kind.unedited_starts) else "has no checksum, so it may contain your work"
    for checksum in _checksums(_CHECKSUM.sub(b"", data)):
        if _LABEL + checksum.encode() in data:
            return ""
    return "was edited after mcast wrote it"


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
        data = encode_text(file.content)
        if file.is_link:
            path.symlink_to(os.fsdecode(data))
        else:
            path.touch(file.mode, exist_ok=False)
            path.write_bytes(data)
        manifest.append(f"{_manifest_lines(folder, path)[0]}\n")
    (folder / MANIFEST).write_text("".join(manifest), encoding="utf-8")


def _find_foreign_file(folder: Path) -> Path | None:
    """Return a file that the folder's manifest does not list with its present contents, or None."""
    manifest = folder / MANIFEST
    listed = set()
    if manifest.is_file():
        listed = set(manifest.read_text(encoding="utf-8", errors="replace").splitlines())
    for path in folder.rglob("*"):
        if path.is_symlink():
            if listed.isdisjoint(_manifest_lines(folder, path)):
                return path
            continue
        if path == manifest or path.is_dir():
            continue
        if not listed or not path.is_file() or listed.isdisjoint(_manifest_lines(folder, path)):
            return path
    return None


def _manifest_lines(folder: Path, path: Path) -> list[str]:
    """Return the manifest line of a file, followed by the lines that it has with other line endings."""
    name = path.relative_to(folder).as_posix()
    if path.is_symlink():  # sha256sum ignores comments.
        return [f"# {name} -> {path.readlink()}"]
    return [f"{checksum}  {name}" for checksum in _checksums(path.read_bytes())]
