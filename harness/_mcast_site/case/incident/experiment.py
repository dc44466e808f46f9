"""Find the script that reproduces an incident, and the first remedy that survives it.

The model screens the scripts and the remedies. A lab then runs only the best script and the chosen remedy.
"""

import tempfile
from collections.abc import Iterable
from contextlib import closing, suppress
from dataclasses import replace
from itertools import islice
from pathlib import Path

from _mcast.analysis.verdicts.phrases import listed
from _mcast.engine.runner import backends
from _mcast.errors import ScenarioError
from _mcast.plan.types.fencing import FencingKind
from _mcast.scenario.source import Data
from _mcast.testing.trial import OnProgress, TimedBatch
from _mcast_site.health.comparison import Aspect, Property
from _mcast_site.replica.budget import DEFAULT_S, Budget
from _mcast_site.replica.scenario_runs import ScenarioRuns
from _mcast_site.search.audit.model import RemedyKind
from .network import ReplayNetwork
from .outcome import TIMESTAMP_S, IncidentOutcome, ReplayClock, on_clock
from .patterns import describe_difference, logged_pattern, replayed_pattern
from .remedies import RemedyTrial, explain_token_limit, list_remedies
from .runs import NoClusterError, ReplayRun, ReplaySetup, predict_setup, run_setup, start_setup
from .script import Script

_MAX_SCRIPTS = 12
"""Bounds the search by its work rather than by time, so that every host gets the same result."""
_MAX_CORRECTIONS = 2
_HEAD_START = "15s"


class ReplayExperiment:
    """The replay of one incident. The attributes always hold a consistent partial result."""

    def __init__(
        self,
        network: ReplayNetwork,
        logged: IncidentOutcome,
        clock: ReplayClock,
        batch: TimedBatch,
        on_progress: OnProgress,
    ) -> None:
        self._network = network
        self._logged = on_clock(logged, clock.convert)
        self._clock = clock
        self._batch = batch
        self._on_progress = on_progress
        self._pattern = logged_pattern(self._logged, network)
        self.tolerance_s = self._pattern.tolerance_s
        self.fault: ReplayRun | None = None
        """The run that is closest to the logs. A run in a lab replaces the prediction."""
        self.remedies: list[RemedyTrial] = []
        self.token_limit = ""
        """The reason why no token timeout can outlast the best run, or an empty string."""
        self.rejection = ""
        """The reason why a script is not a valid scenario, or an empty string."""

    @property
    def is_match(self) -> bool:
        """Whether the best run reproduces the incident."""
        return self.fault is not None and not self.differences(self.fault)

    @property
    def chosen(self) -> RemedyTrial | None:
        """The first remedy that survives a replay that matches the logs."""
        if not self.is_match:
            return None
        return next((trial for trial in self.remedies if trial.survives), None)

    def differences(self, run: ReplayRun) -> list[str]:
        """Return the differences between a run and the logs."""
        logged = self._pattern
        replayed = replayed_pattern(run.outcome, logged, self._network.cluster)
        # Whether a resumed node first forms a ring of its own, or rejoins at once, is a race.
        racing = {Property(Aspect.QUORUM, (node,)) for node in run.setup.script.paused_nodes}
        keys = [key for key in logged.differences(replayed) if key not in racing]
        return [describe_difference(key, logged, replayed) for key in keys]

    def screen(self, scripts: Iterable[Script]) -> None:
        """Predict scripts until one matches, and then its remedies. Raises TimeLimitError, HarnessError.

        The run of an earlier call is replaced only by a match.
        """
        self._batch.activity = "replaying the incident in the model"
        needs_match = self.fault is not None
        for script in islice(scripts, _MAX_SCRIPTS):
            try:
                run = self._predict(ReplaySetup(network=self._network, script=script, clock=self._clock))
            except ScenarioError as error:
                self.rejection = error.problems[0].message
                continue
            if needs_match and self.differences(run):
                continue
            if self.fault is None or len(self.differences(run)) < len(self.differences(self.fault)):
                self.fault = run
            if self.is_match:
                self._screen_remedies(run)
                return

    def _predict(self, setup: ReplaySetup) -> ReplayRun:
        """Predict a setup, after fitting its inferred parts to the logs."""
        run = predict_setup(setup, self._batch)
        for _ in range(_MAX_CORRECTIONS):
            logged_s, replayed_s = self._logged.end_s, run.outcome.end_s
            if logged_s is None or replayed_s is None or abs(logged_s - replayed_s) <= TIMESTAMP_S:
                break
            # The cluster recovers some time after the fault ends, for example because a port blocks first.
            script = run.setup.script.with_inferred_ends_moved(logged_s - replayed_s)
            if script == run.setup.script:
                break
            run = predict_setup(replace(run.setup, script=script), self._batch)
        if (fitted := _fit_fencing(run, self._logged.fenced)) is not None:
            section, reason = fitted
            network = run.setup.network.revised(
                [(("traffic", self._network.cluster.name, "fencing"), section)]
            )
            run = predict_setup(replace(run.setup, network=network, assumed_fencing=reason), self._batch)
        return run

    def _screen_remedies(self, fault: ReplayRun) -> None:
        self.remedies = []
        if fault.is_harmless:  # Only the node that crashed has left, so there is nothing to remedy.
            return
        self._batch.activity = "trying remedies in the model"
        self.token_limit = explain_token_limit(fault, self._network)
        for candidate, drawback in list_remedies(fault, self._logged, self._network):
            earlier = [trial for trial in self.remedies if trial.candidate.kind is candidate.kind]
            if any(trial.survives for trial in earlier):
                continue
            with suppress(ScenarioError, NoClusterError):  # The remedy does not suit this site.
                setup = replace(fault.setup, network=fault.setup.network.revised(candidate.edits))
                trial = RemedyTrial(candidate=candidate, setup=setup, drawback=drawback)
                if candidate.kind is not RemedyKind.PRIORITY:  # The model has no queues.
                    trial.nominal = predict_setup(setup, self._batch)
                if trial.nominal is not None and trial.nominal.is_harmless and not trial.depends_on_timing:
                    trial.predicted = predict_setup(trial.with_margin, self._batch)
                # Of several remedies of one kind, such as token timeouts, the report needs only the last.
                self.remedies = [other for other in self.remedies if other not in earlier] + [trial]

    def confirm(self, within_s: float | None) -> None:
        """Run the best script and the chosen remedy in a lab. Raises OutOfTimeError and HarnessError."""
        assert self.fault is not None
        backend = backends.default_for_replicas()
        budget = Budget(DEFAULT_S[backend == backends.VIRTUAL] if within_s is None else within_s)
        with (
            tempfile.TemporaryDirectory(prefix="mcast-replay-") as folder,
            closing(ScenarioRuns(backend, Path(folder), budget)) as lab,
        ):
            self._on_progress("replaying the incident in a lab")
            was_match = self.is_match
            start_setup(self.fault.setup, lab)
            if (likely := self.chosen) is not None:
                start_setup(likely.with_margin, lab)
            self.fault = run_setup(self.fault.setup, lab)
            if not self.is_match:
                return
            if not was_match:  # The built-in node can differ from corosync near a timeout.
                self._screen_remedies(self.fault)
            self._confirm_remedies(lab)

    def _confirm_remedies(self, lab: ScenarioRuns) -> None:
        is_found = False
        for trial in self.remedies:
            if trial.last_run is None or (trial.survives and not is_found):
                self._on_progress(f"trying a remedy in a lab: {trial.candidate.kind.value}")
                trial.confirmed = run_setup(trial.with_margin, lab)
                is_found |= trial.survives


def _fit_fencing(run: ReplayRun, fenced: frozenset[str]) -> tuple[Data, str] | None:
    """Return the ``fencing`` section that fits the logs better, and the assumption that it stands for.

    No input states whether fencing is enabled, which nodes run HA services, or which node wins a race.
    """
    policy, outcome = run.setup.network.cluster.fencing, run.outcome
    if policy is None:
        return None
    if spared := sorted(outcome.fenced - fenced):
        reason = f"fencing is assumed to be inactive for {listed(spared)}, because the logs show none"
        if not fenced:
            return None, reason
        if policy.kind is FencingKind.PROXMOX:
            return {"policy": policy.kind.value, "nodes": [*sorted(fenced)]}, reason
    winners = sorted(set(run.impact.at_risk) - fenced)
    if policy.kind is FencingKind.PACEMAKER and fenced and winners:
        delays: dict[str, Data] = dict.fromkeys(winners, _HEAD_START)
        reason = f"{listed(winners)} won the fencing race, so the replay gives it a head start"
        return {"policy": policy.kind.value, "delay": delays}, reason
    return None
