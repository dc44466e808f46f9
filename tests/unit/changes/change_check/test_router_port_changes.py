"""``check-change`` accepts an additional multicast router port, but not a replaced one."""

import pytest


def switch(*router_ports):
    lines = ["version 15.2", "hostname rack", "vlan 10"]
    lines += [f"ip igmp snooping vlan 10 mrouter interface Gi1/0/{number}" for number in router_ports]
    for number in (1, 2, 10):
        lines += [f"interface GigabitEthernet1/0/{number}", f" description host{number}"]
        lines += [" switchport mode access", " switchport access vlan 10"]
    return "\n".join(lines) + "\n"


@pytest.mark.parametrize(
    ("old_ports", "new_ports", "status"),
    [
        ((), (1,), "passed"),
        ((1,), (1, 10), "passed"),
        ((10,), (1, 10), "passed"),
        ((1,), (2,), "unverified"),
        ((1,), (10,), "unverified"),
        ((1,), (), "unverified"),
    ],
)
def test_router_ports_may_only_be_added(check_switches, old_ports, new_ports, status):
    assert check_switches(switch(*old_ports), switch(*new_ports)).status == status
