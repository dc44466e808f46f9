"""``mcast read`` parses configurations with the parsers of ``mcast import``."""

from pathlib import Path

import pytest

from _mcast_site.facts.cluster import TotemSettings
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.patterns import ProbeFigures
from _mcast_site.facts.ports import PortTable
from _mcast_site.facts.snooping import Family, Snooping
from _mcast_site.ingest.configs.facts import _device_facts, _with_port_facts
from _mcast_site.ingest.configs.read import read as read_configuration
from _mcast_site.ingest.outputs.read import read

BRIDGE = "auto vmbr0\niface vmbr0 inet static\n    address 10.1.0.1/24\n    bridge-ports eno1\n"
NETPLAN = (
    "network:\n  version: 2\n  bridges:\n    br0:\n      interfaces: [eno1]\n      addresses: [10.1.0.1/24]\n"
)
CMAN = '<cluster name="a" config_version="1">\n{}\n</cluster>\n'
TOTEM = "totem {{\n  version: 2\n  cluster_name: a\n  {}\n}}\n"
OMPING = "n2 : multicast, xmt/rcv/%loss = 600/600/0%, min/avg/max/std-dev = 0.047/0.074/0.105/0.029\n"
GOLDEN = Path(__file__).parents[3] / "golden" / "configurations"


def of_type(text, kind):
    return [fact for fact in read(text).facts if isinstance(fact, kind)]


def snooping(text):
    return [(fact.where, fact.on) for fact in of_type(text, Snooping) if fact.family is Family.IGMP]


@pytest.mark.parametrize(
    ("options", "on"),
    [
        ("    # post-up echo 0 > /sys/class/net/vmbr0/bridge/multicast_snooping\n", True),
        ("    post-up echo 0 > /sys/class/net/vmbr0/bridge/multicast_snooping\n", False),
        ("    bridge-mcsnoop no\n    bridge-mcquerier 0\n", False),
        ("# bridge for the guests\n    bridge-mcsnoop 0\n", False),
    ],
)
def test_bridge_stanza(options, on):
    assert snooping(BRIDGE + options) == [("vmbr0", on)]


@pytest.mark.parametrize(
    ("text", "transport"),
    [
        (CMAN.format('<!-- <cman transport="udpu"/> -->'), "udp"),
        (CMAN.format('<!--\n<cman transport="udpu"/>\n-->'), "udp"),
        (CMAN.format('<cman transport="udpu"/>'), "udpu"),
        ('<cman transport="udpu"/>\n', "udpu"),
        (TOTEM.format("transport: udpu"), "udpu"),
        (TOTEM.format("link_mode: passive"), "knet"),
        (TOTEM.format("# transport: udpu"), ""),
    ],
)
def test_cluster_transport(text, transport):
    assert [fact.transport for fact in of_type(text, TotemSettings)] == [transport]


def test_netplan_bridge():
    assert snooping(NETPLAN) == [("br0", True)]
    assert [fact.address for fact in of_type(NETPLAN, HostAddress)] == ["10.1.0.1/24"]


def test_files_of_two_hosts_between_outputs_and_prose():
    text = (
        f"Hello, here is our setup.\n\nroot@n1:~# cat /etc/network/interfaces\n{BRIDGE}"
        f"root@n1:~# omping n1 n2\n{OMPING}"
        f"root@n2:~# cat /etc/network/interfaces\n{BRIDGE}    bridge-mcsnoop 0\n"
        f"root@n2:~# cat /etc/corosync/corosync.conf\n{TOTEM.format('transport: udp')}\nThanks\n"
    )
    assert snooping(text) == [("vmbr0 of n1", True), ("vmbr0 of n2", False)]
    assert len(of_type(text, ProbeFigures)) == len(of_type(text, TotemSettings)) == 1
    lines = text.splitlines()
    assert [lines[fact.at.line - 1].strip() for fact in of_type(text, HostAddress)] == [
        "address 10.1.0.1/24"
    ] * 2
    assert {gap.kind for gap in read(text).gaps} == {GapKind.NOT_CHECKED, GapKind.SKIPPED}


def test_fragments_of_two_switches():
    show = "{}#show running-config | include igmp\nno ip igmp snooping vlan {}\n"
    found = of_type(show.format("east", 10) + show.format("west", 20), Snooping)
    assert [(fact.where, fact.vlan, fact.on) for fact in found] == [
        ("east", "10", False),
        ("west", "20", False),
    ]


def test_two_switch_configurations_without_prompts():
    switch = "version 15.2\nhostname {}\n{}ip igmp snooping\nvlan 10\n"
    switch += "interface Gi1/0/1\n switchport access vlan 10\nend\n"
    assert snooping(switch.format("east", "") + switch.format("west", "no ")) == [
        ("east", True),
        ("west", False),
    ]


def test_a_fragment_does_not_show_that_the_querier_is_off():
    assert [(fact.on, fact.querier) for fact in of_type("ip igmp snooping\n", Snooping)] == [(True, None)]


@pytest.mark.parametrize("path", sorted(GOLDEN.glob("*/in.*")), ids=lambda path: path.parent.name)
def test_read_finds_the_facts_of_every_configuration_that_import_parses(path):
    text = path.read_text(encoding="utf-8")
    found = {fact.describe().partition(", local querier")[0] for fact in read(text).facts}
    assert {
        fact.describe().partition(", local querier")[0]
        for fact in _with_port_facts(_device_facts(read_configuration(text)))
        if not isinstance(fact, PortTable)
    } <= found
