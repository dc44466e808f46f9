"""The links whose switch ports are unknown, and the ports that suit them (docs/reference/input.md)."""

from ipaddress import ip_network

import pytest

from _mcast_site.changes.needs.cablings.open_links import OpenLinks
from _mcast_site.ingest.site_network.wiring import Card
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.cablings.partial_cabling import (
    EMPTY_SECOND_SWITCH,
    MESH,
    NATIVE_TRUNK,
    NO_SWITCH,
    ONE_CARD,
    UNKNOWN_N3,
    UNKNOWN_NODES,
    add_interface,
    cabling_file,
    describe,
    format_end,
    format_ports,
    spare,
    spare_lag,
    without_port,
)
from tests.unit.changes.needs.three_nodes import (
    NO_GATEWAY_INTERFACE,
    QUORUM_DEVICE,
    access,
    add_to_card,
    bond,
    combined,
    interfaces,
    lag,
    remove,
    set_port,
    tagged,
    trunk,
)

FIRST, SECOND = ip_network("10.0.10.0/24"), ip_network("10.0.20.0/24")
ACTIVE_BACKUP = bond("active-backup")
LACP = combined(bond("802.3ad"), lag("active"))
NO_QNETD_PORT = describe("qnetd eno1")


def open_links(cluster, old, new=()) -> OpenLinks:
    return OpenLinks(cluster.versions(old, new), settled=())


def server(name: str, address: str):
    return write(interfaces(name), f"auto eno1\niface eno1 inet static\n address {address}/24\n")


def bond_on_n2(files) -> None:
    files.write(interfaces("n2"), files.read(interfaces("n3")).replace("10.0.10.13", "10.0.10.12"))


TWO_BONDS = combined(ACTIVE_BACKUP, bond_on_n2, describe(r"n[23] eno\d"))


@pytest.mark.parametrize(
    ("edits", "titles"),
    [
        row("no port names the node", [UNKNOWN_N3], ["eno1 of n3", "eno2 of n3"]),
        row("the input has no ports to choose from", [NO_SWITCH], []),
        row("an LACP bond is one link", [LACP, UNKNOWN_N3], ["bond0 of n3"]),
        row(
            "the active cards precede the backup cards",
            [TWO_BONDS],
            ["eno1 of n2", "eno1 of n3", "eno2 of n2", "eno2 of n3"],
        ),
        row("a direct cable needs no port", [MESH], []),
        row("no need uses the server", [server("backup", "10.0.10.50")], []),
        row(
            "a need uses the server",
            [QUORUM_DEVICE, NO_QNETD_PORT, server("qnetd", "10.0.10.99")],
            ["eno1 of qnetd"],
        ),
        row("the members of an LACP bond are known", [LACP], []),
    ],
)
def test_link_is_open_if_a_need_uses_it_and_its_port_is_unknown(shared_cluster, edits, titles):
    assert [link.title for link in open_links(shared_cluster, edits).links] == titles


@pytest.mark.parametrize(
    ("edits", "hosts"),
    [
        row("no port names the node", [UNKNOWN_N3], ["n3"]),
        row("two ports name it", [describe(r"n3 eno\d", "n3"), set_port(23, *access(10))], []),
    ],
)
def test_node_without_files_is_open_only_if_no_port_names_it(shared_cluster, edits, hosts):
    assert [link.host for link in open_links(shared_cluster, [remove("n3"), *edits]).links] == hosts


def test_settled_card_is_not_open(shared_cluster):
    links = OpenLinks(shared_cluster.versions([UNKNOWN_N3]), settled=[Card("n3", "eno1")]).links
    assert [link.title for link in links] == ["eno2 of n3"]


VLAN_30 = add_interface("n3", "eno1.30", "10.0.30.13/24")


@pytest.mark.parametrize(
    ("edits", "subnet", "tags", "mtu"),
    [
        row("both kinds", [VLAN_30], FIRST, {30}, 1500),
        row("jumbo frames", [add_to_card("n3", "eno1", "mtu 9000")], FIRST, set(), 9000),
        row("jumbo frames on the other card", [add_to_card("n3", "eno2", "mtu 9000")], FIRST, set(), 1500),
        row(
            "the largest MTU of the card's interfaces counts",
            [
                add_to_card("n3", "eno1", "mtu 9000"),
                add_interface("n3", "eno1.30", "10.0.30.13/24", "mtu 1500"),
            ],
            FIRST,
            {30},
            9000,
        ),
        row(
            "the tagged address precedes the untagged one",
            [
                sub(
                    interfaces("n3"),
                    r"\A",
                    "auto eno1.30\niface eno1.30 inet static\n address 10.0.30.13/24\n",
                )
            ],
            FIRST,
            {30},
            1500,
        ),
    ],
)
def test_traffic_that_the_port_of_a_link_must_accept(shared_cluster, edits, subnet, tags, mtu):
    links = {link.title: link for link in open_links(shared_cluster, [UNKNOWN_N3, *edits]).links}
    link = links["eno1 of n3"]
    assert (link.subnet, link.tags, link.mtu) == (subnet, tags, mtu)


def test_second_card_of_a_node_has_its_own_mtu(shared_cluster):
    links = open_links(shared_cluster, [UNKNOWN_N3, add_to_card("n3", "eno2", "mtu 9000")]).links
    assert [link.mtu for link in links] == [1500, 9000]


@pytest.mark.parametrize(
    ("edits", "first", "second", "is_alike"),
    [
        row("a further tag", [UNKNOWN_NODES, VLAN_30], "eno1 of n2", "eno1 of n3", False),
        row("two backup cards", [TWO_BONDS], "eno2 of n2", "eno2 of n3", True),
        row("an active card and a backup card", [TWO_BONDS], "eno1 of n2", "eno2 of n3", False),
    ],
)
def test_links_are_alike_if_they_have_the_same_role(shared_cluster, edits, first, second, is_alike):
    links = {link.title: link for link in open_links(shared_cluster, edits).links}
    assert links[first].is_like(links[second]) is is_alike


def vpc_switch(name: str, *, domain: int = 1):
    """Add a Nexus with a vPC on its first port, and single ports with the numbers 2 and 3."""
    settings = "  switchport\n  switchport mode access\n  switchport access vlan 10\n"
    text = (
        f"!Command: show running-config\nversion 9.3(8)\nhostname {name}\nfeature lacp\nfeature vpc\n"
        f"vlan 10\nvpc domain {domain}\ninterface port-channel5\n{settings}  vpc 5\n"
        f"interface Ethernet1/1\n{settings}  channel-group 5 mode active\n  no shutdown\n"
        f"interface Ethernet1/2\n{settings}  no shutdown\n"
    )
    return write(f"{name}.cfg", text)


@pytest.mark.parametrize(
    ("old", "new", "ports"),
    [
        row("a port that is shut down", [spare(40, *access(10), "shutdown")], [], []),
        row("a routed port", [spare(40, "no switchport", "ip address 10.9.9.1 255.255.255.0")], [], []),
        row("a link between two switches", [EMPTY_SECOND_SWITCH], [], []),
        row("a port with factory settings appears only in NEW", [], [spare(40, "shutdown")], ["40"]),
        row(
            "NEW removes a switch", [EMPTY_SECOND_SWITCH, spare(40, *access(10))], [remove("sw2.cfg")], ["40"]
        ),
        row(
            "a vPC spans its two switches",
            [vpc_switch("nx1"), vpc_switch("nx2")],
            [],
            ["nx1:1+nx2:1", "nx1:2", "nx2:2"],
        ),
        row(
            "equal vPC numbers in different domains do not",
            [vpc_switch("nx1"), vpc_switch("nx2", domain=2)],
            [],
            ["nx1:1", "nx1:2", "nx2:1", "nx2:2"],
        ),
        row(
            "a guess does not take the port of a node without files",
            [remove("n3"), describe(r"n3 eno\d", "n3"), set_port(23, *access(10))],
            [],
            ["13", "23"],
        ),
        row(
            "two links between switches",
            [
                EMPTY_SECOND_SWITCH,
                spare(47, *trunk("10")),
                spare(47, *trunk("10"), file="sw2.cfg"),
                cabling_file("sw,Gi1/0/47,sw2,Gi1/0/47", "sw,Gi1/0/48,sw2,Gi1/0/48"),
            ],
            [],
            [],
        ),
    ],
)
def test_free_ports_are_enabled_and_lead_to_no_known_card(shared_cluster, old, new, ports):
    assert sorted(format_ports(open_links(shared_cluster, old, new).free_ports)) == ports


@pytest.mark.parametrize(
    ("description", "hosts"),
    [
        row("no host", "server", set()),
        row("its second address", "10.0.20.12", {"n2"}),
    ],
)
def test_free_port_lists_the_hosts_that_its_description_names(shared_cluster, description, hosts):
    (free,) = open_links(shared_cluster, [spare(40, *access(30), description=description)]).free_ports
    assert free.hosts == hosts


def test_free_port_lists_the_device_that_a_cabling_file_names(shared_cluster):
    edits = [spare(40, *access(30)), cabling_file("sw,GigabitEthernet1/0/40,printer,eth0")]
    (free,) = open_links(shared_cluster, edits).free_ports
    assert free.hosts == {"printer"}


@pytest.mark.parametrize(
    ("members", "cables"),
    [row("each card has a member", [41, 42], ["41", "42"]), row("one member is missing", [41], ["41", None])],
)
def test_cards_of_a_bond_get_the_members_of_a_lag(shared_cluster, members, cables):
    links = open_links(shared_cluster, [bond("802.3ad"), without_port("[12]3"), spare_lag(2, members)])
    found = links.free_ports[0].cables(links.links[0]).values()
    assert [cable and format_end((cable.switch, cable.port)) for cable in found] == cables
    assert all(cable.is_guess for cable in found if cable)


def test_similarity_ranks_link_aggregation_before_switch_and_mode(shared_cluster):
    edits = [
        EMPTY_SECOND_SWITCH,
        spare_lag(2, [41, 42]),
        spare(1, *access(30), file="sw2.cfg"),
        spare(43, *trunk("30")),
        spare(44, *access(30)),
    ]
    ports = open_links(shared_cluster, edits).free_ports
    reference = dict(zip(format_ports(ports), ports, strict=True))["44"]
    ranks = dict(zip(format_ports(ports), map(reference.similarity, ports), strict=True))
    assert ranks["44"] > ranks["43"] > ranks["sw2:1"] > ranks["41+42"]


@pytest.mark.parametrize(
    ("edits", "subnet", "vlan"),
    [
        row("only the last node has known ports", [describe(r"n[12] eno\d")], SECOND, 20),
        row("the address of the switch shows it", [UNKNOWN_NODES], FIRST, 10),
        row(
            "the switch has an address only in the second subnet",
            [UNKNOWN_NODES, sub("sw.cfg", r"Vlan10\n ip address 10.0.10", "Vlan20\n ip address 10.0.20")],
            SECOND,
            20,
        ),
        row("a tag shows it", [UNKNOWN_NODES, VLAN_30], ip_network("10.0.30.0/24"), 30),
        row(
            "the backup card of a bond shows it",
            [ACTIVE_BACKUP, NO_GATEWAY_INTERFACE, describe(r"n\d eno1")],
            FIRST,
            10,
        ),
        row(
            "a guessed port shows nothing",
            [ONE_CARD, NO_GATEWAY_INTERFACE, describe(r"n3 eno\d", "n3"), describe(r"n[12] eno\d")],
            FIRST,
            None,
        ),
    ],
)
def test_vlan_of_a_subnet_is_known_only_from_evidence(shared_cluster, edits, subnet, vlan):
    assert open_links(shared_cluster, edits).known_vlan(subnet) == vlan


def ports_in(vlan: int, count: int):
    return combined(*(spare(30 + index, *access(vlan)) for index in range(count)))


@pytest.mark.parametrize(
    ("edits", "subnet", "vlans"),
    [
        row("the VLAN of another subnet is excluded", [], SECOND, [20]),
        row("the default VLAN is the last", [ports_in(1, 4)], SECOND, [20, 1]),
    ],
)
def test_possible_vlans_begin_with_the_most_likely(shared_cluster, edits, subnet, vlans):
    assert open_links(shared_cluster, [UNKNOWN_NODES, *edits]).possible_vlans(subnet) == vlans


def named(number: int, description: str):
    return spare(number, *access(10), description=description)


@pytest.mark.parametrize(
    ("edits", "ports"),
    [
        row("a trunk that tags the untagged VLAN", [spare(40, *trunk("10"))], ["13"]),
        row(
            "so does a known second member",
            [LACP, without_port(23), spare_lag(2, [41, 42]), cabling_file("n3,eno2,sw,Gi1/0/13")],
            ["13"],
        ),
        row(
            "a tagged VLAN must not be native",
            [tagged(10), spare(40, *NATIVE_TRUNK), spare(41, *trunk("10"))],
            ["41"],
        ),
        row(
            "a port for other traffic is omitted",
            [named(40, "n3"), named(41, "n3"), named(42, "n3 mgmt")],
            ["40", "41"],
        ),
        row(
            "it remains if the node has too few other ports",
            [ACTIVE_BACKUP, named(40, "n3"), named(41, "n3 mgmt"), named(42, "n3 mgmt")],
            ["40", "41", "42"],
        ),
        row(
            "the links of other nodes need none of these ports",
            [describe(r"n2 eno\d"), named(40, "n3"), named(41, "n3"), named(42, "n3 mgmt")],
            ["40", "41"],
        ),
        row(
            "a bond with a known member cannot use another LAG",
            [
                LACP,
                without_port(23),
                sub("sw.cfg", r"(channel1\n.*\n.*vlan) 10", r"\1 30"),
                spare_lag(2, [41, 42]),
                cabling_file("n3,eno2,sw,Gi1/0/13"),
            ],
            [],
        ),
    ],
)
def test_fitting_ports_accept_the_traffic_of_a_link(shared_cluster, edits, ports):
    links = open_links(shared_cluster, [UNKNOWN_N3, *edits])
    link = [link for link in links.links if link.host == "n3" and link.subnet != SECOND][-1]
    (vlan,) = links.possible_vlans(link.subnet)
    assert format_ports(links.fitting_ports(link, vlan)) == ports
