"""The reduction of a node's firewall to the queries and reports that it drops (RFC 3376, RFC 3810)."""

from ipaddress import ip_address

import pytest

from _mcast_site.changes.needs.membership_filters import membership_filter
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.multicast_sites import IPV6, UDP, bridged, drops_queries, multicast
from tests.unit.changes.needs.three_nodes import combined, firewall, interfaces

SOURCES = [ip_address("10.0.10.1"), ip_address("fe80::99")]
BRIDGED = bridged("n3", "eno1")
VLAN_ON_BRIDGE = combined(
    sub(interfaces("n3"), r"eno1\b", "br0.10"),
    append(interfaces("n3"), "auto br0\niface br0 inet manual\n bridge-ports eno1\n"),
)
BRIDGE_TABLE = combined(drops_queries("n3"), sub("n3/etc/nftables.conf", "table inet", "table bridge"))
DROPS_QUERIES = "iptables -A INPUT -s 10.0.10.1 -p igmp -j DROP"


def filter_of(state):
    connection, host = multicast(state), state.hosts["n3"]
    group = ip_address("239.1.1.1" if connection.destination.version == 4 else "ff15::1")
    return membership_filter(host, state.firewall("n3"), host.find(connection.destination), group, SOURCES)


@pytest.mark.parametrize(
    ("edits", "commands"),
    [
        row("IGMP queries", [drops_queries("n3")], [DROPS_QUERIES]),
        row("MLD does not concern an IPv4 group", [firewall("n3", input="meta nfproto ipv6 drop")], []),
        row(
            "IGMP reports come from the ring address",
            [firewall("n3", output="ip saddr 10.0.10.13 drop")],
            [
                "iptables -A OUTPUT -d 239.1.1.1 -p igmp -j DROP",
                "iptables -A OUTPUT -d 224.0.0.22 -p igmp -j DROP",
            ],
        ),
        row(
            "MLD queries",
            [IPV6, firewall("n3", input="icmpv6 type mld-listener-query drop")],
            ["ip6tables -A INPUT -s fe80::99 -p icmpv6 --icmpv6-type 130 -j DROP"],
        ),
        row(
            "MLD reports come from a link-local address",
            [IPV6, firewall("n3", output="ip6 saddr fe80::/10 drop")],
            [
                "ip6tables -A OUTPUT -d ff15::1 -p icmpv6 --icmpv6-type 131 -j DROP",
                "ip6tables -A OUTPUT -d ff02::16 -p icmpv6 --icmpv6-type 143 -j DROP",
            ],
        ),
    ],
)
def test_commands_drop_the_same_messages_as_the_firewall(cached_cluster, edits, commands):
    found = filter_of(cached_cluster.state(UDP, *edits))
    lines = [" ".join((command.tool, *command.arguments)) for command in found.commands] if found else []
    assert lines == commands


@pytest.mark.parametrize(
    ("edits", "is_certain"),
    [
        row("a bridge table drops the queries", [BRIDGED, BRIDGE_TABLE], True),
        row("a VLAN tag may keep a bridge rule from matching", [VLAN_ON_BRIDGE, BRIDGE_TABLE], False),
        row("the tag is gone when an IP rule matches", [VLAN_ON_BRIDGE, drops_queries("n3")], True),
        row(
            "no rule matches above the bridge",
            [VLAN_ON_BRIDGE, firewall("n3", input="tcp dport 23 drop")],
            None,
        ),
        row(
            "only the queries are dropped for certain",
            [firewall("n3", input="drop", output="meta cpu 1 drop")],
            False,
        ),
        row("a rate limit may drop queries", [firewall("n3", input="limit rate 1/hour accept\ndrop")], False),
        row(
            "a rate limit does not weaken an earlier rule",
            [firewall("n3", input="ip protocol igmp drop\nlimit rate 1/hour accept\ndrop")],
            True,
        ),
    ],
)
def test_certainty_of_a_filter(cached_cluster, edits, is_certain):
    found = filter_of(cached_cluster.state(UDP, *edits))
    assert (found and found.is_certain) is is_certain


@pytest.mark.parametrize(
    ("edits", "effect"),
    [
        row("incoming IGMP", [drops_queries("n3")], "drops IGMP queries"),
        row("outgoing MLD", [IPV6, firewall("n3", output="meta l4proto icmpv6 drop")], "drops MLD reports"),
        row("an unknown match", [firewall("n3", input="meta cpu 1 drop")], "may drop IGMP queries"),
    ],
)
def test_reason_names_the_messages_and_cites_the_rule(cached_cluster, edits, effect):
    found = filter_of(cached_cluster.state(UDP, *edits))
    assert effect in found.reason
    assert found.reason.endswith("n3/etc/nftables.conf:4)")
