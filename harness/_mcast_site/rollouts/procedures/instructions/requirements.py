"""The facts that the checks of a runbook demand, as values that a rehearsal can evaluate.

Every check has a requirement, which applies to each device of its block. ``rehearsal.checks.results`` has an
evaluator for each kind. ``summary`` is the check in one line, without its waits.
"""

import shlex
from dataclasses import dataclass

from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.switching import PortKey

_PING_HEADERS = {4: 28, 6: 48}


@dataclass(frozen=True, slots=True, kw_only=True)
class VotesRequirement:
    """A membership whose nodes have at least ``node_votes``. ``total`` includes a quorum device's votes."""

    node_votes: int
    total: int
    needs_quorum: bool
    command: str

    @property
    def summary(self) -> str:
        """The command and its expected result."""
        quorum = "quorum and " if self.needs_quorum else ""
        return f"{self.command}  # must show {quorum}{self.total} votes"


@dataclass(frozen=True, slots=True, kw_only=True)
class PingRequirement:
    """A reply from the ``address`` of a peer to an unfragmented packet of ``mtu`` bytes."""

    peer: str
    address: Address
    mtu: int

    @property
    def payload(self) -> int:
        """The size that ping must be given."""
        return self.mtu - _PING_HEADERS[self.address.version]

    @property
    def summary(self) -> str:
        """The command and its expected result."""
        return f"ping -c 1 -M do -s {self.payload} {self.address}  # must get a reply"


@dataclass(frozen=True, slots=True, kw_only=True)
class QueryRequirement:
    """A general IGMP query within ``limit_s``, from any source except the ``replaced`` queriers."""

    interface: str
    limit_s: int
    replaced: tuple[str, ...]

    @property
    def summary(self) -> str:
        """The command and its expected result."""
        queries = " and not src ".join(("igmp and dst 224.0.0.1", *self.replaced))
        command = ("timeout", str(self.limit_s), "tcpdump", "-c", "1", "-pni", self.interface, queries)
        return f"{shlex.join(command)}  # must show a query"


@dataclass(frozen=True, slots=True, kw_only=True)
class NeedRequirement:
    """A working need, such as a corosync link. Quorum includes the delivery of messages."""

    name: str


@dataclass(frozen=True, slots=True, kw_only=True)
class CardRequirement:
    """A card with a carrier. If it ``must_forward``, neither LACP nor a spanning tree may block it."""

    name: str
    must_forward: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class PortRequirement:
    """A working port or LAG of a switch. ``must_forward`` applies to the cards that are connected to it."""

    port: PortKey
    title: str
    must_forward: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class SnoopingRequirement:
    """A ``group`` in the snooping table of a switch for the cluster's VLAN, or a querier if it is empty."""

    vlan: int
    group: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class DaemonRequirement:
    """A corosync that is stopped, or that runs and has accepted its configuration."""

    is_running: bool


@dataclass(frozen=True, slots=True)
class ReadBackRequirement:
    """A file, setting or service that the step itself sets, and that must still be in place afterwards."""


READ_BACK = ReadBackRequirement()
COROSYNC_RUNS = DaemonRequirement(is_running=True)

SummarisedRequirement = VotesRequirement | PingRequirement | QueryRequirement
Requirement = (
    SummarisedRequirement
    | NeedRequirement
    | CardRequirement
    | PortRequirement
    | SnoopingRequirement
    | DaemonRequirement
    | ReadBackRequirement
)
