"""Derive the expectations of an incident's scenario from the runs of its replay.

Each function proposes expectations, and returns only those that the records of the run meet. A period is
checked at its middle, so that an expectation still holds if a later run has slightly different times.
All times are on the clock of the run.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from _mcast.engine.runner.backends import MODEL
from _mcast.scenario.source import Data
from _mcast.testing.scenario_data import OneLine
from _mcast.testing.trial import duration
from ..regression import FAULT, NoScenarioError
from ..replica.scenario import passing_expectations
from .runs import ReplayRun


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterExpectation:
    """The state of a cluster at ``at_s``, and its events since ``since_s``. None means unchecked."""

    at_s: float
    since_s: float | None = None
    links: Literal["down"] | None = None
    ring: Literal["whole", "split"] | None = None
    quorate: Literal["all"] | None = None
    has_new_rings: bool | None = None
    fenced: frozenset[str] | None = None

    def delayed(self, delay_s: float) -> ClusterExpectation:
        """Return the expectation for a run whose steps begin later."""
        # The run has met the times as they are written in a file, which has whole milliseconds.
        since_s = None if self.since_s is None else round(self.since_s, 3) + delay_s
        return replace(self, at_s=round(self.at_s, 3) + delay_s, since_s=since_s)

    def as_data(self, cluster: str) -> OneLine:
        """Return the entry of an ``expect`` list for the named cluster."""
        entry = OneLine(cluster=cluster, at=duration(self.at_s))
        if self.since_s is not None:
            entry["since"] = duration(self.since_s)
        if self.links is not None:
            entry["links"] = self.links
        if self.ring is not None:
            entry["ring"] = self.ring
        if self.quorate is not None:
            entry["quorate"] = self.quorate
        if self.has_new_rings is not None:
            entry["new_rings"] = {"at_least": 1} if self.has_new_rings else 0
        if self.fenced is not None:
            entry["fenced"] = list[Data](sorted(self.fenced)) if self.fenced else "none"
        return entry


def fault_expectations(fault: ReplayRun) -> list[ClusterExpectation]:
    """Return the expectations that the cluster is whole at first, and then shows the incident's symptoms.

    Raises NoScenarioError if the run meets no expectation of a symptom.
    """
    symptoms = _met_by(fault, list(_symptoms(fault)))
    if not symptoms:
        raise NoScenarioError(f"no expectation can express the incident: {fault.effect}")
    return _met_by(fault, [_whole_before_trigger(fault)]) + symptoms


def fix_expectations(run: ReplayRun, fault: ReplayRun, end_s: float) -> list[ClusterExpectation]:
    """Return the expectations that a remedy's ring is intact until ``end_s``, also where ``fault`` splits."""
    trigger_s = _trigger_s(run)
    candidates = [_whole_before_trigger(run)]
    if fault.impact.split_s is not None:
        middle_s = _middle_of_split(trigger_s, fault.impact.split_s)
        candidates.append(ClusterExpectation(at_s=min(middle_s, end_s), ring="whole"))
    candidates.append(ClusterExpectation(at_s=end_s, since_s=trigger_s, has_new_rings=False))
    candidates.append(ClusterExpectation(at_s=end_s, ring="whole", quorate="all"))
    if run.setup.network.cluster.fencing is not None:
        candidates.append(ClusterExpectation(at_s=end_s, since_s=trigger_s, fenced=frozenset()))
    return _met_by(run, candidates)


def _symptoms(run: ReplayRun) -> Iterator[ClusterExpectation]:
    trigger_s, end_s = _trigger_s(run), run.setup.end_s
    cluster = run.setup.network.cluster

    # Another run could shift a split that is shorter than the token timeout past the time of the check.
    split_s = run.impact.split_s
    if split_s is not None and split_s[1] - split_s[0] > cluster.token_s:
        yield ClusterExpectation(at_s=_middle_of_split(trigger_s, split_s), ring="split")

    has_lost_members = any(loss.link is None for loss in run.outcome.losses)
    if has_lost_members:
        yield ClusterExpectation(at_s=end_s, since_s=trigger_s, has_new_rings=True)
    else:
        yield ClusterExpectation(at_s=_middle_of_first_loss(run), links="down", ring="whole")

    # Whether a node at risk is fenced depends on the phase of its timers, which differs between runs.
    if cluster.fencing is not None and not run.impact.at_risk:
        yield ClusterExpectation(at_s=end_s, since_s=trigger_s, fenced=run.outcome.fenced)


def _whole_before_trigger(run: ReplayRun) -> ClusterExpectation:
    return ClusterExpectation(at_s=_trigger_s(run) - 1, ring="whole", quorate="all")


def _trigger_s(run: ReplayRun) -> float:
    """Return the time from which the impact of a run is measured."""
    return run.setup.network.audited.fails_at_s


def _middle_of_split(trigger_s: float, split_s: tuple[float, float]) -> float:
    return round(trigger_s + sum(split_s) / 2, 1)


def _middle_of_first_loss(run: ReplayRun) -> float:
    """Return the middle of the earliest loss, or its start if it does not end."""
    first = min(run.outcome.losses.values(), key=lambda span: span.start_s)
    end_s = first.end_s or first.start_s
    # An outcome is on the clock of the replay.
    return round((first.start_s + end_s) / 2 + run.setup.timetable.offset_s, 1)


def _met_by(run: ReplayRun, candidates: Sequence[ClusterExpectation]) -> list[ClusterExpectation]:
    sections = run.setup.sections(is_for_lab=run.backend != MODEL)
    sections["variants"] = {FAULT: {}}
    cluster = run.setup.network.cluster.name
    entries = [candidate.as_data(cluster) for candidate in candidates]
    passing = passing_expectations(sections, FAULT, entries, run.records)
    return [candidate for candidate in candidates if candidate.as_data(cluster) in passing]
