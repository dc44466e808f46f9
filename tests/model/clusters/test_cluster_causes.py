"""The report on a failed cluster traces the faulty path and uses the names from the configuration."""

import pytest

from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from support.scenarios.predicted import plan_of, records_of

HEAD = "scenario: A cluster\nsource: a test\nspeed: 30\nduration: 20s\n"
TAIL = (
    "traffic: {ring: {corosync: all, cluster_name: pve}}\nexpect: [{cluster: ring, at: 20s, ring: whole}]\n"
)
ACL = """\
network:
  switches:
    sw:
      profile: class-b
      querier: on
      acls: {X: [{action: deny, protocol: igmp}, {action: permit}]}
      ports: {ea: {}, eb: {}, ec: {}, ed: {}}
  nodes: {a: {on: "sw:ea"}, b: {on: "sw:eb"}, c: {on: "sw:ec"}, d: {on: "sw:ed"}}
"""
OTHER_VLANS = """\
network:
  switches:
    core:
      profile: class-b
      vlans: {10: {querier: on}, 50: {}, 100: {querier: on}}
      ports: {down: {mode: trunk}, e1: {vlan: 50}, e2: {vlan: 10}, e3: {vlan: 100}}
    tor:
      profile: class-b
      vlans: {50: {}}
      ports: {up: {mode: trunk}, Et7: {vlan: 50}}
  links: [["core:down", "tor:up"]]
  nodes: {a: {on: "core:e1"}, b: {on: "tor:Et7"}, x: {on: "core:e2"}, y: {on: "core:e3"}}
"""


def failure_of(tmp_path, text):
    plan = plan_of(tmp_path, text)
    (verdict,) = judge(plan, records_of(plan))
    assert verdict.status is Status.FAILED
    return verdict


@pytest.mark.parametrize("node", "abcd")
def test_the_trace_leads_to_the_node_whose_reports_are_filtered(tmp_path, node):
    verdict = failure_of(tmp_path, HEAD + ACL.replace(f"e{node}: {{}}", f"e{node}: {{acl_in: X}}") + TAIL)
    assert verdict.first_wrong.receiver == node
    assert f"inbound ACL X on port e{node}" in verdict.cause


def test_the_cause_lists_the_vlans_with_a_querier_and_names_the_member_port(tmp_path):
    verdict = failure_of(tmp_path, HEAD + OTHER_VLANS + TAIL.replace("corosync: all", "corosync: [a, b]"))
    assert "no querier in VLAN 50; core runs a querier in VLANs 10 and 100" in verdict.cause
    assert any("b as a member on port Et7," in reason for reason in verdict.explanation.stopped_at.because)


@pytest.mark.parametrize("transport", ["udp", "udpu", "knet"])
def test_different_port_is_named_as_the_cause_with_every_transport(tmp_path, transport):
    network = "topology: {use: one-switch, nodes: 3, profile: class-d}\n"
    settings = f"transport: {transport}, except: {{n3: {{port: 5407}}}}"
    verdict = failure_of(tmp_path, HEAD + network + TAIL.replace("cluster_name: pve", settings))
    assert "port 5407" in verdict.cause


def delayed_ring(transport, steps, expect="since: 10s, at: 28s, new_rings: 0"):
    return (
        "scenario: A delay\nduration: 30s\n"
        "network: {switches: {sw1: {profile: unmanaged}}, nodes: {n: {count: 2, on: sw1}}}\n"
        f"traffic: {{ring: {{corosync: n, transport: {transport}}}}}\n"
        f"timeline: [{steps}]\nexpect: [{{cluster: ring, {expect}}}]\n"
    )


@pytest.mark.parametrize("transport", ["udp", "udpu", "knet", "knet, links: [{on: eth0, ping_timeout: 20s}]"])
def test_delay_that_breaks_a_ring_is_named_with_every_transport(tmp_path, transport):
    text = delayed_ring(transport, "{at: 15s, impair: {from: sw1, to: n1, delay: 5s}}")
    cause = failure_of(tmp_path, text).cause
    assert "delay 5 s" in cause
    assert "line 5" in cause


@pytest.mark.parametrize(
    "earlier",
    [
        "{at: 1s, impair: {from: sw1, to: n1, delay: 100ms}}",
        "{at: 1s, impair: {from: sw1, to: n1, delay: 5s}}, {at: 2s, repair: n1}",
    ],
)
def test_short_or_repaired_delay_is_not_blamed_for_a_later_crash(tmp_path, earlier):
    text = delayed_ring("udpu", f"{earlier}, {{at: 18s, crash: n2}}", "since: 1s, at: 28s, new_rings: 0")
    assert "delay" not in failure_of(tmp_path, text).cause
