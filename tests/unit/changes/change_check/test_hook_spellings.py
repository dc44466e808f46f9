"""The verdict for a hook depends on its effect, and not on its spelling."""

import pytest

from _mcast.errors import ExitCode
from multicast_harness import check_change
from support.sites.editing import sub


def interfaces(*commands):
    hooks = "".join(f"  post-up {command}\n" for command in commands)
    return f"auto eno1\niface eno1 inet static\n  address 10.0.0.11/24\n{hooks}"


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("ethtool -K eno1 tso off", ExitCode.PASSED),
        ("ethtool --features eno1 tso off", ExitCode.PASSED),
        ("ethtool --set-ring eno1 rx 4096", ExitCode.PASSED),
        ("ip li set eno1 txqueuelen 2000", ExitCode.PASSED),
        ("ip route add via 10.0.0.2 10.7.0.0/24", ExitCode.PASSED),
        ("ethtool --features eno1 tso of", ExitCode.UNVERIFIED),
        ("ethtool --features eno1 loopback on", ExitCode.UNVERIFIED),
        ("ethtool --change eno1 speed 100", ExitCode.UNVERIFIED),
        ("ifconfig eno1 up -arp", ExitCode.UNVERIFIED),
        ("ifconfig eno1 down up", ExitCode.UNVERIFIED),
        ("ip route add 10.7.0.0/24 gw 10.0.0.2", ExitCode.UNVERIFIED),
        ("route add -net 10.7.0.0/24 via 10.0.0.2", ExitCode.UNVERIFIED),
        ("ip route change 10.7.0.0/24 via 10.0.0.2", ExitCode.UNVERIFIED),
    ],
)
def test_new_hook_passes_only_if_all_its_words_are_harmless(check_hosts, command, expected):
    assert check_hosts(interfaces(), interfaces(command)).exit_code is expected


def test_netplan_routes_that_exchange_their_gateways_are_unverified(check_hosts):
    text = (
        "network:\n  version: 2\n  ethernets:\n    eno1:\n      addresses: [10.0.0.11/24]\n      routes:\n"
        "        - to: default\n          via: 10.0.0.{}\n"
        "        - to: 172.22.0.0/16\n          via: 10.0.0.{}\n"
    )

    report = check_hosts({"01.yaml": text.format(1, 5)}, {"01.yaml": text.format(5, 1)})

    assert report.exit_code is ExitCode.UNVERIFIED


@pytest.mark.parametrize(
    "rest", ["nexthop via 10.0.0.1 nexthop via {}", "via 10.0.0.1 src {}", "via {} table 7"]
)
def test_changed_address_anywhere_in_a_route_is_unverified(check_hosts, rest):
    text = interfaces(f"ip route add 10.7.0.0/24 {rest}")

    assert check_hosts(text.format("10.0.0.2"), text.format("10.0.0.3")).exit_code is ExitCode.UNVERIFIED


@pytest.mark.slow
@pytest.mark.parametrize(
    ("hook", "expected"),
    [
        ("ip route add blackhole 10.51.50.12/32", ExitCode.FAILED),
        ("route add -host 10.51.50.12 reject", ExitCode.FAILED),
        ("ip route add blackhole 10.51.0.0/16", ExitCode.UNVERIFIED),
        ("ip route add blackhole 10.51.50.12/32 table 7", ExitCode.UNVERIFIED),
        ("test -e /drill && ip route add blackhole 10.51.50.12/32", ExitCode.UNVERIFIED),
        ("ip route add blackhole 10.51.50.12\n\tpost-up ip route del 10.51.50.12", ExitCode.UNVERIFIED),
    ],
)
def test_rejecting_route_fails_only_if_it_certainly_cuts_off_a_peer(edit_cluster, hook, expected):
    edit = sub("pve1/etc/network/interfaces", r"(gateway .*\n)", rf"\1\tpost-up {hook}\n")

    assert check_change(*edit_cluster(new=[edit])).exit_code is expected


ROUTE = "ip route add 10.7.0.0/24 via 10.0.0.2"
SECOND_CARD = "auto eno2\niface eno2 inet static\n  address 10.1.0.11/24\n"


@pytest.mark.parametrize(
    "command",
    [
        "ip route add 10.7.0.1/24 via 10.0.0.2",
        "ip route add 10.7.0.0/0.0.0.255 via 10.0.0.2",
        "ip route add -net 10.7.0.0/24 via 10.0.0.2",
        "ip -6 route add 10.7.0.0/24 via 10.0.0.2",
        "route add 10.7.0.0/24 gw 10.0.0.2",
        "route replace -net 10.7.0.0/24 gw 10.0.0.2",
        "route add -net 10.7.0.0/24 gw 10.0.0.2 proto static",
        *(f"{ROUTE} {words}" for words in ("dev eno2", "scope link", "metric low", "weight 5", "onlink")),
        f"true || {ROUTE}",
        f"ethtool -G eno1 rx 8192 && {ROUTE}",
    ],
)
def test_route_that_may_no_longer_be_added_is_unverified(check_hosts, command):
    report = check_hosts(SECOND_CARD + interfaces(ROUTE), SECOND_CARD + interfaces(command))

    assert report.exit_code is ExitCode.UNVERIFIED


def test_route_can_move_only_to_a_stanza_that_starts_after_its_interface(check_hosts):
    old, other = interfaces(ROUTE) + SECOND_CARD, f"{SECOND_CARD}  post-up {ROUTE}\n"

    assert check_hosts(old, interfaces() + other).exit_code is ExitCode.PASSED
    assert check_hosts(old, other + interfaces()).exit_code is ExitCode.UNVERIFIED


def test_gateway_that_moves_to_an_interface_in_another_subnet_is_unverified(check_hosts):
    gateway = "  gateway 10.0.0.1\n"

    report = check_hosts(interfaces() + gateway + SECOND_CARD, interfaces() + SECOND_CARD + gateway)

    assert report.exit_code is ExitCode.UNVERIFIED


def test_gateway_can_be_reachable_through_an_earlier_route(check_hosts):
    new = interfaces("ip route add 192.0.2.1 dev eno1", "ip route add 10.7.0.0/24 via 192.0.2.1")

    assert check_hosts(interfaces(), new).exit_code is ExitCode.PASSED
