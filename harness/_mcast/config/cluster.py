"""The parsed form of a corosync.conf or cluster.conf, independent of the file format.

A value of None means that the default of corosync or cman applies.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum, StrEnum

from ..errors import Problem
from ..net.protocols.totem.config import CONSENSUS_FACTOR, TOKEN_S, total_token_s
from ..net.wire.membership import Address

MAX_LINKS = 8
"""The maximum number of kronosnet links between two nodes."""


class Program(Enum):
    """The program that a configuration file belongs to."""

    COROSYNC = "corosync"
    CMAN = "cman"


class Transport(StrEnum):
    """The corosync transport: multicast (udp), a unicast copy per node (udpu), or kronosnet (knet)."""

    UDP = "udp"
    UDPU = "udpu"
    KNET = "knet"

    @property
    def needs_multicast(self) -> bool:
        """Whether this cluster transport requires the network to deliver multicast."""
        return self is Transport.UDP


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterNode:
    """An entry in the node list.

    ``address`` is the node's address on its first link, and ``links`` pairs each link number with an address.
    An address is an IP address or a host name, as given in the file. ``altname`` is the address on the second
    ring. ``has_votes`` is true if the file sets the votes.
    """

    address: str
    name: str = ""
    node_id: int | None = None
    votes: int = 1
    links: tuple[tuple[int, str], ...] = ()
    altname: str = ""
    has_votes: bool = field(default=False, compare=False, repr=False)
    link_names: tuple[tuple[int, str], ...] = field(default=(), compare=False, repr=False)
    """The value of ``names_by_link`` before the names were replaced with their addresses."""

    @property
    def names_by_link(self) -> tuple[tuple[int, str], ...]:
        """The number and the lower-case host name of each link whose address the file gives as a name."""
        if self.link_names:
            return self.link_names
        return tuple((number, text.lower()) for number, text in self.addresses if not _is_literal(text))

    @property
    def addresses(self) -> tuple[tuple[int, str], ...]:
        """The link or ring number and the address of each of the node's addresses, in any format."""
        rings = enumerate((self.address, self.altname))
        return self.links or tuple((number, address) for number, address in rings if address)


def _is_literal(address: str) -> bool:
    return ":" in address or address.replace(".", "").isdecimal()


@dataclass(frozen=True, slots=True, kw_only=True)
class Ring:
    """One network (ring or link) of a cluster. ``net`` is its ``bindnetaddr``.

    ``group`` is a multicast address, "broadcast", or "unknown" if the file's value is not a multicast
    address. It is empty if the transport does not use multicast.
    """

    number: int = 0
    net: str = ""
    group: str = ""
    is_derived: bool = False
    """Whether the multicast group address is derived from the cluster name."""
    port: int | None = None
    ttl: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Times:
    """The Totem timers (in seconds) and counts that a cluster configuration file sets."""

    token_s: float | None = None
    token_coefficient_s: float | None = None
    retransmits_before_loss: int | None = None
    retransmit_s: float | None = None
    hold_s: float | None = None
    consensus_s: float | None = None
    join_s: float | None = None
    merge_s: float | None = None
    fail_recv_const: int | None = None
    seqno_unchanged_const: int | None = None
    miss_count_const: int | None = None
    window_size: int | None = None
    max_messages: int | None = None


class LinkMode(Enum):
    """How kronosnet uses several links: only the best link, all links at once, or each link in turn."""

    PASSIVE = "passive"
    ACTIVE = "active"
    ROUND_ROBIN = "rr"


@dataclass(frozen=True, slots=True, kw_only=True)
class KnetLink:
    """The settings of one kronosnet link. The default ping timers are derived from the token timeout."""

    number: int
    port: int | None = None
    priority: int = 1
    ping_interval_s: float | None = None
    ping_timeout_s: float | None = None
    ping_precision: int = 2048
    pong_count: int = 2
    transport: str = "udp"


@dataclass(frozen=True, slots=True, kw_only=True)
class KnetSettings:
    """The kronosnet settings of a node.

    ``links`` lists every link in numerical order. ``mtu`` is a fixed packet size that replaces path MTU
    discovery. Two nodes have the same encryption key if their ``key_number`` is equal. The key itself is
    never stored.
    """

    link_mode: LinkMode = LinkMode.PASSIVE
    links: tuple[KnetLink, ...] = (KnetLink(number=0),)
    pmtud_interval_s: float = 30.0
    mtu: int | None = None
    cipher: str = "aes256"
    hash: str = "sha256"
    key_number: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class QuorumDevice:
    """The ``quorum.device`` section (corosync-qdevice(8)).

    ``host`` is the address or name of the qnetd server. ``tie_breaker`` is "lowest", "highest" or a node ID.
    """

    host: str
    port: int = 5403
    algorithm: str = "ffsplit"
    tie_breaker: str | int = "lowest"
    votes: int | None = None
    timeout_s: float = 10.0
    sync_timeout_s: float = 30.0
    connect_timeout_s: float | None = None
    keep_active_partition_tie_breaker: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class QuorumOptions:
    """The votequorum(5) options as they are written, before corosync resolves conflicts between them.

    ``auto_tie_breaker_node`` is "lowest", "highest" or a list of node IDs.
    """

    expected_votes: int | None = None
    wait_for_all: bool | None = None
    last_man_standing: bool = False
    last_man_standing_window_s: float = 10.0
    auto_tie_breaker: bool = False
    auto_tie_breaker_node: str | tuple[int, ...] = "lowest"
    allow_downscale: bool = False
    device: QuorumDevice | None = None

    @property
    def device_sync_timeout_s(self) -> float:
        """The ``sync_timeout`` of the quorum device, or 0 if there is no device."""
        return 0.0 if self.device is None else self.device.sync_timeout_s


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterConfig:
    """The contents of one cluster configuration file.

    ``remarks`` are warnings about input that corosync or cman accepts silently but that is probably
    unintended. ``settings`` lists the recognised settings of a corosync.conf verbatim, under their cmap keys
    such as ``totem.interface.1.mcastport``. It omits the node list, secrets, paths and logging.
    ``group``, ``port`` and ``ttl`` are the effective values for the first ring.
    """

    program: Program
    name: str
    transport: Transport
    nodes: tuple[ClusterNode, ...]
    group: Address | None
    broadcast: bool
    port: int
    ttl: int
    net_mtu: int | None
    times: Times
    expected_votes: int | None
    two_node: bool
    version: int | None
    remarks: tuple[Problem, ...] = ()
    knet: KnetSettings = KnetSettings()
    quorum: QuorumOptions = QuorumOptions()
    settings: tuple[tuple[str, str], ...] = ()
    rings: tuple[Ring, ...] = ()
    is_transport_set: bool = False
    token_ms: int | None = None
    """The token timeout that the file sets. ``times`` also includes the default of cman."""
    rrp_mode: str = ""
    qdevice: str = ""
    """The model of the quorum device, or "disk" for the quorum disk of cman."""
    major_version: int = field(default=3, repr=False)
    """The version of corosync that runs the file. Parsers cannot know it, so ``for_version`` sets it."""
    default_token_s: float = field(default=TOKEN_S, compare=False, repr=False)
    """The token timeout of the installed release of corosync 3, for a file that sets none."""
    text: str = field(default="", compare=False, repr=False)
    """The text of the file, which may contain secrets."""
    xml_declaration: str = field(default="", compare=False, repr=False)
    """The declaration that begins a cluster.conf. It is blanked out in ``text``."""
    errors: tuple[Problem, ...] = field(default=(), compare=False)
    """The syntax errors and invalid values. An excerpt usually has some, and its other values are usable."""
    rejections: tuple[Problem, ...] = field(default=(), compare=False)
    """The rules that a corosync.conf without ``errors`` violates, so that corosync would not start."""

    @property
    def file_name(self) -> str:
        """The usual name of the file."""
        return "cluster.conf" if self.program is Program.CMAN else "corosync.conf"

    @property
    def token_s(self) -> float:
        """The token timeout, including the time that corosync adds for each node beyond the second."""
        times = self.times
        return total_token_s(
            times.token_s or self.default_token_s, times.token_coefficient_s, len(self.nodes)
        )

    @property
    def consensus_s(self) -> float:
        """The consensus timeout, whose default depends on the token timeout."""
        return self.times.consensus_s or CONSENSUS_FACTOR * self.token_s


def milliseconds(seconds: float | None) -> int | None:
    """Convert an optional time to the unit of corosync.conf."""
    return None if seconds is None else round(seconds * 1000)
