"""The three sentences that open the report on a run: the impact, the cause and the action."""

from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.engine.model.limits import refusals
from _mcast.engine.runner.outcome import Outcome
from _mcast.plan.types.model import ExpectCluster, Plan
from _mcast.verdict.acceptance import unaccepted
from ..summary import Summary
from .model import Condition, ConditionInterval, RunTimeline
from .sentences import as_sentence, join_sentences
from .summary import proven_cause
lazy from .clusters import cluster_timelines

FIND_FIX = "Correct the cause and repeat the run, or use `mcast fix` to search for a change."
"""The action for a fault whose fix is not known."""
_UNKNOWN = "The run does not show the cause."


def with_opening(story: RunTimeline, history: History) -> RunTimeline:
    """Add the membership of the clusters and the opening sentences to the timeline of a run."""
    outages: list[tuple[str, Verdict | None]] = []
    if any(tool.program == "corosync" for tool in history.plan.tools):
        found = list(cluster_timelines(history))
        story = replace(story, clusters=tuple(cluster for cluster, _ in found))
        predicted = (
            ConditionInterval(device=node, condition=Condition.WOULD_BE_FENCED, from_s=from_s)
            for cluster in story.clusters
            for node, from_s in cluster.fenced
        )
        story = replace(story, conditions=(*story.conditions, *predicted))
        outages = [(cluster.impact, verdict) for cluster, verdict in found if cluster.impact]
    if story.status is None:
        return story
    failed = next((verdict for verdict in story.verdicts if verdict.status is Status.FAILED), None)
    outage = " ".join(impact for impact, _ in outages)
    explained = outages[0][1] if outages else None
    if failed is None and explained is not None and explained.explanation is not None:
        story = replace(story, wrong=explained.explanation)
    impact, cause = _impact_and_cause(story, failed, outage, explained)
    names = {lane.name for lane in story.lanes} | history.plan.port_names
    summary = Summary(
        impact=join_sentences(impact, names),
        cause=join_sentences(cause, names),
        action=_action(story, history.plan, is_faulty=bool(outage or story.loss)),
    )
    return replace(story, summary=summary)


def with_review_findings(story: RunTimeline, outcome: Outcome) -> RunTimeline:
    """Add the change of a fix and the doubts about a pass. The action then concerns the scenario."""
    change = outcome.review.change
    story = replace(story, change=change, remarks=tuple(note for note in story.remarks if note != change))
    doubts = unaccepted(outcome.review.doubts, outcome.plan.accepted)
    if outcome.status is Status.PASSED:
        doubts = tuple(dict.fromkeys((*outcome.counterexamples, *doubts)))
        story = replace(story, assumptions=doubts, is_withheld=bool(outcome.counterexamples))
    else:
        story = replace(story, assumptions=(*doubts, *unaccepted(story.assumptions, outcome.plan.accepted)))
    if story.summary is None:
        return story
    action = story.summary.action
    if outcome.review.refutes_fix:
        action = "Correct the expectations of the fix, and repeat the run."
    elif doubts and (story.is_withheld or story.role != "fault"):
        action = f"Review the scenario: {doubts[0].reason}."
    return replace(story, summary=replace(story.summary, action=action))


def summary_of(story: RunTimeline) -> Summary:
    """Return the opening sentences of a run, including a run that ended without a result."""
    if story.status is not None and story.summary is not None:
        return story.summary
    return Summary(
        impact="The run has no result.",
        cause=as_sentence(story.answer, {lane.name for lane in story.lanes}),
        action="Repeat the run when this problem is resolved.",
    )


def _impact_and_cause(
    story: RunTimeline, failed: Verdict | None, outage: str, explained: Verdict | None
) -> tuple[str, str]:
    traced = story.wrong.summary if story.wrong is not None else ""
    if failed is not None:
        conclusion = failed.conclusion or f"Expected {failed.expected}, got {failed.got}."
        # The outage has its own times, whereas a conclusion has the time of the expectation.
        is_same_fault = outage and failed.cause and isinstance(failed.expectation, ExpectCluster)
        return outage if is_same_fault else f"{outage} {conclusion}".lstrip(), proven_cause(
            failed
        ) or _UNKNOWN
    if story.status is not Status.PASSED:
        doubtful = next((verdict for verdict in story.verdicts if verdict.status is not Status.PASSED), None)
        reason = "the run has no expectations" if doubtful is None else doubtful.machine or doubtful.got
        return "The run is inconclusive.", f"The reason is: {reason}."
    if outage:
        return outage, (explained.cause if explained is not None else "") or traced or _UNKNOWN
    if story.loss:
        return f"{story.loss}.", traced or _UNKNOWN
    if story.role == "fault":
        return "The run shows the fault that the scenario expects, but no stream was interrupted.", _UNKNOWN
    return story.answer, ""


def _action(story: RunTimeline, plan: Plan, *, is_faulty: bool) -> str:
    if story.status is Status.INCONCLUSIVE:
        return "Remove the reason, and repeat the run."
    if story.status is Status.FAILED or story.role == "fault":
        # The search for a fix needs the model, which cannot run programs, for example.
        can_search = not (refusals(plan) or plan.configure_steps)
        return FIND_FIX if can_search else "Correct the cause and repeat the run."
    return (
        "The scenario expects this interruption, so no change is needed."
        if is_faulty
        else "No change is needed."
    )
