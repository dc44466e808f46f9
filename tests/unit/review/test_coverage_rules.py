"""The parts of a run that its expectations leave unchecked, with one row for each case."""

import pytest

from _mcast.review import coverage
from _mcast.review.symptoms import find_remaining_symptoms
from tests.unit.review.small_runs import DELIVERS, LOSES, LOSSY, STREAM, network, planned, predicted

UNTIL_5 = {**DELIVERS, "until": "5s"}
HEALS = {"heals": "feed", "after": "6s", "within": "1s"}
TABLE = {"switch": "sw", "at": "9s", "router_ports": "none"}


def step(at_s, **action):
    return {"at": f"{at_s}s", **action}


def stopping(stop_s):
    return {"feed": {**STREAM, "stop": f"{stop_s}s"}}


@pytest.mark.parametrize(
    ("keys", "expected_s"),
    [
        ({"expect": []}, 0),
        ({"expect": [DELIVERS]}, 10),
        ({"expect": [UNTIL_5, TABLE]}, 9),
        ({"expect": [DELIVERS], "traffic": stopping(7)}, 7),
    ],
)
def test_horizon_is_the_end_of_the_last_evidence(keys, expected_s):
    assert coverage.horizon_s(planned(network=network("class-c"), **keys)[1]) == expected_s


@pytest.mark.parametrize(
    ("steps", "expected_s"),
    [
        ([], None),
        ([step(2, link_down="n2"), step(4, link_down="n1")], 4),
        ([step(2, link_down="n2"), step(4, link_up="n2")], 2),
        ([step(2, link_down="n2"), step(4, link_down="n3")], 2),
        ([step(2, link_down="n2"), step(9, link_down="n1")], 2),
        ([step(4, restart_switch="sw")], 4),
        ([step(4, shutdown="n2")], 4),
        ([step(4, forge={"node": "n3", "query": {}})], 4),
    ],
)
def test_last_fault_is_the_last_harmful_step_that_affects_the_hosts(steps, expected_s):
    _, plan = planned(network=network("class-c"), timeline=steps, expect=[DELIVERS])
    fault = coverage.last_fault(plan, 8.0, ("n1", "n2"))
    assert (fault and fault.at_s) == expected_s


@pytest.mark.parametrize(
    ("role", "last", "times"),
    [
        ("control", step(4, link_up="n2"), []),
        ("control", step(5, link_up="n2"), ["5 s"]),
        ("fault", step(5, link_up="n2"), []),
        ("fault", step(6, link_down="n3"), ["6 s"]),
    ],
)
def test_step_after_all_expectations_is_unchecked(role, last, times):
    variant, plan = planned(role=role, timeline=[step(1, link_down="n2"), last], expect=[UNTIL_5])
    assert [doubt.parameter("at") for doubt in coverage.find_unchecked_steps(variant, plan)] == times


@pytest.mark.parametrize(
    ("stop_s", "expect", "count"),
    [
        (6, [DELIVERS], 0),
        (4, [DELIVERS], 1),
        (4, [DELIVERS, TABLE], 0),
        (4, [TABLE, {**DELIVERS, "until": "10s"}], 1),
        (7, [{**DELIVERS, "from": "5s"}], 1),
        (8, [{**DELIVERS, "from": "5s"}], 0),
    ],
)
def test_window_is_idle_if_its_stream_stops_in_the_first_half(stop_s, expect, count):
    variant, plan = planned(network=network("class-c"), traffic=stopping(stop_s), expect=expect)
    assert len(list(coverage.find_idle_windows(variant, plan))) == count


@pytest.mark.parametrize(
    ("steps", "count"),
    [
        ([], 1),
        ([step(3, link_down="n3"), step(6, link_up="n3")], 0),
        (
            [
                step(0.5, link_down="n3"),
                step(1.5, link_up="n3"),
                step(5, impair={"between": ["n2", "sw"], "delay": "1ms"}),
            ],
            1,
        ),
        (
            [step(3, leave={"node": "n3", "stream": "feed"}), step(6, join={"node": "n3", "stream": "feed"})],
            0,
        ),
    ],
)
def test_recovery_is_untested_without_an_interruption_after_the_last_fault(steps, count):
    _, history = predicted(timeline=steps, expect=[DELIVERS, HEALS])
    assert len(list(coverage.find_untested_recoveries(history))) == count


@pytest.mark.parametrize(("bound", "count"), [({}, 1), ({"duplicates": {"at_most": 99}}, 0)])
def test_duplicates_are_reported_once_unless_they_are_bounded(bound, count):
    router = {"nics": {"eth0": {"on": "a"}, "eth1": {"on": "b"}}, "routes": [{"from": "eth0", "to": "eth1"}]}
    variant, history = predicted(
        network={
            "switches": {"a": {"profile": "unmanaged"}, "b": {"profile": "unmanaged"}},
            "routers": {"r1": router, "r2": router},
            "nodes": {"n1": {"on": "a"}, "n2": {"on": "a"}, "n3": {"on": "b"}},
        },
        traffic={"feed": {**STREAM, "ttl": 8}},
        expect=[DELIVERS, {**UNTIL_5, **bound}],
    )
    assert len(list(coverage.find_duplicates(variant, history))) == count


@pytest.mark.parametrize(
    ("in_fault", "in_fix", "change", "nodes"),
    [
        (LOSES, {**DELIVERS, "to": "n2"}, LOSSY, ["n3"]),
        ({**DELIVERS, "result": "none"}, {**DELIVERS, "to": "n2"}, LOSSY, ["n3"]),
        ({"stops": "feed", "between": ["1s", "5s"]}, {**DELIVERS, "to": "n2"}, LOSSY, ["n3"]),
        (LOSES, LOSES, LOSSY, []),
        (LOSES, {**DELIVERS, "to": "n2"}, {}, []),
        (DELIVERS, {**DELIVERS, "to": "n2"}, LOSSY, []),
        ({**LOSES, "to": "idle"}, {**DELIVERS, "to": "n2"}, LOSSY, []),
    ],
)
def test_symptom_remains_for_a_member_that_the_fix_neither_repairs_nor_checks(
    in_fault, in_fix, change, nodes
):
    base = {"network": network(), "traffic": {"feed": {**STREAM, "receivers": "n"}}}
    base["network"]["nodes"]["idle"] = {"on": "sw"}
    _, fault = planned(**base, expect=[in_fault])
    _, history = predicted(**base, variants={"fix": {"network": change, "expect": [in_fix]}})
    assert [doubt.parameter("nodes") for doubt in find_remaining_symptoms(fault, history)] == nodes
