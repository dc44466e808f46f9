"""Render the page for one run, or for a fault and its fix side by side.

This module performs no I/O. Text from files, devices and customers is escaped by ``templating``.
"""

from __future__ import annotations

from markupsafe import Markup

from multicast_harness._internal.analysis.explanation.text import contradiction_notes, format_hops
from multicast_harness._internal.reporting.diagram.model import Diagram
from multicast_harness._internal.reporting.diagram.svg import STYLE, svg
from multicast_harness._internal.reporting.html.chart import Section
from multicast_harness._internal.reporting.html.playback_data import playback_data
from multicast_harness._internal.reporting.html.templating import render_template
from multicast_harness._internal.reporting.html.timeline import timeline_of
from multicast_harness._internal.reporting.timeline.model import RunTimeline


def render_run_page(
    story: RunTimeline, picture: Diagram, *, before: tuple[RunTimeline, Diagram] | None = None
) -> str:
    """Return the HTML page for a run.

    If the run demonstrates a fix, pass the run of the faulty network as ``before`` to display both runs side
    by side.
    """
    shown_runs = ((story, picture),) if before is None else (before, (story, picture))
    return render_template(
        "run.html",
        title=story.title,
        styles=("chart.css", "run.css"),
        scripts=("chart.js", "run.js"),
        drawn_styles=(STYLE,),
        data=[playback_data(*run) for run in shown_runs],
        story=story,
        runs=[_run(*run) for run in shown_runs],
        duration_s=max(shown.duration_s for shown, _ in shown_runs),
        wrong=any(shown.wrong for shown, _ in shown_runs),
    )


def _run(story: RunTimeline, picture: Diagram) -> dict[str, object]:
    """Return the template variables for one run."""
    timeline = timeline_of(story, picture)
    wrong = story.wrong
    return {
        "story": story,
        "picture": picture,
        "drawn": Markup(svg(picture)),  # noqa: S704  svg() escapes all text
        "timeline": timeline,
        "sections": (*timeline.clusters, Section(title="Devices", tracks=timeline.tracks)),
        "hops": format_hops(wrong) if wrong else (),
        "surprise": tuple(contradiction_notes(wrong)) if wrong else (),
    }
