"""Edits that hide a part of the cabling of the three nodes, and a short notation for ports.

"13" is GigabitEthernet1/0/13 on the first switch, and "sw2:13" is that port on the second switch.
"""

from collections.abc import Iterable
from dataclasses import replace

from _mcast_site.changes.needs.cablings.open_links import End, FreePort
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.wiring import STAND_IN, Card
from support.sites.editing import Edit, append, sub, write
from support.sites.pasted_sessions import status
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    Cluster,
    access,
    combined,
    interfaces,
    port,
    remove,
    switch,
    trunk,
)

MATCHING = "matching"
"""An invented port on a switch in the input, which suits its card."""
MISSING = "missing"
"""A port on a switch that is not in the input."""


def describe(before: str, after: str = "server", file: str = "sw.cfg") -> Edit:
    """Replace the port descriptions that match a pattern. By default, they no longer name a node."""
    return sub(file, f"description {before}$", f"description {after}")


def spare(number: int, *settings: str, description: str = "server", file: str = "sw.cfg") -> Edit:
    """Add a port to a switch."""
    return append(file, port(number, description, *settings))


def without_port(number: int | str) -> Edit:
    """Delete the ports whose number matches a pattern."""
    return sub("sw.cfg", rf"^interface GigabitEthernet1/0/{number}\n( .*\n)*", "")


def spare_lag(group: int, numbers: Iterable[int], mode: str = "active", vlan: int = 10) -> Edit:
    """Add a LAG of access ports. ``mode`` is that of ``channel-group``."""
    text = f"interface Port-channel{group}\n switchport mode access\n switchport access vlan {vlan}\n"
    for number in numbers:
        text += port(number, "server", *access(vlan), f"channel-group {group} mode {mode}")
    return append("sw.cfg", text)


def cabling_file(*cables: str) -> Edit:
    """State some cables as the rows of a NetBox cable list."""
    rows = "".join(f"{cable}\n" for cable in cables)
    return write("cables.csv", f"Device A,Termination A,Device B,Termination B\n{rows}")


def add_interface(node: str, name: str, address: str, *settings: str) -> Edit:
    """Give a node a further interface, such as eno1.30."""
    lines = "".join(f" {line}\n" for line in settings)
    return append(interfaces(node), f"auto {name}\niface {name} inet static\n address {address}\n{lines}")


def observed(rings: str) -> Edit:
    """Add the output of corosync-quorumtool for each node in rings such as "12 3"."""
    text = ""
    for ring in rings.split():
        members = [int(digit) for digit in ring]
        for node in members:
            output = status(node, members).replace("10.0.0.", "10.0.10.1")
            text += f"root@n{node}:~# corosync-quorumtool -s\n{output}"
    return write("session.txt", text)


def logged_loss(after_s: int) -> Edit:
    """Add the logs of a ring that stalls some time after all nodes started, because it loses multicast."""
    events = [
        (0, "123", "[MAIN  ] Corosync Cluster Engine ('2.4.4'): started and ready to provide service."),
        (0, "123", "[TOTEM ] Initializing transport (UDP/IP Multicast)."),
        (1, "123", "[TOTEM ] A new membership (10.0.10.11:8) was formed. Members joined: 1 2 3"),
        (1, "123", "[QUORUM] Members[3]: 1 2 3"),
    ]
    events += [(after_s + second, "123", "[TOTEM ] Retransmit List: 66f 670 671") for second in range(40)]
    text = ""
    for at_s, nodes, message in events:
        for node in nodes:
            text += f"Mar  3 10:{at_s // 60:02}:{at_s % 60:02} n{node} corosync[900]:  {message}\n"
    return write("corosync.log", text)


NO_SWITCH = remove("sw.cfg")
UNKNOWN_N3 = describe(r"n3 eno\d")
"""No port names n3. Only the ports 13 and 23 are free."""
UNKNOWN_NODES = describe(r"n\d eno\d")
"""No port names a node. The gateway shows the VLAN of the first subnet, but nothing shows the second VLAN."""
ONE_CARD = sub(interfaces("n?"), r"^auto eno2\n.*\n.*\n", "")
"""The nodes use only eno1."""
NATIVE_TRUNK = (*trunk("10,20"), "switchport trunk native vlan 10")
EMPTY_SECOND_SWITCH = combined(
    spare(48, *trunk("10,20,30"), description="sw2 Gi1/0/48"),
    write("sw2.cfg", switch("sw2", port(48, "sw Gi1/0/48", *trunk("10,20,30")))),
)
UNKNOWN_TRUNK = combined(N3_ON_SECOND_SWITCH, describe("sw2? Gi1/0/48", "trunk", file="sw*.cfg"))
"""n3 is on a second switch, and no port is known to connect the switches."""
_BROADCAST_BOND = ("bond-slaves eno5 eno6", "bond-mode broadcast")
MESH = combined(
    add_interface("n1", "bond9", "10.0.99.11/24", *_BROADCAST_BOND),
    add_interface("n2", "bond9", "10.0.99.12/24", *_BROADCAST_BOND),
    add_interface("n3", "bond9", "10.0.99.13/24", *_BROADCAST_BOND),
)
"""The cards eno5 and eno6 connect each node directly to the other nodes."""
NEXUS = combined(
    sub("sw.cfg", r"\Aversion .*", "!Command: show running-config\nversion 9.3(8)\nfeature interface-vlan"),
    sub("sw.cfg", r"^(vtp|system mtu) .*\n", ""),
    sub(
        "sw.cfg",
        r"^interface GigabitEthernet1/0/(\d+)\n",
        r"interface Ethernet1/\1\n switchport\n no shutdown\n",
    ),
)
"""The switch is a Nexus, whose profile drops multicast without a querier. Apply this after edits of ports."""


def format_end(end: End) -> str:
    """Return the short name of a physical port."""
    name, physical = end
    if name == STAND_IN:
        return MISSING
    number = physical.rpartition("/")[2] or MATCHING
    return number if name == "sw" else f"{name}:{number}"


def format_ports(ports: Iterable[FreePort]) -> list[str]:
    """Return the short names of some ports. A plus sign joins the members of a LAG."""
    return ["+".join(map(format_end, free.ends)) for free in ports]


def port_of(state: SiteState, card: str) -> str:
    """Return the short name of the port of a card such as "n3 eno1"."""
    cable = state.cables[Card(*card.split())]
    return format_end((cable.switch, cable.port))


def with_statement(site: Site, multicast: str | None) -> Site:
    """Return a site with a value of ``--multicast``."""
    if multicast is None:
        return site
    return replace(site, options=replace(site.options, multicast=multicast))


def cablings_of(
    cluster: Cluster, old: Iterable[Edit], new: Iterable[Edit] = (), multicast: str | None = None
) -> Cablings:
    """Choose the cabling for a change. NEW has the edits of OLD, followed by its own."""
    old = list(old)
    return Cablings([with_statement(cluster.site(old), multicast), cluster.site([*old, *new])])


def without_power(state: SiteState, *devices: str) -> SiteState:
    """Return the state in which some devices are off."""
    return replace(state, off=frozenset(devices))
