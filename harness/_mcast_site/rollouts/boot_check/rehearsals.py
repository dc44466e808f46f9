"""Combine booted hosts with the rehearsal of a rollout, whose replica does not execute the hosts' files."""

from dataclasses import fields, replace

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.changes.needs.catalogue import QUORUM
from ..rehearsal.end_state import describe_failure
from ..rehearsal.result import Rehearsal
from ..rehearsal.runbook import Runbook
from ..rehearsal.workflow import RehearsalRequest
from .failures import BootFailure


def is_booted_repair(request: RehearsalRequest) -> bool:
    """Return whether the boot has performed the whole rollout, and a replica could not repeat it.

    As in any repair, a cluster that is already broken may change on all nodes at once.
    """
    boot = request.end_state.result.boot
    if boot is None or request.rollout.given is not None or request.rollback:
        return False
    return bool(boot.unmodelled) and QUORUM in boot.faults[BootStage.OLD] and not boot.changes_switches


def with_boot(rehearsal: Rehearsal, request: RehearsalRequest) -> Rehearsal:
    """Return the result of a rehearsal whose new state has been booted."""
    end_state, boot = rehearsal.end_state, rehearsal.end_state.result.boot
    if boot is None or not boot.is_conclusive:
        return rehearsal
    has_boot_error = any(isinstance(rejection, BootFailure) for rejection in end_state.result.rejections)
    if has_boot_error or QUORUM in boot.faults[BootStage.REBOOTED]:
        rehearsal = replace(rehearsal, doubts=())  # The failure does not depend on the replica.
    values = {field.name: getattr(rehearsal, field.name) for field in fields(rehearsal)}
    if is_booted_repair(request):
        needs = end_state.result.needs
        limits = [doubt for doubt in end_state.limits if isinstance(doubt, Unverified)]
        return replace(
            _BootedRepair(**values),
            unapplied=(*end_state.unverified, *limits),
            assumptions=(*(needs.assumptions if needs else ()), *end_state.result.assumptions),
            doubts=(),
        )
    doubts = [
        doubt for doubt in rehearsal.unapplied if doubt.code or (doubt.file, doubt.line) not in boot.settled
    ]
    for name in boot.unmodelled:
        reason = "this file was booted, but the order of the steps was rehearsed without its effect"
        doubts.append(Unverified(file=name, reason=reason, code=AssumptionCode.REPLICA_INCOMPLETE))
    kind = _PartialRehearsal if boot.unmodelled else Rehearsal
    return replace(kind(**values), unapplied=tuple(doubts))


class _PartialRehearsal(Rehearsal):
    """A rehearsal that lacks some of the new files, so that only the boot shows the final needs."""

    def _describe_unsafe_steps(self) -> str:
        if self.outcome.main.harmful_step is None:  # Missing steps are a separate doubt.
            return self._describe_unsafe_rollback()
        return super()._describe_unsafe_steps()


class _BootedRepair(Rehearsal):
    """A repair without a runbook. Its procedure is that of the booted hosts."""

    @property
    def runbooks(self) -> list[Runbook]:
        return []

    @property
    def failure(self) -> str:
        return describe_failure(self.end_state)

    @property
    def advice(self) -> str:
        if self.exit_code is not ExitCode.PASSED:
            return self.end_state.advice
        return "install the new files on all nodes, and reboot them; no runbook can activate these files"

    @property
    def need_states(self) -> list[tuple[str, str, str]]:
        return [
            (need.after.title, need.before.health.value, need.after.health.value)
            for need in self.end_state.needs
            if need.before and need.after
        ]

    def _passed_verdict(self) -> str:
        return self.end_state.verdict

    @property
    def headline(self) -> str:
        return self.verdict

    def as_data(self) -> dict[str, object]:
        return {**super().as_data(), "runbook": None, "procedure": None}
