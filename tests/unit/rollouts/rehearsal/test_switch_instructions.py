"""The commands that a runbook prints for switches, and their effect on the verdict."""

import pytest

from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.emit.differences.verification import verify_commands
from _mcast_site.ingest.configs.read import read
from _mcast_site.rollouts.procedures.instructions.model import CommandKind
from _mcast_site.rollouts.procedures.instructions.switches import save_commands
from _mcast_site.rollouts.rehearsal.page import RunbookTimeline
from multicast_harness import rehearse
from support.sites.generated_sites import Site
from tests.unit.rollouts.rehearsal.switch_runbooks import (
    ACCESS,
    NODES,
    PROCURVE,
    catalyst,
    lines_of,
    switch_steps,
)

SITE = Site(nodes={f"n{number}": "ash" for number in NODES})
TRUNK = (
    "switchport mode trunk",
    "switchport trunk native vlan 20",
    "spanning-tree portfast trunk",
    "switchport trunk allowed vlan 10,12",
    "switchport trunk allowed vlan add 20",
)
RING = """\
ip access-list extended RING
 permit udp any any range 5405 5406
 permit tcp any any
 deny ip any any
"""
ROUTEROS = """\
# 2026-03-02 10:11:12 by RouterOS 7.16.2
/interface bridge
add name=bridge vlan-filtering=yes
/interface ethernet
set [ find default-name=ether1 ] comment="n1 eno1"
set [ find default-name=ether2 ] comment="n2 eno1"
set [ find default-name=ether3 ] comment="n3 eno1"
/interface bridge port
add bridge=bridge interface=ether1 pvid=20
add bridge=bridge interface=ether2 pvid=20
add bridge=bridge interface=ether3 pvid=20
/interface bridge vlan
add bridge=bridge untagged=ether1,ether2,ether3 vlan-ids=20
"""


@pytest.fixture
def predict(tmp_path, monkeypatch):
    """Return a function that predicts the rollout between two configurations of the only switch."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())

    def run(old, new, bond_modes=(), **options):
        for index, (name, text) in enumerate({"old": old, "new": new}.items()):
            folder = SITE.write(tmp_path / name)
            (folder / "fir.cfg").unlink()
            (folder / "ash.cfg").write_text(text, encoding="utf-8")
            for number in NODES if bond_modes else ():
                bond = (
                    f"auto bond0\niface bond0 inet static\n address 10.0.0.{number}/24\n bond-slaves eno1\n"
                )
                path = folder / f"n{number}/etc/network/interfaces"
                path.write_text(f"{bond} bond-miimon 100\n bond-mode {bond_modes[index]}\n", encoding="utf-8")
        return rehearse("old", "new", lab=False, **options)

    return run


def assert_leads_to_new_and_back(runbook, old, new):
    commands, undo = [], []
    for step in switch_steps(runbook):
        assert lines_of(step.commands), step.text
        commands += lines_of(step.commands)
        undo[:0] = lines_of(step.instructions.undo)
    assert verify_commands(read(old), commands, undo, read(new)).problems == ()


def saved(runbook):
    return save_commands(runbook.trial.procedure.transitions)


@pytest.mark.slow
def test_vlan_is_added_to_a_continued_list(predict):
    old = catalyst(TRUNK)
    new = old.replace("vlan 10,12\n", "vlan 10,12,14\n")

    runbook = predict(old, new).safe_runbook

    assert_leads_to_new_and_back(runbook, old, new)
    step = switch_steps(runbook)[0]
    assert "switchport trunk allowed vlan add 14" in lines_of(step.commands)
    check = step.instructions.checks[0]
    assert check.expected == ("switchport trunk allowed vlan 10,12,14,20",)
    assert check.unexpected == ("switchport trunk allowed vlan 10,12,20",)
    assert lines_of(saved(runbook)) == ["write memory"]


@pytest.mark.slow
def test_entry_of_a_bound_list_is_replaced_without_an_interruption(predict):
    old = catalyst((*ACCESS, "ip access-group RING in"), RING)
    new = old.replace("5405 5406", "5405 5412")

    result = predict(old, new)

    (step,) = result.runbook.steps
    assert result.runbook.trial.is_safe
    assert step.result.during == ()
    assert_leads_to_new_and_back(result.runbook, old, new)


@pytest.mark.slow
def test_moved_permit_that_interrupts_corosync_needs_a_stop(predict):
    corosync, others = " permit udp any any range 5405 5406\n", " permit tcp any any\n permit icmp any any\n"
    old = catalyst((*ACCESS, "ip access-group RING in"), f"ip access-list extended RING\n{corosync}{others}")
    new = old.replace(corosync + others, others + corosync)

    result = predict(old, new)

    assert 'after "no permit udp any any range 5405 5406"' in result.runbook.steps[-1].result.cause
    (step,) = switch_steps(result.safe_runbook)
    assert not step.result.slot.transition.before.running


@pytest.mark.slow
def test_timeline_shows_an_interruption_between_commands_when_no_link_restarts(predict):
    corosync, others = " permit udp any any range 5405 5406\n", " permit tcp any any\n permit icmp any any\n"
    old = catalyst((*ACCESS, "ip access-group RING in"), f"ip access-list extended RING\n{corosync}{others}")
    new = old.replace(corosync + others, others + corosync)
    runbook = predict(old, new).runbook
    result = runbook.steps[-1].result

    lanes = RunbookTimeline(runbook).lanes

    assert result.during
    assert not result.slot.phases
    for name in result.during:
        band = lanes[result.needs[name].title][-1]
        assert band.state == "broken"
        assert band.width > 0


def test_ports_that_must_change_together_are_entered_as_a_range(predict):
    old = catalyst()
    new = old.replace("access vlan 20", "access vlan 10")

    result = predict(old, new, step=["apply ash"])

    (step,) = result.runbook.steps
    assert result.runbook.trial.is_safe
    assert "interface range GigabitEthernet1/0/1-3" in lines_of(step.commands)
    assert_leads_to_new_and_back(result.runbook, old, new)


@pytest.mark.slow
def test_each_static_channel_changes_to_lacp_in_the_step_for_its_node(predict):
    channels = "".join(
        f"interface Port-channel{n}\n {ACCESS[0]}\n {ACCESS[1]}\n {ACCESS[2]}\n" for n in NODES
    )
    old = catalyst((*ACCESS, "channel-group {number} mode on"), channels)
    new = old.replace("mode on", "mode active")

    runbook = predict(old, new, bond_modes=("balance-xor", "802.3ad")).safe_runbook

    assert_leads_to_new_and_back(runbook, old, new)
    for number, step in zip(NODES, switch_steps(runbook), strict=True):
        commands = [line for line in lines_of(step.commands) if "channel-group" in line]
        assert commands == ["no channel-group", f"channel-group {number} mode active"]


@pytest.mark.parametrize(("version", "restarts"), [("15.2", True), ("17.9", False)])
def test_system_mtu_restarts_an_older_switch_while_corosync_is_stopped(predict, version, restarts):
    result = predict(catalyst(version=version), catalyst(more="system mtu 9000", version=version))

    (step,) = switch_steps(result.safe_runbook)
    assert result.runbook.trial.is_safe is not restarts
    assert (lines_of(step.commands)[-2:] == ["write memory", "reload"]) is restarts
    assert bool(step.result.slot.transition.before.running) is not restarts


def test_secret_is_referred_to_by_its_line_and_a_vlan_name_is_printed(predict):
    new = catalyst(more="vtp password Example4Only\nvlan 45\n name storage")
    number = new.splitlines().index("vtp password Example4Only") + 1

    runbook = predict(catalyst(), new).safe_runbook

    blocks = [block for step in runbook.steps for block in step.commands]
    assert "name storage" in lines_of(blocks)
    (sentence,) = lines_of(blocks, CommandKind.MANUAL)
    assert f"ash.cfg:{number}" in sentence
    everything = repr([step.instructions for step in runbook.steps])
    assert "Example4Only" not in everything
    assert "<hidden>" not in everything


def test_change_of_a_management_line_has_a_step(predict):
    old, new = catalyst(), catalyst(more="ntp server 192.0.2.1")

    assert_leads_to_new_and_back(predict(old, new).safe_runbook, old, new)


def test_new_routeros_vlan_is_one_command(predict):
    command = "add bridge=bridge tagged=ether1,ether2,ether3 vlan-ids=50"

    runbook = predict(ROUTEROS, f"{ROUTEROS}{command}\n").safe_runbook

    (step,) = runbook.steps
    assert lines_of(step.commands) == [f"/interface bridge vlan {command}"]
    assert saved(runbook) == ()


def test_routeros_ports_of_one_vlan_change_one_host_at_a_time(predict):
    old = ROUTEROS + "add bridge=bridge tagged=ether1,ether2,ether3 vlan-ids=50\n"
    new = ROUTEROS + "add bridge=bridge tagged=bridge vlan-ids=50\n"

    runbook = predict(old, new, accept_loss=["vlan:50"]).safe_runbook

    assert lines_of(runbook.steps[0].commands)[0].endswith(" tagged=ether2,ether3")
    assert_leads_to_new_and_back(runbook, old, new)


def test_commands_that_cannot_be_verified_are_replaced_by_the_settings(predict):
    old = catalyst(more="ipv6 access-list V6\n permit udp any any\n deny ipv6 any any")
    new = old.replace(" deny ipv6", " permit tcp any any\n deny ipv6")

    (step,) = predict(old, new).safe_runbook.steps

    (block,) = step.commands
    assert block.kind is CommandKind.MANUAL
    assert "permit tcp any any" in block.lines[0]
    assert step.instructions.obstacles == ()


@pytest.mark.parametrize("is_added", [True, False])
def test_other_platform_gets_each_setting_once(predict, is_added):
    versions = [f"{PROCURVE}vlan 50\n   exit\n", f"{PROCURVE}vlan 50\n   tagged 1-3\n   exit\n"]

    result = predict(
        *(versions if is_added else reversed(versions)), accept_loss=[] if is_added else ["vlan:50"]
    )

    sentences = [
        line for step in result.runbook.steps for line in lines_of(step.commands, CommandKind.MANUAL)
    ]
    assert len(sentences) == len(set(sentences)) == len(result.runbook.steps) == (1 if is_added else 3)
    assert [block.is_tested for block in saved(result.runbook)] == [False]
    assert len(result.unapplied) == 1  # Only because no lab has run.
