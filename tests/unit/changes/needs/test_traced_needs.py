"""The health of a connection and of the needs, for one fault at a time (docs/reference/change-rules.md)."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.firewall.packet import TCP, UDP, VRRP
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.catalogue import list_needs
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.flows import parse_named_flow
from _mcast_site.changes.needs.hops import HostHop
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    DEGRADED,
    HEALTHY,
    JUMBO_HOSTS,
    JUMBO_SWITCH,
    N3_ON_SECOND_SWITCH,
    QUORUM_DEVICE,
    SECOND_LINK,
    UNKNOWN,
    access,
    acl,
    add_to_card,
    add_to_port,
    bond,
    combined,
    faults,
    firewall,
    interfaces,
    lag,
    remove,
    set_port,
    tagged,
    totem,
    transport,
    trunk,
)

SSH = Connection(sender="n1", receiver="n3", destination=IPv4Address("10.0.10.13"), port=22)
KNET = replace(SSH, protocol=UDP, port=5405, source_port=5405, needs_equal_mtus=True)
UDPU = replace(SSH, protocol=UDP, port=5405, size=1500)
MULTICAST = replace(UDPU, group=IPv4Address("239.1.1.1"))
N3 = interfaces("n3")
STATEFUL = "ct state established accept\ndrop"


BACKUP, LACP, STATIC = bond("active-backup"), bond("802.3ad"), bond("balance-xor")


@pytest.mark.parametrize(
    ("edits", "health"),
    [
        row("healthy", [], HEALTHY),
        row("the port is shut down", [add_to_port(13, "shutdown")], BROKEN),
        row("the port is in another VLAN", [set_port(13, *access(20))], BROKEN),
        row("the VLAN does not exist", [sub("sw.cfg", "^vlan 10\n", "")], BROKEN),
        row("a trunk accepts the tag", [tagged(10), set_port(13, *trunk("10"))], HEALTHY),
        row("a trunk lacks the VLAN", [tagged(10), set_port(13, *trunk("20"))], BROKEN),
        row("the inner tags differ", [sub(N3, r"eno1\b", "eno1.10.5"), set_port(13, *trunk("10"))], BROKEN),
        row("one protected port", [add_to_port(13, "switchport protected")], HEALTHY),
        row("two protected ports", [add_to_port("1[13]", "switchport protected")], BROKEN),
        row("the receiver lacks the address", [sub(N3, "10.0.10.13", "10.0.10.99")], BROKEN),
        row(
            "the receiver may get the address by DHCP",
            [write(N3, "auto eno1\niface eno1 inet dhcp\n")],
            UNKNOWN,
        ),
        row("another node has the address", [sub(interfaces("n2"), "10.0.10.12", "10.0.10.13")], BROKEN),
        row("the switch has the address", [sub("sw.cfg", "10.0.10.1 ", "10.0.10.13 ")], BROKEN),
        row("the receiver has no route back", [sub(N3, "13/24\n gateway.*", "13/32")], BROKEN),
        row(
            "the route leads to another node",
            [add_to_card("n1", "eno1", "up ip route add 10.0.10.13/32 via 10.0.10.12")],
            UNKNOWN,
        ),
        row("two switches", [N3_ON_SECOND_SWITCH], HEALTHY),
        row(
            "their link lacks the VLAN",
            [N3_ON_SECOND_SWITCH, set_port(48, *trunk("20"), file="sw2.cfg")],
            BROKEN,
        ),
        row("their link is shut down", [N3_ON_SECOND_SWITCH, add_to_port(48, "shutdown")], BROKEN),
        row("the node has no files", [remove("n3")], HEALTHY),
        row("the switch has no file", [remove("sw.cfg")], HEALTHY),
        row("a bond with a backup", [BACKUP], HEALTHY),
        row("the backup is down", [BACKUP, add_to_port(23, "shutdown")], DEGRADED),
        row("the backup has taken over", [BACKUP, add_to_port(13, "shutdown")], DEGRADED),
        row("the backup is in another VLAN", [BACKUP, set_port(23, *access(20))], DEGRADED),
        row("LACP at both ends", [LACP, lag("active")], HEALTHY),
        row("a member is outside the LAG", [LACP, lag("active", "13")], DEGRADED),
        row("only the switch runs LACP", [BACKUP, lag("active")], BROKEN),
        row("a static LAG at both ends", [STATIC, lag("on")], HEALTHY),
        row("only the switch has a static LAG", [BACKUP, lag("on")], BROKEN),
        row("only the host has a static LAG", [STATIC], BROKEN),
        row("a static LAG with one link is a plain port", [lag("on", "13")], HEALTHY),
    ],
)
def test_path_between_two_nodes(cluster, edits, health):
    assessment = Assessment(cluster.state(*edits))
    assert assessment.outcome(SSH).health is health
    assert not assessment.outcome(SSH).is_guess


@pytest.mark.parametrize(
    ("connection", "edits", "health", "mtu"),
    [
        row("jumbo frames everywhere", KNET, [JUMBO_HOSTS, JUMBO_SWITCH], HEALTHY, 9000),
        row("the switch drops jumbo frames", KNET, [JUMBO_HOSTS], BROKEN, 1500),
        row("small packets pass that switch", UDPU, [JUMBO_HOSTS], HEALTHY, 1500),
        row("TCP agrees on the smaller size", SSH, [add_to_card("n1", "eno1", "mtu 9000")], HEALTHY, 1500),
        row("kronosnet needs equal MTUs", KNET, [add_to_card("n1", "eno1", "mtu 9000")], DEGRADED, 1500),
        row("the way back counts too", KNET, [add_to_card("n3", "eno1", "mtu 9000")], DEGRADED, 1500),
        row("the sender fragments", replace(UDPU, size=9000), [], HEALTHY, 1500),
        row("the sender must not fragment", replace(UDPU, size=9000, may_fragment=False), [], BROKEN, 1500),
        row(
            "the receiver's MTU is too small",
            MULTICAST,
            [add_to_card("n3", "eno1", "mtu 1400")],
            BROKEN,
            1400,
        ),
        row("no packet passes", SSH, [add_to_port(13, "shutdown")], BROKEN, 0),
    ],
)
def test_packet_size(cluster, connection, edits, health, mtu):
    outcome = Assessment(cluster.state(*edits)).tracer.evaluate(connection)
    assert (outcome.health, outcome.mtu) == (health, mtu)


@pytest.mark.parametrize(
    ("connection", "edit", "health", "needs_tracking"),
    [
        row("the receiver drops the port", SSH, firewall("n3", input="tcp dport 22 drop"), BROKEN, False),
        row(
            "the receiver drops another port", SSH, firewall("n3", input="tcp dport 23 drop"), HEALTHY, False
        ),
        row("the sender drops the port", SSH, firewall("n1", output="tcp dport 22 drop"), BROKEN, False),
        row("the receiver drops its replies", SSH, firewall("n3", output="tcp sport 22 drop"), BROKEN, False),
        row("the sender accepts replies", SSH, firewall("n1", input=STATEFUL), HEALTHY, False),
        row(
            "only the first packet passes",
            SSH,
            firewall("n3", input="ct state established drop"),
            BROKEN,
            False,
        ),
        row("the rule may not match", SSH, firewall("n3", input="meta cpu 1 drop"), UNKNOWN, False),
        row("kronosnet's packets count as replies", KNET, firewall("n3", input=STATEFUL), HEALTHY, True),
        row("kronosnet's port is open", KNET, firewall("n3", input="tcp dport 23 drop"), HEALTHY, False),
        row(
            "a stateless filter drops kronosnet",
            KNET,
            firewall("n3", input="udp dport 5405 drop"),
            BROKEN,
            False,
        ),
        row("udpu needs an open port", UDPU, firewall("n3", input=STATEFUL), BROKEN, False),
        row(
            "the receiver drops multicast",
            MULTICAST,
            firewall("n3", input="ip daddr 239.1.1.1 drop"),
            BROKEN,
            False,
        ),
        row("an inbound access list", SSH, acl(11, "in", "deny tcp any any eq 22"), BROKEN, False),
        row("an outbound access list", SSH, acl(13, "out", "deny tcp any any eq 22"), BROKEN, False),
        row(
            "the access list is in the other direction",
            SSH,
            acl(13, "in", "deny tcp any any eq 22"),
            HEALTHY,
            False,
        ),
        row("an access list drops the replies", SSH, acl(13, "in", "deny tcp any eq 22 any"), BROKEN, False),
        row("multicast has no replies", MULTICAST, acl(13, "in", "deny udp any any"), HEALTHY, False),
    ],
)
def test_filters(cluster, connection, edit, health, needs_tracking):
    outcome = Assessment(cluster.state(edit)).tracer.evaluate(connection)
    assert (outcome.health, outcome.needs_tracking) == (health, needs_tracking)
    assert len(outcome.routes) == (1 if connection.group else 2)


@pytest.mark.parametrize(
    ("edit", "health"),
    [
        row("a firewall", firewall("n3", input="drop"), HEALTHY),
        row("an access list for one service", acl(11, "in", "deny tcp any any eq 22"), HEALTHY),
        row("an access list for all services", acl(11, "in", "deny ip any host 10.0.10.13"), BROKEN),
    ],
)
def test_address_is_reachable_if_any_service_may_work(cluster, edit, health):
    assert Assessment(cluster.state(edit)).tracer.reach(SSH).health is health


@pytest.mark.parametrize(
    ("edits", "standby"),
    [
        row("single card", [], {"eno1": False}),
        row("either member may be active", [BACKUP], {"eno1": True, "eno2": True}),
        row(
            "the primary member is active",
            [bond("active-backup", "bond-primary eno1")],
            {"eno1": False, "eno2": True},
        ),
        row("all members of a LAG are active", [LACP, lag("active")], {"eno1": False, "eno2": False}),
    ],
)
def test_route_marks_the_cards_that_may_be_unused(cluster, edits, standby):
    request, _ = Assessment(cluster.state(*edits)).routes(SSH)
    cards = [hop for hop in request.hops if isinstance(hop, HostHop) and hop.card.host == "n3"]
    assert {hop.card.name: hop.is_standby for hop in cards} == standby


@pytest.mark.parametrize(
    ("edits", "vlan"), [row("untagged", [], 20), row("tagged", [tagged(30), set_port(13, *trunk("30"))], 30)]
)
def test_entrance_names_the_vlan_of_a_known_port(cluster, edits, vlan):
    state = cluster.state(set_port(13, *access(20)), *edits)
    host = state.hosts["n3"]
    entrance = Assessment(state).tracer.entrance(host, host.find(SSH.destination).interface)
    assert [segment.vlan for segment in entrance.segments] == [vlan]
    assert f"VLAN {vlan}" in entrance.description


@pytest.mark.parametrize(
    ("edits", "names_vlan"), [row("untagged", [], False), row("tagged", [tagged(30)], True)]
)
def test_entrance_names_the_vlan_of_an_unknown_port_only_if_the_host_tags_it(cluster, edits, names_vlan):
    state = cluster.state(remove("sw.cfg"), *edits)
    host = state.hosts["n3"]
    entrance = Assessment(state).tracer.entrance(host, host.find(SSH.destination).interface)
    assert entrance.is_guess
    assert ("VLAN" in entrance.description) is names_vlan


@pytest.mark.parametrize("device", ["n1", "n3", "sw"])
def test_device_without_power_breaks_the_connection(cluster, device):
    assessment = Assessment(replace(cluster.state(), off=frozenset({device})))
    assert (assessment.outcome(SSH).health, assessment.routes(SSH)) == (BROKEN, ())


def ceph(text: str):
    return write("n1/etc/ceph/ceph.conf", f"[global]\n{text}\n")


def keepalived(settings: str = ""):
    address = "virtual_ipaddress {\n10.0.20.100\n}"
    text = f"vrrp_instance a {{\ninterface eno2\nvirtual_router_id 1\n{settings}\n{address}\n}}\n"
    return combined(*(write(f"{node}/etc/keepalived/keepalived.conf", text) for node in ("n1", "n2")))


CEPH = ceph("public_network = 10.0.10.0/24\ncluster_network = 10.0.20.0/24\nmon_host = 10.0.10.11 10.0.10.12")
VIP = "vip:10.0.20.100"
NO_SECOND_ADDRESS = sub(interfaces("n2"), r"^auto eno2\n.*\n.*\n", "")


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("no change", [SECOND_LINK, QUORUM_DEVICE, CEPH, keepalived()], [], {}),
        row("the second link fails", [SECOND_LINK], [add_to_port(23, "shutdown")], {"link1": BROKEN}),
        row(
            "link 1 uses port 5406",
            [SECOND_LINK],
            [firewall("n3", input="udp dport 5406 drop")],
            {"link1": BROKEN},
        ),
        row(
            "two nodes have one ring address",
            [SECOND_LINK],
            [sub("corosync.conf", "10.0.20.13", "10.0.20.12")],
            {"link1": BROKEN},
        ),
        row(
            "a ring name is unresolved",
            [SECOND_LINK],
            [sub("corosync.conf", "10.0.20.13", "n3-b")],
            {"link1": UNKNOWN},
        ),
        row("SSH is blocked", [], [firewall("n3", input="tcp dport 22 drop")], {"ssh": BROKEN}),
        row("pcsd is blocked", [], [firewall("n3", input="tcp dport 2224 drop")], {"api": BROKEN}),
        row("qnetd is cut off", [QUORUM_DEVICE], [add_to_port(9, "shutdown")], {"qdevice": BROKEN}),
        row(
            "the name of qnetd is unresolved",
            [QUORUM_DEVICE, sub("corosync.conf", "10.0.10.99", "witness")],
            [],
            {"qdevice": UNKNOWN},
        ),
        row(
            "a monitor is blocked",
            [CEPH],
            [firewall("n2", input="tcp dport 6789 drop")],
            {"ceph-monitors": BROKEN},
        ),
        row(
            "no node has a monitor's address",
            [CEPH],
            [sub("n1/etc/ceph/*", "10.0.10.12", "10.0.10.77")],
            {"ceph-monitors": BROKEN},
        ),
        row(
            "the daemons are blocked",
            [CEPH],
            [firewall("n2", input="tcp dport 6800 drop")],
            {"ceph-public": BROKEN, "ceph-cluster": BROKEN},
        ),
        row(
            "Ceph's nodes have different MTUs",
            [CEPH],
            [add_to_card("n2", "eno2", "mtu 9000")],
            {"ceph-cluster": DEGRADED},
        ),
        row("a node leaves Ceph's cluster network", [CEPH], [NO_SECOND_ADDRESS], {"ceph-cluster": BROKEN}),
        row("a node has never used that network", [CEPH, NO_SECOND_ADDRESS], [], {}),
        row(
            "VRRP is blocked",
            [keepalived()],
            [firewall("n2", input="ip daddr 224.0.0.18 drop")],
            {VIP: BROKEN},
        ),
        row(
            "unicast VRRP uses no group",
            [keepalived("unicast_peer {\n10.0.20.12\n}")],
            [firewall("n2", input="ip daddr 224.0.0.18 drop")],
            {},
        ),
        row("keepalived loses its interface", [keepalived()], [NO_SECOND_ADDRESS], {VIP: BROKEN}),
    ],
)
def test_needs_after_a_change(cluster, old, new, expected):
    _, after = cluster.change(old, new, fencing="pacemaker")
    assert faults(after.needs) == expected


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("kronosnet", [], [(5405, 5405, 0, None)]),
        row(
            "a port of a link",
            [totem("interface {\nlinknumber: 0\nmcastport: 6000\n}")],
            [(6000, 6000, 0, None)],
        ),
        row("knet_mtu", [totem("knet_mtu: 1400")], [(5405, 5405, 1400, None)]),
        row(
            "udpu sends the token from its port, and messages from any port",
            [transport("udpu"), totem("netmtu: 1400")],
            [(5405, 5405, 100, None), (5405, 49152, 1400, None)],
        ),
        row(
            "udp sends from the port below",
            [transport("udp"), totem("interface {\nringnumber: 0\nmcastaddr: 239.1.1.1\n}")],
            [(5405, 5404, 100, None), (5405, 5404, 1500, MULTICAST.group)],
        ),
        row(
            "broadcast needs no group",
            [transport("udp"), totem("interface {\nringnumber: 0\nbroadcast: yes\n}")],
            [(5405, 5404, 100, None), (5405, 5404, 1500, None)],
        ),
    ],
)
def test_traffic_of_a_corosync_link(cluster, edits, expected):
    """corosync.conf(5)."""
    link = next(list_needs(cluster.state(*edits)))
    between = [item for item in link.connections if (item.sender, item.receiver) == ("n1", "n3")]
    assert [(item.port, item.source_port, item.size, item.group) for item in between] == expected
    assert len(link.connections) == 6 * len(expected)


@pytest.mark.parametrize(
    ("flow", "pairs", "protocol", "size"),
    [
        row("all nodes to one node", "tcp:10.0.20.13:80", "n1>n3 n2>n3", TCP, 0),
        row("one sender", "udp:10.0.20.13:80,from=n2,size=1400", "n2>n3", UDP, 1400),
        row(
            "two senders in a subnet",
            "tcp:10.0.20.0/24:80,from=n1,from=n2",
            "n1>n2 n1>n3 n2>n1 n2>n3",
            TCP,
            0,
        ),
    ],
)
def test_connections_of_a_named_flow(cluster, flow, pairs, protocol, size):
    *_, need = list_needs(cluster.state(flows=[parse_named_flow(flow)]))
    assert " ".join(f"{item.sender}>{item.receiver}" for item in need.connections) == pairs
    assert {(item.protocol, item.port, item.size) for item in need.connections} == {(protocol, 80, size)}


def test_virtual_address_needs_vrrp_only_between_hosts_with_power(cluster):
    state = cluster.state(keepalived())
    *_, both = list_needs(state)
    *_, alone = list_needs(replace(state, off=frozenset({"n2"})))
    assert [connection.protocol for connection in both.connections] == [VRRP, VRRP]
    assert (alone.connections, alone.faults) == ([], [])


@pytest.mark.parametrize(
    ("edits", "health"),
    [
        row("the default route identifies the management address", [], BROKEN),
        row("without one, any link will do", [sub(interfaces("n?"), " gateway.*\n", "")], HEALTHY),
        row(
            "/etc/hosts identifies it",
            [write("n1/etc/hosts", "10.0.20.11 n1\n10.0.20.12 n2\n10.0.20.13 n3\n")],
            HEALTHY,
        ),
    ],
)
def test_ssh_while_the_first_link_is_down(cluster, edits, health):
    assessment = Assessment(cluster.state(SECOND_LINK, add_to_port(13, "shutdown"), *edits))
    assert assessment.needs["ssh"].health is health


def test_ignored_need_is_not_evaluated(cluster):
    state = cluster.state(firewall("n3", input="tcp dport 22 drop"), ignored=["ssh"])
    assert faults(Assessment(state).needs) == {}
