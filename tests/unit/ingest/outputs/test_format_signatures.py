"""A reader claims a text only if its command or its distinctive lines identify the format."""

import textwrap

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.facts.snooping import Members, RouterPorts, Snooping
from _mcast_site.ingest.outputs.read import read

LLDP = """\
Local Intf: Gi1/0/24
Chassis id: 0200.0000.0007
Port id: Gi1/0/23
System Name: core

Time remaining: 95 seconds
Vlan ID: 40
"""
SNOOPING_OFF = """\
edge#show ip igmp snooping vlan 40
Vlan 40:
--------
IGMP snooping : Disabled
edge#show ip igmp snooping querier
Vlan      IP Address     IGMP Version   Port
--------------------------------------------
root@n1:~# omping -c 600 -i 1 -q n1 n2
n2 :   unicast, xmt/rcv/%loss = 600/600/0%, min/avg/max/std-dev = 0.081/0.172/0.301/0.032
n2 : multicast, xmt/rcv/%loss = 600/0/100%, min/avg/max/std-dev = 0.000/0.000/0.000/0.000
"""
INTERFACE = (
    "interface GigabitEthernet1/0/1\n description n1\n switchport access vlan 40\n switchport mode access\n"
)
UNRELATED = {
    "show crypto session": "Interface: Tunnel7\nGroup: branches\nSession status: UP-ACTIVE\n",
    "show access-session": "Vlan Group:  Vlan: 40\n",
    "show vlans": "VLAN ID: 40 (IEEE 802.1Q Encapsulation)\n   Protocols Configured: IP\n",
    "show vlan members": "Vlan   Ports   Status\n40     Gi1/0/1 active\n",
    "show ldp overview": "Instance: master\n  Router ID: 192.0.2.1\n",
    "show spanning-tree": "VLAN 40:\nGi0/0/0/1\n",
    "monitor interface": "Interface : TenGigE0/0/0/1\nState : up\n",
    "show policy": "Dynamic (active)\n  Metric Type: IGP\n",
    "show telemetry receiver": "Port: 4000\nState: Connected\n",
    "show mpls ldp parameters": "Protocol version: 1\nSession hold time: 180 sec\n",
    "show avc sd-service info": "Device ID: edge.example.org\nIP : 192.0.2.9\n",
    "show udld": "Device ID: 020000000007\nPort ID: Gi1/0/7\n",
    "show fabric": "0     UP       1/2/3        0\n",
    "show ip interface": "Vlan40 is up, line protocol is up\n  Input ACL: permit IGMP\n",
}


def fact_types(text):
    return {type(fact).__name__ for fact in read(text).facts}


@pytest.mark.parametrize("prompt", ["", "edge#show lldp neighbors detail\n"])
@pytest.mark.parametrize("margin", ["", "      "])
def test_lldp_detail_yields_only_neighbours(prompt, margin):
    assert fact_types(textwrap.indent(prompt + LLDP, margin)) == {"LldpNeighbour"}


@pytest.mark.parametrize(
    "extra", [f"edge#show lldp neighbors detail\n{LLDP}", f"edge#show run int Gi1/0/1\n{INTERFACE}"]
)
def test_output_without_snooping_state_does_not_change_the_causes(extra):
    def causes(*texts):
        facts = [fact for text in texts for fact in read(text).facts]
        return [(cause.key, cause.score) for cause in diagnose(facts)]

    assert causes(SNOOPING_OFF, extra) == causes(SNOOPING_OFF) != []


@pytest.mark.parametrize("command", UNRELATED)
def test_unrelated_output_is_listed_as_unrecognised(command):
    text = UNRELATED[command]
    for parsed in (read(text), read(f"sw1#{command}\n{text}"), read(text, command=command)):
        assert parsed.sections == ()
        assert [line.text for line in parsed.unknown] == text.splitlines()


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Vlan ID: 40\nQuerier: Disabled\n", Snooping),
        ("sw1# sh ip igmp snooping vlan 40\nVlan ID: 40\n", Snooping),
        ("VLAN ID : 40\nVLAN Name : ring\nIGMP is not enabled\n", Snooping),
        ("Interface: Vlan40\nGroup: 239.1.1.1\n", Members),
        ("Vlan    ports\n----    -----\n  40    Gi1/0/1\n", RouterPorts),
        ("sw1#show clock\n12:00:00 UTC\n\nVlan ID: 40\nQuerier: Disabled\n", Snooping),
    ],
)
def test_fragment_is_identified_by_its_command_or_its_lines(text, expected):
    assert expected.__name__ in fact_types(text)


def test_signature_below_the_next_prompt_does_not_identify_the_output():
    parsed = read("Vlan ID: 40\nsw2#show ip igmp snooping\nVlan ID: 50\nQuerier: Enabled\n")
    assert [(fact.where, fact.vlan) for fact in parsed.facts] == [("sw2", "50")]


@pytest.mark.parametrize(
    ("text", "has_snooping"),
    [
        (INTERFACE, False),
        (INTERFACE.replace("\n ", "\n"), False),
        (f"sw1#show running-config | section 40\nvlan 40\n name ring\n{INTERFACE}", False),
        (f"sw1#show running-config\n{INTERFACE}", True),
        (f"hostname sw1\n{INTERFACE}", True),
        (f"sw1#show run | include 40\nip igmp snooping vlan 40 querier\n{INTERFACE}", True),
    ],
)
def test_snooping_defaults_do_not_apply_to_a_configuration_excerpt(text, has_snooping):
    found = fact_types(text)
    assert "PortTable" in found
    assert ("Snooping" in found) == has_snooping


QUORUM = "Nodes:            1\nQuorate:          No\n"


@pytest.mark.parametrize(
    "text",
    [
        "root@n1:~# docker info | grep -A7 Swarm\n Swarm: active\n  Managers: 3\n  Nodes: 3\n",
        "Swarm: active\nNodes: 3\n",
        "Cluster information\nNodes: 3\nQuorum: 2\n",
        "root@n1:~# sudo gluster volume quota v list\nVolume: v\n\nStatus: inactive\n",
        f"root@n1:~# ssh n2 /usr/bin/otherctl status\n{QUORUM}",
    ],
)
def test_output_of_other_cluster_software_has_no_reader(text):
    result = read(text)
    assert not result.sections
    assert result.unknown


@pytest.mark.parametrize(
    "text",
    [
        QUORUM,
        "root@n1:~# pvecm status | grep Nodes\nNodes:            1\n",
        f"root@n1:~# docker exec n2 corosync-quorumtool\n{QUORUM}",
        f"root@n1:~# ./report.sh --all\n{QUORUM}",
        f"root@n1:~# docker info\n Nodes: 3\nroot@n1:~# cat status\n{QUORUM}",
        f"root@n1:~# docker info\n Nodes: 3\n\nAnd this is what the cluster shows at the moment:\n{QUORUM}",
    ],
)
def test_quorum_status_is_read_through_wrappers_and_after_other_output(text):
    (section,) = read(text).sections
    assert (section.name, section.facts[0].count) == ("corosync-quorumtool", 1)
