"""A timer that undoes a change prevents a pass, unless the ticket stops it."""

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode

JUNOS = """\
set system host-name sw1
set vlans web vlan-id 10
set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members web
"""
IOS = "version 15.2\nhostname sw1\nvlan 10\ninterface GigabitEthernet1/0/1\n switchport access vlan 10\nend\n"


@pytest.mark.parametrize(
    ("running", "commands", "passes"),
    [
        (JUNOS, "set vlans db vlan-id 30\ncommit confirmed 5", False),
        (JUNOS, "set vlans db vlan-id 30\ncommit confirmed 5\ncommit", True),
        (JUNOS, "set vlans db vlan-id 30\ncommit confirmed 5\ncommit check", True),
        (JUNOS, 'set vlans db vlan-id 30\ncommit comment "confirmed by Ann"', True),
        (IOS, "reload in 10\nconf t\nvlan 30\nend", False),
        (IOS, "reload in 10\nconf t\nvlan 30\nend\nreload cancel", True),
    ],
)
def test_running_timer_is_unverified(tmp_path, running, commands, passes):
    (old := tmp_path / "sw1.cfg").write_text(running)
    (ticket := tmp_path / "ticket.txt").write_text(f"{commands}\n")
    code = execute(["check-change", str(old), "--commands", str(ticket)])
    assert code == (ExitCode.PASSED if passes else ExitCode.UNVERIFIED)
