"""Validate the parameters with which ``check_change`` and ``rehearse`` boot the hosts of a site."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from _mcast.api.scenarios import FilePath
from _mcast.errors import ArgumentError, ExitCode
from ..changes.change_check.acceptance import AcceptArgument
from ..changes.change_check.check_result import CheckResult
from ..changes.change_check.report import ChangeReport
from ..ingest.load import Site
lazy from ..rollouts.boot_check.workflow import BootCheck


@dataclass(frozen=True, slots=True, kw_only=True)
class BootOptions:
    """The caller's own arguments. They are not site options, because no input file may supply them."""

    boot: bool
    allow_programs: bool
    image: str
    write_scenario: FilePath | None
    acceptances: Sequence[AcceptArgument]
    on_progress: Callable[[str], None]
    within_s: float | None = None

    def validate(self, *, lab: bool | None, has_new_files: bool) -> None:
        """Raise ArgumentError if the hosts may not be booted, or if an option needs them to be."""
        if not self.boot:
            if self.image or self.write_scenario is not None:
                raise ArgumentError("image" if self.image else "write_scenario", "this option needs --boot")
        elif not self.allow_programs:
            remedy = "if you trust them, add --allow-programs or allow_programs=True"
            raise ArgumentError("boot", f"booting executes the hosts' files with your permissions; {remedy}")
        elif lab is False:
            raise ArgumentError("boot", "booting needs a lab; omit --no-lab")
        elif not has_new_files:
            raise ArgumentError("boot", "booting needs the new files; give NEW as a folder or an archive")

    def revise(
        self, result: CheckResult, old: Site, new: Site, evaluate: Callable[[CheckResult], ChangeReport]
    ) -> CheckResult:
        """Boot the hosts if the caller has requested and allowed it, and return the revised result."""
        if not (self.boot and self.allow_programs):
            return result
        check = BootCheck(
            image=self.image,
            destination=None if self.write_scenario is None else Path(self.write_scenario),
            acceptances=self.acceptances,
            passes=lambda revised: evaluate(revised).exit_code is ExitCode.PASSED,
            on_progress=self.on_progress,
            within_s=self.within_s,
        )
        return check.run(result, old, new)
