"""Labs that build ``bond`` from the kernel's bonding driver while links fail, compared with the model."""

import textwrap

import pytest

from _mcast.analysis.observations.model import PortState
from _mcast.analysis.observations.record import read
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from tests.lab.model_comparison import run_both

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]


def failovers(outcome, bond):
    states = (record for record in read(outcome.folder) if isinstance(record, PortState))
    return [(int(state.at_s), state.member) for state in states if state.port == bond]


def test_active_backup_bonds_follow_their_monitors(tmp_path):
    text = """\
    scenario: the monitors of three bonds
    source: a test
    duration: 60s
    network:
      switches: {sw: {count: 2, profile: class-c}, core: {profile: class-c, querier: on}}
      bridges:
        hv-br: {bond: {mode: active-backup, on: [sw1, sw2], downdelay: 2s}}
      links: [[sw1, core], [sw2, core]]
      nodes:
        mii: {bond: {mode: active-backup, on: [sw2, sw1], primary: eno1, updelay: 5s}}
        arp:
          bond:
            {mode: active-backup, on: [sw1, sw2], arp_interval: 200ms, arp_ip_target: 10.77.0.254,
             arp_validate: all}
        hv: {on: hv-br}
        gateway: {on: core, address: 10.77.0.254}
    traffic: {data: {group: 239.1.1.1, senders: gateway, receivers: [mii, arp, hv], rate: 1/s}}
    timeline:
      - {at: 5.5s, link_down: [hv-br, sw1]}
      - {at: 10.5s, link_down: mii.eno1}
      - {at: 15.1s, link_up: mii.eno1}
      - {at: 25.2s, link_down: [sw1, core]}
      - {at: 32.5s, crash: mii}
      - {at: 35.5s, boot: mii}
      - {at: 40.2s, link_up: [sw1, core]}
      - {at: 50.5s, link_down: mii.eno1}
    expect:
      - {deliver: data, from: 8.5s, until: 31s, result: all}
      - {deliver: data, from: 48s, result: all}
    """
    outcome = run_both(tmp_path, text, backend="virtual")
    assert outcome.remarks == ("real bonds: mii, arp, hv-br (kernel bonds)",)
    assert failovers(outcome, "hv-br.bond") == [(7, "eno2")]
    assert failovers(outcome, "arp.bond") == [(25, "eno2")]
    assert failovers(outcome, "mii.bond") == [
        (10, "eno2"),
        (20, "eno1"),
        (32, ""),
        (35, "eno1"),
        (50, "eno2"),
    ]


def test_lacp_removes_a_silent_member_and_converges_before_a_later_rate_limit(tmp_path):
    text = """\
    scenario: a silent member of an LACP bond
    source: a test
    duration: 30s
    network:
      switches:
        sw1:
          profile: class-d
          ports: {Po1: {members: [g1, g2], lacp: active, lacp_rate: fast, portfast: off}}
      nodes:
        c: {bond: {mode: 802.3ad, on: ["sw1:g1", "sw1:g2"], lacp_rate: fast}}
        s: {count: 3, on: sw1}
    traffic: {ping: {mesh: all, group: 239.1.1.1}}
    timeline:
      - {at: 5.5s, silence: {between: ["sw1:g1", c]}}
      - {at: 25.5s, impair: {between: [c, sw1], rate: 1Gbit/s}}
    expect:
      - {deliver: ping, until: 5s, result: all}
      - {deliver: ping, from: 10s, result: all}
    """
    outcome = run_both(tmp_path, text, backend="virtual")
    assert outcome.remarks == ("real bonds: c (kernel bonds)",)


LACP = """\
    scenario: a fault of an LACP bond
    source: a test
    duration: 30s
    network:
      switches:
        sw1:
          profile: class-d
          ports: {Po1: {members: [g1, g2], lacp: active, lacp_rate: fast}}
      nodes:
        c: HOST
        s: {on: sw1}
    traffic: {data: {group: 239.1.1.1, senders: c, receivers: s, rate: 2/s}}
    timeline: [STEP]
    expect:
      - {deliver: data, from: 6s, until: 13s, result: none}
      - {deliver: data, from: 20s, result: all}
    """
DESCRIBED = '{bond: {mode: 802.3ad, on: ["sw1:g1", "sw1:g2"], lacp_rate: fast, updelay: 8s}}'
COMMANDS = """
          nics: {eno1: {on: "sw1:g1", address: 10.77.0.9/24}, eno2: {on: "sw1:g2"}}
          linux:
            managed: false
            commands:
              - ip link add name bond0 up type bond mode 802.3ad miimon 100 updelay 8000 lacp_rate fast
              - ip link set eno1 master bond0
              - ip link set eno2 master bond0
              - ip address add 10.77.0.9/24 dev bond0"""


@pytest.mark.parametrize("host", [DESCRIBED, COMMANDS], ids=["bond", "linux"])
def test_restarted_lacp_bond_waits_for_updelay_in_lab(tmp_path, host):
    path = tmp_path / "restart.scenario.yaml"
    text = LACP.replace("HOST", host).replace("STEP", "{at: 5s, restart_node: c}")
    path.write_text(textwrap.dedent(text), encoding="utf-8")
    (plan,) = build_all(path)
    with Pool(jobs=1) as pool:
        pool.submit("restart", RunRequest(plan=plan, backend="virtual", parent=tmp_path))
        outcome = pool.wait("restart")
    assert [verdict.status.value for verdict in outcome.verdicts] == ["passed", "passed"]


def test_host_uses_one_way_silent_member_until_its_own_timeout(tmp_path):
    step = '{at: 5s, silence: {from: c, to: "sw1:g1"}}'
    text = LACP.replace("HOST", DESCRIBED).replace("STEP", step)
    run_both(tmp_path, text, backend="virtual")


@pytest.mark.release
def test_cause_names_the_member_that_drops_only_arp(tmp_path):
    text = """\
    scenario: ARP and the data use different members
    source: a test
    duration: 80s
    network:
      switches: {sw1: {profile: unmanaged}}
      nodes:
        n1: {bond: {mode: 802.3ad, on: [sw1, sw1], xmit_hash_policy: layer2+3}}
        n2: {on: sw1}
    traffic:
      data: {mesh: [n1, n2], group: 239.1.1.1}
      ring: {corosync: all, transport: knet}
    timeline: [{at: 10s, silence: {between: [n1.eno2, sw1]}}]
    expect:
      - {deliver: data, by: unicast, result: all}
      - {cluster: ring, from: 9s, until: 80s, quorate: all}
    """
    path = tmp_path / "arp.scenario.yaml"
    path.write_text(textwrap.dedent(text), encoding="utf-8")
    (plan,) = build_all(path)
    with Pool(jobs=1) as pool:
        pool.submit("arp", RunRequest(plan=plan, backend="virtual", parent=tmp_path / "runs"))
        stream, cluster = pool.wait("arp").verdicts
    for verdict in (stream, cluster):
        assert "ARP" in verdict.cause
        assert "n1:eno2" in verdict.cause


@pytest.mark.release
def test_acl_of_an_mlag_peer_applies_only_while_its_member_is_up(tmp_path):
    text = """\
    scenario: an ACL on one MLAG peer
    source: a test
    duration: 30s
    network:
      switches:
        swa: {profile: class-d, mlag_peer: swb, ports: {Po1: {members: [e1], mlag: 1}}}
        swb:
          profile: class-d
          mlag_peer: swa
          acls: {closed: [{action: deny}]}
          ports: {Po1: {members: [e1], mlag: 1, acl_in: closed}}
      nodes:
        n1: {bond: {mode: balance-xor, on: ["swa:e1", "swb:e1"]}}
        n2: {on: swa}
    traffic: {data: {mesh: [n1, n2], group: 239.1.1.1}}
    timeline:
      - {at: 5.5s, link_down: [n1, swb]}
      - {at: 15.2s, link_up: [n1, swb]}
      - {at: 16.5s, link_down: [n1, swa]}
    expect:
      - {deliver: data, by: unicast, senders: n1, from: 7s, until: 15s, result: all}
      - {deliver: data, by: unicast, senders: n1, from: 18s, result: none}
    """
    run_both(tmp_path, text, backend="virtual")


def test_repaired_member_stays_unused_until_its_next_slow_lacpdu(tmp_path):
    text = """\
    scenario: the second member fails soon after the repair of the first
    source: a test
    duration: 60s
    network:
      switches: {sw: {profile: unmanaged}}
      nodes:
        n1: {bond: {mode: 802.3ad, on: [sw, sw], lacp_rate: fast}}
        n2: {on: sw}
    traffic: {data: {group: 239.1.1.1, senders: n2, receivers: n1, rate: 1/s}}
    timeline:
      - {at: 10s, silence: {between: [n1.eno1, sw]}}
      - {at: 20s, restore: {between: [n1.eno1, sw]}}
      - {at: 25s, link_down: n1.eno2}
    expect:
      - {deliver: data, from: 27s, until: 44s, result: none}
      - {deliver: data, from: 52s, result: all}
    """
    run_both(tmp_path, text, backend="virtual")
