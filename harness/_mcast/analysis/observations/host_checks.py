"""The records of the checks that a lab performs on its hosts: connections, neighbours and kernel state."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True, kw_only=True)
class ConnectionsProbed:
    """The result of probing the ``connections`` entry ``name``. The probe began at ``at_s``.

    Each item of ``failed`` is a sender followed by the receivers that it did not reach, separated by spaces.
    """

    at_s: float
    name: str
    failed: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class NeighbourFault:
    """A problem that a lab found on a host after the connection probe that began at ``at_s`` had failed.

    ``problem`` is "missing" if the host should have ``address`` but does not, and "unresolved" if its
    neighbour entry has no MAC address. It is "stale" if the entry's ``mac`` belongs to no host that has the
    address. It is "diverted" if a switch sends that MAC address to another host that also has it.
    ``mac_owner`` is the wrong host to which the MAC address belongs, if any.
    """

    at_s: float
    host: str
    address: str
    problem: str
    mac: str = ""
    mac_owner: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class HostChecked:
    """The diagnosis of a host's kernel state at ``at_s`` for a stream that was being lost at that time.

    ``incoming`` and ``outgoing`` are the plan's names for the host's interfaces on the stream's path. The
    sender has no incoming interface, and the receiver has no outgoing interface. ``fault`` is "firewall",
    "rp-filter", "route", "ttl" or "membership", or empty if the areas in ``checked`` show no fault.
    ``finding`` describes the fault, ``remedy`` suggests a fix, and ``is_certain`` is true if the fault
    certainly drops the datagrams.
    """

    at_s: float
    host: str
    stream: int
    sender: str
    channel: str = ""
    """The destination of a program's flow, for which ``stream`` is 0."""
    incoming: str = ""
    outgoing: str = ""
    checked: tuple[str, ...] = ()
    fault: str = ""
    finding: str = ""
    remedy: str = ""
    is_certain: bool = False
    is_routed: bool = False
    """Whether a multicast route forwards the stream between the two interfaces."""
    changes_ttl: bool = False
    """Whether a firewall rule may change the TTL of a packet."""
