"""The host model that the importer and the diagnosis share.

The files in ``stacks`` are output of Linux 6.1 and iproute2 6.1.
"""

import json
from dataclasses import replace
from ipaddress import ip_address
from pathlib import Path

import pytest

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.review.hosts import host_gaps
from _mcast_site.diagnosis.topics.hosts.host_state import HostFacts
from _mcast_site.ingest.configs.linux.running_state import RUNNING_STATE, Listings, build_device, missing_part
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.configs.read import read as read_configuration
from _mcast_site.ingest.draft.hosts.path import HostPath
from _mcast_site.ingest.draft.hosts.uplinks import uplink_at
from _mcast_site.ingest.outputs.read import read
from multicast_harness import check_change, import_configurations, predict
from tests.unit.ingest.bundles.bundle_samples import COROSYNC, SWITCH, collected, link, tar, write

STACKS = {
    # The interfaces below 10.0.0.1, and the tag with which a packet left the physical link.
    "veth-on-bridge": ("own2 peer2 vmbr1 eno1.40 eno1", 40),
    "vnet-on-bond": ("vmbr2 vmbr0.40 vmbr0 bond0 eno1 eno2", 40),
    "two-bridges": ("vmbr3 own1.40 own1 peer1 vmbr0 eno1", 40),
}
TUNNEL = """\
1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 qdisc noqueue state UNKNOWN group default qlen 1000
    inet 127.0.0.1/8 scope host lo
4: ring0: <POINTOPOINT,NOARP,UP,LOWER_UP> mtu 1420 qdisc noqueue state UNKNOWN group default qlen 1000
    link/none  promiscuity 0 minmtu 0 maxmtu 2147483552
    {} numtxqueues 1 numrxqueues 1 gso_max_size 65536 gso_max_segs 65535
    inet 10.0.0.1/24 scope global ring0
"""


def captured(name, *, as_json):
    parts = (Path(__file__).parent / "stacks" / f"{name}.txt").read_text().split("root@n1:~# ")[1:]
    outputs = [part.split("\n", 1) for part in parts if (" -j " in part[:12]) == as_json]
    return HostFacts("n1", [fact for command, text in outputs for fact in read(text, command=command).facts])


def pasted(text):
    return HostFacts("n1", read(text).facts)


def running(state):
    device, coverage = build_device("n1", Listings(state=state))
    return Configuration(platform=RUNNING_STATE, device=device, coverage=coverage)


def path_of(configuration):
    return HostPath(uplink_at([configuration], "10.0.0.1"))


def reasons(tmp_path, files):
    write(tmp_path, {"sw1.cfg": SWITCH, "n2.tgz": collected("n2")} | files)
    return [found.reason for found in predict(import_configurations([tmp_path])).outcome.assumptions]


@pytest.mark.parametrize("name", [*STACKS, "vxlan-on-vlan"])
def test_text_and_json_give_the_same_model(name):
    def interfaces(state):
        return [replace(interface, at=None, carrier_changes=None) for interface in state.interfaces.values()]

    from_json, from_text = captured(name, as_json=True), captured(name, as_json=False)
    assert interfaces(from_json) == interfaces(from_text) != []
    assert running(from_json).coverage.lines == running(from_text).coverage.lines


@pytest.mark.parametrize("name", STACKS)
def test_importer_and_diagnosis_follow_the_path_of_the_packets(name):
    state = captured(name, as_json=True)
    path = path_of(running(state))
    stack = state.stack(state.addresses[ip_address("10.0.0.1")][0])
    assert (" ".join(path.interfaces), path.way.vlan) == STACKS[name]
    assert path.interfaces == tuple(layer.name for layer in stack)


def test_the_underlay_of_a_tunnel_does_not_tag_the_nodes_frames():
    path = path_of(running(captured("vxlan-on-vlan", as_json=False)))
    assert (path.way.port, path.way.vlan, path.layers[-1]) == ("vx0", None, "bond0")


@pytest.mark.parametrize("kind", ["wireguard", "gre", "ipip"])
def test_a_tunnel_in_text_output_is_reported_as_unchecked(kind):
    text = f"root@n1:~# ip -d address\n{TUNNEL.format(kind)}"
    text += f"root@n1:~# cat /etc/corosync/corosync.conf\n{COROSYNC}"
    gaps = host_gaps(FactIndex(read(text).facts), (), ())
    assert "the underlay of a tunnel that carries cluster traffic" in [gap.reason for gap in gaps]


@pytest.mark.parametrize(("word", "kind"), [("batadv", "batadv"), ("addrgenmode eui64", "")])
def test_an_unlisted_kind_is_recognised_by_its_position(word, kind):
    assert pasted(TUNNEL.format(word)).interfaces["ring0"].kind == kind


def test_a_listing_without_details_is_incomplete_if_a_type_is_unknown():
    card = "2: eno1: <MULTICAST,UP> mtu 1500 state UP\n"
    upper = "3: {}@eno1: <MULTICAST,UP> mtu 1500 state UP\n    inet 10.0.0.1/24 scope global\n"
    assert missing_part(pasted(card + upper.format("ring"))) == "the types of the interfaces"
    named = pasted(card + upper.format("vlan40"))
    assert (missing_part(named), path_of(running(named)).way.vlan) == ("", 40)


def test_a_guest_port_that_is_listed_first_is_not_the_uplink():
    text = "auto vmbr0\niface vmbr0 inet static\n address 10.0.0.1/24\n bridge-ports tap100i0 eno1.40\n"
    way = path_of(read_configuration(text)).way
    assert (way.port, way.vlan) == ("eno1", 40)


def test_a_working_interface_takes_precedence_for_a_duplicate_address():
    links = [link("eth0", "10.0.0.1", flags=["MULTICAST"]), link("eth1", "10.0.0.1")]
    assert path_of(running(pasted(json.dumps(links)))).layers == ("eth1",)


@pytest.mark.parametrize("state", ["forwarding", "disabled"])
def test_the_bridge_port_of_a_veth_pair_is_on_the_path(tmp_path, state):
    peer = link("peer", kind="veth", link="own", master="br0", port={"state": state})
    peer["linkinfo"]["info_slave_kind"] = "bridge"
    bridge = link("br0", kind="bridge", data={"mcast_snooping": 0})
    links = [link("own", "10.0.0.1", kind="veth", link="peer"), peer, link("eth0", master="br0"), bridge]
    found = reasons(tmp_path, {"n1.tgz": collected("n1", links)})
    assert any("could affect cluster traffic" in reason for reason in found) == (state == "disabled")


@pytest.mark.parametrize("pvid", [1, 30])
def test_a_veth_port_in_another_vlan_than_its_bridge_is_an_assumption(tmp_path, pvid):
    links = [
        link("own", "10.0.0.1", kind="veth", link="peer"),
        link("peer", kind="veth", link="own", master="br0"),
        link("eth0", master="br0"),
        link("br0", kind="bridge", data={"vlan_filtering": 1}),
    ]
    ports = {"peer": pvid, "eth0": 1, "br0": 1}
    rows = [
        {"ifname": n, "vlans": [{"vlan": v, "flags": ["PVID", "Egress Untagged"]}]} for n, v in ports.items()
    ]
    found = reasons(
        tmp_path, {"n1.tgz": collected("n1", links, {"commands/bridge-vlan.json": json.dumps(rows)})}
    )
    assert any("different PVID" in reason for reason in found) == (pvid != 1)


@pytest.mark.parametrize("rule", ["", "100:\tfrom all to 10.0.0.2 prohibit\n"])
def test_a_routing_rule_in_a_sosreport_is_an_assumption(tmp_path, rule):
    files = {
        "sos_commands/networking/ip_-d_address": "2: eth0: <MULTICAST,UP> mtu 1500\n    inet 10.0.0.1/24\n",
        "sos_commands/networking/ip_rule_list": f"0:\tfrom all lookup local\n{rule}",
    }
    found = reasons(tmp_path, {"sosreport-n1-2026-03-02-abcdefg.tar.xz": tar(files, "xz")})
    assert any("routing tables" in reason for reason in found) == bool(rule)


def test_settings_of_two_running_states_can_be_combined():
    old = Listings(state=pasted(json.dumps([link("eth0", "10.0.0.1")])))
    new = Listings(state=pasted(json.dumps([link("eth0", "10.0.0.9", mtu=9000, flags=["MULTICAST"])])))
    lines = {"ip address add 10.0.0.1/24 dev eth0", "ip link set dev eth0 mtu 9000"}
    mixed = build_device("n1", new, old, only=lines)[0].network.interfaces["eth0"]
    assert (mixed.addresses, mixed.mtu, mixed.is_working) == (("10.0.0.1/24",), 9000, True)


def test_check_change_blames_one_line_of_the_running_state(tmp_path):
    sides = {
        "old": [link("eth0", "10.0.0.1"), link("eth1")],
        "new": [link("eth0", "10.0.0.1", flags=["MULTICAST"]), link("eth1", mtu=9000)],
    }
    for side, links in sides.items():
        write(
            tmp_path / side, {"sw1.cfg": SWITCH, "n1.tgz": collected("n1", links), "n2.tgz": collected("n2")}
        )
    result = check_change(tmp_path / "old", tmp_path / "new")
    assert {culprit.text for culprit in result.responsible} == {"ip link set dev eth0 down"}
