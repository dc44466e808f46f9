"""The networks, monitors and ports of a Ceph cluster."""

from __future__ import annotations

from dataclasses import dataclass, field
from ipaddress import IPv4Network, IPv6Network

from _mcast.assumptions import Assumption
from _mcast.net.wire.membership import Address

Network = IPv4Network | IPv6Network
MONITOR_PORTS = (3300, 6789)
"""The default ports of a monitor, for versions 2 and 1 of the messenger protocol."""
DAEMON_PORTS = (6800, 7300)
"""The default port range of the other daemons. Newer releases extend it, but use its lowest ports first."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CephConfig:
    """The network settings in a ceph.conf.

    ``monitors`` pairs the address of each monitor with its TCP ports, and ``ports`` is the port range of the
    other daemons. ``cluster_networks`` is empty if the OSDs replicate through the public network.
    """

    source: str = field(compare=False)
    public_networks: tuple[Network, ...] = ()
    cluster_networks: tuple[Network, ...] = ()
    monitors: tuple[tuple[Address, tuple[int, ...]], ...] = ()
    ports: tuple[int, int] = DAEMON_PORTS
    monitor_names: tuple[tuple[Address, str], ...] = field(default=(), compare=False)
    """The address and the name of each monitor that has a section. The name is usually that of its host."""
    assumptions: tuple[Assumption, ...] = field(default=(), compare=False)
    """The lines that could not be parsed or resolved, and the copies of the file that differ."""
