"""Frequent MLDv2 queries postpone the reports of Linux hosts, but frequent IGMPv3 queries do not."""

from pathlib import Path

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.review import other_seeds


def predict_restart(group, from_s):
    """Predict a restart of the root. Its ports forward again at 45 s, and its BPDUs trigger sw2's queries."""
    text = f"""
        scenario: A restart behind a querier that queries every 2 s
        source: agreement.datagram_agreement
        duration: {from_s + 3}s
        network:
          switches:
            sw1: {{profile: linux-bridge, stp: {{mode: stp}}, source_filtering: on}}
            sw2: {{profile: linux-bridge, stp: {{mode: stp}}, source_filtering: on, querier: on}}
          nodes: {{n1: {{on: sw2}}, n2: {{on: sw1}}}}
          links: [[sw1, sw2]]
          spanning_tree: {{root: sw1}}
        traffic: {{feed: {{group: "{group}", senders: n1, receivers: n2}}}}
        timeline: [{{at: 15s, restart_switch: sw1}}]
        expect: [{{deliver: feed, from: {from_s}s, result: all}}]
    """
    (plan,) = build_all(Path("case.scenario.yaml"), text=text)
    prediction = predict(plan)
    assert prediction.outcome.status is Status.PASSED
    return prediction


@pytest.mark.parametrize(
    ("group", "from_s", "is_listed"),
    [("ff15::77", 70, True), ("ff15::77", 120, False), ("239.1.1.1", 70, False)],
)
def test_postponed_report_is_an_assumption_only_for_mld_soon_after_the_fault(group, from_s, is_listed):
    causes = [item.parameter("cause") for item in predict_restart(group, from_s).outcome.assumptions]
    assert ("postponed-report" in causes) is is_listed


@pytest.mark.slow
def test_review_exceeds_its_usual_event_budget_to_find_a_postponed_report(monkeypatch):
    prediction = predict_restart("ff15::77", 62)
    monkeypatch.setattr(other_seeds, "_MAX_EVENTS", 2 * prediction.events)
    history = History(prediction.records, prediction.outcome.plan)
    findings = other_seeds.find_failing_seeds(prediction.outcome, history)
    assert any(int(finding.parameter("seed")) > history.plan.seed + 3 for finding in findings)
