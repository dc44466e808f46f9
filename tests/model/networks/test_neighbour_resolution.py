"""The choice between neighbour resolution and permanent entries, and the assumptions that follow from it."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.model import Started
from _mcast.analysis.verdicts.judge import judge
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.predict import predict
from _mcast.plan.live_steps import LiveScenario
from _mcast.plan.neighbours import resolves_neighbours
from _mcast.scenario.loader import load
from support.scenarios.predicted import plan_of, records_of
from support.scenarios.swapped_cables import two_networks

SCENARIO = """\
scenario: Unicast between two switches
source: a test
duration: 40s
network:
  switches: {{sw: {{count: 2, profile: class-d{switch}}}}}
  links: chain
  nodes:
    n: {{count: {count}, on: [sw1, sw2]}}
    other: {{{other}}}
traffic: {{mesh: {{mesh: n, group: "{group}"}}}}
timeline: [{steps}]
expect:
  - {{deliver: mesh, by: unicast, result: all}}
  - {{deliver: mesh, by: unicast, until: 9s, result: all}}
  - {{deliver: mesh, result: all}}
"""
ROUTED = """\
scenario: Unicast through a router
source: a test
duration: 40s
network:
  switches: {sw: {count: 2, profile: class-d}}
  routers: {r1: {nics: {eth0: {on: sw1}, eth1: {on: sw2}}}}
  nodes: {n: {count: 2, on: [sw1, sw2]}}
traffic: {mesh: {mesh: n, group: 239.192.0.1}}
timeline: [{at: 10s, linux: {node: r1, commands: [ip link set eth0 address 02:00:00:00:09:09]}}]
expect: [{deliver: mesh, by: unicast, result: all}]
"""
LINUX = "on: sw1, linux: {commands: [ip link set lo up]}"
SILENCE = "{at: 10s, silence: {between: [sw1, sw2]}}"


def plan_with(folder, **changes):
    values = {"steps": "", "other": "on: sw1", "count": 2, "group": "239.192.0.1", "switch": ""}
    return plan_of(folder, SCENARIO.format(**values | changes))


def causes(plan, backend, *, is_recorded=True):
    """Return the causes that each verdict lists. They do not depend on the deliveries of a run."""
    started = Started(
        scenario=str(plan.file),
        variant=plan.variant,
        backend=backend,
        seed=plan.seed,
        speed=plan.speed,
        kernel="",
        version="",
        wall_clock="",
        plan_digest="",
        resolves_neighbours=(backend != "model" and resolves_neighbours(plan)) if is_recorded else None,
    )
    hosts = tuple(replace(host, firewall=()) for host in plan.hosts)
    records = records_of(replace(plan, actions=(), hosts=hosts))
    codes = {AssumptionCode.PERMANENT_NEIGHBOURS, AssumptionCode.NEIGHBOUR_TIMERS}
    return [
        [item.parameter("cause") or item.code.value for item in verdict.assumptions if item.code in codes]
        for verdict in judge(plan, (started, *records))
    ]


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        ("", []),
        ("{at: 10s, link_down: n2}", []),
        ("{at: 10s, link_down: n2}, {at: 11s, link_up: n2}", ["path-change"]),
        (SILENCE, []),
        (SILENCE + ", {at: 11s, restore: {between: [sw1, sw2]}}", []),
        (SILENCE + ", {at: 20s, restore: {between: [sw1, sw2]}}", ["path-change"]),
        ("{at: 10s, silence: {between: [n1, sw1]}}", []),
        ("{at: 10s, silence: {from: sw1, to: sw2}}", ["one-way-loss"]),
        ("{at: 10s, impair: {between: [sw1, sw2], loss: 30%}}", ["lossy-link"]),
        ("{at: 10s, impair: {between: [sw1, sw2], loss: 1%}}", []),
        ("{at: 10s, impair: {between: [sw1, sw2], loss: 100%, only: multicast}}", []),
        ("{at: 10s, partition: n1}", []),
    ],
)
def test_only_unicast_after_a_relevant_step_lists_the_assumption(tmp_path, steps, expected):
    plan = plan_with(tmp_path, steps=steps)

    assert causes(plan, "model") == [expected, [], []]
    assert causes(plan, "netns", is_recorded=False) == [expected, [], []]
    timers = ["neighbour-timers"] if expected == ["one-way-loss"] else []
    assert causes(plan, "netns") == [timers, [], []]


@pytest.mark.parametrize(("until", "expected"), [("26s", []), ("29s", ["path-change"])])
def test_expected_loss_at_the_end_of_an_outage_depends_on_queued_packets(tmp_path, until, expected):
    plan = plan_with(tmp_path, steps=SILENCE + ", {at: 30s, restore: {between: [sw1, sw2]}}")
    loss = f"  - {{deliver: mesh, by: unicast, from: 11s, until: {until}, result: none}}\n"

    assert causes(plan_of(tmp_path, plan.file.read_text() + loss), "model")[-1] == expected


@pytest.mark.parametrize("transport", ["knet", "udpu", "udp"])
@pytest.mark.parametrize(
    ("cables", "expected"), [(("swb", "swa"), ["other-interface"]), (("swa", "swb"), [])]
)
def test_prediction_with_swapped_cables_is_unverified(tmp_path, transport, cables, expected):
    outcome = predict(plan_of(tmp_path, two_networks(*cables, transport))).outcome

    listed = [item for item in outcome.assumptions if item.code is AssumptionCode.PERMANENT_NEIGHBOURS]
    assert [item.parameter("cause") for item in listed] == expected


@pytest.mark.parametrize(("snooping", "expected"), [("on", ["ipv6-multicast"]), ("off", [])])
def test_ipv6_unicast_depends_on_mld_snooping(tmp_path, snooping, expected):
    plan = plan_with(tmp_path, group="ff15::1", switch=f", mld: {{snooping: {snooping}}}")

    assert causes(plan, "model") == [expected, expected, []]


@pytest.mark.parametrize(
    "changes",
    [
        {"other": LINUX},
        {"other": LINUX, "count": 16},
        {"other": "on: sw1, firewall: {nft: add table arp filter}"},
        {"steps": "{at: 10s, linux: {node: other, commands: [ip link set lo up]}}"},
    ],
)
def test_earlier_releases_resolved_neighbours_if_a_host_had_unknown_behaviour(tmp_path, changes):
    plan = plan_with(tmp_path, **changes)

    assert causes(plan, "netns", is_recorded=False) == [[], [], []]


@pytest.mark.parametrize(("count", "speed"), [(17, 1.0), (2, 200.0)])
def test_lab_that_is_too_large_or_too_fast_lists_the_assumption(tmp_path, count, speed):
    plan = replace(plan_with(tmp_path, other=LINUX, count=count), speed=speed)

    assert not resolves_neighbours(plan)
    assert causes(plan, "netns") == [["unplanned"], ["unplanned"], []]


def test_lab_without_a_timeline_resolves_neighbours(tmp_path):
    variant = load(plan_with(tmp_path).file).variants[0]

    assert resolves_neighbours(LiveScenario(variant=variant, at_rest=True).plan())


def test_next_hop_entries_are_listed_although_hosts_resolve(tmp_path):
    plan = plan_of(tmp_path, ROUTED)

    assert resolves_neighbours(plan)
    assert causes(plan, "netns") == [["path-change"]]


@pytest.mark.parametrize(("speed", "expected"), [(1.0, []), (10.0, ["neighbour-timers"])])
def test_accelerated_lab_lists_the_timers_of_own_interfaces(tmp_path, speed, expected):
    plan = plan_with(tmp_path, other="on: sw1, linux: {commands: [ip link add br0 type bridge]}")

    assert causes(replace(plan, speed=speed), "netns") == [expected, expected, []]
