"""Routers that follow memberships, and the assumption about static routes that deliver without a join."""

import json

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from multicast_harness import run_scenario
from support.scenarios.predicted import history_of, plan_of
from support.scenarios.routed_joins import DROP_QUERIES, DROP_REPORTS, SSM_GROUP, routed_scenario

MEMBERS = {"forwarding": "members"}
WITH_SOURCE = {"group": SSM_GROUP, "source_specific": True}
BLOCKED = {"firewall": {"iptables": [DROP_QUERIES, DROP_REPORTS]}}
TV = {"node": "tv", "stream": "channel"}
SOUND = {
    "any-source": {},
    "with-source": {"stream": WITH_SOURCE},
    "old-host": {"receiver": {"igmp_version": 2}},
    "snooping": {"switch": {"profile": "class-b"}},
    "ipv6": {"stream": {"group": "ff15::1"}, "router": {"mld_querier": True}},
    "rejoin": {"timeline": [{"at": "20.5s", "leave": TV}, {"at": "50.5s", "join": TV}]},
}
UNUSABLE = {
    "any-source-in-ssm": ({"stream": {"group": SSM_GROUP}}, "SSM"),
    "ipv6-any-source-in-ssm": ({"stream": {"group": "ff35::8000:1"}}, "SSM"),
    "igmp-blocked": ({"receiver": BLOCKED}, DROP_REPORTS),
    "queries-blocked": ({"receiver": {"firewall": {"iptables": [DROP_QUERIES]}}}, DROP_QUERIES),
    "old-host": ({"stream": WITH_SOURCE, "receiver": {"igmp_version": 2}}, "IGMPv2"),
    "old-querier": ({"stream": WITH_SOURCE, "router": {"querier": {"version": 2}}}, "IGMPv2"),
    "no-querier": ({"router": {"querier": False}}, "querier"),
    "stopped-querier": ({"timeline": [{"at": "50s", "stop_querier": "r1"}]}, "stopped"),
    "no-router-port": (
        {"router": {"querier": False}, "switch": {"profile": "class-b", "querier": {"address": "10.2.0.2"}}},
        "router port",
    ),
    "lost-reports": ({"receiver": {"impair": {"loss": "100%", "only": "igmp"}}}, "link"),
}
"""Each case, and a term that its explanation must contain."""


def predict(folder, written, forwarding=None):
    for router in written["network"]["routers"].values() if forwarding else ():
        router["forwarding"] = forwarding
    file = folder / "routed.scenario.yaml"
    file.write_text(json.dumps(written), encoding="utf-8")
    outcome = run_scenario(file, backend="model", folder=folder)
    (verdict,) = outcome.verdicts
    return verdict.status, {item.code for item in (*outcome.plan.assumptions, *verdict.assumptions)}


@pytest.mark.parametrize("forwarding", [None, "members"])
@pytest.mark.parametrize("case", SOUND)
def test_usable_join_passes_without_an_assumption(tmp_path, case, forwarding):
    assert predict(tmp_path, routed_scenario(**SOUND[case]), forwarding) == (Status.PASSED, set())


@pytest.mark.parametrize("case", UNUSABLE)
def test_unusable_join_has_an_assumption_unless_the_routes_are_static(tmp_path, case):
    written = routed_scenario(**UNUSABLE[case][0])
    assert predict(tmp_path, written) == (Status.PASSED, {AssumptionCode.STATIC_ROUTE})
    assert predict(tmp_path, written, "static") == (Status.PASSED, set())


@pytest.mark.parametrize("case", UNUSABLE)
def test_loss_without_a_usable_join_is_explained_at_the_router(tmp_path, case):
    keys, term = UNUSABLE[case]
    written = routed_scenario(**keys)
    written["network"]["routers"]["r1"] |= MEMBERS
    plan = plan_of(tmp_path, json.dumps(written))

    explanation = explain(history_of(plan), plan.streams[0], "encoder", "tv", 390.0)

    (hop,) = (hop for hop in explanation.hops if hop.passes is False)
    assert (explanation.delivered, hop.device, hop.port) == (False, "r1", "eth1")
    assert term in explanation.summary


def test_expiry_after_the_evaluated_period_adds_no_assumption(tmp_path):
    expect = [{"deliver": "channel", "until": "200s", "result": "all"}]
    assert predict(tmp_path, routed_scenario(router={"querier": False}, expect=expect)) == (
        Status.PASSED,
        set(),
    )


def test_router_that_follows_members_sends_mld_queries_by_default(tmp_path):
    assert predict(tmp_path, routed_scenario(stream={"group": "ff15::1"}), "members") == (
        Status.PASSED,
        set(),
    )
    assert plan_of(tmp_path, json.dumps(routed_scenario(router=MEMBERS))).host("tv").address6 is None


@pytest.mark.parametrize("receiver", [{}, BLOCKED])
@pytest.mark.parametrize(
    ("tool", "expectation"),
    [
        ({"corosync": ["encoder", "tv"], "ttl": 2}, {"cluster": "tool", "at": "25s", "ring": "whole"}),
        (
            {"omping": ["encoder", "tv"], "count": 10, "group": "239.0.9.2"},
            {"reports": "tool", "loss": {"at_most": "10%"}},
        ),
    ],
)
def test_tool_has_the_assumption_only_without_a_join(tmp_path, tool, expectation, receiver):
    traffic = {"tool": {**tool, "start": "5s"}}
    written = routed_scenario(receiver=receiver, traffic=traffic, expect=[expectation], duration="30s")

    status, codes = predict(tmp_path, written)

    assert status is Status.PASSED
    assert (AssumptionCode.STATIC_ROUTE in codes) == bool(receiver)


@pytest.mark.parametrize(("learns", "status"), [(True, Status.PASSED), (False, Status.FAILED)])
def test_hellos_keep_the_router_port_after_a_lost_election(tmp_path, learns, status):
    switch = {"profile": "class-b", "querier": {"address": "10.2.0.2"}, "learn_router_from_pim": learns}
    assert predict(tmp_path, routed_scenario(switch=switch, duration="900s"), "members")[0] is status


@pytest.mark.parametrize(("from_s", "codes"), [(68.9, {AssumptionCode.RANDOM_OUTCOME}), (71, set())])
def test_router_relearns_its_members_within_the_response_time_after_link_up(tmp_path, from_s, codes):
    written = routed_scenario(
        timeline=[{"at": "50s", "link_down": "r1.eth1"}, {"at": "60s", "link_up": "r1.eth1"}],
        expect=[{"deliver": "channel", "from": f"{from_s}s", "result": "all"}],
    )
    assert predict(tmp_path, written, "members") == (Status.PASSED, codes)


def test_join_with_a_source_outside_the_ssm_range_has_an_assumption(tmp_path):
    written = routed_scenario(stream={"source_specific": True})
    assert predict(tmp_path, written) == (Status.PASSED, {AssumptionCode.STATIC_ROUTE})
    assert predict(tmp_path, written, "members") == (Status.PASSED, {AssumptionCode.ROUTER_FORWARDING})


def test_router_rule_that_drops_reports_has_an_assumption(tmp_path):
    router = {"linux": {"commands": ["iptables -A INPUT -d 224.0.0.22 -j DROP"]}}
    assert AssumptionCode.ROUTER_FORWARDING in predict(tmp_path, routed_scenario(router=router), "members")[1]


@pytest.mark.parametrize(
    ("forwarding", "receiver", "status"),
    [(None, {}, Status.PASSED), ("members", {}, Status.PASSED), ("members", BLOCKED, Status.FAILED)],
)
def test_join_behind_a_second_router_counts_for_the_first(tmp_path, forwarding, receiver, status):
    written = routed_scenario(receiver={"on": "far", "address": "10.3.0.10/24", **receiver})
    nics = {"up": {"on": "lan", "address": "10.2.0.6/24"}, "down": {"on": "far", "address": "10.3.0.1/24"}}
    written["network"]["switches"]["far"] = {"profile": "class-d"}
    written["network"]["routers"]["r2"] = {"nics": nics, "routes": True}
    assert predict(tmp_path, written, forwarding) == (status, set())
