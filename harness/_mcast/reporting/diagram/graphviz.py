"""Export a diagram for Graphviz. ``dot`` computes a new layout with its own rules and options.

The language is described at https://graphviz.org/doc/info/lang.html. Only quotes and backslashes are special
in quoted strings, and labels also interpret HTML entities.
"""

from collections.abc import Iterator

from _mcast.terminal import replace_unprintable
from .model import Box, BoxKind, Diagram

_MAX_SIDE_BY_SIDE = 20
"""The maximum number of boxes for a top-down Graphviz layout.

A larger diagram is laid out from left to right, because Graphviz puts all nodes of a switch in one rank.
"""
_STYLES = {
    BoxKind.SWITCH: 'style=filled, fillcolor="#dce9f8"',
    BoxKind.ROUTER: 'style="rounded,filled", fillcolor="#fbe6cd"',
    BoxKind.NODE: 'style="rounded,filled", fillcolor="#f2f4f6"',
}


def dot(picture: Diagram) -> str:
    """Return the diagram in the DOT language."""
    return "\n".join(_lines(picture)) + "\n"


def _lines(picture: Diagram) -> Iterator[str]:
    yield "graph network {"
    grows = "LR" if len(picture.boxes) > _MAX_SIDE_BY_SIDE else "TB"
    yield f"  graph [label={_label(picture.title)}, labelloc=t, rankdir={grows}, fontname=sans]"
    yield '  node [shape=box, color="#8fa0b3", fontname=sans, fontsize=11]'
    yield '  edge [color="#7b8896", fontname=sans, fontsize=9]'
    for box in picture.boxes:
        yield f"  {_quoted(box.name)} [label={_box_label(box)}, {_STYLES[box.kind]}]"
    for line in picture.lines:
        look = "" if line.up else ", style=dashed"
        yield f"  {_quoted(line.a)} -- {_quoted(line.b)} [label={_label(line.label)}{look}]"
        if line.is_level:
            yield f"  {{ rank=same; {_quoted(line.a)}; {_quoted(line.b)} }}"
    yield "}"


def _box_label(box: Box) -> str:
    return _label("\n".join(box.lines))


def _quoted(text: str) -> str:
    text = text.replace("\\", "\\\\").replace('"', '\\"')
    return f'"{text}"'


def _label(text: str) -> str:
    """Escape text so that Graphviz displays it literally. Unprintable characters become spaces."""
    visible = "\n".join(map(replace_unprintable, text.split("\n")))
    return _quoted(visible.replace("&", "&amp;")).replace("\n", "\\n")
