"""The races that withhold the pass of a lab whose network the model cannot reproduce."""

from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Started, TableUpdate
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.net.protocols.causes import CauseKind, TableChangeCause
from _mcast.plan.build import build_variants
from _mcast.review.other_runs import with_failing_run
from _mcast.review.other_seeds import find_untried_races
from _mcast.review.variations import Variations

SCENARIO = """\
scenario: A Linux bridge learns a member again
seed: {seed}
duration: 300s
network:
  switches: {{sw: {{profile: linux-bridge}}}}
  routers: {{r1: {{on: sw, querier: {{version: 2, query_interval: 100s, startup_interval: 100s}}}}}}
  nodes: {{n1: {{on: sw}}, n2: {{on: sw}}}}
traffic: {{feed: {{group: 239.1.1.1, senders: n1, receivers: n2}}}}
timeline: [{steps}]
expect: [{{deliver: feed, {window}, result: all}}]
"""
OUTAGE = "{at: 50s, link_down: [n2, sw]}, {at: 60s, link_up: [n2, sw]}"
OUTAGE_DURING_DELAY = "{at: 100s, link_down: [n2, sw]}, {at: 100.1s, link_up: [n2, sw]}"
REJOIN = "{at: 50s, leave: {node: n2, stream: feed}}, {at: 101s, join: {node: n2, stream: feed}}"


def planned(steps, window, seed=1):
    text = SCENARIO.format(steps=steps, window=window, seed=seed)
    ((variant, plan),) = build_variants(Path("case.scenario.yaml"), text=text)
    return variant, plan


def as_recorded_by_a_lab(record):
    if isinstance(record, Started):
        return replace(record, backend="virtual")
    if isinstance(record, TableUpdate):
        cause = TableChangeCause(kind=CauseKind.READ_FROM_LINUX_BRIDGE)
        return replace(record, at_s=record.at_s + 0.02, cause=cause)
    return record


def passing_lab(steps, window):
    """Return the first passing run of the model, in the form that a lab would record it."""
    runs = (predict(planned(steps, window, seed)[1]) for seed in range(1, 20))
    run = next(item for item in runs if item.outcome.status is Status.PASSED)
    verdicts = tuple(replace(verdict, assumptions=()) for verdict in run.outcome.verdicts)
    lab = replace(run.outcome, backend="virtual", virtual=False, verdicts=verdicts)
    return lab, History(map(as_recorded_by_a_lab, run.records), lab.plan), run.outcome


@pytest.mark.parametrize(
    ("steps", "window", "causes"),
    [
        (OUTAGE, "from: 109s", ["response-time"]),
        (OUTAGE, "from: 111s", []),
        (OUTAGE, "until: 49s", []),
        (OUTAGE_DURING_DELAY, "from: 150s", ["response-time"]),
        (OUTAGE_DURING_DELAY, "from: 211s", []),
        (REJOIN, "from: 102s", []),
    ],
)
def test_window_must_begin_after_the_latest_possible_report(steps, window, causes):
    lab, history, _ = passing_lab(steps, window)
    assert [item.parameter("cause") for item in find_untried_races(lab, history, None)] == causes


def test_race_that_the_model_shows_too_is_left_to_its_seeds():
    lab, history, predicted = passing_lab(OUTAGE, "from: 109s")
    assert not list(find_untried_races(lab, history, predicted))


def test_lab_is_withheld_if_the_model_fails_only_with_some_seeds():
    lab, _, _ = passing_lab(OUTAGE, "from: 105s")
    candidates = (planned(OUTAGE, "from: 105s", seed) for seed in range(1, 20))
    variant, plan = next(item for item in candidates if predict(item[1]).outcome.status is Status.FAILED)
    outcome = with_failing_run(replace(lab, plan=plan), History((), plan), None, Variations(variant, plan))
    assert [item.parameter("cause") for item in outcome.counterexamples] == ["repetition"]
