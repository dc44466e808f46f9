"""Write the output of probe tools, line by line, to ``<tool>-<host>.txt`` in the run folder.

The files show the output as an engineer would have seen it on that node, and ``mcast read`` can parse them.
"""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path
from types import TracebackType
from typing import Self, TextIO

from multicast_harness.analysis.observations.model import Record, ToolOutputLine
from multicast_harness.analysis.observations.record import Recorder
from multicast_harness.errors import write_error
from multicast_harness.plan.types.model import Plan


class Transcripts:
    """Passes records to a recorder and also writes tool output to transcript files."""

    def __init__(self, recorder: Recorder, folder: Path, plan: Plan) -> None:
        self.records: list[Record] = []
        """All records written so far, kept in memory so that evaluation does not have to read the file."""
        self._recorder = recorder
        self._folder = folder
        self._names = {tool.number: tool.name for tool in plan.tools}
        self._files: dict[tuple[int, str], TextIO] = {}
        self._stack = ExitStack()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        try:
            self._stack.close()
        except OSError as full:
            raise write_error(self._folder, full) from full

    def write(self, record: Record) -> None:
        """Store one record. Raises HostError if a file cannot be written."""
        self._recorder.write(record)
        self.records.append(record)
        if isinstance(record, ToolOutputLine):
            try:
                self._file(record).write(f"{record.text}\n")
            except OSError as error:
                raise write_error(self._path(record), error) from error

    def flush(self) -> None:
        """Flush the recorder and all transcripts. Raises HostError if a write fails."""
        self._recorder.flush()
        try:
            for file in self._files.values():
                file.flush()
        except OSError as error:
            raise write_error(self._folder, error) from error

    def _file(self, record: ToolOutputLine) -> TextIO:
        key = (record.tool, record.host)
        if key not in self._files:
            file = self._path(record).open("w", encoding="utf-8", buffering=1)
            self._files[key] = self._stack.enter_context(file)
        return self._files[key]

    def _path(self, record: ToolOutputLine) -> Path:
        return self._folder / f"{self._names[record.tool]}-{record.host}.txt"
