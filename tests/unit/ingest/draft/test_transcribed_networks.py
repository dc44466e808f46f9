"""Imported scenarios reproduce the faults of ports, links and host bridges."""

from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.cli import execute
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.scenario.source import parse, to_data
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.draft.model import DraftNode
from _mcast_site.ingest.draft.network import draft

SCENARIO = Path("site.scenario.yaml")
NODE, UPLINK, MEMBERS = "interface Gi1/0/1\n", "interface Port-channel1\n", ("Gi1/0/23", "Gi1/0/24")


def switch(name, node, peer):
    members = "".join(f"interface {port}\n channel-group 1 mode active\n" for port in MEMBERS)
    return (
        f"hostname {name}\nversion 15.2\nvlan 10\nvlan 44\n name cluster\nno ip igmp snooping\n"
        f"{NODE} description {node}\n switchport access vlan 44\n switchport mode access\n"
        f"{UPLINK} description {peer}\n switchport mode trunk\n{members}"
    )


LEFT, RIGHT = switch("left", "n1", "right"), switch("right", "n2", "left")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def imported(**texts):
    """Import files, whose names have "__" in place of a dot, and return the data of the scenario."""
    names = [name.replace("__", ".") for name in texts]
    for name, text in zip(names, texts.values(), strict=True):
        Path(name).write_text(text, encoding="utf-8")
    assert execute(["import", *names, "-o", str(SCENARIO)]) == 0
    return to_data(parse(SCENARIO.read_text(encoding="utf-8"), SCENARIO))


def delivers():
    (plan,) = build_all(SCENARIO)
    return predict(plan).outcome.status is Status.PASSED


def edit(old, new):
    text = SCENARIO.read_text(encoding="utf-8")
    assert old in text
    SCENARIO.write_text(text.replace(old, new), encoding="utf-8")


def cabled(left):
    """Draft a changed left switch with the cabling of the original."""
    old = draft([read(LEFT, "left.cfg"), read(RIGHT, "right.cfg")], vlan=44)
    return draft([read(left, "left.cfg"), read(RIGHT, "right.cfg")], vlan=44, cabling=old.cabling)


@pytest.mark.slow
@pytest.mark.parametrize(
    "change",
    [
        f"{NODE} shutdown\n",
        f"{NODE} no switchport\n",
        f"{NODE} storm-control multicast level 0\n",
        f"{NODE} ip access-group A in\nip access-list extended A\n deny udp any any\n permit ip any any\n",
        f"{NODE} switchport protected\n{UPLINK} switchport protected\n",
        "monitor session 1 destination interface Gi1/0/1\n",
        "vlan 44\n state suspend\n",
        f"{UPLINK} shutdown\n",
        f"{UPLINK} switchport trunk allowed vlan none\n",
        f"{UPLINK} switchport trunk native vlan 44\n",
        "".join(f"interface {port}\n channel-group 1 mode on\n" for port in MEMBERS),
    ],
)
def test_a_port_fault_is_reproduced_after_a_reimport(change):
    imported(left__cfg=LEFT, right__cfg=RIGHT)
    scenario = imported(left__cfg=LEFT + change, right__cfg=RIGHT)
    assert scenario["network"]["nodes"]["n1"]["on"].startswith("left:Gi")
    assert not delivers()


def test_a_shut_member_leaves_the_port_channel_working():
    scenario = imported(left__cfg=f"{LEFT}interface Gi1/0/23\n shutdown\n", right__cfg=RIGHT)
    assert scenario["network"]["links"] == [["left:Port-channel1", "right:Port-channel1"]]
    assert "spanning_tree" not in scenario["network"]
    assert delivers()


def test_parallel_links_are_paired_by_the_ports_that_their_descriptions_name():
    port = "interface Gi1/0/{}\n description {} Gi1/0/{}\n switchport mode trunk\n"
    left = LEFT.partition(UPLINK)[0] + port.format(5, "right", 8) + port.format(6, "right", 7)
    right = RIGHT.partition(UPLINK)[0] + port.format(7, "left", 6) + port.format(8, "left", 5)
    network = imported(left__cfg=left, right__cfg=right)["network"]
    assert [[end[-1] for end in link] for link in network["links"]] == [["5", "8"], ["6", "7"]]
    assert network["spanning_tree"] == "on"


def test_a_port_channel_to_an_mlag_pair_has_one_link_to_each_peer():
    peer = (
        "hostname {0}\nfeature lacp\nfeature vpc\nvlan 44\nvpc domain 1\n"
        "interface port-channel9\n  switchport mode trunk\n  vpc peer-link\n"
        "interface port-channel5\n  description left\n  switchport mode trunk\n  vpc 5\n"
        "interface Ethernet1/9\n  channel-group 9 mode active\n"
        "interface Ethernet1/5\n  channel-group 5 mode active\n"
        "interface Ethernet1/1\n  description at-{0}\n  switchport access vlan 44\n"
    )
    network = imported(
        left__cfg=switch("left", "n1", "spine1 spine2"),
        a__cfg=peer.format("spine1"),
        b__cfg=peer.format("spine2"),
    )["network"]
    assert [[end.partition(":")[0] for end in link] for link in network["links"]] == [
        ["left", "spine1"],
        ["left", "spine2"],
        ["spine1", "spine2"],
    ]
    assert (network["switches"]["spine1"]["mlag_peer"], "spanning_tree" in network) == ("spine2", False)
    assert not build_all(SCENARIO)[0].disconnections


def test_two_nodes_that_name_one_port_give_an_assumption():
    hosts = {f"{name}__interfaces": "auto vmbr0\niface vmbr0\n bridge-ports eno1\n" for name in ("n1", "n3")}
    scenario = imported(left__cfg=switch("left", "n1 n3", "right"), right__cfg=RIGHT, **hosts)
    assert any("n3 could not be connected" in entry["reason"] for entry in scenario["assumptions"])


def test_new_description_does_not_move_link():
    changed = cabled(
        LEFT + f"{NODE} description printer\n switchport access vlan 10\n{UPLINK} description x\n"
    )
    assert [(node.name, node.on, node.vlan) for node in changed.nodes] == [
        ("n1", "left", 10),
        ("n2", "right", 44),
    ]
    assert [link.ports for link in changed.links] == [("Port-channel1", "Port-channel1")]


def test_a_node_moves_to_a_working_port_that_takes_over_its_description():
    moved = f"{NODE} description spare\n shutdown\ninterface Gi1/0/2\n description n1\n"
    assert cabled(f"{LEFT}{moved} switchport access vlan 44\n").nodes[0].port.endswith("1/0/2")
    assert cabled(f"{LEFT}{moved} switchport access vlan 10\n").nodes[0].port.endswith("1/0/1")


def test_extra_host_adds_its_port_and_vlan():
    left = read(f"{LEFT}interface GigabitEthernet1/0/7\n switchport access vlan 10\n", "left.cfg")
    camera = DraftNode(name="camera", on="left", port="GigabitEthernet1/0/7")
    settings = draft([left], vlan=44, hosts=[camera]).switches[0].settings
    assert (settings["ports"][camera.port]["vlan"], list(settings["vlans"])) == (10, ["10", "44"])


# --- hosts: the expected results were measured on Linux 6.1 (see tests/reference) ---------------------------

AWARE = "iface vmbr0\n bridge-ports eno1\n bridge-vlan-aware yes\n bridge-vids 2-4094\n{1}iface vmbr0.44\n{0}"
PLAIN = "iface vmbr0\n bridge-ports eno1\n{1}iface vmbr0.44\n{0}"
UNTAGGED = "iface vmbr0\n bridge-ports eno1\n{0}{1}"
PER_VLAN = "iface vmbr10\n bridge-ports eno1.10\niface vmbr0\n bridge-ports eno1.44\n{0}{1}"
OWN_QUERIER = " bridge-mcquerier 1\n"
VLAN_SNOOPING = " post-up ip link set dev vmbr0 type bridge mcast_vlan_snooping 1\n"


def site(layout, options="", queriers=(), trunk="", vlans=(1, 10, 44)):
    """Two hosts on trunks of a switch that snoops only in the VLANs in which it is the querier."""
    text = "hostname core\nversion 15.2\nip igmp snooping querier query-interval 125\n"
    for vlan in vlans:
        snooping = f"ip igmp snooping vlan {vlan}"
        querier = f"{snooping} querier address 10.{vlan}.0.2\n{snooping} querier\n"
        text += f"vlan {vlan}\n" + (querier if vlan in queriers else f"no {snooping}\n")
    text += "interface Vlan44\n ip address 10.44.0.2 255.255.255.0\n"
    text = text.replace("vlan 44\n", "vlan 44\n name cluster\n", 1)
    files = {}
    for number in (1, 2):
        text += f"interface Gi1/0/{number}\n description n{number}\n switchport mode trunk\n{trunk}"
        stanzas = layout.format(f" address 10.44.0.1{number}/24\n", options)
        files[f"n{number}__interfaces"] = f"auto vmbr0 vmbr0.44 vmbr10\n{stanzas}"
    return {"core__cfg": text, **files}


@pytest.mark.parametrize(
    ("files", "works"),
    [
        (site(AWARE), True),
        (site(AWARE, queriers=[10]), False),
        (site(AWARE, queriers=[10, 44]), True),
        (site(AWARE, OWN_QUERIER), False),
        (site(AWARE, VLAN_SNOOPING, [10]), True),
        (site(AWARE, VLAN_SNOOPING + OWN_QUERIER), True),
        (site(AWARE, " bridge-mcsnoop 0\n", [10]), True),
        (site(AWARE.replace("2-4094", "44"), queriers=[10]), True),
        (site(AWARE.replace("2-4094", "10")), False),
        (site(AWARE + "iface eno1.10\n", queriers=[10]), True),
        (site(PLAIN, queriers=[10]), False),
        (site(PLAIN, OWN_QUERIER), False),
        (site(UNTAGGED, queriers=[1], trunk=" switchport trunk native vlan 44\n"), False),
        (site(UNTAGGED, trunk=" switchport trunk native vlan 44\n"), True),
        (site(PER_VLAN, queriers=[10]), True),
        (site(PER_VLAN, OWN_QUERIER), True),
    ],
)
def test_host_bridges_behave_as_on_a_real_kernel(files, works):
    imported(**files)
    assert delivers() is works


@pytest.mark.parametrize("has_key", [True, False], ids=["new import", "stored import"])
def test_bridge_on_a_vlan_interface_keeps_its_querier_state_in_that_vlan(has_key):
    imported(**site(PER_VLAN, OWN_QUERIER))
    if not has_key:
        lines = SCENARIO.read_text().splitlines(keepends=True)
        kept = [line for line in lines if "vlan_snooping: on" not in line]
        assert len(kept) < len(lines)
        SCENARIO.write_text("".join(kept))
    (plan,) = build_all(SCENARIO)
    bridges = [switch for switch in plan.switches if switch.chassis == "n1-vmbr0"]
    assert [(bridge.vlan, bridge.querier_group) for bridge in bridges] == [(44, "")]


def test_equivalent_vlans_are_grouped_without_losing_the_querier():
    scenario = imported(**site(AWARE, queriers=[77, 78], vlans=range(1, 101)))
    assert list(scenario["network"]["switches"]["core"]["vlans"]) == ["1", "2", "44", "77"]
    assert not delivers()


def test_other_bridges_on_the_uplink_are_drafted():
    network = imported(**site(PER_VLAN))["network"]
    assert list(network["switches"]["n1-vmbr10"]["vlans"]) == ["10"]


def test_forward_rules_of_docker_filter_guests_but_not_hosts():
    rules = (
        "*filter\n:INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]\n:OUTPUT ACCEPT [0:0]\n:DOCKER - [0:0]\n"
        '-A FORWARD -o docker0 -j DOCKER\n-A FORWARD -j LOG --log-prefix "hunter2"\nCOMMIT\n'
    )
    imported(**site(PER_VLAN), n1__iptables=rules)
    assert "hunter2" not in SCENARIO.read_text(encoding="utf-8")
    assert delivers()
    edit("  nodes:\n", "  nodes:\n    guest: {on: n1-vmbr0, vlan: 44}\n")
    assert not delivers()


EARLIER_DRAFT = """\
scenario: The cluster
source: imported from device configurations
duration: 600s
network:
  subnet: 10.44.0.0/24
  switches:
    core: {profile: cisco-catalyst, vlans: {44: {snooping: off, address: 10.44.0.2}}}
    n1-vmbr0:
      profile: linux-bridge
    n2-vmbr0:
      profile: linux-bridge
  nodes:
    n1: {on: n1-vmbr0, address: 10.44.0.11}
    n2: {on: n2-vmbr0, address: 10.44.0.12}
    guest: {on: n2-vmbr0}  # added by hand
  links:
    - {between: [core, n1-vmbr0], vlan: 44, impair: {delay: 10ms}}  # a long cable
    - {between: [core, n2-vmbr0], vlan: 44}
traffic:
  totem: {group: 239.192.3.20}
expect:
  - {deliver: totem, result: all}
"""


@pytest.mark.slow
def test_a_draft_of_an_earlier_release_is_upgraded_with_its_edits():
    SCENARIO.write_text(EARLIER_DRAFT, encoding="utf-8")
    assert delivers()
    network = imported(**site(AWARE, queriers=[10]))["network"]
    assert network["nodes"]["guest"] == {"on": "n2-vmbr0", "vlan": 44}
    assert network["links"][0]["impair"] == {"delay": "10ms"}
    assert not delivers()
    upgraded = SCENARIO.read_text(encoding="utf-8")
    assert "}  # a long cable" in upgraded
    imported(**site(AWARE, queriers=[10]))
    assert SCENARIO.read_text(encoding="utf-8") == upgraded


@pytest.mark.parametrize(
    ("old", "new", "subject"),
    [
        ("n2-vmbr0], vlan: 44}", "n2-vmbr0], vlan: 44, mtu: 1400}", "VLANs of n2-vmbr0"),
        ("snooping: off,", "snooping: off, router_ports: [p1],", "ports of the switches"),
    ],
)
def test_wiring_that_cannot_be_upgraded_is_reported(old, new, subject):
    SCENARIO.write_text(EARLIER_DRAFT.replace(old, new), encoding="utf-8")
    scenario = imported(**site(AWARE, queriers=[10]))
    assert subject in [entry.get("text") for entry in scenario["assumptions"]]


BOND = (
    "iface bond0\n bond-slaves eno1 eno2\n bond-mode active-backup\n bond-miimon 100\niface bond0.44\n{0}{1}"
)


@pytest.mark.parametrize("layout", [AWARE, PER_VLAN, BOND], ids=["aware", "per-vlan", "bond"])
@pytest.mark.parametrize("name", ["core__cfg", "n1__interfaces"])
def test_reimporting_one_file_keeps_the_network(layout, name):
    files = site(layout)
    network = imported(**files)["network"]
    assert imported(**{name: files[name]})["network"] == network


def test_a_scenario_with_numbered_ports_keeps_its_router_ports():
    files = site(AWARE)
    files["core__cfg"] += "ip igmp snooping vlan 44 mrouter interface Gi1/0/2\n"
    SCENARIO.write_text(EARLIER_DRAFT + 'timeline:\n  - {at: 9s, link_down: "core:p1"}\n', encoding="utf-8")
    core = imported(**files)["network"]["switches"]["core"]
    assert (core["vlans"]["44"]["router_ports"], "ports" in core) == (["n2-vmbr0"], False)
