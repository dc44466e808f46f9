"""A gateway's access list fails if it certainly denies a need, and passes only if it is modelled exactly."""

import pytest

from tests.unit.changes.change_check.small_site import IOS, cluster, ports

pytestmark = pytest.mark.slow


OS10 = (
    "! Version 10.5.2.3\nhostname sw\n"
    + ports('interface ethernet1/1/{number}\n description "{text}"\n switchport access vlan 10\n!\n')
    + "interface vlan10\n ip address 10.0.10.1/24\n"
)
COMWARE = (
    "#\n version 7.1.070, Release 1\n#\n sysname sw\n#\nvlan 10\n#\n"
    + ports("interface GigabitEthernet1/0/{number}\n description {text}\n port access vlan 10\n#\n")
    + "interface Vlan-interface10\n ip address 10.0.10.1 255.255.255.0\n"
)
JUNOS = (
    "set system host-name sw\nset vlans a vlan-id 10\nset vlans a l3-interface irb.10\n"
    + ports('set interfaces ge-0/0/{number} description "{text}"\n')
    + ports("set interfaces ge-0/0/{number} unit 0 family ethernet-switching vlan members a\n")
    + "set interfaces irb unit 10 family inet address 10.0.10.1/24\n"
)
TERM = "set firewall family inet filter A term"
FILTER = f"set interfaces irb unit 10 family inet filter input A\n{TERM} 1 from {{}}\n{TERM} 1 then discard\n"
ACCEPT = f"{TERM} 2 then accept\n"
NO_TELNET, PERMIT = " deny tcp any any eq 23\n", " permit ip any any\n"
OUTBOUND = f" ip access-group A out\nip access-list extended A\n{NO_TELNET}"
INBOUND = " ip access-group A in\n!\nip access-list A\n"
ESTABLISHED = f"{INBOUND} permit tcp any any established\n{NO_TELNET}"
PACKET_FILTER = " packet-filter 3000 inbound\n#\nacl advanced 3000\n rule 5 deny {}\n"
CASES = {
    "outbound": (IOS, OUTBOUND + PERMIT, "passed"),
    "outbound-implicit-deny": (IOS, OUTBOUND, "failed"),
    "established": (IOS, ESTABLISHED + PERMIT, "unverified"),
    "established-implicit-deny": (IOS, ESTABLISHED, "failed"),
    "unknown-permit": (IOS, f"{INBOUND} permit ip object-group NODES any\n{NO_TELNET}", "unverified"),
    "junos": (JUNOS, FILTER.format("protocol gre") + ACCEPT, "passed"),
    "junos-implicit-discard": (JUNOS, FILTER.format("protocol gre"), "failed"),
    "junos-unknown-match": (JUNOS, FILTER.format("dscp ef") + ACCEPT, "unverified"),
    "os10": (OS10, INBOUND + NO_TELNET + PERMIT, "unverified"),
    "os10-implicit-deny": (OS10, INBOUND + NO_TELNET, "failed"),
    "comware-implicit-permit": (COMWARE, PACKET_FILTER.format("tcp destination-port eq 23"), "unverified"),
    "comware-deny": (COMWARE, PACKET_FILTER.format("ip"), "failed"),
}


@pytest.mark.parametrize(("switch", "added", "status"), CASES.values(), ids=CASES)
def test_new_list_whose_loss_is_accepted(check_hosts, switch, added, status):
    old, new = cluster() | {"sw.cfg": switch}, cluster() | {"sw.cfg": switch + added}

    assert check_hosts(old, new, accept_loss=["sw:"]).status == status


def test_outbound_list_is_unverified_unless_its_loss_is_accepted(check_hosts):
    old, new = cluster() | {"sw.cfg": IOS}, cluster() | {"sw.cfg": IOS + OUTBOUND + PERMIT}

    assert check_hosts(old, new).status == "unverified"
