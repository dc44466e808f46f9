"""Bonds in a lab: what the switch at the other cable hears, and that the model agrees."""

import pytest

from _mcast.net.protocols.dialect import read
from _mcast.net.wire import pcap
from _mcast.net.wire.membership import Query, RecordReport, Report
from tests.lab.model_comparison import run_both

pytestmark = pytest.mark.lab

GROUP = "239.192.3.20"


@pytest.mark.parametrize(("version", "message"), [(2, Report), (3, RecordReport)])
def test_bond_failover_reports_to_new_switch_in_querier_version(tmp_path, version, message):
    outcome = run_both(
        tmp_path,
        f"""\
        scenario: a bond changes over
        source: made up
        speed: 50
        network:
          switches: {{sw: {{count: 2, profile: class-c}}}}
          links: chain
          routers: {{r1: {{on: sw1, querier: {{version: {version}, startup_interval: 11s}}}}}}
          nodes:
            n: {{count: 2, bond: {{mode: active-backup, on: [sw1, sw2]}}}}
            single: {{on: sw2}}
        traffic: {{totem: {{group: {GROUP}, rate: 1/s}}}}
        timeline: [{{at: 50s, name: fails, link_down: [n1, sw1]}}]  # all have answered the second query
        expect: [{{heals: totem, after: fails, within: 3s}}]
        """,
        captures=(("sw2", "p1"),),
    )
    with (outcome.folder / "sw2-p1.pcap").open("rb") as file:
        heard = [found for one in pcap.read(file) if (found := read(one.frame)) is not None]
    node = [frame.message for _, frame in heard if str(frame.source) == "10.77.0.1"]
    assert [type(one) for one in node] == [message], "one report, and none while the cable stood by"
    assert any(isinstance(frame.message, Query) for _, frame in heard), "its link is up all the time"


def test_bonds_with_vlans_ipv6_and_firewalls_match_model(tmp_path):
    run_both(
        tmp_path,
        """\
        scenario: bonds of all kinds
        source: made up
        speed: 50
        network:
          switches: {sw: {count: 2, profile: class-c, vlans: [10, 20], mld: {snooping: on}}}
          links: chain
          routers: {r1: {on: sw1.10, mld_querier: on}}
          nodes:
            b:
              count: 2
              vlan: 10
              bond: {mode: active-backup, on: [sw1, sw2], primary: sw2, resend_igmp: 3}
              firewall: {iptables: -A INPUT -p igmp -j DROP}
            k: {nics: {eth0: {on: sw1.20}, eth1: {vlan: 10, bond: {mode: active-backup, on: [sw1, sw2]}}}}
            e: {vlan: 10, host: {version: 2}, bond: {mode: active-backup, on: [sw1, sw2]}}
            p: {on: sw2.10}
        traffic:
          totem: {group: 239.192.3.20, senders: p, receivers: [b, k.eth1, e]}
          six: {group: "ff15::33", senders: p, receivers: [b, e]}
          one-source: {group: 232.1.1.1, source_specific: on, senders: p, receivers: [b, e]}
          own: {mesh: b, group: 239.1.1.1}
        timeline:
          - {at: 20s, name: fails, link_down: [b1, sw2]}
          - {at: 20s, link_down: [e, sw1]}
          - {at: 20s, link_down: [k.eth1, sw1]}
          - {at: 60s, name: returns, link_up: [b1, sw2]}
          - {at: 70s, restart_node: b2}
        expect:
          - {deliver: totem, until: 19s, result: all}
          - {deliver: totem, after: fails + 3s, until: 59s, result: all}
          - {deliver: totem, after: returns + 3s, until: 69s, result: all}
          - {deliver: totem, from: 82s, until: 100s, result: all}
          - {deliver: six, after: fails + 3s, until: 59s, result: all}
          - {deliver: one-source, after: fails + 3s, until: 59s, result: all}
          - {deliver: own, by: unicast, after: fails + 3s, until: 59s, result: all}
        """,
    )


@pytest.mark.parametrize("policy", ["layer2", "layer2+3", "layer3+4"])
def test_silent_member_link_loses_same_frames_as_model(tmp_path, policy):
    run_both(
        tmp_path,
        f"""\
        scenario: aggregated links with a silent cable
        source: made up
        speed: 50
        network:
          switches: {{sw1: {{profile: class-c, querier: on}}}}
          nodes:
            n: {{count: 5, bond: {{mode: 802.3ad, on: [sw1, sw1, sw1], xmit_hash_policy: {policy}}}}}
            plain: {{count: 2, on: sw1}}
        traffic:
          totem: {{group: 239.192.3.20, rate: 1/s}}
          large: {{group: 239.192.3.21, rate: 1/s, size: 3000}}
          six: {{group: "ff15::33", rate: 1/s}}
          own: {{mesh: all, group: 239.1.1.1}}
        timeline:
          - {{at: 10s, silence: {{between: ["n1:eno2", sw1]}}}}
          - {{at: 10s, silence: {{from: sw1, to: "n2:eno1"}}}}
          - {{at: 20s, link_down: "n1:eno1"}}
          - {{at: 30s, restore: {{between: ["n1:eno2", sw1]}}}}
        expect:
          - {{deliver: totem, until: 9s, result: all}}
          - {{deliver: totem, after: 110s, until: 120s, result: all}}
          - {{deliver: own, by: unicast, after: 110s, until: 120s, result: all}}
        """,
    )


def test_bridged_nodes_recover_over_remaining_bond_member(tmp_path):
    run_both(
        tmp_path,
        """\
        scenario: hypervisors whose bridges are on bonds
        source: made up
        speed: 30
        network:
          switches: {sw: {count: 2, profile: class-c, querier: on, vlans: [10]}}
          bridges:
            n1-br: {bond: {mode: active-backup, on: [sw1.10, sw2.10]}}
            one: {bond: {mode: 802.3ad, on: [sw1.10, sw1.10], lacp_rate: fast}}
          links: [[sw1, sw2]]
          nodes: {n1: {on: n1-br}, n2: {on: one}, single: {on: sw2.10}}
        traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
        timeline:
          - {at: 20s, name: fails, link_down: [n1-br, sw1]}
          - {at: 20s, silence: {between: ["one:eno1", sw1]}}
        expect:
          - {deliver: totem, until: 19s, result: all}
          - {heals: totem, after: fails, within: 5s}
        """,
    )
