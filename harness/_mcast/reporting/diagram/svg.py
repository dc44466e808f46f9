"""Render a diagram as standalone SVG that supports light and dark themes, printing and screen readers.

Each box is a ``g.box`` element with a class for its kind and a ``data-devices`` attribute, which lists names
from the plan. Each link is a ``g.cable`` element with a ``data-ends`` attribute, which lists ``device:port``
pairs. Both lists are separated by spaces. A page can add classes to these elements and style them, and can
override the colours, which are CSS custom properties.
"""

from collections.abc import Iterator, Sequence
from html import escape
from itertools import pairwise

from .model import BADGE_SLOT, STATE_SLOT, STATUS_SLOT, Box, Diagram, DiagramLine, Highlight, HighlightKind
from .sizes import BADGE_WIDTH, LINE_HEIGHT, NAME_HEIGHT
from .xml_text import xml_text

STYLE = """
.network { --paper: #fff; --ink: #1c2530; --faint: #5b6876; --cable: #7b8896;
  --switch: #dce9f8; --router: #fbe6cd; --node: #f2f4f6; --edge: #8fa0b3; background: var(--paper);
  font: 11px system-ui, -apple-system, "Segoe UI", Roboto, "DejaVu Sans", sans-serif; }
@media (prefers-color-scheme: dark) { .network { --paper: #14181d; --ink: #e8edf2; --faint: #a3b0bd;
  --cable: #77879a; --switch: #1f3a58; --router: #54391a; --node: #262d35; --edge: #5d6f82; } }
@media print { .network { --paper: #fff; --ink: #000; --faint: #333; --cable: #555;
  --switch: #dce9f8; --router: #fbe6cd; --node: #f6f6f6; --edge: #555; } }
.network text { fill: var(--faint); }
.network .name { fill: var(--ink); font-weight: 600; font-size: 13px; }
.network .box rect { stroke: var(--edge); fill: var(--node); }
.network .switch rect { fill: var(--switch); }
.network .router rect { fill: var(--router); }
.network .cable path { fill: none; stroke: var(--cable); stroke-width: 1.5; }
.network .cable.down path { stroke-dasharray: 5 4; }
.network .cable text { paint-order: stroke; stroke: var(--paper); stroke-width: 3px; }
"""
_ROUND = 5.0
"""The corner radius of links."""


def svg(picture: Diagram, highlights: Sequence[Highlight] = ()) -> str:
    """Return the diagram as SVG without an XML declaration, so that it can be embedded in a page.

    Highlighted parts get a class and a symbol, which the page must style.
    """
    return "\n".join(_document(picture, highlights)) + "\n"


def _document(picture: Diagram, highlights: Sequence[Highlight]) -> Iterator[str]:
    width, height = _number(picture.width), _number(picture.height)
    yield (
        f'<svg xmlns="http://www.w3.org/2000/svg" class="network" viewBox="0 0 {width} {height}" '
        f'width="{width}" height="{height}" role="img" aria-label="{_text(picture.title)}">'
    )
    yield f"<title>{_text(picture.title)}</title>"
    yield f"<style>{STYLE}</style>"
    for number, line in enumerate(picture.lines):
        yield from _cable(line, [highlight.kind for highlight in highlights if number in highlight.lines])
    for number, box in enumerate(picture.boxes):
        yield from _box(box, [highlight.kind for highlight in highlights if number in highlight.boxes])
    for highlight in highlights:
        yield from _symbols(picture, highlight)
    yield "</svg>"


def _symbols(picture: Diagram, highlight: Highlight) -> Iterator[str]:
    """Yield the symbols of a highlight, at a bottom corner of each box or, without boxes, on each link."""
    is_right = highlight.kind is HighlightKind.CHANGE
    boxes = (picture.boxes[number] for number in highlight.boxes)
    places = [(box.x + (box.width + 3 if is_right else -3), box.y + box.height + 3) for box in boxes]
    places = places or [_beside(picture.lines[number]) for number in highlight.lines]
    for x, y in places:
        yield (
            f'<g class="symbol{_classes([highlight.kind])}"><circle cx="{_number(x)}" cy="{_number(y)}" '
            f'r="8"/><text x="{_number(x)}" y="{_number(y + 4)}">{highlight.kind.value}</text></g>'
        )


def _beside(line: DiagramLine) -> tuple[float, float]:
    """Return a position on a link that does not overlap the link's label."""
    (x, y), (end_x, end_y) = line.points[-2:]
    if len(line.points) == 2 and abs(y - end_y) < 1:
        return (x + end_x) / 2, y + 7
    return x - 3, y - 2


def _classes(kinds: Sequence[HighlightKind]) -> str:
    return "".join(f" {kind.name.lower()}" for kind in kinds)


def _box(box: Box, kinds: Sequence[HighlightKind]) -> Iterator[str]:
    lines = [line for line in box.lines if not line.startswith(STATUS_SLOT)]
    yield f'<g class="box {box.kind.value}{_classes(kinds)}" data-devices="{_text(" ".join(box.devices))}">'
    yield f"<title>{_text(f'{box.kind.value} ' + ', '.join(lines))}</title>"
    yield (
        f'<rect x="{_number(box.x)}" y="{_number(box.y)}" width="{_number(box.width)}" '
        f'height="{_number(box.height)}" rx="{3 if box.kind.value == "switch" else 8}"/>'
    )
    middle = box.x + box.width / 2
    first = box.y + (box.height - NAME_HEIGHT - LINE_HEIGHT * (len(box.lines) - 1)) / 2 + 12
    for number, line in enumerate(lines):
        name = "" if number else ' class="name"'
        y = _number(first + LINE_HEIGHT * number + (2 if number else 0))
        yield f'<text{name} x="{_number(middle)}" y="{y}" text-anchor="middle">{_text(line)}</text>'
    yield "</g>"


def _cable(line: DiagramLine, kinds: Sequence[HighlightKind]) -> Iterator[str]:
    ends = [f"{device}:{port}" for device, port in line.ends]
    label, slot, _ = line.label.replace(BADGE_SLOT, "").partition(f"\n{STATE_SLOT}")
    classes = ("cable" if line.up else "cable down") + _classes(kinds)
    yield f'<g class="{classes}" data-ends="{_text(" ".join(ends))}">'
    yield f"<title>{_text(f'{line.a} - {line.b}: ' + label.replace(chr(10), ', '))}</title>"
    yield f'<path d="{_path(line.points)}"/>'
    x, y = line.label_at
    for number, words in enumerate(label.split("\n") if line.label else ()):
        left = x + BADGE_WIDTH if not number and line.label.startswith(BADGE_SLOT) else x
        yield f'<text x="{_number(left)}" y="{_number(y + number * LINE_HEIGHT)}">{_text(words)}</text>'
    if slot:
        below = y + (label.count("\n") + 1) * LINE_HEIGHT
        yield f'<text class="state" x="{_number(x)}" y="{_number(below)}"></text>'
    yield "</g>"


def _path(points: tuple[tuple[float, float], ...]) -> str:
    """Return the SVG path data of a link, with rounded corners."""
    words = [f"M{_at(points[0])}"]
    for before, corner, after in zip(points, points[1:], points[2:], strict=False):
        room = min(_ROUND, *(_distance(*pair) / 2 for pair in pairwise((before, corner, after))))
        words.append(
            f"L{_at(_toward(corner, before, room))}Q{_at(corner)} {_at(_toward(corner, after, room))}"
        )
    return "".join((*words, f"L{_at(points[-1])}"))


def _distance(a: tuple[float, float], b: tuple[float, float]) -> float:
    return abs(a[0] - b[0]) + abs(a[1] - b[1])  # lines run along the axes


def _toward(start: tuple[float, float], end: tuple[float, float], length: float) -> tuple[float, float]:
    share = length / (_distance(start, end) or 1)
    return start[0] + (end[0] - start[0]) * share, start[1] + (end[1] - start[1]) * share


def _at(point: tuple[float, float]) -> str:
    return f"{_number(point[0])} {_number(point[1])}"


def _number(value: float) -> str:
    return f"{round(value, 1):g}" if abs(value) < 100_000 else f"{value:.0f}"


def _text(text: str) -> str:
    """Escape text for use in element content and attributes."""
    return escape(xml_text(text))
