"""A ``configure`` step changes the switch ports of running Linux hosts, in the kernel for virtual time."""

import shutil

import pytest
import yaml

from _mcast.analysis.observations.model import PortState
from _mcast.assumptions import AssumptionCode
from _mcast.review.stored_runs import load
from multicast_harness import run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel"), pytest.mark.xdist_group("live-ports")]

LACP_BOND = "mode 802.3ad lacp_rate fast"
BLOCK_COROSYNC = [{"action": "deny", "protocol": "udp", "destination_ports": 5405}, {"action": "permit"}]


def check(tmp_path, network, duration_s, **sections):
    content = {"scenario": "Changes", "source": "a test", "speed": 1, "duration": f"{duration_s}s"}
    file = tmp_path / "a.scenario.yaml"
    file.write_text(yaml.safe_dump(content | {"network": network} | sections, sort_keys=False))
    outcome = run_scenario(file, backend="virtual", folder=tmp_path)
    assert outcome.error is None
    failures = []
    for expectation, verdict in zip(sections["expect"], outcome.verdicts, strict=True):
        if verdict.status.value != "passed":
            failures.append((expectation, verdict.got))
    assert failures == []
    return outcome


def states(outcome, member):
    records = load(outcome.folder).records
    return [record.state for record in records if isinstance(record, PortState) and record.member == member]


def ports(at_s, switch, **changes):
    return {"at": f"{at_s}s", "configure": {"switches": {switch: {"ports": changes}}}}


def commands(at_s, node, *lines):
    return {"at": f"{at_s}s", "linux": {"node": node, "commands": list(lines)}}


def deliver(stream, result, start_s, end_s, **more):
    return {"deliver": stream, "from": f"{start_s}s", "until": f"{end_s}s", "result": result, **more}


def unicast(stream, result, start_s, end_s):
    return deliver(stream, result, start_s, end_s, by="unicast")


def ring(state, at_s, **more):
    return {"cluster": "ring", "at": f"{at_s}s", "ring": state, **more}


def bond_commands(options):
    return [
        f"ip link add name bond0 mtu 9000 up type bond miimon 100 {options}",
        "ip link set e1 master bond0",
        "ip link set e2 master bond0",
    ]


def bonded_host(first, second, options, address):
    """Return a node that has its address on an untagged bond."""
    nics = {"e1": {"on": first, "address": address, "mtu": 9000}, "e2": {"on": second, "mtu": 9000}}
    lines = [*bond_commands(options), f"ip address add {address} dev bond0"]
    return {"nics": nics, "linux": {"managed": False, "commands": lines}}


def bridged_host(number, *places):
    """Return a node that has its address on a bridge over its first adapter."""
    address = f"10.50.0.{number}/24"
    nics = {f"e{index}": {"on": place, "mtu": 9000} for index, place in enumerate(places, 1)}
    nics["e1"]["address"] = address
    lines = [
        "ip link add name vmbr0 up mtu 9000 type bridge mcast_snooping 0",
        "ip link set e1 master vmbr0 up",
        f"ip address add {address} dev vmbr0",
    ]
    return {"nics": nics, "linux": {"managed": False, "commands": lines}}


@pytest.mark.skipif(
    not shutil.which("corosync", path="/usr/sbin"),
    reason="corosync is not installed; fix: sudo .ci/install corosync",
)
def test_multicast_cluster_follows_a_migration_from_an_access_port_to_an_lacp_trunk(tmp_path):
    def switch(profile, *names):
        own = {"Te1": {"mode": "trunk", "vlans": [10]}} | {name: {"vlan": 10} for name in names}
        return {
            "profile": profile,
            "mtu": 9000,
            "vlans": [10, 20],
            "ports": own,
            "acls": {"X": BLOCK_COROSYNC},
        }

    network = {
        "switches": {
            "a": switch("cisco-catalyst", "Gi1", "Gi2") | {"querier": True},
            "b": switch("juniper-ex", "Gi3", "Gi4"),
        },
        "nodes": {
            "n1": bridged_host(1, "a:Gi1"),
            "n2": bridged_host(2, "a:Gi2"),
            "n3": bridged_host(3, "b:Gi3", "b:Gi4"),
        },
        "links": [["a:Te1", "b:Te1"]],
    }
    channel = {
        "mode": "trunk",
        "vlans": [10],
        "members": ["Gi3", "Gi4"],
        "lacp": "active",
        "lacp_rate": "fast",
    }
    timeline = [
        ports(10, "b", Gi3=None, Gi4=None, Po1=channel),
        commands(
            25,
            "n3",
            "ip link set e1 nomaster down",
            *bond_commands(LACP_BOND),
            "ip link add link bond0 name bond0.10 up type vlan id 10",
            "ip link set bond0.10 master vmbr0",
        ),
        # n3 reports its groups again within 10 s of the query at 75 s.
        ports(90, "b", Po1={"vlans": [10, 20]}),
        ports(100, "b", Po1={"mtu": 1500}),
        ports(105, "b", Po1={"mtu": None}),
        ports(110, "b", Po1={"acl_in": "X"}),
        ports(125, "b", Po1={"acl_in": None}),
        {"at": "140s", "configure": {"switches": {"a": {"querier": False}}}},
    ]
    expect = [
        ring("whole", 9),
        ring("split", 24),
        ring("whole", 109, since="89s", new_rings=0),
        deliver("large", "all", 89, 99),
        deliver("large", "none", 101, 104),
        deliver("large", "all", 106, 109),
        ring("split", 124),
        ring("whole", 139),
        deliver("large", "all", 140, 170),
        deliver("large", "none", 440, 449),
    ]
    traffic = {
        "ring": {"corosync": ["n1", "n2", "n3"], "transport": "udp", "tool": "system", "messages": "0.2/s"},
        "large": {"group": "239.1.1.2", "rate": "1/s", "size": 4000, "senders": "n1", "receivers": "n3"},
    }
    check(tmp_path, network, 450, traffic=traffic, timeline=timeline, expect=expect)


def test_port_channel_changes_lose_no_frame_in_an_unchanged_vlan(tmp_path):
    host = bonded_host("sw:g1", "sw:g2", LACP_BOND, "10.0.10.1/24")
    host["nics"]["second"] = {"on": "sw:Po1", "vlan": 20, "tagged": True, "address": "10.0.20.1/24"}
    host["linux"]["commands"] += [
        "ip link add link bond0 name v20 up type vlan id 20",
        "ip address add 10.0.20.1/24 dev v20",
    ]
    channel = {"mode": "trunk", "native": 10, "vlans": [10], "members": ["g1", "g2"], "lacp": "active"}
    switch = {
        "profile": "cisco-catalyst",
        "querier": True,
        "vlans": [10, 20],
        "ports": {"Po1": channel | {"portfast": False}},
        "acls": {"X": BLOCK_COROSYNC},
    }
    nodes = {
        "host": host,
        "a": {"on": "sw.10", "address": "10.0.10.2/24"},
        "b": {"on": "sw.20", "address": "10.0.20.2/24"},
    }
    timeline = [
        {"at": "1s", "partition": {"between": ["host", "b"]}},
        ports(2, "sw", Po1={"vlans": [10, 20]}),
        ports(4, "sw", Po1={"lacp_rate": "fast"}),
        ports(6, "sw", Po1={"lacp": "passive"}),
        ports(8, "sw", Po1={"acl_in": "X", "mtu": 9000}),
        {"at": "35s", "heal": "all"},
        ports(40, "sw", Po1={"vlans": [10]}),
        ports(42, "sw", g1={"state": "down"}),
    ]
    traffic = {
        "first": {"mesh": ["host", "a"], "group": "239.1.1.1", "interval": "100ms"},
        "second": {"mesh": ["host.second", "b"], "group": "239.1.1.2", "interval": "500ms", "port": 5000},
    }
    expect = [
        deliver("first", "all", 0, 41.9),
        unicast("first", "all", 0, 41.9),
        unicast("first", "all", 42.5, 44),
        unicast("second", "none", 0, 34.9),
        unicast("second", "all", 37, 39.9),
        unicast("second", "none", 40.1, 44),
    ]
    network = {"switches": {"sw": switch}, "nodes": nodes}
    outcome = check(tmp_path, network, 45, traffic=traffic, timeline=timeline, expect=expect)
    assert states(outcome, "") == ["forwarding"]
    assert states(outcome, "sw.20") == ["blocking", "forwarding"]
    assert states(outcome, "host")[-1] == "down"


def test_moved_adapter_follows_its_new_switch_and_keeps_its_impairment(tmp_path):
    def switch(*names):
        own = {"up": {"mode": "trunk"}} | {name: {"vlan": 10} for name in names}
        return {"profile": "class-d", "vlans": [10], "ports": own}

    network = {
        "switches": {"a": switch("g1"), "b": switch("g1", "g2")},
        "nodes": {"n1": bridged_host(1, "a:g1"), "n2": bridged_host(2, "b:g1")},
        "links": [["a:up", "b:up"]],
    }
    timeline = [
        {"at": "1s", "silence": {"between": ["n1", "a"]}},
        {"at": "2s", "configure": {"nodes": {"n1": {"nics": {"e1": {"on": "b:g2"}}}}}},
        {"at": "4s", "repair": "n1"},
        {"at": "7s", "power_off": "a"},
        {"at": "9s", "crash": "n1"},
        ports(10, "b", g2={"state": "down"}),
        {"at": "11s", "boot": "n1"},
        ports(13, "b", g2={"state": "up"}),
    ]
    expect = [
        unicast("mesh", "none", 1.1, 3.9),
        unicast("mesh", "all", 6, 8.9),
        unicast("mesh", "none", 9.1, 12.9),
        unicast("mesh", "all", 15, 17),
    ]
    traffic = {"mesh": {"mesh": ["n1", "n2"], "group": "239.1.1.1", "interval": "500ms"}}
    check(tmp_path, network, 18, traffic=traffic, timeline=timeline, expect=expect)


def mlag_network():
    """Return two hosts on an MLAG pair, and a node behind a core switch that runs the querier."""

    def peer(other):
        own = {
            "peer": {"mode": "trunk"},
            "Po1": {"vlan": 10, "members": ["g1"], "lacp": "active", "lacp_rate": "fast", "mlag": 1},
            "Po2": {"vlan": 10, "members": ["g2"], "lacp": "active", "lacp_rate": "fast", "mlag": 2},
            "Po9": {"mode": "trunk", "members": ["g9"], "lacp": "active", "mlag": 9},
        }
        return {"profile": "cisco-nxos", "mtu": 9000, "mlag_peer": other, "vlans": [10, 20], "ports": own}

    uplink = {"mode": "trunk", "members": ["g1", "g2"], "lacp": "active"}
    core = {
        "profile": "cisco-nxos",
        "mtu": 9000,
        "querier": True,
        "vlans": [10, 20],
        "ports": {"Po9": uplink},
    }
    return {
        "switches": {"a": peer("b"), "b": peer("a"), "core": core},
        "nodes": {
            "n1": bonded_host("a:g1", "b:g1", LACP_BOND, "10.0.10.1/24"),
            "n2": bonded_host("a:g2", "b:g2", LACP_BOND, "10.0.10.2/24"),
            "far": {"on": "core.10", "address": "10.0.10.3/24", "mtu": 9000},
        },
        "links": [["a:peer", "b:peer"], ["a:g9", "core:g1"], ["b:g9", "core:g2"]],
    }


MESH = {"mesh": ["n1", "n2", "far"], "group": "239.1.1.1", "interval": "500ms"}


def test_multicast_survives_the_restart_of_each_mlag_peer(tmp_path):
    timeline = []
    for at_s, switch in ((2, "a"), (22, "b")):
        timeline += [{"at": f"{at_s}s", "power_off": switch}, {"at": f"{at_s + 10}s", "power_on": switch}]
    expect = [deliver("mesh", "all", start_s, start_s + 8) for start_s in (3, 13, 23, 33)]
    check(tmp_path, mlag_network(), 42, traffic={"mesh": MESH}, timeline=timeline, expect=expect)


def test_only_the_enabled_members_of_an_mlag_port_determine_its_settings(tmp_path):
    timeline = [
        ports(2, "a", g1={"state": "down"}),
        ports(4, "a", Po1={"vlan": 20, "mtu": 1500, "lacp": "off"}),
        ports(8, "a", g1={"state": "up"}, Po1={"vlan": 10, "mtu": None, "lacp": "active"}),
        ports(15, "b", Po1={"mtu": 1500}),
        ports(18, "b", Po1={"vlan": 20}),
        ports(21, "b", Po1={"vlan": 10, "mtu": None, "lacp": "off"}),
    ]
    large = {
        "group": "239.1.1.2",
        "rate": "2/s",
        "size": 4000,
        "senders": "far",
        "receivers": "n1",
        "port": 5000,
    }
    expect = [
        deliver("mesh", "all", 3, 7.9),
        deliver("large", "all", 3, 7.9),
        deliver("large", "all", 13, 14.9),
        deliver("mesh", "all", 13, 17.9),
        deliver("large", "none", 15.1, 20.9),
    ]
    traffic = {"mesh": MESH, "large": large}
    outcome = check(tmp_path, mlag_network(), 24, traffic=traffic, timeline=timeline, expect=expect)
    assert AssumptionCode.MLAG_SIMPLIFIED in {assumption.code for assumption in outcome.assumptions}


def access_ports(**nodes):
    own = {f"g{number}": {"vlan": 10} for number in range(1, 9)}
    return {
        "switches": {"sw": {"profile": "class-d", "mtu": 9000, "vlans": [10], "ports": own}},
        "nodes": nodes,
    }


@pytest.mark.parametrize("timeline", [[], [ports(1, "sw", g8={"state": "down"})]], ids=["static", "changing"])
def test_access_ports_carry_bonds_without_lacp_but_no_tagged_frames(tmp_path, timeline):
    nodes = {}
    for number, mode in enumerate(("active-backup", "balance-rr", "broadcast"), 1):
        host = bonded_host(
            f"sw:g{2 * number - 1}", f"sw:g{2 * number}", f"mode {mode}", f"10.0.10.{number}/24"
        )
        host["nics"]["e2"]["address"] = f"10.0.50.{number}/24"
        host["linux"]["commands"] += [
            "ip link add link bond0 name v50 up type vlan id 50",
            f"ip address add 10.0.50.{number}/24 dev v50",
        ]
        nodes[f"n{number}"] = host
    traffic = {
        "untagged": {"mesh": ["n1", "n2", "n3"], "group": "239.1.1.1", "interval": "500ms"},
        "tagged": {"mesh": ["n1.e2", "n2.e2"], "group": "239.1.1.2", "interval": "500ms", "port": 5000},
    }
    expect = [deliver("untagged", "all", 1, 4), deliver("tagged", "none", 1, 4)]
    check(tmp_path, access_ports(**nodes), 5, traffic=traffic, timeline=timeline, expect=expect)


PAIR = {"mesh": {"mesh": ["n1", "n2"], "group": "239.1.1.1", "interval": "200ms"}}


def test_port_channel_stays_up_while_its_members_are_replaced(tmp_path):
    network = access_ports(
        n1=bonded_host("sw:g1", "sw:g2", LACP_BOND, "10.0.10.1/24"),
        n2={"on": "sw:g3", "address": "10.0.10.2/24"},
    )
    shut = {"vlan": 10, "state": "down"}
    channel = {"vlan": 10, "members": ["g1"], "lacp": "active", "lacp_rate": "fast"}
    network["switches"]["sw"]["ports"] = {"Po1": channel, "g2": shut, "g3": {"vlan": 10}}
    timeline = [
        ports(2, "sw", g2=None, Po1={"members": ["g1", "g2"]}),
        ports(10, "sw", g1=shut, Po1={"members": ["g2"]}),
        ports(14, "sw", Po1={"lacp": "off"}),
        ports(20, "sw", Po1={"lacp": "active"}),
    ]
    expect = [unicast("mesh", "all", *period) for period in ((0, 9.9), (10.6, 13.9), (25, 27))]
    outcome = check(tmp_path, network, 28, traffic=PAIR, timeline=timeline, expect=expect)
    assert states(outcome, "n1.e2").count("forwarding") == 2


def test_forward_delay_starts_again_if_the_link_flaps(tmp_path):
    network = access_ports(n1=bridged_host(1, "sw:g1"), n2=bridged_host(2, "sw:g2"))
    timeline = [
        ports(1, "sw", g1={"state": "down", "portfast": False}),
        ports(2, "sw", g1={"state": "up"}),
        {"at": "10s", "link_down": "n1"},
        {"at": "12s", "link_up": "n1"},
    ]
    expect = [deliver("mesh", "none", 1.1, 41.9, by="multicast"), unicast("mesh", "all", 44, 45)]
    check(tmp_path, network, 46, traffic=PAIR, timeline=timeline, expect=expect)


def test_broadcast_bond_survives_the_loss_of_one_of_two_separate_switches(tmp_path):
    switch = {"profile": "class-d", "mtu": 9000, "ports": {"g1": {"vlan": 1}, "g2": {"vlan": 1}}}
    nodes = {}
    for number in (1, 2):
        nodes[f"n{number}"] = bonded_host(
            f"sw1:g{number}", f"sw2:g{number}", "mode broadcast", f"10.0.10.{number}/24"
        )
    network = {"switches": {"sw": switch | {"count": 2}}, "nodes": nodes}
    timeline = [{"at": "2s", "power_off": "sw1"}]
    check(tmp_path, network, 5, traffic=PAIR, timeline=timeline, expect=[unicast("mesh", "all", 0, 4)])
