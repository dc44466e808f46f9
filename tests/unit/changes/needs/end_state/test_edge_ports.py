"""Which switch ports may lead to a device that is not in the input."""

import pytest

from _mcast_site.changes.needs.end_state.edge_ports import EdgePorts
from support.sites.editing import append, write
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import SERVER, device
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    access,
    combined,
    port,
    set_port,
    switch,
    trunk,
)

ALL_VLANS = "switchport mode trunk"


def lag(group: int, descriptions: dict[int, str]) -> str:
    """Return a LAG that carries all VLANs. A member may have an empty description."""
    text = f"interface Port-channel{group}\n {ALL_VLANS}\n"
    for number, description in descriptions.items():
        text += port(number, description, ALL_VLANS, f"channel-group {group} mode active")
    return text.replace(" description \n", "")


PORTS = (
    port(1, "printer", *access(20)),
    port(2, "router", *access(20)),
    port(3, "dist switch", *trunk("20")),
    port(4, "lab switch", *access(20)),
    port(5, "nas", *access(20)),
    port(6, "uplink", ALL_VLANS),
    port(7, "hypervisor", ALL_VLANS),
    port(8, "core nas", ALL_VLANS),
    f"interface GigabitEthernet1/0/9\n {ALL_VLANS}\n",
    port(10, "uplink", *trunk("20")),
    port(31, "spare", *access(20)),
    port(32, "n1 ipmi", *access(20)),
    port(33, "camera", *access(20), "shutdown"),
    port(34, "phone", *access(10)),
    lag(2, {35: "", 36: "hypervisor"}),
    lag(3, {37: "spare", 38: "second link", 39: "nas behind the core switch"}),
    port(47, "sw3 Gi1/0/47", *trunk("20")),
)
PRINTER = device(1, "printer", 20)
THIRD_SWITCH = write("sw3.cfg", switch("sw3", port(47, "sw Gi1/0/47", *trunk("20"))))
SITE = combined(N3_ON_SECOND_SWITCH, SERVER, append("sw.cfg", "".join(PORTS)), THIRD_SWITCH)


def edges_of_vlan_20(state, node: str = "n3", **options):
    """Return the evaluator, and the ports that the second card of a node reaches."""
    edges = EdgePorts(state, **options)
    ((_, uplink),) = state.switching.carriers(node, state.hosts[node].uplinks["eno2"])
    return edges, edges.reached_from([uplink.segment(None)])


def numbers(edges) -> list[int]:
    """Return the number of each port, or that of the last member of a LAG."""
    return sorted(int(edge.port.members[-1][1].rpartition("/")[2]) for edge in edges)


@pytest.fixture(scope="module")
def state(shared_cluster):
    return shared_cluster.state(SITE)


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        row("descriptions exclude spare ports and those of nodes", {}, [*range(1, 11), 36, 39]),
        row(
            "any description may be outdated", {"trusts_descriptions": False}, [*range(1, 11), 31, 32, 36, 39]
        ),
    ],
)
def test_edge_ports_are_the_enabled_ports_of_the_vlan_with_unknown_far_ends(state, options, expected):
    _, reached = edges_of_vlan_20(state, **options)
    assert numbers(reached) == expected


def test_only_trunks_have_a_tag(state):
    _, reached = edges_of_vlan_20(state)
    assert numbers(edge for edge in reached if edge.tag is None) == [1, 2, 4, 5]


def test_description_of_any_member_shows_the_role_of_a_port(state):
    edges, reached = edges_of_vlan_20(state)
    assert numbers(edges.upstream(reached)) == [2, 6, 8, 10, 39]
    assert numbers(edges.to_storage(reached)) == [5, 8, 39]


def test_only_a_trunk_to_a_switch_may_be_an_uplink(state):
    edges, reached = edges_of_vlan_20(state)
    assert numbers(filter(edges.may_be_uplink, reached)) == [3, 39]


def test_spare_port_or_general_trunk_does_not_indicate_a_device(state):
    edges, reached = edges_of_vlan_20(state, trusts_descriptions=False)
    assert numbers(edge for edge in reached if not edges.indicates_device(edge)) == [6, 9, 31]


def test_native_vlan_of_a_general_uplink_indicates_a_device(shared_cluster):
    uplink = append("sw.cfg", port(6, "uplink", ALL_VLANS, "switchport trunk native vlan 20"))
    edges, (edge,) = edges_of_vlan_20(shared_cluster.state(uplink))
    assert edges.indicates_device(edge)


def test_ports_of_the_second_switch_are_edge_ports_too(shared_cluster):
    state = shared_cluster.state(N3_ON_SECOND_SWITCH, append("sw2.cfg", port(1, "printer", *access(20))))
    _, reached = edges_of_vlan_20(state, trusts_descriptions=False)
    assert numbers(reached) == [1]


@pytest.mark.parametrize(("node", "near", "far"), [("n3", "sw2.cfg", "sw.cfg"), ("n1", "sw.cfg", "sw2.cfg")])
def test_link_to_a_routed_port_of_a_known_switch_is_an_edge_port(shared_cluster, node, near, far):
    routed = set_port(48, "no switchport", "ip address 10.0.20.1 255.255.255.0", file=far)
    state = shared_cluster.state(N3_ON_SECOND_SWITCH, routed, set_port(48, *access(20), file=near))
    _, reached = edges_of_vlan_20(state, node)
    assert numbers(reached) == [48]


@pytest.mark.parametrize(
    ("edit", "vlans"),
    [
        row("the access VLAN changes", set_port(1, *access(10)), [10]),
        row("the port drops untagged frames", set_port(1, *trunk("20")), []),
    ],
)
def test_device_keeps_its_link_and_its_tag_in_a_change(shared_cluster, edit, vlans):
    old, new = shared_cluster.versions([PRINTER], [edit]).states
    _, (edge,) = edges_of_vlan_20(old)
    assert [segment.vlan for segment in edge.segments(new)] == vlans


def test_device_may_use_each_member_of_a_dissolved_lag(shared_cluster):
    bundled = append("sw.cfg", lag(2, {35: "nas", 36: "nas"}))
    old, new = shared_cluster.versions([bundled], [set_port("3[56]", *trunk("20"))]).states
    _, (edge,) = edges_of_vlan_20(old)
    assert [segment.vlan for segment in edge.segments(new)] == [20, 20]
