"""Export a diagram for draw.io (diagrams.net), with movable boxes and links that stay attached.

The format is described at https://www.drawio.com/docs/reference/file-format/. Labels are plain text, because
a style without ``html=1`` does not interpret markup.
"""

from collections.abc import Iterator
from itertools import pairwise
from xml.etree import ElementTree as ET

from .model import Box, BoxKind, Diagram, DiagramLine
from .xml_text import xml_text

_BOX = "strokeColor=#8fa0b3;fontColor=#1c2530;fontSize=11;"
_STYLES = {
    BoxKind.SWITCH: "fillColor=#dce9f8;",
    BoxKind.ROUTER: "rounded=1;fillColor=#fbe6cd;",
    BoxKind.NODE: "rounded=1;fillColor=#f2f4f6;",
}
_CABLE = (
    "endArrow=none;rounded=1;strokeColor=#7b8896;fontColor=#5b6876;fontSize=10;labelBackgroundColor=none;"
)
_FROM_END = 14.0
"""The distance between a link's label and the lower end of the link, in diagram units."""


def drawio(picture: Diagram) -> str:
    """Return the diagram as a ``.drawio`` document."""
    file = ET.Element("mxfile")
    page = ET.SubElement(file, "diagram", id="network", name="Network")
    size = {"pageWidth": f"{picture.width:.0f}", "pageHeight": f"{picture.height:.0f}"}
    model = ET.SubElement(page, "mxGraphModel", {"grid": "1", "gridSize": "10", "page": "1", **size})
    root = ET.SubElement(model, "root")
    ET.SubElement(root, "mxCell", id="0")
    ET.SubElement(root, "mxCell", {"id": "1", "parent": "0"})
    ids = {box.name: f"box-{number}" for number, box in enumerate(picture.boxes)}
    boxes = {box.name: box for box in picture.boxes}
    for box in picture.boxes:
        _add_box(root, box, ids[box.name])
    for number, line in enumerate(picture.lines):
        ends = {"source": ids[line.a], "target": ids[line.b]}
        style = f"{_CABLE}{'' if line.up else 'dashed=1;'}{''.join(_fixed(line, boxes))}{_label_style(line)}"
        cell = _cell(root, f"cable-{number}", line.label, style, {"edge": "1", **ends})
        geometry = ET.SubElement(
            cell, "mxGeometry", {"relative": "1", "x": f"{_label_place(line):.3f}", "as": "geometry"}
        )
        if len(line.points) > 2:
            corners = ET.SubElement(geometry, "Array", {"as": "points"})
            for x, y in line.points[1:-1]:
                ET.SubElement(corners, "mxPoint", x=f"{x:.1f}", y=f"{y:.1f}")
    ET.indent(file)
    return ET.tostring(file, encoding="unicode") + "\n"


def _cell(root: ET.Element, name: str, text: str, style: str, attributes: dict[str, str]) -> ET.Element:
    about = {"id": name, "value": xml_text(text), "style": style, "parent": "1", **attributes}
    return ET.SubElement(root, "mxCell", about)


def _add_box(root: ET.Element, box: Box, name: str) -> None:
    cell = _cell(root, name, "\n".join(box.lines), _STYLES[box.kind] + _BOX, {"vertex": "1"})
    place = {"x": box.x, "y": box.y, "width": box.width, "height": box.height}
    ET.SubElement(
        cell, "mxGeometry", {key: f"{value:.1f}" for key, value in place.items()} | {"as": "geometry"}
    )


def _fixed(line: DiagramLine, boxes: dict[str, Box]) -> Iterator[str]:
    """Yield the points where a link attaches to its boxes, as fractions of their width and height."""
    for name, (x, y), end in ((line.a, line.points[0], "exit"), (line.b, line.points[-1], "entry")):
        box = boxes[name]
        yield f"{end}X={(x - box.x) / box.width:.3f};{end}Y={(y - box.y) / box.height:.3f};{end}Perimeter=0;"


def _label_style(line: DiagramLine) -> str:
    return "verticalAlign=bottom;" if line.is_level else "align=left;spacingLeft=4;"


def _label_place(line: DiagramLine) -> float:
    """Return the position of the label along the link, from -1 at the start to 1 at the end."""
    length = sum(abs(a[0] - b[0]) + abs(a[1] - b[1]) for a, b in pairwise(line.points))
    return 0 if line.is_level else max(-1, 1 - 2 * _FROM_END / (length or 1))
