"""Blocking ports, topology changes and loops in real network namespaces."""

import pytest

from _mcast.analysis.explanation.trace import explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import FILE_NAME, read
from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario

pytestmark = pytest.mark.lab

BLOCKING = """\
scenario: A port without portfast
source: IEEE 802.1D
duration: 20s
speed: 10
network:
  switches: {sw1: {profile: class-d, stp: {forward_delay: 4s}, ports: {g1: {portfast: off}}}}
  nodes: {n1: {on: "sw1:g1"}, n2: {on: sw1}}
traffic: {beat: {group: 239.1.1.1}}
timeline: [{at: 2s, link_down: n1}, {at: 4s, link_up: n1}]
expect:
  - {deliver: beat, from: 5s, until: 11s, result: none}
  - {deliver: beat, from: 14s, result: all}
"""
LINUX_BRIDGE = """\
scenario: The kernel's STP has no edge ports
source: net/bridge/br_stp.c
duration: 13s
speed: SPEED
network:
  spanning_tree: {native: NATIVE}
  bridges: {br0: {snooping: off, stp: {forward_delay: 4s, max_age: 6s, portfast: on}}}
  nodes: {n1: {on: br0, port: down}, n2: {on: br0}}
traffic: {beat: {group: 239.1.1.1}}
timeline: [{at: 1s, link_up: n1}]
expect:
  - {deliver: beat, from: 2s, until: 8s, result: none}
  - {deliver: beat, from: 11s, result: all}
"""
# n2 sends nothing after the failure, so only a flush can remove the entry that sw1 has for it.
STALE_ENTRY = """\
scenario: Unicast follows the new tree
source: IEEE 802.1D
duration: 12s
speed: 10
network:
  spanning_tree: on
  switches: {sw: {count: 4, profile: PROFILE, stp: {mode: rstp}}}
  nodes: {n1: {on: sw1}, n2: {on: sw4}}
  links: [[sw1, sw2], [sw1, sw3], [sw2, sw4], [sw3, sw4]]
traffic: {data: {mesh: all, group: 224.0.0.251}}
timeline: [{at: 3s, silence: {from: n2, to: sw4}}, {at: 5s, link_down: [sw2, sw4]}]
expect: [{deliver: data, by: unicast, to: n2, from: 7s, result: all}]
"""
LOOP = """\
scenario: A loop with a querier
source: IEEE 802.1D
duration: 3s
speed: 1
network:
  switches: {sw1: {profile: juniper-ex, querier: on}, sw2: {profile: linux-bridge}, sw3: {profile: class-d}}
  nodes: {n1: {on: sw1}, n2: {on: sw2}}
  links: [[sw1, sw2], [sw1, sw3], [sw2, sw3]]
traffic: {data: {mesh: all, group: 224.0.0.251, interval: 50ms}}
timeline: [{at: 2s, link_down: [sw2, sw3]}]
expect:
  - {deliver: data, by: unicast, until: 2s, result: all}
  - {deliver: data, from: 2.5s, result: all}
"""


def run(folder, text):
    file = folder / "ports.scenario.yaml"
    file.write_text(text)
    return run_scenario(file, folder=folder)


def test_port_blocks_after_link_up(tmp_path):
    assert run(tmp_path, BLOCKING).status is Status.PASSED


@pytest.mark.parametrize(("native", "speed"), [("on", 1), ("off", 10)])
def test_linux_bridge_ignores_portfast_as_the_kernel_does(tmp_path, native, speed):
    text = LINUX_BRIDGE.replace("NATIVE", native).replace("SPEED", str(speed))
    assert run(tmp_path, text).status is Status.PASSED


@pytest.mark.parametrize("profile", ["class-d", "linux-bridge"])
def test_topology_change_flushes_mac_addresses(tmp_path, profile):
    assert run(tmp_path, STALE_ENTRY.replace("PROFILE", profile)).status is Status.PASSED


@pytest.mark.alone
def test_storm_disrupts_unicast_and_is_explained(tmp_path):
    outcome = run(tmp_path, LOOP)
    assert [verdict.status for verdict in outcome.verdicts] == [Status.FAILED, Status.PASSED]
    history = History(read(outcome.folder / FILE_NAME), outcome.plan)
    assert max(history.flow(outcome.plan.streams[0].number, "n1").heard["n2"]) > 1
    stream = outcome.plan.streams[-1]
    hops = {at_s: explain(history, stream, "n1", "n2", at_s).hops for at_s in (1, 2.8)}
    assert any(hop.passes is None and "sw1, sw3" in hop.why for hop in hops[1])
    assert all(hop.passes for hop in hops[2.8])
