"""Check the intermediate states from which the user's steps apply files, as NEW is checked."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.assumptions import AssumptionCode
from _mcast.engine.batch.coordinator import Batch
from _mcast_site.changes.change_check.check_result import CheckResult
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.change_check.load_check import Loader, check_loading
from _mcast_site.changes.change_check.needs_check import CheckScope, NeedOptions
from _mcast_site.changes.needs.state import SiteState, is_same_config
from _mcast_site.ingest.load import Site
from _mcast_site.site_options import NO_OPTIONS, SiteOptions
from ..procedures.ordering import differences
from ..procedures.ordering.steps import Operation, StepAction, StepTransition
from ..procedures.ordering.syntax import StepParser
from .coverage import without_applied
from .given_steps import StepLine, given_procedure

_OPTIONS = NeedOptions(scope=CheckScope.EVERY_STATE)
"""The rehearsal itself finds the effects of an intermediate state, so only its lines need to be checked."""


@dataclass(frozen=True, slots=True)
class IntermediateState:
    """OLD, and the same site with the files of a folder."""

    old: Site
    site: Site

    @classmethod
    def read(
        cls, old: Path, folder: Path, from_files: Collection[str] = (), options: SiteOptions = NO_OPTIONS
    ) -> IntermediateState:
        """Load a folder. Raises HarnessError if a file is invalid, or if the folder has no usable file."""
        # The other options concern the needs, not the lines.
        options = SiteOptions(platform=options.platform, network_tool=options.network_tool)
        old_site, site = read_snapshots(old, folder, is_partial=True, from_files=from_files, options=options)
        for file in site.files:
            if file.error is not None:
                raise file.error
        return cls(old=old_site, site=site)

    def add_findings(self, result: CheckResult, states: Sequence[SiteState], load: Loader) -> CheckResult:
        """Add the rejected files and the unverified lines of the folder to the result for NEW.

        ``states`` holds OLD and the intermediate state. The connections that the folder interrupts are only
        noted, because they may be restored by a later step.
        """
        folder_result = self._check(states, load)
        folder = self.site.arguments[0]
        unverified = list(result.unverified)
        for finding in folder_result.unverified:
            # The other copies of a file that the folder replaces count as missing.
            concerns_whole_file = not finding.line
            is_replaced_copy = concerns_whole_file and not Path(finding.file).is_relative_to(folder)
            if not is_replaced_copy and not finding.is_lost_redundancy:
                unverified.append(finding)
        assumptions = list(result.assumptions)
        for loss in folder_result.losses:
            reason = f"for a while, {loss.reason}"
            assumptions.append(AssumptionCode.CHANGE_OUT_OF_SCOPE.assumption(file=folder, reason=reason))
        return replace(
            result,
            rejections=(*result.rejections, *folder_result.rejections),
            unverified=tuple(dict.fromkeys(unverified)),
            assumptions=tuple(assumptions),
        )

    def _check(self, states: Sequence[SiteState], load: Loader) -> CheckResult:
        """Compare the folder with OLD, and omit the findings about lines that the replica applies."""
        check = ChangeCheck(self.old, self.site, fencing="none", needs=_OPTIONS)
        result = check.run(Batch(), lambda *_: None)
        result = check_loading(result, self.old, self.site, load)
        return without_applied(result, (self.old, self.site), states)


def reject_idle_steps(
    lines: Sequence[StepLine], old: SiteState, new: SiteState, folders: Mapping[str, SiteState]
) -> None:
    """Raise ArgumentError if a step applies a folder without changing anything."""
    parser = StepParser(old, new, folders)
    for index, line in enumerate(lines):
        if not line.sources:
            continue
        # A step with a folder is never split, so it is the last transition.
        up_to_line = given_procedure(parser, lines[: index + 1])
        transition = up_to_line.transitions[-1]
        for name in line.sources:
            if not _takes_anything(transition, folders[name]):
                raise line.error(f"the step changes nothing; check that {name} has the files that it needs")


def _takes_anything(transition: StepTransition, source: SiteState) -> bool:
    """Return whether a step changes any part of the site to its version in ``source``."""
    for operation in transition.step.operations:
        is_from_source = operation.source is source or operation.config is source.config
        if is_from_source and _changes(operation, transition.before, source):
            return True
    return False


def _changes(operation: Operation, state: SiteState, source: SiteState) -> bool:
    """Return whether an operation takes anything from ``source`` that a state does not have already."""
    name = operation.device
    if operation.config is not None:
        # An operation without a device installs the file on all nodes.
        nodes = [name] if name else list(state.files)
        all_have_file = all(is_same_config(state.files.get(node), operation.config) for node in nodes)
        return not all_have_file
    if operation.action is StepAction.SHARED_FIREWALL:
        return state.shared_firewall != source.shared_firewall
    if operation.action is StepAction.SERVICES:
        return differences.services_differ(state, source)
    if operation.subjects is not None:  # The subjects are those ports and VLANs of a switch that differ.
        return bool(operation.subjects)
    comparisons = {
        StepAction.SWITCH: differences.switch_differs,
        StepAction.NETWORK: differences.network_differs,
        StepAction.DUPLICATES: differences.duplicates_differ,
        StepAction.CABLES: differences.cables_differ,
        StepAction.FIREWALL: differences.firewall_differs,
    }
    differs = comparisons[operation.action]
    return differs(state, source, name)
