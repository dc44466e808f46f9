"""The page for a support case, which ``mcast diagnose --html`` writes for the customer."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from _mcast.assumptions import AssumptionKind
from _mcast.errors import ExitCode
from _mcast.plan.types.model import Plan
from _mcast.reporting.diagram.model import BoxKind, Diagram, Highlight, HighlightKind
from _mcast.reporting.diagram.svg import STYLE
from _mcast.reporting.html.assumptions import for_customer
from _mcast.reporting.html.chart import Axis, Mark, Track, TrackGroup, membership_section
from _mcast.reporting.html.local_paths import make_path_shortener
from _mcast.reporting.html.picture import MarkedPicture, boxes_of, lay_out_for_customer, mark_picture
from _mcast.reporting.html.templating import render_template, with_code
from _mcast.reporting.timeline.sentences import as_sentence, without_internal_notes
from _mcast.reporting.timeline.summary import format_names, natural_sort_key
from _mcast_site.ingest.configs.read import Configuration
from .content import CaseCause, CaseReport
from .interface_names import with_site_names

_INCIDENT_GAP_S = 600.0
"""Fault events that are further apart than this belong to different incidents."""
_MIN_MARGIN_S = 5.0
_MAX_ROWS = 300
"""The maximum number of events that the table displays at a time."""


def case_page(report: CaseReport, hosts: Sequence[Configuration] = ()) -> str:
    """Return the report on a support case as one self-contained HTML page.

    The diagram takes the names of the interfaces from the configurations of the ``hosts``.
    """
    axis = _axis(report)
    main, alternatives, effects = _split_causes(report)
    names = {source.name for source in report.sources}
    names.update(device for cause in (*report.causes, *report.notes) for device in cause.devices)
    names.update(span.host for span in report.membership)
    shorten = make_path_shortener(_paths(report))
    return render_template(
        "case.html",
        title=shorten(report.title),
        styles=("chart.css", "customer.css", "copy.css"),
        scripts=("chart.js", "customer.js", "copy.js"),
        drawn_styles=(STYLE,),
        report=report,
        main=main,
        alternatives=alternatives,
        effects=effects,
        status=_status(report, main),
        picture=None if report.plan is None else _picture(with_site_names(report.plan, hosts), main),
        axis=axis,
        sections=() if axis is None else _sections(report, axis),
        focus=None if axis is None else _last_incident(report, axis),
        assumptions=for_customer(report.assumptions, shorten),
        sentence=lambda text: with_code(as_sentence(shorten(without_internal_notes(text)), names)),
        shorten=shorten,
        max_rows=_MAX_ROWS,
        format_names=format_names,
    )


def _paths(report: CaseReport) -> Iterator[str]:
    """Yield the paths of the input files that a report mentions, some of them with line numbers."""
    yield from (source.name for source in report.sources)
    yield from (event.location for event in report.events)
    yield from (event.location for event in report.coinciding)
    yield from (item.file for item in report.assumptions if item.kind is not AssumptionKind.VENDOR_DEFAULT)
    for cause in (*report.causes, *report.notes):
        yield from (quote.location for item in (*cause.supports, *cause.against) for quote in item.quotes)


def _split_causes(report: CaseReport) -> tuple[list[CaseCause], list[CaseCause], list[CaseCause]]:
    """Return the main causes, their alternatives and their effects.

    If no cause is probable, every cause that is not an effect counts as a main cause.
    """
    independent = [cause for cause in report.causes if not cause.is_effect] or list(report.causes)
    main = [cause for cause in independent if cause.certainty == "probable"] or independent
    return (
        main,
        [cause for cause in independent if cause not in main],
        [cause for cause in report.causes if cause not in independent],
    )


def _status(report: CaseReport, main: list[CaseCause]) -> tuple[str, str]:
    """Return the CSS class and the text of the overall result."""
    if not main:
        if report.exit_code is ExitCode.PASSED:
            return "passed", "No fault found"
        return "inconclusive", "No conclusion"
    if main[0].certainty == "probable":
        return "failed", "Fault found"
    return "inconclusive", "Several possible causes" if len(main) > 1 else "Cause not confirmed"


def _picture(plan: Plan, main: list[CaseCause]) -> MarkedPicture:
    """Return the diagram, in which the devices and links of the main causes are marked."""
    picture = lay_out_for_customer(plan)
    is_probable = any(cause.certainty == "probable" for cause in main)
    highlight = Highlight(
        kind=HighlightKind.FAULT if is_probable else HighlightKind.SUSPECT,
        boxes=boxes_of(picture, [device for cause in main for device in cause.devices]),
        lines=tuple(dict.fromkeys(line for cause in main for line in _links_of(cause, plan, picture))),
    )
    return mark_picture(picture, (highlight, "Probable fault:" if is_probable else "Possible fault:"))


def _links_of(cause: CaseCause, plan: Plan, picture: Diagram) -> Iterator[int]:
    """Yield the index of each link that is attached to a switch port named in the cause's location."""
    words = set(cause.location.replace(",", " ").split())
    boxes = [picture.boxes[number] for number in boxes_of(picture, cause.devices)]
    for box in (box for box in boxes if box.kind is BoxKind.SWITCH):
        for number, line in enumerate(picture.lines):
            ports = {plan.port_label(*end) for end in line.ends if end[0] in box.devices}
            # The plan has no port for an MLAG peer, or for a link that carries none of its VLANs.
            if box.name in {line.a, line.b} and (ports or set(line.label.split("\n"))) & words:
                yield number


def _axis(report: CaseReport) -> Axis | None:
    """Return a time axis for the time span of the logs, or None if that span is empty."""
    times = [event.time_s for event in report.events if event.time_s is not None]
    times += (time_s for span in report.membership for time_s in (span.start_s, span.end_s))
    if not times or min(times) == max(times):
        return None
    return Axis(start_s=min(times), duration_s=max(times) - min(times), utc_offset_s=report.utc_offset_s)


def _sections(report: CaseReport, axis: Axis) -> list[TrackGroup]:
    spans = report.membership
    size = max(len({span.host for span in spans}), len({name for span in spans for name in span.members}))
    marks: dict[str, list[Mark]] = defaultdict(list)
    for number, event in enumerate(report.events):
        if event.time_s is not None:
            for host in event.hosts or ("",):
                marks[host].append(axis.mark(number, event.severity, event.time_s))
    tracks = tuple(
        Track(lane=host, title=host or "log", kind="node", bands=(), marks=tuple(marks[host]))
        for host in sorted(marks, key=natural_sort_key)
    )
    sections = (
        membership_section("Membership and quorum", spans, size, axis),
        TrackGroup(title="Events", tracks=tracks),
    )
    return [section for section in sections if section.tracks]


def _last_incident(report: CaseReport, axis: Axis) -> tuple[float, float] | None:
    """Return the start and end time of the last incident, including a margin, for the chart to zoom in on.

    Return None if there are no faults, or if the incident covers a large part of the logs' time span.
    """
    faults = sorted(
        event.time_s for event in report.events if event.severity == "fault" and event.time_s is not None
    )
    if not faults:
        return None
    start_s = end_s = faults[-1]
    for time_s in reversed(faults):
        if start_s - time_s > _INCIDENT_GAP_S:
            break
        start_s = time_s
    later = (event.time_s for event in report.events if event.severity == "recovery")
    end_s = max((end_s, *(at_s for at_s in later if at_s is not None and at_s <= end_s + _INCIDENT_GAP_S)))
    margin_s = max(_MIN_MARGIN_S, (end_s - start_s) / 5)
    period = start_s - margin_s, end_s + margin_s
    return period if period[1] - period[0] < axis.duration_s / 10 else None
