"""Bonds in the mode balance-rr in the model."""

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.verdicts.judge import judge_history
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from support.scenarios.predicted import history_of, plan_of
from support.scenarios.round_robin import AGGREGATED, NOT_AGGREGATED, STATIC_CHANNEL


def codes(plan):
    return {assumption.code for assumption in plan.assumptions}


@pytest.mark.parametrize("variant", [*AGGREGATED, *NOT_AGGREGATED])
def test_bond_meets_the_expectations(tmp_path, variant):
    plan = plan_of(tmp_path, STATIC_CHANNEL, variant)

    verdicts = judge_history(history_of(plan), plan.expectations)

    assert {verdict.status for verdict in verdicts} == {Status.PASSED}


@pytest.mark.parametrize("variant", NOT_AGGREGATED)
def test_bond_without_a_static_port_channel_has_an_assumption(tmp_path, variant):
    assert AssumptionCode.LAG_FAULT in codes(plan_of(tmp_path, STATIC_CHANNEL, variant))


def test_lossy_member_has_an_assumption(tmp_path):
    assert AssumptionCode.BOND_HASH in codes(plan_of(tmp_path, STATIC_CHANNEL, "fragments-use-both-members"))


def test_reports_after_an_outage_have_an_assumption(tmp_path):
    resent = plan_of(tmp_path, STATIC_CHANNEL, "reports-are-resent-after-an-outage")
    not_resent = plan_of(tmp_path, STATIC_CHANNEL, "reports-are-not-resent")

    assert codes(resent) - codes(not_resent) == {AssumptionCode.BOND_TIMERS}


def test_independent_ports_with_different_vlans_do_not_work(tmp_path):
    text = STATIC_CHANNEL.replace("Gi4: {}}", "Gi4: {vlan: 20}}\n      vlans: [1, 20]")
    text = text.replace("{on: sw1", "{on: sw1.1")
    plan = plan_of(tmp_path, text, "independent-ports")

    verdicts = judge_history(history_of(plan), plan.expectations)

    assert {verdict.status for verdict in verdicts} == {Status.FAILED}


def test_explanation_names_the_member_that_loses_the_reports(tmp_path):
    plan = plan_of(tmp_path, STATIC_CHANNEL, "reports-need-the-link-monitor")

    stop = explain(history_of(plan), plan.streams[1], "peer", "store", 12.0).stopped_at

    assert "IGMP sent over store:eno1" in stop.cause
