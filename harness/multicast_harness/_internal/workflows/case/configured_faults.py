"""Find the faults that configuration files imply, and their fixes, if the input shows no running state.

The needs of the cluster, as a rehearsal evaluates them, take the place of an observed symptom. A change
counts as a fix if the changed files meet a need that the original files do not, and impair no other need.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import islice

from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.diagnostics.diagnosis.topics.simulation import UNCLASSIFIED, ModelFinding
from multicast_harness._internal.errors import HarnessError
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.reporting.case import CaseFix, Reproduction, ReproductionStatus
from multicast_harness._internal.site.changes import FilePatch, SiteChange
from multicast_harness._internal.workflows.case.attribution import attributed_cause, node_port_title
from multicast_harness._internal.workflows.case.change import patch_steps
from multicast_harness._internal.workflows.case.host_corrections import HostCorrection, host_corrections
from multicast_harness._internal.workflows.case.reading import Reading
from multicast_harness._internal.workflows.case.recommendation import recommend_fix
from multicast_harness._internal.workflows.case.repair import Repair, untested_repairs
from multicast_harness._internal.workflows.case.simulation import MODEL, Simulation
from multicast_harness._internal.workflows.case.site_needs import SiteNeeds, describe_needs
from multicast_harness._internal.workflows.needs.delivery import Health
from multicast_harness._internal.workflows.planned.apply import apply_change

_MAX_SWITCH_CHANGES = 8
_TEXT = "The input shows no running state to reproduce, but the configuration files imply a fault."


def with_configured_faults(simulation: Simulation, site: Site, reading: Reading) -> Simulation:
    """Add the faults that the cluster's needs show to the result of the model."""
    try:
        site.check()
        check = _FaultSearch(site)
    except HarnessError:  # There is no cluster, or the model has already reported the error.
        return simulation
    if not check.unmet:
        return simulation
    # Correcting the odd node takes precedence over adapting the switches to it.
    if corrections := check.choose_corrections():
        repair = _host_repair(corrections, site)
        return check.with_repair(simulation, repair, reading, [each.problem for each in corrections])
    broken = [need for need in check.unmet.values() if need.health is Health.BROKEN and not need.is_guess]
    if not broken or check.has_unplaced_node or (simulation.repair and simulation.findings):
        return simulation
    repairs = [simulation.repair] if simulation.repair else []
    if simulation.forecast is not None and not repairs:
        repairs += islice(untested_repairs(simulation.forecast, broken[0].reason), _MAX_SWITCH_CHANGES)
    for repair in repairs:
        if check.restored_needs(repair.fix.change):
            return check.with_repair(simulation, repair, reading)
    return _without_repair(simulation, describe_needs(broken), reading)


def fix_from_needs(simulation: Simulation, site: Site, reading: Reading) -> CaseFix | None:
    """Return a change that removes the first diagnosed cause and restores a need, or None.

    This replaces a general remedy if the running state shows a fault that no simulation has reproduced.
    """
    checked = with_configured_faults(simulation, site, reading)
    repair = checked.repair
    if repair is None or repair is simulation.repair or not reading.faults:
        return None
    return recommend_fix(reading, checked) if repair.removes(reading.faults[0].key) else None


class _FaultSearch:
    """The search for the changes that restore the needs of a site."""

    def __init__(self, site: Site) -> None:
        self._site = site
        self._check = SiteNeeds(site)
        self.unmet = self._check.unmet

    @property
    def has_unplaced_node(self) -> bool:
        """Whether the site has switches, but no known port for some node, whose VLAN is then a guess."""
        state = self._check.state
        placed = {card.host for card, cable in state.cables.items() if cable.port}
        return bool(state.switches) and not placed.issuperset(state.running)

    def restored_needs(self, change: SiteChange) -> list[str]:
        """Return the needs that a change makes healthy. There are none if it impairs a need."""
        restored = self._check.restored_needs(apply_change(change, self._site))
        return [name for name in self.unmet if name in restored]

    def choose_corrections(self) -> list[HostCorrection]:
        """Return the corrections to host files that restore a need, alone or else all together."""
        candidates = host_corrections(self._check.state)
        chosen: list[HostCorrection] = []
        restored: set[str] = set()
        for correction in candidates:
            names = self.restored_needs(_host_change([correction], self._site))
            if restored.intersection(names):
                # Each of two nodes differs from the other, and the files do not show which is right.
                return []
            restored.update(names)
            chosen += [correction] if names else []
        chosen = chosen or candidates
        return chosen if chosen and self.restored_needs(_host_change(chosen, self._site)) else []

    def with_repair(
        self, simulation: Simulation, repair: Repair, reading: Reading, titles: Sequence[str] = ()
    ) -> Simulation:
        """Return a result with a finding for each change in a repair. ``titles`` names faults of hosts."""
        names = self.restored_needs(repair.fix.change)
        failure = describe_needs([self.unmet[name] for name in names])
        text = f"according to the files, {failure}; this no longer applies if you {repair.fix.text}"
        known = [cause.key for cause in reading.faults]
        findings = []
        for index, (keys, sites) in enumerate(repair.causes):
            cause = attributed_cause(keys, known, None)
            finding = ModelFinding(
                cause=cause, text=text, is_confirmed=False, sites=sites, remedy=repair.fix.text
            )
            if titles:
                finding = replace(finding, title=titles[index], command="ip -d address")
            elif simulation.plan is not None:
                finding = replace(finding, title=node_port_title(cause, sites, simulation.plan))
            findings.append(finding)
        if repair is not simulation.repair:
            # The model's forecast lacks this fault or blames another device, so its remarks do not apply.
            guesses = self._check.versions.assumptions
            kept = tuple(guess for guess in guesses if guess.code is not AssumptionCode.FENCING_POLICY)
            simulation = replace(simulation, reproduction=_reproduction(failure), assumptions=kept)
        others = (need for name, need in self.unmet.items() if name not in names)
        remaining = tuple(describe_needs([need]) for need in others if need.health is Health.BROKEN)
        repair = replace(repair, fix=replace(repair.fix, is_verified=False, remaining=remaining))
        return replace(simulation, repair=repair, findings=tuple(findings), doubts=())


def _host_change(corrections: Sequence[HostCorrection], site: Site) -> SiteChange:
    """Return the file patches for some corrections, without the commands that specify them."""
    applied = apply_change(SiteChange(edits=tuple(each.edit for each in corrections)), site)
    return replace(applied, edits=tuple(edit for edit in applied.edits if isinstance(edit, FilePatch)))


def _host_repair(corrections: Sequence[HostCorrection], site: Site) -> Repair:
    change = _host_change(corrections, site)
    text = ", and ".join(each.remedy for each in corrections)
    return Repair(
        fix=CaseFix(text=text, is_verified=False, steps=tuple(patch_steps(change)), change=change),
        variant=None,
        causes=tuple((each.keys, (each.site,)) for each in corrections),
    )


def _without_repair(simulation: Simulation, failure: str, reading: Reading) -> Simulation:
    """Report a broken need that no change restores. It is a cause only if the model fails as well."""
    text = f"according to the files, {failure}"
    if simulation.forecast is None or simulation.forecast.failure is None:
        doubt = AssumptionCode.PREDICTED_FAILURE.assumption(file=MODEL, reason=text)
        return replace(simulation, reproduction=_reproduction(failure), doubts=(doubt, *simulation.doubts))
    if simulation.findings or reading.faults:
        return simulation
    finding = ModelFinding(cause=UNCLASSIFIED, text=text, is_confirmed=False)
    return replace(simulation, findings=(finding,), doubts=())


def _reproduction(failure: str) -> Reproduction:
    return Reproduction(status=ReproductionStatus.NOT_ATTEMPTED, text=_TEXT, predicted=failure)
