"""Reading and writing of ``run.jsonl``.

Each line is one JSON object (RFC 8259) of the form ``{"t": kind, field: value ...}``, with the fields in
class order. The file is append-only. If a run is killed, at most the last line is incomplete and all earlier
lines remain valid.
"""

import json
import os
import time
from dataclasses import MISSING, fields
from functools import cache
from pathlib import Path
from types import TracebackType
from typing import Annotated, Any, NotRequired, Self, TypedDict, cast, get_type_hints

lazy from pydantic import AfterValidator, ConfigDict, Strict, TypeAdapter, ValidationError, with_config

from _mcast.errors import ScenarioError, write_error
from _mcast.net.protocols.causes import TableChangeCause
from .boots import BootError, BootFinished, JournalLine
from .causes import parse_cause
from .host_checks import ConnectionsProbed, HostChecked, NeighbourFault
from .model import (
    Arrived,
    ClusterAddress,
    ClusterDelivered,
    ClusterFormed,
    ClusterLink,
    ClusterLost,
    ClusterMtu,
    ClusterQuorum,
    ClusterReload,
    ClusterReloadRejected,
    ClusterStartFailed,
    Ended,
    FencingReady,
    HostDisturbance,
    IdleBulkFlow,
    Igmp,
    Membership,
    Mode,
    NodeBooted,
    NodeReset,
    Phase,
    PimSeen,
    PortState,
    Queried,
    QueueLoad,
    ReassemblyState,
    Record,
    Remark,
    Repeated,
    Sent,
    Started,
    StepExecuted,
    TableUpdate,
    ToolCrashed,
    ToolEnded,
    ToolOutputLine,
    ToolReplies,
    ToolRequests,
    ToolStatistics,
    UserspaceRouting,
)
from .multicast import FiltersSeen, FlowSeen, SocketsSeen
from .program_records import LogRead, ProgramExited, ProgramOutput, ProgramStarted, SignalIncomplete
from .stored_causes import stored_sentence

KINDS: dict[str, type[Record]] = {
    "started": Started,
    "phase": Phase,
    "sent": Sent,
    "arrived": Arrived,
    "repeated": Repeated,
    "membership": Membership,
    "igmp": Igmp,
    "pim": PimSeen,
    "queried": Queried,
    "table": TableUpdate,
    "mode": Mode,
    "acted": StepExecuted,
    "impaired": HostDisturbance,
    "remark": Remark,
    "userspace-routing": UserspaceRouting,
    "tool-asked": ToolRequests,
    "tool-answered": ToolReplies,
    "tool-figures": ToolStatistics,
    "tool-said": ToolOutputLine,
    "tool-ended": ToolEnded,
    "tool-crashed": ToolCrashed,
    "cluster-formed": ClusterFormed,
    "cluster-lost": ClusterLost,
    "cluster-quorum": ClusterQuorum,
    "cluster-delivered": ClusterDelivered,
    "cluster-link": ClusterLink,
    "cluster-mtu": ClusterMtu,
    "cluster-reload": ClusterReload,
    "cluster-reload-rejected": ClusterReloadRejected,
    "cluster-start-failed": ClusterStartFailed,
    "cluster-address": ClusterAddress,
    "reassembly": ReassemblyState,
    "connections": ConnectionsProbed,
    "neighbour-fault": NeighbourFault,
    "host-checked": HostChecked,
    "fencing-ready": FencingReady,
    "node-reset": NodeReset,
    "node-booted": NodeBooted,
    "boot-finished": BootFinished,
    "boot-error": BootError,
    "journal": JournalLine,
    "port-state": PortState,
    "queue": QueueLoad,
    "idle-bulk-flow": IdleBulkFlow,
    "program-started": ProgramStarted,
    "signal-incomplete": SignalIncomplete,
    "program-output": ProgramOutput,
    "program-log": LogRead,
    "program-exited": ProgramExited,
    "flow": FlowSeen,
    "sockets": SocketsSeen,
    "filters": FiltersSeen,
    "ended": Ended,
}
"""The record classes, keyed by the short name that identifies each class in ``run.jsonl``."""
FILE_NAME = "run.jsonl"
FLUSH_EVERY_S = 0.1
"""The interval, in seconds, between flushes of the record buffer.

The interval is checked only when a record is written.
"""
_MAX_BUFFERED_LINES = 4096
_BINARY: int = getattr(os, "O_BINARY", 0)
"""The ``os.open`` flag that prevents Windows from translating line endings."""
_EXPECTED_VALUES: dict[Any, str] = {
    str: "a string",
    TableChangeCause: "a string",
    int: "an integer",
    int | None: "an integer",
    float: "a number",
    float | None: "a number",
    bool: "true or false",
    bool | None: "true or false",
    tuple[str, ...]: "a list of names",
    tuple[int, ...]: "a list of integers",
    dict[str, int]: "a mapping of names to integers",
}
"""Descriptions of the valid JSON values for error messages, keyed by the type of the field."""


def _encode_cause(value: object) -> str:
    if isinstance(value, TableChangeCause):
        return stored_sentence(value)
    raise TypeError(f"cannot serialise {value!r} in a record")


_ENCODE = json.JSONEncoder(separators=(",", ":"), check_circular=False, default=_encode_cause).encode
_DECODE = json.JSONDecoder().decode


@cache
def _stored_names(record_type: type) -> tuple[str, tuple[str, ...]]:
    """Return the name of a record type in ``run.jsonl``, and the names of its fields."""
    kind = next(kind for kind, known in KINDS.items() if known is record_type)
    return kind, tuple(field.name for field in fields(record_type))


class Recorder:
    """Appends records to a new file. Raises HostError if the file cannot be created or written.

    Writes are buffered and take a few microseconds. The buffer is flushed by ``flush``, and by a write when
    it is full or ``flush_every_s`` has elapsed.
    """

    def __init__(self, path: Path, flush_every_s: float | None = None) -> None:
        self._path = path
        self._flush_every_s = flush_every_s or FLUSH_EVERY_S
        self._lines: list[str] = []
        self._flushed_s = time.monotonic()
        try:
            self._file: int | None = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | _BINARY, 0o644)
        except OSError as error:
            raise write_error(self._path, error) from error

    def write(self, record: Record) -> None:
        """Append one record."""
        record_type: type = type(record)
        kind, field_names = _stored_names(record_type)
        line = {"t": kind}
        for name in field_names:
            line[name] = getattr(record, name)
        self._lines.append(_ENCODE(line))
        if (
            len(self._lines) >= _MAX_BUFFERED_LINES
            or time.monotonic() - self._flushed_s >= self._flush_every_s
        ):
            self.flush()

    def flush(self) -> None:
        """Write the buffered records to the file, so that they survive the end of this process."""
        self._flushed_s = time.monotonic()
        if self._file is None or not self._lines:
            return
        data = memoryview("".join(f"{line}\n" for line in self._lines).encode("ascii"))
        self._lines.clear()
        try:
            while data:
                data = data[os.write(self._file, data) :]
        except OSError as error:
            raise write_error(self._path, error) from error

    def close(self) -> None:
        """Flush and close the file. Calling this again has no effect."""
        if self._file is None:
            return
        try:
            self.flush()
        finally:
            os.close(self._file)
            self._file = None

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()


def read(path: Path) -> tuple[Record, ...]:
    """Read a run's records. ``path`` is ``run.jsonl`` or the folder that contains it.

    A truncated last line is ignored. Raises ScenarioError, with the file and line number, if any other line
    is not a valid record or if the file cannot be read.
    """
    file = path / FILE_NAME if path.is_dir() else path
    try:
        *lines, tail = file.read_bytes().split(b"\n")
    except OSError as error:
        raise ScenarioError.for_file(file, f"cannot read the file: {error.strerror}") from error
    records = [_record(file, number, line) for number, line in enumerate(lines, start=1)]
    if _is_whole(tail):
        records.append(_record(file, len(lines) + 1, tail))
    return tuple(records)


class Reader:
    """Reads records incrementally from a file that another process is writing."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._read = 0
        self._lines = 0

    def new(self) -> tuple[Record, ...]:
        """Return the records added since the last call.

        The result is empty if the file does not exist yet.
        """
        try:
            with self._path.open("rb") as file:
                file.seek(self._read)
                whole, end, _ = file.read().rpartition(b"\n")
        except FileNotFoundError:
            return ()
        self._read += len(whole) + len(end)
        lines = whole.split(b"\n") if end else []
        found = tuple(_record(self._path, number, line) for number, line in enumerate(lines, self._lines + 1))
        self._lines += len(lines)
        return found


def _is_whole(line: bytes) -> bool:
    """Return whether a line that lacks a trailing newline is valid JSON.

    A truncated JSON object is never valid, so a valid line is complete.
    """
    try:
        _DECODE(line.decode("utf-8"))
    except ValueError:
        return False
    return True


@cache
def _adapter(kind: str) -> TypeAdapter[dict[str, Any]]:
    """Build the adapter that validates the JSON fields of a record type and converts them to field values.

    The adapter validates a TypedDict, because strict mode accepts only an instance for a dataclass. Its input
    comes from ``json``, because pydantic's parser rejects the lone surrogates that the writer can store.
    """
    stored_types = {
        tuple[str, ...]: Annotated[tuple[str, ...], Strict(False)],
        tuple[int, ...]: Annotated[tuple[int, ...], Strict(False)],
        TableChangeCause: Annotated[str, AfterValidator(parse_cause)],
    }
    hints = get_type_hints(KINDS[kind])
    annotations = {}
    for field in fields(KINDS[kind]):
        annotation = stored_types.get(hints[field.name], hints[field.name])
        is_required = field.default is MISSING and field.default_factory is MISSING
        annotations[field.name] = annotation if is_required else NotRequired[annotation]
    stored_fields = TypedDict(kind, annotations)  # type: ignore[misc]
    make_strict = with_config(ConfigDict(strict=True, extra="forbid"))
    return TypeAdapter(cast("Any", make_strict(stored_fields)))


def _record(file: Path, number: int, line: bytes) -> Record:
    try:
        data = _DECODE(line.decode("utf-8"))
    except ValueError as error:
        raise ScenarioError.for_file(file, f"invalid record: {error}", line=number) from error
    if type(data) is not dict or type(kind := data.pop("t", None)) is not str:
        message = 'invalid record: expected a JSON object with a "t" field'
        raise ScenarioError.for_file(file, message, line=number)
    if kind not in KINDS:
        message = f"unknown record type {kind!r}; valid types: {', '.join(KINDS)}"
        raise ScenarioError.for_file(file, message, line=number)
    adapter = _adapter(kind)
    try:
        values = adapter.validate_python(data)
    except ValueError as error:  # the base class of ValidationError, which needs no import of pydantic
        message = _format_error(kind, data, error)  # type: ignore[arg-type]
        raise ScenarioError.for_file(file, message, line=number) from error
    return KINDS[kind](**values)


def _format_error(kind: str, data: dict[str, Any], error: ValidationError) -> str:
    """Describe the first unknown or invalid field of a record, or else all of its missing fields."""
    missing = []
    for detail in error.errors():
        if not detail["loc"]:  # pydantic cannot locate a field whose name is not valid Unicode
            return f"unknown field {detail['input']!r} in a record of type {kind!r}"
        name = str(detail["loc"][0])
        if detail["type"] == "extra_forbidden":
            return f"unknown field {name!r} in a record of type {kind!r}"
        if detail["type"] != "missing":
            expected = _EXPECTED_VALUES.get(get_type_hints(KINDS[kind])[name], "a valid value")
            reason = f"expected {expected}, got {data[name]!r}"
            return f"invalid field {name!r} in a record of type {kind!r}: {reason}"
        missing.append(name)
    return f"a record of type {kind!r} is missing required fields: {', '.join(missing)}"
