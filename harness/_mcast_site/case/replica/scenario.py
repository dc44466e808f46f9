"""Write a replica as a self-contained scenario with one variant for the fault and one for the fix."""

import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.analysis.observations.model import Record
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.linux_commands import command
from _mcast.engine.netns.workloads.paths import Path as TrafficPath
from _mcast.net.protocols.firewall.packet import UDP
from _mcast.testing.scenario_check import ScenarioCheck
from _mcast.testing.scenario_data import BlockList, OneLine, Section, variant_changes
from _mcast.testing.trial import duration
from _mcast_site.model.changes import AddressRemoval, HostCommands, SwitchCommands
from _mcast_site.model.names import match_device_name
from _mcast_site.replica.cluster_runs import FaultRun, FixRun
from _mcast_site.replica.cluster_scenario import CLUSTER, FAULT, FIX
from _mcast_site.replica.daemons import Corosync
from _mcast_site.replica.hypotheses import HypothesisKind
from _mcast_site.replica.injection import Injections
from _mcast_site.replica.investigation import Investigation
from _mcast_site.replica.kernel_state.model import DeviceChange, HostChange
from _mcast_site.replica.linux_states import LinuxStates
from _mcast_site.replica.plans import SOURCE, plan_of
from _mcast_site.replica.site_replica import SiteReplica
from ..presentation.content import CaseReport
from ..proposals import ChosenFix, Proposal
from ..regression import NoScenarioError, fixed_causes, format_scenario, without_empty
from .description import describe_replica, describe_run

_MARGIN_S = 5
_MIN_PAUSE = "6s"
"""The shortest pause that a run can measure at the replica's message rate."""


class ReplicaScenario:
    """The scenario of a replica, whose variants have passed in a lab. The constructor raises HarnessError.

    The removal of an injected fault is the variant ``fix`` only if the chosen fix edits no file.
    """

    def __init__(
        self,
        investigation: Investigation,
        report: CaseReport,
        fix: ChosenFix,
        fencing: Mapping[str, object] | None,
    ) -> None:
        self._investigation, self._report, self._fix, self._fencing = investigation, report, fix, fencing
        injections = investigation.injections
        self._is_injected = bool(injections.matches and injections.removal and injections.removal.recovers)
        self._added = [] if self._is_injected else _added_changes(investigation, report, fix)
        self.changes = (*investigation.findings.changes, *self._added)
        """The changes that the fix makes."""
        self.check = ScenarioCheck(investigation.backend)
        """The check of the whole site, with the runs that have been made."""
        self.whole = self.sections(investigation.replica)
        runs = self._cluster_runs()
        if runs is not None:
            self._add_run(FAULT, runs[0].records)
        if runs is None or self._added:  # The experiments have run neither a stream nor the added changes.
            self.check.verify(format_scenario(self.whole))
        elif FIX in self.whole["variants"]:
            self._add_run(FIX, runs[1].records)

    def _add_run(self, variant: str, records: Sequence[Record]) -> None:
        self.check.add_run(variant, plan_of(self.whole, variant).duration_s, records)

    def _cluster_runs(self) -> tuple[FaultRun, FixRun] | None:
        """Return the runs of the cluster without and with the fix, or None for another application."""
        daemon, injections = self._investigation.daemon, self._investigation.injections
        if self._is_injected:
            assert injections.removal is not None
            return injections.matches[0][1], injections.removal
        if isinstance(daemon, Corosync) and daemon.fault is not None and daemon.fix is not None:
            return daemon.fault, replace(daemon.fix, changes=(*daemon.fix.changes, *self._added))
        return None

    def sections(self, replica: SiteReplica) -> Section:
        """Return the scenario for the investigated replica, or for a reduction of it."""
        sections = self._experiment(replica)
        if self._fencing and CLUSTER in sections["traffic"]:
            sections["traffic"][CLUSTER]["fencing"] = dict(self._fencing)
        assumptions = (*omitted_rules(self._fix), *self._investigation.assumptions)
        sections["assumptions"] = [without_empty(entry.as_data()) for entry in assumptions]
        return sections

    def _experiment(self, replica: SiteReplica) -> Section:
        fix, injections = self._fix, self._investigation.injections
        if self._is_injected:
            sections = _injected_fault(injections, replica)
            if not fix.change.obstacles and not _removes_injection(fix, injections):
                del sections["variants"][FIX]
            return sections
        about_fix = f"{fix.report.text}."
        if runs := self._cluster_runs():
            sections = _cluster(*runs, about_fix, replica)
        else:
            sections = _stream(self._investigation, about_fix, self.changes, replica)
        causes = self._report.causes
        superseded = [cause.title for cause in causes if cause.certainty != "probable"]
        sections["scenario"] = f"Regression test: {fixed_causes(fix, superseded) or causes[0].title}"
        sections["source"] = "mcast diagnose; the fault was found in a replica"
        return sections


def omitted_rules(fix: ChosenFix) -> Iterator[Assumption]:
    """Yield an assumption for each part of a fix that adds rules to a file, without a command for a lab."""
    for part in fix.parts:
        edits = [edit for edit in part.fix.change.edits if isinstance(edit, HostCommands)]
        if any(edit.lasting and not edit.commands for edit in edits):
            reason = f"the scenario omits this part of the fix, which mcast rehearse tests: {part.fix.text}"
            yield AssumptionCode.NOT_SIMULATED.assumption(file=SOURCE, reason=reason)


def _removes_injection(fix: ChosenFix, injections: Injections) -> bool:
    """Return whether a fix only removes the duplicate address that the best hypothesis injects."""
    hypothesis, _ = injections.matches[0]
    if hypothesis.kind is not HypothesisKind.FOREIGN_DEVICE:
        return False
    return all(
        isinstance(edit, AddressRemoval) and edit.device in hypothesis.hosts for edit in fix.change.edits
    )


def _injected_fault(injections: Injections, replica: SiteReplica) -> Section:
    """Return the scenario that injects the most likely hypothesis, and then removes it."""
    assert injections.removal is not None
    hypothesis, run = injections.matches[0]
    sections = _cluster(run, injections.removal, "The injected fault is removed.", replica)
    sections["scenario"] = f"Hypothesis: {hypothesis.text}"
    sections["source"] = "mcast diagnose; the fault was injected, and matches the evidence"
    return sections


def _added_changes(investigation: Investigation, report: CaseReport, fix: ChosenFix) -> list[HostChange]:
    """Return the changes that a fix adds to the replica's verified repairs. Raises NoScenarioError."""
    is_reproduced = report.replica is not None and report.replica.status.is_match
    is_verified = is_reproduced and investigation.findings.is_verified
    others = [part for part in fix.parts if part.fix.tested_in != "replica"]
    if len(others) == len(fix.parts) or not is_verified:
        raise NoScenarioError("no fix for the diagnosed cause was verified in the replica")
    added: list[HostChange] = []
    for part in others:
        added += _as_host_changes(part, investigation)
    return added


def _as_host_changes(part: Proposal, investigation: Investigation) -> list[HostChange]:
    """Return a part of the fix that the replica did not find as changes to it. Raises NoScenarioError."""
    edits = part.commands or part.fix.change.edits
    is_on_switches = all(isinstance(edit, SwitchCommands) for edit in edits)
    if edits and is_on_switches and part.moves and investigation.replica.network.imported is not None:
        return [(edits[0].device, DeviceChange(on_switch=move)) for move in part.moves]
    changes = []
    for edit in edits:
        host = match_device_name(edit.device, investigation.replica.hosts)
        if not host or not isinstance(edit, HostCommands):
            raise NoScenarioError(f"the replica cannot apply this part of the fix: {part.fix.text}")
        commands = tuple(command(*shlex.split(line)) for line in edit.commands)
        changes.append((host, DeviceChange(commands=commands)))
    return changes


def _cluster(fault: FaultRun, fix: FixRun, about_fix: str, replica: SiteReplica) -> Section:
    """Return the scenario of two runs, with the expectations that their records meet."""
    scenario = fault.scenario.for_replica(replica)
    is_restarted = scenario.onset.injection is None
    sections = scenario.sections(fix.changes, restarts=is_restarted)
    symptoms = passing_expectations(sections, FAULT, list(_symptoms(fault)), fault.records)
    if not symptoms:
        symptoms = passing_expectations(sections, FAULT, list(_disturbances(fault)), fault.records)[:1]
    if not symptoms:
        raise NoScenarioError(f"no expectation can express the symptom: {describe_run(fault)}")

    # Only the last check must pass, because a cluster may need the restarts to recover.
    checks = [scenario.healthy_at(scenario.recovered_s)]
    if is_restarted:
        checks.append(scenario.healthy_at(scenario.restarted_s))
    healthy = passing_expectations(sections, FIX, checks, fix.records)
    if checks[-1] not in healthy:
        raise NoScenarioError("the expectations of a healthy cluster do not pass after the fix")

    before = []
    if scenario.onset.starts_healthy:
        before = passing_expectations(sections, FAULT, [scenario.whole_before_fault()], fault.records)
    variants = sections["variants"]
    about_fault = f"{describe_run(fault)}."
    expected = BlockList(before + symptoms)
    variants[FAULT] = {"role": FAULT, "about": about_fault, **variants[FAULT], "expect": expected}
    variants[FIX] = {"fixes": FAULT, "about": about_fix, **variants[FIX], "expect": BlockList(healthy)}
    return sections


def _symptoms(run: FaultRun) -> Iterator[Section]:
    """Yield the expectations that could describe the fault."""
    scenario, symptom = run.scenario, run.health.symptom
    at_end: Section = {"cluster": CLUSTER, "at": duration(scenario.observed_s)}
    if symptom.has_cluster_fault or symptom.stopped:
        # Exact memberships can be expected only if none has changed since the fault took effect.
        has_constant_views = all(len(views) == 1 for views in run.health.views.values())
        is_steady = has_constant_views and not symptom.stopped
        rings: Section = {}
        for node, view in symptom.views.items():
            rings[node] = sorted(view.members or ())
        has_partial_ring = any(len(members) < symptom.size for members in rings.values())
        if is_steady and has_partial_ring:
            yield OneLine(at_end, ring=rings)
        elif _is_always_split(run):
            yield at_end | {"ring": "split"}
        if any(symptom.links.values()):
            yield at_end | {"links": "down"}
    if symptom.lacks_device:
        yield at_end | {"device_vote": "missing"}


def _is_always_split(run: FaultRun) -> bool:
    """Return whether any node lacked a member throughout the fault, and not only at its end."""
    size = run.health.symptom.size
    return any(all(view.count != size for view in views) for views in run.health.views.values())


def _disturbances(run: FaultRun) -> Iterator[Section]:
    """Yield the expectations for a ring that stalls or keeps re-forming, the most reproducible first."""
    at_end = {"cluster": CLUSTER, "at": duration(run.scenario.observed_s)}
    period = at_end | {"since": duration(run.scenario.effect_s)}
    yield OneLine(period, longest_pause={"at_least": _MIN_PAUSE})
    yield OneLine(period, new_rings={"at_least": 1})
    if run.health.symptom.stopped:
        yield OneLine(at_end, ring="split")


def passing_expectations(
    sections: Section, variant: str, candidates: Sequence[Section], records: Sequence[Record]
) -> list[Section]:
    """Return the expectations that the records of a variant meet."""
    if not candidates:
        return []
    variants = sections["variants"]
    with_candidates = variants[variant] | {"expect": list(candidates)}
    plan = plan_of(sections | {"variants": variants | {variant: with_candidates}}, variant)
    failed_places = set()
    for verdict in judge(plan, records):
        if verdict.status is not Status.PASSED:
            failed_places.add(verdict.expectation.where)
    # A candidate can result in several expectations of the plan, which then share its place in the file.
    places = dict.fromkeys(expectation.where for expectation in plan.expectations)
    passing = []
    for candidate, place in zip(candidates, places, strict=True):
        if place not in failed_places:
            passing.append(candidate)
    return passing


def _stream(
    investigation: Investigation, about_fix: str, changes: Sequence[HostChange], replica: SiteReplica
) -> Section:
    """Return a scenario that sends a stream along a lost multicast path."""
    path = _path_to_check(investigation)
    from_s = investigation.replica.expiry_s + _MARGIN_S
    delivery = {"deliver": "flow", "from": duration(from_s)}
    states = LinuxStates(replica)
    network = states.network()
    fault = {
        "role": FAULT,
        "about": f"{describe_replica(investigation)}.",
        "expect": [delivery | {"result": "none"}],
    }
    fix = {
        "fixes": FAULT,
        "about": about_fix,
        "network": variant_changes(network, states.network(changes, "fixed")),
        "expect": [delivery | {"result": "all"}],
    }
    return {
        "scenario": "A replica",
        "source": "mcast diagnose",
        "speed": 1,
        "duration": duration(from_s + _MARGIN_S),
        "network": network,
        "traffic": {"flow": _stream_traffic(investigation, path)},
        "variants": {FAULT: fault, FIX: fix},
        "linux_states": states.blocks,
    }


def _path_to_check(investigation: Investigation) -> TrafficPath:
    """Return a lost multicast path. Raises NoScenarioError if a scenario cannot show the loss."""
    findings = investigation.findings
    lost = [path for path in findings.lost if path.destination.is_multicast]
    if not lost:
        name = investigation.replica.application.name
        raise NoScenarioError(f"a scenario can check only the multicast of {name}, and none is lost")
    if first := investigation.trials.first_sender:
        raise NoScenarioError(f"a scenario cannot express that {first} must send first")
    # Prefer a path that caused the fault to one whose loss the daemon tolerated, as a VRRP master does.
    faulty_hosts = {cause.host for cause in findings.causes}
    for path in lost:
        if path.receiver in faulty_hosts:
            return path
    return lost[0]


def _stream_traffic(investigation: Investigation, path: TrafficPath) -> Section:
    """Return the traffic entry that sends along a path, as UDP or else as VRRP."""
    network = investigation.replica.network
    protocol: Section = {"port": path.port} if path.protocol == UDP else {"pattern": "keepalived"}
    return {
        **protocol,
        "group": str(path.destination),
        "ttl": path.ttl,
        "rate": "10/s",
        "senders": [f"{path.sender}.{network.endpoint(path.sender, path.link)}"],
        "receivers": [f"{path.receiver}.{network.endpoint(path.receiver, path.link)}"],
    }
