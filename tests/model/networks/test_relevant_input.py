"""Input that can change a result has an assumption or a cause, and other input has neither."""

import pytest

from _mcast.analysis.verdicts.judge import judge_history
from _mcast.plan.relevance import relevant_assumptions
from support.scenarios.predicted import history_of, plan_of


def codes(plan):
    return {item.code for item in relevant_assumptions(plan)}


@pytest.mark.parametrize(
    ("source", "is_assumed"),
    [("10.42.0.0/24", True), ("10.42.0.1", True), ("10.0.0.0/8", True), ("172.17.0.0/16", False)],
)
def test_masquerade_rule_is_an_assumption_if_it_covers_a_guest(tmp_path, source, is_assumed):
    text = f"""
        scenario: A bridge with a NAT rule
        duration: 5s
        network:
          bridges:
            br0: {{forward_firewall: {{iptables: ["-t nat -A POSTROUTING -s {source} -j MASQUERADE"]}}}}
          nodes: {{vm: {{count: 2, on: br0, address: 10.42.0.1/24}}}}
        traffic: {{feed: {{group: 239.1.2.3}}}}
        expect: [{{deliver: feed, result: all}}]
    """
    assert ("firewall-rule" in codes(plan_of(tmp_path, text))) is is_assumed


@pytest.mark.parametrize(("transport", "is_assumed"), [("knet", False), ("udp", True)])
def test_treatment_of_igmp_by_an_acl_matters_only_for_multicast(tmp_path, transport, is_assumed):
    text = f"""
        scenario: An ACL permits only UDP
        duration: 20s
        network:
          switches:
            sw:
              profile: cisco-catalyst
              acls: {{RING: [{{action: permit, protocol: udp}}]}}
              ports: {{Gi1: {{acl_in: RING}}}}
          nodes: {{n1: {{on: "sw:Gi1"}}, n2: {{on: sw}}}}
        traffic: {{ha: {{corosync: all, transport: {transport}}}}}
        expect: [{{cluster: ha, at: 19s, ring: whole}}]
    """
    assert ("acl-default" in codes(plan_of(tmp_path, text))) is is_assumed


@pytest.mark.parametrize(
    ("miimon", "step", "start", "is_assumed"),
    [
        ("100ms", "link_down: rec.eno1", "25s", False),
        ("100ms", "link_down: rec.eno1", "15s", True),
        ("3s", "link_down: rec.eno1", "28s", True),
        ("0", "link_down: rec.eno1", "25s", True),
        ("100ms", "silence: {between: [rec.eno1, sw]}", "25s", True),
    ],
    ids=["after-the-failover", "during-the-failover", "slow-monitor", "no-monitor", "silent-member"],
)
def test_bond_hash_matters_unless_a_quick_failover_precedes_the_checks(
    tmp_path, miimon, step, start, is_assumed
):
    text = f"""
        scenario: A bond loses a member
        duration: 40s
        network:
          switches: {{sw: {{profile: class-c, querier: on}}}}
          nodes: {{src: {{on: sw}}, rec: {{bond: {{mode: balance-rr, on: [sw, sw], miimon: {miimon}}}}}}}
        traffic: {{feed: {{group: 239.5.5.5, senders: src}}}}
        timeline: [{{at: 20s, {step}}}]
        expect: [{{deliver: feed, from: {start}, result: all}}]
    """
    assert ("bond-hash" in codes(plan_of(tmp_path, text))) is is_assumed


def test_unexpected_discovery_names_the_flooding_of_link_local_groups(tmp_path):
    text = """
        scenario: A switch that drops unregistered groups still forwards mDNS
        duration: 10s
        network:
          switches: {sw: {profile: class-c, querier: on, unregistered: drop}}
          nodes: {n: {count: 2, on: sw}}
        traffic: {dns: {pattern: mdns}}
        expect: [{found: dns, by: n1, others: none}]
    """
    plan = plan_of(tmp_path, text)
    (verdict,) = judge_history(history_of(plan), plan.expectations)
    assert "link-local range" in verdict.cause
