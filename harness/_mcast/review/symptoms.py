"""Evaluate the expectations of a fault on the run of its fix, and report the symptoms that remain.

Each expectation is evaluated for one host at a time, because a fix can repair some hosts and miss others.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.judge import evaluate_expectation
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.pairs import select
from _mcast.analysis.verdicts.phrases import format_time, listed
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.symptoms import Part, find_symptoms, in_plan, split_by_host
from _mcast.plan.types.model import (
    Audience,
    Expectation,
    ExpectCluster,
    ExpectConnections,
    ExpectLoad,
    ExpectQueries,
    Plan,
)
lazy from .cluster_harms import find_recurrence


class _Finding(NamedTuple):
    """A symptom on ``hosts``, with a phrase that states what the run of the fix shows."""

    hosts: tuple[str, ...]
    evidence: str


def find_remaining_symptoms(fault: Plan, history: History) -> Iterator[Assumption]:
    """Yield an assumption for each traffic entry in which a fix leaves a symptom of its fault unchecked.

    ``history`` is the run of the fix. A symptom needs no check if that run shows that it is gone.
    """
    plan = history.plan
    checked = {part.key for item in plan.expectations for part in split_by_host(item, plan)}
    remaining: dict[str, list[_Finding]] = {}
    for part in find_symptoms(fault):
        if finding := _examine(part, fault, history, is_checked=part.key in checked):
            remaining.setdefault(part.name, []).append(finding)
    for name, findings in remaining.items():
        hosts = dict.fromkeys(host for finding in findings for host in finding.hosts)
        reason = (
            f"the fault {fault.variant} expects a symptom of {name} on {listed(hosts)}, and the fix "
            f"{plan.variant} {findings[0].evidence}; add an expectation that states the result there"
        )
        yield AssumptionCode.REMAINING_SYMPTOM.assumption(
            file=str(plan.file), reason=reason, fix=plan.variant, traffic=name, nodes=" ".join(hosts)
        )


def _examine(part: Part, fault: Plan, history: History, *, is_checked: bool) -> _Finding | None:
    """Return the evidence that a symptom remains, or None if the fix has repaired or checked it."""
    symptom = in_plan(part.expectation, fault, history.plan)
    if symptom is None:
        return None
    if is_checked:
        if not isinstance(symptom, ExpectCluster):
            return None
        if (period := find_recurrence(symptom, history)) is None:
            return None
        from_time, until_time = map(format_time, period)
        return _Finding(part.hosts, f"has it from {from_time} to {until_time}, outside its checks")
    status = _evaluate(symptom, history)
    if status is Status.FAILED:
        return None
    evidence = "neither repairs nor checks it" if status is Status.PASSED else "does not check it"
    return _Finding(part.hosts, evidence)


def _evaluate(symptom: Expectation, history: History) -> Status:
    """Return PASSED if a run has a symptom, FAILED if it does not, and INCONCLUSIVE if it cannot tell."""
    if isinstance(symptom, ExpectQueries):  # a host records its queries only for an expectation
        return Status.INCONCLUSIVE
    if isinstance(symptom, ExpectConnections):  # connections are probed only at certain times
        (entry,) = (entry for entry in history.plan.connections if entry.name == symptom.name)
        if symptom.at_s not in entry.times_s:
            symptom = replace(symptom, at_s=max(entry.times_s, default=symptom.at_s))
    elif isinstance(symptom, ExpectCluster) and symptom.at_s > history.plan.duration_s:
        symptom = symptom.state_at(history.plan.duration_s)
    status = evaluate_expectation(history, symptom).status
    subject = getattr(symptom, "subject", None)
    if status is Status.PASSED or subject is None or isinstance(symptom, ExpectLoad):
        return status
    # The fix may have only postponed a loss, so the end of the stream must arrive too.
    whole_run = replace(subject, audience=Audience.MEMBERS, from_s=0.0, until_s=history.plan.duration_s)
    pairs = select(history, whole_run).pairs
    if not pairs:
        return Status.INCONCLUSIVE
    receives_end = all(pair.last_received() == pair.last_evaluated() for pair in pairs)
    return Status.FAILED if receives_end else Status.PASSED
