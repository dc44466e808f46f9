"""Exchange jobs and results between the host and a UML kernel through files in shared folders."""

from __future__ import annotations

import os
import pickle
import shutil
import traceback
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from multicast_harness.engine.common.base import Options
from multicast_harness.errors import HarnessError, LabError
from multicast_harness.plan.types.model import Plan

_RESULT_BYTES = 65536
"""The bytes reserved for the result, which is more than an error with its traceback needs."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Job:
    """One lab run, whose records go to ``records``. A machine's jobs are folders numbered from 1."""

    folder: Path

    @classmethod
    def of(cls, machine: Path, number: int) -> Self:
        """Return the job with the given number."""
        return cls(folder=machine / str(number))

    @classmethod
    def next_in(cls, machine: Path) -> Self:
        """Create the next job. The caller must have exclusive use of the machine."""
        last = machine / "last"
        number = int(last.read_text(encoding="ascii")) + 1 if last.exists() else 1
        last.write_text(str(number), encoding="ascii")
        job = cls.of(machine, number)
        job.folder.mkdir()
        return job

    @property
    def records(self) -> Path:
        """The file containing the lab's records, in the same format as a run's record file."""
        return self.folder / "records.jsonl"

    def write(self, plan: Plan, options: Options) -> None:
        """Write the request, and reserve space for the result in case the disk fills up."""
        with (self.folder / "ending.new").open("wb") as room:
            os.posix_fallocate(room.fileno(), 0, _RESULT_BYTES)
        _write(self.folder / "wanted", (plan, options))

    def is_wanted(self) -> bool:
        """Return whether the request has been written."""
        return (self.folder / "wanted").exists()

    def read(self) -> tuple[Plan, Options]:
        """Return the requested plan and options."""
        plan, options = pickle.loads((self.folder / "wanted").read_bytes())  # noqa: S301  written by our parent
        return plan, options

    def end(self, error: HarnessError | None) -> None:
        """Write the result: the error that made the job fail, or None."""
        _write(self.folder / "ending", error)

    def ended(self) -> tuple[bool, HarnessError | None]:
        """Return whether the job has finished, and its error if it failed."""
        ending = self.folder / "ending"
        if not ending.exists():
            return False, None
        return True, pickle.loads(ending.read_bytes())  # noqa: S301  written by our own child

    def remove(self) -> None:
        """Remove the job's files."""
        shutil.rmtree(self.folder)


def internal_error() -> LabError:
    """Return a LabError for the unexpected exception that is currently being handled."""
    return LabError(f"the lab failed with an internal error:\n{traceback.format_exc()}")


def _write(file: Path, value: object) -> None:
    """Pickle an object to a file atomically."""
    new = file.with_suffix(".new")
    with os.fdopen(os.open(new, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as place:
        place.write(pickle.dumps(value))
        place.truncate()
    new.rename(file)
