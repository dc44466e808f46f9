"""Facts about the settings, membership, links and log messages of corosync."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import ClassVar

from _mcast.text import count
from .observation import Fact


class Totem(Enum):
    """The kinds of messages that corosync logs about its Totem protocol traffic."""

    RETRANSMITS = "asks again for lost multicast"
    DEAF = "failed to receive multicast, though its token came"
    RING_LOST = "lost the token, which goes by unicast"
    LEFT = "lost members"
    CANNOT_FORM = "cannot form a cluster, and suspects a firewall"
    LOOPBACK = "is bound to 127.0.0.1"
    BLOCKED = "was not scheduled in time"
    DISAGREES = "does not agree with other nodes on who is in the cluster"
    LINK_DOWN = "lost a link of kronosnet, which goes by unicast"

    @property
    def description(self) -> str:
        """The description of the log event, worded to follow the word "corosync" in messages.

        The enum value is part of the JSON output and must not change.
        """
        return _TOTEM_DESCRIPTIONS.get(self, self.value)


_TOTEM_DESCRIPTIONS = {
    Totem.RETRANSMITS: "requested retransmission of lost multicast",
    Totem.DEAF: "failed to receive multicast although the token arrived",
    Totem.RING_LOST: "lost the token, which is sent by unicast",
    Totem.LEFT: "lost cluster members",
    Totem.CANNOT_FORM: "cannot form a cluster, possibly because of a firewall",
    Totem.DISAGREES: "cannot agree on the cluster membership with the other nodes",
    Totem.LINK_DOWN: "lost a kronosnet link, which uses unicast",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class TotemLogged(Fact):
    """A corosync log message and the number of times it occurred."""

    subject: ClassVar[str] = "corosync events"
    is_always_abnormal: ClassVar[bool] = True

    what: Totem
    times: int = 1

    def describe(self) -> str:
        """Return the event and its count."""
        return f"corosync {self.what.description}" + (f" ({self.times} times)" if self.times > 1 else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class TotemSettings(Fact):
    """The multicast-related settings of a cluster. Empty or None means that a setting is not specified.

    ``addresses`` lists the node and network addresses in the configuration, and ``nodes`` the node names.
    """

    subject: ClassVar[str] = "the corosync transport"
    unevaluated: ClassVar[Mapping[str, str]] = {
        "group": "the choice of the corosync group, port and TTL",
        "port": "the choice of the corosync group, port and TTL",
        "ttl": "the choice of the corosync group, port and TTL",
    }

    transport: str = ""
    group: str = ""
    addresses: tuple[str, ...] = ()
    port: int | None = None
    mtu: int | None = None
    ttl: int | None = None
    nodes: tuple[str, ...] = ()

    def describe(self) -> str:
        """List the specified settings."""
        parts = [f"transport {self.transport}"] if self.transport else []
        parts += [f"group {self.group}"] if self.group else []
        parts += [f"port {self.port}"] if self.port is not None else []
        parts += [f"netmtu {self.mtu}"] if self.mtu is not None else []
        parts += [f"TTL {self.ttl}"] if self.ttl is not None else []
        fallback = f"on {', '.join(self.addresses)}" if self.addresses else "default settings"
        return "corosync: " + (", ".join(parts) or fallback)


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterSeen(Fact):
    """A node's view of its cluster: the nodes that are present (``members``) and absent (``missing``).

    ``count`` is the number of nodes present, even if their names are not listed. ``local`` is this node's
    name. ``votes`` out of ``expected`` votes are present, and ``quorate`` indicates whether that is enough.
    If the output lists no votes, ``expected`` is the number of configured nodes. ``qdevice`` means that a
    quorum device also votes. ``local_time_s`` is the date in the output, in seconds since 1970 as if the
    node's time zone were UTC. ``ring`` is the ring ID, which identifies the membership, and ``cluster`` is
    the name of the cluster. If the output has node IDs, ``member_ids`` lists those of the members, and
    ``left_ids`` pairs each missing node with its ID.
    """

    subject: ClassVar[str] = "cluster membership and votes"
    unevaluated: ClassVar[Mapping[str, str]] = {"qdevice": "the connection to the quorum server"}

    members: tuple[str, ...] = ()
    missing: tuple[str, ...] = ()
    count: int | None = None
    local: str = ""
    votes: int | None = None
    expected: int | None = None
    quorate: bool | None = None
    qdevice: bool = False
    local_time_s: float | None = field(default=None, repr=False, compare=False)
    ring: str = field(default="", repr=False, compare=False)
    cluster: str = field(default="", repr=False, compare=False)
    config_version: int | None = field(default=None, repr=False, compare=False)
    member_ids: tuple[str, ...] = field(default=(), repr=False, compare=False)
    left_ids: tuple[tuple[str, str], ...] = field(default=(), repr=False, compare=False)

    @property
    def is_isolated(self) -> bool:
        """Whether this node sees only itself although the cluster has several nodes."""
        return self.count == 1 and bool(self.missing or (self.expected or 1) > 1)

    @property
    def is_complete(self) -> bool:
        """Whether the cluster appears complete from this node, with no node known to be missing."""
        return self.quorate is not False and not self.missing and not self.is_isolated

    def describe(self) -> str:
        """Return the members and the votes."""
        parts = ["the cluster" if self.count is None else f"{count(self.count, 'node')} in the cluster"]
        parts[0] += f" ({', '.join(self.members)})" if self.members else ""
        parts += [f"missing: {', '.join(self.missing)}"] if self.missing else []
        if self.expected is not None:
            parts.append(
                f"{self.votes} of {self.expected} votes"
                if self.votes is not None
                else f"{self.expected} expected"
            )
        parts += [] if self.quorate is None else ["quorate" if self.quorate else "not quorate"]
        parts += ["with a quorum device"] if self.qdevice else []
        return ", ".join(parts)

    @property
    def is_abnormal(self) -> bool:
        """Whether nodes or votes are missing."""
        present = self.count if self.votes is None else self.votes
        return not self.is_complete or (present is not None and present < (self.expected or 0))


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterLink(Fact):
    """The status of a corosync ring or link, as one node reports it.

    ``address`` is the node's address on the link, and ``lost`` lists the IDs of the nodes that are
    unreachable over the link. ``faulty`` is the status that corosync 2 reports for a whole ring.
    ``reached`` lists the connected nodes, and ``size`` counts all listed nodes, including the local node.
    ``link`` is empty if a shortened output omits the number.
    """

    subject: ClassVar[str] = "corosync links"

    link: str
    address: str = ""
    faulty: bool = False
    lost: tuple[str, ...] = ()
    reached: tuple[str, ...] = field(default=(), repr=False, compare=False)
    size: int = field(default=0, repr=False, compare=False)

    def describe(self) -> str:
        """Return the state of the link."""
        text = f"corosync link {self.link}" if self.link else "a corosync link"
        if self.address:
            text += f" ({self.address})"
        if self.faulty:
            return f"{text} is faulty"
        return f"{text} is disconnected from node {', '.join(self.lost)}" if self.lost else f"{text} is up"

    @property
    def is_abnormal(self) -> bool:
        """Whether the link is faulty or has lost a node."""
        return self.faulty or bool(self.lost)
