"""A hand-written configuration resolves to the same ports as the text that the switch would print."""

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.switchports import switchports

TRUNK = "interface GigabitEthernet0/1| switchport mode trunk| switchport trunk allowed vlan 44| shutdown"
BRIDGE = "/interface bridge|add name=br0 vlan-filtering=yes|/interface bridge port|"
CASES = {
    "abbreviations": (
        "cisco-ios",
        "enable|conf t|int g0/1|switchport mo tr|switchport tr allow vl 44|sh",
        TRUNK,
    ),
    "capitals and comments": (
        "cisco-ios",
        "Interface Gi0/1 ! uplink| Switchport mode trunk| switchport trunk allowed vlan 44 ! ring| Shutdown",
        TRUNK,
    ),
    "spanning tree in an unindented block": (
        "cisco-ios",
        TRUNK.replace("| ", "|").replace("|", "|spanning-tree portfast|", 1),
        f"{TRUNK}| spanning-tree portfast",
    ),
    "partial indentation": ("cisco-ios", "vlan 44| name ring|" + TRUNK.replace("| ", "|"), TRUNK),
    "port list": (
        "arista-eos",
        "interface Eth3/1,3-4,5/1| shutdown",
        "|".join(f"interface Ethernet{port}| shutdown" for port in ("3/1", "3/3", "3/4", "5/1")),
    ),
    "unit suffix": (
        "junos-els",
        "configure|set interfaces ge-0/0/1.0 family ethernet-switching vlan members 44 # ring|commit",
        "set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members 44",
    ),
    "script": (
        "routeros",
        (
            f':log info "a; b"|{BRIDGE}add bridge=br0 interface=ether1 pvid=44; '
            "add bridge=br0 interface=ether2 # x=1|/interface set ether2 disabled=true;"
        ),
        (
            f"{BRIDGE}add bridge=br0 interface=ether1 pvid=44|add bridge=br0 interface=ether2"
            "|/interface ethernet|set [ find default-name=ether2 ] disabled=yes"
        ),
    ),
}


@pytest.mark.parametrize(("platform", "typed", "printed"), CASES.values(), ids=CASES)
def test_typed_commands_give_the_ports_of_the_printed_configuration(platform, typed, printed):
    found, expected = (read(text.replace("|", "\n"), platform=platform) for text in (typed, printed))
    assert switchports(found.device) == switchports(expected.device)
    assert not found.coverage.counts()[LineStatus.NOT_UNDERSTOOD]
