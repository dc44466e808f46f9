"""Decide whether a case needs a replica, and turn the replica's findings into causes and a fix."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from _mcast.assumptions import Assumption
from _mcast.errors import HarnessError, HostError
from _mcast.terminal import replace_unprintable
from _mcast.testing.trial import OnProgress
from _mcast_site.diagnosis.assessment import assess
from _mcast_site.diagnosis.cause_types import Cause
from _mcast_site.diagnosis.diagnose import verdict
from _mcast_site.diagnosis.topics.hosts.configured_state import missing_adapters
from _mcast_site.diagnosis.topics.multicast.delivery_findings import find_cluster_loss_before_expiry
from _mcast_site.facts.names import join_names
from _mcast_site.health.symptom import Symptom
from _mcast_site.ingest.bundles.names import has_archive_suffix
from _mcast_site.ingest.load import Site
from _mcast_site.model.changes import FaultConditions, ManualEdit, SiteChange
from _mcast_site.model.flows import Flow
from _mcast_site.replica.application import Application, corosync_application
from _mcast_site.replica.investigation import Investigation, Question, investigate
from _mcast_site.replica.kernel_state.model import HostState, Suspect
from _mcast_site.replica.matching import affected_hosts
from _mcast_site.replica.other_applications import flow_application, vrrp_application
from _mcast_site.replica.site_replica import NoReplicaError
from ..lab_errors import describe_error
from ..presentation.content import CaseFix, ReplicaCause, ReplicaReport, ReplicaStatus
from ..reading import Reading
from ..recorded_nodes import absent_among
from .causes import CAUSE_KEY, found_causes, is_repaired, superseded
from .description import absent_nodes, compare, describe_parts, describe_replica, describe_untested
from .fix import replica_fix
from .hypotheses import (
    HYPOTHESIS_KEY,
    hypothesis_cause,
    is_refuted,
    list_matches,
    repeats_cause,
    suspected_kinds,
)

_VRRP_OUTAGES = frozenset({"vrrp-two-masters", "vrrp-no-master", "vrrp-flapping", "vrrp-router-down"})
_LOOK_ELSEWHERE = (
    "Look next at the switches and the cabling, at the load and the processes of the hosts, and at the state "
    "that the assumptions list as not restored."
)
_CHECK_SWITCHES = "Check the switches and the cabling first, because a replica of the hosts is healthy."
_CHECK_ABSENT = "Run `mcast collect` on {} too, because the fault can be there or in the network."
_PREDICTION = "The result is a prediction of the rules and the model."
_MISSING_ADAPTERS = (
    "No adapter has the name that the files use for {}, and the experiments would have to guess the cabling. "
    "Rehearse the corrected files instead."
)
_OUT_OF_TIME = "The time limit ended the experiments, so their findings are incomplete; raise --lab-within."


@dataclass(frozen=True, slots=True, kw_only=True)
class Replication:
    """The section of the report about the replica, and the findings if a replica was built."""

    report: ReplicaReport
    investigation: Investigation | None = None
    action: str = ""
    """The action for the summary, if the replica redirects the user."""

    @property
    def assumptions(self) -> tuple[Assumption, ...]:
        """The differences between the replica and the real network."""
        return () if self.investigation is None else self.investigation.assumptions

    @property
    def is_interrupted(self) -> bool:
        """Whether the user ended the experiments with Ctrl-C."""
        return self.report.status is ReplicaStatus.INTERRUPTED

    @property
    def is_conclusive(self) -> bool:
        """Whether the replica showed the observed fault, and its causes explain all of it."""
        return (
            self.report.status.is_match
            and self.investigation is not None
            and self.investigation.findings.heals
        )

    def with_causes(self, reading: Reading) -> Reading:
        """Add the causes that were found by experiment.

        They rank first if the replica shows the observed fault. If they explain it completely, the inferred
        causes on the hosts are no longer probable.
        """
        investigation = self.investigation
        if investigation is None:
            return reading
        if investigation.injections.matches:
            return _with_hypothesis(reading, investigation)
        if not investigation.findings.causes:
            return reading
        is_reproduced = self.report.status.is_match
        faults = list(reading.assessment.faults)
        if investigation.is_ambiguous:
            if find_cluster_loss_before_expiry(reading.facts):
                # Neither the input nor the time of the loss shows that the assumed snooping exists.
                faults = [cause for cause in faults if not cause.kind.multicast_only]
            # The replica fails only with assumed snooping, so the evidence must point to multicast too.
            points_to_multicast = any(cause.kind.multicast_only for cause in faults)
            is_reproduced = is_reproduced and points_to_multicast
        inferred = self._demote_covered_causes(reading.causes, investigation, is_reproduced=is_reproduced)
        leading = [] if is_reproduced else faults
        by_experiment = found_causes(investigation, is_reproduced=is_reproduced)
        remaining = [cause for cause in inferred if cause not in leading]
        return _with_ranking(reading, (*leading, *by_experiment, *remaining))

    def _demote_covered_causes(
        self, causes: Sequence[Cause], investigation: Investigation, *, is_reproduced: bool
    ) -> list[Cause]:
        """Demote the inferred causes that the experiments cover. The probable causes come first."""
        revised = []
        for cause in causes:
            is_healed_by_resets = is_reproduced and is_repaired(cause, investigation)
            if self.is_conclusive or is_healed_by_resets:
                revised.append(superseded(cause, investigation))
            else:
                revised.append(cause)
        return sorted(revised, key=lambda cause: cause.certainty != "probable")

    def conditions(self, reading: Reading) -> FaultConditions | None:
        """Return the conditions of the experiments, or None unless these reproduce the first cause."""
        if self.investigation is None or not self.report.status.is_match:
            return None
        return self.investigation.conditions if reading.ranks_first([CAUSE_KEY]) else None

    def fix(self, reading: Reading) -> CaseFix | None:
        """Return the replica's fix, or None if the replica did not find the first cause."""
        if not reading.faults:
            return None
        first_cause = reading.faults[0]
        if first_cause.key == HYPOTHESIS_KEY:
            remedy = first_cause.kind.remedy
            change = SiteChange(edits=(ManualEdit(device="", text=remedy),))
            return CaseFix(text=remedy, is_verified=False, tested_in="replica", change=change)
        if self.investigation is None or first_cause.key != CAUSE_KEY:
            return None
        others = [cause for cause in reading.assessment.faults if cause.key != CAUSE_KEY]
        members = reading.material.inputs.members
        return replica_fix(self.investigation, others, members, is_conclusive=self.is_conclusive)


def _with_hypothesis(reading: Reading, investigation: Investigation) -> Reading:
    """Rank the best hypothesis below the probable causes that the replica has not refuted."""
    if reading.faults and repeats_cause(investigation, reading.faults[0]):
        return reading
    causes = []
    for cause in reading.causes:
        if is_refuted(cause, investigation):
            causes.append(replace(cause, doubtful=True))
        else:
            causes.append(cause)
    # A refuted cause has been replaced, so it is no longer among the causes.
    leading = [cause for cause in reading.probable_causes if cause in causes]
    remaining = [cause for cause in causes if cause not in leading]
    return _with_ranking(reading, (*leading, hypothesis_cause(investigation), *remaining))


def _with_ranking(reading: Reading, causes: tuple[Cause, ...]) -> Reading:
    sentence = verdict(reading.facts, causes, recognised=True)
    return replace(reading, causes=causes, assessment=assess(reading.facts, causes), verdict=sentence)


def replicate(
    site: Site,
    reading: Reading,
    observed: Symptom,
    on_progress: OnProgress,
    *,
    within_s: float | None,
    before_lab: Callable[[], None],
    injects_faults: bool = True,
) -> Replication | None:
    """Build a replica and run the experiments. Any failure is described in the result.

    Return None unless the input has the state of whole hosts, and shows a fault that they could reproduce.
    """
    has_state = any(snapshot.format != "pvereport" for snapshot in reading.material.inputs.snapshots)
    has_fault = _needs_cluster(reading, observed) or _has_vrrp_fault(reading) or _reported_flows(reading)
    if not has_state or not has_fault:
        return None
    if reason := _why_not_attempted(reading, within_s):
        return _not_attempted(reason)
    for gap in reading.material.inputs.unread:
        if has_archive_suffix(gap.name):
            return _failed(replace_unprintable(f"{gap.name}: {gap.reason}, or leave it out"))
    question = Question(
        find_application=partial(_find_application, site, reading, observed),
        observed=observed,
        suspected=suspected_kinds(reading.faults),
        hinted=_hinted_hosts(reading),
        within_s=within_s,
        injects_faults=injects_faults,
    )
    before_lab()
    try:
        investigation = investigate(site, question, on_progress)
    except (HostError, NoReplicaError) as error:
        return _not_attempted(f"No replica was built: {describe_error(error)}. {_PREDICTION}")
    except HarnessError as error:
        return _failed(describe_error(error))
    return _with_next_step(reading, investigation, _report(investigation))


def _why_not_attempted(reading: Reading, within_s: float | None) -> str:
    """Return the reason why no experiment may run, or an empty string."""
    if missing := missing_adapters(reading.facts):
        names = join_names(sorted({f"{each.adapter} of {each.host.label}" for each in missing}))
        return _MISSING_ADAPTERS.format(names)
    return "Labs are turned off; allow them to find the cause by experiment." if within_s == 0 else ""


def _hinted_hosts(reading: Reading) -> list[str]:
    """Return the hosts at which the rules locate a fault. A site between two hosts points to neither."""
    hosts = []
    for cause in reading.assessment.faults:
        hosts += [site.host for site in cause.sites if not site.peer]
    return hosts


def _with_next_step(reading: Reading, investigation: Investigation, report: ReplicaReport) -> Replication:
    """Direct the user elsewhere if the replica is healthy and no cause is known."""
    if report.status is not ReplicaStatus.HEALTHY or reading.probable_causes:
        return Replication(report=report, investigation=investigation)
    if absent := absent_nodes(investigation):
        action = advice = _CHECK_ABSENT.format(absent)
    else:
        action, advice = _CHECK_SWITCHES, _LOOK_ELSEWHERE
    report = replace(report, text=f"{report.text} {advice}")
    if omissions := investigation.omissions:
        action = f"Check {omissions[0].location} first, because the healthy replica lacks this state."
    # Any more specific finding has a better next check than this general advice.
    is_vague = not reading.faults or reading.faults[0].key in {"link-down", "one-way-loss"}
    return Replication(report=report, investigation=investigation, action=action if is_vague else "")


def _not_attempted(text: str) -> Replication:
    return Replication(report=ReplicaReport(status=ReplicaStatus.NOT_ATTEMPTED, text=text))


def _failed(reason: str) -> Replication:
    text = f"The hosts could not be restored, so this diagnosis has no replica: {reason}. {_PREDICTION}"
    return Replication(report=ReplicaReport(status=ReplicaStatus.FAILED, text=text))


def _needs_cluster(reading: Reading, observed: Symptom) -> bool:
    """Return whether corosync has a fault, or a host probably drops its multicast.

    An idle ring stays whole without multicast, so the second kind of fault need not have a symptom.
    """
    if reading.facts.traffic.transport == "udp":
        for cause in reading.assessment.faults:
            is_on_host = any(site.host for site in cause.sites)
            if cause.kind.multicast_only and is_on_host:
                return True
    return _has_cluster_fault(reading, observed)


def _has_cluster_fault(reading: Reading, observed: Symptom) -> bool:
    if observed.is_stalled or observed.lacks_device or observed.stopped:
        return True
    if observed.has_cluster_fault and not observed.is_past:
        return True
    return any(incident.ongoing for incident in reading.facts.timeline.current)


def _has_vrrp_fault(reading: Reading) -> bool:
    return any(cause.key in _VRRP_OUTAGES for cause in reading.faults)


def _reported_flows(reading: Reading) -> list[Flow]:
    """Return the flows that the user has named. Archives do not show whether any other flow should work."""
    return [flow for flow in reading.facts.traffic.flows if flow.is_specified]


def _find_application(
    site: Site, reading: Reading, observed: Symptom, hosts: Sequence[HostState]
) -> Application | None:
    """Choose the traffic to reproduce: the user's flows, or else a faulty cluster, or else VRRP."""
    if flows := _reported_flows(reading):
        return flow_application(hosts, flows)
    cluster = None
    if _needs_cluster(reading, observed):
        cluster = corosync_application(hosts, affected_hosts(observed))
    if cluster is None and _has_vrrp_fault(reading):
        return vrrp_application(hosts, reading.facts.traffic.vrrp)
    if cluster is not None and cluster.stand_ins:
        absent = absent_among(site, list(cluster.addresses))
        return replace(
            cluster, daemon_hosts=tuple(name for name in cluster.daemon_hosts if name not in absent)
        )
    return cluster


def _report(investigation: Investigation) -> ReplicaReport:
    """Return the section of the report for a replica that was built."""
    findings = investigation.findings
    status, text = _status_and_text(investigation)
    # Experiments that ended before they showed a fault do not prove that the replica is healthy.
    has_ended_early = status in {ReplicaStatus.INTERRUPTED, ReplicaStatus.OUT_OF_TIME}
    state = ""
    if findings.is_faulty or not has_ended_early:
        state = replace_unprintable(describe_replica(investigation))
    return ReplicaReport(
        status=status,
        text=text,
        state=state,
        backend=investigation.backend,
        causes=tuple(_reported_cause(suspect) for suspect in findings.causes),
        hypotheses=tuple(list_matches(investigation)),
    )


def _status_and_text(investigation: Investigation) -> tuple[ReplicaStatus, str]:
    """Return the status of an investigation, which may have ended early, and the text that explains it."""
    if investigation.is_interrupted:
        text = "The experiments were interrupted. Their findings are incomplete and unconfirmed."
        return ReplicaStatus.INTERRUPTED, text
    parts = describe_parts(investigation)
    has_reproduction = investigation.findings.daemon_fails or investigation.injections.matches
    if investigation.is_out_of_time and not has_reproduction:
        return ReplicaStatus.OUT_OF_TIME, f"{parts} {_OUT_OF_TIME}"
    status, result = compare(investigation)
    untested = replace_unprintable(describe_untested(investigation))
    text = f"{parts} {result} {untested}".rstrip()
    if investigation.is_out_of_time:
        text += f" {_OUT_OF_TIME}"
    return status, text


def _reported_cause(suspect: Suspect) -> ReplicaCause:
    return ReplicaCause(
        host=suspect.host,
        state_class=suspect.state_class.value,
        text=replace_unprintable(suspect.text),
        quote=replace_unprintable(suspect.quote),
        file=suspect.file,
        line=suspect.line,
    )
