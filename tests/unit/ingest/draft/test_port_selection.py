"""Selection of a node's switch port when several descriptions or neighbour entries name the node."""

import pytest

from _mcast.scenario.source import parse, to_data
from multicast_harness import diagnose_case

IN_VLAN = " switchport access vlan 44"
SHUT = f"{IN_VLAN}\n shutdown"
OTHER_VLAN = " switchport access vlan 70"
TRUNK = " switchport mode trunk"
LLDP = "sw1#show lldp neighbors\nPort       Neighbor Device ID    Neighbor Port ID    TTL\n"


def configuration(*ports, name="sw1", others=(("n2", IN_VLAN),)):
    """Return a switch whose ports, numbered from 1, are descriptions or (description, settings) pairs."""
    lines = [f"hostname {name}", "vlan 44", " name cluster", "vlan 70"]
    lines += ["interface Vlan44", " ip address 10.44.0.1 255.255.255.0"]
    for number, port in enumerate((*ports, *others), 1):
        description, settings = (port, IN_VLAN) if isinstance(port, str) else port
        lines += [f"interface GigabitEthernet1/0/{number}", f" description {description}", settings]
    return "\n".join((*lines, ""))


def port_of(network, node="n1"):
    """Return the number of a node's port, or None if the node has no port."""
    _, separator, number = network["nodes"][node]["on"].rpartition("/")
    return int(number) if separator else None


@pytest.fixture
def selected(drafted, tmp_path):
    """Import a switch. Return the port number of n1, and the reasons of the assumptions about ports."""

    def run(*ports, **texts):
        text, network = drafted(sw1__cfg=configuration(*ports), **texts)
        assumptions = to_data(parse(text, tmp_path)).get("assumptions", ())
        codes = {"link-ports", "switch-port", "node-placement"}
        return port_of(network), [entry["reason"] for entry in assumptions if entry["code"] in codes]

    return run


def disabled_ports(folder):
    causes = diagnose_case(folder, within_s=0).as_data()["causes"]
    return [site["port"] for cause in causes if cause["key"] == "port-disabled" for site in cause["sites"]]


@pytest.mark.parametrize(
    "other",
    [
        "n1 iDRAC",
        "iLO5 n1",
        "n1-ipmi",
        "N1_BMC",
        "n1 (CIMC)",
        "xcc-n1",
        "n1.ipmi.example.com",
        "n1 out-of-band",
        "n10",
        "n1-old",
        "spare (was n1)",
    ],
)
def test_shut_port_is_selected_instead_of_a_port_of_another_device(selected, tmp_path, other):
    assert selected(other, ("n1", SHUT)) == (2, [])
    assert disabled_ports(tmp_path) == ["GigabitEthernet1/0/2"]


@pytest.mark.parametrize("other", ["n1 mgmt", "n1 ceph", "dr-n1", "n1 iLO (shared)"])
def test_less_certain_port_in_the_same_vlan_is_an_assumption(selected, tmp_path, other):
    port, (reason,) = selected(other, ("n1", SHUT))
    assert port == 2
    assert reason.startswith("GigabitEthernet1/0/1 on sw1")
    assert disabled_ports(tmp_path) == ["GigabitEthernet1/0/2"]


@pytest.mark.parametrize("settings", [SHUT, " no switchport", OTHER_VLAN])
def test_faulty_controller_port_is_ignored(selected, tmp_path, settings):
    assert selected(("n1 iDRAC", settings), "n1") == (2, [])
    assert disabled_ports(tmp_path) == []


@pytest.mark.parametrize(
    "description",
    [
        "n1.example.com",
        "SERVER_n1_eno1",
        "to-n1",
        "n1-eth0",
        "N1:p1",
        "n1 mgmt",
        "n1 eno1 + iDRAC",
        "10.44.0.11",
    ],
)
def test_ordinary_description_needs_no_assumption(selected, description):
    assert selected(("n1 ceph", OTHER_VLAN), description) == (2, [])


def test_second_card_in_another_vlan_needs_no_assumption_if_the_nodes_are_cabled_alike(drafted):
    ports = ("n1 eno1", ("n1 eno2", OTHER_VLAN), "n2 eno1", ("n2 eno2", OTHER_VLAN))
    text, network = drafted(sw1__cfg=configuration(*ports, others=()))
    assert (port_of(network, "n1"), port_of(network, "n2")) == (1, 3)
    assert "link-ports" not in text


@pytest.mark.parametrize("other", ["n1 storage", "N1_VMs", "n1 eno2 iscsi"])
def test_port_for_other_traffic_in_another_vlan_needs_no_assumption(selected, other):
    assert selected((other, OTHER_VLAN), "n1") == (2, [])


@pytest.mark.parametrize("label", ["", " mgmt"])
def test_ports_in_another_vlan_need_no_assumption_if_every_node_has_one(drafted, label):
    text, _ = drafted(sw1__cfg=configuration("n1", (f"n1{label}", OTHER_VLAN), (f"n2{label}", OTHER_VLAN)))
    assert "link-ports" not in text


def test_port_labelled_for_corosync_is_preferred_without_an_assumption(selected):
    assert selected(("n1", TRUNK), "n1 corosync") == (2, [])


@pytest.mark.parametrize("other", ["n1 iDRAC", "n1-old"])
def test_port_in_the_wrong_vlan_is_selected_instead_of_a_port_of_another_device(selected, other):
    assert selected(other, ("n1", OTHER_VLAN)) == (2, [])


@pytest.mark.parametrize(
    ("ports", "port"),
    [
        ((("n1", SHUT), "n1"), 2),
        ((("n1", " no switchport"), "n1"), 2),
        ((("n1", OTHER_VLAN), "n1 mgmt"), 2),
        ((("n1 eno1", OTHER_VLAN), "n1 eno2"), 2),
        ((("n1", OTHER_VLAN), "n1 eno2"), 2),
        ((("n1 eno1", OTHER_VLAN), "n1"), 2),
        ((("n1", OTHER_VLAN), "n1"), 2),
        ((("n1 mgmt", OTHER_VLAN), "n1"), 2),
        ((("n1 mgmt", OTHER_VLAN), "n1 ceph"), 2),
        (("n1", "n1"), 1),
        (("rack4-n1",), 1),
        ((("n1 iDRAC", TRUNK),), 1),
        (("n1 iDRAC",), None),
    ],
)
def test_ambiguous_choice_is_an_assumption(selected, ports, port):
    number, reasons = selected(*ports)
    assert (number, len(reasons)) == (port, 1)


@pytest.mark.parametrize(
    ("neighbour", "description"),
    [
        ("idrac-7XK2M13    iDRAC.Embedded.1", "rack 4"),
        ("n1.ipmi.example.com    1", "rack 4"),
        ("n1    iLO", "rack 4"),
        ("n1    0200.0000.0001", "n1 iDRAC"),
        ("ILOCZ21340ABC    1", "n1"),
    ],
)
def test_lldp_from_a_controller_does_not_hide_a_shut_port(selected, tmp_path, neighbour, description):
    port, _ = selected(description, ("n1", SHUT), lldp__txt=f"{LLDP}Gi1/0/1    {neighbour}    120\n")
    assert port == 2
    assert disabled_ports(tmp_path) == ["GigabitEthernet1/0/2"]


@pytest.mark.parametrize(
    ("description", "neighbours"),
    [("n1", ["n1-idrac    1"]), ("n1 iDRAC", ["n1    eno1"]), ("rack 4", ["n1-idrac    1", "n1    eno1"])],
)
def test_port_shared_with_a_controller_leads_to_the_node(selected, description, neighbours):
    table = LLDP + "".join(f"Gi1/0/1    {neighbour}    120\n" for neighbour in neighbours)
    assert selected(description, lldp__txt=table) == (1, [])


def test_routed_port_in_a_neighbour_table_is_selected(selected):
    table = f"{LLDP}Gi1/0/1    n1    eno1    120\n"
    assert selected(("rack 4", " no switchport"), lldp__txt=table) == (1, [])


def test_interface_of_the_host_configuration_selects_the_port(selected):
    interfaces = "auto eno1\niface eno1 inet static\n  address 10.44.0.11/24\niface eno2 inet manual\n"
    assert selected("n1 eno2", ("n1 eno1", SHUT), n1__interfaces=interfaces) == (2, [])


def test_nodes_that_share_a_description_get_different_ports(drafted):
    _, network = drafted(sw1__cfg=configuration("n1, n2", ("n1, n2", SHUT), others=()))
    assert (port_of(network, "n1"), port_of(network, "n2")) == (1, 2)


@pytest.mark.parametrize(
    ("descriptions", "nodes"),
    [
        (["servers"] * 4, ["n1", "n2", "n3"]),
        (["password hunter2"] * 3, ["n1", "n2", "n3"]),
        (["Server pve1", "Server pve2"], ["pve1", "pve2"]),
        (["pve1 eno1", "pve1 eno2", "pve1-ipmi", "pve2"], ["pve1", "pve2"]),
    ],
)
def test_nodes_are_inferred_from_descriptions_without_a_cluster(drafted_alone, descriptions, nodes):
    assert list(drafted_alone(sw1__cfg=configuration(*descriptions, others=()))["nodes"]) == nodes


def test_descriptions_with_underscores_identify_the_link_between_switches(drafted):
    _, network = drafted(
        east__cfg=configuration("SERVER_n1_eno1", ("L2_west_Ethernet2", TRUNK), name="east", others=()),
        west__cfg=configuration("SERVER_n2_eno1", ("L2_east_Ethernet2", TRUNK), name="west", others=()),
    )
    assert network["links"] == [["east:GigabitEthernet1/0/2", "west:GigabitEthernet1/0/2"]]
    assert network["nodes"]["n2"]["on"] == "west:GigabitEthernet1/0/1"


def test_doubtful_port_does_not_add_a_redundant_link(drafted):
    _, network = drafted(
        east__cfg=configuration("n1", ("west-old", TRUNK), ("west", TRUNK), name="east", others=()),
        west__cfg=configuration("n2", ("printer", TRUNK), ("east", TRUNK), name="west", others=()),
    )
    assert network["links"] == [["east:GigabitEthernet1/0/3", "west:GigabitEthernet1/0/3"]]


def test_spare_link_that_both_switches_describe_is_kept_as_an_assumption(drafted, tmp_path):
    text, network = drafted(
        east__cfg=configuration(
            "n1", ("west", f"{TRUNK}\n shutdown"), ("spare link to west", TRUNK), name="east", others=()
        ),
        west__cfg=configuration("n2", ("east", TRUNK), ("spare link to east", TRUNK), name="west", others=()),
    )
    assert ["east:GigabitEthernet1/0/3", "west:GigabitEthernet1/0/3"] in network["links"]
    assert "GigabitEthernet1/0/3 on east is assumed to lead to west" in text
    assert disabled_ports(tmp_path) == []


def test_ipv6_cluster_uses_the_port_of_the_interface_with_the_ring_address(drafted):
    hosts, ports, nodes = {}, [], ""
    for number in (1, 2):
        hosts[f"n{number}__interfaces"] = (
            f"auto eno1\niface eno1 inet static\n address 10.44.0.1{number}/24\n"
            f"auto eno2\niface eno2 inet6 static\n address fd00:44::{number}/64\n"
        )
        ports += [(f"n{number} eno1", OTHER_VLAN), f"n{number} eno2"]
        nodes += f"node {{\nname: n{number}\nnodeid: {number}\nring0_addr: fd00:44::{number}\n}}\n"
    cluster = f"totem {{\nversion: 2\ncluster_name: c\nip_version: ipv6\n}}\nnodelist {{\n{nodes}}}\n"
    switch = configuration(*ports, others=()).replace("interface Vlan44", "interface Vlan70")
    text, network = drafted(cluster, sw1__cfg=switch, **hosts)
    assert (port_of(network, "n1"), port_of(network, "n2")) == (2, 4)
    assert "    version: 4 " in text  # The draft has no IPv6 filters, so an assumption must remain.
