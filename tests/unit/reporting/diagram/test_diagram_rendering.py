"""The layout of network diagrams, and their output formats."""

import re
from itertools import combinations, pairwise
from xml.etree import ElementTree as ET

import pytest

from _mcast.reporting.diagram import devices
from _mcast.reporting.diagram.drawio import drawio
from _mcast.reporting.diagram.graphviz import dot
from _mcast.reporting.diagram.layout import lay_out
from _mcast.reporting.diagram.svg import svg
from tests.unit.reporting.diagram.sample_networks import NETWORKS, TITLE, plan_of


@pytest.fixture(params=NETWORKS.values(), ids=NETWORKS)
def plan(request, tmp_path):
    return plan_of(request.param, tmp_path)


def test_boxes_do_not_overlap_and_no_link_crosses_a_box(plan):
    picture = lay_out(plan)
    for a, b in combinations(picture.boxes, 2):
        assert a.x + a.width <= b.x or b.x + b.width <= a.x or a.y + a.height <= b.y or b.y + b.height <= a.y
    for line in picture.lines:
        for (x1, y1), (x2, y2) in pairwise(line.points):
            assert abs(x1 - x2) < 0.2 or abs(y1 - y2) < 0.2
            for box in picture.boxes:
                beside = max(x1, x2) <= box.x + 0.2 or min(x1, x2) >= box.x + box.width - 0.2
                above = max(y1, y2) <= box.y + 0.2 or min(y1, y2) >= box.y + box.height - 0.2
                assert beside or above, f"{line.a} to {line.b} crosses {box.name}"


def test_every_device_and_link_is_drawn_once(plan):
    picture = lay_out(plan)
    drawn = [name for box in picture.boxes for name in box.devices]
    assert sorted(drawn) == sorted(device.name for device in (*plan.switches, *plan.hosts))
    ends = [end for line in picture.lines for end in line.ends]
    ports = [
        (switch.name, port.name) for switch in plan.switches if not switch.is_bond for port in switch.ports
    ]
    assert sorted(end for end in ends if end in set(ports)) == sorted(ports)


def test_links_end_at_their_boxes(plan):
    picture = lay_out(plan)
    boxes = {box.name: box for box in picture.boxes}
    for line in picture.lines:
        for name, (x, y) in ((line.a, line.points[0]), (line.b, line.points[-1])):
            box = boxes[name]
            assert box.x - 0.2 <= x <= box.x + box.width + 0.2
            assert box.y - 0.2 <= y <= box.y + box.height + 0.2


def test_similar_nodes_share_a_box_above_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(devices, "MAX_NODES", 100)
    plan = plan_of(NETWORKS["two hundred nodes"], tmp_path)
    picture = lay_out(plan)
    assert [len(box.devices) for box in picture.boxes] == [1, 200]
    assert len(picture.lines) == 1


def test_title_is_escaped_in_every_format(tmp_path):
    picture = lay_out(plan_of(NETWORKS["one switch"], tmp_path))
    drawn = ET.fromstring(svg(picture))
    assert drawn.find("{http://www.w3.org/2000/svg}title").text == TITLE
    assert not drawn.findall(".//{http://www.w3.org/2000/svg}script")
    label = re.search(r'label="((?:[^"\\]|\\.)*)"', dot(picture)).group(1)
    assert label.replace("\\\\", "\\").replace('\\"', '"').replace("&amp;", "&") == TITLE
    cells = ET.fromstring(drawio(picture)).findall(".//mxCell")
    assert next(cell.get("value") for cell in cells if cell.get("vertex")).startswith("sw1\n")
    assert {cell.get("source") for cell in cells if cell.get("edge")} == {"box-0"}


def test_diagram_is_deterministic(plan):
    assert svg(lay_out(plan)) == svg(lay_out(plan))


def test_svg_references_no_external_resources(tmp_path):
    text = svg(lay_out(plan_of(NETWORKS["one switch"], tmp_path)))
    assert set(re.findall(r"https?://[^\"]+", text)) == {"http://www.w3.org/2000/svg"}
