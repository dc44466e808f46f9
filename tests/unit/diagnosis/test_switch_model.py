"""The diagnosis reads the ports of a switch from its device model."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts.cluster import ClusterSeen
from _mcast_site.facts.observation import Place
from _mcast_site.facts.port_settings import DescribedPort, DescribedPorts
from _mcast_site.ingest.outputs.read import read

NODES = ("n1", "n2", "n3")
N2 = "interface Gi1/0/2\n "
FLAGS = "<BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc noqueue"
PLAIN = f"2: eth0: {FLAGS} state UP\n    inet 10.0.0.{{}}/24 scope global eth0\n"
VLAN_INTERFACE = (
    f"4: {{0}}.30@{{0}}: {FLAGS} state UP\n    vlan protocol 802.1Q id 30 <REORDER_HDR>\n"
    "    inet 10.0.0.{{}}/24 scope global {0}.30\n"
)
TAGGED = f"2: eth0: {FLAGS} state UP\n" + VLAN_INTERFACE.format("eth0")
BRIDGED = (
    f"2: eth0: {FLAGS} master br0 state UP\n3: br0: {FLAGS} state UP\n    bridge vlan_filtering 1\n"
    + VLAN_INTERFACE.format("br0")
)


def cluster(interfaces=PLAIN, transport="knet"):
    text = f"totem {{\n version: 2\n cluster_name: c\n transport: {transport}\n}}\nnodelist {{\n"
    facts = []
    for number, name in enumerate(NODES, 1):
        text += f" node {{\n name: {name}\n nodeid: {number}\n ring0_addr: 10.0.0.{number}\n }}\n"
        facts += read(interfaces.format(number), f"{name}-ip", host=name, command="ip -d address").facts
    return [*facts, *read(text + "}\n", "corosync.conf").facts]


def switch(change, mode="switchport access vlan 30"):
    text = "version 15.2\nhostname sw1\nip igmp snooping querier\nvlan 30\nvlan 99\n"
    for number, name in enumerate(NODES, 1):
        text += f"interface Gi1/0/{number}\n description {name} eth0\n {mode}\n"
    return f"{text}{change}\n"


def acl(entry, name="GUARD"):
    return f"{N2}ip access-group {name} in\nip access-list extended {name}\n {entry}\n permit ip any any"


def probable(facts):
    return [cause for cause in diagnose(facts) if cause.certainty == "probable"]


@pytest.mark.parametrize(
    ("change", "cause", "line"),
    [
        (f"{N2}switchport access vlan 99", "vlan-mismatch", " switchport access vlan 99"),
        (acl("deny udp any any eq 5405"), "port-filters-cluster", " deny udp any any eq 5405"),
        (f"{N2}shutdown", "port-disabled", " shutdown"),
    ],
)
def test_evidence_cites_the_input_line_when_other_output_precedes_the_configuration(change, cause, line):
    output = "sw1#show ip igmp snooping mrouter\nVlan    ports\n----    -----\n  30    Gi1/0/24(dynamic)\n"
    text = f"{output}sw1#show running-config\n{switch(change)}"
    (found,) = probable([*cluster(), *read(text, "session").facts])
    cited = [text.splitlines()[fact.at.line - 1] for fact in found.supports[0].facts]
    assert (found.key, cited) == (cause, [line])


@pytest.mark.parametrize(
    ("interfaces", "native", "expected"),
    [(TAGGED, 99, []), (TAGGED, 30, ["vlan-mismatch"]), (BRIDGED, 30, [])],
    ids=["tagged at both ends", "tagged only by the node", "the bridge may remove the tag"],
)
def test_native_vlan_of_a_trunk_does_not_reach_a_vlan_interface(interfaces, native, expected):
    text = switch(f"{N2}switchport trunk native vlan {native}", "switchport mode trunk")
    assert [cause.key for cause in probable([*cluster(interfaces), *read(text, "sw1").facts])] == expected


@pytest.mark.parametrize(("ports", "expected"), [("gt 1023", ["port-filters-multicast"]), ("gt 30000", [])])
def test_access_list_that_denies_all_user_ports_drops_multicast(ports, expected):
    text = switch(acl(f"deny udp any 224.0.0.0 15.255.255.255 {ports}"))
    facts = [*cluster(transport="udp"), *read(text, "sw1").facts]
    assert [cause.key for cause in probable(facts)] == expected


@pytest.mark.parametrize("name", ["GUARD", "VLAN30-IN"])
def test_harmless_access_list_is_not_unexplained_whatever_its_name(name):
    facts = [*cluster(), *read(switch(acl("deny udp any any eq 3702", name)), "sw1").facts]
    assert review(facts, diagnose(facts)).unexplained == ()


def test_described_ports_are_diagnosed_without_a_configuration():
    def described(name, other, node, lacp):
        uplink = DescribedPort(port="Po1", to=other, vlans="all", untagged="1", lacp=lacp, lacp_line=7)
        access = DescribedPort(port="p1", to=node, vlans="30", untagged="30")
        return DescribedPorts(where=name, at=Place(source=name, line=1), ports=(uplink, access))

    status = ClusterSeen(where="n1", members=("n1",), missing=("n2",), count=1, expected=2)
    (found,) = probable(
        [status, described("east", "west", "n1", "off"), described("west", "east", "n2", "active")]
    )
    assert found.key == "lag-mode-mismatch"
    assert {str(fact.at) for evidence in found.supports for fact in evidence.facts} >= {"east:7", "west:7"}
