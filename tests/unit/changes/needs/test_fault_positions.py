"""A fault counts on any node, hop or chain, and not only on the first."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.firewall.packet import UDP
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.end_state.gateways import Gateways
from _mcast_site.changes.needs.end_state.results import subnet_routes
from _mcast_site.changes.needs.filters.access_lists import list_denials
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    access,
    acl,
    add_to_port,
    combined,
    firewall,
    port,
    transport,
)

SSH = Connection(sender="n1", receiver="n3", destination=IPv4Address("10.0.10.13"), port=22)
HARMLESS_LIST = append(
    "sw.cfg", "ip access-list extended harmless\n deny tcp any any eq 23\n permit ip any any\n"
)
FILTERED_INGRESS = combined(HARMLESS_LIST, add_to_port(11, "ip access-group harmless in"))


def test_every_node_without_quorum_is_listed(cached_cluster):
    quorum = Assessment(cached_cluster.state(add_to_port("1[23]", "shutdown"))).needs["quorum"]
    assert {node for node, _ in quorum.pairs} == {"n1", "n2", "n3"}


def test_ring_lacks_one_of_two_nodes_that_cannot_reach_each_other(cached_cluster):
    state = cached_cluster.state(acl(13, "in", "deny ip any host 10.0.10.12"))
    assert sorted(map(len, Assessment(state).membership.partitions)) == [1, 2]


def test_last_node_needs_the_ceph_monitors_too(cached_cluster):
    ceph = write("n1/etc/ceph/ceph.conf", "[global]\npublic_network = 10.0.10.0/24\nmon_host = 10.0.10.11\n")
    state = cached_cluster.state(ceph, firewall("n3", output="tcp dport { 3300, 6789 } drop"))
    assert Assessment(state).needs["ceph-monitors"].health is BROKEN


def test_second_access_list_on_a_path_can_isolate_an_address(cached_cluster):
    state = cached_cluster.state(FILTERED_INGRESS, acl(13, "out", "deny ip any host 10.0.10.13"))
    assert Assessment(state).tracer.reach(SSH).health is BROKEN


def test_subnet_has_the_routes_of_requests_and_replies(cached_cluster):
    routes = subnet_routes(cached_cluster.state())
    assert {route.packet.source == connection.source for _, connection, route in routes} == {True, False}


def test_gateway_is_compared_with_the_subnets_of_all_vlan_interfaces(cached_cluster):
    first = sub("sw.cfg", "^interface Vlan10", "interface Vlan1\n ip address 10.0.1.1 255.255.255.0\n\\g<0>")
    narrow = sub("sw.cfg", r"10\.1 255.255.255.0", "10.1 255.255.255.248")
    outcomes = Gateways(*cached_cluster.change([first, narrow], [])).outcomes()
    assert {outcome.health for _, _, outcome in outcomes} == {BROKEN}


NFS = Connection(sender="n1", receiver="", destination=IPv4Address("10.0.20.50"), port=2049)
SERVER = append("sw.cfg", port(40, "nas", *access(20)))
ROUTED_SERVER = append(
    "sw.cfg",
    "ip access-list extended filter\n deny tcp any any eq 2049\n permit ip any any\n"
    "interface Vlan30\n ip address 10.0.30.1 255.255.255.0\n ip access-group filter out\n",
)


@pytest.mark.parametrize(
    ("edits", "server", "is_denied"),
    [
        row("the list permits the service", [], "10.0.20.50", False),
        row(
            "another list denies the requests",
            [acl(40, "out", "deny tcp any any eq 2049")],
            "10.0.20.50",
            True,
        ),
        row(
            "another list denies the replies", [acl(40, "in", "deny tcp any eq 2049 any")], "10.0.20.50", True
        ),
        row("the gateway filters the server's VLAN", [ROUTED_SERVER], "10.0.30.50", True),
    ],
)
def test_any_list_on_the_path_to_a_server_can_deny_it(cached_cluster, edits, server, is_denied):
    state = cached_cluster.state(
        SERVER, HARMLESS_LIST, add_to_port(21, "ip access-group harmless in"), *edits
    )
    assert list_denials(Assessment(state), replace(NFS, destination=IPv4Address(server))) == [is_denied]


@pytest.mark.parametrize(("address", "health"), [("10.0.10.99", BROKEN), ("10.0.10.11", HEALTHY)])
def test_kronosnet_rejects_a_translated_source_address(cached_cluster, address, health):
    chain = f"chain post {{\ntype nat hook postrouting priority 100;\nsnat to {address}\n}}"
    nat = append("n1/etc/nftables.conf", f"table ip nat {{\n{chain}\n}}\n")
    state = cached_cluster.state(firewall("n1", input="tcp dport 23 drop"), nat)
    knet = replace(SSH, protocol=UDP, port=5405, source_port=5405, source=IPv4Address("10.0.10.11"))
    assert Assessment(state).tracer.evaluate(knet).health is health


def test_firewall_that_drops_queries_breaks_the_refresh_of_its_membership(cached_cluster):
    querier = append("sw.cfg", "ip igmp snooping querier\n")
    state = cached_cluster.state(transport("udp"), querier, firewall("n3", input="ip protocol igmp drop"))
    assert {node: outcome.health for node, outcome in Assessment(state).refresh_outcomes().items()} == {
        "n3": BROKEN
    }
