"""Drafts of incomplete input: the guessed VLAN, the subnet, the nodes and the links."""

import pytest

from _mcast.assumptions import AssumptionCode, summarize
from _mcast.scenario.source import parse, to_data

IN_VLAN = "switchport access vlan 44"


def switch(*ports, name="sw1", header="vlan 44", address=""):
    """Return a switch whose ports, numbered from 1, have the given settings, separated by semicolons."""
    lines = ["version 15.2", f"hostname {name}", header]
    for number, settings in enumerate(ports, 1):
        lines.append(f"interface GigabitEthernet1/0/{number}")
        lines += [f" {setting}" for setting in settings.split("; ") if setting]
    lines += ["interface Vlan44", f" ip address {address}"] if address else []
    return "\n".join((*lines, "end", ""))


def codes(text):
    return {entry["code"] for entry in to_data(parse(text, "draft")).get("assumptions", ())}


@pytest.mark.parametrize("address", ["198.51.100.2 255.255.255.0", "10.44.0.1 255.255.255.252"])
@pytest.mark.parametrize("querier", ["", "\nip igmp snooping querier"])
@pytest.mark.parametrize("names", [("n1", "n2"), ("rack", "rack")])
def test_nodes_keep_their_addresses_if_the_vlan_interface_is_in_another_subnet(
    drafted, address, querier, names
):
    ports = (f"description {name}; {IN_VLAN}" for name in names)
    text, network = drafted(sw1__cfg=switch(*ports, header=f"vlan 44{querier}", address=address))
    assert network["subnet"] == "10.44.0.0/24"
    assert [node["address"] for node in network["nodes"].values()] == ["10.44.0.11", "10.44.0.12"]
    assert codes(text).isdisjoint({"setting-dropped", "subnet"})


@pytest.mark.parametrize("mask", ["255.255.255.252", "255.255.255.254", "255.255.255.255"])
def test_transfer_network_is_widened_for_nodes_without_addresses(drafted, mask):
    text, network = drafted(cluster="", sw1__cfg=switch(IN_VLAN, IN_VLAN, address=f"192.0.2.1 {mask}"))
    assert len({node["address"] for node in network["nodes"].values()}) == 3
    assert "setting-dropped" not in codes(text)


@pytest.mark.parametrize(
    ("header", "ports", "vlan"),
    [
        ("vlan 70\n name printers", ("", "", ""), 1),
        ("vlan 70\n name cluster", ("", "", ""), 1),
        ("vlan 70", ("", "", "switchport mode trunk"), 1),
        (
            "vlan 70\nvlan 80",
            ("", "", "", *["switchport mode trunk; switchport trunk allowed vlan 80"] * 2),
            80,
        ),
        ("vlan 70\n name cluster\nvlan 44", (IN_VLAN, IN_VLAN), 44),
    ],
)
def test_vlan_without_ports_is_not_guessed(drafted, header, ports, vlan):
    text, _ = drafted(sw1__cfg=switch(*ports, header=header))
    assert f"The cluster VLAN is {vlan} (a guess" in text


def routed(address):
    return f"no switchport; ip address {address} 255.255.255.252"


def test_routed_ports_in_the_same_transfer_network_are_linked(drafted):
    first = switch(routed("192.0.2.1"), routed("192.0.2.5"), routed("192.0.2.9"))
    second = switch(routed("192.0.2.6"), routed("192.0.2.2"), name="sw2")
    text, network = drafted(sw1__cfg=first, sw2__cfg=second)
    numbers = [[end[-1] for end in link] for link in network["links"]]
    assert numbers == [["1", "2"], ["2", "1"]]
    assert "switch-link" not in codes(text)


def test_routed_link_does_not_rule_out_a_link_between_unidentified_trunks(drafted):
    first = switch(routed("192.0.2.1"), "switchport mode trunk")
    second = switch(routed("192.0.2.2"), "switchport mode trunk", name="sw2")
    text, network = drafted(sw1__cfg=first, sw2__cfg=second)
    assert len(network["links"]) == 2
    assert "switch-link" in codes(text)


def test_single_named_host_is_joined_by_generic_nodes(drafted_alone):
    network = drafted_alone(sw1__cfg=switch(f"description N1; {IN_VLAN}"))
    assert list(network["nodes"]) == ["N1", "n2", "n3"]


def test_generic_nodes_are_placed_on_switches_that_have_the_vlan(drafted_alone):
    network = drafted_alone(
        a__cfg=switch(routed("192.0.2.1"), name="spine", header=""), b__cfg=switch(IN_VLAN)
    )
    assert {node["on"] for node in network["nodes"].values()} == {"sw1"}


def ifcfg(name, settings):
    return f"DEVICE={name}\nONBOOT=yes\nBOOTPROTO=none\n{settings}\n"


HOST_FILES = {
    "no name": {"interfaces": "auto eno1\niface eno1 inet static\n  address 10.1.0.5/24\n  mtu 9000\n"},
    "host route": {"interfaces": "auto eno1\niface eno1 inet static\n  address 10.1.0.5/32\n  mtu 9000\n"},
    "dhcp": {"50-init__yaml": "network:\n  ethernets:\n    eno1:\n      dhcp4: true\n      mtu: 9000\n"},
    "one file per interface": {
        "ifcfg-bond0": ifcfg("bond0", 'BONDING_OPTS="mode=1"\nIPADDR=10.1.0.5\nPREFIX=24\nMTU=9000'),
        "ifcfg-eth0": ifcfg("eth0", "MASTER=bond0\nSLAVE=yes"),
        "ifcfg-eth1": ifcfg("eth1", "MASTER=bond0\nSLAVE=yes"),
    },
}


@pytest.mark.parametrize("files", HOST_FILES.values(), ids=HOST_FILES)
def test_files_of_one_host_become_one_node(drafted, files):
    text, network = drafted(cluster="", **files)
    assert [node.get("mtu") for node in network["nodes"].values()] == [9000, None, None]
    assert "host-unmatched" not in codes(text)


def test_interface_files_in_the_same_subnet_stay_separate_hosts(drafted_alone):
    texts = {f"web{n}__network": f"[Match]\nName=eno{n}\n[Network]\nAddress=10.1.0.{n}/24\n" for n in (1, 2)}
    nodes = drafted_alone(**texts)["nodes"]
    assert {name: node["address"] for name, node in nodes.items()} == {"web1": "10.1.0.1", "web2": "10.1.0.2"}


def test_long_summary_merges_devices_and_starts_with_the_decisive_assumptions():
    code = AssumptionCode
    found = [code.SWITCH_SETTING.assumption(file="a", reason=f"feature {n}") for n in range(8)]
    found += [code.NODE_PLACEMENT.assumption(file="a", reason=f"n{n} is placed") for n in range(3)]
    found += [code.MULTICAST_LINE_NOT_PARSED.assumption(file="a", reason="igmp")]
    lines = list(summarize(found))
    assert lines[:3] == ["a: n0 is placed (and 2 similar)", "a: igmp", "a: feature 0"]
    assert lines[-1] == "and 4 more"
    assert len(list(summarize(found, limit=None))) == len(found)
