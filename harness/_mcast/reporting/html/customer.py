"""The customer report, which explains a network fault, its fix, and its impact until the fix is applied.

The report contains no harness internals, such as harness commands, paths or notes on profiles. The caller
supplies the fix as an ``Advice`` object.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import partial

from _mcast.analysis.explanation.model import HopKind
from _mcast.text import join_names
from ..diagram.model import Diagram, Highlight, HighlightKind
from ..diagram.svg import STYLE
from ..summary import Summary
from ..timeline.model import LaneKind, RunTimeline
from ..timeline.opening import FIND_FIX, summary_of
from ..timeline.sentences import as_sentence, without_internal_notes
from .chart import TrackGroup
from .path_highlight import locate_loss
from .picture import MarkedPicture, boxes_of, mark_picture
from .templating import render_template
from .timeline import Timeline, timeline_of

_MAX_CHANGES_IN_ACTION = 2
_SETTING = re.compile(r"(?P<name>[\w -]+?) (?P<state>on|off|reset to the default)(?P<vlan> in VLAN \d+)?")


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """A change to one device setting, with the steps to apply, undo and verify it."""

    what: str
    lines: tuple[str, ...]
    by_clicks: bool
    keep: tuple[str, ...]
    undo: tuple[str, ...]
    proof: str
    shows: str
    watch: str
    is_verified: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class Device:
    """The configuration changes for one device, or for several identical devices.

    ``by_hand`` lists the changes that must be made manually because no commands are known for them.
    """

    name: str
    title: str
    typed: str
    changes: tuple[Change, ...]
    by_hand: tuple[str, ...] = ()
    members: tuple[str, ...] = ()
    """The names of the individual devices."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Advice:
    """The recommended fix for a network fault.

    ``until_then`` describes the packet loss to expect until the fix is applied, and ``meanwhile`` describes
    the packet loss while the fix is being applied. ``names`` explains the upper-case placeholders in the
    commands. ``proof`` describes how the fix was verified.
    """

    devices: tuple[Device, ...]
    until_then: tuple[str, ...] = ()
    meanwhile: tuple[str, ...] = ()
    names: Mapping[str, str] = field(default_factory=dict)
    proof: str = ""

    @property
    def action(self) -> str:
        """One sentence that names the devices to change, and lists the changes if there are only a few."""
        changes = {
            device.name: [_imperative(change.what) for change in device.changes]
            + [text.partition(": ")[0] for text in device.by_hand]
            for device in self.devices
        }
        distinct = list(dict.fromkeys(what for own in changes.values() for what in own))
        devices = join_names(list(changes) or ["the network"])
        is_uniform = all(set(own) == set(distinct) for own in changes.values())
        if is_uniform and 0 < len(distinct) <= _MAX_CHANGES_IN_ACTION:
            return f"Change the configuration of {devices}: {' and '.join(distinct)}."
        return f"Make {sum(map(len, changes.values()))} changes to the configuration of {devices}."


def customer_page(story: RunTimeline, picture: Diagram, advice: Advice | None) -> str:
    """Return the customer report as HTML.

    If ``advice`` is None, the report describes the fault and states that no fix is known.
    """
    devices = {name for box in picture.boxes for name in (box.name, *box.devices)}
    timeline = timeline_of(story, picture)
    return render_template(
        "customer.html",
        title=story.title,
        styles=("chart.css", "customer.css", "copy.css"),
        scripts=("chart.js", "customer.js", "copy.js"),
        drawn_styles=(STYLE,),
        story=story,
        summary=_summary(story, advice),
        picture=_marked(story, picture, advice),
        details=list(_details(story, devices)),
        axis=timeline.axis,
        sections=timeline.clusters or _reception(timeline),
        advice=advice,
        imperative=_imperative,
        sentence=partial(as_sentence, names=devices),
    )


def _imperative(change: str) -> str:
    """Reword a change such as "querier on" as an instruction. Other descriptions are returned unchanged."""
    found = _SETTING.fullmatch(change)
    if found is None:
        return change
    name = f"the {found['name']}" if "querier" in found["name"] else found["name"]
    verbs = {"on": f"enable {name}", "off": f"disable {name}"}
    return verbs.get(found["state"], f"reset {name} to its default") + (found["vlan"] or "")


def _summary(story: RunTimeline, advice: Advice | None) -> Summary:
    summary = summary_of(story)
    action = summary.action if advice is None else advice.action
    return Summary(
        impact=without_internal_notes(summary.impact),
        cause=without_internal_notes(summary.cause),
        action="No configuration change is known to fix this problem yet." if action == FIND_FIX else action,
    )


def _marked(story: RunTimeline, picture: Diagram, advice: Advice | None) -> MarkedPicture:
    """Mark the place where traffic is lost, and the devices to change."""
    changed = [name for device in advice.devices for name in device.members] if advice else []
    lost = Highlight(kind=HighlightKind.FAULT) if story.wrong is None else locate_loss(story.wrong, picture)
    caption = "Traffic is lost at"
    if not (lost.boxes or lost.lines):
        spans = (span for cluster in story.clusters if cluster.impact for span in cluster.spans)
        last = {span.host: span for span in spans}
        inquorate = [host for host, span in last.items() if span.is_running and not span.is_quorate]
        lost, caption = replace(lost, boxes=boxes_of(picture, inquorate)), "No quorum on"
    return mark_picture(
        picture,
        (lost, caption),
        (Highlight(kind=HighlightKind.CHANGE, boxes=boxes_of(picture, changed)), "Change needed on"),
    )


def _details(story: RunTimeline, devices: Collection[str]) -> Iterator[str]:
    """Yield the switch's forwarding decision and the event that caused it, unless the summary states them."""
    stop = story.wrong.stopped_at if story.wrong else None
    if stop is None or stop.kind is not HopKind.SWITCH:
        return
    cause = without_internal_notes(summary_of(story).cause).lower()
    for reason in map(without_internal_notes, (stop.why, *stop.because[:-1][:1])):
        if reason.lower() not in cause:
            yield as_sentence(reason, devices)


def _reception(timeline: Timeline) -> tuple[TrackGroup, ...]:
    tracks = tuple(
        replace(track, marks=())
        for track in timeline.tracks
        if track.kind == LaneKind.NODE.value and track.bands
    )
    return (TrackGroup(title="Reception", tracks=tracks),) if tracks else ()
