"""Write the scenario of a replay, and run it in the model or in a lab."""

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Record
from _mcast.engine.netns.hosts.commands import has_corosync
from _mcast.engine.runner.backends import MODEL
from _mcast.errors import HarnessError
from _mcast.net.protocols.knet.config import PONG_COUNT, ping_timers
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.testing.scenario_data import BlockList, scenario_sections
from _mcast.testing.trial import TimedBatch, duration
from _mcast_site.replica.lab_corosync import with_image
from _mcast_site.replica.plans import plan_of
from _mcast_site.replica.scenario_runs import ScenarioRuns
from _mcast_site.search.audit.impact import describe, measure_impact
from _mcast_site.search.audit.model import FailureImpact
from .network import ReplayNetwork
from .outcome import IncidentOutcome, ReplayClock, measured_outcome, on_clock
from .script import Script, Timetable

_LAB_MESSAGES = "0.5/s"
"""The lowest message rate at which a run can measure pauses. Each message costs 30 token rotations."""


class NoClusterError(HarnessError):
    """Raised when the imported cluster has not formed before the first step of a replay."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplaySetup:
    """A script in a network. With ``has_margin``, each fault lasts as long as it possibly did."""

    network: ReplayNetwork
    script: Script
    clock: ReplayClock
    has_margin: bool = False
    assumed_fencing: str = ""
    """The assumption with which the fencing policy was fitted to the logs."""
    min_start_s: float = 0.0

    @property
    def start_s(self) -> float:
        """The time of the first step. The cluster has formed by then."""
        return max(self.min_start_s, self.network.audited.fails_at_s)

    @property
    def timetable(self) -> Timetable:
        """The steps of the script."""
        return Timetable(self.script, self.network, self.clock, self.start_s, has_margin=self.has_margin)

    @property
    def end_s(self) -> float:
        """The time by which the cluster has recovered."""
        audited = self.network.audited
        delays_s = [port.delay_s for port in self.network.blocking_ports(())]
        tree = audited.network.tree
        waiting_s = max(audited.updelay_s, *delays_s, 0.0 if tree is None else tree.change_over_s)
        # A ring that is forming when the fault ends must time out before the nodes can merge.
        settling_s = 2 * audited.node_loss_s + self.network.cluster.device_sync_timeout_s
        # Any fault other than a pause can damage snooping state, which shows only when the timers expire.
        if audited.uses_multicast and not self.script.is_pause:
            settling_s = audited.observed_s
        return math.ceil(self.timetable.end_s + waiting_s + settling_s)

    def sections(self, *, is_for_lab: bool) -> dict[str, Any]:
        """Return the scenario, without expectations."""
        timetable = self.timetable
        sections: dict[str, Any] = {"scenario": "A replay", "source": "mcast diagnose", "speed": 1}
        sections["duration"] = duration(self.end_s + 1)
        sections |= scenario_sections(self.network.audited.variant)
        if is_for_lab:
            sections["traffic"] |= dict(timetable.flows())
            if has_corosync():
                sections["traffic"][self.network.cluster.name] |= {
                    "tool": "system",
                    "messages": _LAB_MESSAGES,
                }
                nodes = [self.network.audited.plan.host(name).owner for name in self.network.cluster.hosts]
                sections = with_image(sections, self.network.corosync.image, nodes)
        sections["timeline"] = BlockList(timetable.timeline(has_queues=is_for_lab))
        return sections


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplayRun:
    """The result of a setup in the model or in a lab. The ``outcome`` is on the clock of the replay."""

    setup: ReplaySetup
    backend: str
    impact: FailureImpact
    outcome: IncidentOutcome
    records: Sequence[Record] = field(repr=False)

    @property
    def is_harmless(self) -> bool:
        """Whether the nodes that kept running stayed in one ring with quorum, and none may be fenced."""
        impact = self.impact
        harmed = (*impact.separated, *impact.without_quorum, *impact.fenced, *impact.at_risk)
        return impact.recovers and not harmed and not impact.split_brain

    @property
    def risks_token_loss(self) -> bool:
        """Whether the token can time out while kronosnet has no link between two running nodes.

        The links then return at different times while the nodes form a new ring. The installed corosync
        splits in some such runs and not in others, even if a longer outage is harmless. One run shows only
        one phase of the pings, so the pause can be longer by a ping interval.
        """
        cluster = self.setup.network.cluster
        failed_links = self.impact.failed_links
        if not failed_links or len(failed_links) < len(cluster.knet.links):
            return False
        ping_interval_s, _ = ping_timers(cluster.token_s, PONG_COUNT)
        return self.impact.pause_s + ping_interval_s >= cluster.token_s

    @property
    def effect(self) -> str:
        """A description of the harm."""
        if not self.is_harmless:
            return describe(self.impact)
        return "the nodes that keep running stay in one ring with quorum, so no remedy is needed"


def predict_setup(setup: ReplaySetup, batch: TimedBatch) -> ReplayRun:
    """Run a setup in the model. Raises TimeLimitError and HarnessError."""
    plan = plan_of(setup.sections(is_for_lab=False))
    records = batch.predict(plan).records
    return _evaluate(setup, MODEL, History(records, plan), records)


def start_setup(setup: ReplaySetup, lab: ScenarioRuns) -> str:
    """Start a setup in a lab unless it has been started, and return the key of its run."""
    sections = setup.sections(is_for_lab=True)
    return lab.submit(repr(sections), lambda: sections)


def run_setup(setup: ReplaySetup, lab: ScenarioRuns) -> ReplayRun:
    """Run a setup in a lab. Raises OutOfTimeError and HarnessError."""
    return _evaluate(setup, lab.backend, *lab.wait(start_setup(setup, lab)))


def _evaluate(setup: ReplaySetup, backend: str, history: History, records: Sequence[Record]) -> ReplayRun:
    cluster = next(tool for tool in history.plan.tools if isinstance(tool, PlanCorosync))
    from_s = setup.network.audited.fails_at_s
    for node in cluster.hosts:
        if len(history.clusters.members(cluster.number, node, from_s - 1)) < len(cluster.hosts):
            raise NoClusterError(f"{node} does not join the imported cluster, even without the trigger")
    impact = measure_impact(history, records, cluster, from_s)
    outcome = measured_outcome(history, records, cluster, impact, from_s)
    offset_s = setup.timetable.offset_s
    outcome = on_clock(outcome, lambda time_s: time_s - offset_s)
    return ReplayRun(setup=setup, backend=backend, impact=impact, outcome=outcome, records=records)
