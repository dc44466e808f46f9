"""IGMP and MLD proxies in the model: forwarding, explanations and validation."""

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.verdicts.judge import judge_history
from _mcast.analysis.verdicts.model import Status
from _mcast.errors import ScenarioError
from support.scenarios.predicted import history_of, plan_of
from support.scenarios.proxies import HOME_ROUTER, VARIANTS

COMMON = HOME_ROUTER.partition("variants:")[0]
EXPECT = "expect: [{deliver: video, result: all}]\n"
FLOODING = COMMON.replace("unregistered: drop", "snooping: off")
SILENT = "{host: {reports: off}, "


def stop_of(plan, at_s=50.0):
    return explain(history_of(plan), plan.streams[0], "feed", "tv", at_s).stopped_at


@pytest.mark.parametrize("variant", VARIANTS)
def test_proxy_meets_the_expectations(tmp_path, variant):
    plan = plan_of(tmp_path, HOME_ROUTER, variant)

    verdicts = judge_history(history_of(plan), plan.expectations)

    assert {verdict.status for verdict in verdicts} == {Status.PASSED}


@pytest.mark.parametrize(
    ("variant", "at_s", "device", "cause"),
    [
        ("queries-dropped", 50, "isp", "iptables -A INPUT -i wan -p igmp -j DROP"),
        ("reports-lost", 50, "isp", "reports from r1 are lost"),
        ("silent-members", 50, "isp", "reports: off"),
        ("other-querier", 50, "r1", "box (10.2.0.2)"),
        ("querier-stopped", 30, "r1", "stopped at 20"),
    ],
)
def test_explanation_names_the_root_cause(tmp_path, variant, at_s, device, cause):
    stop = stop_of(plan_of(tmp_path, HOME_ROUTER, variant), at_s)

    assert stop.device == device
    assert cause in stop.cause


def test_explanation_follows_a_missing_join_through_two_proxies(tmp_path):
    text = HOME_ROUTER.replace("tv: {on: flat, ", "tv: {host: {reports: off}, on: flat, ")

    assert "reports: off" in stop_of(plan_of(tmp_path, text, "two-proxies")).cause


def test_proxy_without_members_drops_flooded_traffic(tmp_path):
    text = FLOODING.replace("tv: {", f"tv: {SILENT}").replace("box: {", f"box: {SILENT}")

    stop = stop_of(plan_of(tmp_path, text + EXPECT))

    assert (stop.device, stop.rule) == ("r1", "RFC 4605 section 3")


def test_upstream_interface_does_not_inherit_the_querier(tmp_path):
    plan = plan_of(tmp_path, COMMON.replace("proxy: wan", "proxy: wan\n      querier: on") + EXPECT)

    assert not plan.host("r1").querier
    assert plan.host("r1.lan").querier


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("proxy: wan", "proxy: eth0", "available: wan, lan"),
        ("proxy: wan", "proxy: wan\n      routes: on", "its own routes"),
        ("wan: {", "wan: {querier: on, ", "upstream interface"),
        ("        lan: {on: home, address: 10.2.0.5/24}\n", "", "several interfaces"),
        (
            "  routers:\n",
            "  routers:\n    r2: {proxy: a, nics: {a: {on: isp}, b: {on: home}}}\n",
            "as a tree",
        ),
    ],
)
def test_invalid_proxy_is_rejected(tmp_path, old, new, message):
    with pytest.raises(ScenarioError, match=message):
        plan_of(tmp_path, COMMON.replace(old, new) + EXPECT)
