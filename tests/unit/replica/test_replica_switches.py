"""The site's switches in a replica: their ports, their suspects, and the steps that change them."""

from dataclasses import replace
from ipaddress import ip_address

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.load import load_site
from _mcast_site.replica.application import corosync_application
from _mcast_site.replica.cluster_scenario import FIX, ClusterScenario, Onset
from _mcast_site.replica.kernel_state.model import HostState
from _mcast_site.replica.network import ReplicaNetwork
from _mcast_site.replica.plans import plan_of
from _mcast_site.replica.site_replica import SiteReplica
from _mcast_site.replica.switch_suspects import switch_suspects
from tests.unit.replica.recorded_sites import corosync_conf, host, interface, two_links

NODES = (1, 2, 3)
TRUNK = "switchport mode trunk"


def access(vlan):
    return f"switchport mode access\n switchport access vlan {vlan}"


def port(number, description, *lines):
    settings = "".join(f" {line}\n" for line in lines)
    return f"interface GigabitEthernet1/0/{number}\n description {description}\n{settings}!\n"


@pytest.fixture
def replica_on(tmp_path):
    def build(sections, hosts, **other_switches):
        for name, own in {"sw1": sections, **other_switches}.items():
            header = f"version 15.2\nhostname {name}\nvtp mode transparent\n!\nvlan 20,30,40\n!\n"
            (tmp_path / f"{name}.cfg").write_text(f"{header}{''.join(own)}end\n")
        application = corosync_application(hosts)
        network = ReplicaNetwork(hosts, application, load_site([tmp_path]))
        suspects = list(switch_suspects(network.imported, application)) if network.imported else []
        states = {state.name: state for state in hosts}
        replica = SiteReplica(hosts=states, application=application, network=network, suspects=suspects)
        replica.bare_plan()  # The network must be valid.
        return replica

    return build


def ports_of(replica, name):
    nics = replica.network_section()["nodes"][name]["nics"]
    return {adapter: nic["on"].replace("GigabitEthernet1/0/", "") for adapter, nic in nics.items()}


def edits(replica):
    """Return the new value of each port setting that a suspect changes."""
    found = {}
    for suspect in replica.suspects:
        for place, value in suspect.reset.on_switch.changes:
            if place[3] == "ports":
                found[place[4].replace("GigabitEthernet1/0/", ""), place[5]] = value
    return found


def count_configure_steps(replica):
    """Plan a fault and a fix that consist of all suspects, and return the number of configure steps."""
    resets = tuple((suspect.host, suspect.reset) for suspect in replica.suspects)
    sections = ClusterScenario(replica, Onset(healthy=resets), is_installed=False).sections(resets)
    return len(plan_of(sections, FIX).configure_steps)


def test_port_in_another_vlan_than_most_is_the_only_suspect_port(replica_on):
    ports = [port(1, "n1", access(30)), port(2, "n2", access(20)), port(3, "n3", access(20))]
    replica = replica_on(ports, [host(n) for n in NODES])
    assert ports_of(replica, "n1") == {"eth0": "sw1:1"}
    assert edits(replica) == {("1", "vlan"): "20"}


def test_unknown_port_is_guessed_and_is_neither_named_nor_suspected(replica_on):
    def tagging(n):
        return host(
            n, interface("eth0"), interface("v", f"10.0.0.{n}/24", kind="vlan", vlan=20, lower=("eth0",))
        )

    replica = replica_on([port(1, "n1", TRUNK), port(2, "n2", access(20))], [tagging(n) for n in NODES])
    assert ports_of(replica, "n3") == {"eth0": "sw1:to-n3-eth0"}
    assert replica.network.real_port(("n3", "eth0")) is None
    assert edits(replica)["2", "mode"] == "trunk"
    assert {name for name, _ in edits(replica)} <= {"1", "2"}
    assert AssumptionCode.NODE_PLACEMENT in {entry.code for entry in replica.assumptions}


@pytest.mark.parametrize(
    ("section", "is_used"),
    [
        ("vlan 30\n name corosync\n!\n", True),
        ("interface Vlan30\n ip address 10.0.0.250 255.255.255.0\n!\n", True),
        ("", False),
    ],
    ids=["name", "switch address", "no evidence"],
)
def test_switch_without_descriptions_is_used_only_if_the_vlan_is_known(replica_on, section, is_used):
    network = replica_on([section, port(9, "printer", access(30))], [host(n) for n in NODES]).network
    assert network.attachment_point(0) == {"on": "sw1.30" if is_used else "stand-in1"}


def test_link_without_known_ports_uses_a_stand_in_switch(replica_on):
    replica = replica_on([port(n, f"n{n} eth1", access(20)) for n in NODES], [two_links(n) for n in NODES])
    assert ports_of(replica, "n2") == {"eth0": "stand-in1", "eth1": "sw1:2"}


def test_management_adapter_claims_the_port_in_its_vlan(replica_on):
    sections = ["interface Vlan40\n ip address 10.0.1.250 255.255.255.0\n!\n"]
    for n in NODES:
        sections += [port(n, f"n{n}", access(40)), port(10 + n, f"n{n}", access(20))]
    hosts = [host(n, interface("eth0", f"10.0.0.{n}/24"), interface("eth1", f"10.0.1.{n}/24")) for n in NODES]
    assert ports_of(replica_on(sections, hosts), "n1") == {"eth0": "sw1:11", "eth1": "stand-in2"}


def test_ports_are_found_by_the_node_names_of_the_cluster(replica_on):
    conf = corosync_conf().replace("name: n", "name: alpha")
    replica = replica_on(
        [port(n, f"alpha{n}", access(20)) for n in NODES], [host(n, conf=conf) for n in NODES]
    )
    assert ports_of(replica, "n3") == {"eth0": "sw1:3"}


def test_two_links_on_one_bond_use_its_port_channel(replica_on):
    def bonded(n):
        bond = interface("bond0", kind="bond", bond_mode="802.3ad", lower=("eth0", "eth1"))
        vlans = [
            interface(f"v{k}", f"10.0.{k}.{n}/24", kind="vlan", vlan=20 + 10 * k, lower=("bond0",))
            for k in (0, 1)
        ]
        return two_links(n, interface("eth0"), interface("eth1"), bond, *vlans)

    sections = []
    for n in NODES:
        allowed = f"switchport trunk allowed vlan {'20' if n == 3 else '20,30'}"
        sections.append(f"interface Port-channel{n}\n {TRUNK}\n {allowed}\n!\n")
        settings = (TRUNK, allowed, f"channel-group {n} mode active")
        sections += [port(n, f"n{n}", *settings), port(10 + n, f"n{n}", *settings)]
    replica = replica_on(sections, [bonded(n) for n in NODES])
    assert ports_of(replica, "n1") == {"eth0": "sw1:1", "eth1": "sw1:11"}
    assert replica.network.imported.has_lacp
    assert edits(replica)["Port-channel3", "vlans"] == '"20,30"'
    assert count_configure_steps(replica) == 2


def test_port_of_a_hypervisor_must_carry_the_vlan_of_its_guests(replica_on):
    guests = [host(n, interface("eth0", f"10.0.0.{n}/24", cable=("hv", f"tap{n}"))) for n in (1, 2)]
    interfaces = (
        interface("eno1", pvid=1),
        *(interface(f"tap{n}", cable=(f"n{n}", "eth0"), pvid=20) for n in (1, 2)),
        interface("vmbr0", kind="bridge", lower=("tap1", "tap2", "eno1")),
    )
    sections = [port(1, "hv", TRUNK, "switchport trunk allowed vlan 30"), port(3, "n3", access(20))]
    replica = replica_on(sections, [*guests, host(3), HostState(name="hv", interfaces=interfaces)])
    assert ports_of(replica, "hv") == {"eno1": "sw1:1", "tap1": "n1.eth0", "tap2": "n2.eth0"}
    assert edits(replica) == {("1", "vlans"): '"30,20"'}
    assert count_configure_steps(replica) == 2


def test_single_hypervisor_with_all_nodes_uses_its_port(replica_on):
    guests = [host(n, interface("eth0", f"10.0.0.{n}/24", cable=("hv", f"tap{n}"))) for n in NODES]
    taps = [interface(f"tap{n}", cable=(f"n{n}", "eth0")) for n in NODES]
    bridge = interface("vmbr0", kind="bridge", lower=("eno1", "tap1", "tap2", "tap3"))
    hypervisor = HostState(name="hv", interfaces=(interface("eno1"), *taps, bridge))
    replica = replica_on([port(1, "hv", access(20))], [*guests, hypervisor])
    assert ports_of(replica, "hv")["eno1"] == "sw1:1"
    assert replica.has_snooping_bridge


def test_bond_of_a_host_with_a_domain_gets_a_matching_port_channel(replica_on):
    bond = interface("bond0", "10.0.0.3/24", kind="bond", bond_mode="802.3ad", lower=("eth0", "eth1"))
    bonded = replace(host(3, interface("eth0"), interface("eth1"), bond), name="n3.example.net")
    replica = replica_on([port(n, f"n{n}", access(20)) for n in (1, 2)], [host(1), host(2), bonded])
    channel = replica.network_section()["switches"]["sw1"]["ports"]["lag-n3.example.net-bond0"]
    assert (channel["lacp"], channel["native"], len(channel["members"])) == ("active", 20, 2)
    assert not replica.network.imported.has_lacp


def test_trunk_that_lacks_the_vlan_is_a_suspect_in_a_loop_of_switches(replica_on):
    switches = {}
    for n in NODES:
        uplinks = [port(20 + peer, f"sw{peer}", TRUNK) for peer in NODES if peer != n]
        switches[f"sw{n}"] = [port(1, f"n{n}", access(20)), *uplinks]
    switches["sw1"][1] = port(22, "sw2", TRUNK, "switchport trunk allowed vlan 30")
    replica = replica_on(switches.pop("sw1"), [host(n) for n in NODES], **switches)
    assert replica.network_section()["spanning_tree"]
    assert edits(replica)["22", "vlans"] == '"30,20"'
    assert count_configure_steps(replica) == 2


def test_ignored_lines_are_listed_only_for_the_ports_in_use(replica_on):
    ports = [port(n, f"n{n}", access(20), f"frobnicate {n}") for n in (1, 2, 3, 9)]
    replica = replica_on(ports, [host(n) for n in NODES])
    ignored = [entry.text for entry in replica.assumptions if entry.code is AssumptionCode.LINE_NOT_PARSED]
    assert ignored == ["frobnicate 1", "frobnicate 2", "frobnicate 3"]


def test_mld_querier_is_a_suspect_for_an_ipv6_cluster(replica_on):
    conf = corosync_conf("transport: udp\nip_version: ipv6", rings=("fd00::{}",))
    hosts = [host(n, interface("eth0", f"fd00::{n}/64"), conf=conf) for n in NODES]
    replica = replica_on(["ipv6 mld snooping\n!\n", *(port(n, f"n{n}", access(20)) for n in NODES)], hosts)
    assert replica.application.addresses["n1"] == {0: ip_address("fd00::1")}
    places = [place for suspect in replica.suspects for place, _ in suspect.reset.on_switch.changes]
    assert ("network", "switches", "sw1", "vlans", "20", "mld", "querier") in places


def test_switch_fault_and_its_fix_are_applied_to_the_running_cluster(replica_on):
    ports = [port(n, f"n{n} eth0", access(20), *["shutdown"] * (n == 3)) for n in NODES]
    replica = replica_on(ports, [two_links(n) for n in NODES])
    (suspect,) = (each for each in replica.suspects if each.reset.on_switch.changes[0][0][-1] == "state")
    fix = ((suspect.host, suspect.reset),)
    scenario = ClusterScenario(replica, Onset(healthy=fix), is_installed=False)
    sections = scenario.sections(fix)
    assert "network" not in sections["variants"][FIX]
    steps = plan_of(sections, FIX).configure_steps
    assert [(step.at_s, step.settings[0].after) for step in steps] == [
        (scenario.fault_s, "down"),
        (scenario.observed_s + 1, "up"),
    ]
