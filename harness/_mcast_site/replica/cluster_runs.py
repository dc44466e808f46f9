"""Run the scenarios of a replica's cluster, and compare the runs with the evidence."""

from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path as FilePath

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Record
from _mcast.engine.netns.hosts.commands import has_corosync
from _mcast.engine.netns.workloads.paths import Path
from _mcast.errors import RuleRejectedError
from _mcast.review.clusters import clusters_of
from ..diagnosis.topics.hosts.link_directions import Delivery, LinkDirection
from ..health.comparison import MULTICAST_ASPECTS, describe_differences
from ..health.measurement import RunHealth, measure_health
from ..health.symptom import Symptom
from .budget import Budget
from .cluster_scenario import FAULT, FIX, ClusterScenario, Onset
from .kernel_state.model import HostChange
from .linux_states import can_revert
from .matching import can_explain, compare_run, cut_off_nodes, impossible_rings, losses_on
from .scenario_runs import ScenarioRuns
from .site_replica import SiteReplica


@dataclass(frozen=True, slots=True, kw_only=True)
class FaultRun:
    """A run of the fault variant. ``differences`` names the parts of the evidence that it does not show.

    ``is_compatible`` is true if timing can explain the differences.
    """

    scenario: ClusterScenario
    records: Sequence[Record] = field(repr=False)
    health: RunHealth
    is_healthy: bool
    differences: tuple[str, ...]
    is_compatible: bool

    @property
    def rank(self) -> tuple[bool, bool, int]:
        """A sort key that puts the best reproduction first."""
        return self.is_healthy, not self.is_compatible, len(self.differences)


@dataclass(frozen=True, slots=True, kw_only=True)
class FixRun:
    """A run of the fix variant. ``errors`` describes the commands that failed."""

    changes: tuple[HostChange, ...]
    records: Sequence[Record] = field(default=(), repr=False)
    recovers: bool = False
    survives_restarts: bool = False
    errors: tuple[str, ...] = ()


class ClusterRuns:
    """Runs corosync in a replica, several runs at a time. ``close`` ends the remaining runs."""

    def __init__(
        self,
        replica: SiteReplica,
        observed: Symptom | None,
        backend: str,
        folder: FilePath,
        budget: Budget,
    ) -> None:
        self.replica = replica
        self.observed = observed
        self.why_built_in = "" if has_corosync() else "is not installed on this machine"
        """The reason why the built-in node stands in for corosync, or an empty string."""
        self.lost: Collection[Path] = ()
        """The paths on which the recorded state loses probes."""
        self._runs = ScenarioRuns(backend, folder, budget)

    def close(self) -> None:
        """Cancel the runs that no result depends on."""
        self._runs.close()

    def reproduce(
        self, resets: Sequence[HostChange], first_senders: Sequence[str], likely_fix: Sequence[HostChange]
    ) -> FaultRun:
        """Return the run that matches the evidence best, among the ways in which the fault can have begun."""
        revertible_resets = tuple(filter(can_revert, resets))
        runs: list[FaultRun] = []
        for onsets in self._onsets(revertible_resets, first_senders):
            most_likely = onsets[0]
            # A particular first sender is a further assumption, so it is tried only if nothing else fits.
            has_match = any(run.is_compatible and not run.is_healthy for run in runs)
            if most_likely.first_sender and has_match:
                break
            self.start(onsets)
            if likely_fix and not runs:  # Test the fix in the background.
                self._submit(self._scenario(most_likely), fix=likely_fix, restarts=True)
            for run in self._completed_runs(onsets):
                is_exact_match = not run.is_healthy and not run.differences
                if is_exact_match:
                    return run
                runs.append(run)
        best_run = min(runs, key=lambda run: run.rank)
        return self._prolong_if_stalled(best_run)

    def _completed_runs(self, onsets: Sequence[Onset]) -> Iterator[FaultRun]:
        """Yield the run for each onset, except where the undo commands that start the fault are rejected."""
        for onset in onsets:
            try:
                run = self.run_fault(onset)
            except RuleRejectedError:
                if not onset.starts_healthy:  # Such a run has no undo commands.
                    raise
            else:
                yield run

    def _prolong_if_stalled(self, run: FaultRun) -> FaultRun:
        """Return a longer run if it matches better. A stalled ring takes minutes to break up."""
        has_broken_up = self.observed is not None and self.observed.has_cluster_fault
        may_break_up_later = run.health.symptom.is_only_stalled and has_broken_up
        if not may_break_up_later:
            return run
        longer = self.run_fault(replace(run.scenario.onset, is_prolonged=True))
        return longer if longer.rank < run.rank else run

    def start(self, onsets: Sequence[Onset]) -> None:
        """Start the fault variant for each onset in the background."""
        for onset in onsets:
            self._submit(self._scenario(onset), fix=None)

    def run_fault(self, onset: Onset) -> FaultRun:
        """Run the fault variant. Raises StalledError, OutOfTimeError, LabError or HostError."""
        scenario = self._scenario(onset)
        run_key = self._submit(scenario, fix=None)
        history, records = self._runs.wait(run_key)
        return self._fault_run(scenario, history, records)

    def heals(self, onset: Onset, changes: Sequence[HostChange]) -> bool:
        """Return whether the cluster is healthy with some changes."""
        if onset.starts_healthy:
            # The test of the same changes as a fix begins with the same steps, so its run can be reused.
            is_tested = self._runs.is_submitted(self._job(onset, changes, restarts=True))
            needs_restart = any(self._scenario(onset).nodes_leaving_group(changes))
            return self.run_fix(onset, changes, restarts=is_tested and not needs_restart).recovers
        return self.run_fault(replace(onset, permanent=tuple(changes))).is_healthy

    def run_fix(self, onset: Onset, changes: Sequence[HostChange], *, restarts: bool = True) -> FixRun:
        """Apply changes to the broken cluster, and then restart corosync on each node in turn."""
        scenario = self._scenario(onset)
        try:
            run_key = self._submit(scenario, fix=changes, restarts=restarts)
            history, records = self._runs.wait(run_key)
        except RuleRejectedError as error:
            problem, _, _ = str(error).partition("; fix: ")
            return FixRun(changes=tuple(changes), errors=(problem,))

        def is_healthy_at(at_s: float) -> bool:
            is_reached = at_s < history.plan.duration_s
            return is_reached and _health(history, at_s - scenario.stable_s, at_s).is_healthy

        return FixRun(
            changes=tuple(changes),
            records=records,
            recovers=is_healthy_at(scenario.recovered_s),
            survives_restarts=is_healthy_at(scenario.restarted_s),
        )

    def _onsets(self, resets: tuple[HostChange, ...], first_senders: Sequence[str]) -> Iterator[list[Onset]]:
        """Yield the onsets in groups, the most likely first."""
        nodes = self.replica.application.daemon_hosts
        reset_hosts = {host for host, _ in resets}
        faulty_nodes = tuple(node for node in nodes if node in reset_hosts)
        observed = self.observed or Symptom()
        # Usually, a setting changes under a running cluster.
        yield [Onset(healthy=resets)]
        if resets and observed.restarted:  # The evidence shows that corosync restarted around the incident.
            yield [Onset(healthy=resets, forgetful=faulty_nodes, restarted=observed.restarted)]
        late_starts = _late_starts(resets, faulty_nodes, cut_off_nodes(observed))
        if late_starts:
            yield late_starts
        # Cached neighbour entries can hide a fault for longer than a run lasts.
        if faulty_nodes:
            yield [Onset(healthy=resets, forgetful=faulty_nodes)]
        head_starts = [Onset(first_sender=node) for node in first_senders if node in nodes]
        if head_starts:
            yield head_starts

    def _scenario(self, onset: Onset) -> ClusterScenario:
        return ClusterScenario(self.replica, onset, is_installed=not self.why_built_in)

    def _submit(
        self, scenario: ClusterScenario, *, fix: Sequence[HostChange] | None, restarts: bool = False
    ) -> str:
        """Start a run unless it has been started, and return its key."""
        job = self._job(scenario.onset, fix, restarts=restarts)
        variant = FAULT if fix is None else FIX
        return self._runs.submit(job, lambda: scenario.sections(fix, restarts=restarts), variant)

    def _job(self, onset: Onset, fix: Sequence[HostChange] | None, *, restarts: bool) -> Hashable:
        """Return everything that can differ between the scenarios of one replica."""
        return (
            onset,
            None if fix is None else tuple(fix),
            restarts,
            self.why_built_in,
            bool(self.replica.queriers),
            self.replica.is_busy,
        )

    def _fault_run(self, scenario: ClusterScenario, history: History, records: Sequence[Record]) -> FaultRun:
        """Evaluate a finished run. Its symptom covers the whole fault, but only its end shows recovery."""
        measured = _health(history, since_s=scenario.effect_s, until_s=scenario.observed_s)
        probed_directions = dict(self._directions(scenario.onset))
        symptom = replace(measured.symptom, directions=probed_directions)
        health = replace(measured, symptom=symptom)
        final_period_s = scenario.stable_s + 2
        at_end = _health(history, since_s=scenario.observed_s - final_period_s, until_s=scenario.observed_s)
        differences, is_compatible = self._compare(health, scenario.onset)
        return FaultRun(
            scenario=scenario,
            records=records,
            health=health,
            is_healthy=at_end.is_healthy,
            differences=differences,
            is_compatible=is_compatible,
        )

    def _compare(self, health: RunHealth, onset: Onset) -> tuple[tuple[str, ...], bool]:
        """Return the differences between a run and the evidence, and whether timing can explain them."""
        observed = self.observed
        if observed is None:
            return (), True
        application, injection = self.replica.application, onset.injection
        losses = losses_on(self.lost) if injection is None else injection.losses(application.daemon_hosts)
        properties = compare_run(observed, health, application, losses)
        rings = impossible_rings(observed, health, application, self.lost)
        differences = tuple(describe_differences((*properties, *rings)))
        if not _shows_fault(observed):
            if not differences:  # The replica's fault is a difference in itself.
                differences = ("that the cluster still works",)
            # An idle ring does not notice the loss of multicast, but the replica is under load.
            loses_multicast = any(path.destination.is_multicast for path in self.lost)
            return differences, loses_multicast
        if rings or any(key.aspect in MULTICAST_ASPECTS for key in properties):
            return differences, False
        is_compatible = self._can_timing_explain(observed, health.symptom, onset) or not differences
        return differences, is_compatible

    def _can_timing_explain(self, observed: Symptom, reproduced: Symptom, onset: Onset) -> bool:
        """Return whether the fault of a run could also produce the observed state, at another time."""
        if onset.injection is not None:  # A ring that keeps re-forming shows any membership at some time.
            return observed.is_unsettled and reproduced.is_stalled
        if observed.lacks_device:
            return False
        return can_explain(observed, reproduced, self.replica.application, self.lost)

    def _directions(self, onset: Onset) -> Iterable[tuple[LinkDirection, Delivery]]:
        """Yield the directions whose state the probes show. Tracked connections can hide a loss."""
        if onset.starts_healthy:
            return
        for path in self.replica.application.paths:
            if path.carries_token and path.sender != path.receiver:
                delivery = Delivery.NONE if path in self.lost else Delivery.ALL
                yield LinkDirection(path.link, path.sender, path.receiver), delivery


def _late_starts(
    resets: tuple[HostChange, ...], faulty_nodes: tuple[str, ...], cut_off: tuple[str, ...]
) -> list[Onset]:
    """Return the onsets in which the ``cut_off`` nodes, or all nodes, start after the fault."""
    onsets = []
    # A faulty node that is not cut off may have started earlier, and survive on its tracked connections.
    has_survivor = any(node not in cut_off for node in faulty_nodes)
    if cut_off and has_survivor:
        on_early_nodes = tuple((host, change) for host, change in resets if host not in cut_off)
        onsets.append(Onset(healthy=on_early_nodes, late=cut_off))
    if resets:
        onsets.append(Onset())  # All nodes start in the recorded state.
    return onsets


def _shows_fault(observed: Symptom) -> bool:
    return (
        observed.has_cluster_fault or observed.is_stalled or observed.lacks_device or bool(observed.stopped)
    )


def _health(history: History, since_s: float, until_s: float) -> RunHealth:
    """Measure the health of the cluster in a period of a run."""
    cluster = clusters_of(history.plan)[0]
    unchanged_names = {node: node for node in cluster.hosts}
    return measure_health(history, cluster, (since_s, until_s), unchanged_names)
