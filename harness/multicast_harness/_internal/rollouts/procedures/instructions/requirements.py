"""The facts that the checks of a runbook demand, as values that a rehearsal can evaluate.

A requirement applies to each device of its block. ``summary`` is the check in one line, without its waits.
"""

from __future__ import annotations

from dataclasses import dataclass

from multicast_harness._internal.net.wire.membership import Address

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
        return f"mcast listen {self.interface} --for {self.limit_s}s  # must show a query"


Requirement = VotesRequirement | PingRequirement | QueryRequirement
