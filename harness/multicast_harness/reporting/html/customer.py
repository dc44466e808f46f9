"""The customer report, which explains the fault, the fix, and the impact until the fix is applied.

It contains no harness internals, such as commands, paths or notes on profiles. The fix is passed in as
``Advice``.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from functools import partial

from markupsafe import Markup

from multicast_harness.reporting.diagram.model import Diagram
from multicast_harness.reporting.diagram.svg import STYLE, svg
from multicast_harness.reporting.html.templating import render_template
from multicast_harness.reporting.timeline.model import RunTimeline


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
    """The changes to one device, or to several identical devices.

    ``by_hand`` lists the changes for which no commands are known.
    """

    name: str
    title: str
    typed: str
    changes: tuple[Change, ...]
    by_hand: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Advice:
    """The recommended fix for a fault.

    ``format_forecast`` and ``meanwhile`` describe the loss before and during the change. ``names`` explains
    the upper-case placeholders in the commands. ``proof`` describes how the fix was verified.
    """

    devices: tuple[Device, ...]
    until_then: tuple[str, ...] = ()
    meanwhile: tuple[str, ...] = ()
    names: Mapping[str, str] = field(default_factory=dict)
    proof: str = ""


def customer_page(story: RunTimeline, picture: Diagram, advice: Advice | None) -> str:
    """Return the page as HTML. Without advice, it describes the fault and states that no fix is known."""
    devices = {name for box in picture.boxes for name in (box.name, *box.devices)}
    return render_template(
        "customer.html",
        title=story.title,
        styles=("customer.css",),
        drawn_styles=(STYLE,),
        story=story,
        drawn=Markup(svg(picture)),  # noqa: S704  svg() escapes all text
        advice=advice,
        sentence=partial(_sentence, devices=devices),
    )


def _sentence(text: str, devices: Collection[str] = ()) -> str:
    """Capitalise and punctuate a phrase. A leading device name is not capitalised."""
    first, _, _ = text.partition(" ")
    begun = text[:1].upper() + text[1:] if first.isalpha() and first not in devices else text
    return begun if begun.endswith((".", "!", "?", ":")) else f"{begun}."
