"""Inject the hypotheses into a healthy replica, and keep those that reproduce the evidence."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from .cluster_runs import ClusterRuns, FaultRun, FixRun
from .cluster_scenario import Onset, injection_duration_s
from .hypotheses import Hypothesis, HypothesisKind, list_hypotheses
from .kernel_state.model import HostChange
from .trial_lab import StalledError


@dataclass(slots=True, kw_only=True)
class Injections:
    """The results so far. ``matches`` starts with the most likely fault, which ``removal`` removes again.

    Faults that differ from the evidence only in transient memberships count if no fault matches exactly.
    """

    resets: tuple[HostChange, ...] = ()
    """The changes that keep latent settings from disturbing the runs."""
    tried: list[Hypothesis] = field(default_factory=list)
    stalled: list[Hypothesis] = field(default_factory=list)
    """The hypotheses whose runs did not finish, so that they are neither matched nor ruled out."""
    matches: list[tuple[Hypothesis, FaultRun]] = field(default_factory=list)
    removal: FixRun | None = None

    def run(
        self,
        runs: ClusterRuns,
        suspected: Sequence[HypothesisKind],
        hinted: Sequence[str],
        on_progress: Callable[[str], None],
    ) -> None:
        """Test the hypotheses that fit the evidence. See ``list_hypotheses`` for the hints."""
        assert runs.observed is not None
        duration_s = injection_duration_s(runs.replica)
        hypotheses = list_hypotheses(runs.replica, runs.observed, suspected, hinted, duration_s)
        # All runs start in the background, and the loop below waits for each in turn.
        runs.start([Onset(injection=hypothesis, permanent=self.resets) for hypothesis in hypotheses])
        compatible: list[tuple[Hypothesis, FaultRun]] = []
        exact: list[tuple[Hypothesis, FaultRun]] = []
        for number, hypothesis in enumerate(hypotheses, 1):
            on_progress(f"testing hypothesis {number} of {len(hypotheses)}: {hypothesis.text}")
            try:
                run = runs.run_fault(Onset(injection=hypothesis, permanent=self.resets))
            except StalledError:
                self.stalled.append(hypothesis)
                continue
            self.tried.append(hypothesis)
            if run.is_healthy or not run.is_compatible:
                continue
            compatible.append((hypothesis, run))
            if not run.differences:
                exact.append((hypothesis, run))
            self.matches = exact or compatible  # The result is kept current, in case of an interruption.
        if self.matches:
            on_progress("removing the injected fault")
            _, best_run = self.matches[0]
            self.removal = runs.run_fix(best_run.scenario.onset, (), restarts=False)
