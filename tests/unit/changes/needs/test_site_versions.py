"""The corosync version, the nodes and the guesses that the files of a site imply, and the user's flows."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ArgumentError
from _mcast_site.changes.needs.cluster_versions import (
    NoClusterError,
    may_keep_version,
    resolve_clusters,
    version_errors,
)
from _mcast_site.changes.needs.crossings import traced_routes
from _mcast_site.changes.needs.flows import parse_named_flow
from _mcast_site.changes.needs.hooks.returning_faults import returning_faults
from _mcast_site.changes.needs.versions import resolve_versions
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    NODES,
    QUORUM_DEVICE,
    add_to_card,
    combined,
    firewall,
    interfaces,
    quorum,
    remove,
    totem,
    transport,
)

NO_NODE_LIST = sub("corosync.conf", r"(?s)^nodelist.*", "")
KNET_AGAIN = combined(
    sub("corosync.conf", "transport: udpu", "transport: knet"), sub("corosync.conf", "rrp_mode.*\n", "")
)
COROSYNC_2 = combined(
    transport("udpu"),
    totem("rrp_mode: passive"),
    sub("corosync.conf", r"ring0_addr: 10.0.10.(\d+)\n", r"\g<0>ring1_addr: 10.0.20.\1\n"),
)


def bound_to(subnet: str, votes: int = 3):
    interface = totem(f"interface {{\nringnumber: 0\nbindnetaddr: {subnet}\n}}")
    return combined(transport("udp"), NO_NODE_LIST, interface, quorum(f"expected_votes: {votes}"))


@pytest.mark.parametrize(
    ("edits", "addresses"),
    [
        row("the first subnet", [bound_to("10.0.10.0")], ["10.0.10.11", "10.0.10.12", "10.0.10.13"]),
        row(
            "a host outside the subnet",
            [bound_to("10.0.20.0", 2), sub(interfaces("n1"), r"10\.0\.20", "10.0.30")],
            ["10.0.20.12", "10.0.20.13"],
        ),
        row("the input lacks a node", [bound_to("10.0.10.0", 4)], None),
        row("a single host is not a cluster", [bound_to("10.0.10.0", 1), remove("n[23]")], None),
        row("no host is in the subnet", [bound_to("10.0.99.0")], None),
        row("no subnet is named", [transport("udp"), NO_NODE_LIST, quorum("expected_votes: 3")], None),
        row("udpu needs a node list", [bound_to("10.0.10.0"), sub("corosync.conf", "udp", "udpu")], None),
        row("no corosync.conf", [remove("corosync.conf")], None),
    ],
)
def test_nodes_without_a_node_list_are_the_hosts_in_the_bound_subnet(cluster, edits, addresses):
    """corosync.conf(5), ``bindnetaddr``."""
    site = cluster.site(edits)
    if addresses is None:
        with pytest.raises(NoClusterError):
            resolve_clusters([site])
    else:
        assert [node.address for node in resolve_clusters([site])[0].nodes] == addresses


def test_version_with_only_a_new_corosync_file_keeps_the_hosts_of_old(cluster):
    old = cluster.site([bound_to("10.0.10.0")])
    _, new = resolve_clusters([old, cluster.site([bound_to("10.0.20.0"), remove("n?")])])
    assert [(node.name, node.address[:7]) for node in new.nodes] == [(name, "10.0.20") for name in NODES]


DEFAULT, IDENTITY, SETTING = (
    AssumptionCode.CLUSTER_DEFAULT,
    AssumptionCode.HOST_IDENTITY,
    AssumptionCode.CLUSTER_SETTING,
)
STAND_IN = AssumptionCode.REPLICA_STAND_IN


@pytest.mark.parametrize(
    ("old", "new", "majors", "codes"),
    [
        row("corosync 3 with all files", [], [], [3, 3], []),
        row("no node list", [bound_to("10.0.10.0")], [], [2, 2], [DEFAULT, IDENTITY]),
        row("a redundant ring", [COROSYNC_2], [], [2, 2], [DEFAULT, SETTING]),
        row("an upgrade to kronosnet", [COROSYNC_2], [KNET_AGAIN], [2, 3], [DEFAULT, DEFAULT, SETTING]),
        row("no switch", [remove("sw.cfg")], [], [3, 3], [AssumptionCode.GENERIC_SWITCH]),
        row("two nodes without files", [remove("n[23]")], [], [3, 3], [STAND_IN]),
        row(
            "a node and qnetd without files", [remove("n3"), QUORUM_DEVICE], [], [3, 3], [STAND_IN, STAND_IN]
        ),
    ],
)
def test_guesses_about_the_site_are_listed(cluster, old, new, majors, codes):
    versions = cluster.versions(old, new, fencing="none")
    assert [state.config.major_version for state in versions.states] == majors
    assert [assumption.code for assumption in versions.assumptions] == codes


@pytest.mark.parametrize(
    ("old", "is_error"),
    [
        row("kronosnet shows corosync 3", [], True),
        row("udpu suits both versions", [transport("udpu")], False),
        row("corosync 2 is evident", [bound_to("10.0.10.0")], False),
    ],
)
def test_redundant_ring_is_an_error_only_on_corosync_3(cluster, old, is_error):
    assert any(version_errors(cluster.site(old), cluster.site([COROSYNC_2]))) is is_error


LOCAL, SHARED = "/etc/corosync/corosync.conf", "/etc/pve/corosync.conf"


@pytest.mark.parametrize(
    ("copies", "expected"),
    [
        row("one copy adopts another", [(LOCAL, False), (LOCAL, True)], True),
        row("all copies change", [(LOCAL, False), (LOCAL, False)], False),
        row("Proxmox VE manages the file", [(LOCAL, False), (SHARED, True)], False),
    ],
)
def test_edit_may_keep_the_config_version(copies, expected):
    assert may_keep_version(copies) is expected


@pytest.mark.parametrize(
    ("edits", "prefix"),
    [
        row(
            "a host with files shows the subnet",
            [remove("n3"), sub(interfaces("n[12]"), r"(10\.1.)/24", r"\1/25")],
            "10.0.10.0/25",
        ),
        row("the usual size", [remove("n?"), remove("sw.cfg")], "10.0.10.0/24"),
        row(
            "the subnet must contain all nodes",
            [remove("n?"), remove("sw.cfg"), sub("corosync.conf", "10.0.10.12", "10.0.11.12")],
            "10.0.10.0/23",
        ),
        row(
            "an unresolved peer is left out",
            [remove("n?"), remove("sw.cfg"), sub("corosync.conf", "10.0.10.12", "ring2")],
            "10.0.10.0/24",
        ),
    ],
)
def test_subnet_of_a_node_without_files(cluster, edits, prefix):
    assert [str(address.value.network) for address in cluster.state(*edits).hosts["n3"].addresses] == [prefix]


@pytest.mark.parametrize(
    "text",
    [
        "10.0.0.5:80",
        "tcp:10.0.0.5:0",
        "tcp:10.0.0.5:65536",
        "tcp:nas:80",
        "udp:239.1.1.1:80",
        "tcp:10.0.0.5:80,to=n1",
        "tcp:10.0.0.5:80,size=1",
        "tcp:10.0.0.5:80,from=n1,size=99999",
    ],
)
def test_invalid_flow_is_rejected(text):
    with pytest.raises(ArgumentError):
        parse_named_flow(text)


def test_flow_may_name_an_ipv6_server():
    flow = parse_named_flow("UDP:[fd00::5]:53")
    assert (flow.protocol, str(flow.destination), flow.port, flow.is_mesh) == (17, "fd00::5/128", 53, False)


CLOSED = firewall("n3", input="udp dport 5405 drop")
OPENED = firewall("n3", input="udp dport 9 drop")
DROP, ACCEPT = "iptables -A INPUT -p udp -j DROP", "iptables -I INPUT -p udp -j ACCEPT"


def hooks(*commands: str):
    """Add hooks to n3. The first one is on line 3."""
    return add_to_card("n3", "eno1", "\n ".join(f"post-up {command}" for command in commands))


@pytest.mark.parametrize(
    ("old", "new", "lines"),
    [
        row("a hook drops the opened traffic", [CLOSED, hooks(DROP)], [OPENED], {3}),
        row(
            "the firewall is removed",
            [CLOSED, hooks(DROP)],
            [remove("n3/etc/nftables.conf"), remove("n3/etc/systemd")],
            {3},
        ),
        row(
            "the responsible hook is cited",
            [CLOSED, hooks("iptables -A INPUT -p tcp --dport 23 -j DROP", DROP)],
            [OPENED],
            {4},
        ),
        row("a later hook accepts the traffic", [CLOSED, hooks(DROP, ACCEPT)], [OPENED], set()),
        row(
            "that hook has a condition",
            [CLOSED, hooks(DROP, f"test -e /run/open && {ACCEPT}")],
            [OPENED],
            {3},
        ),
        row(
            "a variable may match anything",
            [CLOSED, hooks("iptables -A INPUT -s $BANNED -j DROP")],
            [OPENED],
            {3},
        ),
        row(
            "the hook drops other traffic",
            [CLOSED, hooks("iptables -A INPUT -p udp --dport 53 -j DROP")],
            [OPENED],
            set(),
        ),
        row(
            "the hook concerns the other direction",
            [CLOSED, hooks("iptables -A OUTPUT -p udp -j DROP")],
            [OPENED],
            set(),
        ),
        row(
            "the hook is not a firewall command",
            [CLOSED, hooks("ip link set eno1 promisc on")],
            [OPENED],
            set(),
        ),
        row(
            "the change opens nothing",
            [OPENED, hooks(DROP)],
            [firewall("n3", input="udp dport 7 drop")],
            set(),
        ),
        row(
            "a hook drops the queries that the change permits",
            [
                transport("udp"),
                firewall("n3", input="ip protocol igmp drop"),
                hooks("iptables -A INPUT -p igmp -j DROP"),
            ],
            [OPENED],
            {3},
        ),
    ],
)
def test_hook_may_close_the_firewall_again(cluster, old, new, lines):
    sites = cluster.site(old), cluster.site([*old, *new])
    found = returning_faults(*resolve_versions(sites).states, sites, traced_routes)
    assert {fault.line for fault in found} == lines
