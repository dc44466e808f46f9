"""A result omits the assumptions about multicast only if multicast cannot affect it."""

import json
from pathlib import Path

import pytest

from _mcast.errors import ExitCode

FILE = "site.scenario.yaml"
SCENARIO = """\
scenario: An imported network
source: a test
network:
  switches: {sw1: {snooping: off}}
  nodes: {n: {count: 2, on: sw1}}
assumptions:
  - {kind: guess, code: snooping-state, file: sw1.cfg, reason: snooping is guessed}
"""
KNET = "traffic: {ring: {corosync: all, transport: knet}}\nexpect: [{cluster: ring, at: 20s, ring: whole}]\n"
MESH = """\
traffic: {test: {mesh: all, group: 239.1.2.3}}
expect: [{deliver: test, by: unicast, until: 5s, result: all}]
"""
SWITCH = """\
hostname sw1
vlan 10
 name cluster
ip igmp snooping frobnicate
ipv6 mld snooping frobnicate
interface GigabitEthernet1/0/1
 description n1
 switchport access vlan 10
 ip igmp filter 7
 service-policy input igmp
interface GigabitEthernet1/0/2
 description n2
 switchport access vlan 10
"""


@pytest.fixture(autouse=True)
def _in_tmp_path(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("traffic", [KNET, MESH], ids=["knet", "mesh"])
def test_unicast_result_lists_multicast_assumptions_only_on_request(mcast, traffic):
    Path(FILE).write_text(SCENARIO + traffic, encoding="utf-8")
    for command in ("predict", "check"):
        assert "snooping is guessed" not in mcast(command, FILE).out
        assert "snooping is guessed" in mcast(command, FILE, "--all-assumptions").out
    result = mcast("predict", FILE, "--strict", "--json")
    data = json.loads(result.out)
    assert result.code is ExitCode.PASSED
    assert (data["assumptions"], [item["code"] for item in data["omitted_assumptions"]]) == (
        [],
        ["snooping-state"],
    )


@pytest.mark.parametrize(
    "traffic",
    [
        pytest.param(KNET.replace("knet", "udp"), id="multicast-transport"),
        pytest.param(KNET.replace("knet", "udpu, except: {n2: {transport: udp}}"), id="one-multicast-node"),
        pytest.param(MESH.replace("unicast", "multicast"), id="multicast-evaluated"),
        pytest.param(MESH.replace("239.1.2.3", "'ff15::1'"), id="neighbour-discovery"),
        pytest.param(MESH + "timeline: [{at: 1s, impair: {from: sw1, to: n1, rate: 10Mbit/s}}]", id="rate"),
        pytest.param(MESH.replace("all}]", "all}, {switch: sw1, at: 1s, router_ports: []}]"), id="tables"),
    ],
)
def test_multicast_assumption_is_listed_if_multicast_can_matter(mcast, traffic):
    Path(FILE).write_text(SCENARIO + traffic, encoding="utf-8")
    data = json.loads(mcast("predict", FILE, "--json").out)
    assert "snooping-state" in [item["code"] for item in data["assumptions"]]
    assert "omitted_assumptions" not in data


def test_assumption_without_code_is_always_listed(mcast):
    Path(FILE).write_text(SCENARIO.replace("code: snooping-state, ", "") + KNET, encoding="utf-8")
    assert mcast("predict", FILE, "--strict").code is ExitCode.UNVERIFIED


def test_only_igmp_commands_of_an_imported_switch_are_omitted(mcast):
    nodes = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2))
    totem = "totem {\nversion: 2\ncluster_name: test\ntransport: knet\n}\n"
    Path("corosync.conf").write_text(f"{totem}nodelist {{\n{nodes}}}\n", encoding="utf-8")
    Path("sw1.cfg").write_text(SWITCH, encoding="utf-8")
    assert mcast("import", "sw1.cfg", "corosync.conf", "-o", FILE).code is ExitCode.PASSED
    data = json.loads(mcast("predict", FILE, "--json").out)
    listed, omitted = (
        {item.get("text") for item in data[key]} for key in ("assumptions", "omitted_assumptions")
    )
    assert omitted == {"ip igmp snooping frobnicate", "ip igmp filter 7"}
    assert {"ipv6 mld snooping frobnicate", "service-policy input igmp"} <= listed
