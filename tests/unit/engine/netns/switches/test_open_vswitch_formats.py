"""The database columns for the settings of Open vSwitch, and the parser of its mdb/show output."""

from dataclasses import replace
from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.engine.netns.switches import vswitchd
from _mcast.engine.netns.switches.open_vswitch import bridge_settings, parse_groups
from _mcast.errors import HostError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.snooping_config import RelayTo
from _mcast.scenario.profiles import DataPlane
from support.fakes.factory import plan

OLD = """\
 port  VLAN  GROUP                Age
    2     0  239.1.1.1         170
    1     0  querier             5
    1     0  ff02::1:ff87:bdc1   0
    3     0  ff15::1             9
"""
NEW = """\
 port  VLAN  protocol  GROUP                Age
    2     0  IGMPv2    239.1.1.1            170
    1     0            querier                5
"""


def test_groups_and_router_ports_are_parsed_in_both_formats() -> None:
    member, router = (2, IPv4Address("239.1.1.1")), (1, None)
    discovery = (1, IPv6Address("ff02::1:ff87:bdc1"))  # of neighbour discovery, and pruned like any other
    assert parse_groups(OLD) == (router, member, discovery, (3, IPv6Address("ff15::1")))
    assert parse_groups(NEW) == (router, member)
    assert parse_groups(OLD.splitlines()[0]) == ()


def test_snooping_settings_map_to_database_columns() -> None:
    switch = plan().switches[0]
    ports = [port.name for port in switch.ports]
    behaviour = replace(
        switch.behaviour[Dialect.IGMP],
        snooping=True,
        unregistered=Unregistered.ROUTER_PORTS,
        membership_interval_s=300.0,
        static_router_ports=(ports[0],),
        relay_reports_to=RelayTo.ROUTER_PORTS,
    )
    settings = bridge_settings(switch, behaviour)
    assert settings.snooping
    assert settings.other_config == {
        "mcast-snooping-aging-time": "300",
        "mcast-snooping-table-size": "2048",
        "mcast-snooping-disable-flood-unregistered": "true",
    }
    flags = ("mcast-snooping-flood", "mcast-snooping-flood-reports")
    assert [settings.ports[ports[0]][flag] for flag in flags] == ["true", "true"]
    assert [settings.ports[ports[1]][flag] for flag in flags] == ["false", "false"]
    flooding = bridge_settings(
        switch, replace(behaviour, unregistered=Unregistered.FLOOD, relay_reports_to=RelayTo.ALL)
    )
    assert flooding.other_config["mcast-snooping-disable-flood-unregistered"] == "false"
    assert [flooding.ports[ports[1]][flag] for flag in flags] == ["false", "true"]


def test_missing_program_error_names_package_and_workaround(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        vswitchd, "find_tool", lambda tool: None if tool == "ovs-vswitchd" else f"/bin/{tool}"
    )
    emulated = plan()
    vswitchd.check_tools(emulated)
    first = replace(emulated.switches[0], data_plane=DataPlane.OPENVSWITCH)
    with pytest.raises(HostError) as caught:
        vswitchd.check_tools(replace(emulated, switches=(first, *emulated.switches[1:])))
    assert f"{first.name} is a native Open vSwitch and requires" in caught.value.missing
    assert caught.value.cure == "apt-get install openvswitch-switch, or set emulated: on for the switch"
