"""The search for alternatives varies only the defaults that can reach an expectation, and reads no clock."""

from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.defaults.reach import find_influence
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.batch import cache
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.predict import predict
from _mcast.review import alternatives
from _mcast.review.alternatives import with_alternatives
from support.scenarios.predicted import plan_of

SCENARIO = """\
scenario: A receiver behind an access switch
duration: {duration}
speed: 10
network:
  switches: {{core: {{profile: {profile}, querier: {querier}}}, acc: {{profile: {profile}}}}}
  links: [{{between: [core, acc]{link}}}]
  nodes: {{cam: {{on: core}}, nvr: {{on: acc}}, desk: {{on: core}}}}
traffic: {{video: {{group: 239.20.0.1, senders: cam, receivers: {receivers}, rate: 1/s}}}}
timeline: [{steps}]
expect: [{expect}]
"""
CUT = "{at: 40s, link_down: [core, acc]}"
STOPS = "{stops: video, between: [39s, 41s]}"
NOTHING = "{deliver: video, from: 41s, result: none}"
DEFAULTS = {
    "duration": "90s",
    "profile": "arista",
    "querier": "on",
    "link": "",
    "receivers": "nvr",
    "steps": CUT,
    "expect": STOPS,
}
OTHER_QUERIER = "querier_defaults.other_querier_interval"


@pytest.fixture
def run(tmp_path):
    return lambda **values: predict(plan_of(tmp_path, SCENARIO.format(**DEFAULTS | values)))


def settings(outcome):
    return {item.parameter("setting") for item in outcome.assumptions} - {""}


@pytest.mark.parametrize("step", [CUT, "{at: 40s, power_off: acc}", "{at: 40s, link_down: nvr}"])
def test_isolated_receiver_depends_on_no_default(run, step):
    outcome = run(profile="cisco-catalyst", steps=step, expect=NOTHING).outcome
    assert (outcome.status, outcome.assumptions) == (Status.PASSED, ())


@pytest.mark.parametrize(
    "values",
    [
        {"steps": CUT + ", {at: 80s, link_up: [core, acc]}"},
        {"receivers": "[nvr, desk]"},
        {"expect": NOTHING.replace("41s", "40s")},
        {"link": ", impair: {delay: 1s}"},
    ],
    ids=["link-returns", "other-receiver", "simultaneous-cut", "delayed-datagrams"],
)
def test_defaults_remain_if_a_datagram_could_arrive(run, values):
    assert settings(run(**{"expect": NOTHING} | values).outcome)


@pytest.mark.slow
def test_small_limit_suffices_if_a_switch_loses_power(run):
    outcome = run(steps="{at: 40s, power_off: acc}").outcome
    assert outcome.assumptions
    assert not with_alternatives(outcome, 50).assumptions


def test_default_that_acts_before_the_cut_remains_decisive(run):
    outcome = with_alternatives(run(profile="juniper-ex").outcome, 200)
    assert outcome.status is Status.PASSED
    reversals = [item.parameter("reversed_by") for item in outcome.assumptions]
    assert any("start_delay: 60s" in values for values in reversals)


@pytest.mark.parametrize(
    ("values", "is_inert"),
    [
        ({}, True),
        ({"steps": "{at: 59900ms, link_down: [core, acc]}"}, False),
        ({"steps": ""}, False),
        ({"querier": "{query_interval: 10s, max_response: 2s}", "profile": "juniper-ex"}, False),
    ],
    ids=["expires-after-the-cut", "start-up-counts", "no-cut", "derived-timer-is-shorter"],
)
def test_timeout_is_inert_only_if_neither_value_can_expire(run, values, is_inert):
    prediction = run(**values)
    influence = find_influence(prediction.outcome.plan, prediction.elapsed_s, prediction.records)
    assert influence.is_inert(OTHER_QUERIER, 60.0, is_used=True) is is_inert


def test_unused_default_is_inert_only_if_its_rule_is_exact(run):
    prediction = run()
    influence = find_influence(prediction.outcome.plan, prediction.elapsed_s, prediction.records)
    assert influence.is_inert("learn_router_from_zero", True, is_used=False)
    assert not influence.is_inert("learn_router_from_zero", True, is_used=True)
    assert not influence.is_inert("querier_defaults.start_delay", 125.0, is_used=False)


def test_large_plan_ends_the_search_at_the_same_point_with_a_warm_cache(run, tmp_path, monkeypatch):
    monkeypatch.setattr(cache, "CACHE_AFTER_S", 0)
    monkeypatch.setattr(alternatives, "_WORK_PER_TRIAL", 2)
    outcome = run().outcome
    caches, results = [], []
    for _ in range(2):
        caches.append(cache.Cache(tmp_path / "cache"))
        results.append(with_alternatives(outcome, 200, Batch(cache=caches[-1])))
    assert [item.has_kept for item in caches] == [True, False]
    assert results[0] == results[1]
    assert results[0].assumptions == outcome.assumptions


def _quoted_values(prediction):
    return {item.text for item in prediction.outcome.assumptions}


def test_cache_separates_plans_that_differ_only_in_a_quoted_default(run, tmp_path, monkeypatch):
    monkeypatch.setattr(cache, "CACHE_AFTER_S", 0)
    plan = run().outcome.plan
    items = (
        replace(item, assumption=replace(item.assumption, text="other"))
        for item in plan.conditional_assumptions
    )
    other = replace(plan, conditional_assumptions=tuple(items))
    Batch(cache=cache.Cache(tmp_path / "cache")).answer(_quoted_values, plan)
    assert Batch(cache=cache.Cache(tmp_path / "cache")).answer(_quoted_values, other) == {"other"}


def test_failure_that_a_control_causes_is_not_attributed_to_defaults(run):
    passed = run().outcome
    verdicts = (replace(passed.verdicts[0], status=Status.FAILED),)
    refuted = replace(passed, status=Status.FAILED, verdicts=verdicts)
    assert refuted.assumptions
    assert with_alternatives(refuted, 200) == refuted
