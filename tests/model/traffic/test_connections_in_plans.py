"""The validation of connection probes, which only a lab can run."""

import pytest

from _mcast.engine.model.limits import refusals
from _mcast.errors import ScenarioError
from support.scenarios.predicted import plan_of

SCENARIO = """
    scenario: connections
    source: made for this test
    network:
      switches: {sw: {profile: class-d}}
      nodes: {n: {count: 3, on: sw}}
    traffic:
      ssh: {connections: {n1: 10.0.0.1, n2: 10.0.0.2}, from: all, protocol: tcp, port: 22, at: [40s]}
    expect:
      - {connects: ssh, at: 30s, except: [[n3, n1]]}
"""


def test_entry_is_probed_at_its_own_times_and_those_of_its_expectations(tmp_path):
    plan = plan_of(tmp_path, SCENARIO)
    (entry,) = plan.connections
    assert entry.times_s == (30, 40)
    assert entry.pairs == [("n1", "n2"), ("n2", "n1"), ("n3", "n1"), ("n3", "n2")]
    assert plan.duration_s > 40
    assert len(refusals(plan)) == 1


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("n2: 10", "n9: 10"),
        (", port: 22", ""),
        ("connects: ssh", "connects: web"),
        ("[n3, n1]", "[n1, n3]"),
        ("[n3, n1]]", "[n3, n1]], senders: n3, to: n1, result: none"),
        ("[n3, n1]]", "[n3, n1]], to: n3"),
    ],
)
def test_invalid_entry_or_expectation_is_rejected(tmp_path, old, new):
    with pytest.raises(ScenarioError):
        plan_of(tmp_path, SCENARIO.replace(old, new))


@pytest.mark.parametrize(
    ("keys", "evaluated", "must_fail"),
    [
        ("except: [[n3, n1]]", 3, False),
        ("except: [[n3, n1]], result: none", 3, True),
        ("senders: n3, to: n1, result: none", 1, True),
        ("except: [[n1, n2], [n2, n1], [n3, n1], [n3, n2]]", 4, True),
    ],
)
def test_expectation_selects_pairs_that_must_work_or_fail(tmp_path, keys, evaluated, must_fail):
    (expectation,) = plan_of(tmp_path, SCENARIO.replace("except: [[n3, n1]]", keys)).expectations
    assert (4 - len(expectation.excepted), expectation.must_fail) == (evaluated, must_fail)


def plan_with_move(folder, keys):
    steps = f"[{{at: 1s, crash: n3}}, {{at: 2s, move_address: {{{keys}}}}}]"
    return plan_of(folder, f"{SCENARIO}    timeline: {steps}\n")


def test_address_can_move_from_a_crashed_node_but_not_in_the_model(tmp_path):
    plan = plan_with_move(tmp_path, "address: 10.77.0.3, from: n3, to: n1")
    move = plan.actions[-1].move
    assert (move.old_owner, move.new_owner, move.is_announced) == ("n3", "n1", True)
    assert len(refusals(plan)) == 2


@pytest.mark.parametrize(
    "keys",
    [
        "address: 10.77.0.2, to: n1",
        "address: 10.77.0.2, from: n3, to: n1",
        "address: 10.77.0.100, from: n2, to: n1",
        "address: 10.77.0.100, to: n3",
        "address: 10.77.0.100, to: n9",
        "address: 10.77.0.100, from: n1, to: n1",
        "address: 224.0.0.18, to: n1",
    ],
)
def test_invalid_address_move_is_rejected(tmp_path, keys):
    with pytest.raises(ScenarioError):
        plan_with_move(tmp_path, keys)
