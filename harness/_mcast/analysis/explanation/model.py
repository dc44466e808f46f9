"""Explanation types: the hops on a datagram's path, each with its decision and reasons.

These are plain data and can be pickled or converted directly to JSON. Text fields contain complete phrases.
"""

from dataclasses import dataclass
from enum import Enum


class HopKind(Enum):
    """The kind of element on a datagram's path."""

    SENDER = "sender"
    CABLE = "cable"
    SWITCH = "switch"
    ROUTER = "router"
    RECEIVER = "receiver"


@dataclass(frozen=True, slots=True, kw_only=True)
class Hop:
    """One forwarding decision on the path of a traced datagram.

    ``port`` is the egress port of a switch or the egress interface of a router. For a link, it is the port of
    ``device`` to which the link is connected. The field is empty if no port applies. ``passes`` is None if
    the outcome is random, so that only some datagrams pass.

    ``why`` describes the decision. For a host or router, the description omits the subject, which is
    ``device``. ``rule`` cites the RFC section or profile setting behind the decision, and is empty for purely
    physical causes. ``because`` is the evidence, as a sequence of reasons that leads to the root cause.
    ``knew`` summarises a switch's table entries for the group at that time. ``cause`` states the cause of the
    decision in complete sentences, and may be empty if the hop forwards the datagram.
    """

    kind: HopKind
    device: str
    port: str = ""
    passes: bool | None
    why: str
    because: tuple[str, ...] = ()
    rule: str = ""
    knew: str = ""
    cause: str = ""
    label: str = ""
    """The switch and port names as they appear in the switch configuration.

    The field is empty unless the switch has named ports.
    """
    unknown: str = ""
    """The reason why the decision is unknown, if it is. The trace then assumes that the datagram passes."""
    is_transient: bool = False
    """Whether ``cause`` ends by itself, so that it cannot explain a lasting loss."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Explanation:
    """The explanation of why one datagram was or was not delivered.

    The datagram belongs to ``stream`` and was scheduled for ``at_s``. ``group`` is the destination address,
    which for a unicast stream is the receiver's address. ``delivered`` comes from the records. It is True if
    the datagram reached the receiver (or the interface of a host that had not joined), False if it did not,
    and None if this was not observed. ``summary`` states the cause of that outcome in complete sentences.
    """

    stream: str
    group: str
    sender: str
    receiver: str
    at_s: float
    hops: tuple[Hop, ...]
    delivered: bool | None
    summary: str

    @property
    def stopped_at(self) -> Hop | None:
        """Return the first hop that drops the datagram, or None if no hop does."""
        return next((hop for hop in self.hops if hop.passes is False), None)

    @property
    def passes(self) -> bool:
        """Return whether every hop on the path is certain to forward the datagram."""
        return all(hop.passes for hop in self.hops)
