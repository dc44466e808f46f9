"""Frequent MLDv2 queries postpone the reports of Linux hosts, but frequent IGMPv3 queries do not."""

from pathlib import Path

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.review import other_seeds

RESTART = "{at: 15s, restart_switch: sw1}"


def predict_restart(group, from_s, steps=RESTART, interval_s=260):
    """Predict a restart of the root. Its ports forward again at 45 s, and its BPDUs trigger sw2's queries."""
    bridge = "profile: linux-bridge, stp: {mode: stp}, source_filtering: on"
    bridge += f", membership_interval: {interval_s}s"
    text = f"""
        scenario: A restart behind a querier that queries every 2 s
        source: agreement.datagram_agreement
        duration: {from_s + 3}s
        network:
          switches:
            sw1: {{{bridge}}}
            sw2: {{{bridge}, querier: on}}
          nodes: {{n1: {{on: sw2}}, n2: {{on: sw1}}}}
          links: [[sw1, sw2]]
          spanning_tree: {{root: sw1}}
        traffic: {{feed: {{group: "{group}", senders: n1, receivers: n2}}}}
        timeline: [{steps}]
        expect: [{{deliver: feed, from: {from_s}s, result: all}}]
    """
    (plan,) = build_all(Path("case.scenario.yaml"), text=text)
    prediction = predict(plan)
    assert prediction.outcome.status is Status.PASSED
    return prediction


def is_postponed(findings):
    return any(item.parameter("cause") == "postponed-report" for item in findings)


@pytest.mark.parametrize(
    ("group", "from_s", "is_withheld"),
    [("ff15::77", 80, True), ("ff15::77", 105, True), ("ff15::77", 140, False), ("239.1.1.1", 70, False)],
)
def test_postponed_report_withholds_only_a_pass_for_mld_soon_after_the_fault(group, from_s, is_withheld):
    assert is_postponed(predict_restart(group, from_s).outcome.counterexamples) is is_withheld


@pytest.mark.parametrize(
    ("group", "interval_s", "is_withheld"),
    [("ff15::77", 60, True), ("ff15::77", 100, False), ("239.1.1.1", 60, False)],
)
def test_postponed_report_can_let_a_short_membership_expire(group, interval_s, is_withheld):
    outcome = predict_restart(group, 120, steps="", interval_s=interval_s).outcome
    assert is_postponed(outcome.counterexamples) is is_withheld


def test_review_of_a_lab_takes_the_postponed_report_from_the_model():
    prediction = predict_restart("ff15::77", 105)
    history = History(prediction.records, prediction.outcome.plan)
    assert is_postponed([next(other_seeds.find_failing_seeds(prediction.outcome, history))])
