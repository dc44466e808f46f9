"""Ring names that the nodes resolve with their own /etc/hosts. The rings are those of corosync 3.1.7."""

import json

import pytest

from _mcast.analysis.verdicts.judge import judge_history
from _mcast.assumptions import AssumptionCode
from _mcast.engine.common.corosync_config import node_files
from _mcast.engine.model.limits import refusals
from _mcast.plan.workloads.corosync_paths import CONFIG_FILE
from support.scenarios.predicted import history_of, plan_of

SCENARIO = """
    scenario: The node list has names
    duration: 10s
    network:
      switches: {sw: {count: 2, profile: class-d}}
      nodes:
        n1:
          nics: {eth0: {on: sw1, address: 10.1.0.1/24}, eth1: {on: sw2, address: 10.2.0.1/24}}
          linux: {files: {/etc/hosts: HOSTS}}
        n2: {nics: {eth0: {on: sw1, address: 10.1.0.2/24}, eth1: {on: sw2, address: 10.2.0.2/24}}}
    traffic:
      ring:
        corosync: all
        config: |
          totem {
            version: 2
            cluster_name: names
            transport: TRANSPORT
          }
          nodelist {
            node {
              ring0_addr: n1
              nodeid: 1
            }
            node {
              ring0_addr: n2
              nodeid: 2
            }
          }
          quorum {
            provider: corosync_votequorum
          }
    expect: [{cluster: ring, at: 9s, ring: whole}]
"""


def plan(folder, *hosts, transport="knet"):
    return plan_of(
        folder, SCENARIO.replace("HOSTS", json.dumps("\n".join(hosts))).replace("TRANSPORT", transport)
    )


def setting_assumptions(made):
    return [item for item in made.assumptions if item.code is AssumptionCode.CLUSTER_SETTING]


@pytest.mark.parametrize(
    ("transport", "address", "ring"),
    [
        ("knet", "127.0.1.1", ("n1",)),
        ("udpu", "127.0.1.1", ()),
        ("udp", "127.0.1.1", ()),
        ("udp", "127.0.0.1", ("n1",)),
    ],
)
def test_own_name_on_loopback_isolates_the_node(tmp_path, transport, address, ring):
    made = plan(tmp_path, f"{address} n1", "10.1.0.1 n1", "10.1.0.2 n2", transport=transport)
    assert not refusals(made)
    history = history_of(made)
    assert tuple(history.clusters.members(made.tools[0].number, "n1", 9)) == ring
    assert address in judge_history(history, history.plan.expectations)[0].cause


def test_names_select_the_interfaces_of_the_link(tmp_path):
    made = plan(tmp_path, "10.2.0.1 N1", "10.2.0.2 n2")
    assert made.tools[0].link_hosts == (("n1.eth1", "n2.eth1"),)
    assert not setting_assumptions(made)


@pytest.mark.parametrize(
    ("lines", "address", "assumptions"),
    [
        (("10.1.0.1 n1", "127.0.1.1 n1"), "127.0.1.1", 0),
        (("10.1.0.1 n1", "10.1.0.1 n1"), "10.1.0.1", 0),
        (("10.1.0.1 n1", "192.168.5.1 n1"), "10.1.0.1", 1),
    ],
)
def test_name_on_several_lines_prefers_loopback_or_has_an_assumption(tmp_path, lines, address, assumptions):
    made = plan(tmp_path, *lines, "10.1.0.2 n2")
    assert str(made.tools[0].resolved_names[0].address) == address
    assert sum("several addresses" in item.reason for item in setting_assumptions(made)) == assumptions


def test_installed_corosync_resolves_the_names_that_its_own_file_lists(tmp_path):
    made = plan(tmp_path, "10.1.0.1 n1", "10.1.0.9 n2")
    own, other = (node_files(made, made.tools[0], node) for node in ("n1", "n2"))
    assert "ring0_addr: n2\n" in own[CONFIG_FILE]
    assert "10.1.0.9 n2" in own["/etc/hosts"]
    assert "ring0_addr: 10.1.0.2\n" in other[CONFIG_FILE]


@pytest.mark.parametrize("entry", ["10.1.0.9 n2", "# no entry", "fd00::2 n2"])
def test_stale_or_missing_entry_of_a_peer_is_an_assumption(tmp_path, entry):
    assert any(
        "/etc/hosts" in item.reason for item in setting_assumptions(plan(tmp_path, "10.1.0.1 n1", entry))
    )
