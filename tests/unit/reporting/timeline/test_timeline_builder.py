"""A story says what the run's records say, in people's words."""

import itertools
from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Reception, Status
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan
from _mcast.reporting.timeline.builder import build_timeline
from _mcast.reporting.timeline.model import LaneKind, RunTimeline, TimelineEventKind

NOBODY_ASKS = """\
scenario: Nobody asks
source: the test
network:
  switches:
    sw1: {profile: juniper-ex}
  nodes:
    n: {count: 4, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, until: 300s, result: all}
variants:
  as-shipped: {}
  querier-on:
    network: {switches: {sw1: {querier: on}}}
"""


def told(folder: Path, text: str, variant: str) -> RunTimeline:
    file = folder / "told.scenario.yaml"
    file.write_text(text)
    plan: Plan = next(plan for plan in build_all(file) if plan.variant == variant)
    prediction = predict(plan)
    assert prediction.outcome.error is None
    return build_timeline(plan, prediction.records, prediction.outcome.verdicts)


def test_membership_expiry_is_reported_as_cause(tmp_path: Path) -> None:
    story = told(tmp_path, NOBODY_ASKS, "as-shipped")
    assert story.status is Status.FAILED
    assert story.answer == (
        'n1 to n4 stopped receiving stream "totem" after about 260 s. '
        "No switch, router or host in the network runs an IGMP querier. "
        "As a result, the group membership of n2 expired on sw1 after 260 s."
    )
    assert [lane.kind for lane in story.lanes] == [LaneKind.SWITCH, *[LaneKind.NODE] * 4]
    lost = [event for event in story.events if event.kind is TimelineEventKind.LOST]
    assert sorted(event.lane for event in lost) == ["n1", "n2", "n3", "n4"]
    assert all(pair.spans[-1].reception is Reception.NOTHING for pair in story.pairs)


def test_timeline_reports_run_without_loss(tmp_path: Path) -> None:
    story = told(tmp_path, NOBODY_ASKS, "querier-on")
    assert story.answer == "All members received every datagram."
    assert story.wrong is None
    queries = [event for event in story.events if event.kind is TimelineEventKind.QUERY]
    assert max(event.count for event in queries) > 1


@pytest.mark.parametrize("variant", ["as-shipped", "querier-on"])
def test_spans_are_ordered_and_contiguous(tmp_path: Path, variant: str) -> None:
    for pair in told(tmp_path, NOBODY_ASKS, variant).pairs:
        ends = [(span.from_s, span.until_s) for span in pair.spans]
        assert all(before[1] == after[0] for before, after in itertools.pairwise(ends))
