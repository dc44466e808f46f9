"""The commands that a runbook prints for switches."""

import pytest
from multicast_harness._internal.ingest.configs.read import read
from multicast_harness._internal.ingest.draft.site_network.switches import Switch
from multicast_harness._internal.workflows.rehearsal.switch_commands import switch_commands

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


def switch(text):
    return Switch(name="ash", configuration=read(text, "ash.cfg", "cisco-ios"), declared=frozenset({10, 20}))


def executable(lines):
    return [line for line in lines if not line.startswith(("#", "(", ")"))]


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
