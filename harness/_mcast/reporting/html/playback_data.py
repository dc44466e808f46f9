"""Build the data that the script in an HTML report uses to display a run at any point in time.

The data stays compact even for hundreds of nodes. This module has no side effects.
"""

from collections.abc import Iterable, Iterator
from dataclasses import asdict

from ..diagram.model import BADGE_SLOT, STATUS_SLOT, BoxKind, Diagram, DiagramLine
from ..timeline.model import (
    ConditionInterval,
    PairTimeline,
    ReceptionInterval,
    RunTimeline,
    TimelineEventKind,
)
from .path_highlight import highlighted_path
from .timeline import by_stream

_NO_PAIR = -1


def playback_data(story: RunTimeline, picture: Diagram) -> dict[str, object]:
    """Return the data that the HTML report's script needs to replay a run.

    Diagram boxes, links, events and the reception histories of sender-receiver pairs are referenced by index.
    """
    titles = {lane.name: lane.title for lane in story.lanes}
    order = {lane.name: number for number, lane in enumerate(story.lanes)}
    patterns: dict[tuple[ReceptionInterval, ...], int] = {}
    switches = {
        device: box.name for box in picture.boxes if box.kind is BoxKind.SWITCH for device in box.devices
    }
    wrong = story.wrong
    return {
        "duration": story.duration_s,
        "boxes": [
            {
                "kind": box.kind.value,
                "devices": box.devices,
                "at": (box.x, box.y, box.width, box.height),
                "status": STATUS_SLOT in box.lines,
            }
            for box in picture.boxes
        ],
        "conditions": [
            (
                number,
                interval.port != "",
                interval.condition.value,
                interval.label,
                interval.from_s,
                min(interval.until_s, story.duration_s),
            )
            for number, interval in drawn_conditions(story, picture)
        ],
        "lines": [_line(line, switches) for line in picture.lines],
        "known": [
            (state.switch, state.fact.value, state.port, state.what, state.from_s, state.until_s, state.label)
            for state in story.known
        ],
        "streams": [
            {"name": name, "group": group, **_cells(pairs, patterns, order)}
            for (name, group), pairs in by_stream(story).items()
        ],
        "patterns": [
            [(span.from_s, span.until_s, span.reception.value) for span in spans] for spans in patterns
        ],
        "events": [(event.at_s, titles.get(event.lane, ""), event.description) for event in story.events],
        "stops": sorted(
            {event.at_s for event in story.events if event.kind is not TimelineEventKind.REPORT}
            | {interval.from_s for interval in story.conditions}
        ),
        "wrong": None
        if wrong is None
        else {
            "at": wrong.at_s,
            "streams": ((wrong.stream, wrong.group), (f"{wrong.stream} (unicast)", "")),
            "sender": wrong.sender,
            "receiver": wrong.receiver,
            "way": asdict(highlighted_path(wrong, picture)),
        },
    }


def drawn_conditions(story: RunTimeline, picture: Diagram) -> Iterator[tuple[int, ConditionInterval]]:
    """Yield the conditions of the devices and links in a diagram, each with the index of its box or line."""
    numbers = {}
    for number, box in enumerate(picture.boxes):
        numbers[(box.name, ""), ("", "")] = [number]
    for number, line in enumerate(picture.lines):
        for ends in zip(line.ends[::2], line.ends[1::2], strict=True):
            numbers.setdefault(ends, []).append(number)  # The lines of an MLAG have the same ends.
    for interval in story.conditions:
        for number in numbers.get(((interval.device, interval.port), interval.peer), ()):
            yield number, interval


def _line(line: DiagramLine, switches: dict[str, str]) -> dict[str, object]:
    """Return the playback data for a link in the diagram.

    The data holds the switch ports whose badges go before and after the label, and the label's position.
    """
    ports = line.label.partition("\n")[0]
    first, second = (line.b, line.a) if line.is_reversed else (line.a, line.b)
    has_slots = BADGE_SLOT in ports
    return {
        "before": [end for end in line.ends if has_slots and switches.get(end[0]) == first],
        "after": [end for end in line.ends if has_slots and switches.get(end[0]) == second],
        "at": line.label_at,
        "parts": len(line.ends) // 2,
    }


def _cells(
    pairs: list[PairTimeline], patterns: dict[tuple[ReceptionInterval, ...], int], order: dict[str, int]
) -> dict[str, object]:
    """Return the playback data for a stream's reception matrix.

    The data lists the senders and receivers in timeline row order. For each sender-receiver pair, the data
    holds an index into the list of distinct reception histories.
    """

    def numbered(names: Iterable[str]) -> dict[str, int]:
        in_order = sorted(dict.fromkeys(names), key=lambda name: order.get(name, len(order)))
        return {name: number for number, name in enumerate(in_order)}

    senders = numbered(pair.sender for pair in pairs)
    receivers = numbered(pair.receiver for pair in pairs)
    cells = [[_NO_PAIR] * len(receivers) for _ in senders]
    for pair in pairs:
        number = patterns.setdefault(pair.spans, len(patterns))
        cells[senders[pair.sender]][receivers[pair.receiver]] = number
    return {"senders": list(senders), "receivers": list(receivers), "cells": cells}
