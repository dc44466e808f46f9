"""Connections that fail because of neighbour entries, firewalls and links, and their explanations."""

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner import plan_file
from multicast_harness import run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]
MOVES = """\
scenario: A service address moves three times
source: a test
speed: 1
duration: 105s
network:
  switches: {sw: {profile: class-d}}
  nodes: {n: {count: 2, on: sw}, pc: {on: sw}}
traffic:
  db: {connections: {n1: "ADDRESS", n2: "ADDRESS"}, from: pc, protocol: tcp, port: 5432, at: [70s]}
timeline:
  - {at: 0s, move_address: {address: "ADDRESS", to: n1}}
  - {at: 5s, move_address: {address: "ADDRESS", from: n1, to: n2}}
  - {at: 9s, move_address: {address: "ADDRESS", from: n2, to: n1, announce: off}}
  - {at: 95s, silence: {between: [pc, sw]}}
  - {at: 96s, move_address: {address: "ADDRESS", from: n1, to: n2}}
  - {at: 97s, restore: {between: [pc, sw]}}
expect:
  - {connects: db, at: 2s, to: n1}
  - {connects: db, at: 2s, to: n2, result: none}
  - {connects: db, at: 6s, to: n2}
  - {connects: db, at: 10s, to: n1}
  - {connects: db, at: 90s, to: n1, result: none}
  - {connects: db, at: 98s, to: n2}
"""
DROPS = """\
scenario: Each server is unreachable for another reason
source: a test
speed: 1
duration: 325s
network:
  switches: {sw: {profile: class-d}}
  bridges: {wan: {}}
  routers: {r1: {on: sw, mld_querier: on}}
  links: [[sw, wan]]
  nodes:
    pc: {on: sw, firewall: {iptables: [-A INPUT -s 10.77.0.5 -j DROP]}}
    deaf: {on: wan, firewall: {ip6tables: [-A INPUT -p icmpv6 --icmpv6-type 130 -j DROP]}}
    mute: {on: sw, firewall: {ip6tables: [-A OUTPUT -p icmpv6 --icmpv6-type 136 -j DROP]}}
    closed: {on: sw, firewall: {iptables: [-A INPUT -p tcp --dport 22 -j DROP]}}
    blocked: {on: sw}
    unplugged: {on: sw}
traffic:
  ssh:
    connections:
      {deaf: "fd77::2", mute: "fd77::3", closed: 10.77.0.4, blocked: 10.77.0.5, unplugged: 10.77.0.6}
    from: pc
    protocol: tcp
    port: 22
timeline: [{at: 300s, link_down: unplugged}]
expect:
  - {connects: ssh, at: 320s, to: deaf}
  - {connects: ssh, at: 320s, to: mute}
  - {connects: ssh, at: 320s, to: closed}
  - {connects: ssh, at: 320s, to: blocked}
  - {connects: ssh, at: 320s, to: unplugged}
  - {connects: ssh, at: 320s, result: none}
"""
SHARED_MAC = """\
scenario: A standby has the virtual MAC address of its master
duration: 12s
network:
  switches: {sw: {profile: class-d}}
  nodes:
    pc: {on: sw}
    master:
      on: sw
      linux:
        commands:
          - sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2
          - ip link add vrrp link eth0 address 00:00:5e:00:01:07 type macvlan
          - sysctl -w net.ipv6.conf.vrrp.disable_ipv6=1
          - ip address add 10.77.0.100/32 dev vrrp
          - ip link set vrrp up
    standby:
      on: sw
      linux: {commands: ["ip link add vrrp link eth0 address 00:00:5e:00:01:07 type macvlan"]}
traffic:
  web: {connections: {master: 10.77.0.100}, from: pc, protocol: tcp, port: 80}
timeline: [{at: 5s, STEP}]
expect: [{connects: web, at: 2s}, {connects: web, at: 8s}]
"""


@pytest.mark.parametrize(
    ("step", "is_diverted"),
    [("linux: {node: standby, commands: [ip link set vrrp up]}", True), ("link_down: master", False)],
    ids=["standby-sends", "standby-is-silent"],
)
def test_host_with_the_same_mac_is_blamed_only_if_the_switch_has_learned_it(tmp_path, step, is_diverted):
    file = tmp_path / "a.scenario.yaml"
    file.write_text(SHARED_MAC.replace("STEP", step))

    before, after = run_scenario(file, backend="virtual", folder=tmp_path).verdicts

    assert (before.status, after.status) == (Status.PASSED, Status.FAILED)
    assert ("standby" in after.cause) is is_diverted


def run(folder, text):
    file = folder / "a.scenario.yaml"
    file.write_text(text)
    outcome = run_scenario(file, backend="virtual", folder=folder)
    plan = plan_file.load(outcome.folder / "plan.json")
    assert plan.actions == outcome.plan.actions
    return outcome.verdicts, History(read(outcome.folder), plan).connections


@pytest.mark.parametrize("address", ["10.77.0.100", "fd77::100"])
def test_moved_address_is_reachable_at_once_only_if_its_announcement_arrives(tmp_path, address):
    verdicts, log = run(tmp_path, MOVES.replace("ADDRESS", address))
    assert [verdict.status for verdict in verdicts] == [Status.PASSED] * 3 + [Status.FAILED] * 3
    assert [fault.problem for fault in log.neighbour_faults("n2", 2)] == ["missing"]
    assert [(fault.problem, fault.mac_owner) for fault in log.neighbour_faults("pc", 10)] == [("stale", "n2")]
    assert "(line 13)" in verdicts[3].cause
    assert "(line 14)" in verdicts[5].cause


def test_cause_names_the_device_and_the_rule_that_drop_a_packet(tmp_path):
    verdicts, log = run(tmp_path, DROPS)
    assert [verdict.status for verdict in verdicts] == [Status.FAILED] * 5 + [Status.PASSED]
    unresolved = {fault.address for fault in log.neighbour_faults("pc", 320)}
    assert unresolved == {"fd77::2", "fd77::3", "10.77.0.6"}
    evidence = [
        ("wan", "130"),
        ("mute", "136"),
        ("closed", "--dport 22"),
        ("pc", "-s 10.77.0.5"),
        ("(line 24)",),
    ]
    for verdict, words in zip(verdicts, evidence, strict=False):
        assert all(word in verdict.cause for word in words), verdict.cause
