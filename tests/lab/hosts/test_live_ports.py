"""The VLAN devices, bridges and bonds of Linux hosts work on switch ports, in the kernel for virtual time."""

import copy

import pytest
import yaml

from _mcast.analysis.explanation.model import HopKind
from _mcast.analysis.explanation.trace import explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import PortState
from _mcast.review.stored_runs import load
from multicast_harness import open_lab, run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel"), pytest.mark.xdist_group("live-ports")]

VLAN_DEVICES = [
    "ip link add link bond0 name v10 up type vlan id 10",
    "ip link add link bond0 name v20 up type vlan id 20",
    "ip address add 10.0.10.1/24 dev v10",
    "ip address add 10.0.20.1/24 dev v20",
]
BASE = yaml.safe_load("""\
scenario: A host with two VLANs on a bond
source: a test
duration: 12s
network:
  switches:
    sw1:
      profile: class-c
      vlans: [10, 20]
      ports:
        Po1: {mode: trunk, members: [g1, g2], lacp: active, lacp_rate: fast}
  routers:
    r1: {"on": sw1.10, address: 10.0.10.9/24}
  nodes:
    host:
      nics:
        e1: {"on": "sw1:g1", vlan: 10, tagged: true, address: 10.0.10.1/24}
        e2: {"on": "sw1:g2"}
        second: {"on": "sw1:Po1", vlan: 20, tagged: true, address: 10.0.20.1/24}
    a: {"on": sw1.10, address: 10.0.10.2/24}
    b: {"on": sw1.20, address: 10.0.20.2/24}
traffic:
  first: {mesh: [host, a], group: 239.1.1.1, interval: 500ms}
  second: {mesh: [host.second, b], group: 239.1.1.2, interval: 500ms, port: 5000}
""")


def scenario(bond="mode 802.3ad lacp_rate fast", *, port=(), switch=(), **sections):
    found = copy.deepcopy(BASE) | sections
    commands = [f"ip link add name bond0 up type bond miimon 100 {bond}"]
    commands += ["ip link set e1 master bond0", "ip link set e2 master bond0", *VLAN_DEVICES]
    found["network"]["nodes"]["host"]["linux"] = {"managed": False, "commands": commands}
    found["network"]["switches"]["sw1"].update(switch)
    found["network"]["switches"]["sw1"]["ports"]["Po1"].update(port)
    return found


def write(tmp_path, content):
    file = tmp_path / "a.scenario.yaml"
    file.write_text(yaml.safe_dump(content, sort_keys=False))
    return file


def run(tmp_path, content):
    outcome = run_scenario(write(tmp_path, content), backend="virtual", folder=tmp_path)
    assert outcome.error is None
    return outcome


def check(tmp_path, content):
    outcome = run(tmp_path, content)
    assert [verdict.status.value for verdict in outcome.verdicts] == ["passed"] * len(outcome.verdicts)
    return outcome


def deliver(stream, result, start_s, end_s, **more):
    return {"deliver": stream, "from": f"{start_s}s", "until": f"{end_s}s", "result": result, **more}


def both_casts(stream, result, start_s, end_s):
    return [deliver(stream, result, start_s, end_s, by=cast) for cast in ("multicast", "unicast")]


def states(outcome, member=""):
    records = load(outcome.folder).records
    return [record.state for record in records if isinstance(record, PortState) and record.member == member]


@pytest.mark.parametrize(
    "switch",
    [
        {"profile": "class-c", "vlans": {10: {}, 20: {"snooping": False}}},
        {"profile": "linux-bridge"},
        {"profile": "linux-bridge", "vlan_snooping": False, "snooping": False},
        {"profile": "ovs"},
    ],
    ids=["emulated", "bridge", "shared-bridge", "ovs"],
)
def test_both_vlans_survive_the_loss_of_each_member(tmp_path, switch):
    timeline = [
        {"at": "1s", "link_down": "host.e1"},
        {"at": "3s", "link_up": "sw1:g1"},
        {"at": "8s", "link_down": "sw1:g2"},
    ]
    expect = [found for name in ("first", "second") for found in both_casts(name, "all", 1.4, 7.9)]
    expect += [found for name in ("first", "second") for found in both_casts(name, "all", 8.4, 11)]
    outcome = check(tmp_path, scenario(switch=switch, timeline=timeline, expect=expect))
    assert states(outcome) == ["forwarding"]
    assert states(outcome, "host.e2") == ["forwarding", "down"]


def test_port_applies_its_vlan_list_mtu_and_access_list(tmp_path):
    acls = {"block": [{"action": "deny", "protocol": "udp", "destination_ports": 6000}, {"action": "permit"}]}
    content = scenario(port={"vlans": [10], "acl_in": "block", "mtu": 1200}, switch={"acls": acls})
    stream = {"group": "239.1.1.1", "senders": "host", "receivers": "a"}
    content["traffic"] |= {"blocked": stream | {"port": 6000}, "large": stream | {"port": 6001, "size": 1300}}
    content["expect"] = [
        *both_casts("first", "all", 1, 11),
        *both_casts("second", "none", 1, 11),
        deliver("blocked", "none", 1, 11),
        deliver("large", "none", 1, 11),
    ]
    check(tmp_path, content)


def test_switch_suspends_members_without_an_lacp_partner(tmp_path):
    outcome = check(tmp_path, scenario("mode balance-xor", expect=both_casts("first", "none", 0, 11)))
    assert states(outcome) == ["down"]
    assert states(outcome, "host") == ["expired"]


def test_static_port_channel_carries_a_bond_without_lacp(tmp_path):
    content = scenario("mode balance-xor", port={"lacp": "off"}, expect=both_casts("first", "all", 0, 11))
    check(tmp_path, content)


def test_port_blocks_after_the_host_restarts_its_bond(tmp_path):
    timeline = [
        {
            "at": f"{at_s}s",
            "linux": {"node": "host", "commands": [f"ip link set {nic} {state}" for nic in ("e1", "e2")]},
        }
        for at_s, state in ((2, "down"), (3, "up"))
    ]
    expect = [deliver("first", "none", 3, 32, by="unicast"), deliver("first", "all", 40, 44, by="unicast")]
    outcome = check(
        tmp_path, scenario(port={"portfast": False}, duration="45s", timeline=timeline, expect=expect)
    )
    assert states(outcome) == ["forwarding", "down", "blocking", "forwarding"]


def test_partition_and_reboot_apply_to_every_vlan(tmp_path):
    timeline = [
        {"at": "1s", "partition": {"between": ["host", "b"]}},
        {"at": "4s", "heal": "all"},
        {"at": "6s", "crash": "host"},
        {"at": "8s", "boot": "host"},
    ]
    expect = [
        deliver("first", "all", 0.4, 5.9, by="unicast"),
        deliver("second", "none", 1.4, 3.9, by="unicast"),
        *(deliver(name, "all", 15, 19, by="unicast") for name in ("first", "second")),
    ]
    check(tmp_path, scenario(duration="20s", timeline=timeline, expect=expect))


def test_explanation_names_the_silent_member_until_it_expires(tmp_path):
    timeline = [
        {"at": "1s", "link_down": "host.e2"},
        {"at": "2s", "silence": {"between": ["host.e1", "sw1"]}},
    ]
    content = scenario(timeline=timeline, expect=[deliver("second", "all", 1, 11)])
    outcome = run(tmp_path, content)
    history = History(load(outcome.folder).records, outcome.plan)
    stream = next(stream for stream in outcome.plan.streams if stream.name == "second")
    stops = [explain(history, stream, "host.second", "b", at_s).stopped_at for at_s in (1.5, 3, 10)]
    assert stops[0] is None
    assert [stop.kind for stop in stops[1:]] == [HopKind.CABLE] * 2
    assert all("sw1:g1" in stop.why for stop in stops[1:])
    assert states(outcome, "host") == ["forwarding", "expired"]


def test_explanation_does_not_deny_a_path_through_a_linux_bridge(tmp_path):
    commands = [
        "ip link add name br0 up type bridge",
        "ip link set e1 master br0 up",
        "ip link set e2 master br0 up",
    ]
    middle = {
        "nics": {"e1": {"on": "sw1"}, "e2": {"on": "sw2"}},
        "linux": {"managed": False, "commands": commands},
    }
    content = {
        "scenario": "A host bridges two switches",
        "source": "a test",
        "duration": "4s",
        "network": {
            "switches": {"sw": {"count": 2, "profile": "class-d"}},
            "nodes": {"n": {"count": 2, "on": ["sw1", "sw2"]}, "middle": middle},
        },
        "traffic": {"beat": {"group": "239.1.1.1", "senders": "n1", "receivers": "n2"}},
        "timeline": [{"at": "2500ms", "link_down": "n2"}],
        "expect": [deliver("beat", "all", 1, 2.4)],
    }
    outcome = check(tmp_path, content)
    history = History(load(outcome.folder).records, outcome.plan)
    before, after = (explain(history, outcome.plan.streams[0], "n1", "n2", at_s) for at_s in (1, 3))
    assert before.stopped_at is None
    assert [hop.device for hop in before.hops if hop.unknown] == ["middle"]
    assert after.stopped_at.device == "sw2"


def test_bulk_flow_in_one_vlan_fills_the_queue_of_a_member(tmp_path):
    content = scenario(duration="4s", timeline=[{"at": "0s", "link_down": "host.e2"}])
    content["network"]["nodes"]["host"]["nics"]["e1"]["impair"] = {"rate": "1Gbit/s", "priority": "ef"}
    stream = {"group": "239.1.1.1", "senders": "host", "receivers": "a", "size": 1400, "rate": "20/s"}
    content["traffic"] |= {
        "backup": {"bulk": "udp", "from": "host", "to": "b"},
        "marked": stream | {"port": 6000, "dscp": "ef"},
        "unmarked": stream | {"port": 6001},
    }
    lossy = deliver("unmarked", {"loss": {"at_least": "20%"}}, 1, 4)
    check(tmp_path, content | {"expect": [deliver("marked", "all", 1, 4), lossy]})


def test_running_lab_can_delay_one_member(tmp_path):
    write(tmp_path, scenario())
    with open_lab("a.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as lab:
        lab.do(link_down="host.e2")
        lab.do(impair={"between": ["host.e1", "sw1"], "delay": "50ms"})
        lab.sleep(1)
        began_s = lab.now
        result = lab.nodes["b"].run("bash", "-c", "echo >/dev/tcp/10.0.20.1/1", check=False)
        assert "refused" in result.stderr
        assert lab.now - began_s >= 0.1


def test_bonds_negotiate_over_direct_cables(tmp_path):
    def node(peer, address):
        commands = ["ip link add name bond0 up type bond mode 802.3ad lacp_rate fast"]
        commands += [f"ip link set {nic} master bond0" for nic in ("e1", "e2")]
        nics = {"e1": {"on": f"{peer}.e1", "address": address}, "e2": {"on": f"{peer}.e2"}}
        return {
            "nics": nics,
            "linux": {"managed": False, "commands": [*commands, f"ip address add {address} dev bond0"]},
        }

    content = {
        "scenario": "Two bonds without a switch",
        "source": "a test",
        "duration": "55s",
        "network": {"nodes": {"n1": node("n2", "10.0.0.1/24"), "n2": node("n1", "10.0.0.2/24")}},
        "traffic": {"mesh": {"mesh": ["n1", "n2"], "group": "239.1.1.1"}},
        "timeline": [
            {"at": "5s", "silence": {"between": ["n1.e1", "n2.e1"]}},
            {"at": "12s", "restore": {"between": ["n2.e1", "n1.e1"]}},
            {"at": "45s", "silence": {"between": ["n1.e2", "n2.e2"]}},
        ],
        "expect": [deliver("mesh", "all", start_s, end_s) for start_s, end_s in ((0, 4), (9, 44), (49, 54))],
    }
    check(tmp_path, content)


@pytest.mark.parametrize(
    ("switch", "blocked_until_s", "open_from_s"),
    [({"profile": "linux-bridge"}, 9, 13), ({"profile": "ovs", "stp": {"mode": "rstp"}}, None, 4)],
    ids=["stp", "rstp"],
)
def test_native_spanning_tree_opens_the_alternate_port(tmp_path, switch, blocked_until_s, open_from_s):
    switch = {"count": 2, "snooping": False} | switch
    switch["stp"] = {"forward_delay": "4s", "max_age": "6s"} | switch.get("stp", {})
    content = {
        "scenario": "Two links between two switches",
        "source": "a test",
        "duration": "16s",
        "network": {
            "spanning_tree": {"native": True},
            "switches": {"sw": switch},
            "nodes": {"n": {"count": 2, "on": ["sw1", "sw2"]}},
            "links": [["sw1:p5", "sw2:p5"], ["sw1:p6", "sw2:p6"]],
        },
        "traffic": {"mesh": {"mesh": "all", "group": "239.1.1.1", "interval": "500ms"}},
        "timeline": [{"at": "2s", "link_down": "sw1:p5"}],
        "expect": [deliver("mesh", "all", 0, 1.9), deliver("mesh", "all", open_from_s, 15)],
    }
    content["expect"] += [deliver("mesh", "none", 2.4, blocked_until_s)] if blocked_until_s else []
    records = load(check(tmp_path, content).folder).records
    alternate = [
        record.state for record in records if isinstance(record, PortState) and record.port == "sw2:p6"
    ]
    assert alternate == ["blocking", "forwarding"]


@pytest.mark.parametrize(("until_s", "causes"), [(4.8, ["lacp-timer"]), (3.8, [])])
def test_lacp_timers_of_a_described_bond_are_reviewed_beside_a_hosts_own_vlans(tmp_path, until_s, causes):
    outage = {"from": "2.2s", "until": f"{until_s}s", "result": "none"}
    content = scenario(
        timeline=[{"at": "2s", "silence": {"between": ["a.eno2", "sw1"]}}],
        expect=[{"deliver": "first", "by": "unicast", "senders": "a", **outage}],
    )
    bond = {"mode": "802.3ad", "lacp_rate": "fast", "on": ["sw1.10", "sw1.10"]}
    content["network"]["nodes"]["a"] = {"address": "10.0.10.2/24", "bond": bond}
    outcome = run(tmp_path, content)
    assert outcome.status.value == "passed"
    assert [item.parameter("cause") for item in outcome.counterexamples] == causes
