"""The interface for creating a lab's namespaces, bridges and links.

``VethWiring`` is the built-in implementation, and another program can take its place. The rest of a lab does
not depend on the implementation, because it enters namespaces by descriptor and finds interfaces by name.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv6Address
from typing import Protocol

from multicast_harness.engine.netns.linux.host_ipv6 import HostIPv6
from multicast_harness.engine.netns.linux.messages import IGMPV2_REPORT_INTERVAL_MS, IGMPV3_REPORT_INTERVAL_MS

BRIDGE = "br0"
"""The name of the bridge in every switch."""

HOST_BRIDGE_PORT = "port0", 600
"""The name and index of a host's link end if the host's interface is a bridge on top of it."""

End = tuple[str, str]
"""(switch, port)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchSpec:
    """The specification of a switch. ``options`` are ``BRIDGE_OPTIONS``, applied once all ports exist.

    Without ``link_local``, the switch forwards IPv6 but cannot originate it. If ``bridged`` is False, the
    ports are created without a bridge and a userspace program forwards between them.
    """

    name: str
    mac: str
    mtu: int = 1500
    bridged: bool = True
    link_local: IPv6Address | None = None
    options: Mapping[str, int] = field(default_factory=lambda: {"mcast_snooping": 0})


@dataclass(frozen=True, slots=True, kw_only=True)
class HostSpec:
    """The specification of a host and of the switch port that it is attached to.

    ``mtu`` applies to both ends of the link unless ``port_mtu`` overrides it for the switch port, which
    silently drops oversized frames. If ``up`` is False, the switch port starts administratively down and the
    host has no carrier. ``igmp_version`` forces a version, and None follows the querier. ``ipv6`` enables the
    host's automatic IPv6 activity: link-local addresses, MLD and solicitations. ``inet6`` specifies its IPv6
    addresses, if any.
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
    """Whether the link is cut in the middle, where a relay forwards its frames."""
    interface: str = "eth0"
    index: int = 1000
    node: str = ""
    """The host whose namespace this one shares as an additional interface. That host must be listed first."""
    routes: tuple[IPv4Address | IPv6Address, ...] = ()
    """The addresses that its node reaches through this interface. An additional interface has no subnet."""
    strict_reverse_path: bool = False
    bridged: bool = False
    """Whether its interface is a bridge with the link end as the only port (``HOST_BRIDGE_PORT``)."""
    forwards: bool = False
    """Whether its node is a router, whose kernel forwards unicast between its interfaces."""
    members: int = 0
    """The number of member links if the link is an LACP bundle (see ``LinkSpec``)."""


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
    members: int = 0
    """The number of member links if the link is an LACP bundle, which only ``VethWiring`` can build.

    A bundle must be up and cannot be cut.
    """


class Wiring(Protocol):
    """The namespaces, bridges and links of one lab. Used from one thread, whose namespace it preserves.

    A switch's namespace has been prepared with ``quiet_namespace`` and contains its ports under their names.
    Unless a userspace program forwards between them, the ports belong to ``BRIDGE``, which is up, has
    snooping disabled and has the index ``INTERFACE_INDEX``. A host's namespace contains its interface, which
    is down and has no address.
    """

    def build(self) -> None:
        """Create the network. Raises HostError or LabError, leaving partial results for ``close``."""

    def switch_fd(self, switch: str) -> int:
        """Return the descriptor of a switch's namespace. Raises KeyError if unknown."""

    def host_fd(self, host: str) -> int:
        """Return the descriptor of a host's namespace. Raises KeyError if unknown."""

    def port_index(self, switch: str, port: str) -> int:
        """Return the interface index of a port in its switch's namespace. Raises KeyError if unknown."""

    def inner_end(self, device: str, port: str) -> tuple[int, str]:
        """Return the namespace and name of the relay interface that faces this end of a cut link."""

    def carrier_follows(self, device: str, port: str, *, up: bool) -> None:
        """Handle a link end being set up or down. For a cut link, update the far end's carrier."""

    def close(self) -> None:
        """Release all resources. Safe to call more than once. Raises one LabError for all failures."""


MakeWiring = Callable[[Sequence[SwitchSpec], Sequence[HostSpec], Sequence[LinkSpec]], Wiring]
"""Creates a ``Wiring`` from specifications without building it. Raises LabError if they are invalid."""
