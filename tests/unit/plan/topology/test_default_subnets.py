"""In a lab with programs, each network has its own default subnet."""

from _mcast.plan.build import build
from multicast_harness import scenario_from_data

PROGRAMS = {"app": {"run": ["cat"]}}
SWITCHES = {"sw": {"count": 2, "profile": "unmanaged"}}
TWO_NETWORKS = {"n": {"count": 2, "nics": {"eth0": {"on": "sw1"}, "eth1": {"on": "sw2"}}}}


def addresses(nodes=TWO_NETWORKS, *, sections=None, **network):
    data = {"network": {"switches": SWITCHES, "nodes": nodes, **network}, "programs": PROGRAMS}
    plan = build(scenario_from_data(data | (sections or {})))
    hosts = {host.name: str(plan.address_of(host)) for host in plan.hosts}
    return hosts | {switch.name: str(switch.address) for switch in plan.switches if not switch.is_bond}


def test_second_network_and_its_switch_move_to_the_next_subnet():
    assert addresses() == {
        "n1": "10.77.0.1/16",
        "n2": "10.77.0.2/16",
        "sw1": "10.77.254.1",
        "n1.eth1": "10.78.0.3/16",
        "n2.eth1": "10.78.0.4/16",
        "sw2": "10.78.254.2",
    }


def test_scenario_without_programs_keeps_the_common_subnet():
    assert addresses(sections={"programs": {}})["n1.eth1"] == "10.77.0.3/16"


def test_connected_switches_are_one_network():
    assert addresses(links="chain")["n1.eth1"] == "10.77.0.3/16"


def test_subnets_have_the_size_of_the_specified_subnet():
    assert addresses(subnet="192.168.1.0/24")["n1.eth1"] == "192.168.2.3/24"


def test_default_addresses_join_the_specified_subnet_of_their_network():
    found = addresses(routers={"r1": {"on": "sw2", "address": "10.2.0.1/24"}})
    assert [found[name] for name in ("n1", "n1.eth1", "n2.eth1")] == [
        "10.77.0.1/16",
        "10.2.0.2/24",
        "10.2.0.3/24",
    ]


def test_network_with_a_specified_address_keeps_the_common_subnet():
    found = addresses(routers={"r1": {"on": "sw2", "address": "10.77.0.200"}})
    assert [found[name] for name in ("n1", "n1.eth1", "r1")] == [
        "10.78.0.1/16",
        "10.77.0.3/16",
        "10.77.0.200/16",
    ]


def test_bond_belongs_to_the_network_of_its_switches():
    bonded = {"b": {"bond": {"mode": "active-backup", "on": ["sw2", "sw2"]}}}
    assert addresses(TWO_NETWORKS | bonded)["b"] == "10.78.0.3/16"


def test_configure_step_that_moves_a_port_changes_no_address():
    ports = {f"p{number}": {"vlan": vlan} for number, vlan in enumerate((10, 20, 10, 20), start=1)}
    nodes = {
        "a": {"nics": {"eth0": {"on": "sw1:p1"}, "eth1": {"on": "sw1:p2"}}},
        "b": {"nics": {"eth0": {"on": "sw1:p3"}, "eth1": {"on": "sw1:p4"}}},
    }
    switches = {"sw1": {"profile": "class-c", "vlans": [10, 20], "ports": ports}}
    step = {"at": "5s", "configure": {"switches": {"sw1": {"ports": {"p1": {"vlan": 20}}}}}}
    assert addresses(nodes, switches=switches, sections={"timeline": [step]}) == addresses(
        nodes, switches=switches
    )
