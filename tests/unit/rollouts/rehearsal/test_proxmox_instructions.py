"""The guests, the watchdogs and /etc/pve of Proxmox VE, and the tools of other distributions."""

from dataclasses import replace

import pytest

from _mcast.errors import ExitCode
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.ingest.ha_status import read_ha_status
from _mcast_site.ingest.load import load_site
from _mcast_site.rollouts.procedures.instructions.steps import step_instructions
from multicast_harness import rehearse
from support.sites.generated_sites import Site, Uplink, harmful_steps, parser_for, perform_all
from tests.unit.rollouts.rehearsal.cluster_commands import commands, last_instructions, succeeds, tools
from tests.unit.rollouts.rehearsal.cluster_sites import (
    FOUR,
    PROXMOX,
    TWO,
    edited,
    parser_with_fencing,
    safe_order,
    with_host_rules,
)

pytestmark = pytest.mark.slow

STATUS = """\
quorum OK
master n1 (active, Wed Dec 30 13:51:33 2026)
lrm n1 (active, Wed Dec 30 13:51:33 2026)
lrm n2 (active, Wed Dec 30 13:51:34 2026)
lrm n3 (idle, Wed Dec 30 13:51:38 2026)
lrm n4 (old timestamp - dead?, Wed Dec 30 13:50:25 2026)
service vm:101 (n1, started)
service vm:103 (n2, started)
"""
WITH_IDLE_NODE = replace(PROXMOX, files={"ha-status.txt": STATUS})


def idle_nodes(folder, *reports):
    for number, text in enumerate(reports):
        (folder / f"status{number}.txt").write_text(text)
    return read_ha_status(load_site([folder]).inputs, ["n1", "n2", "n3"]).idle_nodes


@pytest.mark.parametrize(
    ("reports", "idle"),
    [
        ([STATUS], {"n3"}),
        ([STATUS.replace("master n1", "master n3")], set()),
        ([STATUS + "service ct:104 (n3, request_start)\n"], set()),
        ([STATUS.replace("quorum OK", "quorum No quorum on node 'n1'!")], set()),
        ([STATUS, STATUS.replace("idle", "active")], set()),
        (["quorum OK\n"], set()),
    ],
    ids=["idle", "master", "new-guest", "outdated", "disagreement", "excerpt"],
)
def test_node_is_idle_only_if_all_current_reports_show_it(tmp_path, reports, idle):
    assert idle_nodes(tmp_path, *reports) == idle


@pytest.mark.parametrize(
    ("site", "earlier_steps", "fenced"),
    [
        (PROXMOX, [], ("n3",)),
        (WITH_IDLE_NODE, [], ()),
        (WITH_IDLE_NODE, ["restart n2"], ("n3",)),
    ],
    ids=["without-status", "idle", "guests-may-have-moved"],
)
def test_isolated_node_is_fenced_unless_it_is_known_to_be_idle(tmp_path, site, earlier_steps, fenced):
    parser = parser_for(tmp_path, site, replace(site, uplinks=(Uplink(allowed="1"), Uplink())))

    transitions = perform_all(parser, *earlier_steps, "apply ash")

    assert Assessment(transitions[-1].after).membership.fenced == fenced
    assert harmful_steps(transitions) == [len(transitions)]


def test_node_does_not_leave_while_it_has_a_guest(tmp_path):
    parser = parser_for(tmp_path, replace(PROXMOX, nodes=FOUR), replace(PROXMOX, version=2))
    stop, removal = map(step_instructions, perform_all(parser, "stop corosync on n4", "apply corosync.conf"))
    root = tmp_path / "root"
    guest = root / "etc/pve/nodes/n4/qemu-server/103.conf"
    guest.parent.mkdir(parents=True)
    (root / "etc/pve/corosync.conf").write_text(replace(PROXMOX, nodes=FOUR).corosync_conf)
    calls = tmp_path / "calls"
    functions = f'systemctl() {{ echo "$@" >> {calls}; }}; pvecm() {{ echo "$@" >> {calls}; }}'

    guest.write_text("memory: 512\n")
    assert not succeeds(stop.commands, "n4", functions, root)
    assert not succeeds(removal.commands, "n1", functions, root)
    assert not calls.exists()

    guest.unlink()
    assert succeeds(stop.commands, "n4", functions, root)
    assert succeeds(removal.commands, "n1", functions, root)
    assert calls.read_text().splitlines()[-2:] == ["stop corosync", "delnode n4"]


def test_reboot_names_the_ha_guests_of_its_node(tmp_path):
    reboot, _ = perform_all(parser_for(tmp_path, WITH_IDLE_NODE), "restart n2")

    (note,) = step_instructions(reboot).commands[0].notes

    assert "vm:103" in note
    assert "vm:101" not in note


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (PROXMOX, edited(PROXMOX, ("_version: 1", "_version: 2\ntoken: 5000"))),
        (with_host_rules(PROXMOX, {}), with_host_rules(PROXMOX, {"n1": "IN ACCEPT -p tcp -dport 9283"})),
    ],
    ids=["corosync.conf", "host.fw"],
)
def test_step_and_undo_wait_until_the_shared_folder_is_writable(tmp_path, old, new):
    (transition,) = safe_order(parser_for(tmp_path, old, new))
    instructions = step_instructions(transition)
    root = tmp_path / "root"
    shared = root / "etc/pve"
    (tmp_path / "pve/local").mkdir(parents=True)
    shared.parent.mkdir(parents=True)
    (tmp_path / "pve/corosync.conf").write_text(old.corosync_conf)
    (tmp_path / "pve/local/host.fw").write_text(old.files.get("n1/etc/pve/nodes/n1/host.fw", ""))
    (tmp_path / "pve/nodes").mkdir()
    (tmp_path / "pve/nodes/n1").symlink_to("../local")
    # The folder appears during the first pause, because root could write to a read-only folder.
    functions = (
        f"seq() {{ echo 1 2; }}; sleep() {{ ln -sfn {tmp_path}/pve {shared}; }}; "
        "pve-firewall() { :; }; iptables-save() { :; }; ip6tables-save() { :; }"
    )

    for block in (instructions.commands[0], instructions.undo[0 if transition.reloader else 1]):
        shared.unlink(missing_ok=True)
        assert succeeds([block], "n1", functions, root)


@pytest.mark.parametrize("votes", [3, 2, 1])
@pytest.mark.parametrize(("nftables", "stop"), [(0, "stop"), (1, "stop proxmox-firewall")])
def test_firewall_undo_stops_the_daemon_only_if_votes_are_missing(tmp_path, nftables, stop, votes):
    text = f"[OPTIONS]\nnftables: {nftables}\n[RULES]\n"
    files, path = with_host_rules(PROXMOX, {}).files, "etc/pve/nodes/n1/host.fw"
    old = replace(PROXMOX, files={**files, f"n1/{path}": text})
    new = replace(PROXMOX, files={**files, f"n1/{path}": f"{text}IN DROP -p tcp -dport 81\n"})
    found = last_instructions(parser_for(tmp_path, old, new), "apply n1 firewall")
    root, calls = tmp_path / "root", tmp_path / "calls"
    (root / path).parent.mkdir(parents=True)
    (root / path).write_text(text)
    (root / "etc/pve/local").symlink_to("nodes/n1")
    assert succeeds(found.commands, "n1", "pve-firewall() { :; }", root)
    if votes < 3:
        (root / "etc/pve").rename(root / "etc/locked")
    # Stopping the daemon restores the votes and the shared folder.
    daemon = "systemctl" if nftables else "pve-firewall"
    functions = (
        f"if test -d {root}/etc/pve; then {tools()}; else {tools(votes)}; fi; unset -f cmp\n"
        f'pve-firewall() {{ :; }}; {daemon}() {{ echo "$@" >> {calls}\n'
        f"test $1 != stop || mv {root}/etc/locked {root}/etc/pve; }}"
    )

    assert succeeds(found.undo, "n1", functions, root)

    assert (root / path).read_text() == text
    start = stop.replace("stop", "start")
    assert calls.read_text().splitlines() == ([stop, start] if votes < 3 else [start])


@pytest.mark.parametrize("option", ["", " --use_ssh"], ids=["release-4", "release-5"])
def test_join_with_corosync_2_uses_the_options_that_pvecm_has(tmp_path, capfd, option):
    corosync_2 = ("transport: knet", "secauth: on\ntransport: udpu")
    old, new = edited(PROXMOX, corosync_2), edited(replace(PROXMOX, nodes=FOUR, version=2), corosync_2)
    join = step_instructions(safe_order(parser_for(tmp_path, old, new))[-1]).commands[0]

    assert succeeds([join], "n4", f'pvecm() {{ test $1 = help && echo "{option}" || echo "$@"; }}')

    assert capfd.readouterr().out == f"add 10.0.0.1{option} --nodeid 4 --ring0_addr 10.0.0.4\n"


def test_name_of_a_quorum_device_is_resolved_for_pvecm(tmp_path):
    old = replace(PROXMOX, nodes=TWO)
    new = replace(old, version=2, quorum="device {\nmodel: net\nvotes: 1\nnet {\nhost: localhost\n}\n}")
    found = last_instructions(parser_for(tmp_path, old, new), "apply corosync.conf")
    root = tmp_path / "root"
    (root / "etc/pve").mkdir(parents=True)
    (root / "etc/pve/corosync.conf").write_text(old.corosync_conf)
    blocks = [block for block in found.commands if commands([block], "pvecm")]

    assert not succeeds(blocks, "n1", "getent() { false; }; pvecm() { :; }", root)
    assert succeeds(blocks, "n1", 'pvecm() { test "$3" = 127.0.0.1 -o "$3" = ::1; }', root)


@pytest.mark.parametrize("step", ["apply n1", "restart n1"])
def test_pending_change_of_the_web_interface_stops_a_step(tmp_path, step):
    parser = parser_for(tmp_path, PROXMOX, replace(PROXMOX, bridge_lines={"n1": " bridge-mcsnoop 0"}))
    blocks = step_instructions(perform_all(parser, step)[0]).commands
    root = tmp_path / "old/n1"
    (root / "var/lib").mkdir(parents=True)
    functions = "ifreload() { :; }; ip() { :; }; systemctl() { :; }"
    pending = root / "etc/network/interfaces.new"

    pending.touch()
    assert not succeeds(blocks, "n1", functions, root)
    pending.unlink()
    assert succeeds(blocks, "n1", functions, root)


@pytest.mark.parametrize(("totem", "has_ifreload"), [("transport: knet", True), ("secauth: on", False)])
def test_ifreload_is_used_only_with_corosync_3(tmp_path, totem, has_ifreload):
    old = edited(PROXMOX, ("transport: knet", totem))
    if not has_ifreload:
        old = edited(old, ("secauth: on", "secauth: on\ntransport: udpu"))
    parser = parser_for(tmp_path, old, replace(old, bridge_lines={"n1": " bridge-mcsnoop 0"}))

    found = last_instructions(parser, "apply n1")

    assert any("ifreload" in line for _, line in commands(found.commands)) is has_ifreload


def test_suse_gets_systemctl_instead_of_pcs(tmp_path):
    site = Site(files={"n1/etc/os-release": 'NAME="SLES"\nID="sles"\nVERSION_ID="15.6"\n'})

    found = last_instructions(parser_with_fencing(tmp_path, "sbd", site), "stop corosync on n1")

    assert commands(found.commands, "pcs") == []
    assert commands(found.commands, "systemctl") == [("n1", "systemctl stop corosync")]


def test_fencing_check_reads_the_property_that_pacemaker_uses(tmp_path):
    found = last_instructions(parser_with_fencing(tmp_path, "pacemaker", Site()), "stop ha")
    (block,) = found.checks
    tools = (
        "corosync-quorumtool() { echo Quorate: Yes x Highest expected: 3 Total votes: 3 x; }; "
        "corosync-cfgtool() { :; }; "
        "crm_attribute() { case $2 in fencing-enabled) %s;; *) echo false;; esac; }"
    )

    results = [succeeds([block], "n1", tools % answer) for answer in ("echo true", "echo false", "false")]

    assert results == [False, True, True]


@pytest.mark.parametrize(("fencing", "exit_code"), [("sbd", ExitCode.FAILED), ("pacemaker", ExitCode(7))])
def test_diskless_sbd_resets_the_remaining_one_of_two_nodes(tmp_path, fencing, exit_code):
    old = Site(nodes=TWO, quorum="two_node: 1").write(tmp_path / "old")
    steps = tmp_path / "steps.txt"
    steps.write_text("stop corosync on n1\nstart corosync on n1\n")

    rehearsal = rehearse(old, old, steps=steps, fencing=fencing, lab=False)

    assert rehearsal.exit_code == exit_code
    assert rehearsal.as_data()["runbook"]["steps"][0]["fenced"] == (["n2"] if fencing == "sbd" else [])
