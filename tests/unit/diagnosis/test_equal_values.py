"""The diagnosis compares addresses and settings by value, whatever their spelling."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts.canonical import canonical_address
from _mcast_site.facts.cluster import ClusterSeen
from _mcast_site.ingest.outputs.read import read


def config(host, totem="", quorum="", address="fd00:a::{}"):
    nodes = "".join(
        f" node {{\n nodeid: {n}\n name: n{n}\n ring0_addr: {address.format(n)}\n }}\n" for n in (1, 2)
    )
    text = (
        f"totem {{\n version: 2\n cluster_name: c\n {totem}\n}}\nnodelist {{\n{nodes}}}\n"
        f"quorum {{\n provider: corosync_votequorum\n {quorum}\n}}\n"
    )
    return read(text, f"{host}/corosync.conf", host=host).facts


def split_node(bound):
    text = (
        "root@n1:~# ip address\n2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n"
        "    inet6 fd00:a::1/64 scope global\nroot@n1:~# corosync-cfgtool -s\n"
        f"Local node ID 1, transport knet\nLINK ID 0 udp\n\taddr\t= {bound}\n\tstatus:\n"
        "\t\tnodeid:          1:\tlocalhost\n\t\tnodeid:          2:\tdisconnected\n"
    )
    return [*config("n1"), *read(text, "n1").facts]


def keys(facts):
    return [cause.key for cause in diagnose(facts) if cause.kind.fault]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("FD00:000A:0:0::1%eth0.30", "fd00:a::1"),
        ("[fd00::0001]", "fd00::1"),
        ("FD00::1%2/64", "fd00::1/64"),
        ("::ffff:10.0.0.1", "10.0.0.1"),
        ("BC-24-11-0A-0B-0C", "bc:24:11:0a:0b:0c"),
        ("bc24.110a.0b0c", "bc:24:11:0a:0b:0c"),
        ("Node1.Example.org", "Node1.Example.org"),
        ("10.0.0.1:5403", "10.0.0.1:5403"),
    ],
)
def test_addresses_have_one_canonical_form(text, expected):
    assert canonical_address(text) == expected


@pytest.mark.parametrize(
    ("bound", "differs"), [("fd00:a::1%2", False), ("FD00:A:0::1", False), ("fd00:a::9%2", True)]
)
def test_bound_address_is_compared_with_the_node_list_by_value(bound, differs):
    assert ("address-missing" in keys(split_node(bound))) is differs


def test_uncompressed_address_in_a_firewall_log_identifies_the_peer():
    line = (
        "kernel: [UFW BLOCK] IN=eth0 OUT= MAC=00 SRC=fd00:000a:0000:0000:0000:0000:0000:0002 "
        "DST=fd00:000a:0000:0000:0000:0000:0000:0001 LEN=128 PROTO=UDP SPT=5405 DPT=5405 LEN=88\n"
    )
    facts = [*split_node("fd00:a::1"), *read(line, "log", host="n1").facts]
    assert keys(facts)[0] == "host-firewall-cluster-port"


def test_memberships_with_different_zone_indexes_agree():
    views = [
        ClusterSeen(where=f"n{n}", members=(f"fd00:a::1%{n}", f"fd00:a::2%{n}"), count=2, quorate=True)
        for n in (1, 2)
    ]
    assert review([*config("n1"), *views], ()).unexplained == ()


@pytest.mark.parametrize(
    ("difference", "differs"),
    [
        ({"address": "FD00:000A::{}"}, False),
        ({"totem": "ip_version: ipv6-4\n link_mode: passive\n token: 3000\n secauth: off"}, False),
        ({"quorum": "two_node: 0\n wait_for_all: 0"}, False),
        ({"address": "fd00:b::{}"}, True),
        ({"totem": "ip_version: ipv4"}, True),
        ({"quorum": "wait_for_all: 1"}, True),
    ],
)
def test_configurations_differ_only_if_an_effective_value_differs(difference, differs):
    assert ("config-mismatch" in keys([*config("n1"), *config("n2", **difference)])) is differs


def test_two_node_implies_wait_for_all():
    implied = config("n1", quorum="two_node: 1")
    assert keys([*implied, *config("n2", quorum="two_node: 1\n wait_for_all: 1")]) == []
    assert keys([*implied, *config("n2", quorum="two_node: 1\n wait_for_all: 0")]) == ["config-mismatch"]


def test_ring_name_equals_the_address_to_which_it_resolves():
    hosts = read("fd00:a::1 n1\nfd00:a::2 n2\n", "hosts", host="n2", command="cat /etc/hosts").facts
    assert keys([*config("n1"), *config("n2", address="n{}"), *hosts]) == []
