"""The interface for creating a lab's namespaces, bridges and links.

``VethWiring`` is the built-in implementation, and another program can take its place. The rest of a lab does
not depend on the implementation, because it enters namespaces by descriptor and finds interfaces by name.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv6Address
from typing import TYPE_CHECKING, Protocol

from _mcast.plan.topology.static_routes import StaticRoute
from _mcast.plan.types.bonds import BondOptions
from ..linux.interfaces import IGMPV2_REPORT_INTERVAL_MS, IGMPV3_REPORT_INTERVAL_MS

if TYPE_CHECKING:
    from ..linux.host_ipv6 import HostIPv6

BRIDGE = "br0"
"""The name of the bridge in every switch."""

HOST_BRIDGE_PORT = "port0", 600
"""The name and interface index of a host's veth interface when the veth is a port of a bridge on
that host.
"""

End = tuple[str, str]
"""One end of a link, identified by a switch name and a port name."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchSpec:
    """The specification of a switch.

    ``options`` contains settings from ``BRIDGE_OPTIONS``, which are applied once all ports exist. Without a
    ``link_local`` address, the switch forwards IPv6 packets but cannot send its own. If ``bridged`` is False,
    the ports are created without a bridge and a userspace program forwards between them.
    """

    name: str
    mac: str
    mtu: int = 1500
    bridged: bool = True
    link_local: IPv6Address | None = None
    options: Mapping[str, int] = field(default_factory=lambda: {"mcast_snooping": 0})


@dataclass(frozen=True, slots=True, kw_only=True)
class BundleSpec:
    """A link that consists of several member links. Only ``VethWiring`` can build it.

    ``options`` describes the kernel bond at the host or at end ``a``, and ``partner`` the bond at the other
    end. Without a partner, the members end there as separate interfaces.
    """

    carriers: tuple[bool, ...]
    """Whether each member link is initially up."""
    options: BondOptions
    partner: BondOptions | None


@dataclass(frozen=True, slots=True, kw_only=True)
class HostSpec:
    """The specification of a host and of the switch port that it is attached to.

    ``mtu`` applies to both ends of the link unless ``port_mtu`` overrides it for the switch port, which
    silently drops oversized frames. If ``up`` is False, the switch port starts administratively down and the
    host has no carrier. ``igmp_version`` forces an IGMP version. If it is None, the host uses the querier's
    version. ``ipv6`` enables the host's automatic IPv6 activity: link-local addresses, MLD and solicitations.
    ``inet6`` specifies the host's IPv6 addresses, if any.
    """

    name: str
    mac: str
    address: IPv4Address
    prefix_length: int
    switch: str
    port: str
    port_mac: str
    mtu: int = 1500
    port_mtu: int | None = None
    up: bool = True
    unsolicited_v2_ms: int = IGMPV2_REPORT_INTERVAL_MS
    unsolicited_v3_ms: int = IGMPV3_REPORT_INTERVAL_MS
    igmp_version: int | None = None
    ipv6: bool = False
    inet6: HostIPv6 | None = None
    cut: bool = False
    """Whether the host's link is split in two, with a relay in the middle that forwards and can delay its
    frames.
    """
    interface: str = "eth0"
    index: int = 1000
    node: str = ""
    """For an additional interface of a multihomed node, the name of the host whose network namespace contains
    the interface.

    That host must be listed before this specification.
    """
    routes: tuple[IPv4Address | IPv6Address, ...] = ()
    """The destination addresses that the node routes through this interface.

    An explicit route is needed if the connected subnet routes would not select this interface.
    """
    default_route: bool = False
    """Whether the node's IPv4 default route uses this interface."""
    unreachable: tuple[IPv4Address, ...] = ()
    """The addresses in other subnets that no router can reach. Their routes use a nonexistent gateway."""
    static_routes: tuple[StaticRoute, ...] = ()
    """The routes of a plain host, which replace ``default_route`` and ``unreachable``."""
    link_local: IPv6Address | None = None
    """A link-local address that is usable at once, for a host without ``inet6``."""
    rp_filter: int | None = None
    """The mode of the reverse path filter, or None if the mode makes no difference."""
    bridged: bool = False
    """Whether the host's interface is a bridge whose only port is the host's veth interface
    (``HOST_BRIDGE_PORT``).
    """
    forwards: bool = False
    """Whether the node is a router, whose kernel forwards unicast between the node's interfaces."""
    proxy_arp: bool = True
    """Whether a router's interface answers for the addresses behind the router."""
    bundle: BundleSpec | None = None
    managed: bool = True
    """Whether the lab configures the interface. Otherwise, the interface is left down."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkSpec:
    """A link between two switches. If ``up`` is False, end ``a`` starts administratively down."""

    a: End
    b: End
    a_mac: str
    b_mac: str
    mtu: int = 1500
    b_mtu: int | None = None
    up: bool = True
    cut: bool = False
    bundle: BundleSpec | None = None


class Wiring(Protocol):
    """Creates and owns the namespaces, bridges and links of one lab.

    The object is used from one thread, and its methods leave that thread in its original network namespace.

    A switch's namespace has been prepared with ``quiet_namespace`` and contains its ports under their names.
    Unless a userspace program forwards between them, the ports belong to ``BRIDGE``, which is up, has
    snooping disabled and has the index ``INTERFACE_INDEX``. A host's namespace contains the host's interface,
    which is down and has no address.
    """

    def build(self) -> None:
        """Create the lab's network. Raises HostError or LabError.

        After a failure, call ``close`` to remove the parts that were already created.
        """

    def switch_fd(self, switch: str) -> int:
        """Return the file descriptor of a switch's network namespace.

        Raises KeyError if the switch is unknown.
        """

    def host_fd(self, host: str) -> int:
        """Return the file descriptor of a host's network namespace.

        Raises KeyError if the host is unknown.
        """

    def renew_host(self, node: str) -> None:
        """Move a node's interfaces to a new namespace, in the state in which ``build`` created them.

        The descriptor from ``host_fd`` keeps its number. Raises LabError.
        """

    def port_index(self, switch: str, port: str) -> int:
        """Return the interface index of a switch port. Raises KeyError if the port is unknown.

        The index is valid in the switch's namespace.
        """

    def inner_end(self, device: str, port: str) -> tuple[int, str]:
        """Return the namespace descriptor and the name of the relay interface that faces a port.

        The relay sits in the middle of a link and can delay frames.
        """

    def carrier_follows(self, device: str, port: str, *, up: bool) -> None:
        """Handle a port being set up or down.

        If the port's link is relayed, update the carrier at the far end.
        """

    def close(self) -> None:
        """Release all resources. Safe to call more than once. Raises one LabError for all failures."""


MakeWiring = Callable[[Sequence[SwitchSpec], Sequence[HostSpec], Sequence[LinkSpec]], Wiring]
"""A function that creates a ``Wiring`` object from specifications, without building the network yet.

The function raises LabError if the specifications are invalid.
"""
