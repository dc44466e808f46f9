"""Describe each link of a lab as two interfaces, each with a device, name, index, MAC address and MTU.

Every ``Wiring`` implementation uses this description, so they all build identical links. This module performs
no I/O. A link that passes through the delay relay is represented as two links that meet in the separate
``RELAY`` namespace, which ``RelayedLinks`` manages.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import count

from _mcast.errors import LabError
from ..linux.interfaces import MAX_BRIDGE_PORTS
from ..linux.messages import VethEnd
from ..linux.sockets import INTERFACE, INTERFACE_INDEX
from .wiring import HOST_BRIDGE_PORT, BundleSpec, End, HostSpec, LinkSpec, SwitchSpec

RELAY = "(relay)"
"""The device name of the userspace relay that sits in the middle of each link that can be delayed.

No device in a plan can have this name.
"""
MAX_MTU = 65535
"""The maximum MTU of a veth interface.

The delay relay's interfaces use this MTU so that they accept every frame. The interfaces of hosts and
switches drop oversized frames as usual.
"""

_FIRST_PORT_INDEX = INTERFACE_INDEX + 1
_FIRST_MEMBER_INDEX = 1_000_000
"""The interface index of the first member of a bundle. It is greater than the index of any switch port."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkEndpoint:
    """One end of a link, which is an interface of a device.

    ``up`` is None for a host interface, which is brought up after it has been given its addresses.
    """

    device: str
    veth: VethEnd
    up: bool | None = None
    is_member: bool = False
    """Whether the interface belongs to a bundle. It is then created down, and is not a port of a bridge."""

    @property
    def end(self) -> End:
        """The (device, port) pair that identifies this link end in the lab.

        A host's port is always identified as eth0, regardless of the interface's real name.
        """
        return self.device, INTERFACE if self.up is None else self.veth.name


@dataclass(frozen=True, slots=True, kw_only=True)
class Cable:
    """A veth link between two interfaces.

    ``near`` is on a switch or in the delay relay, and ``far`` is on a switch or a host.
    """

    near: LinkEndpoint
    far: LinkEndpoint

    def __str__(self) -> str:
        near, far = self.near, self.far
        if far.up is None and near.device != RELAY:
            return f"{far.device} on {near.device}"
        return f"link from {near.veth.name} of {near.device} to {far.veth.name} of {far.device}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Bundle:
    """A link with several members. Each pair holds the host or end ``a`` first, and the partner second.

    A bond has the name, index and address that a plain veth interface would have at that end of the link.
    """

    spec: BundleSpec
    ends: tuple[LinkEndpoint, LinkEndpoint]
    members: tuple[tuple[LinkEndpoint, ...], tuple[LinkEndpoint, ...]]


@dataclass(frozen=True, slots=True, kw_only=True)
class InnerEnd:
    """One of the delay relay's two interfaces for a relayed link, connected to a host or a switch port.

    ``peer_index`` is the index of the relay's interface for the other half of the link.
    """

    name: str
    index: int
    peer_index: int


class Cabling:
    """Describes all links of a lab's network.

    Raises LabError if a port is used twice or a switch has too many ports.
    """

    def __init__(
        self, switches: Sequence[SwitchSpec], hosts: Sequence[HostSpec], links: Sequence[LinkSpec]
    ) -> None:
        self.ports: Mapping[End, int] = _number_ports(switches, hosts, links)
        """The interface index of every switch port."""
        self.inner: dict[End, InnerEnd] = {}
        """The delay relay's interfaces, keyed by the link end that each interface is connected to.

        A key is either (switch, port) or (host, "eth0").
        """
        self.bundles: list[Bundle] = []
        self._member_indexes = count(_FIRST_MEMBER_INDEX)
        pairs: list[tuple[LinkEndpoint, LinkEndpoint, HostSpec | LinkSpec]]
        pairs = [(self._port_of(host), _interface(host), host) for host in hosts]
        pairs += [(*self._ends(link), link) for link in links]
        self.cables = tuple(cable for a, b, spec in pairs for cable in self._make_links(a, b, spec))

    def _port_of(self, host: HostSpec) -> LinkEndpoint:
        mtu = host.mtu if host.port_mtu is None else host.port_mtu
        index = self.ports[host.switch, host.port]
        veth = VethEnd(index=index, name=host.port, mac=host.port_mac, mtu=mtu)
        return LinkEndpoint(device=host.switch, veth=veth, up=host.up)

    def _ends(self, link: LinkSpec) -> tuple[LinkEndpoint, LinkEndpoint]:
        b_mtu = link.mtu if link.b_mtu is None else link.b_mtu
        a = VethEnd(index=self.ports[link.a], name=link.a[1], mac=link.a_mac, mtu=link.mtu)
        b = VethEnd(index=self.ports[link.b], name=link.b[1], mac=link.b_mac, mtu=b_mtu)
        return LinkEndpoint(device=link.a[0], veth=a, up=link.up), LinkEndpoint(
            device=link.b[0], veth=b, up=True
        )

    def _make_links(self, a: LinkEndpoint, b: LinkEndpoint, spec: HostSpec | LinkSpec) -> Iterator[Cable]:
        if spec.bundle is None:
            yield from self._connect(a, b, cut=spec.cut)
            return
        own, partner = (b, a) if isinstance(spec, HostSpec) else (a, b)
        members = self._members_of(own, spec.bundle), self._members_of(partner, spec.bundle)
        self.bundles.append(Bundle(spec=spec.bundle, ends=(own, partner), members=members))
        for own_member, partner_member in zip(*members, strict=True):
            yield from self._connect(partner_member, own_member, cut=spec.cut)

    def _members_of(self, end: LinkEndpoint, bundle: BundleSpec) -> tuple[LinkEndpoint, ...]:
        members = []
        for position in range(len(bundle.carriers)):
            # balance-tlb and balance-alb need a distinct address on each member.
            mac = f"{int(end.veth.mac[:2], 16) ^ (position << 4):02x}{end.veth.mac[2:]}"
            name = f"{end.veth.name[:11]}m{position + 1}"
            veth = replace(end.veth, index=next(self._member_indexes), name=name, mac=mac)
            members.append(LinkEndpoint(device=end.device, veth=veth, up=True, is_member=True))
        return tuple(members)

    def _connect(self, a: LinkEndpoint, b: LinkEndpoint, *, cut: bool) -> Iterator[Cable]:
        if not cut:
            yield Cable(near=a, far=b)
            return
        # An inner end is up while the far end of the whole link is up, which propagates the carrier state.
        number, first = len(self.inner) // 2, _FIRST_PORT_INDEX + len(self.ports) + len(self.inner)
        for side, (outer, other) in enumerate(((a, b), (b, a))):
            inner = VethEnd(
                index=first + side,
                name=f"c{number}{'ab'[side]}",
                mac=f"02:cc:00:{number >> 8:02x}:{number & 255:02x}:0{side}",
                mtu=MAX_MTU,
            )
            self.inner[outer.end] = InnerEnd(name=inner.name, index=inner.index, peer_index=first + 1 - side)
            up = other.up is not False
            yield Cable(near=LinkEndpoint(device=RELAY, veth=inner, up=up), far=outer)


def _interface(host: HostSpec) -> LinkEndpoint:
    name, index = HOST_BRIDGE_PORT if host.bridged else (host.interface, host.index)
    return LinkEndpoint(device=host.name, veth=VethEnd(index=index, name=name, mac=host.mac, mtu=host.mtu))


def _number_ports(
    switches: Sequence[SwitchSpec], hosts: Sequence[HostSpec], links: Sequence[LinkSpec]
) -> dict[End, int]:
    """Assign an interface index to every port.

    Raises LabError for a port that is used twice, an unknown switch, or too many ports.
    """
    counts = dict.fromkeys((switch.name for switch in switches), 0)
    names = [switch.name for switch in switches] + [host.name for host in hosts]
    if len(set(names)) != len(names):
        raise LabError("two devices in the network have the same name")
    ports: dict[End, int] = {}
    ends = [(host.switch, host.port) for host in hosts]
    ends += [link.a for link in links]
    ends += [link.b for link in links]
    for end in ends:
        switch, port = end
        if switch not in counts:
            raise LabError(f"port {port} refers to {switch}, which is not a switch in this network")
        if end in ports:
            raise LabError(f"port {port} of {switch} is used twice")
        # The two ends of a link must have different indexes, even in different namespaces. Otherwise the
        # kernel treats the link as having no peer and reports carrier changes up to a second late
        # (linkwatch_urgent_event).
        ports[end] = _FIRST_PORT_INDEX + len(ports)
        counts[switch] += 1
        if counts[switch] > MAX_BRIDGE_PORTS:
            raise LabError(
                f"{switch} has more than {MAX_BRIDGE_PORTS} ports, the kernel's limit for a bridge"
            )
    return ports
