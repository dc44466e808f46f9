"""The defaults of each network tool, and the routes that the kernel accepts from it."""

from ipaddress import ip_address

import pytest

from _mcast.config.etc_hosts import effective_entries
from _mcast_site.rollouts.rehearsal.host_links import host_table
from support.sites.rehearsed_hosts import linux_bridge, parse_host, stanza

PROFILE = "[connection]\nid={0}\ntype={1}\ninterface-name={0}\n"
NETPLAN = "network:\n  version: 2\n  ethernets:\n    eno1:\n      addresses: [192.0.2.21/32]\n      routes:\n"
NETPLAN += "        - to: default\n          via: 10.1.255.254\n"
NETWORKD = "[Match]\nName=eno1\n[Network]\nAddress=192.0.2.21/32\n[Route]\nGateway=10.1.255.254\n"


def ifupdown_bond(*options):
    return stanza("bond0", "bond-slaves eno1 eno2", *options, address="10.0.0.1/24")


def keyfile_bond(*options):
    return (
        "# /etc/NetworkManager/system-connections/bond0.nmconnection\n"
        + PROFILE.format("bond0", "bond")
        + "\n".join(["[bond]", *options, "[ipv4]", "method=manual", "address1=10.0.0.1/24\n"])
        + "# /etc/NetworkManager/system-connections/eno1.nmconnection\n"
        + PROFILE.format("eno1", "ethernet")
        + "master=bond0\nslave-type=bond\n"
    )


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (ifupdown_bond("bond-mode active-backup", "bond-updelay 200"), {}),
        (ifupdown_bond("bond-mode 802.3ad"), {"miimon": "100"}),
        (ifupdown_bond("bond-mode 802.3ad", "bond-miimon 0"), {"miimon": "0"}),
        (ifupdown_bond("bond-mode balance-alb"), {"miimon": "100"}),
        (keyfile_bond("mode=active-backup"), {"miimon": "100"}),
        (keyfile_bond("mode=active-backup", "miimon=0"), {}),
        (
            keyfile_bond("mode=active-backup", "arp_interval=200", "arp_ip_target=10.0.0.9"),
            {"arp_interval": "200", "arp_ip_target": "10.0.0.9"},
        ),
        (
            keyfile_bond("mode=active-backup", "miimon=50", "arp_interval=200", "arp_ip_target=10.0.0.9"),
            {"miimon": "50"},
        ),
    ],
)
def test_lab_and_runbook_use_the_link_monitor_of_the_tool(text, expected):
    host = parse_host(text)
    options = dict(host.interface("bond0").options)
    del options["mode"]

    assert options == host_table(host, vlans=()).links["bond0"].options == expected


def test_explicit_defaults_resolve_to_the_same_interfaces():
    defaults = ("bridge-mcsnoop yes", "bridge-mcqi 125", "bridge-mcrouter 1", "bridge-portmcrouter eno1=1")
    implicit, explicit = parse_host(linux_bridge()), parse_host(linux_bridge(*defaults))

    for name in ("vmbr0", "eno1"):
        assert explicit.interface(name) == implicit.interface(name)


@pytest.mark.parametrize(
    ("text", "is_usable"),
    [
        (stanza("eno1", "gateway 10.1.255.254", address="192.0.2.21/32"), True),
        (stanza("eno1", "up ip route add default via 10.1.255.254 dev eno1", address="192.0.2.21/32"), False),
        (
            stanza(
                "eno1", "up ip route add default via 10.1.255.254 dev eno1 onlink", address="192.0.2.21/32"
            ),
            True,
        ),
        (
            stanza(
                "eno1",
                "up ip route add 10.1.255.254 dev eno1",
                "up ip route add default via 10.1.255.254",
                address="192.0.2.21/32",
            ),
            True,
        ),
        (
            PROFILE.format("eno1", "ethernet")
            + "[ipv4]\nmethod=manual\naddress1=192.0.2.21/32,10.1.255.254\n",
            True,
        ),
        (NETPLAN, False),
        (NETPLAN + "          on-link: true\n", True),
        (NETWORKD, False),
        (NETWORKD + "GatewayOnLink=yes\n", True),
    ],
)
def test_gateway_outside_the_subnet_is_usable_only_on_the_link(text, is_usable):
    host = parse_host(text)
    lab_routes = [route for route in host_table(host, vlans=()).routes if "via" in route]

    assert (host.next_hop(ip_address("198.51.100.22")) is not None) is is_usable
    assert [route[-1] for route in lab_routes] == (["onlink"] if is_usable else [])


def test_first_hosts_entry_of_a_name_applies_regardless_of_case():
    entries = effective_entries(["# 10.0.0.9 n1", "10.0.0.1 N1 # n2", "10.0.0.2 n1", "nonsense n3"])

    assert [(entry.name, str(entry.address), entry.line) for entry in entries.values()] == [
        ("n1", "10.0.0.1", 2)
    ]
