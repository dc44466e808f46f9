"""The commands that a runbook prints for switches and firewalls."""

import shutil
from pathlib import Path

import pytest
from multicast_harness._internal.ingest.configs.read import read
from multicast_harness._internal.ingest.draft.site_network.switches import Switch
from multicast_harness._internal.workflows.rehearsal.instructions import step_commands, undo_commands
from multicast_harness._internal.workflows.rehearsal.switch_commands import switch_commands
from multicast_harness._internal.workflows.rollout.needs.versions import resolve_versions
from multicast_harness._internal.workflows.rollout.ordering.steps import perform
from multicast_harness._internal.workflows.rollout.ordering.syntax import StepParser
from multicast_harness._internal.workflows.rollout.snapshot_files import read_snapshots

from tests.unit.workflows.rehearsal.generated_sites import Site, Uplink, parser_for, perform_all

EXAMPLE = Path(__file__).parents[4] / "examples/rollout/running"
SWITCH = """\
hostname ash
vlan 10,20
interface GigabitEthernet1/0/1
 switchport mode trunk
 switchport trunk allowed vlan 10,12
 switchport trunk allowed vlan add 20
interface GigabitEthernet1/0/2
 switchport mode access
 switchport access vlan 20
 ip access-group CLUSTER in
interface GigabitEthernet1/0/3
 switchport mode access
 switchport access vlan 20
ip access-list extended CLUSTER
 permit udp any any range 5405 5406
 deny ip any any
end
"""
RULES = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p udp -j ACCEPT\nCOMMIT\n"


def switch(text):
    return Switch(name="ash", configuration=read(text, "ash.cfg", "cisco-ios"), declared=frozenset({10, 20}))


def executable(lines):
    return [line for line in lines if not line.startswith("#")]


@pytest.mark.parametrize(
    ("before", "after", "intended"),
    [
        ("vlan 10,12", "vlan 10,12,14", "switchport trunk allowed vlan 10,12,14,20"),
        ("range 5405 5406", "range 5405 5412", "deny ip any any"),
    ],
)
def test_commands_that_miss_the_intended_settings_are_withheld(before, after, intended):
    old, new = switch(SWITCH), switch(SWITCH.replace(before, after))

    forward, back = switch_commands(old, new), switch_commands(new, old)

    assert executable(forward) == executable(back) == []
    assert any(after in line for line in forward)
    assert forward[-1].endswith(intended)


def test_commands_for_one_port_are_replayed_on_a_partly_changed_switch():
    old, new = switch(SWITCH), switch(SWITCH.replace("access vlan 20", "access vlan 10"))
    second, third = list(old.device.ports)[1:]
    between = old.with_parts([second], new.configuration)

    commands = switch_commands(between, between.with_parts([third], new.configuration))

    assert commands == [
        "configure terminal",
        "interface GigabitEthernet1/0/3",
        " switchport access vlan 10",
        "end",
    ]


def firewall_commands(tmp_path, files):
    """Return the commands that give hv1 some rule files, and the commands that undo this."""
    shutil.copytree(EXAMPLE, tmp_path / "new")
    for name, text in files.items():
        path = tmp_path / "new/hv1/etc/iptables" / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, encoding="utf-8")
    parser = StepParser(*resolve_versions(read_snapshots(EXAMPLE, tmp_path / "new", lambda _: None)).states)
    transition = perform(parser.old, *parser.parse(["apply", "hv1", "firewall"], parser.old))
    return executable(step_commands(transition)[0].lines), executable(undo_commands(transition)[0].lines)


def test_each_address_family_is_loaded_and_removed_with_its_own_tool(tmp_path):
    forward, back = firewall_commands(tmp_path, {"rules.v4": RULES, "rules.v6": RULES})

    assert forward == [
        "iptables-restore < /etc/iptables/rules.v4",
        "ip6tables-restore < /etc/iptables/rules.v6",
    ]
    assert back.index("ip6tables -t filter -P INPUT ACCEPT") < back.index("ip6tables -t filter -F")
    assert "nft flush ruleset" not in back


def test_host_without_firewall_files_gets_no_firewall_commands(tmp_path):
    assert firewall_commands(tmp_path, {}) == ([], [])


def test_ha_services_stay_stopped_while_corosync_starts(tmp_path):
    parser = parser_for(tmp_path, Site(bridge=True))

    transitions = perform_all(parser, "stop ha", "stop corosync on n1", "start corosync on n1")

    assert step_commands(transitions[-1])[0].lines == ("systemctl start corosync",)


def test_console_is_announced_before_ssh_is_cut_off(tmp_path):
    parser = parser_for(tmp_path, Site(), Site(uplinks=(Uplink(allowed="1"), Uplink())))

    transitions = perform_all(parser, "stop corosync on n1", "apply ash", "stop corosync on n3")

    first_lines = [step_commands(transition)[0].lines[0] for transition in transitions]
    assert ["console of n3" in line for line in first_lines] == [False, True, True]
