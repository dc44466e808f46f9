"""Generated static routes: another spelling passes, and exchanged next hops never pass."""

from ipaddress import IPv4Network
from random import Random

import pytest

pytestmark = pytest.mark.slow

CISCO = "version 15.2\nhostname core\ninterface GigabitEthernet1/0/1\n no switchport\n"
CISCO += " ip address 10.0.0.11 255.255.255.0\n"
FORMATS = {
    "ifupdown": (
        "auto eno1\niface eno1 inet static\n  address 10.0.0.11/24\n",
        "  post-up ip route add {net} via {hop} metric {rank}",
        "  post-up route add -net {net.network_address} netmask {net.netmask} gw {hop} metric {rank}",
        "  post-up /sbin/ip -4 r replace to {net} via {hop} dev eno1 table main preference {rank}",
        "  post-up route add -net {net} gw {hop} metric {rank} eno1",
    ),
    "cisco-ios": (
        CISCO,
        "ip route {net.network_address} {net.netmask} {hop} {rank}",
        "ip route {net.network_address} {net.netmask} GigabitEthernet1/0/1 {hop} {rank} name site2",
    ),
    "cisco-ios-interfaces": (
        CISCO,
        "ip route {net.network_address} {net.netmask} Tunnel{number} {rank}",
        "ip route {net.network_address} {net.netmask} tunnel {number} {rank} tag 7",
    ),
    "arista-eos": (
        (
            "!RANCID-CONTENT-TYPE: arista\nhostname core\ninterface Ethernet1\n   no switchport\n"
            "   ip address 10.0.0.11/24\n"
        ),
        "ip route {net} {hop} metric {rank}",
        "ip route {net.network_address} {net.netmask} {hop} 1 metric {rank}",
    ),
    "comware": (
        (
            "#\n version 7.1.070, Release 3208\n#\n sysname core\n#\ninterface Vlan-interface1\n"
            " ip address 10.0.0.11 255.255.255.0\n#\n"
        ),
        " ip route-static {net.network_address} {net.prefixlen} {hop} preference {rank}",
        " ip route-static {net.network_address} {net.netmask} {hop} preference {rank} description site 2",
    ),
    "junos": (
        (
            "set version 18.4R2\nset system host-name core\n"
            "set interfaces ge-0/0/1 unit 0 family inet address 10.0.0.11/24\n"
        ),
        "set routing-options static route {net} qualified-next-hop {hop} preference {rank}",
        "set routing-options static route {net} qualified-next-hop {hop} metric {rank}",
    ),
    "routeros": (
        (
            "# 2025-01-01 12:00:00 by RouterOS 7.16\n/interface bridge\nadd name=br0\n"
            "/ip address\nadd address=10.0.0.11/24 interface=br0\n/ip route\n"
        ),
        "add distance={rank} dst-address={net} gateway={hop}",
        "add dst-address={net} gateway={hop} routing-table=main distance={rank}",
    ),
}
"""The start of a configuration, and the equivalent spellings of a route."""


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("name", FORMATS)
def test_respelt_routes_pass_unless_they_exchange_their_next_hops(check_hosts, name, seed):
    rng = Random(f"{name} {seed}")
    start, *spellings = FORMATS[name]
    networks = [IPv4Network(f"10.{octet}.0.0/{rng.randint(16, 28)}") for octet in rng.sample(range(1, 99), 2)]
    if seed % 2:
        networks[1] = networks[0]  # a route and its backup
    numbers, ranks = rng.sample(range(1, 10), 2), rng.sample(range(2, 200), 2)

    def configuration(spelling, hops):
        lines = [
            spelling.format(net=network, hop=f"10.0.0.{number}", number=number, rank=rank) + "\n"
            for network, number, rank in zip(networks, hops, ranks, strict=True)
        ]
        return {"interfaces" if name == "ifupdown" else "core.cfg": start + "".join(lines)}

    old_spelling, new_spelling = rng.sample(spellings, 2)
    old = configuration(old_spelling, numbers)

    assert check_hosts(old, configuration(new_spelling, numbers)).status == "passed"
    assert check_hosts(old, configuration(new_spelling, numbers[::-1])).status == "unverified"


@pytest.mark.parametrize(("distance", "status"), [(5, "unverified"), (20, "passed")])
def test_added_route_of_a_switch_passes_only_as_a_backup(check_switches, distance, status):
    old = f"{CISCO}ip route 10.8.0.0 255.255.0.0 10.0.0.1 10\n"

    assert check_switches(old, f"{old}ip route 10.8.0.0 255.255.0.0 10.0.0.2 {distance}\n").status == status


BACKUP = "route 0.0.0.0/0 qualified-next-hop 10.0.0.2"


@pytest.mark.parametrize(
    ("kept", "added", "status"),
    [
        ([], [f"{BACKUP} preference 7"], "passed"),
        ([], [BACKUP, f"{BACKUP} preference 255"], "passed"),
        ([], [BACKUP], "unverified"),
        (["route 0.0.0.0/0 preference 20"], [f"{BACKUP} preference 7"], "unverified"),
        (["defaults preference 20"], [f"{BACKUP} preference 7"], "unverified"),
        ([f"{BACKUP} preference 7"], ["route 0.0.0.0/0 preference 6"], "passed"),
        ([f"{BACKUP} preference 7"], ["route 0.0.0.0/0 preference 20"], "unverified"),
        ([f"{BACKUP} preference 7"], ["defaults preference 20"], "unverified"),
    ],
)
def test_junos_next_hop_inherits_the_preference_of_its_route(check_switches, kept, added, status):
    def configuration(statements):
        statements = ["route 0.0.0.0/0 next-hop 10.0.0.1", *statements]
        return FORMATS["junos"][0] + "".join(f"set routing-options static {each}\n" for each in statements)

    assert check_switches(configuration(kept), configuration(kept + added)).status == status


@pytest.mark.parametrize(("vrf", "status"), [("RED", "unverified"), ("BLUE", "passed")])
def test_discard_route_is_harmless_only_in_a_new_vrf(check_switches, vrf, status):
    old = f"{CISCO} vrf forwarding RED\nvrf definition RED\n"

    assert check_switches(old, f"{old}ip route vrf {vrf} 10.0.0.0 255.255.255.128 Null0\n").status == status
