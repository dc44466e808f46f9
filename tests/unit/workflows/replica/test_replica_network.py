"""The paths and the cabling that a replica derives from recorded hosts."""

from ipaddress import ip_address, ip_interface

import pytest
from multicast_harness._internal.workflows.replica.application import COROSYNC_CONF, corosync_application
from multicast_harness._internal.workflows.replica.kernel_state.model import HostState, Interface
from multicast_harness._internal.workflows.replica.wiring import wire


def interface(name, *addresses, kind="", lower=()):
    return Interface(name=name, kind=kind, lower=lower, addresses=tuple(map(ip_interface, addresses)))


def corosync_conf(totem="", rings=("10.0.0.{}",)):
    nodes = "".join(
        f"node {{\nname: n{n}\nnodeid: {n}\n"
        + "".join(f"ring{link}_addr: {ring.format(n)}\n" for link, ring in enumerate(rings))
        + "}\n"
        for n in (1, 2, 3)
    )
    return f"totem {{\nversion: 2\ncluster_name: c\n{totem}\n}}\nnodelist {{\n{nodes}}}\n"


def host(number, *interfaces, conf=None, hosts="", gateways=()):
    return HostState(
        name=f"n{number}",
        interfaces=interfaces or (interface("eth0", f"10.0.0.{number}/24"),),
        gateways=tuple(map(ip_address, gateways)),
        documents={COROSYNC_CONF: conf or corosync_conf(), "/etc/hosts": hosts},
    )


def two_links(number, *interfaces):
    usual = interface("eth0", f"10.0.0.{number}/24"), interface("eth1", f"10.0.1.{number}/24")
    return host(number, *(interfaces or usual), conf=corosync_conf(rings=("10.0.0.{}", "10.0.1.{}")))


def wiring_of(*hosts):
    return wire(hosts, corosync_application(hosts).addresses)


def switches(wiring, name):
    return {adapter.name: adapter.switch for adapter in wiring.adapters[name]}


@pytest.mark.parametrize(
    ("totem", "expected"),
    [
        ("transport: knet", {("10.0.0.2", 5405, 5405)}),
        ("transport: udpu", {("10.0.0.2", 5405, 5405), ("10.0.0.2", 0, 5405)}),
        (
            "transport: udp\ninterface {\nmcastaddr: 239.1.1.1\nmcastport: 6000\n}",
            {("10.0.0.2", 6000, 6000), ("239.1.1.1", 5999, 6000)},
        ),
    ],
)
def test_paths_use_the_addresses_and_ports_of_the_transport(totem, expected):
    paths = corosync_application([host(n, conf=corosync_conf(totem)) for n in (1, 2, 3)]).paths
    own = (path for path in paths if (path.sender, path.receiver) == ("n1", "n2"))
    assert {(str(path.destination), path.source_port, path.port) for path in own} == expected


def test_node_names_resolve_as_on_the_majority_of_hosts():
    usual = "10.0.0.1 n1\n10.0.0.2 n2\n10.0.0.3 n3\n"
    files = (usual.replace("10.0.0.2", "10.0.0.99"), usual, usual)
    hosts = [host(n, conf=corosync_conf(rings=("n{}",)), hosts=text) for n, text in enumerate(files, start=1)]
    assert corosync_application(hosts).addresses["n2"] == {0: ip_address("10.0.0.2")}


def test_stand_ins_follow_the_least_affected_host():
    hosts = [host(1, conf=corosync_conf("transport: udpu")), host(2)]
    application = corosync_application(hosts, affected=["n1", "n2"])
    assert (application.stand_ins, application.model) == ({"n3": "n3"}, "n2")


@pytest.mark.parametrize("addresses", [(), ("10.0.0.1/24",)], ids=["lost address", "mesh"])
def test_no_stand_ins_are_added_if_their_link_is_unknown(addresses):
    own = host(1, interface("eth0", *addresses), interface("eth1", *addresses))
    assert corosync_application([own]) is None


def test_wrong_prefix_length_does_not_merge_the_switches_of_two_links():
    wide = two_links(3, interface("eth0", "10.0.0.3/8"), interface("eth1", "10.0.1.3/24"))
    wiring = wiring_of(two_links(1), two_links(2), wide)
    assert switches(wiring, "n3") == switches(wiring, "n1") == {"eth0": "sw1", "eth1": "sw2"}


@pytest.mark.parametrize("name", ["eth1", "ens20"])
def test_adapter_that_lost_its_address_stays_on_its_link(name):
    wiring = wiring_of(
        two_links(1), two_links(2), two_links(3, interface("eth0", "10.0.0.3/24"), interface(name))
    )
    assert switches(wiring, "n3") == {"eth0": "sw1", name: "sw2"}


def test_vlans_on_one_bond_share_a_switch():
    def bonded(n):
        vlans = (interface(f"v{k}", f"10.0.{k}.{n}/24", kind="vlan", lower=("bond0",)) for k in (0, 1))
        bond = interface("bond0", kind="bond", lower=("eth0", "eth1"))
        return two_links(n, interface("eth0"), interface("eth1"), bond, *vlans)

    assert switches(wiring_of(*map(bonded, (1, 2, 3))), "n2") == {"eth0": "sw1", "eth1": "sw1"}


def test_second_bridge_port_on_the_same_switch_has_no_carrier():
    bridge = interface("br0", "10.0.0.3/24", kind="bridge", lower=("eth0", "eth1"))
    wiring = wiring_of(host(1), host(2), host(3, interface("eth0"), interface("eth1"), bridge))
    assert wiring.looping == (("n3", "eth1"),)
    assert [adapter.has_carrier for adapter in wiring.adapters["n3"]] == [True, False]


def test_router_is_added_only_if_no_subnet_contains_all_nodes():
    conf = corosync_conf(rings=("10.0.{}.5",))
    routed = [
        host(n, interface("eth0", f"10.0.{n}.5/24"), conf=conf, gateways=[f"10.0.{n}.1"]) for n in (1, 2, 3)
    ]
    assert "ip address add 10.0.2.1/24 dev sw1" in map(str, wiring_of(*routed).router.commands)
    narrow = host(3, interface("eth0", "10.0.0.3/30"), gateways=["10.0.0.2"])
    assert wiring_of(host(1), host(2), narrow).router is None
