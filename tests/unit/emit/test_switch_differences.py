"""The commands for particular changes, compared with the syntax in the vendors' manuals."""

import pytest

from _mcast_site.emit.differences.checks import list_checks
from _mcast_site.emit.differences.verification import intermediate_configurations, verify_commands
from _mcast_site.emit.differences.writer import settings_differ, write_change
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.site_network.switches import SiteSwitch

IOS, NXOS, EOS = "cisco-ios", "cisco-nxos", "arista-eos"
PORT = "interface GigabitEthernet1/0/1"
ALLOWED = "switchport trunk allowed vlan"
FRAME = {"configure terminal", "exit", "end", "configure exclusive", "commit and-quit"}
BRIDGE = (
    "/interface bridge add name=br vlan-filtering=yes; /interface bridge port add bridge=br interface=ether1"
)


def parse(platform, text, name="old"):
    return read(text.replace("; ", "\n") + "\n", name, platform)


def change(platform, old, new):
    return write_change(parse(platform, old), parse(platform, new, "new"))


def commands(script):
    return "; ".join(line.strip() for line in script.lines if line.strip() not in FRAME)


@pytest.mark.parametrize(
    ("platform", "old", "new", "expected"),
    [
        (IOS, f"{PORT};  {ALLOWED} 1-9", f"{PORT};  {ALLOWED} 5-12", f"{PORT}; {ALLOWED} remove 1-4"),
        (IOS, f"{PORT};  {ALLOWED} 7", PORT, f"{PORT}; no {ALLOWED}"),
        (IOS, f"{PORT};  {ALLOWED} 7", f"{PORT};  {ALLOWED} none", f"{PORT}; {ALLOWED} none"),
        (
            IOS,
            f"{PORT};  switchport access vlan 7;  switchport mode access",
            f"{PORT};  switchport mode trunk;  switchport trunk encapsulation dot1q;  {ALLOWED} 7,8",
            (
                f"{ALLOWED} 7-8; switchport trunk encapsulation dot1q; switchport mode trunk; "
                "no switchport access vlan"
            ),
        ),
        (
            IOS,
            "access-list 120 permit udp any any; access-list 120 deny ip any any",
            "access-list 120 permit tcp any any; access-list 120 deny ip any any",
            (
                "ip access-list resequence 120 10 10; ip access-list extended 120; 5 permit tcp any any; "
                "no permit udp any any; ip access-list resequence 120 10 10"
            ),
        ),
        (
            NXOS,
            "ip access-list A;  10 permit udp any any;  20 deny ip any any",
            "ip access-list A;  10 permit udp any any;  15 permit tcp any any;  20 deny ip any any",
            "ip access-list A; 15 permit tcp any any",
        ),
        (
            NXOS,
            "ip access-list A;  10 permit udp any any",
            "ip access-list A;  10 permit tcp any any",
            (
                "resequence ip access-list A 10 10; ip access-list A; 5 permit tcp any any; "
                "no permit udp any any; resequence ip access-list A 10 10"
            ),
        ),
        (
            EOS,
            "ip access-list A;  5 permit udp any any",
            "ip access-list A;  5 permit tcp any any",
            (
                "ip access-list A; resequence 10 10; 5 permit tcp any any; no permit udp any any; "
                "resequence 5 10"
            ),
        ),
        (
            IOS,
            "spanning-tree vlan 7,9 priority 4096",
            "spanning-tree vlan 7,11 priority 4096",
            "spanning-tree vlan 11 priority 4096; no spanning-tree vlan 9 priority",
        ),
        (
            IOS,
            "ip route 0.0.0.0 0.0.0.0 192.0.2.1",
            "ip route 0.0.0.0 0.0.0.0 192.0.2.2",
            "ip route 0.0.0.0 0.0.0.0 192.0.2.2; no ip route 0.0.0.0 0.0.0.0 192.0.2.1",
        ),
        (
            IOS,
            "logging buffered 4096",
            "logging buffered 8192",
            "no logging buffered 4096; logging buffered 8192",
        ),
        (IOS, "no ip domain-lookup; vlan 7;  name a", "vlan 7;  name a", "ip domain-lookup"),
        (
            IOS,
            f"{PORT};  shutdown",
            "interface Gi1/0/1;  description a",
            f"{PORT}; description a; no shutdown",
        ),
        (
            "junos-els",
            "set firewall filter F term a then accept; set firewall filter F term z then discard",
            "set firewall filter F term b then accept; set firewall filter F term z then discard",
            (
                "delete firewall filter F term a; set firewall filter F term b then accept; "
                "insert firewall filter F term b before term z"
            ),
        ),
        (
            "junos-els",
            "set interfaces ge-0/0/1 mtu 9216; set interfaces ge-0/0/1 unit 0 family ethernet-switching",
            "set interfaces ge-0/0/1 ether-options 802.3ad ae0; set interfaces ae0 mtu 9216",
            (
                "delete interfaces ge-0/0/1 mtu; delete interfaces ge-0/0/1 unit 0; "
                "set interfaces ge-0/0/1 ether-options 802.3ad ae0; set interfaces ae0 mtu 9216"
            ),
        ),
        (
            "routeros",
            BRIDGE,
            f'{BRIDGE} comment="$5 [a] why?"',
            '/interface bridge port set [find interface="ether1"] comment="\\$5 [a] why\\3F"',
        ),
        (
            "routeros",
            f"{BRIDGE}; /interface bridge vlan; add bridge=br vlan-ids=5; add bridge=br vlan-ids=7,9",
            f"{BRIDGE}; /interface bridge vlan; add bridge=br vlan-ids=5; add bridge=br vlan-ids=7,9,11",
            '/interface bridge vlan set [find bridge="br" vlan-ids!=5 dynamic=no] vlan-ids=7,9,11',
        ),
    ],
)
def test_change_has_the_documented_commands(platform, old, new, expected):
    found = change(platform, old, new)

    assert expected.removeprefix(f"{PORT}; ") in commands(found.commands)
    before, after = parse(platform, old), parse(platform, new)
    assert verify_commands(before, found.commands.lines, found.undo.lines, after).problems == ()
    assert list_checks(before, after)


@pytest.mark.parametrize(
    ("platform", "base", "line"),
    [
        (IOS, "vlan 7", "snmp-server community Canary42 RO"),
        (IOS, "line vty 0 4", " password Canary42"),
        (IOS, PORT, " description password Canary42"),
        (IOS, PORT, " description Canary42 or not?"),
        (IOS, "vlan 7", "banner motd ^CCanary42^C"),
        (IOS, "vlan 7", "enable secret <hidden>"),
        (NXOS, "interface Ethernet1/1", " description Canary42 ;reload"),
        ("junos-els", "set vlans a vlan-id 7", "set snmp community Canary42 authorization read-only"),
        ("routeros", "/interface bridge add name=br", "/ppp secret add name=a password=Canary42"),
    ],
)
def test_line_that_cannot_be_pasted_is_referred_to_by_its_place(platform, base, line):
    found = change(platform, base, f"{base}; {line}")

    assert commands(found.commands) == ""
    (sentence,) = found.commands.manual
    assert "new:2" in sentence
    checks = list_checks(parse(platform, base), parse(platform, f"{base}; {line}"))
    assert "Canary42" not in repr((found.commands, checks))
    if "password" in line or "community" in line:
        assert "Canary42" not in repr(found.undo)


def test_default_that_an_export_does_not_show_is_restored_by_hand():
    found = change(
        "routeros", BRIDGE, f"{BRIDGE}; /interface ethernet set [ find default-name=ether1 ] l2mtu=9092"
    )

    assert len(found.commands.lines) == 1
    assert found.undo.lines == ()
    assert "l2mtu" in found.undo.manual[0]
    assert len(found.commands.notes) == 1


def test_junos_commits_once_after_a_manual_edit():
    found = change("junos-els", "set vlans a vlan-id 7", "set vlans a vlan-id 8; set snmp community Canary42")

    assert found.commands.lines == ("configure exclusive", "set vlans a vlan-id 8")
    assert found.commands.closing == ("commit and-quit",)


def test_item_number_is_never_used():
    line = "/interface ethernet switch port set 0 vlan-mode="

    assert change("routeros", f"{line}secure", f"{line}check").withheld


def test_comments_and_layout_are_not_a_change():
    old = parse(IOS, f"version 15.0; vlan 7,8; {PORT};  {ALLOWED} 7;  {ALLOWED} add 8")
    new = parse(IOS, f"! new; version 15.2; vlan 8; vlan 7; {PORT};  {ALLOWED} 7-8;  no shutdown")

    assert not settings_differ(old, new)


def test_junos_has_no_state_before_its_commit():
    old = parse("junos-els", "set vlans a vlan-id 7; set vlans b vlan-id 8")
    new = parse("junos-els", "set vlans c vlan-id 9")
    script = write_change(old, new).commands

    assert list(intermediate_configurations(old, new, script)) == []
    assert verify_commands(old, script.lines[:-1]).problems


def test_commands_that_miss_the_new_version_are_reported():
    old = parse(IOS, f"{PORT};  {ALLOWED} 7;  {ALLOWED} add 9")
    new = parse(IOS, f"{PORT};  {ALLOWED} 7,8;  {ALLOWED} add 9")

    assert verify_commands(old, [PORT, f"{ALLOWED} 7,8"], new=new).problems
    assert verify_commands(old, [PORT, f"{ALLOWED} add 8"], [PORT, f"{ALLOWED} 7"], new).problems


def test_port_of_a_partial_step_brings_its_new_access_list():
    second = "interface GigabitEthernet1/0/2"
    old = SiteSwitch(name="ash", configuration=parse(IOS, f"{PORT}; {second}"))
    binding = " ip access-group A in"
    new = parse(IOS, f"{PORT}; {binding}; {second}; {binding}; ip access-list extended A;  permit ip any any")
    between = old.with_parts([PORT.split()[1]], new)
    last = between.with_parts([second.split()[1]], new)

    expected = f"ip access-list extended A; permit ip any any; {PORT};{binding}"
    assert commands(write_change(old, between).commands) == expected
    assert commands(write_change(between, last).commands) == f"{second};{binding}"
    assert not settings_differ(last, new)
