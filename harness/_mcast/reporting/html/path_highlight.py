"""Map the path that a datagram took through the network to the boxes and links to highlight in a diagram."""

from dataclasses import dataclass, replace

from _mcast.analysis.explanation.model import Explanation, HopKind
from ..diagram.model import Diagram, Highlight, HighlightKind


@dataclass(frozen=True, slots=True, kw_only=True)
class HighlightedPath:
    """The diagram boxes and lines to highlight for a datagram's path, given by index.

    The fields distinguish the elements that the datagram passed through from the one at which it stopped.
    """

    boxes: tuple[int, ...] = ()
    lines: tuple[int, ...] = ()
    stop_box: int | None = None
    stop_line: int | None = None


def highlighted_path(found: Explanation, picture: Diagram) -> HighlightedPath:
    """Return the datagram's path in the diagram. Devices that are not in the diagram are skipped."""
    box_of = {device: number for number, box in enumerate(picture.boxes) for device in box.devices}
    boxes: list[int] = []
    lines: list[int] = []
    stop_box = stop_line = None
    is_cut = False
    last: tuple[int, tuple[str, str]] | None = None
    for hop in found.hops:
        if hop.kind is HopKind.CABLE:
            is_cut = hop.passes is False
            continue
        box = box_of.get(hop.device)
        if box is None:
            continue
        line = None if last is None else _between(picture, last[0], box, last[1])
        if is_cut:
            stop_line = line
            break
        if line is not None:
            lines.append(line)
        if hop.passes is False and not (hop.kind is HopKind.RECEIVER and found.delivered):
            stop_box = box
            break
        boxes.append(box)
        last = (box, (hop.device, hop.port))
    return HighlightedPath(boxes=tuple(boxes), lines=tuple(lines), stop_box=stop_box, stop_line=stop_line)


def locate_loss(found: Explanation, picture: Diagram) -> Highlight:
    """Return the diagram box or link where a datagram is dropped.

    If nothing drops the datagram, return the first box or link on its path that has random loss.
    """
    if found.stopped_at is None:
        found = replace(found, hops=tuple(replace(hop, passes=bool(hop.passes)) for hop in found.hops))
    path, stop = highlighted_path(found, picture), found.stopped_at
    if stop is not None and path.stop_box is None and path.stop_line is None:
        return _locate_gap(stop.device, picture)
    return Highlight(
        kind=HighlightKind.FAULT,
        boxes=() if path.stop_box is None else (path.stop_box,),
        lines=() if path.stop_line is None else (path.stop_line,),
    )


def _locate_gap(device: str, picture: Diagram) -> Highlight:
    """Return the inactive links of the switch where a path ends, or else the switch itself."""
    boxes = {box.name: number for number, box in enumerate(picture.boxes) if device in box.devices}
    lines = tuple(
        number
        for number, line in enumerate(picture.lines)
        if not line.ends and boxes.keys() & {line.a, line.b}
    )
    return Highlight(kind=HighlightKind.FAULT, boxes=() if lines else tuple(boxes.values()), lines=lines)


def _between(picture: Diagram, start: int, end: int, leaves: tuple[str, str]) -> int | None:
    """Return the index of the diagram link between two boxes, or None if the boxes are not linked.

    Among parallel links, prefer the link on the datagram's egress port.
    """
    names = {picture.boxes[start].name, picture.boxes[end].name}
    found = [number for number, line in enumerate(picture.lines) if {line.a, line.b} == names]
    return next(
        (index for index in found if leaves in picture.lines[index].ends), found[0] if found else None
    )
