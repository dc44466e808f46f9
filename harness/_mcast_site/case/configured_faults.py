"""Propose changes for the needs that the files do not meet, and report the faults that these changes imply.

If the input shows no running state, the needs of the cluster take the place of an observed symptom.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice

from _mcast.assumptions import AssumptionCode
from _mcast.errors import HarnessError
from _mcast.text import join_names
from ..changes.needs.assessment import NeedResult
from ..changes.needs.delivery import Health
from ..changes.needs.evidence import current_card_names
from ..changes.planned.apply import apply_change
from ..changes.planned.files import NoPatchError, PlannedFiles
from ..changes.planned.path_patches import mesh_routes
from ..diagnosis.cause_types import FaultSite
from ..diagnosis.topics.simulation import UNCLASSIFIED, ModelFinding
from ..emit.comparison import ALLOWED
from ..ingest.load import Site
from ..model.changes import FilePatch, SettingKey, SiteChange, SwitchCommands
from .attribution import Keys, attributed_cause, node_port_title
from .change import propose
from .host_corrections import HostCorrection, host_corrections, rename_cards
from .presentation.content import Reproduction, ReproductionStatus
from .proposals import Proposal
from .ranking import Ranking, Selection
from .reading import Reading
from .repair import Repair, untested_repairs
from .simulation import MODEL, Simulation
from .site_needs import SiteNeeds, describe_needs

_MAX_SWITCH_CHANGES = 8
_TEXT = "The input shows no running state to reproduce, but the configuration files imply a fault."


def with_configured_faults(simulation: Simulation, site: Site, reading: Reading) -> Simulation:
    """Add the faults that the cluster's needs show to the result of the model."""
    try:
        site.check()
        needs = SiteNeeds(site)
    except HarnessError:  # There is no cluster, or the model has already reported the error.
        return simulation
    if not needs.unmet:
        return simulation
    ranking = Ranking(site, needs)
    # Correcting the odd node takes precedence over adapting the switches to it.
    selection = ranking.extend(Selection(), host_proposals(needs, reading))
    if not selection.parts:
        selection = ranking.extend(selection, _joint_correction(needs, reading))
    if selection.effect.needs:
        return _with_repair(simulation, selection, needs, None)
    broken = _broken_needs(needs)
    if not broken or (simulation.repair and simulation.findings):
        return simulation
    for repair in [simulation.repair] if simulation.repair else _switch_repairs(simulation, needs):
        selection = ranking.evaluate([_repair_proposal(repair, simulation, reading)])
        if selection.effect.needs.intersection(needs.unmet):
            return _with_repair(simulation, selection, needs, repair)
    return _without_repair(simulation, describe_needs(broken), reading)


def host_proposals(needs: SiteNeeds, reading: Reading) -> Iterator[Proposal]:
    """Yield each correction of a setting in which a node differs from corosync.conf or from its peers."""
    yield from _renaming_proposals(needs, reading)
    for correction in host_corrections(needs.state):
        yield replace(_host_proposal([correction], needs, reading), origin=correction.site)


def _renaming_proposals(needs: SiteNeeds, reading: Reading) -> Iterator[Proposal]:
    """Yield one change that gives all renamed cards their current names in the files of their nodes."""
    files = PlannedFiles(needs.site)
    clauses = []
    for node in needs.state.files:
        if names := current_card_names(node, needs.site):
            rename_cards(files, node, names)
            replacements = join_names([f"{old} with {new}" for old, new in names.items()])
            clauses.append(f"replace {replacements} in the files of {node}")
    with suppress(NoPatchError):
        if patches := list(files.patches()):
            causes = tuple(cause for cause in reading.faults if cause.key == "adapter-renamed")
            yield replace(propose(", and ".join(clauses), patches), causes=causes)


def trunk_proposals(reading: Reading) -> Iterator[Proposal]:
    """Yield one change for all trunks that lack a VLAN, because both ends of a link may need it."""
    for cause in reading.faults:
        sites = [site for site in cause.sites if site.switch and site.port and site.vlan.isdecimal()]
        if cause.key != "trunk-lacks-vlan" or not sites:
            continue
        edits, ports_by_vlan = [], defaultdict(list)
        for site in sites:
            # The test of a switch's commands derives them from the intended setting.
            intended = ((SettingKey(ALLOWED, int(site.vlan), site.port), True),)
            edits.append(SwitchCommands(device=site.switch, commands=(), undo=(), intended=intended))
            ports_by_vlan[site.vlan].append(f"{site.port} on {site.switch}")
        clauses = (f"allow VLAN {vlan} on {join_names(ports)}" for vlan, ports in ports_by_vlan.items())
        yield replace(propose(", and ".join(clauses), edits), causes=(cause,))


def further_proposals(needs: SiteNeeds, simulation: Simulation, reading: Reading) -> Iterator[Proposal]:
    """Yield the changes to try if no single correction restores a need. Each is created on demand."""
    if not needs.unmet:
        return
    yield from _joint_correction(needs, reading)
    for host, text, patches in mesh_routes(needs.site, needs.state):
        yield propose(text, patches, FaultSite(host=host))
    for repair in _switch_repairs(simulation, needs):
        yield _repair_proposal(repair, simulation, reading)


def _joint_correction(needs: SiteNeeds, reading: Reading) -> Iterator[Proposal]:
    """Yield all corrections together if there are several, because two of them may concern one line."""
    corrections = host_corrections(needs.state)
    if len(corrections) > 1:
        yield _host_proposal(corrections, needs, reading)


def _host_proposal(corrections: Sequence[HostCorrection], needs: SiteNeeds, reading: Reading) -> Proposal:
    """Return the file patches for some corrections, without the commands that specify them."""
    applied = apply_change(SiteChange(edits=tuple(each.edit for each in corrections)), needs.site)
    patches = [] if applied.obstacles else [edit for edit in applied.edits if isinstance(edit, FilePatch)]
    proposal = propose(", and ".join(each.remedy for each in corrections), patches)
    findings = []
    for each in corrections:
        finding = _finding(each.keys, (each.site,), reading)
        findings.append(replace(finding, title=each.problem, command="ip -d address"))
    return replace(proposal, findings=tuple(findings), commands=tuple(each.edit for each in corrections))


def _broken_needs(needs: SiteNeeds) -> list[NeedResult]:
    """Return the needs that are certainly broken. There are none if the VLAN of a node is a guess."""
    state = needs.state
    placed = {card.host for card, cable in state.cables.items() if cable.port}
    if state.switches and not placed.issuperset(state.running):
        return []
    return [need for need in needs.unmet.values() if need.health is Health.BROKEN and not need.is_guess]


def _switch_repairs(simulation: Simulation, needs: SiteNeeds) -> Iterator[Repair]:
    """Yield untested changes to the devices that the broken needs name."""
    reasons = " ".join(need.reason for need in _broken_needs(needs))
    if simulation.forecast is not None and reasons:
        yield from islice(untested_repairs(simulation.forecast, reasons), _MAX_SWITCH_CHANGES)


def _repair_proposal(repair: Repair, simulation: Simulation, reading: Reading) -> Proposal:
    findings = []
    for keys, sites in repair.causes:
        finding = _finding(keys, sites, reading)
        title = node_port_title(finding.cause, sites, simulation.plan) if simulation.plan else ""
        findings.append(replace(finding, title=title))
    return Proposal(fix=replace(repair.fix, is_verified=False), findings=tuple(findings))


def _finding(keys: Keys, sites: tuple[FaultSite, ...], reading: Reading) -> ModelFinding:
    """Return a finding that still lacks its text, which depends on the restored needs."""
    cause = attributed_cause(keys, [cause.key for cause in reading.faults], None)
    return ModelFinding(cause=cause, text="", is_confirmed=False, sites=sites)


def _with_repair(
    simulation: Simulation, selection: Selection, needs: SiteNeeds, repair: Repair | None
) -> Simulation:
    """Return a result with the findings of a selection. ``repair`` is None if it changes only hosts."""
    failure = describe_needs(needs.improved_by(selection.effect))
    remedy = ", and ".join(part.fix.text for part in selection.parts)
    text = f"according to the files, {failure}; this no longer applies if you {remedy}"
    findings: list[ModelFinding] = []
    for part in selection.parts:
        findings += (replace(finding, text=text, remedy=remedy) for finding in part.findings)
    if repair is None or repair is not simulation.repair:
        # The model's forecast lacks this fault or blames another device, so its remarks do not apply.
        guesses = needs.versions.assumptions
        kept = tuple(guess for guess in guesses if guess.code is not AssumptionCode.FENCING_POLICY)
        simulation = replace(simulation, reproduction=_reproduction(failure), assumptions=kept)
    if repair is None:
        causes = tuple(((finding.cause,), finding.sites) for finding in findings)
        repair = Repair(fix=propose(remedy, selection.change.edits).fix, causes=causes)
    repair = replace(repair, fix=replace(repair.fix, is_verified=False))
    return replace(simulation, repair=repair, findings=tuple(findings), doubts=())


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
