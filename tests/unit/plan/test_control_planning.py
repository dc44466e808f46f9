"""A control is the fault with the duration, seed and expectations of the fix (reference/controls.md)."""

from dataclasses import replace

import pytest

from _mcast.plan.build import build
from _mcast.plan.controls import InapplicableControlError, plan_control, with_duration
from _mcast.plan.types.model import ExpectProgram
from support.tables import row
from tests.unit.plan.control_plans import CLUSTER, NEW_NODE, NEW_ROUTER, control_of, load_pair

DELIVERS = "{deliver: feed, result: all}"
TWO_STEPS = "timeline: [{at: 20s, link_down: n2}, {at: 80s, link_down: n3}]"


@pytest.mark.parametrize(
    ("fault", "fix", "duration_s", "step_times"),
    [
        row("same duration", TWO_STEPS, "", 100, [20, 80]),
        row("a step after the end is dropped", TWO_STEPS, "duration: 50s", 50, [20]),
        row("the fault is extended", TWO_STEPS, "duration: 200s", 200, [20, 80]),
        row(
            "traffic needs the longer run",
            "traffic: {late: {group: 239.1.1.2, start: 70s}}",
            "duration: 50s",
            100,
            [],
        ),
    ],
)
def test_control_has_the_duration_of_the_fix(fault, fix, duration_s, step_times):
    plan = control_of(DELIVERS, fault, fix).plan
    assert (plan.duration_s, [action.at_s for action in plan.actions]) == (duration_s, step_times)


def test_variant_with_the_wanted_duration_is_not_loaded_again():
    broken, _ = load_pair(DELIVERS, "", "")
    assert with_duration(broken, 100) is broken


@pytest.mark.parametrize(
    ("fault", "speed"),
    [row("an option overrides both files", "", 3), row("the fault sets its own speed", "speed: 7", 7)],
)
def test_control_has_the_seed_and_speed_of_the_run_of_the_fix(fault, speed):
    broken, fixed = load_pair(DELIVERS, fault, "")
    plan = plan_control(fixed, replace(build(fixed), seed=42, speed=3), broken).plan
    assert (plan.seed, plan.speed) == (42, speed)


REPAIR = "timeline: [{at: 30s, name: repair, link_down: n3}]"


@pytest.mark.parametrize(
    ("expect", "fault", "fix", "window"),
    [
        row(
            "a step of the fix",
            "{deliver: feed, result: all, from: repair + 5s, until: repair + 20s}",
            "",
            REPAIR,
            (35, 50),
        ),
        row(
            "after a step of the fix",
            "{deliver: feed, result: all, after: repair, until: 60s}",
            "",
            REPAIR,
            (30, 60),
        ),
        row(
            "the fix sends for a shorter time",
            "{deliver: feed, result: all, from: 10s, until: 90s}",
            "",
            "traffic: {feed: {start: 20s, stop: 60s}}",
            (20, 60),
        ),
    ],
)
def test_window_covers_the_same_times_as_in_the_fix(expect, fault, fix, window):
    (expectation,) = control_of(expect, fault, fix).plan.expectations
    assert (expectation.subject.from_s, expectation.subject.until_s) == window


def test_window_spans_all_streams_of_the_fix():
    traffic = "traffic: {feed: {start: %ds, stop: %ds}, other: {group: 239.1.1.2, start: %ds, stop: %ds}}"
    control = control_of("{load: n2, at_most: 50%}", traffic % (1, 99, 1, 99), traffic % (30, 50, 20, 60))
    (expectation,) = control.plan.expectations
    assert (expectation.subject.from_s, expectation.subject.until_s) == (20, 60)


def test_steps_in_a_pair_of_times_are_resolved():
    control = control_of("{stops: feed, between: [repair, repair + 10s]}", "", REPAIR)
    assert control.omitted == ""
    (expectation,) = control.plan.expectations
    assert (expectation.earliest_s, expectation.latest_s) == (30, 40)


@pytest.mark.parametrize(
    ("expect", "field"),
    [
        row("queries", "{queries: n1, count: 0}", "until_s"),
        row("a period of a cluster", "{cluster: pve, from: 20s, ring: whole}", "at_s"),
        row("a state of a cluster", "{cluster: pve, at: 40s, ring: whole}", "at_s"),
    ],
)
def test_check_ends_with_the_fix_although_the_control_runs_longer(expect, field):
    fault = "traffic: {pve: {corosync: all, transport: knet}, late: {group: 239.1.1.2, start: 70s}}"
    broken, fixed = load_pair(expect, fault, f"{CLUSTER}, duration: 50s")
    fix_plan = build(fixed)
    control = plan_control(fixed, fix_plan, broken).plan
    assert control.duration_s == 100
    assert getattr(control.expectations[0], field) == getattr(fix_plan.expectations[0], field) <= 50


def ping(keys: str) -> str:
    return f"traffic: {{first: {{omping: all, group: 239.9.9.9, port: 5000}}, ping: {{omping: all, {keys}}}}}"


REPORTS = "{reports: ping, loss: {at_most: 0%}}"


@pytest.mark.parametrize(
    ("expect", "fault", "fix", "until_s"),
    [
        row("fewer probes", REPORTS, "count: 80", "count: 20", 20),
        row("more probes", REPORTS, "count: 20", "count: 80", 80),
        row("earlier timeout", REPORTS, "timeout: 80s", "timeout: 20s", 20),
        row("earlier stop", REPORTS, "count: 80", "stop: 20s", 20),
        row("the fix does not check the tool", DELIVERS, "count: 80", "count: 20", 80),
    ],
)
def test_checked_probe_runs_as_long_as_in_the_fix(expect, fault, fix, until_s):
    _, tool = control_of(expect, ping(fault), ping(fix)).plan.tools
    assert min(tool.asks_until_s, tool.stop_s) == pytest.approx(until_s, abs=3)


def test_probe_that_ends_with_the_fix_does_not_continue_in_a_longer_control():
    fault = "traffic: {ping: {omping: all}, late: {group: 239.1.1.2, start: 70s}}"
    (tool,) = control_of(
        f"{DELIVERS}, {REPORTS}", fault, "traffic: {ping: {omping: all}}, duration: 50s"
    ).plan.tools
    assert tool.stop_s <= 50


def test_probe_that_only_the_fix_has_is_omitted():
    control = control_of(f"{DELIVERS}, {REPORTS}", "", ping("count: 20"))
    assert (len(control.plan.expectations), control.plan.tools) == (1, ())
    assert control.omitted


def test_probe_with_the_same_limits_is_unchanged():
    broken, fixed = load_pair(REPORTS, ping("count: 20"), ping("count: 20"))
    assert plan_control(fixed, build(fixed), broken).plan.tools == build(broken).tools


def test_receiver_that_only_the_fix_has_is_omitted():
    fix = f"{NEW_NODE}, traffic: {{feed: {{senders: [n1, n4], receivers: [n2, n3, n4]}}}}"
    control = control_of("{deliver: feed, result: all, senders: [n1, n4], to: [n2, n3, n4]}", "", fix)
    assert control.plan.expectations[0].subject.names == ("n2", "n3")
    assert "n4" in control.omitted


def test_only_the_keys_about_a_new_router_are_omitted():
    expect = "{switch: sw1, at: 20s, groups: {239.1.1.1: [n2, n3]}, router_ports: r1, querier: 10.77.255.1}"
    control = control_of(expect, "", NEW_ROUTER)
    (expectation,) = control.plan.expectations
    assert expectation.groups
    assert expectation.querier
    assert not expectation.router_ports
    assert "r1" in control.omitted


@pytest.mark.parametrize(
    "expect",
    ["{router: r1, at: 20s, querier: 10.77.255.1}", "{queries: n1, count: 2, source: r1}"],
    ids=["every key concerns the router", "the expectation has no separate keys"],
)
def test_expectation_about_a_new_router_is_omitted(expect):
    control = control_of(f"{expect}, {DELIVERS}, {DELIVERS}", "", NEW_ROUTER)
    assert [expectation.subject.senders for expectation in control.plan.expectations] == [("n1",), ("n1",)]
    assert "r1" in control.omitted
    with pytest.raises(InapplicableControlError, match="r1"):
        control_of(expect, "", NEW_ROUTER)


@pytest.mark.parametrize(
    ("expect", "is_named"),
    [
        row("the fix checks its own traffic", "{deliver: extra, result: all}", True),
        row("the fix checks a new router", "{router: r1, at: 20s, querier: 10.77.255.1}", False),
    ],
)
def test_omission_names_traffic_that_only_the_fix_has(expect, is_named):
    fix = f"{NEW_ROUTER}, traffic: {{extra: {{group: 239.1.1.2}}}}"
    assert ("role: control" in control_of(f"{DELIVERS}, {expect}", "", fix).omitted) is is_named


def test_implicit_expectations_about_programs_are_kept():
    programs = "programs: {app: {on: n1, run: [sleep, '1000']}}"
    expectations = control_of(DELIVERS, programs, programs).plan.expectations
    assert [isinstance(expectation, ExpectProgram) for expectation in expectations] == [False, True]
