"""Further edits of the cluster in ``three_nodes``, for the tests of the end state."""

from support.sites.editing import Edit, append, sub, write
from tests.unit.changes.needs.three_nodes import (
    COROSYNC,
    INTERFACES,
    NO_GATEWAY_INTERFACE,
    access,
    combined,
    interfaces,
    port,
)

N1, N2, N3, ALL = map(interfaces, ("n1", "n2", "n3", "n?"))


def device(number: int, description: str, vlan: int = 10) -> Edit:
    """Add an access port to the first switch."""
    return append("sw.cfg", port(number, description, *access(vlan)))


def without_port(number: int | str) -> Edit:
    """Delete the ports whose number matches a pattern."""
    return sub("sw.cfg", rf"^interface GigabitEthernet1/0/{number}\n( .*\n)*", "")


def vlan_interface(vlan: int, *settings: str, file: str = "sw.cfg") -> Edit:
    """Add a VLAN interface to a switch."""
    return append(file, f"interface Vlan{vlan}\n" + "".join(f" {line}\n" for line in settings))


def stanza(files: str, name: str, method: str, *settings: str) -> Edit:
    """Add an interface that starts at boot to some network files."""
    lines = "".join(f" {line}\n" for line in settings)
    return append(files, f"auto {name}\niface {name} {method}\n{lines}")


def ipv6(files: str, card: str, address: str, *settings: str) -> Edit:
    """Give a card a static IPv6 address."""
    lines = "".join(f" {line}\n" for line in settings)
    return append(files, f"iface {card} inet6 static\n address {address}\n{lines}")


def dhcp(files: str, card: str = "eno2") -> Edit:
    """Replace the static settings of a card with DHCP."""
    return sub(files, rf"iface {card} inet static\n( .*\n)*", f"iface {card} inet dhcp\n")


def bridged(files: str, card: str, name: str, *settings: str) -> Edit:
    """Move the settings of a card to a new bridge above it."""
    lines = "".join(f" {line}\n" for line in (f"bridge-ports {card}", *settings))
    stanzas = f"auto {card}\niface {card} inet manual\nauto {name}\niface {name} inet static\n{lines}"
    return sub(files, f"auto {card}\niface {card} inet static\n", stanzas)


def keyfile(node: str, card: str, text: str) -> Edit:
    """Write a profile of NetworkManager for a card."""
    head = f"[connection]\nid={card}\ntype=ethernet\ninterface-name={card}\n"
    return write(f"{node}/etc/NetworkManager/system-connections/{card}.nmconnection", head + text)


def static_keyfile(card: str, address: str, ipv6_settings: str = "method=disabled") -> Edit:
    """Write a profile with a static IPv4 address for a card of n3."""
    return keyfile("n3", card, f"[ipv4]\nmethod=manual\naddress1={address}\n[ipv6]\n{ipv6_settings}\n")


N3_JOINS = combined(write("corosync.conf", COROSYNC), write(N3, INTERFACES.format(3)))
"""Reverts ``WITHOUT_N3``."""
EXTERNAL_ROUTER = combined(NO_GATEWAY_INTERFACE, device(40, "router"))
"""Replaces the gateway on the switch with a router that is not in the input."""
SERVER = combined(
    write("nas/etc/network/interfaces", "auto eno1\niface eno1 inet static\n address 10.0.20.50/24\n"),
    device(30, "nas eno1", 20),
)
