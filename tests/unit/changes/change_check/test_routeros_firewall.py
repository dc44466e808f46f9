"""``check-change`` compares the firewall rules of RouterOS by the packets that they match."""

import pytest

SSH = "add action=accept chain=input dst-port=22 protocol=tcp\n"
WEB = "add action=accept chain=forward dst-address=10.1.0.0/24 dst-port=80,443 protocol=tcp\n"
DROP = "add action=drop chain=forward\n"
MASQUERADE = "add action=masquerade chain=srcnat out-interface=ether1\n"
FORWARDING = (
    "add action=dst-nat chain=dstnat dst-port=443 in-interface=ether1 protocol=tcp to-addresses=10.1.0.5\n"
)
ROUTER = f"""\
# 2024-05-01 10:00:00 by RouterOS 7.14.3
/interface bridge
add name=lan
/interface bridge port
add bridge=lan interface=ether2
/interface wireguard
add listen-port=550 name=wg0
/ip address
add address=10.1.0.1/24 interface=lan
add address=203.0.113.2/30 interface=ether1
/ip dns
set allow-remote-requests=yes servers=203.0.113.1
/ip firewall filter
{SSH}add action=drop chain=input
{WEB}{DROP}/ip firewall nat
{MASQUERADE}{FORWARDING}"""


@pytest.mark.parametrize(
    ("before", "after", "status"),
    [
        ("80,443", "80-443", "passed"),
        ("80,443", "80", "failed"),
        ("dst-address=10.1.0.0/24", "dst-address=!10.1.0.0/24", "failed"),
        ("80,443", "80,443 time=8h-17h,mon", "unverified"),
        ("80,443 protocol=tcp", "80,443", "unverified"),
        ("80,443", "80,443 disabled=yes", "failed"),
        ("80,443", "80,443 comment=web log=yes", "passed"),
        (SSH, "", "failed"),
        (WEB + DROP, DROP + WEB, "failed"),
        (WEB, f"add action=drop chain=forward protocol=udp\n{WEB}", "passed"),
        (WEB, f"add action=drop chain=forward connection-state=invalid\n{WEB}", "passed"),
        (WEB, f"add action=drop chain=forward connection-nat-state=!dstnat\n{WEB}", "unverified"),
        (WEB, f"add action=jump chain=forward jump-target=web\n{WEB.replace('forward', 'web')}", "passed"),
        (WEB, f"add action=jump chain=forward jump-target=wbe\n{WEB.replace('forward', 'web')}", "failed"),
        (DROP, f"{DROP}add action=drop chain=forward place-before=0\n", "unverified"),
        (DROP, f"{DROP}remove 2\n", "unverified"),
    ],
)
def test_filter_rules_are_compared_by_their_effect(check_switches, before, after, status):
    assert check_switches(ROUTER, ROUTER.replace(before, after)).status == status


@pytest.mark.parametrize(
    ("rule", "status"),
    [
        ("add action=src-nat chain=srcnat src-address=10.1.0.0/24 to-addresses=10.9.0.2\n", "unverified"),
        (FORWARDING.replace("443", "80").replace("ether1", "lan"), "unverified"),
        (MASQUERADE.replace("ether1", "ether5"), "passed"),
        (FORWARDING.replace("443", "400-500").replace("0.5", "0.6"), "unverified"),
        (FORWARDING.replace("443", "500-600").replace("0.5", "0.6"), "passed"),
        (FORWARDING.replace("443", "500-600").replace("tcp", "udp"), "unverified"),
    ],
)
def test_new_nat_rule_must_not_take_packets_from_a_later_rule(check_switches, rule, status):
    assert check_switches(ROUTER, ROUTER.replace(MASQUERADE, rule + MASQUERADE)).status == status


@pytest.mark.parametrize(("parent", "status"), [("ether2", "unverified"), ("lan", "passed")])
def test_new_vlan_interface_must_not_be_on_a_bridge_port(check_switches, parent, status):
    command = f"/interface vlan add interface={parent} name=v5 vlan-id=5\n"
    assert check_switches(ROUTER, ROUTER + command).status == status


@pytest.mark.parametrize(("port", "status"), [("ether1", "unverified"), ("ether6", "passed")])
def test_interface_of_a_rule_must_not_join_a_bridge(check_switches, port, status):
    commands = f"/interface bridge add name=wan\n/interface bridge port add bridge=wan interface={port}\n"
    assert check_switches(ROUTER, ROUTER + commands).status == status


@pytest.mark.parametrize(
    ("before", "after", "status"),
    [("requests=yes", "requests=no", "unverified"), ("servers=203.0.113.1", "servers=192.0.2.53", "passed")],
)
def test_name_server_must_remain_available_to_hosts(check_switches, before, after, status):
    assert check_switches(ROUTER, ROUTER.replace(before, after)).status == status


@pytest.mark.parametrize(("members", "status"), [(["ether1"], "unverified"), (["ether1", "wan"], "passed")])
def test_bridge_must_be_in_the_interface_lists_of_its_new_port(check_switches, members, status):
    old = ROUTER.replace("-interface=ether1", "-interface-list=WAN")
    old += "/interface bridge add name=wan\n/interface list add name=WAN\n"
    old += "".join(f"/interface list member add list=WAN interface={name}\n" for name in members)
    assert (
        check_switches(old, old + "/interface bridge port add bridge=wan interface=ether1\n").status == status
    )


@pytest.mark.parametrize(
    ("policy", "status"),
    [("/ip ipsec policy add dst-address=10.2.0.0/24 tunnel=yes\n", "unverified"), ("", "passed")],
)
def test_fasttrack_must_not_bypass_ipsec(check_switches, policy, status):
    rule = "add action=fasttrack-connection chain=forward connection-state=established\n"
    assert check_switches(ROUTER + policy, ROUTER.replace(WEB, rule + WEB) + policy).status == status


@pytest.mark.parametrize(("host", "status"), [(2, "unverified"), (3, "passed")])
def test_new_wireguard_peer_needs_an_unused_address(check_switches, host, status):
    peer = "/interface wireguard peers add allowed-address=10.9.0.{}/32 interface=wg0 name={}\n"
    old = ROUTER + peer.format(2, "first")
    assert check_switches(old, old + peer.format(host, "second")).status == status
