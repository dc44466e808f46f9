"""A cluster configuration that is independent of the file format.

A value of None means that the default of corosync or cman applies.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from multicast_harness.errors import Problem
from multicast_harness.net.wire.membership import Address


class Program(Enum):
    """The program that a configuration file belongs to."""

    COROSYNC = "corosync"
    CMAN = "cman"


class Transport(Enum):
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
    """An entry in the node list. ``address`` is an IP address or a host name, as given in the file."""

    address: str
    name: str = ""
    node_id: int | None = None
    votes: int = 1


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


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterConfig:
    """The contents of one cluster configuration file.

    ``remarks`` are warnings about input that corosync or cman accepts silently but that is probably
    unintended.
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
