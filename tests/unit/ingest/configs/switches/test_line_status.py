"""A switch line is irrelevant only if a rule says so, and used only if it reaches the plan."""

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.configs.read import read, read_all

PORT = "hostname sw1\nvlan 40\ninterface GigabitEthernet1/0/1\n switchport access vlan 40\n"


def status(text, line, platform="cisco-ios"):
    """Return the status and the impact of the last line that reads like ``line``."""
    coverage = read(text, platform=platform).coverage
    *_, found = (candidate for candidate in coverage.lines if candidate.text.strip() == line.strip())
    return coverage.fate(found), coverage.impact(found)


@pytest.mark.parametrize(
    "line",
    [
        " switchport mode private-vlan host",
        " switchport port-security",
        " switchport block multicast",
        " ip igmp access-group CAMERAS",
        " ip igmp filter 5",
        " mac access-group NO-MCAST in",
        " storm-control multicast level 1.00",
        " service-policy input POLICE",
        " authentication port-control auto",
        " frobnicate all frames",
        "monitor session 1 destination interface Gi1/0/1 ingress vlan 40",
        "ip arp inspection vlan 40",
        "vlan filter DROP vlan-list 40",
        "default interface GigabitEthernet1/0/1",
        "no interface Vlan40",
        "banner motd ^C never terminated",
        "a command from the future",
    ],
)
def test_lines_that_can_drop_traffic_are_not_understood(line):
    assert status(PORT + line, line) == (LineStatus.NOT_UNDERSTOOD, Impact.UNMODELLED)


@pytest.mark.parametrize(
    "line",
    [
        "ntp server 192.0.2.1",
        "snmp-server location next to the vxlan gateway",
        "logging host 192.0.2.2",
        "aaa authentication login default local",
        "ip name-server 192.0.2.53",
        "apply access-list ip ADMINS control-plane vrf mgmt",
        "line vty 0 4\n transport input ssh",
        "banner motd ^C\nswitchport protected\n^C",
    ],
)
def test_management_lines_are_irrelevant(line):
    for part in line.splitlines():
        assert status(PORT + line, part) == (LineStatus.WITHOUT_INFLUENCE, Impact.NONE)


@pytest.mark.parametrize(
    "line", [" speed 10", " spanning-tree bpduguard enable", "vtp mode client", "no route-only"]
)
def test_link_settings_matter_only_when_they_change(line):
    assert status(PORT + line, line) == (LineStatus.WITHOUT_INFLUENCE, Impact.ON_CHANGE)


def test_a_global_command_does_not_inherit_the_rule_of_a_block():
    line = " ip igmp snooping vlan 40 frobnicate"
    assert status(f"{PORT}line vty 0 4\n{line}", line)[0] is LineStatus.NOT_UNDERSTOOD


def test_an_arista_banner_ends_at_eof():
    text = f"banner login\nno vlan 40\nEOF\n{PORT}"
    assert status(text, "no vlan 40", "arista-eos") == (LineStatus.WITHOUT_INFLUENCE, Impact.NONE)
    assert status(text, "vlan 40", "arista-eos")[0] is LineStatus.USED


@pytest.mark.parametrize(
    ("user", "impact"),
    [
        ("", Impact.NONE),
        ("line vty 0 4\n access-class 40 in\n", Impact.NONE),
        (" ip igmp access-group 40\n", Impact.UNMODELLED),
        ("class-map C\n match access-group 40\n", Impact.NONE),
        (
            " service-policy input P\npolicy-map P\n class C\n  drop\nclass-map C\n match access-group 40\n",
            Impact.UNMODELLED,
        ),
    ],
)
def test_an_access_list_matters_only_where_it_is_applied(user, impact):
    entry = "access-list 40 deny any"
    assert status(f"{PORT}{user}{entry}\n", entry)[1] is impact


def test_radius_servers_matter_on_a_switch_with_port_authentication():
    line = "radius-server host 192.0.2.9"
    assert status(PORT + line, line)[1] is Impact.NONE
    assert status(f"{PORT} dot1x pae authenticator\n{line}", line)[1] is Impact.ON_CHANGE


@pytest.mark.parametrize(
    ("platform", "line"),
    [
        ("junos-els", "set interfaces ge-0/0/1 unit 0 family ethernet-switching frobnicate"),
        ("junos-els", "set switch-options interface ge-0/0/1.0 interface-mac-limit 1"),
        ("junos-els", "set interfaces interface-range r member-range ge-0/0/0 to ge-1/0/47"),
        ("junos-els", "set interfaces interface-range r member-range ge-0/0/0 to ge-0/0/1500"),
        ("routeros", "/interface bridge port add bridge=br0 interface=ether1 horizon=1"),
        ("routeros", "/interface bridge filter add action=drop chain=forward"),
        ("procurve", "aaa port-access authenticator 1-4"),
        ("procurve", "interface 3 disable"),
        ("comware", "port-isolate group 1"),
    ],
)
def test_other_platforms_report_unknown_settings(platform, line):
    assert status(line, line, platform)[0] is LineStatus.NOT_UNDERSTOOD


def test_a_description_that_mentions_a_feature_is_still_used():
    line = " description storm-control multicast test"
    assert status(f"{PORT}{line}\n storm-control multicast level 1\n", line)[0] is LineStatus.USED


def switch(name):
    return f"version 15.2\nhostname {name}\ninterface GigabitEthernet1/0/1\n description to-{name}\nend\n"


@pytest.mark.parametrize(
    "log",
    [
        f"a#show run\n{switch('a')}b#show run\n{switch('b')}",
        switch("a") + switch("b"),
        (switch("a") + switch("b")).replace("version 15.2\n", ""),
        f"a#show run\n{switch('a')}a#exit\nb#show run\n{switch('b')}a#show run\nvlan 7\n",
    ],
)
def test_two_switches_in_one_log_are_two_configurations(log):
    found = [configuration.device for configuration in read_all(log)]
    assert [(device.host, [port.description for port in device.ports.values()]) for device in found] == [
        ("a", ["to-a"]),
        ("b", ["to-b"]),
    ]


def test_the_parts_of_a_log_keep_their_line_numbers():
    _, second = read_all(switch("a") + switch("b"))
    assert [line.number for line, _, _ in second.coverage] == [6, 7, 8, 9, 10]


@pytest.mark.parametrize("rest", ["hostname renamed\n", "router rip\n version 2\ninterface Vlan40\n"])
def test_one_switch_is_not_split(rest):
    assert len(read_all(switch("a") + rest)) == 1
