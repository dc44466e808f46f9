"""Variants of the layout two-links-catalyst, with a storage network, a second switch and several gateways."""

import shutil
from dataclasses import dataclass, field
from ipaddress import IPv4Interface
from pathlib import Path

from support.sites.layouts import LAYOUTS

NODES = ("pve1", "pve2", "pve3")
MANAGEMENT, RING, STORAGE, GUESTS, UNUSED = 10, 50, 60, 100, 45
VLANS = (MANAGEMENT, UNUSED, RING, STORAGE, GUESTS)
GATEWAY = "10.51.10.1"
GATEWAY_KINDS = ("interface", "vrrp", "described", "undescribed")
"""The gateway is an address of the last switch, its virtual address, or a router behind one of its ports."""


@dataclass(kw_only=True)
class Port:
    """An access port in the ``untagged`` VLAN, or a trunk if it has ``allowed`` VLANs."""

    switch: str
    description: str
    untagged: int = 1
    allowed: set[int] | None = None
    is_down: bool = False


@dataclass(kw_only=True)
class Address:
    """An address on a card, or on a VLAN of the bridge above eno1."""

    value: IPv4Interface
    card: str = "eno1"
    tag: int = 0
    mtu: int = 1500

    @property
    def interface(self) -> str:
        device = "vmbr0" if self.card == "eno1" else self.card
        return f"{device}.{self.tag}" if self.tag else device


@dataclass(kw_only=True)
class Site:
    """``ports`` is keyed by the device and the card at the far end, and ``addresses`` by node and VLAN."""

    gateway_kind: str
    vlans: dict[str, set[int]]
    ports: dict[tuple[str, str], Port] = field(default_factory=dict)
    addresses: dict[tuple[str, int], Address] = field(default_factory=dict)
    bridge_vlans: dict[str, set[int]] = field(default_factory=dict)
    gateway_vlan: int = MANAGEMENT

    @property
    def last_switch(self) -> str:
        return max(self.vlans)

    def addresses_of(self, node: str) -> list[Address]:
        return [address for (owner, _), address in self.addresses.items() if owner == node]

    def write(self, folder: Path) -> Path:
        """Write the files of the site to a new folder, and return that folder."""
        shutil.copytree(LAYOUTS / "two-links-catalyst", folder)
        for node in NODES:
            (folder / node / "etc/network/interfaces").write_text(self._interfaces(node))
        for switch in self.vlans:
            (folder / f"{switch}.cfg").write_text(self._configuration(switch))
        return folder

    def _interfaces(self, node: str) -> str:
        vids = " ".join(map(str, sorted(self.bridge_vlans[node])))
        bridge = ["bridge-ports eno1", "bridge-stp off", "bridge-vlan-aware yes", f"bridge-vids {vids}"]
        options: dict[str, list[str]] = {"eno1": [], "eno2": [], "eno3": [], "vmbr0": bridge}
        for address in self.addresses_of(node):
            stanza = options.setdefault(address.interface, [])
            stanza += [f"address {address.value}", f"mtu {address.mtu}"]
            if address is self.addresses[node, MANAGEMENT]:
                stanza.append(f"gateway {GATEWAY}")
        lines = ["auto lo", "iface lo inet loopback"]
        for name, stanza in options.items():
            method = "static" if any(option.startswith("address") for option in stanza) else "manual"
            lines += ["", f"auto {name}", f"iface {name} inet {method}"]
            lines += [f"\t{option}" for option in stanza]
        return "\n".join(lines) + "\n"

    def _configuration(self, switch: str) -> str:
        lines = [
            "version 16.12",
            f"hostname {switch}",
            "vtp mode transparent",
            "spanning-tree mode rapid-pvst",
        ]
        lines += [f"vlan {vlan}" for vlan in sorted(self.vlans[switch])]
        for number, ((device, _), port) in enumerate(self.ports.items(), 1):
            if port.switch == switch:
                lines += [
                    f"interface GigabitEthernet1/0/{number}",
                    *_port_lines(port, is_edge=device in NODES),
                ]
        if switch == self.last_switch and self.gateway_kind == "interface":
            lines += [f"interface Vlan{self.gateway_vlan}", f" ip address {GATEWAY} 255.255.255.0"]
        if switch == self.last_switch and self.gateway_kind == "vrrp":
            lines += [f"interface Vlan{self.gateway_vlan}", " ip address 10.51.10.2 255.255.255.0"]
            lines.append(f" vrrp 10 ip {GATEWAY}")
        return "\n".join(lines) + "\nend\n"


def _port_lines(port: Port, *, is_edge: bool) -> list[str]:
    lines = [f" description {port.description}"] if port.description else []
    if port.allowed is None:
        lines += [f" switchport access vlan {port.untagged}", " switchport mode access"]
    else:
        allowed = ",".join(map(str, sorted(port.allowed))) or "none"
        lines.append(f" switchport trunk native vlan {port.untagged}")
        lines += [f" switchport trunk allowed vlan {allowed}", " switchport mode trunk"]
    if is_edge:
        lines.append(" spanning-tree portfast" + ("" if port.allowed is None else " trunk"))
    if port.is_down:
        lines.append(" shutdown")
    return lines


def node_address(node: str, network: int) -> IPv4Interface:
    return IPv4Interface(f"10.51.{network}.1{node[-1]}/24")


def healthy_site(gateway_kind: str = "interface", *, switches: int = 1, is_tagged: bool = True) -> Site:
    """Return a site in which every address works. pve3 and the gateway are on the last switch."""
    site = Site(gateway_kind=gateway_kind, vlans={name: set(VLANS) for name in ("cat1", "cat2")[:switches]})
    native, tag = (1, MANAGEMENT) if is_tagged else (MANAGEMENT, 0)
    for node in NODES:
        switch = site.last_switch if node == "pve3" else "cat1"
        allowed = {MANAGEMENT, STORAGE, GUESTS}
        site.ports[node, "eno1"] = Port(
            switch=switch, description=f"{node} eno1", untagged=native, allowed=allowed
        )
        site.ports[node, "eno2"] = Port(switch=switch, description=f"{node} eno2", untagged=GUESTS)
        site.ports[node, "eno3"] = Port(switch=switch, description=f"{node} eno3", untagged=RING)
        site.bridge_vlans[node] = set(VLANS)
        site.addresses[node, MANAGEMENT] = Address(value=node_address(node, MANAGEMENT), tag=tag)
        site.addresses[node, RING] = Address(value=node_address(node, RING), card="eno3")
        site.addresses[node, STORAGE] = Address(value=node_address(node, STORAGE), tag=STORAGE)
    site.ports["printer", "eth0"] = Port(switch="cat1", description="printer", untagged=MANAGEMENT)
    if switches > 1:
        site.ports["cat2", "trunk"] = Port(switch="cat1", description="cat2", allowed=set(VLANS))
        site.ports["cat1", "trunk"] = Port(switch="cat2", description="cat1", allowed=set(VLANS))
    if gateway_kind in {"described", "undescribed"}:
        description = "router" if gateway_kind == "described" else ""
        uplink = Port(switch=site.last_switch, description=description, allowed={MANAGEMENT, GUESTS})
        site.ports["router", "eth0"] = uplink
    return site
