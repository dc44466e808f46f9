"""Data types for a command's input files, each with its host and origin."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from datetime import datetime
from enum import StrEnum
from typing import BinaryIO, cast

import webencodings

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.scenario.source.decoding import decode
from .content import CHUNK_BYTES, Opener, from_bytes, reading
from .limits import MAX_CONFIGURATION_BYTES, InputFileError, format_size

_MAX_LINE_LENGTH = 1 << 20


class MemberKind(StrEnum):
    """The content type of an input file."""

    CONFIGURATION = "configuration"
    OUTPUT = "output"
    LOG = "log"
    CAPTURE = "capture"
    OTHER = "other"
    """The name and the location of the file do not identify its content."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Snapshot:
    """The state of one host at one time: an archive of ``mcast collect``, a sosreport or a pvereport."""

    name: str
    format: str
    host: str
    collected_at: datetime | None = None
    absent: frozenset[str] = frozenset()
    """The commands and files that the host does not have."""
    has_sysctl_link: bool = False
    """Whether /etc/sysctl.d is known to have a link to /etc/sysctl.conf."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Member:
    """One input file, or the output of one command in a report."""

    name: str
    """The unique name for messages, which includes the enclosing folders and archives."""
    opener: Opener = field(repr=False, compare=False)
    size: int = 0
    kind: MemberKind = MemberKind.OTHER
    host: str = ""
    command: str = ""
    """The command that prints the content, which is ``cat PATH`` for a file. It is empty if unknown."""
    path: str = ""
    """The path of the file on its host."""
    item: str = ""
    """The path of the file relative to the root of its snapshot."""
    snapshot: Snapshot | None = None
    platforms: tuple[str, ...] = ()
    """The possible platforms of a configuration, if its origin narrows them down."""
    is_named: bool = False
    """Whether the user named this file directly, instead of a folder or an archive that contains it."""
    mode: int | None = field(default=None, compare=False)
    """The permission bits, if the folder or the archive records them."""

    @property
    def device_path(self) -> str:
        """The path of the file on its device, if its origin or its folders show it."""
        _, folder, rest = f"/{self.name}".rpartition("/etc/")
        return self.path or (folder + rest if folder else "")

    @property
    def collected_at(self) -> datetime | None:
        """Return the time at which the content was collected, or None if it is unknown."""
        return self.snapshot.collected_at if self.snapshot else None

    @property
    def whole(self) -> Member:
        """The file that the user has, which differs only for a part of a paste."""
        return self

    def locate(self, line: int) -> tuple[str, int]:
        """Return the user's file that contains a line of the text, and the line's number in that file."""
        return self.name, line

    def with_text(self, text: str) -> Member:
        """Return a copy of this input file with different content."""
        data = text.encode(errors="replace")
        return replace(self, opener=from_bytes(data), size=len(data))

    def at_path(self, path: str) -> Member:
        """Return a copy that stands for a configuration file of the same host."""
        return replace(self, kind=MemberKind.CONFIGURATION, path=path, command=f"cat {path}", item=path)

    @contextmanager
    def open(self) -> Iterator[BinaryIO]:
        """Open the decompressed content. Raises InputFileError if it cannot be read."""
        with reading(self.name), self.opener() as stream:
            yield cast("BinaryIO", stream)

    def text(self, limit: int = MAX_CONFIGURATION_BYTES) -> str:
        """Return the text, with undecodable bytes replaced.

        Raises InputFileError if the file is larger than ``limit`` bytes.
        """
        if self.size <= limit:
            with self.open() as stream:
                data = stream.read(limit + 1)
            if len(data) <= limit:
                return decode(data, "replace")
        kind = " for a configuration file" if limit == MAX_CONFIGURATION_BYTES else ""
        raise InputFileError(f"{self.name} is too large{kind} (over {format_size(limit)})")

    def lines(self) -> Iterator[str]:
        """Yield the lines without their line endings, in constant memory. Lines are truncated at 1 MiB."""
        with self.open() as stream:
            chunk, rest = stream.read(CHUNK_BYTES), ""
            decoder = webencodings.IncrementalDecoder("utf-8", "replace")
            while chunk:
                *complete, rest = (rest + decoder.decode(chunk)).replace("\r\n", "\n").split("\n")
                yield from complete
                chunk, rest = stream.read(CHUNK_BYTES), rest[:_MAX_LINE_LENGTH]
            if rest := rest + decoder.decode(b"", final=True):
                yield rest


@dataclass(frozen=True, slots=True, kw_only=True)
class PastedPart(Member):
    """A file that a paste displays, or the lines of one device, with blank lines in place of the others."""

    paste: Member

    @property
    def whole(self) -> Member:
        """The paste with all devices."""
        return self.paste


@dataclass(frozen=True, slots=True, kw_only=True)
class Unread:
    """A file or command output that may be relevant, but is missing or incomplete."""

    name: str
    reason: str
    status: str = "unreadable"
    """``unreadable``, ``failed``, ``truncated`` or ``skipped``."""
    host: str = ""
    command: str = ""
    detail: str = ""
    """The error message of a command that failed."""
    has_timed_out: bool = False
    is_log: bool = False
    is_kernel_log: bool = False
    link_target: str = ""
    """The target of a link that counts as unchanged as long as it keeps this target."""
    content: Member | None = field(default=None, repr=False, compare=False)
    """A file that is withheld from the parsers, such as a key. Only a comparison may open it."""
    is_withheld: bool = False
    """Whether the file stays unused even if a file in use refers to it. Its content may be unknown."""

    @property
    def assumption(self) -> Assumption:
        """Return the assumption that reports the missing or incomplete file to the user."""
        return AssumptionCode.FILE_NOT_READ.assumption(file=self.name, reason=self.reason)


@dataclass(frozen=True, slots=True, kw_only=True)
class Inputs:
    """The files that a command was given, and the files that could not be used."""

    members: tuple[Member, ...] = ()
    snapshots: tuple[Snapshot, ...] = ()
    unread: tuple[Unread, ...] = ()
    guesses: tuple[Assumption, ...] = ()
    """The assumptions about the hosts of files, the snapshots in use, and the unread parts of reports."""
    notes: tuple[str, ...] = ()
    """Summaries of the files that were skipped because they cannot affect the result."""
    unparsed: tuple[Member, ...] = ()
    """The parts of reports that configure the network, but have no parser. They can only be compared."""
    kernel_state: tuple[Member, ...] = ()
    """The parts of snapshots that only a replica reads."""
    links: tuple[tuple[str, str], ...] = ()
    """The name and the target of each symbolic link, whether or not it was followed."""
    unrelated: tuple[Member, ...] = ()
    """The files in a copy of /etc that the host's network does not use."""
    unrelated_unread: tuple[Unread, ...] = ()
    """The links, keys and unreadable paths in a copy of /etc that matter only if they change."""

    @property
    def assumptions(self) -> tuple[Assumption, ...]:
        """Return the guesses and one assumption for each unread file."""
        return (*self.guesses, *(gap.assumption for gap in self.unread))


def unread_item(name: str) -> Assumption:
    """Return the assumption for an item of a report that is neither read nor known to be irrelevant."""
    reason = "this part of the report was not read, and is assumed to show no fault"
    return AssumptionCode.FILE_NOT_READ.assumption(file=name, reason=reason)
