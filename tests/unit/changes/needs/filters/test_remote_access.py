"""A filter that blocks all connections of a node to the Internet makes its gateway useless."""

from ipaddress import IPv4Address, IPv4Interface, IPv6Address

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.filters.remote_access import client_access, remote_access, web_connection
from _mcast_site.model.devices import AclEntry
from support.tables import row
from tests.unit.changes.needs.filters.rule_sets import EDGE_ROUTER, INNER_ROUTER, denying, drop
from tests.unit.changes.needs.switch_fabrics import with_switch_edits
from tests.unit.changes.needs.three_nodes import BROKEN, HEALTHY, UNKNOWN

GATEWAY, CLIENT = IPv4Address("10.0.10.1"), IPv4Interface("10.0.10.11/24")
REQUESTS, REPLIES = True, False
DENY_ALL, PERMIT_ALL = AclEntry(action="deny"), AclEntry(action="permit")
ISOLATED = denying("Vlan10", "in", "ip host 10.0.10.11 any")


def permit(**match: str) -> AclEntry:
    return AclEntry(action="permit", **match)


def deny(**match: str) -> AclEntry:
    return AclEntry(action="deny", **match)


@pytest.fixture(scope="module")
def unfiltered(cached_cluster):
    return cached_cluster.state()


@pytest.mark.parametrize(
    ("entries", "applies_to", "health"),
    [
        row("all requests", [DENY_ALL], REQUESTS, BROKEN),
        row("all replies", [DENY_ALL], REPLIES, BROKEN),
        row("the requests of the client", [deny(source="10.0.10.11/32"), PERMIT_ALL], REQUESTS, BROKEN),
        row("the replies to the client", [deny(destination="10.0.10.11/32"), PERMIT_ALL], REPLIES, BROKEN),
        row(
            "the same entry in the other direction",
            [deny(source="10.0.10.11/32"), PERMIT_ALL],
            REPLIES,
            HEALTHY,
        ),
        row(
            "only DNS is denied",
            [deny(protocol="udp", destination_ports="53"), PERMIT_ALL],
            REQUESTS,
            HEALTHY,
        ),
        row("only the own subnet is permitted", [permit(destination="10.0.10.0/24")], REQUESTS, BROKEN),
        row("only ICMP is permitted", [permit(protocol="icmp")], REQUESTS, BROKEN),
        row(
            "a proxy is permitted",
            [permit(protocol="tcp", destination="10.0.11.5/32"), DENY_ALL],
            REQUESTS,
            HEALTHY,
        ),
        row(
            "a resolver is permitted",
            [permit(protocol="udp", destination="192.168.0.5/32")],
            REQUESTS,
            HEALTHY,
        ),
        row(
            "the replies of a proxy are permitted",
            [permit(protocol="tcp", source_ports="3128")],
            REPLIES,
            HEALTHY,
        ),
        row(
            "only the client's own replies pass",
            [permit(protocol="tcp", source_ports="22")],
            REQUESTS,
            BROKEN,
        ),
        row(
            "only requests to the client pass",
            [permit(protocol="tcp", destination_ports="22")],
            REPLIES,
            BROKEN,
        ),
        row(
            "the final permit is missing",
            [permit(destination="10.0.30.0/24"), deny(protocol="tcp", destination_ports="23")],
            REQUESTS,
            BROKEN,
        ),
        row(
            "the replies of HTTPS pass before a final deny entry",
            [permit(protocol="tcp", source_ports="443"), deny(protocol="tcp", source_ports="23")],
            REPLIES,
            HEALTHY,
        ),
        row(
            "HTTPS passes before a final deny entry",
            [permit(protocol="tcp", destination_ports="443"), deny(protocol="tcp", destination_ports="23")],
            REQUESTS,
            HEALTHY,
        ),
    ],
)
def test_access_list_that_isolates_a_client(unfiltered, entries, applies_to, health):
    paths = [{(tuple(entries), applies_to)}]
    assert client_access(unfiltered, "n1", CLIENT, GATEWAY, paths).health is health


BLOCKING, HARMLESS = ((DENY_ALL,), REQUESTS), ((PERMIT_ALL,), REQUESTS)
PROXY_ONLY = ((permit(destination="10.0.30.5/32"),), REQUESTS)


@pytest.mark.parametrize(
    ("paths", "health"),
    [
        row("no known path", [], HEALTHY),
        row("every path is blocked", [[BLOCKING], [HARMLESS, BLOCKING]], BROKEN),
        row("a later list does not undo a block", [[BLOCKING, PROXY_ONLY]], BROKEN),
        row("the first path is blocked", [[BLOCKING], [HARMLESS]], UNKNOWN),
        row("the second path is blocked", [[], [BLOCKING]], UNKNOWN),
    ],
)
def test_isolation_is_certain_only_on_all_possible_paths(unfiltered, paths, health):
    outcome = client_access(unfiltered, "n1", CLIENT, GATEWAY, paths)
    assert (outcome.health, bool(outcome.remedy)) == (health, health is UNKNOWN)


UDP_DROP = drop("inner", "protocol=udp")


@pytest.mark.parametrize(
    ("edits", "health"),
    [
        row("the router drops everything", [drop("inner")], BROKEN),
        row("it passes TCP", [UDP_DROP], HEALTHY),
        row("it may pass TCP", [UDP_DROP, drop("inner", "time=8h-17h,mon")], UNKNOWN),
        row("the next router drops everything", [UDP_DROP, drop("edge")], BROKEN),
    ],
)
def test_router_that_isolates_a_node(cached_cluster, edits, health):
    assert (
        remote_access(
            Assessment(with_switch_edits(cached_cluster.state(INNER_ROUTER, EDGE_ROUTER), *edits)),
            "n1",
            GATEWAY,
        ).health
        is health
    )


@pytest.mark.parametrize(
    ("node", "gateway", "health"),
    [
        row("the node that the list denies", "n1", GATEWAY, BROKEN),
        row("another node", "n2", GATEWAY, HEALTHY),
        row("a gateway that is not the default", "n1", IPv4Address("10.0.10.2"), HEALTHY),
        row("no default route for IPv6", "n1", IPv6Address("fd00::1"), HEALTHY),
    ],
)
def test_list_on_the_default_gateway(cached_cluster, node, gateway, health):
    assert remote_access(Assessment(cached_cluster.state(ISOLATED)), node, gateway).health is health


@pytest.mark.parametrize("version", [4, 6])
def test_web_connection_leads_to_a_public_address(version):
    connection = web_connection("n1", version)
    assert (connection.destination.version, connection.destination.is_global) == (version, True)
