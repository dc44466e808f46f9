"""Facts that show which traffic a cluster uses, and where its nodes are connected."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import ClassVar

from _mcast.text import count
from .observation import Fact, Place
from .snooping import Family

COROSYNC_PORT = 5405
QNETD_PORT = 5403
MAX_KNET_OVERHEAD = 200
"""An upper bound on the IP, UDP, kronosnet and encryption overhead per packet, in bytes."""
FIRST_KNET_VERSION = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfiguredNode:
    """A node of the cluster. ``addresses`` holds a (link number, address or name) pair per link."""

    nodeid: str = ""
    name: str = ""
    addresses: tuple[tuple[int, str], ...] = ()

    def address(self, link: int | str) -> str:
        """Return the node's address on a link, or an empty string if the node has none."""
        return next((address for number, address in self.addresses if str(number) == str(link)), "")


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfiguredLink:
    """A corosync link or ring. ``port`` is None if it is not set, and ``network`` is ``bindnetaddr``."""

    number: int
    port: int | None = None
    protocol: str = "udp"
    group: str = ""
    network: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterLayout(Fact):
    """The nodes, links and quorum server in a cluster's configuration."""

    nodes: tuple[ConfiguredNode, ...] = ()
    links: tuple[ConfiguredLink, ...] = ()
    qnetd_host: str = ""
    qnetd_port: int | None = None

    def describe(self) -> str:
        """Describe the number of nodes and links, and the quorum server."""
        parts = [
            count(len(items), noun) for noun, items in (("node", self.nodes), ("link", self.links)) if items
        ]
        parts += [f"quorum server {self.qnetd_host}"] if self.qnetd_host else []
        return f"corosync: {', '.join(parts)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class CorosyncVersion(Fact):
    """The major version of corosync, which determines the default transport."""

    major: int
    release: str = ""
    """The complete version, such as 3.1.7, if the output of ``corosync -v`` shows it."""

    def describe(self) -> str:
        """Describe the corosync version."""
        return f"corosync has major version {self.major}"


@dataclass(frozen=True, slots=True, kw_only=True)
class UnicastCaptured(Fact):
    """The datagrams from one socket to a default port of corosync, in a capture on the host ``where``.

    ``largest`` is the size of the largest UDP payload, in bytes.
    """

    open_subject: ClassVar[str] = "the delay and the loss of the captured unicast datagrams"

    source: str
    source_port: int
    destination: str
    port: int
    largest: int

    def describe(self) -> str:
        """Describe the sockets and the size."""
        sockets = f"from {self.source} port {self.source_port} to {self.destination} port {self.port}"
        return f"captured datagrams of up to {self.largest} bytes {sockets}"


@dataclass(frozen=True, slots=True, kw_only=True)
class VrrpInUse(Fact):
    """The fact that a host runs VRRP. ``peers`` lists the peer addresses if advertisements are unicast.

    ``vrid`` is the virtual router ID, and ``addresses`` lists the virtual addresses. ``source`` is the
    configured source address of unicast advertisements, and ``settings`` lists the effective values on which
    the routers must agree. ``password_digest`` is comparable only within one process, and is never output.
    """

    subject: ClassVar[str] = "the settings of VRRP routers"

    interface: str = ""
    peers: tuple[str, ...] = ()
    vrid: int | None = None
    addresses: tuple[str, ...] = ()
    source: str = field(default="", repr=False, compare=False)
    settings: tuple[tuple[str, str], ...] = field(default=(), repr=False, compare=False)
    password_digest: bytes = field(default=b"", repr=False, compare=False)

    def describe(self) -> str:
        """Describe the VRRP interface and its unicast peers."""
        text = "runs VRRP" + (f" on {self.interface}" if self.interface else "")
        return text + (f" with {', '.join(self.peers)}" if self.peers else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class VrrpNoAccept(Fact):
    """A VRRP instance whose master drops the packets to its virtual ``addresses``.

    ``keywords`` names the settings that turn accept mode off. ``version`` is the VRRP version.
    """

    subject: ClassVar[str] = "VRRP accept mode"
    keywords: str
    addresses: tuple[str, ...]
    version: int
    is_strict: bool

    def describe(self) -> str:
        """Describe the effect of the settings."""
        return f"with {self.keywords}, the master drops packets sent to the virtual address"

    @property
    def is_abnormal(self) -> bool:
        """Whether this is a side effect of strict mode, which the administrator may not expect."""
        return "no_accept" not in self.keywords


@dataclass(frozen=True, slots=True, kw_only=True)
class RunningDaemons(Fact):
    """The cluster and network daemons that were running on a host when ``mcast collect`` ran as root."""

    names: tuple[str, ...]

    def describe(self) -> str:
        """List the daemons."""
        return f"runs {', '.join(self.names) or 'no cluster or network daemon'}"


@dataclass(frozen=True, slots=True, kw_only=True)
class NameAddress(Fact):
    """The address to which a host resolves a name."""

    name: str
    address: str

    def describe(self) -> str:
        """Describe the host name and the address that it resolves to."""
        return f"resolves {self.name} to {self.address}"


@dataclass(frozen=True, slots=True, kw_only=True)
class LldpNeighbour(Fact):
    """The device and port that LLDP or CDP reports at the far end of an interface."""

    interface: str
    neighbour: str
    port: str
    address: str = ""
    is_cut: bool = False
    """Whether the neighbour's name may have been truncated to fit its column."""
    is_stated: bool = False
    """Whether a cabling file states the link."""

    def describe(self) -> str:
        """Describe both ends of the link."""
        return f"{self.interface} is connected to {self.neighbour}" + (
            f" port {self.port}" if self.port else ""
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class QueriesUnanswered(Fact):
    """A capture ended with ``queries`` general queries that no membership report followed."""

    subject: ClassVar[str] = "responses to queries"

    family: Family
    queries: int
    interface: str = ""

    def describe(self) -> str:
        """Describe how many queries were not answered."""
        return f"no membership report followed {self.queries} consecutive {self.family.value} queries"


@dataclass(frozen=True, slots=True, kw_only=True)
class RejectedSetting(Fact):
    """A setting in corosync.conf that violates a ``rule`` of corosync 3.

    ``needs_knet`` is True if the file has settings that corosync 2 does not support.
    """

    rule: str
    needs_knet: bool = False

    def describe(self) -> str:
        """Describe the violated rule."""
        return f"corosync 3 rejects this file, because {self.rule}"


BY_POSITION = "the node in position "
"""The prefix for a node that an output identifies by its position in the sorted node list, not by its ID."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReachablePeers(Fact):
    """The IDs of all nodes that are reachable from the node ``local``.

    ``rows`` contains the input locations of the link states.
    """

    local: str
    peers: tuple[str, ...]
    rows: frozenset[Place] = field(default=frozenset(), repr=False, compare=False)

    def describe(self) -> str:
        """Describe the reachable nodes."""
        return f"node {self.local} reaches " + (
            f"node {', '.join(self.peers)}" if self.peers else "no other node"
        )
