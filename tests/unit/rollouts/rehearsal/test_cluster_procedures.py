"""The state on which the vendors' procedures depend, and the orders that follow from it."""

from dataclasses import replace

import pytest

from _mcast.errors import ExitCode
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.rollouts.procedures.ordering.procedures import with_device_removed, with_full_stop
from _mcast_site.rollouts.procedures.ordering.search import Goal, OrderSearch
from _mcast_site.rollouts.rehearsal.coverage import distrusted_device
from multicast_harness import rehearse
from support.sites.generated_sites import QUORUM_DEVICE, Site, Uplink, harmful_steps, parser_for, perform_all
from tests.unit.rollouts.rehearsal.cluster_sites import (
    BLOCK_COROSYNC,
    CLUSTER_FW,
    FOUR,
    PROXMOX,
    TWO,
    edited,
    parser_with_fencing,
    safe_order,
    texts,
    with_host_rules,
)

pytestmark = pytest.mark.slow


def test_host_file_cannot_be_written_while_corosync_is_stopped(tmp_path):
    old = with_host_rules(PROXMOX, {}).write(tmp_path / "old")
    new = with_host_rules(PROXMOX, {"n1": "IN ACCEPT -p tcp -dport 9283"}).write(tmp_path / "new")
    steps = ["stop corosync on n1", "apply n1 firewall", "start corosync on n1"]

    result = rehearse(old, new, step=steps, lab=False)

    assert (result.exit_code, result.runbook.trial.harmful_step) == (ExitCode.FAILED, 2)
    assert "/etc/pve" in result.verdict


def test_search_writes_the_host_file_while_the_node_has_quorum(tmp_path):
    new = with_host_rules(replace(PROXMOX, bridge_lines={"n1": " mtu 1400"}), {"n1": "IN ACCEPT -p icmp"})
    parser = parser_for(tmp_path, with_host_rules(PROXMOX, {}), new)

    order = OrderSearch(parser, Goal.of(parser.new), stops_nodes=True, ignores_harm=True).run(parser.old)

    assert texts(order.transitions)[:2] == ["apply n1 firewall", "stop corosync on n1"]


def test_full_stop_writes_the_shared_files_after_the_start(tmp_path):
    new = with_host_rules(replace(PROXMOX, transport="udpu", version=2), {"n1": "IN ACCEPT -p icmp"})
    parser = parser_for(tmp_path, with_host_rules(PROXMOX, {}), new)

    transitions = with_full_stop(parser, parser.old, Goal.of(parser.new)).transitions

    assert harmful_steps(transitions) == []
    assert texts(transitions)[3:] == ["apply n1 firewall", "apply corosync.conf"]


@pytest.mark.parametrize("blocked", [["n1"], ["n1", "n2", "n3"]])
def test_firewall_that_withholds_quorum_is_stopped_for_its_repair(tmp_path, blocked):
    old = with_host_rules(PROXMOX, dict.fromkeys(blocked, BLOCK_COROSYNC))

    transitions = safe_order(parser_for(tmp_path, old, with_host_rules(PROXMOX, {})))

    assert [transition.unfiltered for transition in transitions] == [tuple(blocked)]


@pytest.mark.parametrize(("policy", "is_possible"), [("ACCEPT", True), ("DROP", False)])
def test_stopping_the_firewall_keeps_the_rules_of_other_tools(tmp_path, policy, is_possible):
    rules = f"*filter\n:INPUT {policy} [0:0]\n-A INPUT -p tcp -j ACCEPT\nCOMMIT\n"
    files = {f"{node}/etc/iptables/rules.v4": rules for node in PROXMOX.nodes}
    old = replace(PROXMOX, files={**files, "cluster.fw": f"{CLUSTER_FW}[RULES]\n{BLOCK_COROSYNC}\n"})
    parser = parser_for(tmp_path, old, replace(old, files={**files, "cluster.fw": CLUSTER_FW}))

    (transition,) = perform_all(parser, "apply cluster.fw")

    assert bool(transition.unfiltered) is is_possible


def test_local_copy_needs_a_higher_version_than_the_shared_file(tmp_path):
    parser = parser_for(tmp_path, PROXMOX, replace(PROXMOX, transport="udpu"))

    assert perform_all(parser, "apply corosync.conf on n1")[0].is_impossible


def test_given_steps_end_with_the_copy_to_the_shared_file(tmp_path):
    old = PROXMOX.write(tmp_path / "old")
    new = replace(PROXMOX, transport="udpu", version=2).write(tmp_path / "new")
    steps = ["stop corosync on all", "apply corosync.conf on all", "start corosync on all"]

    result = rehearse(old, new, step=steps, lab=False)

    assert [step.text for step in result.runbook.steps] == [*steps, "apply corosync.conf"]


def test_new_node_joins_only_when_the_shared_file_lists_it(tmp_path):
    parser = parser_for(tmp_path, PROXMOX, replace(PROXMOX, nodes=FOUR, version=2))
    copied = perform_all(parser, "apply fir n4", "apply corosync.conf on n4", "start corosync on n4")

    transitions = safe_order(parser)

    assert copied[-1].is_impossible
    assert texts(transitions)[-2:] == ["apply corosync.conf", "start corosync on n4"]
    assert {config.version for config in transitions[-1].after.running.values()} == {3}


def test_quorum_device_is_removed_while_nodes_join(tmp_path):
    old = Site(nodes=TWO, quorum=QUORUM_DEVICE, bridge=True)
    parser = parser_for(tmp_path, old, replace(old, nodes={**TWO, "n3": "ash"}, quorum="", version=2))

    procedure = with_device_removed(parser, parser.old, Goal.of(parser.new))

    assert perform_all(parser, "apply corosync.conf")[0].is_impossible
    assert procedure.transitions[0].after.shared_config.quorum.device is None
    assert OrderSearch(parser, Goal.of(parser.new)).pending(procedure.transitions[-1].after) == []


@pytest.mark.parametrize("option", ["", "two_node: 1"])
def test_expected_votes_follow_the_removal_and_the_return_of_a_quorum_device(tmp_path, option):
    old = Site(nodes=TWO, quorum=QUORUM_DEVICE, bridge=True)
    parser = parser_for(tmp_path, old, replace(old, quorum=option, version=2))

    transitions = perform_all(parser, "apply corosync.conf", "revert corosync.conf")

    counts = [set(Assessment(each.after).membership.votes.counts.values()) for each in transitions]
    assert counts == [{(2, 2)}, {(3, 3)}]


def test_quorum_device_is_added_only_while_all_nodes_run(tmp_path):
    old = Site(nodes=FOUR, bridge=True)
    parser = parser_for(tmp_path, old, replace(old, quorum=QUORUM_DEVICE, version=2))

    assert harmful_steps(perform_all(parser, "apply fir", "stop corosync on n4", "apply corosync.conf")) == [
        3
    ]


@pytest.mark.parametrize("option", ["wait_for_all: 1", "last_man_standing: 1", "auto_tie_breaker: 1"])
def test_quorum_option_needs_a_restart(tmp_path, option):
    old = Site(nodes=FOUR, bridge=True)

    transitions = safe_order(parser_for(tmp_path, old, replace(old, quorum=option, version=2)))

    assert texts(transitions) == ["apply corosync.conf", *(f"restart corosync on {node}" for node in FOUR)]
    assert option not in transitions[0].after.running["n1"].text


@pytest.mark.parametrize(("transport", "is_applied"), [("knet", True), ("udpu", False)])
def test_only_corosync_3_reloads_its_encryption(tmp_path, transport, is_applied):
    # An encrypted udpu implies corosync 2.
    old = edited(replace(PROXMOX, transport=transport), ("version: 2\n", "version: 2\nsecauth: on\n"))
    new = edited(old, ("secauth: on", "secauth: on\ncrypto_cipher: aes128"), ("_version: 1", "_version: 2"))

    (transition,) = perform_all(parser_for(tmp_path, old, new), "apply corosync.conf")

    assert (transition.after.running["n1"].knet.cipher == "aes128") is is_applied


def test_encrypted_nodes_with_different_cluster_names_form_one_ring(tmp_path):
    old = edited(Site(), ("version: 2\n", "version: 2\nsecauth: on\n"))
    parser = parser_with_fencing(tmp_path, "pacemaker", old, edited(old, ("name: test", "name: other")))

    assert harmful_steps(perform_all(parser, "apply corosync.conf", "restart corosync on n1")) == []


@pytest.mark.parametrize(("fencing", "fenced"), [("pacemaker", ()), ("sbd", ("n3",))])
def test_stonith_enabled_does_not_disarm_sbd(tmp_path, fencing, fenced):
    parser = parser_with_fencing(tmp_path, fencing, Site(), Site(uplinks=(Uplink(allowed="1"), Uplink())))

    transitions = perform_all(parser, "stop ha", "apply ash")

    assert Assessment(transitions[-1].after).membership.fenced == fenced


@pytest.mark.parametrize(
    ("fencing", "old_quorum", "findings"), [("sbd", "", 1), ("sbd", QUORUM_DEVICE, 0), ("pacemaker", "", 0)]
)
def test_new_quorum_device_is_unverified_with_sbd(tmp_path, fencing, old_quorum, findings):
    old = Site(nodes=FOUR, quorum=old_quorum)
    parser = parser_with_fencing(tmp_path, fencing, old, replace(old, quorum=QUORUM_DEVICE, version=2))

    assert len(list(distrusted_device(parser.old, parser.new, "corosync.conf"))) == findings


def test_step_for_several_devices_must_survive_a_pause_between_them(tmp_path):
    old = Site(uplinks=(Uplink(mode="active"), Uplink(mode="passive")))
    parser = parser_for(tmp_path, old, replace(old, uplinks=old.uplinks[::-1]))

    assert harmful_steps(perform_all(parser, "apply ash fir")) == [1]
    assert harmful_steps(perform_all(parser, "apply fir ash")) == []


def test_renumbered_ceph_monitors_fail_because_of_the_monitor_map(tmp_path):
    for name, subnet in (("old", "10.52.0"), ("new", "10.53.0")):
        lines = {node: f" address {subnet}.{node[1]}/24" for node in PROXMOX.nodes}
        ceph = f"[global]\npublic_network = {subnet}.0/24\nmon_host = {subnet}.1 {subnet}.2 {subnet}.3\n"
        replace(PROXMOX, bridge_lines=lines, files={"ceph.conf": ceph}).write(tmp_path / name)

    result = rehearse(tmp_path / "old", tmp_path / "new", accept=["ceph.conf"], lab=False)

    assert (result.exit_code, result.procedure) == (ExitCode.FAILED, None)
    assert "monitor map" in result.verdict
