"""Configuration commands name only interfaces that exist, or that an earlier command creates."""

import re

import pytest
from pydantic import TypeAdapter

from _mcast.scenario.sections.network import Network
from _mcast.scenario.source import parse, to_data
from _mcast_site.api.importing import imported_text
from _mcast_site.emit import data
from _mcast_site.emit.model import ChangeKind
from _mcast_site.emit.network import commands_for_changes
from _mcast_site.site_options import SiteOptions

JUNOS = """\
set version 12.3R12.4
set system host-name rack1
set interfaces ge-0/0/0 unit 0 family ethernet-switching vlan members ring
set protocols igmp-snooping vlan all
set vlans ring vlan-id 44
"""
ROUTED = (
    "set interfaces vlan unit {0} family inet address 10.44.0.2/24\nset vlans ring l3-interface vlan.{0}\n"
)
FIXED_NAME = re.compile(
    r"(?:vlan\.|irb\.|unit |\bve |Vlanif|Vlan-interface ?)\{vlan\}|\b(?:eth|vmbr|bond|br|swp)\d"
)
"""Matches an interface name that is derived from the VLAN ID without being created, or that is a constant."""


@pytest.mark.parametrize("name", data.names())
def test_templates_do_not_assume_an_interface_name(name):
    platform = data.platform(name)
    commands = "\n".join(
        way.lines + way.undo + way.proof for ways in platform.changes.values() for way in ways
    )
    assert not FIXED_NAME.search(commands)
    assert ("{unit}" in commands) == bool(platform.ways(ChangeKind.VLAN_INTERFACE_CREATED))


def querier_commands(folder, text):
    """Return the commands that enable a querier in VLAN 44 of an imported switch."""
    (folder / "rack1.cfg").write_text(text)
    network = to_data(parse(imported_text([str(folder / "rack1.cfg")], SiteOptions(vlan=44)), folder))[
        "network"
    ]
    before = TypeAdapter(Network).validate_python(network)
    (switch,) = network["switches"].values()
    switch["vlans"]["44"]["querier"] = True
    (part,) = commands_for_changes(before, TypeAdapter(Network).validate_python(network))
    return [line for step in part.steps.steps for line in step.lines]


def test_missing_routed_interface_is_created_before_the_querier(tmp_path):
    assert querier_commands(tmp_path, JUNOS) == [
        "set interfaces vlan unit 44 family inet address ADDRESS/LENGTH",
        "set vlans ring l3-interface vlan.44",
        "set protocols igmp interface vlan.44",
    ]


@pytest.mark.parametrize("unit", [0, 10, 44])
def test_querier_uses_the_configured_routed_interface(tmp_path, unit):
    commands = querier_commands(tmp_path, JUNOS + ROUTED.format(unit))
    assert commands == [f"set protocols igmp interface vlan.{unit}"]
