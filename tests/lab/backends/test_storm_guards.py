"""A lab in virtual time bounds the storms that the planner cannot know, and names a loop that persists."""

import pytest

from _mcast.analysis.observations.model import Remark
from _mcast.analysis.verdicts.model import Status
from _mcast.errors import ExitCode, LoopError
from _mcast.review.stored_runs import load
from multicast_harness import run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel"), pytest.mark.xdist_group("live-ports")]

HOST_BRIDGE = """\
scenario: A host bridges two ports of a switch
source: a test
duration: 10s
network:
  spanning_tree: on
  switches: {sw1: {profile: cisco-catalyst, snooping: off, stp: {mode: rstp, portfast: off}}}
  nodes:
    host:
      nics: {e1: {on: sw1, address: 10.1.0.9/24}, e2: {on: sw1}}
      linux:
        managed: off
        commands:
          - ip link add name br0 up type bridge OPTIONS
          - ip link set e1 master br0 up
          - ip link set e2 master br0 up
    n: {count: 2, on: sw1, address: 10.1.0.1/24}
traffic: {ping: {mesh: n, group: 239.1.1.1}}
expect: [{deliver: ping, from: 5s, result: all}]
"""
SILENT_LINK = """\
scenario: A link of a ring is silent until its repair
source: a test
duration: 36s
network:
  spanning_tree: {root: sw1}
  switches: {sw: {count: 3, profile: linux-bridge, snooping: off, stp: {forward_delay: 4s, max_age: 6s}}}
  nodes: {n: {count: 3, on: [sw1, sw2, sw3]}}
  links: [[sw1, sw2], [sw2, sw3], [sw1, sw3]]
traffic: {ping: {mesh: all, group: 239.1.1.1}}
timeline:
  - {at: 2s, silence: {between: [sw1, sw2]}}
  - {at: 24s, restore: {between: [sw1, sw2]}}
expect:
  - {deliver: ping, to: n2, from: 3s, until: 12s, result: none}
  - {deliver: ping, from: 18s, until: 23s, result: all}
  - {deliver: ping, from: 29s, result: all}
variants:
  computed: {}
  native: {network: {spanning_tree: {native: on}}, accept: [{code: host-load, why: The storm delays the
  lab.}]}
"""
SILENT_UNTIL_THE_END = """\
scenario: The bridges send MLD at the teardown of a ring whose link is still silent
source: a test
duration: 45s
network:
  spanning_tree: {root: sw1, native: on}
  switches: {sw: {count: 3, profile: linux-bridge, stp: {forward_delay: 4s, max_age: 6s}}}
  routers: {r1: {on: sw1, mld_querier: {version: 2}}, r2: {on: sw3, mld_querier: {version: 2}}}
  nodes: {n: {count: 2, on: [sw1, sw3]}}
  links: [[sw1, sw2], [sw2, sw3], [sw1, sw3]]
traffic: {ping: {mesh: n, group: "ff15::77"}}
timeline: [{at: 2s, silence: {between: [sw1, sw3]}}]
expect: [{deliver: ping, from: 3s, until: 12s, result: none}]
"""


def run(tmp_path, text, variant="base"):
    file = tmp_path / "a.scenario.yaml"
    file.write_text(text)
    return run_scenario(f"{file}::{variant}", backend="virtual", folder=tmp_path)


def test_loop_through_a_host_is_an_input_error_that_names_the_host(tmp_path):
    with pytest.raises(LoopError, match="through host") as raised:
        run(tmp_path, HOST_BRIDGE.replace(" OPTIONS", ""))
    assert raised.value.exit_code is ExitCode.BAD_INPUT


def test_host_bridge_with_stp_blocks_its_own_loop(tmp_path):
    outcome = run(tmp_path, HOST_BRIDGE.replace("OPTIONS", "stp_state 1 forward_delay 200"))
    assert outcome.exit_code is ExitCode.PASSED


@pytest.mark.parametrize(("variant", "storms"), [("computed", 0), ("native", 1)])
def test_both_trees_bypass_a_silent_link_and_survive_its_repair(tmp_path, variant, storms):
    outcome = run(tmp_path, SILENT_LINK, variant)
    assert outcome.exit_code is ExitCode.PASSED
    assert sum(isinstance(record, Remark) for record in load(outcome.folder).records) == storms


def test_teardown_of_a_ring_with_a_silent_link_does_not_stall_the_kernel(tmp_path):
    assert run(tmp_path, SILENT_UNTIL_THE_END).status is Status.PASSED
