"""The colours of a run's charts agree with its verdicts."""

from pathlib import Path

import pytest

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.reporting.diagram.layout import lay_out
from _mcast.reporting.html.timeline import timeline_of
from _mcast.reporting.timeline.builder import build_timeline

MESH = """\
scenario: Probes by unicast and multicast
duration: 300s
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 3, on: sw1}}
traffic: {probes: {mesh: all, group: 239.192.3.20, interval: 5s}}
variants:
  no-querier: {}
  querier: {network: {switches: {sw1: {querier: on}}}}
  one-cut-off:
    network: {switches: {sw1: {querier: on}}}
    timeline: [{at: 100s, link_down: n3}]
"""
WATCHDOG = Path(__file__).parents[2] / "scenarios/fencing/token-outlasts-the-watchdog.scenario.yaml"


def chart_of(variant, path, text=None):
    (plan,) = [plan for plan in build_all(path, text=text) if plan.variant == variant]
    prediction = predict(plan)
    return timeline_of(build_timeline(plan, prediction.records, prediction.outcome.verdicts), lay_out(plan))


def states_at(tracks, position):
    """Return the names of the bands of each node at a percentage of the run."""
    states = {}
    for track in tracks:
        if track.kind == "node":
            states[track.lane] = {
                band.name for band in track.bands if band.x <= position < band.x + band.width
            }
    return states


@pytest.mark.parametrize(
    ("variant", "first", "last"),
    [
        ("no-querier", "unicast-only", "unicast-only"),
        ("querier", "all", "all"),
        ("one-cut-off", "some", "nothing"),
    ],
)
def test_unicast_probes_do_not_hide_a_total_loss_of_multicast(variant, first, last):
    tracks = chart_of(variant, Path("mesh.scenario.yaml"), MESH).tracks

    assert states_at(tracks, 20) == {node: {"all"} for node in ("n1", "n2", "n3")}
    assert states_at(tracks, 95) == {"n1": {first}, "n2": {first}, "n3": {last}}


@pytest.mark.slow
@pytest.mark.parametrize(("variant", "survivors"), [("long-token", "fenced"), ("default-token", "partial")])
def test_node_that_would_be_fenced_is_not_shown_with_quorum(variant, survivors):
    (cluster,) = chart_of(variant, WATCHDOG).clusters

    assert states_at(cluster.tracks, 40) == {node: {"whole"} for node in ("n1", "n2", "n3")}
    assert states_at(cluster.tracks, 99) == {"n1": {survivors}, "n2": {survivors}, "n3": {"stopped"}}
