"""The customer report, which explains a network fault, its fix, and its impact until the fix is applied.

The report contains no harness internals, such as harness commands, paths or notes on profiles. The caller
supplies the fix as an ``Advice`` object.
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
    """The configuration changes for one device, or for several identical devices.

    ``by_hand`` lists the changes that must be made manually because no commands are known for them.
    """

    name: str
    title: str
    typed: str
    changes: tuple[Change, ...]
    by_hand: tuple[str, ...] = ()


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


def customer_page(story: RunTimeline, picture: Diagram, advice: Advice | None) -> str:
    """Return the customer report as HTML.

    If ``advice`` is None, the report describes the fault and states that no fix is known.
    """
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
