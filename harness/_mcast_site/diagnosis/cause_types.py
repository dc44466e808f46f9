"""The types that describe a cause of a fault, its location, and the evidence for it."""

from __future__ import annotations

from dataclasses import astuple, dataclass
from enum import Enum, IntEnum, auto

from ..facts.observation import Fact


class Level(IntEnum):
    """A cause's position in the chain from root cause to consequence. Lower levels explain higher levels."""

    CAUSE = 0
    SYMPTOM = 1
    """A failure whose reason is not known, such as a link that is down."""
    CONSEQUENCE = 2
    """A reaction of the cluster to a failure, such as fencing."""


class Provided(Enum):
    """A property of the input that calls for another remedy, such as something that the remedy requests."""

    ARCHIVES = auto()
    """The archives of ``mcast collect`` from all nodes."""
    SECOND_LINK = auto()
    RECOVERY = auto()
    """A working path: the incidents have ended, and the status shows the whole cluster."""
    NO_CLUSTER = auto()
    """The input concerns neither corosync nor a probe between the nodes of a cluster."""
    SINGLE_LINK_TRANSPORT = auto()
    """The transport is udp or udpu, to which a running corosync cannot add a link."""


LINK_AFTER_RESTART = (
    "which needs the knet transport (or rrp_mode in corosync 2) and a restart of corosync on all nodes"
)
"""The conditions for a second link with a ``SINGLE_LINK_TRANSPORT``."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FaultSite:
    """The location of a fault. An empty field is unknown or does not apply.

    ``host`` is the node at fault. A symptom between two nodes also names the ``peer``. ``link`` is the number
    of a corosync link.
    """

    host: str = ""
    peer: str = ""
    link: str = ""
    interface: str = ""
    switch: str = ""
    port: str = ""
    vlan: str = ""

    def __bool__(self) -> bool:
        return any(astuple(self))

    def __str__(self) -> str:
        parts = [
            " and ".join(filter(None, (self.host, self.peer))),
            self.interface,
            self.link and f"link {self.link}",
            " ".join(filter(None, (self.switch, self.port and f"port {self.port}"))),
            self.vlan and f"VLAN {self.vlan}",
        ]
        return ", ".join(filter(None, parts))


@dataclass(frozen=True, slots=True, kw_only=True)
class CauseEvidence:
    """A finding that supports or contradicts a cause, with its description, facts and weight."""

    text: str
    facts: tuple[Fact, ...]
    weight: int
    is_ambiguous: bool = False
    """Whether other faults produce the same finding."""


@dataclass(frozen=True, slots=True, kw_only=True)
class KnownCause:
    """The static description of a cause.

    ``command`` confirms or rules out the cause. ``at`` specifies where to run it (empty means anywhere), and
    ``tells`` explains how to interpret its output. ``remedy`` is the fix. ``fault`` is False for entries that
    are only informational. ``catalogue`` names the file under scenarios/ that demonstrates the fault.

    ``explains`` and ``explained_by`` list the keys of causes of the same ``level`` that result from this
    cause or produce it. A cause that is ``multicast_only`` cannot affect unicast traffic. If
    ``needs_site`` is True and the evidence names no site, ``command`` must be run before the remedy.
    ``remedy_if_provided`` lists the remedies that replace ``remedy`` if the input has what it requests.
    ``provokes`` lists the causes that are effects of this trigger only if their node logged them after it.
    """

    key: str
    title: str
    command: str
    tells: str
    remedy: str
    at: str = ""
    catalogue: str = ""
    fault: bool = True
    level: Level = Level.CAUSE
    explains: tuple[str, ...] = ()
    explained_by: tuple[str, ...] = ()
    provokes: tuple[str, ...] = ()
    multicast_only: bool = False
    needs_site: bool = False
    remedy_if_provided: tuple[tuple[Provided, str], ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Cause:
    """A cause that matches the facts. A higher ``score`` means a better match.

    ``doubtful`` is True if the evidence is weak or fits another cause equally well. ``explained_by`` lists
    the keys of the diagnosed causes that produce this one. ``commands`` applies the fix on the first site,
    and ``undo`` reverts it. Both are empty if the exact commands are not known. ``host_commands`` holds the
    name, the commands and the undo commands of every affected host. ``is_risk`` marks a note about a weakness
    that has caused no failure. With ``may_be_new``, that failure may be imminent.
    """

    kind: KnownCause
    score: int
    supports: tuple[CauseEvidence, ...]
    against: tuple[CauseEvidence, ...]
    doubtful: bool = False
    sites: tuple[FaultSite, ...] = ()
    explained_by: tuple[str, ...] = ()
    commands: tuple[str, ...] = ()
    undo: tuple[str, ...] = ()
    host_commands: tuple[tuple[str, tuple[str, ...], tuple[str, ...]], ...] = ()
    is_risk: bool = False
    may_be_new: bool = False

    @property
    def key(self) -> str:
        """The machine-readable identifier of the cause."""
        return self.kind.key

    @property
    def title(self) -> str:
        """The human-readable title of the cause."""
        return self.kind.title

    @property
    def certainty(self) -> str:
        """How certain the cause is: "probable" or "possible", or "note" if it is not a fault."""
        if not self.kind.fault:
            return "note"
        return "possible" if self.doubtful else "probable"

    @property
    def location(self) -> str:
        """The locations of the fault as text, or an empty string if they are unknown."""
        return "; ".join(map(str, self.sites))

    @property
    def devices(self) -> tuple[str, ...]:
        """The names of the hosts and switches on which the fault is located."""
        names = (name for site in self.sites for name in (site.switch, site.host, site.peer))
        return tuple(dict.fromkeys(filter(None, names)))
