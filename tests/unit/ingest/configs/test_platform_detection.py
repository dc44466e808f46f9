"""A configuration is not silently read as that of another platform."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.configs.unsupported import unsupported_format
from _mcast_site.ingest.draft.network import draft

SVIS = "".join(f"|interface Vlan{number}|   ip address 10.0.{number}.2/24" for number in range(2, 60))
UNKNOWN_VENDOR = (
    "hostname core|bridge-group default ageing 300|uplink-guard on|fabric-mode standalone|cpu-rate arp 50"
    "|interface GigabitEthernet0/1| switchport access vlan 44| frame-limit 9000| port-role server"
)


def parse(text):
    return read(text.replace("|", "\n"))


@pytest.mark.parametrize(
    "lines", ["no aaa root", "vrf instance OOB|interface Ethernet1|interface Management1"]
)
def test_many_vlan_interfaces_do_not_outweigh_the_marks_of_eos(lines):
    found = parse(lines + SVIS)
    assert (found.platform.name, found.other_platforms) == ("arista-eos", ())


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("Onyx", "no cli default prefix-modes enable|interface ethernet 1/1 switchport access vlan 44"),
        ("TP-Link", "interface gigabitEthernet 1/0/1|  switchport pvid 44"),
        ("ASA", "!RANCID-CONTENT-TYPE: cisco|interface GigabitEthernet0/1| security-level 100"),
        ("IOS XR", "interface Bundle-Ether1| mtu 9216|interface GigabitEthernet0/0/0/1| shutdown"),
        ("VyOS", "set interfaces ethernet eth0 mtu 9000"),
        ("adtran", "!RANCID-CONTENT-TYPE: adtran|interface vlan 44| no shutdown"),
    ],
)
def test_unsupported_platform_is_named_and_not_parsed(name, text):
    assert parse(text) is None
    assert name in unsupported_format(text.replace("|", "\n"))


def test_mostly_unknown_statements_put_the_platform_in_doubt():
    assert parse(UNKNOWN_VENDOR).may_be_unsupported
    assert not parse("boot-start-marker|" + UNKNOWN_VENDOR).may_be_unsupported


def test_platforms_that_fit_equally_are_listed():
    text = "set version 15.1R7|set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members 44"
    assert parse(text).other_platforms == ("junos-els",)
    recent = parse(text.replace("15.1", "21.4"))
    assert (recent.platform.name, recent.other_platforms) == ("junos-els", ())


@pytest.mark.parametrize(
    ("release", "platform"),
    [("11.4R7", "junos"), ("12.1X46-D86", "junos"), ("12.3X48-D105", "junos"), ("15.1X49-D170", "junos-els")],
)
def test_release_identifies_a_junos_router_without_vlans(release, platform):
    router = parse(f"set version {release}|set protocols igmp interface ge-0/0/1.20 version 2")
    assert (router.platform.name, router.other_platforms) == (platform, ())


@pytest.mark.parametrize(("header", "count"), [("", 1), ("boot-start-marker|", 0)])
def test_uncertain_platform_is_an_assumption(header, count):
    codes = [assumption.code for assumption in draft([parse(header + UNKNOWN_VENDOR)]).assumptions]
    assert codes.count(AssumptionCode.SWITCH_PLATFORM) == count
