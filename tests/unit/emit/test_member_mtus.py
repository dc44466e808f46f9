"""AOS-CX configures the MTU of a LAG on its members."""

import pytest

from _mcast.scenario.loader import load
from _mcast_site.emit.hosts import commands_between
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.switchports import switchports

CONFIGURATION = """\
!Version ArubaOS-CX FL.10.10.1000
hostname rack
interface lag 1
    no shutdown
    vlan access 1
    {lag}
interface 1/1/1
    no shutdown
    mtu 9198
    lag 1
interface 1/1/2
    {member}
    lag 1
"""
SCENARIO = """\
scenario: A bond on a LAG
source: a test
duration: 10s
network:
  switches:
    sw: {profile: PROFILE, ports: {lag1: {members: [1/1/1, 1/1/2], lacp: active, mtu: SIZE}}}
  nodes:
    a: {bond: {mode: 802.3ad, on: ["sw:1/1/1", "sw:1/1/2"]}}
    b: {on: sw}
traffic: {data: {group: 239.1.1.1, rate: 1/s}}
expect: [{deliver: data, result: all}]
"""


@pytest.mark.parametrize(
    ("lag", "member", "expected"),
    [
        ("", "mtu 9198", 9198),
        ("", "mtu 9000", 9000),
        ("", "no shutdown", 1500),
        ("", "shutdown", 9198),
        ("mtu 9198", "no shutdown", 1500),
    ],
)
def test_lag_has_the_smallest_mtu_of_its_enabled_members(lag, member, expected):
    configuration = read(CONFIGURATION.format(lag=lag, member=member))
    assert switchports(configuration.device)["lag 1"].mtu == expected


@pytest.mark.parametrize(("profile", "ports"), [("aruba-cx", ["1/1/1", "1/1/2"]), ("cisco-nxos", ["lag1"])])
def test_mtu_is_set_on_the_members_only_where_a_lag_has_no_such_command(tmp_path, profile, ports):
    scenarios = []
    for size in ("1500", "9000"):
        file = tmp_path / f"{size}.scenario.yaml"
        file.write_text(SCENARIO.replace("PROFILE", profile).replace("SIZE", size), encoding="utf-8")
        scenarios.append(load(file).variants[0].scenario)
    (switch,) = commands_between(*scenarios)
    assert [step.lines[0] for step in switch.steps.steps] == [f"interface {port}" for port in ports]
