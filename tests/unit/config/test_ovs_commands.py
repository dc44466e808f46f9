"""The ``ovs-vsctl`` commands that a scenario may contain."""

import pytest

from _mcast.config.linux_commands import parse_command
from _mcast.config.ovs_commands import created_bridges
from _mcast.engine.netns.hosts import commands, required_tools
from _mcast.engine.netns.switches import vswitchd
from _mcast.errors import HostError
from _mcast.plan.build import build_all

SCENARIO = """\
scenario: Open vSwitch
source: a test
duration: 1s
network:
  switches: {sw: {profile: class-d}}
  nodes: {n1: {on: sw, linux: {commands: [ovs-vsctl add-br br0]}}, n2: {on: sw}}
traffic: {one: {group: 239.192.0.1}}
expect: [{deliver: one, result: all}]
"""


def test_bridges_bonds_and_their_settings_are_accepted():
    command = parse_command(
        "ovs-vsctl --may-exist add-br br0 -- add-bond br0 bond0 eno1 eno2 lacp=active trunks=10,20 "
        "-- set Bridge br0 other_config:rstp-priority=4096 -- clear Port bond0 tag -- del-port br0 eno3"
    )
    assert created_bridges(command.argv[1:]) == ["br0"]


@pytest.mark.parametrize(
    "arguments",
    [
        "",
        "--db=unix:other.sock add-br br0",
        "--log-file=log add-br br0",
        "add-br ../br0",
        "add-br br0 -- set-controller br0 unix:controller.sock",
        "set Open_vSwitch . other_config:dpdk-init=true",
        "set Bridge br0 datapath_type=system",
        "set Bridge br0 other_config={a=b}",
        "set Interface eno1 options:tx_pcap=frames.pcap",
        "set Interface eno1 type=internal",
        "add-port br0 eno1 qos=@id",
        "clear Bridge br0 datapath_type",
    ],
)
def test_other_options_tables_and_columns_are_rejected(arguments):
    with pytest.raises(ValueError, match=r"not allowed|valid"):
        parse_command(f"ovs-vsctl {arguments}")


def test_command_is_not_run_without_a_private_daemon(monkeypatch):
    monkeypatch.setattr(commands, "run_program", pytest.fail)
    (result,) = commands.run_commands([parse_command("ovs-vsctl add-br br0")])
    assert result.error


def test_missing_daemon_is_reported_with_its_package(tmp_path, monkeypatch):
    monkeypatch.setattr(vswitchd, "find_tool", lambda _: None)
    file = tmp_path / "a.scenario.yaml"
    file.write_text(SCENARIO)

    with pytest.raises(HostError) as raised:
        required_tools.check_tools(*build_all(file))

    assert raised.value.cure == "apt-get install openvswitch-switch"
