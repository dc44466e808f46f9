"""The network diagrams of reports. The customer and case reports have a static one that marks the fault."""

from collections.abc import Collection
from dataclasses import dataclass, replace

from markupsafe import Markup

from _mcast.plan.types.model import Plan
from _mcast.scenario.profiles.loader import load, names
from ..diagram.layout import lay_out_state
from ..diagram.model import GUESSED_PROFILE, Diagram, Highlight
from ..diagram.svg import svg
from ..timeline.model import RunTimeline
from ..timeline.summary import format_names


@dataclass(frozen=True, slots=True, kw_only=True)
class MarkedPicture:
    """A diagram as SVG, with the style and the text of each entry in its legend."""

    svg: Markup
    legend: tuple[tuple[Highlight, str], ...]
    configuration: str = ""


def lay_out_run(story: RunTimeline, plan: Plan, period: str = "") -> Diagram:
    """Like ``lay_out_state``, with space for the states and the badges that the page of a run shows."""
    by_length = sorted(story.conditions, key=lambda interval: len(interval.label))
    states = {(interval.device, interval.port): interval.label for interval in by_length}
    return lay_out_state(plan, period, badges=story.has_multicast, states=states)


def lay_out_for_customer(plan: Plan, period: str = "") -> Diagram:
    """Like ``lay_out_state``, but label the switches with their vendors instead of their profiles."""
    vendors = {profile: _vendor(profile) for profile in {switch.profile for switch in plan.switches}}
    switches = tuple(replace(switch, profile=vendors[switch.profile]) for switch in plan.switches)
    return lay_out_state(replace(plan, switches=switches), period)


def _vendor(profile: str) -> str:
    if profile == GUESSED_PROFILE:
        return profile
    vendor = load(profile).vendor if profile in names() else "none"
    return "switch" if vendor == "none" else vendor


def boxes_of(picture: Diagram, devices: Collection[str]) -> tuple[int, ...]:
    """Return the indices of the boxes that show the given hosts and switches."""
    wanted = set(devices)
    return tuple(number for number, box in enumerate(picture.boxes) if wanted & {box.name, *box.devices})


def mark_picture(picture: Diagram, *highlights: tuple[Highlight, str]) -> MarkedPicture:
    """Draw a diagram with highlights. Each legend entry is a caption followed by the highlighted devices."""
    legend = []
    for highlight, caption in highlights:
        places = [f"the link from {picture.lines[n].a} to {picture.lines[n].b}" for n in highlight.lines]
        if highlight.boxes:
            places.insert(0, format_names({picture.boxes[number].name for number in highlight.boxes}))
        if places:
            legend.append((highlight, f"{caption} {', and '.join(places)}"))
    drawn = svg(picture, [highlight for highlight, _ in legend])
    markup = Markup(drawn)  # noqa: S704  svg() escapes all text
    return MarkedPicture(svg=markup, legend=tuple(legend), configuration=picture.configuration)
