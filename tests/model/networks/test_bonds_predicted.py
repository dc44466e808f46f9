"""Bonds in the model: why what a node does not hear is lost, where a bond has a part in it."""

import textwrap

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.judge import judge_history
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all

RING = """\
    scenario: bonds at a ring
    source: made up
    network:
      spanning_tree: {root: sw1, change_over: 10s}
      switches: {sw: {count: 3, profile: class-c, querier: on}}
      links: [[sw1, sw2], [sw2, sw3], [sw3, sw1]]
      nodes:
        a: {bond: {mode: active-backup, on: [sw2, sw3]}}
        b: {bond: {mode: active-backup, on: [sw3, sw2]}}
    traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
    timeline: [{at: 20s, link_down: [sw1, sw2]}]
    expect: [{deliver: totem, until: 19s, result: all}, {heals: totem, after: 20s, within: 30s}]
    """
STATIC = """\
    scenario: a static bond with a silent cable
    source: made up
    network:
      switches: {sw1: {profile: class-c, querier: on}}
      nodes:
        a: {bond: {mode: balance-xor, on: [sw1, sw1]}}
        b: {on: sw1}
    traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
    timeline: [{at: 10s, silence: {between: ["a:CABLE", sw1]}}]
    expect: [{deliver: totem, from: 299s, until: 300s, result: none}]
    """


@pytest.fixture
def history(tmp_path):
    def made(text):
        path = tmp_path / "bonds.scenario.yaml"
        path.write_text(textwrap.dedent(text), encoding="utf-8")
        (plan,) = build_all(path)
        return History(predict(plan).records, plan)

    return made


def why(history, sender, receiver, at_s):
    found = explain(history, history.plan.streams[0], sender, receiver, at_s)
    return found.stopped_at, found.delivered


def test_bonded_node_does_not_forward_during_stp_convergence(history):
    seen = history(RING)
    stop, delivered = why(seen, "a", "b", 25.0)
    assert delivered is False
    assert "blocked by spanning tree" in " ".join((stop.why, *stop.because))
    assert why(seen, "a", "b", 50.0) == (None, True)


def test_static_bond_loses_queries_hashed_to_silent_member(history):
    """The querier's address ends in 01 and its MAC address too: by layer2 its queries take eno1."""
    stop, delivered = why(history(STATIC.replace("CABLE", "eno1")), "b", "a", 299.0)
    assert delivered is False
    assert "expired" in stop.because[0]
    assert "drops all frames sent over a:eno1 (hash layer2)" in stop.because[-1]


PAIR = """\
    scenario: a bond on two switches
    source: made up
    duration: 60s
    network:
      switches: {sw: {count: 2, profile: class-d}}
      links: chain
      nodes:
        a: {bond: {on: [sw1, sw2], OPTIONS}}
        b: {on: sw1, address: 10.77.0.254}
        c: {on: sw1}
    traffic: {data: {group: 239.1.1.1, senders: a, receivers: c, rate: 1/s}}
    timeline: [STEPS]
    expect: [{deliver: data, from: 20s, until: 25s, result: all}, {deliver: data, from: 50s, result: all}]
    """


def pair(options, steps):
    return PAIR.replace("OPTIONS", options).replace("STEPS", steps)


def test_explanation_names_arp_monitor_of_bond_without_usable_member(history):
    options = "mode: active-backup, arp_interval: 500ms, arp_ip_target: 10.77.0.254, arp_validate: all"
    stop, delivered = why(history(pair(options, "{at: 10s, crash: b}")), "a", "c", 20.0)
    assert delivered is False
    assert "bond on a has had no usable member" in stop.cause
    assert "ARP monitor receives no reply from 10.77.0.254" in stop.cause


def test_explanation_names_downdelay_only_until_failover(history):
    steps = "{at: 10s, link_down: a.eno1}, {at: 30s, link_down: a.eno2}"
    seen = history(pair("mode: active-backup, downdelay: 12s", steps))
    assert "downdelay of 12 s" in why(seen, "a", "c", 20.0)[0].cause
    assert why(seen, "a", "c", 25.0) == (None, True)
    assert "downdelay" not in why(seen, "a", "c", 50.0)[0].cause


def statuses(seen):
    return [verdict.status.value for verdict in judge_history(seen, seen.plan.expectations)]


def test_restarted_lacp_bond_waits_for_updelay(history):
    text = pair("mode: 802.3ad, updelay: 20s", "{at: 10s, restart_node: a}")
    assert statuses(history(text.replace("[sw1, sw2]", "[sw1, sw1]"))) == ["failed", "passed"]


SILENT = '{at: 10s, silence: {between: ["a:eno2", sw2]}}, {at: 30s, restore: {between: ["a:eno2", sw2]}}'
FLAP = "{at: 5s, link_down: a.eno2}, {at: 15s, link_up: a.eno2}"


@pytest.mark.parametrize(
    ("options", "steps", "expected"),
    [
        ("mode: balance-alb", SILENT, "inconclusive"),
        ("mode: balance-tlb", SILENT, "passed"),  # multicast uses the active member
        (
            "mode: balance-alb",
            SILENT.replace('between: ["a:eno2", sw2]', 'from: sw2, to: "a:eno2"'),
            "inconclusive",
        ),
        ("mode: active-backup", SILENT, "passed"),
        ("mode: balance-alb", FLAP, "passed"),
        ("mode: balance-alb, downdelay: 6s", "{at: 18s, link_down: a.eno2}", "inconclusive"),
    ],
)
def test_pass_is_inconclusive_while_balancing_bond_uses_faulty_member(history, options, steps, expected):
    assert statuses(history(pair(options, steps))) == [expected, "passed"]


@pytest.mark.parametrize(("updelay", "expected"), [("0s", "inconclusive"), ("35s", "passed")])
def test_updelay_keeps_tlb_unicast_off_blocking_port(history, updelay, expected):
    text = pair(f"mode: balance-tlb, updelay: {updelay}", FLAP)
    text = text.replace("[sw1, sw2]", '[sw1, "sw2:g1"]').replace("group: 239.1.1.1,", "mesh: [a, c],")
    text = text.replace("senders: a, receivers: c, rate: 1/s", "group: 239.1.1.1").replace(
        "data, from", "data, by: unicast, from"
    )
    text = text.replace(
        "{sw: {count: 2, profile: class-d}}",
        "{sw1: {profile: class-d}, sw2: {profile: class-d, ports: {g1: {portfast: off}}}}",
    )
    assert statuses(history(text)) == [expected, "passed"]


def test_faulty_member_of_a_second_balancing_bond_is_inconclusive(history):
    text = """
        scenario: Two balancing bonds
        source: a test
        network:
          switches: {sw1: {profile: class-d}, sw2: {profile: class-d}}
          links: [[sw1, sw2]]
          nodes: {n: {count: 2, bond: {mode: balance-alb, on: [sw1, sw2]}}}
        traffic: {data: {group: 239.1.1.1, rate: 1/s}}
        timeline: [{at: 5s, silence: {between: ["n2:eno2", sw2]}}]
        expect: [{deliver: data, until: 4s, result: all}, {deliver: data, until: 9s, result: all}]
    """
    assert statuses(history(text)) == ["passed", "inconclusive"]
