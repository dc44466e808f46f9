"""Edits that replace the single switch of ``three_nodes`` with other topologies."""

import re
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.switching import Outage, PortKey
from _mcast_site.ingest.configs.read import read_all
from _mcast_site.ingest.site_network.wiring import Cable, Card, SwitchLink
from support.sites.editing import Edit, Files, append, sub, write
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    access,
    bond,
    combined,
    port,
    remove,
    set_port,
    switch,
    trunk,
)

FIRST_CARD, SECOND_CARD = Card("n3", "eno1"), Card("n3", "eno2")
TRUNK = trunk("10,20")

CHAIN = combined(
    N3_ON_SECOND_SWITCH,
    sub("sw.cfg", "sw2 Gi1/0/48", "mid Gi1/0/1"),
    sub("sw2.cfg", "sw Gi1/0/48", "mid Gi1/0/2"),
    write("mid.cfg", switch("mid", port(1, "sw Gi1/0/48", *TRUNK), port(2, "sw2 Gi1/0/48", *TRUNK))),
)
"""The switches sw, mid and sw2 in a row, with n3 on sw2."""
SECOND_TRUNK = combined(
    append("sw.cfg", port(47, "sw2 Gi1/0/47", *TRUNK)), append("sw2.cfg", port(47, "sw Gi1/0/47", *TRUNK))
)
"""A further link between sw and sw2."""


def split_bond(mode: str, *settings: str) -> Edit:
    """Give n3 a bond with eno1 on sw and eno2 on sw2. Port 48 of each switch leads to the other."""
    return combined(
        bond(mode, *settings),
        set_port(23, *access(10)),
        sub("sw.cfg", r"^interface GigabitEthernet1/0/23\n( .*\n)*", port(48, "sw2 Gi1/0/48", *TRUNK)),
        write("sw2.cfg", switch("sw2", port(23, "n3 eno2", *access(10)), port(48, "sw Gi1/0/48", *TRUNK))),
    )


_NEXUS = """\
version 9.3(10)
hostname {name}
feature lacp
feature vpc
vlan 1,10,20
vpc domain 1
  peer-keepalive destination 192.168.99.{peer_number} source 192.168.99.{number}
interface port-channel1
  switchport mode trunk
  vpc peer-link
interface port-channel3
  switchport mode trunk
  switchport trunk native vlan 10
  switchport trunk allowed vlan 10,20
  mtu 9216
  vpc 3
interface Ethernet1/1
  description n{number} eno1
  switchport access vlan 10
interface Ethernet1/2
  description n{number} eno2
  switchport access vlan 20
interface Ethernet1/3
  description n3 eno{number}
  mtu 9216
  channel-group 3 mode active
interface Ethernet1/53
  description {peer} Eth1/53
  switchport mode trunk
  channel-group 1 mode active
"""
MLAG_PAIR = combined(
    bond("802.3ad"),
    remove("sw.cfg"),
    write("tor-a.cfg", _NEXUS.format(name="tor-a", peer="tor-b", number=1, peer_number=2)),
    write("tor-b.cfg", _NEXUS.format(name="tor-b", peer="tor-a", number=2, peer_number=1)),
)
"""A vPC pair with n1 on tor-a, n2 on tor-b, and the bond of n3 on both."""

TWO_BRIDGES = combined(
    remove("sw.cfg"),
    write(
        "crs.rsc",
        """\
# 2026-03-02 10:11:12 by RouterOS 7.16.2
/interface bridge
add name=small
add name=large
/interface ethernet
set [ find default-name=ether1 ] comment="n3 eno1"
set [ find default-name=ether2 ] comment="n1 eno1"
set [ find default-name=ether3 ] comment="n2 eno1"
/interface bridge port
add bridge=small interface=ether1
add bridge=large interface=ether2
add bridge=large interface=ether3
/system identity
set name=crs
""",
    ),
)
"""A RouterOS switch with n3 on one bridge, and the other nodes on another."""


def with_switch_edits(state: SiteState, *edits: Edit) -> SiteState:
    """Return a state with edited switch configurations and the same cables, without loading a whole site."""
    switches = dict(state.switches)
    with TemporaryDirectory() as folder:
        files = Files(Path(folder))
        originals = {}
        for name, each in switches.items():
            source = Path(each.configuration.coverage.source)
            originals[name] = source.name, source.read_text()
            files.write(*originals[name])
        for edit in edits:
            edit(files)
        for name, (file, original) in originals.items():
            text = files.read(file)
            if text != original:
                (configuration,) = read_all(text, file)
                switches[name] = replace(switches[name], configuration=configuration)
    return replace(state, switches=switches)


def with_cables(state: SiteState, cables: dict[Card, Cable]) -> SiteState:
    """Return a state in which some cards have other cables."""
    return replace(state, cables={**state.cables, **cables})


def with_links(state: SiteState, *links: str) -> SiteState:
    """Replace the links between the switches. In "sw:48 sw2:", the port of the second end is unknown."""
    parsed = []
    for link in links:
        ends = []
        for end in link.split():
            name, _, number = end.partition(":")
            ends.append((name, f"GigabitEthernet1/0/{number}" if number else ""))
        parsed.append(SwitchLink(tuple(ends)))
    return replace(state, setting=replace(state.setting, links=parsed))


def with_blocked_vlan(state: SiteState, key: PortKey, vlan: int) -> SiteState:
    """Return a state in which the spanning tree still blocks one VLAN on a port."""
    return replace(state, outage=Outage(blocked=frozenset({(key, vlan)})))


def port_key(name: str, number: int) -> PortKey:
    """Return the key of a Catalyst's port."""
    return name, f"GigabitEthernet1/0/{number}"


def cited_line(state: SiteState, text: str) -> str:
    """Return the line of a switch configuration that a text cites, or an empty string."""
    for each in state.switches.values():
        coverage = each.configuration.coverage
        match = re.search(rf"{re.escape(coverage.source)}:(\d+)", text)
        if match:
            return next(line.text.strip() for line in coverage.lines if line.number == int(match[1]))
    return ""
