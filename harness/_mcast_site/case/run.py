"""Run the stages of ``mcast diagnose``, and provide its result."""

from collections.abc import Callable
from dataclasses import asdict, dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode, HarnessError
from _mcast.reporting.diagram.model import GUESSED_PROFILE
from _mcast.scenario.cluster_config.corosync_rejections import RejectedConfigError
from _mcast.secrets import redact
from _mcast.terminal import replace_unprintable
from _mcast.testing.trial import OnProgress, TimedBatch
from ..diagnosis.cause_types import Cause
from ..diagnosis.fact_index import FactIndex
from ..diagnosis.review.limits import harmless_rate_limits
from ..diagnosis.topics.firewall.firewall_findings import firewalls_accept_cluster
from ..health.observation import observe
from ..health.symptom import Symptom
from ..ingest.bundles import Inputs
from ..ingest.load import Site
from ..ingest.valid_draft import ValidDraft, specified_fencing
from ..model.changes import SiteChange
from .forecast import import_site, without_guessed_snooping
from .incident.selection import past_incident
from .missing_input.evidence_nodes import match_evidence, suspects_network
from .model_coverage import with_omitted_causes
from .presentation.content import CaseFix, CaseReport, FixAction, IncidentReport, ReplicaReport, ReplicaStatus
from .proposals import ChosenFix, Proposal
from .reading import Reading, apply_rules, is_only_configuration, require_health
from .recommendation import causes_to_fix, diagnosed_proposals
from .recorded_nodes import absent_nodes
from .report import build_report
from .reported_cause import blocking_guess, modelled_fault
from .simulation import MODEL, ONLY_FIREWALLS, Simulation, not_attempted, simulate
from .summary import with_blocking_guess
lazy from . import choice
lazy from .configured_faults import with_configured_faults
lazy from .faulty_lines import describe_faulty_lines
lazy from .fix_procedure import with_procedure
lazy from .incident.replay import replay_incident
lazy from .named_needs import doubt_unmet_flows
lazy from .presentation.page import case_page
lazy from .replica.clearance import evaluate_rules
lazy from .replica.replication import replicate
lazy from .scenario_writer import ScenarioWriter

if TYPE_CHECKING:
    from .incident.result import Replay
    from .ranking import Ranking
    from .replica.replication import Replication

_INTERRUPTED = "The lab was interrupted, so this diagnosis is a prediction of the rules and the model."
_NO_FLOWS = "the model does not simulate the flows of other applications"
_UNREACHED_RULES = "the model cannot evaluate some firewall rules, but corosync's traffic does not reach them"


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """The result of ``mcast diagnose``. ``report`` holds the diagnosis as plain data."""

    report: CaseReport
    reading: Reading = field(repr=False)
    simulation: Simulation = field(repr=False)
    replication: Replication | None = field(default=None, repr=False)
    replay: Replay | None = field(default=None, repr=False)
    site: Site = field(default_factory=lambda: Site(inputs=Inputs(), given=()), repr=False)
    fix: ChosenFix | None = field(default=None, repr=False)

    @property
    def exit_code(self) -> ExitCode:
        """The exit code of ``mcast diagnose``."""
        return self.report.exit_code

    @property
    def change(self) -> SiteChange | None:
        """The edits of the fix or of its workaround, for ``write_fix``, or None if there is no fix."""
        return None if self.fix is None else self.fix.workaround or self.fix.change

    def as_data(self) -> dict[str, Any]:
        """Return the result as JSON-compatible data, as ``mcast diagnose --json`` prints it."""
        report, data = self.report, self.reading.as_data()
        for entry, cause in zip(data["causes"], (*report.causes, *report.notes), strict=True):
            entry["quotes"] = [asdict(quote) for evidence in cause.supports for quote in evidence.quotes]
        reproduction = _plain(asdict(report.reproduction)) | {"status": report.reproduction.status.value}
        files = data.pop("files")
        return data | {
            "summary": asdict(report.summary),
            "distinguish": None if report.distinguish is None else asdict(report.distinguish),
            "timeline": [_plain(asdict(event)) for event in report.events],
            "omitted_events": report.omitted_events,
            "coinciding_events": [asdict(event) for event in report.coinciding],
            "reproduction": reproduction,
            "replica": _replica_data(report.replica),
            "incident": None if report.incident is None else _incident_data(report.incident),
            "fix": None if report.fix is None else _fix_data(report.fix),
            "assumptions": [assumption.as_data() for assumption in report.assumptions],
            "files": files,
        }

    def as_html(self) -> str:
        """Return the case as a self-contained HTML page."""
        return case_page(self.report, self.site.hosts if self.report.plan else ())

    def as_scenario(
        self,
        *,
        shrink: bool = True,
        on_progress: OnProgress = lambda _: None,
        on_warning: Callable[[str], None] = lambda _: None,
    ) -> str:
        """Return the text of a scenario with the variants ``fault`` and ``fix``.

        Raises HarnessError unless the model or a replica reproduces the reported cause, both variants pass,
        and the control proves the fix. The scenario of a replica is checked in a lab. The scenario of a past
        incident has a variant ``fix`` only if the fix of the case survives the replay. With ``shrink``,
        further runs remove the settings that the fault and the fix do not need. If that fails, the scenario
        contains the whole site, and ``on_warning`` receives the reason.
        """
        writer = ScenarioWriter(
            report=self.report,
            reading=self.reading,
            simulation=self.simulation,
            replication=self.replication,
            replay=self.replay,
            site=self.site,
            fix=self.fix,
            fencing=specified_fencing(self.site),
            shrinks=shrink,
            on_progress=on_progress,
            on_warning=on_warning,
        )
        return writer.write()


class CaseInterrupt(KeyboardInterrupt):
    """Raised after Ctrl-C during the experiments on a replica. ``case`` has the findings so far."""

    def __init__(self, case: Case) -> None:
        super().__init__()
        self.case = case


def diagnose_site(
    site: Site,
    *,
    within_s: float,
    on_progress: OnProgress,
    lab_within_s: float | None,
    on_preliminary: Callable[[Case], None],
) -> Case:
    """Diagnose a site, spending at most ``within_s`` seconds on predictions.

    Within ``lab_within_s``, a replica finds the faults and evaluates the rules that the model cannot.
    ``on_preliminary`` receives the result of the rules and the model before the first lab starts.
    Raises HarnessError, and CaseInterrupt after Ctrl-C.
    """
    material = site.outputs(on_progress)
    on_progress("applying the diagnosis rules")
    reading = apply_rules(material)
    index = reading.facts
    observed = observe(index)
    on_progress("importing the network")
    # The material omits the files of a corosync that is installed but not in use.
    site = replace(site, inputs=material.inputs)
    simulation = _simulate(reading, observed, site, within_s, on_progress)
    if within_s and is_only_configuration(material):
        on_progress("checking the needs of the cluster")
        simulation = with_configured_faults(simulation, site, reading)
    if site.options.flows:
        simulation = replace(simulation, doubts=(*simulation.doubts, *doubt_unmet_flows(site)))
    if simulation.findings or simulation.doubts:
        reading = apply_rules(material, predicted=simulation.findings, doubts=simulation.doubts)
    reading = require_health(reading)
    simulation = with_omitted_causes(simulation, reading)
    stages = _LabStages(
        site=site,
        reading=reading,
        index=index,
        observed=observed,
        simulation=simulation,
        within_s=within_s,
        on_progress=on_progress,
        on_preliminary=on_preliminary,
    )
    return stages.run(lab_within_s)


@dataclass(slots=True, kw_only=True)
class _LabStages:
    """The stages that follow the rules and the model. ``reading`` is the result of those two."""

    site: Site
    reading: Reading
    index: FactIndex
    observed: Symptom
    simulation: Simulation
    within_s: float
    on_progress: OnProgress
    on_preliminary: Callable[[Case], None]
    _preliminary: Case | None = None
    _ranking: Ranking | None = None
    """The evaluated proposals, which the preliminary and the final result share."""

    def run(self, lab_within_s: float | None) -> Case:
        """Replay a past incident or restore the hosts, if necessary. Raises CaseInterrupt after Ctrl-C."""
        try:
            case = self._experiment(lab_within_s)
        except KeyboardInterrupt:
            if self._preliminary is None:
                raise
            # The lab has no findings yet, so the preliminary result remains.
            replica = ReplicaReport(status=ReplicaStatus.INTERRUPTED, text=_INTERRUPTED)
            report = replace(self._preliminary.report, replica=replica)
            raise CaseInterrupt(replace(self._preliminary, report=report)) from None
        if any(stage is not None and stage.is_interrupted for stage in (case.replay, case.replication)):
            raise CaseInterrupt(case)
        return case

    def _experiment(self, lab_within_s: float | None) -> Case:
        site, reading = self.site, self.reading
        proposals = diagnosed_proposals(reading, self.simulation)
        verified = next((proposal for proposal in proposals if proposal.fix.is_verified), None)
        is_unverified = verified is None
        replication = replay = None
        incident = past_incident(self.index, self.observed)
        if incident is not None and is_unverified:
            replay = replay_incident(
                site,
                reading,
                incident,
                self.on_progress,
                within_s=self.within_s,
                lab_within_s=lab_within_s,
                before_lab=self._announce,
            )
        has_snapshots = bool(reading.material.inputs.snapshots)
        before_lab = partial(self._announce, replay)
        needs_replica = has_snapshots and not (replay is not None and replay.ends_search)
        is_complete = (
            verified is not None
            and not verified.fix.remaining
            and all(cause in verified.causes for cause in causes_to_fix(reading))
        )
        if needs_replica and not is_complete and not self.simulation.explains(reading):
            replication = replicate(
                site,
                reading,
                self.observed,
                self.on_progress,
                within_s=lab_within_s,
                before_lab=before_lab,
                injects_faults=self.simulation.snooped is None,
            )
        if replication is not None:
            reading = replication.with_causes(reading)
        elif lab_within_s != 0 and has_snapshots and reading.exit_code is ExitCode.UNVERIFIED:
            reading, replication = evaluate_rules(site, reading, self.on_progress, lab_within_s, before_lab)
        return self._conclude(reading, replay, replication)

    def _announce(self, replay: Replay | None) -> None:
        """Report the result of the rules and the model, before the first lab starts."""
        if self._preliminary is None:
            self._preliminary = self._conclude(self.reading, replay, None)
            self.on_preliminary(self._preliminary)

    def _choose_fix(
        self, reading: Reading, replication: Replication | None
    ) -> tuple[ChosenFix | None, Reading]:
        """Return the fix as edits of the site's files, and the diagnosis with any fault that it implies."""
        may_search = bool(self.within_s)
        if not reading.faults and not (may_search and is_only_configuration(reading.material)):
            return None, reading
        proposals = diagnosed_proposals(reading, self.simulation)
        if replication is not None and (tested := replication.fix(reading)):
            proposals.insert(0, Proposal(fix=tested, causes=_same_causes(reading)))
        self._ranking = self._ranking or choice.create_ranking(self.site, reading, may_search=may_search)
        # A replica supersedes the causes of the rules, whose remedies may be easier to write than its own.
        earlier = [] if reading is self.reading else diagnosed_proposals(self.reading, self.simulation)
        fix, findings = choice.choose_fix(proposals, self._ranking, reading, self.simulation, earlier)
        if findings and not reading.faults:
            reading = apply_rules(reading.material, predicted=tuple(findings))
        if fix is None:
            return None, reading
        conditions = None if replication is None else replication.conditions(reading)
        if conditions is None:
            conditions = modelled_fault(self.simulation, reading).conditions
        return fix.with_conditions(conditions), reading

    def _conclude(self, reading: Reading, replay: Replay | None, replication: Replication | None) -> Case:
        simulation, index = self.simulation, self.index
        fix, reading = self._choose_fix(reading, replication)
        has_cause = bool(reading.probable_causes)
        if replay is not None:
            fix = replay.choose_fix(fix, is_open=not has_cause and reading.assessment.next_step is None)
        if fix is not None and not fix.change.obstacles and self.within_s:
            fix = replace(fix, report=with_procedure(fix.report, self.site, self.on_progress))
        described = None if fix is None else fix.report
        report = build_report(reading, index.timeline, self.observed, simulation.reproduction, described)
        if fix is not None and self.site.inputs.snapshots:
            lines = describe_faulty_lines(fix, causes_to_fix(reading), self.site)
            cause = f"{report.summary.cause} {lines}".rstrip()
            report = replace(report, summary=replace(report.summary, cause=cause))
        is_open = replay is None and (fix is None or not fix.report.is_verified)
        if is_open and (guess := blocking_guess(simulation, reading, self.site)):
            report = replace(report, summary=with_blocking_guess(report.summary, guess))
        # The diagnosis summarises these lines in one assumption.
        harmless = {(at.source, at.line) for at in index.derived(harmless_rate_limits)}
        of_model = (entry for entry in simulation.assumptions if (entry.file, entry.line) not in harmless)
        assumptions = (*report.assumptions, *of_model)
        if replication is not None:
            summary = replace(report.summary, action=replication.action or report.summary.action)
            report = replace(report, summary=summary, replica=replication.report)
            assumptions = (*replication.assumptions, *assumptions)
        if replay is not None:
            report = replay.complete_report(report, fix, has_cause=has_cause)
            assumptions = (*replay.assumptions, *assumptions)
        return Case(
            report=replace(report, assumptions=tuple(dict.fromkeys(assumptions)), plan=simulation.plan),
            reading=reading,
            simulation=simulation,
            replication=replication,
            replay=replay,
            site=self.site,
            fix=fix,
        )


def _same_causes(reading: Reading) -> tuple[Cause, ...]:
    """Return the first cause, and the other settings that the same experiments have found."""
    return tuple(cause for cause in reading.faults if cause.key == reading.faults[0].key)


def _simulate(
    reading: Reading, observed: Symptom, site: Site, within_s: float, on_progress: OnProgress
) -> Simulation:
    if not within_s:
        return not_attempted("the time limit for the model is zero", observed)
    valid = None
    try:
        site.check()
        valid = import_site(site) if site.devices else None
        return _simulate_import(site, valid, reading, observed, TimedBatch(within_s, on_progress))
    except HarnessError as error:
        problem = replace_unprintable(redact(error.first_message.splitlines()[0].removesuffix(".")))
        reason = f"the model cannot use these configurations ({problem})"
        doubt = AssumptionCode.NOT_SIMULATED.assumption(file=MODEL, reason=problem)
        is_healthy = bool(observed.healthy_now and site.inputs.snapshots and not reading.faults)
        if valid is not None and is_healthy:
            valid = replace(valid, absent_nodes=absent_nodes(site, valid.draft))
            batch = TimedBatch(within_s, on_progress)
            if _works_without_firewalls(valid, reading, observed, batch):
                if firewalls_accept_cluster(reading.facts):
                    return not_attempted(_UNREACHED_RULES, observed)
                doubt = doubt.with_parameters(cause=ONLY_FIREWALLS)
        doubts = (doubt,) if isinstance(error, RejectedConfigError) or not reading.faults else ()
        return replace(not_attempted(reason, observed), doubts=doubts)


def _simulate_import(
    site: Site, valid: ValidDraft | None, reading: Reading, observed: Symptom, batch: TimedBatch
) -> Simulation:
    """Simulate a site. Without a described network, only a match with an assumed one is a result."""
    undescribed = not_attempted("the input contains no switch or node network configuration", observed)
    is_described = valid is not None and _describes_network(valid)
    if not (is_described or suspects_network(reading, observed)):
        return undescribed
    valid, reading, observed = match_evidence(site, valid, reading, observed)
    if valid is None:
        return undescribed
    if not valid.draft.cluster and all(observed.probes.values()):
        reason = "the input has no cluster configuration and no failed multicast probe"
        return not_attempted(_NO_FLOWS if site.flows else reason, observed)
    valid = replace(valid, absent_nodes=absent_nodes(site, valid.draft))
    result = _simulate_known_devices(valid, reading, observed, batch)
    return result if is_described or result.snooped or result.filtered else undescribed


def _works_without_firewalls(
    valid: ValidDraft, reading: Reading, observed: Symptom, batch: TimedBatch
) -> bool:
    """Return whether the model raises no doubt apart from the firewalls, which a replica can evaluate."""
    if not any(node.firewall for node in valid.draft.nodes):
        return False
    nodes = tuple(replace(node, firewall={}) for node in valid.draft.nodes)
    try:
        result = _simulate_known_devices(
            replace(valid, draft=replace(valid.draft, nodes=nodes)), reading, observed, batch
        )
    except HarnessError:
        return False
    return not (result.doubts or result.findings)


def _simulate_known_devices(
    valid: ValidDraft, reading: Reading, observed: Symptom, batch: TimedBatch
) -> Simulation:
    """Simulate a network whose guessed switches forward everything, and label them in the resulting plan."""
    guessed = {switch.name for switch in valid.draft.switches if not switch.is_read}
    result = simulate(without_guessed_snooping(valid), reading, observed, batch)
    if result.plan is None:
        return result
    labelled = tuple(
        replace(switch, profile=GUESSED_PROFILE) if switch.chassis in guessed else switch
        for switch in result.plan.switches
    )
    return replace(result, plan=replace(result.plan, switches=labelled))


def _describes_network(valid: ValidDraft) -> bool:
    draft = valid.draft
    return any(switch.is_read for switch in draft.switches) or any(
        node.is_read or node.firewall for node in draft.nodes
    )


def _fix_data(fix: CaseFix) -> dict[str, Any]:
    steps = [_plain(asdict(step)) for step in fix.steps]
    return {
        "text": fix.text,
        "verified": fix.is_verified,
        "tested_in": fix.tested_in,
        "steps": steps,
        "outline": [_action_data(action) for action in fix.outline],
        "notes": list(fix.notes),
        "remaining": list(fix.remaining),
        "change": fix.change.as_data(),
    }


def _action_data(action: FixAction) -> dict[str, Any]:
    lines = [{"kind": line.kind.value, "text": line.text} for line in action.lines]
    return {"devices": list(action.devices), "in_turn": action.is_in_turn, "lines": lines}


def _incident_data(incident: IncidentReport) -> dict[str, Any]:
    remedies = [
        {
            "kind": remedy.kind,
            "text": remedy.text,
            "survives": remedy.survives,
            "verified": remedy.is_verified,
            "result": remedy.result,
            "settings": dict(remedy.settings),
            "change": remedy.change.as_data(),
        }
        for remedy in incident.remedies
    ]
    data = _plain(asdict(replace(incident, remedies=())))
    return data | {"status": incident.status.value, "remedies": remedies}


def _replica_data(replica: ReplicaReport | None) -> dict[str, Any]:
    replica = replica or ReplicaReport(status=ReplicaStatus.NOT_ATTEMPTED, text="The case needs no replica.")
    causes = [
        {"class" if key == "state_class" else key: value for key, value in asdict(cause).items()}
        for cause in replica.causes
    ]
    hypotheses = [_plain(asdict(hypothesis)) for hypothesis in replica.hypotheses]
    return asdict(replica) | {"status": replica.status.value, "causes": causes, "hypotheses": hypotheses}


def _plain(data: dict[str, Any]) -> dict[str, Any]:
    return {key: list(value) if isinstance(value, tuple) else value for key, value in data.items()}
