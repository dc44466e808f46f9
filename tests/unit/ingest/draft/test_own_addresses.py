"""A switch's own address in the cluster's VLAN, and the addresses of nodes beside it."""

import pytest
from click.testing import CliRunner

from _mcast.plan.build import build_all
from _mcast_site.cli.configs.importing import command

SWITCH = """\
hostname {name}
vlan 44
 name cluster
interface GigabitEthernet0/1
 description {node}
 switchport access vlan 44
interface Vlan44
 ip address {address} 255.255.255.0
"""
CLUSTER = """\
totem {
  version: 2
  transport: udp
  cluster_name: ab
}
nodelist {
  node {
    ring0_addr: 10.0.44.11
    name: a
  }
  node {
    ring0_addr: 10.0.44.12
    name: b
  }
}
"""


@pytest.mark.parametrize(
    ("addresses", "cluster", "written"),
    [
        (("10.0.44.2", "10.0.44.3"), True, 2),
        (("10.0.44.1", "10.0.44.1"), True, 0),  # a gateway that both have
        (("10.0.44.2", "10.9.9.3"), True, 1),  # outside of the subnet
        (("10.0.44.1", "10.0.44.2"), False, 2),  # the nodes get others
    ],
)
def test_switch_address_is_written_only_if_it_cannot_conflict(tmp_path, addresses, cluster, written):
    files = [tmp_path / f"{node}.cfg" for node in "ab"]
    for path, address in zip(files, addresses, strict=True):
        text = SWITCH.format(name=f"of-{path.stem}", node=path.stem, address=address)
        path.write_text(text, encoding="utf-8")
    if cluster:
        files.append(tmp_path / "corosync.conf")
        files[-1].write_text(CLUSTER, encoding="utf-8")
    scenario = tmp_path / "x.scenario.yaml"
    CliRunner().invoke(
        command, [*map(str, files), "-o", str(scenario)], standalone_mode=False, catch_exceptions=False
    )
    assert scenario.read_text(encoding="utf-8").count("vlans: {44: {address: ") == written
    assert build_all(scenario)


def test_no_node_gets_the_address_of_a_switch_or_querier(drafted_alone):
    asks = "ip igmp snooping querier address 10.0.44.{0}\n"
    network = drafted_alone(
        one=SWITCH.format(name="one", node="a", address="10.0.44.103") + asks.format(101),
        two=SWITCH.format(name="two", node="b", address="10.0.44.1") + asks.format(102),
    )
    assert [node["address"] for node in network["nodes"].values()] == ["10.0.44.104", "10.0.44.105"]


def test_subnet_falls_back_to_querier_address(drafted_alone):
    text = SWITCH.format(name="one", node="a", address="1").replace("ip address 1 255.255.255.0", "shutdown")
    network = drafted_alone(one=f"{text}ip igmp snooping querier address 192.0.2.101\n")
    assert (network["subnet"], network["nodes"]["a"]["address"]) == ("192.0.2.0/24", "192.0.2.102")


@pytest.mark.slow
def test_many_node_addresses_do_not_collide_with_switches(tmp_path):
    ports = "".join(
        f"interface GigabitEthernet{1 + number // 48}/0/{1 + number % 48}\n"
        f" description node-{number}\n switchport access vlan 44\n"
        for number in range(180)
    )
    for name, more in (("a", ports + "ip igmp snooping querier address 10.0.44.2\n"), ("b", "")):
        text = SWITCH.format(name=f"of-{name}", node=name, address="10.0.44.1")
        (tmp_path / f"{name}.cfg").write_text(text + more, encoding="utf-8")
    scenario = tmp_path / "x.scenario.yaml"
    files = (str(tmp_path / "a.cfg"), str(tmp_path / "b.cfg"))
    CliRunner().invoke(command, [*files, "-o", str(scenario)], standalone_mode=False, catch_exceptions=False)
    (plan,) = build_all(scenario)
    assert len({device.address for device in (*plan.hosts, *plan.switches)}) == 182 + 2
