"""The races that withhold the pass of a lab whose network the model cannot reproduce."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp, Started, TableUpdate
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.findings import Review
from _mcast.engine.runner.predict import predict
from _mcast.net.protocols.causes import CauseKind, TableChangeCause
from _mcast.plan.build import build_variants
from _mcast.plan.real_switch import with_real_switch
from _mcast.review.other_runs import with_failing_run
from _mcast.review.other_seeds import find_untried_races, needs_other_seeds, with_untried_seeds
from _mcast.review.variations import Variations
from support.tables import row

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
LOST_JOIN = (
    "{at: 50s, leave: {node: n2, stream: feed}}, {at: 59s, silence: {between: [n2, sw]}}, "
    "{at: 60s, join: {node: n2, stream: feed}}, {at: 61s, restore: {between: [n2, sw]}}"
)


def planned(steps, window, seed=1, scenario=SCENARIO):
    text = scenario.format(steps=steps, window=window, seed=seed)
    ((variant, plan),) = build_variants(Path("case.scenario.yaml"), text=text)
    return variant, plan


def as_recorded_by_a_lab(record):
    if isinstance(record, Started):
        return replace(record, backend="virtual")
    if isinstance(record, TableUpdate):
        cause = TableChangeCause(kind=CauseKind.READ_FROM_LINUX_BRIDGE)
        return replace(record, at_s=record.at_s + 0.02, cause=cause)
    return record


def with_renewals(records):
    """Add the answers that only renew an entry, which a lab records but the model omits."""
    reports, members = {}, set()
    for record in records:
        yield record
        if isinstance(record, TableUpdate) and record.table == "member":
            (members.add if record.present else members.discard)((record.switch, record.port))
        elif isinstance(record, Igmp) and record.what.startswith("report"):
            reports[record.switch, record.port] = record
        elif isinstance(record, Igmp) and record.what == "query" and record.at_s > 0:
            places = (place for place in members if place[0] == record.switch)
            yield from (replace(reports[place], at_s=record.at_s + 1) for place in places)


def passing_lab(steps, window, scenario=SCENARIO):
    """Return the first passing run of the model, in the form that a lab would record it."""
    runs = (predict(planned(steps, window, seed, scenario)[1]) for seed in range(1, 20))
    run = next(item for item in runs if item.outcome.status is Status.PASSED)
    verdicts = tuple(replace(verdict, assumptions=()) for verdict in run.outcome.verdicts)
    lab = replace(run.outcome, backend="virtual", virtual=False, verdicts=verdicts)
    return lab, History(map(as_recorded_by_a_lab, with_renewals(run.records)), lab.plan), run.outcome


@pytest.mark.parametrize(
    ("steps", "window", "causes"),
    [
        (OUTAGE, "from: 109s", ["response-time"]),
        (OUTAGE, "from: 111s", []),
        (OUTAGE, "until: 49s", []),
        (OUTAGE_DURING_DELAY, "from: 150s", ["response-time"]),
        (OUTAGE_DURING_DELAY, "from: 211s", []),
        (REJOIN, "from: 102s", []),
        (LOST_JOIN, "from: 66s", ["response-time"]),
        (LOST_JOIN, "from: 111s", []),
    ],
)
def test_window_must_begin_after_the_latest_possible_report(steps, window, causes):
    lab, history, _ = passing_lab(steps, window)
    assert [item.parameter("cause") for item in find_untried_races(lab, history, None)] == causes


TWO_MEMBERS = SCENARIO.replace("n2: {{on: sw}}", "n2: {{on: sw}}, n3: {{on: sw}}").replace(
    "receivers: n2", "receivers: [n2, n3]"
)
RECORDS = TWO_MEMBERS.replace("version: 2", "version: 3")
RELAYING = TWO_MEMBERS.replace("linux-bridge", "class-c, relay_reports_to: all")
CHAIN = (
    TWO_MEMBERS.replace("linux-bridge}}", "linux-bridge}}, desk: {{profile: class-c}}")
    .replace("n3: {{on: sw}}", "n3: {{on: desk}}")
    .replace("traffic:", "  links: [[sw, desk]]\ntraffic:")
)
RESTART = "{at: 50s, restart_switch: sw}"


@pytest.mark.parametrize(
    ("scenario", "steps", "window", "is_suppressed"),
    [
        row("the bridge floods the first answers", TWO_MEMBERS, RESTART, "to: n2, from: 150s", True),
        row("both members have answered by chance", CHAIN, RESTART, "from: 150s", True),
        row("the next query repairs the table", TWO_MEMBERS, RESTART, "to: n2, from: 211s", False),
        row("the window ends before the query", TWO_MEMBERS, RESTART, "to: n2, until: 99s", False),
        row("the bridge already has a querier", TWO_MEMBERS, OUTAGE, "from: 111s", False),
        row("the group has one member", SCENARIO, RESTART, "from: 150s", False),
        row("IGMPv3 has no suppression", RECORDS, RESTART, "from: 150s", False),
        row("the switch always relays reports", RELAYING, OUTAGE, "from: 211s", True),
    ],
)
def test_possible_suppression_withholds_a_lucky_run(scenario, steps, window, is_suppressed):
    lab, history, _ = passing_lab(steps, window, scenario)
    causes = [item.parameter("cause") for item in find_untried_races(lab, history, None)]
    assert causes == (["suppression"] if is_suppressed else [])


def test_report_for_several_groups_is_an_answer_too():
    lab, _, _ = passing_lab(OUTAGE, "from: 109s", SCENARIO.replace("version: 2", "version: 3"))
    records = map(as_recorded_by_a_lab, predict(lab.plan).records)
    unnamed = (replace(item, group="") if isinstance(item, Igmp) else item for item in records)
    races = find_untried_races(lab, History(unnamed, lab.plan), None)
    assert [item.parameter("cause") for item in races] == ["response-time"]


@pytest.mark.parametrize(("window", "causes"), [("from: 110s", ["last-reporter"]), ("from: 240s", [])])
def test_fast_leave_on_a_shared_port_depends_on_the_last_reporter(window, causes):
    shared = CHAIN.replace("class-c", "unmanaged").replace("n2: {{on: sw}}", "n2: {{on: desk}}")
    scenario = shared.replace("linux-bridge", "linux-bridge, fast_leave: on")
    lab, history, _ = passing_lab("{at: 120s, leave: {node: n3, stream: feed}}", window, scenario)
    assert [item.parameter("cause") for item in find_untried_races(lab, history, None)] == causes


@pytest.mark.parametrize(("window", "causes"), [("from: 170s", ["response-time"]), ("from: 211s", [])])
def test_silence_within_the_response_time_can_discard_a_later_answer(window, causes):
    link = "{between: [n2, sw]}"
    steps = f"{OUTAGE}, {{at: 105s, silence: {link}}}, {{at: 160s, restore: {link}}}"
    lab, history, _ = passing_lab(steps, window)
    assert [item.parameter("cause") for item in find_untried_races(lab, history, None)] == causes


@pytest.mark.parametrize(
    ("steps", "window", "is_needed"),
    [
        row("the model confirms the pass", OUTAGE, "from: 111s", False),
        row("only the lab passes", OUTAGE, "from: 61s", True),
        row("no report has changed the table", "", "from: 61s", False),
    ],
)
def test_further_labs_run_only_for_a_delay_that_the_model_cannot_vary(steps, window, is_needed):
    lab, history, _ = passing_lab(steps, "from: 111s")
    plan = planned(steps, window)[1]
    assert needs_other_seeds(replace(lab, plan=plan), history, predict(plan).outcome) is is_needed


def test_race_that_the_model_shows_too_is_left_to_its_seeds():
    lab, history, predicted = passing_lab(OUTAGE, "from: 109s")
    assert not list(find_untried_races(lab, history, predicted))


def test_lab_is_withheld_if_the_model_fails_only_with_some_seeds():
    lab, _, _ = passing_lab(OUTAGE, "from: 105s")
    candidates = (planned(OUTAGE, "from: 105s", seed) for seed in range(1, 20))
    variant, plan = next(item for item in candidates if predict(item[1]).outcome.status is Status.FAILED)
    outcome = with_failing_run(replace(lab, plan=plan), History((), plan), None, Variations(variant, plan))
    assert [item.parameter("cause") for item in outcome.counterexamples] == ["repetition"]


def causes_so_far(scenario, steps, expectation):
    """Return the races of the first passing lab, whose records end with the window as in a Python test."""
    scenario = scenario.replace("deliver: feed, {window}, result: all", "{window}")
    lab, _, _ = passing_lab(steps, expectation, scenario)
    end_s = lab.plan.expectations[0].subject.until_s
    records = map(as_recorded_by_a_lab, with_renewals(predict(lab.plan).records))
    known = (item for item in records if not hasattr(item, "switch") or item.at_s <= end_s)
    history = History(known, lab.plan)
    history.last_at_s = end_s
    return [item.parameter("cause") for item in find_untried_races(lab, history, None)]


EXPIRING = SCENARIO.replace("linux-bridge", "class-c, membership_interval: 120s")
FLOODING = TWO_MEMBERS.replace("linux-bridge", "class-b")
SLOW_ANSWERS = SCENARIO.replace("version: 2", "version: 3, max_response: 60s")
STOP = "{at: 150s, stop_querier: r1}"
ALL = "deliver: feed, result: all"


@pytest.mark.parametrize(
    ("scenario", "steps", "expectation", "is_withheld"),
    [
        row("the entry is about to expire", EXPIRING, STOP, f"{ALL}, from: 200s, until: 222s", True),
        row("the last query still guarantees it", EXPIRING, STOP, f"{ALL}, from: 200s, until: 219s", False),
        row("a late answer exceeds the silence", SCENARIO, OUTAGE, "silence: feed, at_most: 57s", True),
        row("no answer exceeds the silence", SCENARIO, OUTAGE, "silence: feed, at_most: 63s", False),
        row(
            "a late answer exceeds the loss",
            SCENARIO,
            OUTAGE,
            "deliver: feed, from: 90s, until: 190s, result: {loss: {at_most: 16%}}",
            True,
        ),
        row(
            "no answer exceeds the loss",
            SCENARIO,
            OUTAGE,
            "deliver: feed, from: 90s, until: 190s, result: {loss: {at_most: 22%}}",
            False,
        ),
        row("an answer can end the flooding", FLOODING, RESTART, f"{ALL}, from: 60s, until: 101.5s", True),
        row("no query has ended the flooding", FLOODING, RESTART, f"{ALL}, from: 60s, until: 99s", False),
        row("the query allows a later answer", SLOW_ANSWERS, OUTAGE, f"{ALL}, from: 150s", True),
        row("the query's period has ended", SLOW_ANSWERS, OUTAGE, f"{ALL}, from: 162s", False),
    ],
)
def test_expectation_must_hold_without_the_uncertain_entries(scenario, steps, expectation, is_withheld):
    assert bool(causes_so_far(scenario, steps, expectation)) is is_withheld


def test_response_time_comes_from_the_query_if_the_plan_lacks_its_querier():
    lab, history, _ = passing_lab(OUTAGE, "from: 150s", SLOW_ANSWERS)
    history.plan = planned(OUTAGE, "from: 150s")[1]
    assert [item.parameter("cause") for item in find_untried_races(lab, history, None)] == ["response-time"]


@pytest.mark.parametrize(("window", "is_withheld"), [("from: 165s", True), ("from: 171s", False)])
def test_real_switch_is_uncertain_until_the_query_after_a_step_is_answered(window, is_withheld):
    scenario = SCENARIO.replace("linux-bridge", "class-c")
    variant, plan = planned(OUTAGE, window, scenario=scenario)
    lab, _, _ = passing_lab(OUTAGE, window, scenario)
    real = with_real_switch(plan, variant, "sw", {"n1": "e1", "n2": "e2", "r1": "e3"})
    records = (item for item in predict(plan).records if not hasattr(item, "switch"))
    history = History(map(as_recorded_by_a_lab, records), real)
    assert bool(list(find_untried_races(lab, history, None))) is is_withheld


@pytest.mark.parametrize("needs_seeds", [True, False])
def test_lab_without_further_labs_withholds_only_the_pass_of_a_tool(needs_seeds):
    scenario = SCENARIO.replace("traffic: {{", "traffic: {{ping: {{omping: [n1, n2], count: 5}}, ").replace(
        "expect: [", "expect: [{{reports: ping, exit: 0}},\n  "
    )
    lab, _, _ = passing_lab(OUTAGE, "from: 111s", scenario)
    withheld = with_untried_seeds(replace(lab, review=Review(needs_other_seeds=needs_seeds)))
    lines = [item.line for item in withheld.counterexamples]
    assert lines == ([lab.plan.expectations[0].where.line] if needs_seeds else [])


@pytest.mark.parametrize(("until_s", "is_withheld"), [(221, True), (219, False)])
def test_leave_with_group_records_does_not_renew_a_shared_entry(until_s, is_withheld):
    scenario = (
        CHAIN.replace("class-c", "unmanaged")
        .replace("n2: {{on: sw}}", "n2: {{on: desk}}")
        .replace("linux-bridge", "class-c, membership_interval: 120s")
        .replace("version: 2", "version: 3")
    )
    steps = f"{STOP}, {{at: 160s, leave: {{node: n3, stream: feed}}}}"
    lab, history, _ = passing_lab(steps, f"to: n2, from: 200s, until: {until_s}s", scenario)
    report = next(
        item for item in history.switches.until("sw", 1) if getattr(item, "what", "") == "report v3"
    )
    records = (*with_renewals(predict(lab.plan).records), replace(report, at_s=160.02))
    history = History(map(as_recorded_by_a_lab, records), lab.plan)
    assert bool(list(find_untried_races(lab, history, None))) is is_withheld


def test_immediate_answer_to_the_query_of_a_returning_link_is_still_random():
    scenario = re.sub(r"  routers: .*\n", "", SCENARIO).replace("linux-bridge", "linux-bridge, querier: on")
    lab, _, _ = passing_lab(OUTAGE, "from: 71s", scenario)
    records = list(predict(lab.plan).records)
    answer_s = min(
        item.at_s for item in records if getattr(item, "what", "") == "report v2" and item.at_s > 60
    )
    records = [
        replace(item, at_s=60.02) if getattr(item, "at_s", 0) == answer_s else item for item in records
    ]
    plan = planned(OUTAGE, "from: 69s", lab.plan.seed, scenario)[1]
    lab = replace(lab, plan=plan, verdicts=(replace(lab.verdicts[0], expectation=plan.expectations[0]),))
    history = History(map(as_recorded_by_a_lab, with_renewals(records)), plan)
    assert [item.parameter("cause") for item in find_untried_races(lab, history, None)] == ["response-time"]
