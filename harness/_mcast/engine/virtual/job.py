"""Exchange jobs and results between the host and a UML kernel through files in shared folders."""

import os
import pickle
import shutil
import traceback
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from _mcast.errors import HarnessError, LabError
from _mcast.plan.types.model import Plan
from ..common.base import Options
from .boot import LAST_JOB

_RESULT_BYTES = 65536
"""The disk space, in bytes, reserved for a job's result.

The space is more than enough for an error and its traceback.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Job:
    """One lab run in a guest kernel. Each job is a folder, and the jobs of a kernel are numbered from 1.

    The lab's records are written to the file ``records``.
    """

    folder: Path

    @classmethod
    def of(cls, machine: Path, number: int) -> Self:
        """Return the job with the given number."""
        return cls(folder=machine / str(number))

    @classmethod
    def next_in(cls, machine: Path) -> Self:
        """Create the folder for the next job. The caller must have exclusive use of the guest kernel."""
        last = machine / LAST_JOB
        number = int(last.read_text(encoding="ascii")) + 1 if last.exists() else 1
        last.write_text(str(number), encoding="ascii")
        job = cls.of(machine, number)
        job.folder.mkdir()
        return job

    @property
    def records(self) -> Path:
        """The file that contains the lab's records, in the same format as ``run.jsonl``."""
        return self.folder / "records.jsonl"

    @property
    def heartbeat(self) -> Path:
        """The file that a lab with user programs rewrites once per second of virtual time."""
        return self.folder / "heartbeat"

    def write(self, plan: Plan, options: Options) -> None:
        """Write the plan and the options to the job's folder.

        Disk space for the job's result is reserved in advance, in case the disk fills up.
        """
        with (self.folder / "ending.new").open("wb") as room:
            os.posix_fallocate(room.fileno(), 0, _RESULT_BYTES)
        _write(self.folder / "wanted", (plan, options))

    def is_wanted(self) -> bool:
        """Return whether the host has written the request file for this job."""
        return (self.folder / "wanted").exists()

    def read(self) -> tuple[Plan, Options]:
        """Return the requested plan and options."""
        plan, options = pickle.loads((self.folder / "wanted").read_bytes())  # noqa: S301  written by our parent
        return plan, options

    def end(self, error: HarnessError | None) -> None:
        """Write the job's result, which is the error if the job failed, or None if it succeeded."""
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
