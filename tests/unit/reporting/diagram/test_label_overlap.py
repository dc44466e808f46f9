"""Labels and the badges of the run report cover nothing else in the diagram of any bundled scenario."""

from itertools import combinations, pairwise
from pathlib import Path

import pytest

from _mcast.plan.build import build
from _mcast.reporting.diagram.layout import lay_out
from _mcast.reporting.diagram.sizes import LINE_HEIGHT, text_width
from _mcast.scenario.loader import load
from tests.unit.reporting.diagram.sample_networks import NETWORKS, plan_of

SCENARIOS = Path(__file__).parents[4] / "scenarios"
LONG_NAMES = (
    "{switches: {distribution-switch-in-the-north-hall: {count: 3, profile: cisco-catalyst}}, "
    "links: [[distribution-switch-in-the-north-hall1, distribution-switch-in-the-north-hall2], "
    "[distribution-switch-in-the-north-hall1, distribution-switch-in-the-north-hall3]], "
    "nodes: {hypervisor-with-a-long-name: {count: 14, bond: {mode: active-backup, "
    "on: [distribution-switch-in-the-north-hall2, distribution-switch-in-the-north-hall3]}}}}"
)


def intersect(a, b):
    return a[0] < b[2] and b[0] < a[2] and a[1] < b[3] and b[1] < a[3]


def overlaps(picture):
    """Yield each label that covers a label, a box, a node's badge or a link, or leaves the diagram."""
    labels = []
    for line in picture.lines:
        x, y = line.label_at
        for number, text in enumerate(line.label.split("\n") if line.label else ()):
            baseline = y + number * LINE_HEIGHT
            labels.append((text, (x, baseline - 10, x + text_width(text), baseline + 2)))
    others = []
    for box in picture.boxes:
        right, bottom = box.x + box.width, box.y + box.height
        others.append((box.name, (box.x, box.y, right, bottom)))
        if box.kind.value == "node":
            others.append((f"badge of {box.name}", (right - 5, bottom - 5, right + 9, bottom + 9)))
    for line in picture.lines:
        for (x1, y1), (x2, y2) in pairwise(line.points):
            others.append((f"{line.a} - {line.b}", (min(x1, x2), min(y1, y2), max(x1, x2), max(y1, y2))))
    yield from ((a, b) for (a, one), (b, other) in combinations(labels, 2) if intersect(one, other))
    yield from ((a, b) for a, one in labels for b, other in others if intersect(one, other))
    yield from ((a, "edge") for a, one in labels if min(one) < 0 or one[2] > picture.width)


@pytest.mark.slow
def test_no_label_or_badge_overlaps_in_the_bundled_scenarios():
    files = sorted(SCENARIOS.rglob("*.scenario.yaml"))
    assert len(files) > 100
    plans = [build(load(file).variants[0]) for file in files]
    found = {
        (plan.name, badges): list(overlaps(lay_out(plan, badges=badges)))
        for plan in plans
        for badges in (False, True)
    }
    assert {key: pairs for key, pairs in found.items() if pairs} == {}


@pytest.mark.parametrize("network", [*NETWORKS.values(), LONG_NAMES], ids=[*NETWORKS, "long names"])
def test_no_label_or_badge_overlaps_in_large_networks(network, tmp_path):
    assert list(overlaps(lay_out(plan_of(network, tmp_path), badges=True))) == []
