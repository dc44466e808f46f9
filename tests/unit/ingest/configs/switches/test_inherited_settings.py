"""Ports receive the settings that they inherit, and partly stored settings stay visible."""

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.switchports import switchports

PROFILES = (
    "port-profile type ethernet BASE|  switchport access vlan 44|  spanning-tree guard root|  state enabled"
    "|port-profile type ethernet NODES|  inherit port-profile BASE|  mtu 9216|  state enabled"
    "|interface Ethernet1/1|  inherit port-profile NODES"
    "|interface Ethernet1/2|  switchport access vlan 9|  inherit port-profile NODES"
)


def parse(text, platform):
    return read(text.replace("|", "\n"), platform=platform)


def line_with(found, text):
    return next(line for line in found.coverage.lines if text in line.text)


@pytest.mark.parametrize(
    ("platform", "text", "port"),
    [
        ("cisco-nxos", PROFILES, "Ethernet1/1"),
        (
            "arista-eos",
            "interface profile NODES| command switchport access vlan 44|interface Ethernet1| profile NODES",
            "Ethernet1",
        ),
        (
            "cisco-ios",
            "template NODES| switchport access vlan 44|interface Gi0/1| source template NODES",
            "GigabitEthernet0/1",
        ),
        (
            "cisco-ios",
            "define interface-range NODES Gi0/1 - 2|interface range macro NODES| switchport access vlan 44",
            "GigabitEthernet0/2",
        ),
        (
            "dell-os10",
            "interface range ethernet1/1/1 , ethernet1/1/5-1/1/9| switchport access vlan 44",
            "ethernet1/1/6",
        ),
        (
            "cisco-sg",
            "interface gigabitethernet1/0/2|exit|interface range gi 1/0/1-3|switchport access vlan 44",
            "gigabitethernet1/0/2",
        ),
        (
            "junos-els",
            (
                "set interfaces interface-range NODES member-range ge-0/0/1 to ge-0/0/2"
                "|set interfaces interface-range NODES unit 0 family ethernet-switching vlan members 44"
            ),
            "ge-0/0/2",
        ),
        (
            "junos-els",
            (
                "set groups NODES interfaces <ge-*> unit 0 family ethernet-switching vlan members 44"
                "|set interfaces apply-groups NODES|set interfaces ge-0/0/1 description ash1"
            ),
            "ge-0/0/1",
        ),
    ],
)
def test_inherited_vlan_points_to_the_line_that_sets_it(platform, text, port):
    found = parse(text, platform)
    line = line_with(found, " 44")
    resolved = switchports(found.device)[port]
    assert (resolved.vlan, resolved.line("vlan")) == (44, line.number)
    assert port in found.coverage.subjects(line)
    assert not found.coverage.counts()[LineStatus.NOT_UNDERSTOOD]
    assert not found.coverage.unstored(line)


def test_own_setting_overrides_a_nested_profile():
    found = parse(PROFILES, "cisco-nxos")
    port = found.device.ports["Ethernet1/2"]
    assert (port.vlan, port.mtu) == (9, 9216)
    guard = line_with(found, "guard root")
    assert found.coverage.subjects(guard) == ("Ethernet1/1", "Ethernet1/2")
    assert [clause.text for clause in found.coverage.unstored(guard)] == ["spanning-tree guard root"]


def test_port_profile_is_not_applied_unless_it_is_enabled():
    port = parse(PROFILES.replace("|  state enabled", "", 1), "cisco-nxos").device.ports["Ethernet1/1"]
    assert (port.vlan, port.mtu) == (None, 9216)


def test_undefined_or_circular_template_is_handled():
    found = parse(
        "template A| source template A| source template B|interface Gi0/1| source template A", "cisco-ios"
    )
    assert found.coverage.fate(line_with(found, "template B")) is LineStatus.NOT_UNDERSTOOD


@pytest.mark.parametrize(
    ("platform", "text"),
    [
        ("arista-eos", "interface Ethernet1| switchport mode dot1q-tunnel"),
        ("junos", "set interfaces vlan unit 4 family inet address 192.0.2.2/24 vrrp-group 1 priority 9"),
        ("junos", "set interfaces ae0 aggregated-ether-options lacp force-up"),
    ],
)
def test_partly_stored_setting_is_reported_as_unstored(platform, text):
    coverage = parse(text, platform).coverage
    assert coverage.unstored(coverage.lines[-1])


@pytest.mark.parametrize(
    ("platform", "text", "line"),
    [
        (
            "arista-eos",
            "interface Ethernet1| no switchport| channel-group 1 mode active",
            "| channel-group 1 mode active",
        ),
        (
            "dell-os9",
            "interface te 0/1| portmode hybrid|interface Vlan 44| tagged te 0/1",
            "| portmode hybrid",
        ),
        (
            "dell-os9",
            "! Version 9.14(2.1)|interface te 0/1| switchport|interface te 0/2| switchport",
            "| switchport",
        ),
        (
            "cisco-nxos",
            "version 9.3(10)|interface Eth1/1|  no shutdown|interface Eth1/2|  no shutdown",
            "|  no shutdown",
        ),
        (
            "junos",
            "version 12.3R12;|interfaces { ge-0/0/1 { mtu 9216;| unit 0 { family ethernet-switching; }|} }",
            "| unit 0 { family ethernet-switching; }",
        ),
    ],
)
def test_removing_a_line_that_resembles_a_default_changes_the_ports(platform, text, line):
    before, after = parse(text, platform), parse(text.replace(line, "", 1), platform)
    assert switchports(before.device) != switchports(after.device)


@pytest.mark.parametrize(
    ("platform", "text"),
    [
        (
            "cisco-sg",
            (
                "interface gi1| switchport mode general| switchport general pvid 44"
                "| switchport general allowed vlan add 44 untagged"
            ),
        ),
        (
            "comware",
            "interface GE1| port link-type hybrid| port hybrid pvid vlan 44| port hybrid vlan 44 untagged",
        ),
    ],
)
def test_port_that_tags_its_native_vlan_has_no_untagged_vlan(platform, text):
    versions = (text, text.replace("untagged", "tagged"))
    ports = [switchports(parse(version, platform).device).popitem()[1] for version in versions]
    assert [port.native for port in ports] == [44, None]


def test_exit_ends_a_block_without_indentation():
    found = parse("interface gi1|switchport access vlan 44|exit|port jumbo-frame", "cisco-sg")
    assert found.device.mtu == 9216


def test_wrapped_public_key_is_not_a_setting():
    text = f"username admin sshkey ssh-rsa AAAAB3Nz|{'aB3/' * 20}|Tm= admin@example.org|unknown"
    coverage = parse(text, "cisco-nxos").coverage
    assert [line.text for line, status, _ in coverage if status is LineStatus.NOT_UNDERSTOOD] == ["unknown"]
