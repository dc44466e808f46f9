"""Lists the files in folders and archives. Each archive is read in a single sequential pass."""

import os
import posixpath
import re
import stat
import sys
import tarfile
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import IO, Self

from _mcast.terminal import escape_name
from . import content, limits, sosreport
from .catalogue import is_debris, is_log_name, is_secret, is_status_file, only_resembles_secret
from .limits import EncodingError, InputFileError, LimitError, format_size
from .model import Member, MemberKind, Unread
from .names import base_name, has_archive_suffix, join, splits

STDIN = "-"
_ZIP = (b"PK\x03\x04", b"PK\x05\x06")
_CAPTURES = tuple(map(bytes.fromhex, ("d4c3b2a1", "a1b2c3d4", "4d3cb2a1", "a1b23c4d", "0a0d0d0a")))
"""The signatures of pcap (both byte orders, microseconds and nanoseconds) and pcapng."""
_UNSUPPORTED = {
    b"\x28\xb5\x2f\xfd": "zstd compression is not supported; decompress the file with zstd -d",
    b"7z\xbc\xaf\x27\x1c": "7-Zip archives are not supported; extract the archive and pass the folder",
    b"Rar!\x1a\x07": "RAR archives are not supported; extract the archive and pass the folder",
}
_WIDE_TEXT = re.compile(
    rb"\xff\xfe\0\0|\0\0\xfe\xff|(?=\0{0,3}[\t\n\r -~\xa0]\0).*?(?:[\t\n\r -~]\0{1,3}){4}", re.DOTALL
)
"""Matches UTF-32, and UTF-16 without a byte order mark, which the parsers would take for binary data."""
_BARE_REPOSITORY = {"HEAD", "objects", "refs"}
_ETC_FILES = ("group", "hosts")
"""The files that identify a folder with a file named passwd as a copy of /etc."""
_MAX_NAME_LENGTH = 4096
_MAX_HEADER_BYTES = 1 << 20
_OUTSIDE = "the link was not followed, because its target is not part of the input"


class _Header(tarfile.TarInfo):
    """A tar header that reports corruption, which ``tarfile`` would treat as the end of the archive."""

    @classmethod
    def fromtarfile(cls, archive: tarfile.TarFile) -> Self:
        try:
            return super().fromtarfile(archive)
        except (tarfile.HeaderError, ValueError, RecursionError) as error:
            if type(error).__name__ == "EOFHeaderError":  # This signals the normal end of the archive.
                raise
            raise tarfile.ReadError("a header is missing or invalid") from error

    def _proc_member(self, archive: tarfile.TarFile) -> object:
        """Check the size of an extended header before ``tarfile`` reads it into memory."""
        if self.size < 0 or (not self.isreg() and self.size > _MAX_HEADER_BYTES):
            raise tarfile.ReadError("a header has an invalid size")
        return super()._proc_member(archive)  # type: ignore[misc]


class Listing:
    """The files found so far, by name."""

    def __init__(self) -> None:
        self.files: dict[str, Member] = {}
        self.heads: dict[str, bytes] = {}
        self.unread: list[Unread] = []
        self.secrets: dict[str, Member | None] = {}
        """The keys and password files, with the content of those that are readable and were not named."""
        self.links: dict[str, str] = {}
        self.sosreports: dict[str, int] = {}
        """The number of skipped files of each sosreport."""
        self._store = content.Store()
        self._entries = self._unpacked = self._etc_entries = 0

    def add(self, argument: str, *, is_selected: bool = True) -> None:
        """Add a file, folder or archive that the user named.

        ``is_selected`` is false if the file is one of many from a shell expansion.
        """
        path = Path(argument)
        name = escape_name(path.as_posix())
        with content.reading(name):
            if argument == STDIN:
                self._add_stream(STDIN, sys.stdin.buffer, 0)
            elif path.is_dir():
                self._add_folder("" if name == "." else name, path)
            elif is_selected and is_secret(name) and path.exists():
                self.secrets[name] = None
            elif is_selected or self._is_wanted(name):
                self._add_path(name, path)
        if is_selected and name in self.files:
            self.files[name] = replace(self.files[name], is_named=True)

    def complete_etc_paths(self) -> None:
        """Insert "etc" into the names in each copy of /etc that has another name, as a clone by Git has."""
        for name in list(self.files):
            folder, _, file = name.rpartition("/")
            is_copy = file == "passwd" and all(join(folder, other) in self.files for other in _ETC_FILES)
            if is_copy and posixpath.basename(folder) != "etc" and not self.files[name].is_named:
                self._move_into_etc(folder)

    def _move_into_etc(self, folder: str) -> None:
        prefix = join(folder, "")

        def moved(name: str) -> str:
            return f"{prefix}etc/{name.removeprefix(prefix)}" if name.startswith(prefix) else name

        self.files = {moved(name): replace(file, name=moved(name)) for name, file in self.files.items()}
        self.heads = {moved(name): head for name, head in self.heads.items()}
        self.links = {moved(name): target for name, target in self.links.items()}
        self.unread = [replace(gap, name=moved(gap.name)) for gap in self.unread]
        secrets, self.secrets = self.secrets, {}
        for name, secret in secrets.items():
            self.secrets[moved(name)] = secret and replace(secret, name=moved(name))

    def reveal_scripts(self) -> None:
        """List the scripts and settings that only have the name of a secret as ordinary files."""
        for name, secret in list(self.secrets.items()):
            if secret is None or not is_secret(name) or is_secret(self.links.get(name, "")):
                continue
            with secret.open() as stream:
                head = stream.read(content.HEAD_BYTES)
            if only_resembles_secret(name, head):
                self.files[name], self.heads[name] = secret, head
                del self.secrets[name]

    def _is_wanted(self, name: str) -> bool:
        """Return whether a file should be opened. Skipped files are recorded."""
        if any(map(is_debris, name.split("/")[-2:])):
            return False
        for root, item in splits(name):
            folder, slash, _ = item.partition("/")
            if (
                slash
                and folder in sosreport.FOLDERS
                and (folder == sosreport.MARKER or sosreport.is_report_name(root))
            ):
                self.sosreports.setdefault(root, 0)
            if root in self.sosreports:
                is_read = sosreport.is_wanted(item) or sosreport.kernel_state_command(item)
                if is_read or sosreport.is_unparsed(item) or sosreport.is_reported(item):
                    return True
                self.sosreports[root] += 1
                return False
        return not is_status_file(name)

    def _count(self, name: str, *, entries: int = 0, size: int = 0) -> None:
        self._entries += entries
        self._unpacked += size
        if "/etc/" in name:  # Few of these files are parsed.
            self._etc_entries += entries
        if self._entries > limits.MAX_ENTRIES:
            problem = f"contains more than {limits.MAX_ENTRIES} names"
        elif self._unpacked > limits.MAX_UNPACKED_BYTES:
            problem = f"is larger than {format_size(limits.MAX_UNPACKED_BYTES)} when unpacked"
        elif len(self.files) + len(self.unread) - self._etc_entries > limits.MAX_FILES:
            problem = f"contains more than {limits.MAX_FILES} files"
        else:
            return
        raise LimitError(
            f"the input {problem} (at {name}); pass only the configurations and the nodes' archives"
        )

    def _skip(self, name: str, reason: str) -> None:
        if is_secret(name):
            self.secrets.setdefault(name, None)
            return
        self.unread.append(Unread(name=name, reason=reason))
        self._count(name)

    def _add_folder(self, name: str, root: Path) -> None:
        real_root = root.resolve()
        pending, visited = [(name, root)], set[Path]()
        while pending:
            name, path = pending.pop()
            try:
                if is_link := path.is_symlink():
                    self.links[name] = path.readlink().as_posix()
                is_outside = is_link and not Path(os.path.realpath(path)).is_relative_to(real_root)
                if is_outside or not path.is_dir():
                    if self._is_wanted(name):
                        self._add_found(name, path, is_outside=is_outside)
                elif (real := path.resolve()) not in visited:
                    visited.add(real)
                    pending.extend(self._children(name, path))
                elif is_link and "/etc/" in name and not self.sosreports:
                    self._skip(
                        name, "the link was not followed, because its target was read under another name"
                    )
            except OSError as error:
                if path == root:
                    raise
                self._skip(name, f"the file cannot be read: {(error.strerror or str(error)).lower()}")

    def _children(self, name: str, folder: Path) -> list[tuple[str, Path]]:
        children = sorted((child.name for child in folder.iterdir()), reverse=True)
        self._count(name, entries=len(children))
        if set(children) >= _BARE_REPOSITORY:
            self._skip(name or ".", "a bare Git repository cannot be read; run git clone and pass the clone")
            return []
        if sosreport.MARKER in children:
            self.sosreports.setdefault(name, 0)
        return [
            (join(name, escape_name(child)), folder / child) for child in children if not is_debris(child)
        ]

    def _add_found(self, name: str, path: Path, *, is_outside: bool) -> None:
        if is_outside:
            self._skip(name, _OUTSIDE)
        elif not stat.S_ISREG(path.stat().st_mode):
            self._skip(name, "the path is not a regular file")
        elif name in self.links and is_secret(path.resolve().as_posix()):
            self.secrets[name] = Member(name=name, opener=content.from_disk(path), size=path.stat().st_size)
        else:
            with self.isolated(name):
                self._add_path(name, path)

    @contextmanager
    def isolated(self, name: str) -> Iterator[None]:
        """Record a damaged file as unread, and discard the part that was listed."""
        files, reports, unread = len(self.files), len(self.sosreports), len(self.unread)
        try:
            yield
        except LimitError, EncodingError:
            raise
        except InputFileError as error:
            while len(self.files) > files:
                self.heads.pop(self.files.popitem()[0])
            while len(self.sosreports) > reports:
                self.sosreports.popitem()
            del self.unread[unread:]
            self._skip(name, re.sub(r"^is ", "the file is ", str(error).removeprefix(name).lstrip(":/ ")))

    def _add_path(self, name: str, path: Path) -> None:
        with path.open("rb") as stream:
            self._add_stream(name, stream, 0, path if path.is_file() else None)
            self._set_mode(name, os.fstat(stream.fileno()).st_mode)

    def _set_mode(self, name: str, mode: int) -> None:
        if mode and name in self.files:
            self.files[name] = replace(self.files[name], mode=mode & 0o777)
        elif mode and (secret := self.secrets.get(name)):
            self.secrets[name] = replace(secret, mode=mode & 0o777)

    def _add_stream(self, name: str, source: IO[bytes], depth: int, path: Path | None = None) -> None:
        """Add a file or the files of an archive. ``path`` is given if the file can be opened again."""
        try:
            self._add_content(name, source, depth, path)
        except InputFileError as error:
            if isinstance(error, LimitError | EncodingError) or not is_log_name(name):
                raise
            self._skip(name, "the log is truncated or corrupt")  # The other logs are still useful.

    def _add_content(self, name: str, source: IO[bytes], depth: int, path: Path | None) -> None:
        with content.reading(name):
            head, stream = content.peek(source)
            if is_secret(name):
                self._add_secret(name, stream, path)
                return
            if is_expanded := content.is_compressed(head):
                head, stream = content.peek(content.decompress(stream, head))
                path = None
            if head.startswith(_ZIP):
                self._add_zip(name, source if path else self._store.keep_seekable(name, stream), depth + 1)
            elif head[257:262] == b"ustar":
                self._add_tar(name, stream, depth + 1)
            elif problem := _format_problem(name, head):
                self._skip(name, problem)
            elif b"PRIVATE KEY-----" in head.lstrip()[:50]:
                self._add_secret(name, stream, path)
            else:
                self._add_file(name, head, stream, path, is_expanded=is_expanded)

    def _add_secret(self, name: str, stream: IO[bytes], path: Path | None) -> None:
        if path is None:
            opener, size = self._store.keep(name, stream)
        else:
            opener, size = content.from_disk(path), path.stat().st_size
        self.secrets[name] = Member(name=name, opener=opener, size=size)

    def _add_file(
        self, name: str, head: bytes, stream: IO[bytes], path: Path | None, *, is_expanded: bool
    ) -> None:
        if len(head) < content.HEAD_BYTES and path is not None:
            opener, size = content.from_bytes(head), len(head)
        elif path is None:
            opener, size = self._store.keep(name, stream)
        else:
            opener, size = content.from_disk(path), path.stat().st_size
            content.check_size(name, size)
        kind = MemberKind.LOG if is_log_name(name) else MemberKind.OTHER
        kind = MemberKind.CAPTURE if head.startswith(_CAPTURES) else kind
        self.files[name] = Member(name=name, opener=opener, size=size, kind=kind)
        self.heads[name] = head
        self._count(name, size=size if is_expanded else 0)

    def _add_tar(self, archive: str, stream: IO[bytes], depth: int) -> None:
        _check_depth(archive, depth)
        links = {}
        with tarfile.open(fileobj=stream, mode="r|", tarinfo=_Header) as tar:
            while (header := tar.next()) is not None:
                tar.members.clear()  # type: ignore[attr-defined]  # tarfile would keep every header.
                name = _entry_name(archive, header.name)
                if not self._admits(archive, name, header.size, is_folder=header.isdir()):
                    continue
                if header.issym():
                    self.links[name] = header.linkname
                if header.issym() or header.islnk():
                    folder = posixpath.dirname(header.name) if header.issym() else ""
                    links[name] = _link_target(archive, folder, header.linkname)
                elif header.isreg() and (file := tar.extractfile(header)) is not None:
                    with self.isolated(name):
                        self._add_stream(name, file, depth)
                    self._set_mode(name, header.mode)
                else:
                    self._skip(name, "the path is not a regular file")
        while chunk := stream.read(content.CHUNK_BYTES):  # The checksum is at the end of the stream.
            self._count(archive, size=len(chunk))
        self._add_links(links)

    def _add_zip(self, archive: str, stream: IO[bytes], depth: int) -> None:
        _check_depth(archive, depth)
        links = {}
        try:
            with zipfile.ZipFile(stream) as package:
                for entry in package.infolist():
                    path = entry.filename.replace("\\", "/")
                    name = _entry_name(archive, path)
                    if not self._admits(archive, name, entry.file_size, is_folder=path.endswith("/")):
                        continue
                    if entry.flag_bits & 1:
                        raise InputFileError(f"{archive} is encrypted; extract it and pass the folder")
                    with package.open(entry) as file:
                        if stat.S_ISLNK(entry.external_attr >> 16):
                            target = file.read(_MAX_NAME_LENGTH).decode(errors="replace")
                            self.links[name] = target
                            links[name] = _link_target(archive, posixpath.dirname(path), target)
                        else:
                            with self.isolated(name):
                                self._add_stream(name, file, depth)
                            self._set_mode(name, entry.external_attr >> 16)
        except (NotImplementedError, ValueError) as error:
            raise InputFileError(
                f"{archive} cannot be read ({error}); extract it and pass the folder"
            ) from error
        self._add_links(links)

    def _admits(self, archive: str, name: str, size: int, *, is_folder: bool) -> bool:
        """Apply the limits to an entry of an archive, and return whether the entry should be read."""
        self._count(name, entries=1, size=size)
        if (
            is_folder
            or any(map(is_debris, name.removeprefix(archive).split("/")))
            or not self._is_wanted(name)
        ):
            return False
        content.check_size(name, size)
        if name in self.files:
            self._skip(name, "the archive contains this name more than once; only the last file was read")
        return True

    def _add_links(self, links: dict[str, str]) -> None:
        for name, target in links.items():
            secret = self.secrets.get(target) or (self.files.get(target) if is_secret(name) else None)
            if secret is not None:
                self.secrets[name] = replace(secret, name=name)
            elif target not in self.files:
                self._skip(name, _OUTSIDE)
            else:
                self.files[name] = replace(self.files[target], name=name)
                self.heads[name] = self.heads[target]


def _format_problem(name: str, head: bytes) -> str:
    """Return an error message for an unsupported file format, or an empty string.

    Raises InputFileError for a damaged archive, and EncodingError for text in an unsupported encoding.
    """
    if _WIDE_TEXT.match(head):
        raise EncodingError(
            f"{name} is encoded in UTF-32, or in UTF-16 without a byte order mark; save it as UTF-8"
        )
    problem = next((text for signature, text in _UNSUPPORTED.items() if head.startswith(signature)), "")
    if not problem and has_archive_suffix(name):
        raise InputFileError(f"{name} is empty, truncated or not an archive; copy the file again")
    return problem


def _check_depth(archive: str, depth: int) -> None:
    if depth > limits.MAX_NESTING:
        raise LimitError(
            f"{archive}: archives are nested more than {limits.MAX_NESTING} deep; extract the outer archive"
        )


def _entry_name(archive: str, path: str) -> str:
    """Return the name of an entry, omitting a top folder that only repeats the name of the archive."""
    if len(path) > _MAX_NAME_LENGTH:
        raise LimitError(f"{archive} contains a name of more than {_MAX_NAME_LENGTH} characters")
    parts = [part for part in escape_name(path).split("/") if part not in {"", "."}]
    return "/".join((archive, *(parts[1:] if parts[1:] and parts[0] == base_name(archive) else parts)))


def _link_target(archive: str, folder: str, target: str) -> str:
    return (
        ""
        if target.startswith("/")
        else _entry_name(archive, posixpath.normpath(posixpath.join(folder, target)))
    )
