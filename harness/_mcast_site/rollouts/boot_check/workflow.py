"""Boot the hosts of a site, and add the findings to the predicted result of a change."""

import math
import tempfile
from collections.abc import Callable, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.engine.images.preparation import prepare
from _mcast.errors import LabError, RuleRejectedError, ScenarioError
from _mcast.output import write_output_folder
from _mcast_site.changes.change_check.acceptance import AcceptArgument
from _mcast_site.changes.change_check.check_result import CheckResult
from _mcast_site.changes.change_check.line_diff import BOOT_REMEDY, Unverified
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.lost_multicast import with_lost_multicast
from _mcast_site.ingest.load import Site
from _mcast_site.replica.budget import Budget, OutOfTimeError
from _mcast_site.replica.scenario_runs import ScenarioRuns
from _mcast_site.replica.trial_lab import StalledError
from ..rehearsal.workflow import ProgressReporter, choose_backend
from . import gaps, scripts
from .control import Scope
from .disks import read_disks
from .evaluation import BootEvaluation
from .findings import with_measurements
from .image_choice import choose_image, release_gaps, with_package_advice
from .measurement import BootMeasurement
from .saved_test import check_destination, save_test
from .scenario import BootScenario
from .system_additions import add_system_files


@dataclass(frozen=True, slots=True, kw_only=True)
class BootCheck:
    """Executes the files of a site's hosts. ``destination`` is the file in which to save the test."""

    image: str
    destination: Path | None
    acceptances: Sequence[AcceptArgument]
    passes: Callable[[CheckResult], bool]
    on_progress: Callable[[str], None]
    within_s: float | None = None

    def run(self, result: CheckResult, old: Site, new: Site) -> CheckResult:
        """Return the revised result. Raises HostError if this host cannot boot nodes, and ImageError."""
        sites = old, new
        if self.destination is not None:
            check_destination(self.destination, [Path(name) for name in (*old.arguments, *new.arguments)])
        if result.needs is None:
            return _not_booted(result, "the input has no valid cluster configuration")
        states = with_lost_multicast(Cablings(sites, None, (), ()).versions.states, old)
        disks = read_disks(sites, states)
        if obstacle := next(gaps.obstacles(states, disks), ""):
            return _not_booted(result, obstacle)
        add_system_files(disks, sites, states)
        backend = choose_backend()
        image = choose_image(self.image, disks, old)
        root = prepare(image, Path(), self.on_progress).root
        found = [*gaps.input_gaps(sites, states, disks, root), *release_gaps(self.image, disks, sites)]
        try:
            measurement = self._measure(BootScenario(states, disks, image), backend)
        except (ScenarioError, LabError, RuleRejectedError, StalledError, OutOfTimeError) as error:
            reason = error.problems[0].message if isinstance(error, ScenarioError) else str(error)
            doubts = [gap.doubt for gap in found if gap.scope is not Scope.NONE]
            return _not_booted(_with_doubts(result, doubts), reason or "the time limit was reached")
        found += gaps.run_gaps(measurement, old, result.unverified)
        found = [with_package_advice(gap, image) for gap in found]
        evaluation = BootEvaluation(result, measurement, found, old, self.acceptances)
        result = _with_doubts(with_measurements(result, evaluation, sites), evaluation.doubts())
        if self.destination is not None:
            limits = [gap.doubt.reason for gap in found] + [each.reason for each in result.rejections]
            if measurement.scenario.changes_links:
                limits.append("the scenario does not check the changed kronosnet links")
            if measurement.fails_scenario and self.passes(result):
                problem = "it fails although the change passes"
                notes: tuple[str, ...] = (f"{self.destination} was not written, because {problem}",)
            else:
                notes = tuple(save_test(self.destination, measurement, limits))
            result = replace(result, boot=replace(result.boot or measurement.summary, notes=notes))
        return result

    def _measure(self, scenario: BootScenario, backend: str) -> BootMeasurement:
        progress = ProgressReporter(self.on_progress)
        progress.announce(f"booting, changing and rebooting {len(scenario.disks)} hosts")
        budget = Budget(math.inf if self.within_s is None else self.within_s)
        with (
            tempfile.TemporaryDirectory(prefix="mcast-boot-") as name,
            closing(ScenarioRuns(backend, Path(name), budget, progress.show_time)) as runs,
        ):
            folder = Path(name, "files")
            files = {stored: file.as_output() for stored, _, file in scenario.files(is_traced=True)}
            write_output_folder(folder, files, option="TMPDIR")
            for mark in folder.glob(f"hosts/*{scripts.MARKS}/*"):
                mark.chmod(0o666)  # A script may run as any user.
            history, _ = runs.wait(runs.submit(scenario, lambda: scenario.sections(str(folder))))
        return BootMeasurement(scenario, history)


def _with_doubts(result: CheckResult, doubts: Sequence[Unverified]) -> CheckResult:
    """Add the doubts about a boot. The doubts that it has left open no longer advise one."""
    remedy = "resolve the doubts about the booted hosts" if doubts else "add the file to its host's folder"
    others = [
        replace(each, remedy=remedy) if each.remedy == BOOT_REMEDY else each for each in result.unverified
    ]
    return replace(result, unverified=(*dict.fromkeys(doubts), *others))


def _not_booted(result: CheckResult, cause: str) -> CheckResult:
    reason = f"the hosts could not be booted: {cause}"
    remedy = "correct the input that prevents the boot, or omit --boot"
    return _with_doubts(result, [Unverified(file="", reason=reason, remedy=remedy)])
