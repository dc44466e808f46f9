"""Write journals, and the output of probe tools and programs, to ``<name>-<host>.txt`` in the run folder.

The files show the output as an engineer would have seen it on that node, and ``mcast read`` can parse them.
The log files of programs are stored as ``logs/<host>/<path>``. No file stays open, because a test can run any
number of commands.
"""

import posixpath
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from _mcast.analysis.observations.boots import JournalLine
from _mcast.analysis.observations.model import Record, ToolOutputLine
from _mcast.analysis.observations.program_log import last_lines
from _mcast.analysis.observations.program_records import LogRead, ProgramOutput, ProgramStarted
from _mcast.analysis.observations.record import Recorder
from _mcast.errors import reporting_write_errors
from _mcast.plan.types.model import Plan
lazy from .secret_filter import SecretFilter


class Transcripts:
    """Passes records to a recorder and also writes tool output to transcript files.

    If the lab ``has_programs``, the secrets of their environment are hidden in all files.
    """

    def __init__(self, recorder: Recorder, folder: Path, plan: Plan, *, has_programs: bool = False) -> None:
        self.records: list[Record] = []
        """All records written so far, with the real output of programs, for the evaluation."""
        self._recorder = recorder
        self._folder = folder
        self._names = {tool.number: tool.name for tool in plan.tools}
        self._unfinished: dict[tuple[str, str, bool], str] = {}
        """The text of each partial line that has been written already."""
        self._hide_secrets: Callable[[Record], Record] = lambda record: record
        if has_programs or plan.programs or plan.booted_nodes:
            self._hide_secrets = SecretFilter(plan).apply

    def write(self, record: Record) -> None:
        """Store one record. Raises HostError if a file cannot be written."""
        real, record = record, self._hide_secrets(record)
        if isinstance(record, JournalLine):
            self._append("journal", record.host, f"{record.text}\n")
            return
        if isinstance(record, LogRead):
            real = record = self._store_log(record)
        self._recorder.write(record)
        self.records.append(real)
        if isinstance(record, ToolOutputLine):
            self._append(self._names[record.tool], record.host, f"{record.text}\n")
        elif isinstance(record, ProgramOutput):
            stream = record.program, record.host, record.stderr
            text = _continuation(self._unfinished.pop(stream, ""), record.text)
            if record.partial:
                self._unfinished[stream] = record.text
            self._append(record.program, record.host, text if record.partial else f"{text}\n")
        elif isinstance(record, ProgramStarted) and self._unfinished.pop(
            (record.program, record.host, False), ""
        ):
            self._append(record.program, record.host, "\n")

    def flush(self) -> None:
        """Flush the recorder. Raises HostError if a write fails."""
        self._recorder.flush()

    def _append(self, name: str, host: str, text: str) -> None:
        path = self._folder / f"{name}-{host}.txt"
        with reporting_write_errors(path), path.open("a", encoding="utf-8") as file:
            file.write(text)

    def _store_log(self, record: LogRead) -> LogRead:
        """Write a log file, and return its record with only the last lines."""
        path = self._folder / "logs" / record.host / posixpath.normpath(record.path).lstrip("/")
        if not record.problem:
            with reporting_write_errors(path):
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(record.text, encoding="utf-8")
        return replace(record, text="\n".join(last_lines(record.text)))


def _continuation(written: str, line: str) -> str:
    """Return the rest of a partial line. Its written end changes if that was the start of a secret."""
    while not line.startswith(written):
        written = written[:-1]
    return line.removeprefix(written)
