"""The survey before a run on a real switch tells the switch's own frames from those of other hosts."""

from types import SimpleNamespace

import pytest
from scapy.layers.inet import IP, UDP
from scapy.layers.l2 import LLC, SNAP, Dot3, Ether

from _mcast.engine.common.real_switch import RealSwitch
from _mcast.engine.netns.external.survey import Survey

MAC = "02:00:00:00:00:01"
QUERY = Ether(src=MAC, dst="01:00:5e:00:00:01") / IP(src="10.0.0.1", dst="224.0.0.1", proto=2, ttl=1)
QUERY /= bytes.fromhex("1164ee9b00000000")
PIM_HELLO = Ether(src=MAC, dst="01:00:5e:00:00:0d") / IP(src="10.0.0.1", dst="224.0.0.13", proto=103, ttl=1)
BROADCAST = Ether(src=MAC, dst="ff:ff:ff:ff:ff:ff") / IP(src="192.0.2.1", dst="255.255.255.255")
DHCP = BROADCAST / UDP(sport=68, dport=67)


def surveyed(packets, switch_macs=()):
    survey = Survey(lambda _: False, switch_macs)
    for packet in packets:
        survey.observe(SimpleNamespace(data=bytes(packet), port="eth1", vlan=0))
    return survey


@pytest.mark.parametrize(("packets", "counts"), [([QUERY], (1, 0)), ([QUERY, PIM_HELLO], (0, 1))])
def test_querier_counts_as_another_host_only_if_it_runs_a_routing_protocol(packets, counts):
    survey = surveyed(packets)
    assert (len(survey.queriers), len(survey.other_hosts)) == counts


@pytest.mark.parametrize(
    ("packet", "hosts"),
    [
        (Ether(src=MAC, dst="ff:ff:ff:ff:ff:ff", type=0x8899), 0),
        (Ether(src=MAC, dst="ab:00:00:02:00:00", type=0x6002), 0),
        (Dot3(src=MAC, dst="00:e0:2b:00:00:00") / LLC() / SNAP(OUI=0x00E02B, code=0xBB), 0),
        (BROADCAST / UDP(sport=5678, dport=5678), 0),
        (Dot3(src=MAC, dst="ff:ff:ff:ff:ff:ff") / LLC() / SNAP(OUI=0, code=0x0806), 1),
        (Ether(src=MAC, dst="ff:ff:ff:ff:ff:ff", type=0x8892), 1),
        (DHCP, 1),
    ],
    ids=["realtek", "mop", "edp", "mndp", "arp-over-snap", "profinet", "dhcp"],
)
def test_only_link_protocols_are_ignored(packet, hosts):
    assert len(surveyed([packet]).other_hosts) == hosts


def test_address_that_the_mapping_attributes_to_the_switch_is_not_a_host():
    switch = RealSwitch.parse(f"sw1:n1=eth1,switch-mac={MAC}")
    assert switch.interfaces == {"n1": "eth1"}
    assert not surveyed([DHCP], switch.macs).other_hosts
