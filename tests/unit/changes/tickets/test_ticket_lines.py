"""The status of each line in tickets as people write them, and its effect on the result."""

from pathlib import Path

import pytest

from multicast_harness import check_change

IOS = """\
version 15.2
hostname birch
vlan 10
vlan 40
vlan 70
interface GigabitEthernet1/0/1
 switchport access vlan 40
 switchport mode access
interface GigabitEthernet1/0/24
 switchport trunk allowed vlan 10,40
 switchport mode trunk
end
"""
JUNOS = """\
set system host-name birch
set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members ring
set interfaces ge-0/0/2 unit 0 family ethernet-switching vlan members ring
set vlans ring vlan-id 40
"""
ROUTEROS = """\
# 2026-01-05 10:00:00 by RouterOS 7.15
/interface bridge
add name=br0
/interface ethernet
set [ find default-name=ether1 ] comment=ash1
set [ find default-name=ether2 ] comment=ash2
/interface bridge port
add bridge=br0 interface=ether1
add bridge=br0 interface=ether2
/system identity
set name=birch
"""
# Each line of a ticket follows its expected status and a vertical bar.
IOS_TICKETS = {
    "email": """passed
        prose|Hi Kim,
        blank|
        prose|Please create vlan 80 for the lab. There is no impact.
        prose|Downtime: no outage expected
        navigation|conf t
        applied|vlan 80
        applied| name lab
        navigation|interface Gi1/0/1
        no-effect| no shutdown
        navigation|end
        read-only|show vlan brief
        save|wr
        prose|Thanks""",
    "markdown": """passed
        comment|# CHG-7: lab VLAN
        change-heading|## Implementation plan
        blank|```
        applied|vlan 80
        blank|```
        prose|Verification
        read-only|- `show vlan id 80`
        rollback-heading|## 3. Rollback
        applied|1. `no vlan 80`""",
    "terminal-log": """passed
        read-only|[10:00:00] birch#show run int gi1/0/1
        output|[10:00:00] Building configuration...
        output|[10:00:00] Current configuration : 90 bytes
        output|[10:00:00] interface GigabitEthernet1/0/1
        output|[10:00:00]  description old
        output|[10:00:00] end
        applied|[10:00:02] birch(config)#vlan 80
        navigation|[10:00:03] birch(config-vlan)#end
        output|*Mar  1 10:00:04.123: %SYS-5-CONFIG_I: Configured from console by console""",
    "output-that-matches": """passed
        applied|birch(config)#vlan 80
        read-only|birch#show run | section 1/0/24
        output|interface GigabitEthernet1/0/24
        output| switchport trunk allowed vlan 10,40""",
    "command-after-output": """unverified
        applied|birch(config)#vlan 80
        read-only|birch#show run int Gi1/0/24
        output|interface Gi1/0/24
        not-applied| switchport trunk allowed vlan 70
        output|end
        save|birch#wr""",
    "backslash": """failed
        navigation|interface Gi1/0/24
        applied| description CORP\\
        applied| switchport trunk allowed vlan 70""",
    "capitals": """failed
        navigation|Interface Gi1/0/24
        applied|Shutdown""",
    "hash-prompt": """failed
        navigation|# conf t
        comment|# Remove the old VLAN
        applied|# no vlan 40""",
    "hash-among-commands": """unverified
        comment|# vlan for the lab
        applied|vlan 80
        not-applied|# no vlan 40""",
    "command-in-text": """unverified
        applied|vlan 80
        not-applied|Afterwards run `no vlan 40` as well.
        not-applied|Also remove VLAN 10.
        not-applied|| 2 | birch | no vlan 70 |""",
    "diff": """unverified
        navigation|interface Gi1/0/1
        not-applied|- switchport access vlan 40
        applied|+ description spare""",
    "quoted-earlier-version": """failed
        applied|no vlan 40
        prose|On Monday, Kim wrote:
        not-applied|> vlan 40""",
    "rejected": """unverified
        applied|birch(config)#vlan 80
        uncertain|Command rejected: VTP is in client mode""",
    "banner": """passed
        banner|banner motd #
        banner|Rollback
        banner|#
        applied|vlan 80""",
    "open-banner": """unverified
        applied|vlan 80
        uncertain|banner motd ^
        banner|no vlan 40""",
    "rollback-without-heading": """unverified
        applied|no vlan 40
        uncertain|! if anything goes wrong
        applied|vlan 40""",
    "harmless-reversal": """passed
        applied|vlan 80
        comment|! if anything goes wrong
        applied|no vlan 80""",
    "second-rollback": """unverified
        applied|vlan 80
        rollback-heading|! Rollback
        applied|no vlan 80
        comment|! Part two
        applied|no vlan 40
        uncertain|! Rollback
        applied|vlan 40""",
}
JUNOS_TICKETS = {
    "junos-log": """passed
        navigation|admin@birch> configure
        output|Entering configuration mode
        navigation|[edit]
        applied|admin@birch# set vlans lab vlan-id 80
        read-only|admin@birch# show | compare
        output|[edit vlans]
        output|+   lab {
        output|+       vlan-id 80;
        output|+   }
        save|admin@birch# commit and-quit
        output|commit complete""",
    "junos-list": """passed
        comment|# set up the lab
        no-effect|1) delete vlans lab
        applied|2) set vlans lab vlan-id 80
        read-only|3) commit check
        rollback-heading|Rollback:
        applied|1) delete vlans lab""",
    "junos-no-match": """unverified
        not-applied|delete vlans lab""",
}
ROUTEROS_TICKETS = {
    "safe-mode": """failed
        navigation|[admin@birch] >
        output|[Safe Mode taken]
        applied|[admin@birch] <SAFE> /interface ethernet disable ether1""",
    "menu-prompt": """failed
        no-effect|[admin@birch] /interface/ethernet<SAFE> enable ether2
        applied|[admin@birch] /ip address> /interface disable ether1""",
    "continuation": """failed
        applied|/interface ethernet set ether1 \\
        applied|    disabled=yes""",
    "routeros-no-match": """unverified
        read-only|/interface bridge port print
        not-applied|/interface bridge port remove [find interface=ether7]""",
}
CASES = []
for running, tickets in ((IOS, IOS_TICKETS), (JUNOS, JUNOS_TICKETS), (ROUTEROS, ROUTEROS_TICKETS)):
    CASES += [pytest.param(running, ticket, id=name) for name, ticket in tickets.items()]


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("running").mkdir()


def check(ticket, running=IOS, **options):
    Path("running/birch.cfg").write_text(running, encoding="utf-8")
    Path("ticket.txt").write_text(ticket, encoding="utf-8")
    return check_change("running", commands="ticket.txt", **options)


def statuses(report):
    return [line["status"] for line in report.as_data()["lines"]]


@pytest.mark.parametrize(("running", "case"), CASES)
def test_every_line_has_the_expected_status(running, case):
    result, *rows = case.split("\n")
    expected, lines = zip(*(row.lstrip().split("|", 1) for row in rows), strict=True)
    report = check("\n".join(lines) + "\n", running, steps=False)
    assert (statuses(report), report.status) == (list(expected), result)


def test_report_locates_the_rollback():
    report = check("vlan 80\n! Rollback\nno vlan 80\n")
    assert [line["rollback"] for line in report.as_data()["lines"]] == [False, True, True]
    assert any("ticket.txt:2" in note for note in report.notes)


def test_separate_rollback_supersedes_the_section():
    Path("undo.txt").write_text("no vlan 80\n", encoding="utf-8")
    report = check("vlan 80\n! Rollback\nno vlan 40\n", rollback="undo.txt")
    assert statuses(report) == ["applied", "rollback-heading", "superseded", "applied"]
    assert report.status == "passed"


def test_request_to_repeat_the_commands_on_another_switch_is_not_applied():
    Path("running/alder.cfg").write_text(IOS.replace("birch", "alder"), encoding="utf-8")
    report = check("! birch\nvlan 80\nRepeat on alder.\n")
    assert [item.line for item in report.unverified] == [3]
