"""``shard.jsonl``, the record that each shard writes next to its run folders for merging.

The first line contains the whole partition, so any one record shows the runs expected from all shards. A line
is appended for each run when it ends. A repeated run has several lines, and the last one counts.
"""

import json
import math
import shlex
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import multicast_harness
from _mcast.engine.runner.folder import TESTS_FOLDER
from _mcast.engine.runner.outcome import Outcome
from _mcast.errors import ExitCode, ScenarioError, write_error
from _mcast.reporting.html.grid import result_of
from _mcast.reporting.results import STATES_BY_SEVERITY, Result, result_from_data
from _mcast.reporting.text import outcomes
from _mcast.scenario.source.decoding import decode
from .durations import total_duration_s
from .partition import Shard, ShardAssignment
from .walk import walk

NAME = "shard.jsonl"
PENDING = "shard.pending"
"""The name of the marker file for a shard job that has started but has not yet begun its record.

The marker makes it possible to detect a job that fails early.
"""
Settings = tuple[str, ...]
"""The settings of a run that are not part of the run's name, such as ``seed=1``."""
_SUCCESSFUL = frozenset({"passed", "skipped", "xfailed", "xpassed"})
"""The states that do not make a pytest session fail."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RunResult:
    """The result of one run in a shard record.

    ``text`` holds the run's report if the run did not pass, and ``folder`` is the current location of the run
    folder.
    """

    name: str
    exit_code: ExitCode
    real_s: float
    result: Result
    text: str = ""
    folder: Path | None = None
    settings: Settings = ()
    label: str = ""
    """A label that distinguishes this run from other runs with the same name in a merged report."""
    xfailed: bool = False
    """Whether the run was an expected failure (pytest's xfail).

    Such a run is stored with the state "skipped", as in pytest's JUnit files.
    """

    @property
    def suffix(self) -> str:
        """The run's label in parentheses, for appending to the run's name.

        It is empty if there is no label.
        """
        return f" ({self.label})" if self.label else ""

    @property
    def state(self) -> str:
        """The result in one word."""
        return "xfailed" if self.xfailed else self.result.state


@dataclass(frozen=True, slots=True, kw_only=True)
class Record:
    """The record of one shard.

    ``began`` is its start time in UTC (ISO 8601). Later records take precedence.
    """

    file: Path
    shard: Shard
    cut: ShardAssignment
    began: str
    ran: dict[str, RunResult]
    settings: Mapping[str, Settings] = field(default_factory=dict)
    """The settings of every run in all shards, keyed by run name.

    The mapping is empty for shard records written by version 0.2.0.
    """
    overwritten: tuple[str, ...] = ()
    """The names of runs that failed in the overwritten shard record and that the current job does
    not repeat.
    """
    damaged_lines: tuple[int, ...] = ()

    @property
    def own(self) -> tuple[str, ...]:
        """The names of the runs assigned to this shard."""
        return self.cut[self.shard.number - 1]


class Recorder:
    """Writes a shard's record into the folder of its runs.

    Several processes may append to the same record.
    """

    def __init__(self, folder: Path) -> None:
        self._file = folder / NAME
        self._pending = folder / PENDING
        self.problem = ""
        """The reason why a run could not be recorded, or empty if all were recorded."""
        self.overwritten: tuple[str, ...] = ()
        """The names of runs that failed in the previous shard record and that this job does not repeat."""

    def mark_pending(self) -> None:
        """Invalidate the shard record of an earlier job, and mark the current job as started.

        Raises HostError if the folder cannot be written.
        """
        try:
            self._file.parent.mkdir(parents=True, exist_ok=True)
            with suppress(FileNotFoundError):
                self._file.replace(self._pending)
            self._pending.touch()
        except OSError as error:
            raise write_error(self._file, error) from error

    def cancel(self) -> None:
        """Remove the pending marker of a job that succeeded without selecting any scenario."""
        with suppress(OSError):
            self._pending.unlink()
            self._pending.parent.rmdir()

    def begin(
        self, shard: Shard, cut: ShardAssignment, settings: Mapping[str, Settings] | None = None
    ) -> None:
        """Write the header line of the shard record, unless another process of this shard has already written
        it.

        Raises HostError if the record cannot be written.
        """
        settings = settings or {}
        self.overwritten = self._unrepeated_failures(settings)
        head = {
            "t": "shard",
            "number": shard.number,
            "of": shard.of,
            "began": datetime.now(tz=UTC).isoformat(timespec="milliseconds"),
            "version": multicast_harness.__version__,
            "cut": cut,
            "settings": settings,
            "overwritten": self.overwritten,
        }
        try:
            self._file.parent.mkdir(parents=True, exist_ok=True)
            with suppress(FileExistsError), self._file.open("xb", buffering=0) as file:
                try:
                    file.write(_line(head))
                except OSError:
                    self._file.unlink()  # A record without its header is invalid.
                    raise
            self._pending.unlink(missing_ok=True)
        except OSError as error:
            raise write_error(self._file, error) from error

    def _unrepeated_failures(self, settings: Mapping[str, Settings]) -> tuple[str, ...]:
        try:
            previous = read(self._pending)
        except ScenarioError:
            return ()
        return tuple(
            name
            for name, run in previous.ran.items()
            if run.exit_code is not ExitCode.PASSED
            and not run.result.is_test  # every shard repeats the tests
            and previous.settings.get(name, ()) != settings.get(name)
        )

    def add(
        self,
        name: str,
        outcome: Outcome,
        *,
        exit_code: ExitCode | None = None,
        skipped: bool = False,
        xfailed: bool = False,
        reason: str = "",
    ) -> None:
        """Record a finished run. An interrupted run is not recorded, because it is still outstanding.

        ``exit_code`` and ``reason`` override the result in ``outcome`` if the caller reached a different
        verdict.
        """
        if outcome.interrupted:
            return
        code = outcome.exit_code if exit_code is None else exit_code
        result = result_of(outcome, skipped=skipped)
        if not reason and not result.reason and outcome.other is not None and outcome.other.error is not None:
            reason = f"not compared with {outcome.other.backend}: {outcome.other.error}"
        report = "" if code is ExitCode.PASSED else outcomes.text(outcome, colour=False)
        self._append(
            name,
            code,
            replace(result, reason=reason.partition("\n")[0] or result.reason),
            real_s=round(total_duration_s(outcome), 3),
            folder=outcome.folder.name if outcome.folder else "",
            text="\n".join(filter(None, (reason, report))),
            kernel=outcome.kernel,
            xfailed=xfailed,
        )

    def add_test(self, shard: Shard, result: Result, folder: Path | None, *, real_s: float) -> None:
        """Record the result of a test that controls a lab. Tests are not part of the partition."""
        if not self._file.exists():  # the job has selected no scenarios
            self.begin(shard, ((),) * shard.of)
        failure = ExitCode.INTERRUPTED if result.state == "interrupted" else ExitCode.FAILED
        self._append(
            result.name,
            ExitCode.PASSED if result.state in _SUCCESSFUL else failure,
            result,
            real_s=round(real_s, 3),
            folder=f"{TESTS_FOLDER}/{folder.name}" if folder else "",
            text="\n".join((result.message, *result.activity)),
        )

    def add_error(self, path: str, text: str) -> None:
        """Record a scenario file that could not be loaded, and whose variants are therefore not
        in any shard.
        """
        reason = text.strip().partition("\n")[0]
        result = Result(name=path, title=path, backend="collection", state="error", reason=reason)
        self._append(f"{path}::collection", ExitCode.BAD_INPUT, result, real_s=0.0, folder="", text=text)

    def _append(self, name: str, code: ExitCode, result: Result, **details: object) -> None:
        data = {"t": "ran", "name": name, "exit_code": int(code), **details, "result": asdict(result)}
        try:
            with self._file.open("ab", buffering=0) as file:
                file.write(_line(data))
        except OSError as error:
            self.problem = str(write_error(self._file, error))


def _line(data: dict[str, Any]) -> bytes:
    return json.dumps(data, separators=(",", ":")).encode("ascii") + b"\n"


def files(folder: Path) -> Iterator[Path]:
    """Yield the record files in a folder, recursively."""
    return (here / NAME for here, names in walk(folder) if NAME in names)


def read(file: Path) -> Record:
    """Read a record. Raises ScenarioError if it is damaged."""
    try:
        return _parse(file, decode(file.read_bytes()).split("\n"))
    except (OSError, ValueError, LookupError, TypeError, AttributeError, RecursionError) as error:
        message = (
            f"the shard record is damaged, is not in UTF-8, or was written by another version of mcast "
            f"({error!r}); run that shard again"
        )
        raise ScenarioError.for_file(file, message) from error


def _parse(file: Path, lines: list[str]) -> Record:
    head = json.loads(lines[0])
    shard = Shard(number=head["number"], of=head["of"])
    cut = tuple(map(_strings, head["cut"]))
    if not isinstance(shard.number, int) or not 1 <= shard.number <= shard.of == len(cut):
        raise ValueError(f"shard {shard} of {len(cut)}")
    settings = {name: _strings(values) for name, values in head.get("settings", {}).items()}
    ran: dict[str, RunResult] = {}
    damaged = []
    for number, line in enumerate(lines[1:], 2):
        if not line.strip():
            continue
        try:
            data = json.loads(line)
        except ValueError:  # The machine was stopped, or its disk was full.
            damaged.append(number)
            continue
        run = _parse_run(data, file.parent, settings, shard)
        ran[run.name] = run
    return Record(
        file=file,
        shard=shard,
        cut=cut,
        began=str(head["began"]),
        ran=ran,
        settings=settings,
        overwritten=_strings(head.get("overwritten", [])),
        damaged_lines=tuple(damaged),
    )


def _parse_run(
    data: dict[str, Any], parent: Path, settings: Mapping[str, Settings], shard: Shard
) -> RunResult:
    name, folder_name, text, kernel = _strings(
        [data["name"], data["folder"], data["text"], data.get("kernel", "")]
    )
    folder = parent / folder_name if folder_name else None
    code, result = _consistent(ExitCode(data["exit_code"]), result_from_data(data["result"]))
    if result.whole:  # It names the folder on the machine where it ran.
        whole = shlex.join(("mcast", "report", str(folder))) if folder and folder.is_dir() else ""
        result = replace(result, whole=whole)
    real_s = float(data["real_s"])
    if not math.isfinite(real_s):
        raise ValueError(f"duration {real_s}")
    # Without recorded settings, only the folder's name shows the seed.
    own = settings.get(name, (f"folder={folder_name}",) if folder_name else ())
    if result.is_test:  # A fault search runs different schedules in each shard.
        own = (f"shard={shard}",)
    return RunResult(
        name=name,
        exit_code=code,
        real_s=real_s,
        result=result,
        text=text,
        folder=folder,
        settings=(*own, f"kernel={kernel}") if kernel else own,
        xfailed=bool(data.get("xfailed")),
    )


def _consistent(code: ExitCode, result: Result) -> tuple[ExitCode, Result]:
    """Reconcile a run's exit code with its result state, so that the run passes only if both indicate a pass.

    The two can disagree if, for example, all expectations passed but the second backend for a comparison was
    unavailable.
    """
    _strings([result.name, result.title, result.backend, result.reason])
    if result.state not in STATES_BY_SEVERITY:
        raise ValueError(f"state {result.state!r}")
    if code is ExitCode.PASSED:
        return (code if result.state in _SUCCESSFUL else ExitCode.FAILED), result
    if result.state != "passed":
        return code, result
    state = {ExitCode.FAILED: "failed", ExitCode.UNVERIFIED: "unverified"}.get(code, "error")
    reason = result.reason or f"the run ended with exit code {code:d}"
    return code, replace(result, state=state, reason=reason)


def _strings(values: object) -> tuple[str, ...]:
    if not isinstance(values, list) or not all(isinstance(value, str) for value in values):
        raise TypeError("expected a list of strings")
    return tuple(values)
