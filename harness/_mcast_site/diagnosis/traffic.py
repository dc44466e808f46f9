"""Determines the traffic in use: a cluster's transport, nodes, links and ports, and any other flows."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from enum import Enum
from ipaddress import ip_interface
from itertools import islice
from typing import TypeVar

from ..facts.canonical import canonical_address, parse_ip_address
from ..facts.cluster import ClusterLink, ClusterSeen, TotemLogged, TotemSettings
from ..facts.host_multicast import GroupArrived, GroupJoined, GroupReported, HostAddress, TunnelGroup
from ..facts.observation import Fact
from ..facts.patterns import ProbeFigures
from ..facts.probes import NothingHeard, PeerSilent
from ..facts.traffic import (
    COROSYNC_PORT,
    FIRST_KNET_VERSION,
    QNETD_PORT,
    ClusterLayout,
    ConfiguredLink,
    ConfiguredNode,
    CorosyncVersion,
    NameAddress,
    UnicastCaptured,
    VrrpInUse,
)
from ..model.flows import Flow
from .flow_inference import FlowInference

_F = TypeVar("_F")
UNICAST_TRANSPORTS = frozenset({"knet", "udpu"})
MAX_FLOWS = 32
"""The maximum number of flows that are taken from the input."""
_MAX_DESCRIBED_FLOWS = 4


class Basis(Enum):
    """The source from which a cluster's transport is known."""

    CONFIGURATION = "configuration"
    LOGS = "logs"
    """The transport appears in a log or in the output of a status command."""
    CAPTURE = "capture"
    """The source ports in a capture show the transport, or only that it is a unicast transport."""
    VERSION = "version"
    """The transport is the default of the corosync version."""
    UNKNOWN = "unknown"


_BASES = {
    Basis.CONFIGURATION: "according to the configuration",
    Basis.LOGS: "according to the logs or the status output",
    Basis.CAPTURE: "according to the ports in the capture",
    Basis.VERSION: "the default of this corosync version",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Traffic:
    """The traffic that the input shows to be in use.

    ``transport`` is empty if it is unknown or if the nodes disagree. ``has_cluster`` is True if the input
    mentions corosync at all, and ``has_groups`` if it shows that other groups are in use.

    ``flows`` holds the multicast of other applications: the flows that the user specified, or else those
    that the input shows, unless the input is about corosync or a probe.
    """

    transport: str = ""
    basis: Basis = Basis.UNKNOWN
    has_cluster: bool = False
    has_groups: bool = False
    nodes: tuple[ConfiguredNode, ...] = ()
    links: tuple[ConfiguredLink, ...] = ()
    qnetd_host: str = ""
    qnetd_port: int | None = None
    vrrp: tuple[VrrpInUse, ...] = ()
    probes: bool = False
    vxlan: tuple[TunnelGroup, ...] = ()
    host_addresses: tuple[HostAddress, ...] = ()
    flows: tuple[Flow, ...] = ()

    @property
    def group(self) -> str:
        """The multicast group of the first ring, or an empty string if it is unknown or unused."""
        return next((link.group for link in self.links if link.group), "")

    @property
    def is_unicast(self) -> bool:
        """Whether corosync is known to use only unicast."""
        return self.transport in UNICAST_TRANSPORTS or (self.basis is Basis.CAPTURE and not self.transport)

    @property
    def uses_multicast(self) -> bool | None:
        """Whether any traffic depends on group memberships, or None if this is unknown.

        VRRP does not depend on memberships, because switches flood its link-local group.
        """
        if self.transport == "udp" or self.vxlan or self.flows:
            return True
        if self.is_unicast:
            return False
        if self.probes:
            return True
        return False if self.vrrp and not self.has_cluster and not self.has_groups else None

    def node(self, name: str) -> ConfiguredNode | None:
        """Return the node with the given host name, node ID or ring address."""
        if not name:
            return None
        for node in self.nodes:
            names = (node.name, *(address for _, address in node.addresses))
            if name == node.nodeid or _short(name) in map(_short, names):
                return node
        own = {fact.ip for fact in self.host_addresses if fact.where == name}
        owning = [node for node in self.nodes if any(address in own for _, address in node.addresses)]
        return owning[0] if len(owning) == 1 else None

    def name_of(self, name: str) -> str:
        """Return the host name that the input uses for a node ID, ring address or node name."""
        node = self.node(name)
        if node is None:
            return f"node {name}" if name.isdigit() else name
        hosts = dict.fromkeys(fact.where for fact in self.host_addresses if fact.where)
        known = next((host for host in hosts if _short(host) == _short(node.name)), "")
        known = known or next((host for host in hosts if self.node(host) == node), "")
        return known or node.name or next((address for _, address in node.addresses), f"node {node.nodeid}")

    def node_names(self) -> list[str]:
        """Return the host name that the input uses for each configured node."""
        return [self.name_of(node.nodeid or node.name) for node in self.nodes]

    def link_of(self, address: str) -> int | None:
        """Return the number of the link to which a ring address belongs."""
        pairs = (pair for node in self.nodes for pair in node.addresses)
        return next(
            (number for number, configured in pairs if configured == canonical_address(address)), None
        )

    def peers(self, host: str, link: int | str) -> tuple[ConfiguredNode, ...]:
        """Return the nodes other than ``host`` that have an address on a link."""
        own = self.node(host)
        return tuple(node for node in self.nodes if node != own and node.address(link))

    def interface(self, host: str, link: int | str) -> str:
        """Return the interface that carries a host's address on a link, or "" if it is unknown."""
        held = self.ring_address(host, link)
        return "" if held is None else held.interface

    def ring_address(self, host: str, link: int | str) -> HostAddress | None:
        """Return the address that a host uses on a link, with its interface and prefix length."""
        own = [fact for fact in self.host_addresses if fact.where == host and fact.interface]
        node = self.node(host)
        if node is not None and parse_ip_address(node.address(link)):
            return next((fact for fact in own if fact.ip == node.address(link)), None)
        names = [entry.network for entry in self.links if str(entry.number) == str(link)]
        names += [peer.address(link) for peer in self.nodes]
        known = [address for name in names for address in parse_ip_address(name)]
        return next(
            (fact for fact in own if any(a in ip_interface(fact.address).network for a in known)), None
        )

    def describe(self) -> str:
        """Describe the traffic in one line. Return an empty string if the input shows none."""
        parts = [self._describe_corosync()] if self.has_cluster else []
        parts += [f"TCP {self.qnetd_port} to the quorum server {self.qnetd_host}"] if self.qnetd_host else []
        parts += ["VRRP (IP protocol 112)"] if self.vrrp else []
        parts += dict.fromkeys(f"VXLAN to group {tunnel.group}" for tunnel in self.vxlan)
        parts += ["multicast probes"] if self.probes else []
        parts += [flow.describe() for flow in self.flows[:_MAX_DESCRIBED_FLOWS]]
        parts += ["further flows"] if self.flows[_MAX_DESCRIBED_FLOWS:] else []
        return "; ".join(parts)

    def _describe_corosync(self) -> str:
        if not self.transport and not self.is_unicast:
            return "corosync with an unknown transport"
        cast = "unicast" if self.is_unicast else "multicast"
        links = [
            f"{link.protocol.upper()} {link.port}"
            + (f" to {link.group}" if link.group else "")
            + (f" on link {link.number}" if len(self.links) > 1 else "")
            for link in self.links
        ]
        text = (
            f"corosync with the {self.transport or 'knet or udpu'} transport ({cast}; {_BASES[self.basis]})"
        )
        return ", ".join((text, *links))

    def as_data(self) -> dict[str, object]:
        """Convert the traffic to JSON-compatible data."""
        return {
            "text": self.describe(),
            "transport": self.transport or None,
            "basis": self.basis.value,
            "uses_multicast": self.uses_multicast,
            "nodes": [
                {"id": node.nodeid, "name": node.name, "addresses": [list(pair) for pair in node.addresses]}
                for node in self.nodes
            ],
            "links": [asdict(link) for link in self.links],
            "flows": [flow.as_data() for flow in self.flows],
        }


def find_traffic(facts: Sequence[Fact]) -> Traffic:
    """Determine the traffic in use. If the nodes have different configurations, the most common is used."""
    layouts = list(_of(facts, ClusterLayout))
    anonymous = Counter(replace(layout, where="", at=None) for layout in layouts)
    layout = anonymous.most_common(1)[0][0] if layouts else ClusterLayout()
    transport, basis = _transport(facts, layouts)
    names = {_short(entry.name): entry.address for entry in reversed(list(_of(facts, NameAddress)))}
    names |= {entry.name: entry.address for entry in reversed(list(_of(facts, NameAddress)))}
    corosync = (TotemSettings, TotemLogged, ClusterSeen, ClusterLink, ClusterLayout, CorosyncVersion)
    has_cluster = any(isinstance(fact, corosync) for fact in facts)
    if has_cluster and (captured := _captured_transport(facts)) is not None:
        is_stated = any(settings.transport for settings in _of(facts, TotemSettings))
        # A capture that leaves the choice between knet and udpu adds nothing to the default of corosync 3.
        if not is_stated and (captured or transport != "knet"):
            transport, basis = captured, Basis.CAPTURE
    inference = FlowInference(facts)
    flows = tuple(inference.specified_flows())
    if (
        not flows
        and not has_cluster
        and not any(isinstance(fact, ProbeFigures | PeerSilent) for fact in facts)
    ):
        flows = tuple(islice(inference.observed_flows(), MAX_FLOWS))
    return Traffic(
        transport=transport,
        basis=basis,
        has_groups=any(isinstance(fact, GroupArrived | GroupJoined | GroupReported) for fact in facts),
        has_cluster=has_cluster,
        nodes=tuple(
            replace(node, addresses=tuple((link, _resolve(name, names)) for link, name in node.addresses))
            for node in layout.nodes
        ),
        links=tuple(_with_defaults(link, transport) for link in layout.links),
        qnetd_host=_resolve(layout.qnetd_host, names),
        qnetd_port=(layout.qnetd_port or QNETD_PORT) if layout.qnetd_host else None,
        vrrp=tuple(_of(facts, VrrpInUse)),
        probes=any(isinstance(fact, ProbeFigures | PeerSilent | NothingHeard) for fact in facts),
        vxlan=tuple(_of(facts, TunnelGroup)),
        host_addresses=tuple(_of(facts, HostAddress)),
        flows=flows,
    )


def _transport(facts: Sequence[Fact], layouts: Sequence[ClusterLayout]) -> tuple[str, Basis]:
    places = {layout.at for layout in layouts}
    stated = [settings for settings in _of(facts, TotemSettings) if settings.transport]
    configured = [settings for settings in stated if settings.at in places]
    if stated:
        # A log may predate a change of the transport, so the configuration takes precedence.
        transports = {settings.transport for settings in configured or stated}
        if len(transports) > 1:
            return "", Basis.UNKNOWN
        return transports.pop(), Basis.CONFIGURATION if configured else Basis.LOGS
    versions = _of(facts, CorosyncVersion)
    defaults = {"knet" if version.major >= FIRST_KNET_VERSION else "udp" for version in versions}
    return (defaults.pop(), Basis.VERSION) if len(defaults) == 1 else ("", Basis.UNKNOWN)


def _captured_transport(facts: Sequence[Fact]) -> str | None:
    """Return the transport that captures show. Return None if they are inconclusive.

    ``udp`` sends its token from the port below the ring's port (corosync's exec/totemudp.c). ``knet`` and
    ``udpu`` send it from the ring's port, and only ``udpu`` sends its messages from other ports
    (exec/totemudpu.c). The transport is empty if it can be either of the two.
    """
    captured = list(_of(facts, UnicastCaptured))
    from_below = [flow for flow in captured if flow.source_port == flow.port - 1]
    from_same = [flow for flow in captured if flow.source_port == flow.port]
    if bool(from_below) == bool(from_same):
        return None
    if from_below:
        return "udp"
    nodes = {address for flow in from_same for address in (flow.source, flow.destination)}
    messages = [flow for flow in captured if flow.source_port != flow.port and flow.source in nodes]
    return "udpu" if messages else ""


def _with_defaults(link: ConfiguredLink, transport: str) -> ConfiguredLink:
    """Fill in the default port. Kronosnet adds the link number to it; see corosync.conf(5)."""
    port = link.port or COROSYNC_PORT + (0 if transport in {"udp", "udpu"} else link.number)
    return replace(link, port=port, group="" if transport in UNICAST_TRANSPORTS else link.group)


def _of(facts: Iterable[Fact], kind: type[_F]) -> Iterator[_F]:
    return (fact for fact in facts if isinstance(fact, kind))


def _resolve(name: str, names: dict[str, str]) -> str:
    if addresses := parse_ip_address(name):
        return str(addresses[0])
    return names.get(name) or names.get(_short(name), name)


def _short(name: str) -> str:
    """Remove the domain from a host name. An address is returned in canonical form."""
    return canonical_address(name) if name[:1].isdigit() or ":" in name else name.partition(".")[0].lower()
