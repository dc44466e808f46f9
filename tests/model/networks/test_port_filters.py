"""ACLs, protected ports, private VLANs, bridge firewalls and blocking storm control in the model."""

import pytest

from _mcast.analysis.explanation.trace import explain
from _mcast.analysis.verdicts.judge import judge
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from support.scenarios.filter_cases import CASES, scenario_text
from support.scenarios.predicted import history_of, plan_of, records_of


def lost_pairs(plan, cast):
    """Return the sender and receiver of each pair that lost the last datagram, as in ``a>b``."""
    history = history_of(plan)
    (stream,) = (stream for stream in plan.streams if stream.cast.value == cast)
    lost = set()
    for sender in stream.senders:
        flow = history.flow(stream.number, sender)
        last = flow.sent[-1][1] - 1
        for receiver in set(stream.receivers) - {sender}:
            if receiver not in flow.heard or not flow.heard[receiver][last]:
                lost.add(f"{sender}>{receiver}")
    return lost


@pytest.mark.parametrize("name", CASES)
def test_filters_drop_exactly_these_pairs(tmp_path, name):
    case = CASES[name]
    plan = plan_of(tmp_path, scenario_text(case))
    assert lost_pairs(plan, "multicast") == set(case.multicast.split())
    assert lost_pairs(plan, "unicast") == set(case.unicast.split())
    unloadable = [entry for entry in plan.assumptions if entry.code is AssumptionCode.RULES_NOT_LOADED]
    assert len(unloadable) == (name == "forward-rule-not-understood")
    reasons = [assumption.reason for assumption in plan.assumptions if assumption not in unloadable]
    assert len(reasons) == bool(case.assumption), reasons
    assert case.assumption in "".join(reasons)


@pytest.mark.parametrize("name", ["acl-by-address", "protected", "private-over-a-trunk", "docker"])
def test_individually_simulated_datagrams_are_filtered_alike(tmp_path, name):
    case = CASES[name]
    switch = "a-vmbr0" if name == "docker" else "sw"
    delayed = f"timeline:\n  - {{at: 1s, impair: {{between: [a, {switch}], delay: 1ms}}}}\n"
    plan = plan_of(tmp_path, scenario_text(case) + delayed)
    assert lost_pairs(plan, "multicast") == set(case.multicast.split())
    assert lost_pairs(plan, "unicast") == set(case.unicast.split())


@pytest.mark.parametrize("name", [name for name, case in CASES.items() if case.cause])
def test_the_cause_names_the_filter(tmp_path, name):
    case = CASES[name]
    plan = plan_of(tmp_path, scenario_text(case))
    history = history_of(plan)
    for stream in plan.streams:
        for pair in getattr(case, stream.cast.value).split():
            summary = explain(history, stream, *pair.split(">"), 19.0).summary
            assert all(phrase in summary for phrase in case.cause), (pair, summary)


@pytest.mark.parametrize(
    ("transport", "entry"),
    [
        ("udpu", "destination_ports: 5405"),
        ("udp", "source_ports: 5404"),
        ("udp", "destination: 10.77.0.0/16"),
    ],
    ids=["unicast-cluster", "source-port", "token-only"],
)
def test_a_split_cluster_is_traced_to_the_acl(tmp_path, transport, entry):
    text = f"""
        scenario: One node's packets are denied
        source: a test
        duration: 10s
        network:
          switches:
            sw:
              profile: class-b
              querier: on
              ports: {{e3: {{acl_in: X}}}}
              acls: {{X: [{{action: deny, protocol: udp, {entry}, line: "sw.cfg:7"}}, {{action: permit}}]}}
          nodes: {{a: {{on: sw}}, b: {{on: "sw:e3"}}}}
        traffic: {{ring: {{corosync: all, cluster_name: pve, transport: {transport}}}}}
        expect: [{{cluster: ring, at: 9s, ring: whole}}]
    """
    plan = plan_of(tmp_path, text)
    (verdict,) = judge(plan, records_of(plan))
    assert "drops the datagrams from b" in verdict.cause
    assert "sw.cfg:7" in verdict.cause


def test_filters_survive_the_plan_file(tmp_path):
    plan = plan_of(tmp_path, scenario_text(CASES["acl-by-address"]))
    (tmp_path / "plan.json").write_text(plan_file.dump(plan), encoding="utf-8")
    assert plan_file.load(tmp_path / "plan.json") == plan


@pytest.mark.parametrize(
    ("network", "message"),
    [
        (
            "switches: {sw: {profile: class-b, forward_firewall: {iptables: -P FORWARD DROP}}}",
            "not a Linux bridge",
        ),
        ("bridges: {sw: {forward_firewall: {iptables: -A FORWARD -j MISSING}}}", "MISSING does not exist"),
        ("bridges: {sw: {forward_firewall: {iptables: -P FORWARD DROP, host: x}}}", 'no node "x"'),
        (
            "switches: {sw: {profile: ovs, ports: {e1: {protected: on}, e2: {protected: on}}}}",
            "not supported on a real Open vSwitch",
        ),
    ],
)
def test_unsupported_filters_are_rejected(tmp_path, network, message):
    places = ('"sw:e1"', '"sw:e2"') if "ports" in network else ("sw", "sw")
    text = f"""
        scenario: Invalid filters
        source: a test
        duration: 5s
        network:
          {network}
          nodes: {{a: {{on: {places[0]}}}, b: {{on: {places[1]}}}}}
        traffic:
          data: {{mesh: all, group: 239.192.0.7}}
        expect:
          - {{deliver: data, result: all}}
    """
    with pytest.raises(ScenarioError, match=message):
        plan_of(tmp_path, text)
