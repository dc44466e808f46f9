"""The network interfaces of a Linux host, and the walk from an address down to the physical links.

The same classes describe a host that is known from its configuration files and a host that is known from its
running state. A value that the input does not show is None or empty.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network
from typing import Generic, TypeVar

from _mcast.algorithms import group_by
from .host_settings.table import BOND_OPTIONS, BRIDGE_OPTIONS, PORT_OPTIONS

BRIDGE_PORT = "bridge_slave"
OVS_INTERNAL = "internal"
"""The kind of an Open vSwitch port through which the host itself is attached to the bridge."""
TUNNELS = frozenset(
    {"vxlan", "geneve", "wireguard", "ovpn", "tun", "xfrm", "vti", "vti6", "ipip", "sit", "ip6tnl"}
    | {"gre", "gretap", "ip6gre", "ip6gretap"}
)
"""The kinds of interface that encapsulate their traffic and send it through another network."""
OPTIONS: Mapping[str, Mapping[str, str]] = {
    "bridge": {
        "vlan_filtering": "0",
        "vlan_protocol": "802.1Q",
        "vlan_default_pvid": "1",
        "stp_state": "0",
        "nf_call_iptables": "0",
        **{row.keyword: row.default for row in BRIDGE_OPTIONS.values()},
        "mcast_snooping": "",
    },
    BRIDGE_PORT: {
        "state": "forwarding",
        **{row.keyword: row.default for row in PORT_OPTIONS.values()},
        "flood": "on",
        "bcast_flood": "on",
        "isolated": "off",
        "locked": "off",
    },
    "bond": {"mode": "", **{key: row.default for key, row in BOND_OPTIONS.items()}},
    "vlan": {"protocol": "802.1Q"},
    "vxlan": {"id": "", "local": "", "remote": "", "group": ""},
}
"""The options that the model holds for each kind of interface, with the kernel's defaults.

The names are the keywords of ``ip link set``. An empty default means that the value is never taken for
granted.
"""
_GUEST_PORT = re.compile(r"tap|veth|fwpr|fwln|vnet|vif|macvtap|lxc|cali")
"""Matches the interface names that hypervisors and container runtimes use for guest ports."""
_GUEST_KINDS = frozenset({"", "veth", "netkit", "macvtap", "openvswitch", OVS_INTERNAL})
"""The kinds of interface that can lead to a guest or to the network, so that only the name can decide."""
_GUEST_BRIDGE = re.compile(r"docker\d|virbr|lx[cd]br|fwbr\d|cni\d|podman\d|br-[0-9a-f]{12}")
"""Matches the bridges of local guests, which have no carrier while no guest is running."""


@dataclass(frozen=True, kw_only=True)
class HostInterface:
    """A network interface of a Linux host.

    ``kind`` is the link type, such as bond or vlan. ``parent`` is the lower device of a VLAN or macvlan, or
    the peer of a veth, and ``underlay`` is the device to which a tunnel is bound. ``vlan`` is the tag that
    the interface adds. ``addresses`` include their prefix lengths.

    ``flags`` are those of ``ip link``, such as UP and NO-CARRIER. A configured interface counts as UP. Only
    the running state provides the ``options`` of the interface's kind and its ``port_options`` as a bridge
    port (see ``OPTIONS``). The options from configuration files are in the tables of the host's ``Device``.
    """

    name: str
    flags: tuple[str, ...] = ()
    kind: str = ""
    mtu: int | None = None
    mac: str = ""
    master: str = ""
    parent: str = ""
    vlan: int | None = None
    vlan_filtering: bool | None = None
    addresses: tuple[str, ...] | None = None
    underlay: str = field(default="", repr=False)
    is_ovs_bond: bool = field(default=False, repr=False)
    options: Mapping[str, str] = field(default_factory=dict, repr=False, hash=False)
    port_options: Mapping[str, str] = field(default_factory=dict, repr=False, hash=False)

    @property
    def is_enabled(self) -> bool:
        """Whether the interface is administratively up."""
        return "UP" in self.flags

    @property
    def is_working(self) -> bool:
        """Whether the interface is up and has a carrier."""
        return self.is_enabled and "NO-CARRIER" not in self.flags

    @property
    def is_guest_port(self) -> bool:
        """Whether the name or the kind of the interface shows that it leads to a local guest."""
        if self.kind not in _GUEST_KINDS or "SLAVE" in self.flags:
            return self.kind == "tun"
        return _GUEST_PORT.match(self.name) is not None


@dataclass(frozen=True, slots=True, kw_only=True)
class HostRoute:
    """A static route of a host. The routes to the host's own subnets are implicit.

    ``interface`` is empty if the route names no interface, and its gateway is in none of the host's subnets.
    If ``is_onlink`` is true, the route is usable even if its gateway is outside the subnets of its interface.
    """

    destination: IPv4Network | IPv6Network
    gateway: IPv4Address | IPv6Address | None
    interface: str
    metric: int = 0
    is_onlink: bool = False
    line: int = field(default=0, compare=False)
    table: str = "main"
    kind: str = "unicast"
    """The type as in ip-route(8), or "unknown" if the files do not show what the route does."""
    other_gateways: tuple[str, ...] = field(default=(), compare=False)
    """The further next hops, and a gateway that is not an address. A route lookup does not use them."""
    source: str = field(default="", compare=False)
    """The preferred source address."""

    @property
    def arguments(self) -> list[str]:
        """The arguments of ``ip route`` that specify the destination and the next hop."""
        gateway = ["via", str(self.gateway)] if self.gateway else []
        metric = ["metric", str(self.metric)] if self.metric else []
        onlink = ["onlink"] if self.is_onlink else []
        return [str(self.destination), *gateway, "dev", self.interface, *metric, *onlink]


_I_co = TypeVar("_I_co", bound=HostInterface, covariant=True)


class HostNetwork(Generic[_I_co]):
    """The interfaces of one host by name, and the way in which they are stacked."""

    def __init__(self, interfaces: Iterable[_I_co] = (), members: Mapping[str, Sequence[str]] | None = None):
        """Index the interfaces.

        ``members`` lists the ports of each bridge and bond. It is needed for a configuration, which can give
        an interface several masters by mistake. By default, the lists follow from each ``master``.
        """
        self.interfaces: Mapping[str, _I_co] = {interface.name: interface for interface in interfaces}
        self._members = group_by(self.interfaces.values(), lambda interface: interface.master)
        for master, names in (members or {}).items():
            self._members[master] = [self.interfaces[name] for name in names]

    def members(self, master: HostInterface) -> list[_I_co]:
        """Return the ports of a bridge or the members of a bond."""
        return self._members.get(master.name, [])

    def is_free_card(self, interface: HostInterface) -> bool:
        """Return whether an interface is a card without a master, a VLAN or an address of its own."""
        if interface.kind not in {"", "veth"} or interface.is_guest_port or "LOOPBACK" in interface.flags:
            return False
        has_address = any(not address.startswith("fe80:") for address in interface.addresses or ())
        is_parent = any(other.parent == interface.name for other in self.interfaces.values())
        return not (interface.master or has_address or is_parent)

    def is_bridge(self, interface: HostInterface) -> bool:
        """Return whether an interface is a bridge. Without ``ip -d``, infer this from its ports."""
        if interface.kind:
            return interface.kind == "bridge"
        return any("SLAVE" not in port.flags for port in self.members(interface))

    def is_for_guests(self, name: str) -> bool:
        """Like the function ``is_for_guests``, but false if the interface's kind contradicts its name."""
        link = self.interfaces.get(name) or HostInterface(name=name)
        return is_for_guests(name) and (link.is_guest_port or link.kind in {"", "bridge"})

    def uplinks(self, bridge: HostInterface) -> list[_I_co]:
        """Return the ports of a bridge that may lead to other hosts."""
        return [port for port in self.members(bridge) if not (port.is_guest_port or self._leads_up(port))]

    def _leads_up(self, port: HostInterface) -> bool:
        """Return whether a bridge port connects the bridge to the host's own IP stack."""
        peer = self.interfaces.get(port.parent)
        return port.kind == OVS_INTERNAL or (port.kind == "veth" and peer is not None and not peer.master)

    def lower(self, interface: HostInterface) -> list[_I_co]:
        """Return the devices to which an interface passes its frames. A tunnel has no such device."""
        if self.is_bridge(interface):
            return self.uplinks(interface)
        if interface.kind in {"bond", "team"}:
            return self.members(interface)
        parent, master = self.interfaces.get(interface.parent), self.interfaces.get(interface.master)
        bridge = [master] if master is not None and self.is_bridge(master) else []
        if bridge and self._leads_up(interface):
            return bridge
        if parent is None or interface.kind in TUNNELS:
            return []
        # A veth pair between two bridges can be entered from either end.
        return [parent, *bridge] if interface.kind == "veth" else [parent]

    def stack(self, top: HostInterface) -> tuple[_I_co, ...]:
        """Return an interface and all interfaces below it, from the top down."""
        found = [self.interfaces[top.name]]
        seen = {top.name}
        for upper in found:  # The list grows during the loop.
            for lower in self.lower(upper):
                if lower.name not in seen:
                    seen.add(lower.name)
                    found.append(lower)
        return tuple(found)

    def main_path(self, top: str) -> tuple[_I_co, ...]:
        """Return one branch of the named interface's stack, down to a bond or a network card.

        Of several bridge ports, a bond is the most likely uplink. The branch continues in the underlay of a
        tunnel.
        """
        found: dict[str, _I_co] = {}
        layer = self.interfaces.get(top)
        while layer is not None and layer.name not in found:
            found[layer.name] = layer
            if layer.kind in {"bond", "team"}:
                break
            candidates = [lower for lower in self.lower(layer) if lower.name not in found]
            layer = max(candidates, key=self._is_bonded, default=self.interfaces.get(layer.underlay))
        return tuple(found.values())

    def _is_bonded(self, port: HostInterface) -> bool:
        return self.interfaces.get(port.parent, port).kind == "bond"


def is_for_guests(interface: str) -> bool:
    """Return whether the name of an interface shows that it serves only virtual machines or containers."""
    return bool(_GUEST_PORT.match(interface) or _GUEST_BRIDGE.match(interface))


@dataclass(frozen=True, slots=True, kw_only=True)
class VirtualAddress:
    """An address that keepalived moves between hosts, as the file ``source`` configures it.

    ``host`` is empty if the owner of the file is unknown. ``peers`` is empty unless VRRP uses unicast, and
    ``sender`` is the source address of the advertisements, if the file specifies it.
    """

    host: str
    address: IPv4Address | IPv6Address
    interface: str
    peers: tuple[IPv4Address | IPv6Address, ...] = ()
    sender: IPv4Address | IPv6Address | None = None
    source: str = field(default="", compare=False)
    line: int = field(default=0, compare=False)
