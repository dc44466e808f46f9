"""What ``mcast read`` learns from a switch's configuration."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.facts.snooping import Snooping
from _mcast_site.ingest.outputs.read import read

CONFIGURATION = """hostname access-1
ip igmp snooping
{extra}
vlan 100
interface GigabitEthernet1/0/1
 switchport mode access
 switchport access vlan 100
interface GigabitEthernet1/0/2
 switchport mode access
 switchport access vlan 100
end
"""


@pytest.mark.parametrize(
    ("extra", "on", "querier"),
    [
        ("!", True, False),
        ("no ip igmp snooping vlan 100", False, False),
        ("ip igmp snooping querier", True, True),
    ],
)
def test_snooping_and_querier_of_a_vlan(extra, on, querier):
    reading = read(CONFIGURATION.format(extra=extra))
    assert [section.name for section in reading.sections] == ["configuration (Cisco IOS or IOS-XE)"]
    assert [
        (one.where, one.vlan, one.on, one.querier) for one in reading.facts if isinstance(one, Snooping)
    ] == [("access-1", "100", on, querier)]


def test_command_output_next_to_configuration_is_preserved():
    output = "n2 : multicast, xmt/rcv/%loss = 600/264/56%, min/avg/max/std-dev = 0.047/0.074/0.105/0.029\n"
    reading = read(CONFIGURATION.format(extra="!") + "\n" + output)
    assert len(reading.sections) == 2


def test_short_fragment_is_not_treated_as_configuration():
    text = "interface GigabitEthernet1/0/1\n switchport access vlan 100\n"
    assert not read(text).facts


def test_switch_without_querier_is_a_possible_cause():
    (cause,) = diagnose(read(CONFIGURATION.format(extra="!")).facts)
    assert cause.kind.key == "snooping-without-querier"
    assert diagnose(read(CONFIGURATION.format(extra="ip igmp snooping querier")).facts) == ()


TRUNK = """hostname {here}
vlan 10
vlan 44
interface GigabitEthernet1/0/1
 description {node} eth1
 switchport access vlan 44
interface GigabitEthernet1/0/24
 description {there} Gi1/0/24
 switchport trunk allowed vlan {allowed}
 switchport mode trunk
"""
SILENT = """root@a1:~# omping a1 b1
b1 : waiting for response msg

b1 : response message never received
"""


@pytest.mark.parametrize(("allowed", "lacks"), [("10", True), ("10,44", False)])
def test_trunk_missing_vlan_used_at_both_ends_is_a_cause(allowed, lacks):
    one = TRUNK.format(here="east", node="a1", there="west", allowed=allowed)
    other = TRUNK.format(here="west", node="b1", there="east", allowed="10,44")
    configured = (*read(one).facts, *read(other).facts)
    assert (diagnose((*configured, *read(SILENT).facts))[0].key == "trunk-lacks-vlan") is lacks
    assert "trunk-lacks-vlan" not in [cause.key for cause in diagnose(configured)], "nothing was lost"
