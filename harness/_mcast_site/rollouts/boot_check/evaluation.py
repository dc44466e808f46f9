"""Gather the facts about a prediction, a run and the gaps of its lab, and apply the cases of ``control``."""

from collections.abc import Iterator, Sequence
from dataclasses import asdict, replace
from functools import cached_property
from typing import NamedTuple

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.boot_software import is_in_known_folder
from _mcast_site.changes.change_check.acceptance import AcceptArgument, is_accepted
from _mcast_site.changes.change_check.blame import Culprit
from _mcast_site.changes.change_check.check_result import CheckResult
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.change_check.line_diff import BootDoubt, Unverified
from _mcast_site.changes.change_check.needs_check import NeedChange
from _mcast_site.changes.change_check.rejections import Rejection
from _mcast_site.changes.needs.assessment import NeedResult
from _mcast_site.changes.needs.catalogue import QUORUM, corosync_needs
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.start_state.start_comparison import observed_pattern
from _mcast_site.ingest.load import Site
from _mcast_site.model.scripts.boot_files import Reach
from _mcast_site.replica.plans import SOURCE
from ..rehearsal.network import uses_multicast
from . import control
from .control import FileFacts, GapCase, GapFacts, Measured, NeedCase, RunFacts
from .failures import changed_files, new_errors
from .gaps import Gap, modelled_files, start_mismatch
from .measurement import BootMeasurement
from .side_effects import changes_paths, state_findings
from .skipped_commands import SAME_CONDITIONS, skipped_command_doubts

_FRR_CONFIG = "/etc/frr/frr.conf"


class _BootedFile(NamedTuple):
    name: str
    path: str
    facts: FileFacts


def changed_scripts(measurement: BootMeasurement) -> set[str]:
    """Return the names of the scripts that differ between the versions, if only in their mode."""
    names = set()
    for disks in measurement.scenario.disks.values():
        for path, file in disks.files():
            if path in disks.changed and file.is_executable and file.content.startswith(b"#!"):
                names.add(file.name)
    return names


class BootEvaluation:
    """Relates a ``prediction`` to the two boots of a ``measurement``, and to the ``gaps`` of the lab."""

    def __init__(
        self,
        prediction: CheckResult,
        measurement: BootMeasurement,
        gaps: Sequence[Gap],
        old_site: Site,
        acceptances: Sequence[AcceptArgument],
    ) -> None:
        assert prediction.needs is not None
        self.measurement, self._scenario = measurement, measurement.scenario
        self._prediction, self._old_site = prediction, old_site
        self._predicted = {change.latest.name: change for change in prediction.needs.changes}
        self._predicted_faults = [change for change in prediction.needs.changes if change.is_faulty]
        self._gaps = gaps
        self._open = [gap for gap in gaps if not is_accepted(gap.doubt, acceptances)]
        self._open_reaches = [gap.reach for gap in self._open]

    # --- the facts ------------------------------------------------------------------------------------------

    def states(self, name: str) -> tuple[NeedResult | None, NeedResult | None]:
        """Return the measured states of a need in the two boots. A state is None if it was not measured."""
        needs = self.measurement.needs
        return needs[BootStage.OLD].get(name), needs[BootStage.REBOOTED].get(name)

    def _measured(self, name: str, stage: BootStage) -> Measured:
        if name in self.measurement.summary.faults[stage]:
            return Measured.BROKEN
        return Measured.WORKS if name in self.measurement.needs[stage] else Measured.UNKNOWN

    def _is_broken_today(self, name: str) -> bool:
        before = self._predicted[name].before
        if before is not None and (before.health is Health.BROKEN or before.place is not None):
            return True
        is_corosync = name == QUORUM or any(need.name == name for need in corosync_needs(self._scenario.old))
        return is_corosync and not all(observed_pattern(self._scenario.old, self._old_site).holds.values())

    @cached_property
    def _cases(self) -> dict[str, NeedCase]:
        cases = {}
        for name in self._predicted:
            old, new = self._measured(name, BootStage.OLD), self._measured(name, BootStage.REBOOTED)
            is_broken_today = old is Measured.BROKEN and self._is_broken_today(name)
            cases[name] = control.classify_need(old, new, is_broken_today=is_broken_today)
        return cases

    def _contradicts_prediction(self, name: str) -> bool:
        before, after = self.states(name)
        if after is None or after.health is not Health.BROKEN:
            return False
        is_worse = before is not None and after.is_worse_than(before)
        return is_worse or self._predicted[name].is_repaired

    @cached_property
    def _findings(self) -> list[Rejection]:
        """The new boot errors and the lost firewalls. Errors mean nothing on hosts without a network."""
        errors = () if QUORUM in self.mismatched else new_errors(self.measurement)
        return [*errors, *(each for each in state_findings(self.measurement) if isinstance(each, Rejection))]

    @cached_property
    def _booted(self) -> set[str]:
        return {file.name for disks in self._scenario.disks.values() for _, file in disks.files()}

    @cached_property
    def _doubted(self) -> set[str]:
        """The booted files whose effect the prediction leaves open. An empty name stands for any file."""
        doubts = self._prediction.unverified
        names = {doubt.file for doubt in doubts if doubt.file or isinstance(doubt, BootDoubt)}
        for change in self._predicted.values():
            if change.latest.health is Health.UNKNOWN and change.latest.place:
                names.add(change.latest.place[0])
        return (names | changed_scripts(self.measurement)) & {"", *self._booted}

    @cached_property
    def _run(self) -> RunFacts:
        return RunFacts(
            cases=frozenset(self._cases.values()),
            changes_paths=changes_paths(self.measurement),
            has_findings=bool(self._findings),
            contradicts_prediction=any(map(self._contradicts_prediction, self._predicted)),
            has_doubts=bool(self._doubted),
            predicts_fault=bool(self._predicted_faults),
            predicts_filter=any(change.latest.place for change in self._predicted_faults),
        )

    def _facts(self, gap: Gap) -> GapFacts:
        return GapFacts(
            scope=gap.scope,
            reach=gap.reach,
            is_in_doubted_file=not gap.files.isdisjoint(self._doubted),
            is_in_modelled_file=gap.doubt.file in modelled_files(self._scenario.new),
        )

    def _weigh(self, gap: Gap) -> GapCase:
        return control.weigh_gap(self._facts(gap), self._run)

    # --- the failures ---------------------------------------------------------------------------------------

    @cached_property
    def mismatched(self) -> list[str]:
        """The needs that are broken in both boots, contrary to the prediction and the evidence."""
        return [name for name, case in self._cases.items() if case is NeedCase.MISMATCH]

    @cached_property
    def faults(self) -> list[str]:
        """The needs that are certainly broken with NEW."""
        names = []
        for name, case in self._cases.items():
            if control.is_certain_fault(case, self._open_reaches, self._run):
                names.append(name)
        return names

    @property
    def rejections(self) -> list[Rejection]:
        """The certain failures that are not needs."""
        return self._findings if control.are_findings_certain(self._open_reaches, self._run) else []

    @property
    def has_regression(self) -> bool:
        """Whether a need that has worked with OLD is certainly broken with NEW."""
        return any(self._cases[name] is NeedCase.REGRESSION for name in self.faults)

    @cached_property
    def culprits(self) -> tuple[Culprit, ...]:
        """The changed files that can cause an unpredicted failure, because only the run has applied them."""
        suspects = self._doubted - self.unused
        culprits: list[Culprit] = []
        for disks in self._scenario.disks.values():
            culprits += [culprit for culprit in changed_files(disks) if culprit.file in suspects]
        return tuple(dict.fromkeys(culprits))

    def corrects_model(self, change: NeedChange) -> bool:
        """Return whether FRR, whose addresses and routes the model lacks, provides a need in both boots."""
        before = change.before
        if before is None or before.health is Health.HEALTHY or before.place is not None:
            return False
        if uses_multicast(self._scenario.old) or any(reach > Reach.NONE for reach in self._open_reaches):
            return False  # The lab may lack the cause of the predicted fault.
        has_worked = self._measured(before.name, BootStage.OLD) is Measured.WORKS
        return has_worked and _FRR_CONFIG in self.tested.values()

    def without_repair(self, doubt: Unverified) -> Unverified:
        """Keep the doubt about a booted file from hiding a failure that the file cannot have prevented."""
        if isinstance(doubt, BootDoubt) and self.faults and doubt.file in self._booted:
            return replace(doubt, may_repair=False)
        return doubt

    # --- the doubts -----------------------------------------------------------------------------------------

    @cached_property
    def tested(self) -> dict[str, str]:
        """The path of each file whose effect the run has shown, by its name in the input."""
        paths = {}
        for file in self._files:
            if control.is_tested(file.facts):
                paths[file.name] = file.path
        return paths

    @cached_property
    def unused(self) -> set[str]:
        """The names of the changed files that the nodes have not used."""
        return {file.name for file in self._files if file.facts.is_changed and not file.facts.is_used}

    @cached_property
    def _files(self) -> list[_BootedFile]:
        disabled = {name for gap in self._gaps if gap.disables for name in gap.files}
        files = []
        for host, disks in self._scenario.disks.items():
            unused = set(self.measurement.unused(host))
            for path, file in disks.files():
                facts = FileFacts(
                    is_changed=path in disks.changed,
                    is_used=path not in unused,
                    is_in_known_folder=file.is_link or is_in_known_folder(path),
                    is_disabled=file.name in disabled,
                )
                if file.name:
                    files.append(_BootedFile(file.name, path, facts))
        return files

    @cached_property
    def _relevant(self) -> list[Gap]:
        """The gaps that could reverse the verdict."""
        return [gap for gap in self._gaps if self._weigh(gap) is not GapCase.HARMLESS]

    @property
    def is_conclusive(self) -> bool:
        """Whether the run can settle the doubts of the prediction."""
        return control.is_conclusive([self._weigh(gap) for gap in self._open], self._run)

    @property
    def lacks_software(self) -> bool:
        """Whether the lab lacks a program that may cause a predicted fault, even if that is accepted."""
        return any(gap.doubt.code is AssumptionCode.IMAGE and gap.doubt.file for gap in self._relevant)

    def doubts(self) -> list[Unverified]:
        """Return the doubts about the lab that could reverse the verdict, including the accepted ones."""
        is_regression = any(change.is_worse for change in self._predicted_faults)
        has_only_old_faults = self._run.predicts_fault and not self.faults and not is_regression
        doubts: list[Unverified] = []
        for gap in self._relevant:
            if has_only_old_faults and gap in self._open and control.may_repair_fault(self._facts(gap)):
                doubts.append(BootDoubt(**asdict(gap.doubt), may_repair=True))
            else:
                doubts.append(gap.doubt)
        doubts += skipped_command_doubts(self.measurement, self._doubted)
        if self.mismatched and control.needs_working_control(self._run):
            reason = f"the lab cannot test the change, because OLD breaks {', '.join(self.mismatched)} there"
            doubts.append(start_mismatch(reason))
            doubts += (start_mismatch(finding.reason) for finding in self._findings[:1])
        return doubts

    def assumptions(self) -> Iterator[Assumption]:
        """Yield the gaps that cannot reverse the verdict, and the limits of the trace of the commands."""
        if self._doubted:
            yield SAME_CONDITIONS
        for gap in self._gaps:
            if control.is_assumption(self._facts(gap), self._run):
                doubt = gap.doubt
                yield AssumptionCode.HOST_SETTING.assumption(
                    file=doubt.file or SOURCE, line=doubt.line, reason=doubt.reason
                )
