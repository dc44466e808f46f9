"""Switch ports whose VLAN tags, link aggregation and state follow the frames and carriers of a Linux host."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from enum import Enum

from .devices import PlanHost

INNER_SUFFIX = " (inner end)"
"""The suffix that turns the name of a live port's VLAN into the name of the interface that feeds it."""


class PortStatus(Enum):
    """The states that a lab records for a port, or for one member link of a port-channel."""

    FORWARDING = "forwarding"
    DOWN = "down"
    BLOCKING = "blocking"
    """The spanning tree blocks the port, or the port is listening or learning."""
    NEGOTIATING = "negotiating"
    """The member link has a carrier, but the bond does not use it yet."""
    EXPIRED = "expired"
    """One end of the member link receives no LACPDUs."""
    SILENT = "silent"
    """A step has silenced the link of an adapter that runs LACP. The record's port is that adapter."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PortVlan:
    """One VLAN of a live port. ``switch`` and ``port`` are its names in the plan."""

    switch: str
    port: str
    tag: int
    """The VLAN tag on the link, or 0 if the frames are untagged."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LiveMember:
    """A physical link of a live port. ``host`` is the adapter, and ``name`` is the switch's own port."""

    host: str
    switch: str
    name: str


@dataclass(frozen=True, slots=True, kw_only=True)
class LivePort:
    """A switch port or port-channel that leads to a host with Linux state.

    The planner cannot know which tags, LACPDUs and carrier changes such a host produces, so a lab builds the
    port from the kernel's own devices. The VLANs are ports of the switch of the first member. The port that
    the plan gives to each adapter only identifies that adapter's link in timeline steps.
    """

    name: str
    """The switch and its configured port name, such as ``sw1:Po1``."""
    members: tuple[LiveMember, ...]
    vlans: tuple[PortVlan, ...]
    interfaces: tuple[tuple[str, int], ...]
    """The host's interfaces on this port, each with the VLAN tag of its address.

    An interface that is not a member has no adapter, and only names an address.
    """
    filters_vlans: bool = True
    """Whether the switch has VLANs. Otherwise, it forwards all tags unchanged."""
    lacp: str = ""
    """The mode of a port-channel: active, passive or off. It is empty for a single port."""
    is_fast: bool = False
    """Whether the switch requests an LACPDU every second."""
    forward_delay_s: float = 0.0
    """The time for which the spanning tree blocks the port after it has come up."""

    @property
    def runs_lacp(self) -> bool:
        """Whether the port is a port-channel that negotiates with LACP."""
        return self.lacp in {"active", "passive"}

    @property
    def needs_bond(self) -> bool:
        """Whether a lab builds the port as a kernel bond."""
        return self.runs_lacp or len(self.members) > 1

    @property
    def address_only(self) -> tuple[str, ...]:
        """The interfaces that only name an address."""
        adapters = {member.host for member in self.members}
        return tuple(name for name, _ in self.interfaces if name not in adapters)

    def continues(self, earlier: LivePort) -> bool:
        """Return whether this port is the port ``earlier`` after a change that leaves it up.

        An MLAG port-channel can change its name, because it is named after the peer that forwards.
        """
        is_same_port = self.name == earlier.name or self.members[0].switch != earlier.members[0].switch
        is_same_kind = self.runs_lacp == earlier.runs_lacp and self.filters_vlans == earlier.filters_vlans
        return is_same_port and is_same_kind and not set(self.members).isdisjoint(earlier.members)

    def vlan_of(self, interface: str) -> PortVlan | None:
        """Return the VLAN that contains an interface's address, or None if the port does not carry it."""
        tag = dict(self.interfaces)[interface]
        return next((vlan for vlan in self.vlans if vlan.tag == tag), None)


def by_interface(ports: Iterable[LivePort]) -> dict[str, LivePort]:
    """Map the name of each host interface on a live port to that port."""
    found = {}
    for port in ports:
        for name, _ in port.interfaces:
            found[name] = port
    return found


def address_only_interfaces(ports: Iterable[LivePort]) -> set[str]:
    """Return the host interfaces that only name an address, and therefore have no link."""
    found: set[str] = set()
    for port in ports:
        found.update(port.address_only)
    return found


def with_adapter_names(hosts: tuple[PlanHost, ...], ports: Sequence[LivePort]) -> tuple[PlanHost, ...]:
    """Give each interface that only names an address the interface name of the adapter below it."""
    if not ports:
        return hosts
    interfaces = {host.name: host.interface for host in hosts}
    adapters: dict[str, str] = {}
    for port in ports:
        adapters |= dict.fromkeys(port.address_only, interfaces[port.members[0].host])
    return tuple(replace(host, interface=adapters.get(host.name, host.interface)) for host in hosts)
