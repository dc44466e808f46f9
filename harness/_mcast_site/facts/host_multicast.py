"""Facts about the memberships, captures, addresses and kernel settings that affect multicast on a host."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import ClassVar

from _mcast.text import count
from ..model.flows import Flow
from .observation import Fact

STRICT_RP_FILTER = 1
"""The ``rp_filter`` value that selects strict reverse path filtering.

Strict mode drops a packet if the route back to its source uses a different interface. Loose mode (2) accepts
a route through any interface.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class InterfaceMtu(Fact):
    """An interface's MTU in bytes and, if it is a bridge port, the name of the bridge."""

    open_subject: ClassVar[str] = "whether the MTU is the same along the whole path"

    interface: str
    mtu: int
    bridge: str = ""

    def describe(self) -> str:
        """Return the MTU and the bridge."""
        text = f"{self.interface} has an MTU of {self.mtu}"
        return text + (f" and is a port of {self.bridge}" if self.bridge else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class HostAddress(Fact):
    """An address of a host, with its prefix length (``10.0.0.1/24``) and interface if they are known.

    ``tool`` is "ip" or "ifconfig" if the address comes from a listing of the assigned addresses.
    """

    open_subject: ClassVar[str] = "addressing and routes"

    address: str
    interface: str = ""
    tool: str = field(default="", repr=False, compare=False)

    @property
    def ip(self) -> str:
        """The address without its prefix length."""
        return self.address.partition("/")[0]

    def describe(self) -> str:
        """Return the address and its interface."""
        return f"has the address {self.address}{_on(self.interface)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupFlooded(Fact):
    """An observation that a host received datagrams for a multicast group that it has not joined."""

    subject: ClassVar[str] = "flooding"
    is_always_abnormal: ClassVar[bool] = True

    group: str
    datagrams: int
    interface: str = ""

    def describe(self) -> str:
        """Count the unwanted datagrams."""
        datagrams = count(self.datagrams, "datagram")
        return f"received {datagrams} for {self.group}, although this host has not joined the group"


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupCaptured(Fact):
    """A capture contained datagrams from ``source`` to a group. Unspecified values are None or empty."""

    open_subject: ClassVar[str] = "loss within the captured streams"

    group: str
    source: str
    datagrams: int
    interface: str = ""
    port: int | None = None
    ttl: int | None = None
    is_outgoing: bool = False

    def belongs_to(self, flow: Flow) -> bool:
        """Return whether the datagrams may be those of a flow."""
        return self.group == flow.group and self.port in {None, flow.port}

    def describe(self) -> str:
        """Count the captured datagrams."""
        datagrams = f"{'sent' if self.is_outgoing else 'received'} {count(self.datagrams, 'datagram')}"
        return f"{datagrams} from {self.source} to {self.group}{_on(self.interface)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupArrived(GroupCaptured):
    """A capture contained incoming datagrams to a group that is neither link-local nor that of SSDP."""


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupJoined(Fact):
    """A host is a member of a group on an interface."""

    open_subject: ClassVar[str] = "whether the switches have learned the joined groups"

    group: str
    interface: str

    def describe(self) -> str:
        """Name the group and the interface."""
        return f"has joined {self.group} on {self.interface}"


@dataclass(frozen=True, slots=True, kw_only=True)
class JoinRefused(Fact):
    """An observation that a host's kernel rejected a program's attempts to join a multicast group.

    ``times`` is the number of rejected attempts. ``group`` is empty if the input does not specify the group.
    """

    subject: ClassVar[str] = "failed joins"
    is_always_abnormal: ClassVar[bool] = True

    group: str = ""
    interface: str = ""
    times: int = 1

    def describe(self) -> str:
        """Name the group and count the attempts."""
        text = f"the kernel rejected a join for {self.group or 'a group'}{_on(self.interface)}"
        return text + (f" ({self.times} times)" if self.times > 1 else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupReported(Fact):
    """A capture contained a membership report for a group from the host ``source``."""

    open_subject: ClassVar[str] = "whether the switches have learned the joined groups"
    unevaluated: ClassVar[Mapping[str, str]] = {"source": open_subject}

    group: str
    source: str
    version: int | None = None

    def describe(self) -> str:
        """Name the sender and the group."""
        return f"{self.source} sent a membership report for {self.group}"


@dataclass(frozen=True, slots=True, kw_only=True)
class KernelSetting(Fact):
    """A kernel setting of a host that affects multicast. ``interface`` may be ``all`` or empty."""

    open_subject: ClassVar[str] = "whether the kernel settings suit this network"

    name: str
    value: int
    interface: str = ""

    def describe(self) -> str:
        """Return the setting and its value."""
        return f"{self.name} is {self.value}" + (f" for {self.interface}" if self.interface else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class ReversePathDrops(Fact):
    """The number of packets that a host's reverse path filter has dropped since boot.

    Unless ``is_cumulative``, the count may start at the last run of nstat.
    """

    subject: ClassVar[str] = "reverse path filter drops"

    packets: int
    is_cumulative: bool = field(default=True, repr=False, compare=False)

    def describe(self) -> str:
        """Count the dropped packets."""
        return f"rp_filter has dropped {count(self.packets, 'packet')}"

    @property
    def is_abnormal(self) -> bool:
        """Whether any packet was dropped."""
        return self.packets > 0


@dataclass(frozen=True, slots=True, kw_only=True)
class TunnelGroup(Fact):
    """The fact that a VXLAN interface uses a multicast group in the underlay network for flooded traffic."""

    open_subject: ClassVar[str] = "whether the underlay forwards the VXLAN group"

    group: str
    interface: str
    via: str = ""

    def describe(self) -> str:
        """Name the interface and its group."""
        return f"{self.interface or 'a VXLAN'} sends flooded frames to {self.group}{_on(self.via)}"


def _on(interface: str) -> str:
    return f" on {interface}" if interface else ""
