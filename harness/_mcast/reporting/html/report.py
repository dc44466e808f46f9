"""Build an HTML report from one or more runs.

A single run gets a detailed page, a fault and its fix are shown side by side, and any other set of runs is
shown as a grid. The functions in this module take results and run folders and return text, which the caller
writes to a file.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from markupsafe import Markup

from _mcast.analysis.explanation.text import contradiction_notes, format_hops
from _mcast.analysis.verdicts.delivery import LATE
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.errors import ScenarioError
from _mcast.plan.types.model import Plan
from _mcast.review.stored_runs import StoredRun, load
from ..diagram.layout import describe_period
from ..diagram.model import Diagram
from ..diagram.svg import STYLE, svg
from ..results import Result
from ..summary import Summary
from ..timeline.builder import build_timeline
from ..timeline.model import RunTimeline
from ..timeline.opening import FIND_FIX, with_review_findings
from .assumptions import anonymized, for_customer
from .chart import TrackGroup
from .customer import Advice, customer_page
from .grid import masked, render_grid, result_of
from .latency_plot import latency_plots
from .masking import Mask
from .picture import lay_out_for_customer, lay_out_run
from .playback_data import drawn_conditions, playback_data
from .templating import render_template
from .timeline import timeline_of

_TEST_ACTIONS = {
    "passed": "No change is needed.",
    "completed": "See the code that opened the lab for its own result.",
    "xfailed": "The test is expected to fail, so no change is needed.",
    "xpassed": "If the fault has been fixed, remove the xfail marker.",
    "interrupted": "Repeat the test.",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Run:
    """A run to include in an HTML report: its result for the overview grid, and its run folder, if any.

    ``finished`` holds the contents of the folder if they have already been loaded.
    """

    result: Result
    folder: Path | None
    finished: StoredRun | None = None


def report_for_outcomes(outcomes: Iterable[Outcome], suggest: Advise | None = None) -> str:
    """Return the HTML report for runs that have just finished."""
    return report(
        [Run(result=result_of(outcome), folder=outcome.folder) for outcome in outcomes], None, suggest
    )


def report(runs: Sequence[Run], mask: Mask | None = None, suggest: Advise | None = None) -> str:
    """Return the HTML report for the given runs.

    If ``mask`` is given, the report is anonymised. ``Mask.learn`` must already have been called for the plan
    of each run. ``suggest`` supplies the action that the page of a faulty run recommends.
    """
    pages = _detailed_runs(runs, mask, suggest)
    if pages is not None:
        (story, picture), before = pages
        return render_run_page(story, picture, before=before, test=_test_result(runs[0], mask))
    results = [run.result if mask is None else masked(run.result, mask) for run in runs]
    return render_grid(results, title=_title(results))


def customer_report(runs: Sequence[Run], advise: Advise, mask: Mask | None = None) -> str | None:
    """Return the customer report for one run, or for a fault and its fix.

    ``advise`` is called to find the fix. Return None for any other set of runs.
    """
    found = [run.finished or _read(run.folder) for run in runs]
    loaded = [finished for finished in found if finished is not None and finished.records]
    pair = _before_and_after(loaded)
    if len(loaded) != 1 and (pair is None or any(run.result.is_test for run in runs)):
        return None
    broken = pair[0] if pair is not None else loaded[0]
    run = next(run for run, finished in zip(runs, found, strict=True) if finished is broken)
    advised = advise(broken.outcome) if broken.outcome.status is not None and not run.result.is_test else None
    advice = None
    assumptions = run.result.assumptions if run.result.is_test else broken.outcome.assumptions
    if advised is not None:
        advice, fixed = advised
        assumptions += predict(fixed).outcome.assumptions
        if mask is not None:
            mask.learn(fixed)
            advice = mask.data(advice)
    story, plan, period = _timeline_and_network(broken, (), mask)
    story = _with_test_result(story, _test_result(run, mask))
    picture = lay_out_for_customer(plan, period)
    assumptions = for_customer(assumptions)
    return customer_page(
        replace(story, assumptions=assumptions if mask is None else anonymized(assumptions)), picture, advice
    )


TimelineAndDiagram = tuple[RunTimeline, Diagram]
Advise = Callable[[Outcome], tuple[Advice, Plan] | None]
"""A callback that finds a fix for a run, and returns the advice and the plan of the fixed network."""


def _detailed_runs(
    runs: Sequence[Run], mask: Mask | None, suggest: Advise | None
) -> tuple[TimelineAndDiagram, TimelineAndDiagram | None] | None:
    """Return the timeline and diagram for a detailed report on one run, or on a fault and its fix.

    Return None if the runs must be shown as a grid instead.
    """
    if len(runs) not in ({1} if any(run.result.is_test for run in runs) else {1, 2}):
        return None
    found = [run.finished or _read(run.folder) for run in runs]
    loaded = [finished for finished in found if finished is not None and finished.records]
    if len(loaded) < len(runs):
        return None
    notes = {id(finished): run.result.notes for finished, run in zip(loaded, runs, strict=True)}
    if len(loaded) == 1:
        return _timeline_and_diagram(loaded[0], runs[0].result.notes, mask, suggest), None
    pair = _before_and_after(loaded)
    if pair is None:
        return None
    before, after = (_timeline_and_diagram(finished, notes[id(finished)], mask, suggest) for finished in pair)
    return after, before


def _test_result(run: Run, mask: Mask | None) -> Result | None:
    """Return the result to show if a run belongs to a test, and None if it belongs to a scenario."""
    if not run.result.is_test:
        return None
    return run.result if mask is None else masked(run.result, mask)


def _with_test_result(story: RunTimeline, test: Result | None) -> RunTimeline:
    """Replace the opening of a timeline with the result of a test, which the records do not show."""
    if test is None:
        return story
    summary = Summary(
        impact=f'The test has the result "{test.state}".',
        cause=test.reason,
        action=_TEST_ACTIONS.get(test.state, "Correct the cause and repeat the test."),
    )
    # A timeline needs a status to have an opening. The page shows the state of the test instead.
    return replace(story, status=Status.INCONCLUSIVE, summary=summary, assumptions=test.assumptions)


def _read(folder: Path | None) -> StoredRun | None:
    try:
        return None if folder is None else load(folder)
    except ScenarioError:  # the run failed before its plan was fully written
        return None


def _timeline_and_diagram(
    run: StoredRun, notes: tuple[str, ...], mask: Mask | None, suggest: Advise | None
) -> TimelineAndDiagram:
    story, plan, period = _timeline_and_network(run, notes, mask, suggest)
    return story, lay_out_run(story, plan, period)


def _timeline_and_network(
    run: StoredRun, notes: tuple[str, ...], mask: Mask | None, suggest: Advise | None = None
) -> tuple[RunTimeline, Plan, str]:
    """Return the timeline of a run and the network to draw, both anonymised if there is a mask.

    The network is that of the explained datagram, or else the final one. The last value describes its period.
    """
    outcome = run.outcome
    error = str(outcome.error) if outcome.error else "the run was interrupted" if outcome.interrupted else ""
    story = build_timeline(outcome.plan, run.records, outcome.verdicts, remarks=notes, error=error)
    story = with_review_findings(story, outcome)
    summary = story.summary
    if summary and summary.action == FIND_FIX and suggest and (advised := suggest(outcome)):
        advice, fixed = advised
        if mask is not None:
            mask.learn(fixed)
        story = replace(story, summary=replace(summary, action=advice.action))
    at_s = outcome.plan.duration_s if story.wrong is None else story.wrong.at_s
    network, period = outcome.plan.network_at(at_s), describe_period(outcome.plan, at_s)
    if mask is None:
        return story, network, period
    masked_story = replace(mask.data(story), assumptions=anonymized(story.assumptions))
    # The diagram does not show images, and their masked sources would be invalid.
    return masked_story, mask.data(replace(network, images=())), period


def _before_and_after(runs: Sequence[StoredRun]) -> tuple[StoredRun, StoredRun] | None:
    """Order two runs of one scenario file as a (faulty run, fixed run) pair.

    The runs are identified by the roles of their variants if possible, and otherwise by their results. Return
    None if the runs do not form such a pair.
    """
    if len(runs) != 2:
        return None
    first, second = (run.outcome for run in runs)
    if first.plan.file != second.plan.file or first.backend != second.backend:
        return None
    for before, after in (runs, runs[::-1]):
        roles = before.outcome.plan.role, after.outcome.plan.role
        ended = before.outcome.status, after.outcome.status
        if roles == ("fault", "fix") or (None in roles and ended == (Status.FAILED, Status.PASSED)):
            return before, after
    return None


def _title(results: Sequence[Result]) -> str:
    return f"{len(results)} runs" if len(results) != 1 else results[0].title


# Render the page for one run, or for a fault and its fix side by side.
#
# This module performs no I/O. Text from files, devices and customers is escaped by ``templating``.


def render_run_page(
    story: RunTimeline,
    picture: Diagram,
    *,
    before: tuple[RunTimeline, Diagram] | None = None,
    test: Result | None = None,
) -> str:
    """Return the HTML page for a run.

    If the run demonstrates a fix, pass the run of the faulty network as ``before`` to display both runs side
    by side. If a test controlled the lab, pass its result as ``test``.
    """
    story = _with_test_result(story, test)
    shown_runs = ((story, picture),) if before is None else (before, (story, picture))
    runs = [_run(*run, test) for run in shown_runs]
    return render_template(
        "run.html",
        title=story.title if test is None else test.name,
        test=test,
        styles=("chart.css", "run.css"),
        scripts=("chart.js", "run.js"),
        drawn_styles=(STYLE,),
        data=[playback_data(*run) for run in shown_runs],
        story=story,
        runs=runs,
        duration_s=max(shown.duration_s for shown, _ in shown_runs),
    )


def _run(story: RunTimeline, picture: Diagram, test: Result | None) -> dict[str, object]:
    """Return the template variables for one run."""
    timeline = timeline_of(story, picture)
    wrong = story.wrong
    is_alarming = story.status is None or any(
        verdict.status is not Status.PASSED for verdict in story.verdicts
    )
    if test is not None:
        is_alarming = test.state != "passed"
    return {
        "story": story,
        "is_expected": not is_alarming,
        "conditions": {interval.condition.value for _, interval in drawn_conditions(story, picture)},
        "picture": picture,
        "drawn": Markup(svg(picture)),  # noqa: S704  svg() escapes all text
        "timeline": timeline,
        "sections": (*timeline.clusters, TrackGroup(title="Devices", tracks=timeline.tracks)),
        "is_late": any(
            item.first_wrong.what == LATE
            for item in story.verdicts
            if item.first_wrong and item.explanation == wrong
        ),
        "latency_plots": latency_plots(story),
        "hops": format_hops(wrong) if wrong else (),
        "surprise": tuple(contradiction_notes(wrong)) if wrong else (),
    }
