"""A lab network in which all VLANs of a Linux bridge share one kernel bridge, with real VLAN tags on its
trunks.

The plan represents each VLAN as a separate switch with separate untagged links. Each trunk port of the kernel
bridge is therefore connected to a *breakout* bridge. This is a hidden bridge without snooping, which converts
between the tagged trunk and the plan's untagged links.

    br1.10:p5 ---- v10 +----------+ trunk          p5 +-----+
    br1.20:p5 ---- v20 | breakout |-------------------| br1 |
                       +----------+                   +-----+

The far ends of the links are unchanged, and callers keep using the plan's names for switches and ports.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv6Address

from ..linux import layers
from ..linux.sockets import INTERFACE_INDEX
from .fabric import Fabric
from .wiring import BundleSpec, End, HostSpec, LinkSpec, MakeWiring, SwitchSpec

_TRUNK = "trunk"
_BREAKOUT_MAC = "02:cb:00:00:00:01"


@dataclass(frozen=True, slots=True, kw_only=True)
class Lane:
    """A bridge port's membership of one VLAN, either tagged or untagged.

    ``switch`` is the name of the switch that represents this VLAN in the plan.
    """

    switch: str
    vlan: int
    tagged: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class VlanPort:
    """A port of a Linux bridge that carries VLANs.

    ``bundle`` is set if the port is a trunk over an LACP bundle.
    """

    name: str
    mac: str
    mtu: int
    lanes: tuple[Lane, ...]
    is_trunk: bool
    """Whether the port can send VLAN-tagged frames.

    This is true for every port of a bridge that is not VLAN-aware.
    """
    bundle: BundleSpec | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class VlanBridge:
    """A Linux bridge that implements several VLANs, each of which is a separate switch in the plan.

    ``vlans`` maps the names of these switches to their VLAN IDs. If ``vlan_aware`` is false, the bridge
    ignores VLAN tags.
    """

    name: str
    vlans: Mapping[str, int]
    ports: tuple[VlanPort, ...]
    vlan_aware: bool = True


def _breakout(bridge: str, port: str) -> str:
    return f"{bridge}:{port}"


class VlanFabric(Fabric):
    """A lab network in which the plan's per-VLAN switches of each Linux bridge are merged into one kernel
    bridge.
    """

    def __init__(
        self,
        *,
        switches: Sequence[SwitchSpec],
        hosts: Sequence[HostSpec],
        links: Sequence[LinkSpec],
        wiring: MakeWiring,
        bridges: Sequence[VlanBridge],
    ) -> None:
        self._bridges = bridges
        self._bridge_names = {switch: bridge.name for bridge in bridges for switch in bridge.vlans}
        self._link_ends: dict[End, End] = {}
        """Maps each (switch, port) pair of the plan to the device and interface at which its link actually
        ends in the lab.
        """
        self._trunks: dict[End, tuple[End, ...]] = {}
        """Maps each trunk port to the per-VLAN ports of the helper bridge that splits the trunk into untagged
        links.
        """
        for bridge in bridges:
            for port in bridge.ports:
                trunk = bridge.name, port.name
                ends = tuple((_breakout(*trunk), f"v{lane.vlan}") for lane in port.lanes)
                for lane, end in zip(port.lanes, ends, strict=True):
                    self._link_ends[lane.switch, port.name] = end if port.is_trunk else trunk
                if port.is_trunk:
                    self._trunks[trunk] = ends
        hosts = [self._move_host(host) for host in hosts]
        links = [replace(link, a=self.link_end(*link.a), b=self.link_end(*link.b)) for link in links]
        down = {(host.switch, host.port) for host in hosts if not host.up}
        down |= {end for link in links if not link.up for end in (link.a, link.b)}
        super().__init__(
            switches=(*self._merge(switches), *self._breakouts()),
            hosts=hosts,
            links=(*links, *self._trunk_links(down)),
            wiring=wiring,
        )

    def _bridge(self, switch: str) -> str:
        return self._bridge_names.get(switch, switch)

    def link_end(self, device: str, port: str) -> End:
        """Return the device and the interface at which the link of a port or host ends in the lab."""
        return self._link_ends.get((device, port), (device, port))

    def _move_host(self, host: HostSpec) -> HostSpec:
        switch, port = self.link_end(host.switch, host.port)
        return replace(host, switch=switch, port=port)

    def _merge(self, switches: Sequence[SwitchSpec]) -> Iterator[SwitchSpec]:
        """Yield the switches to build, with the per-VLAN switches of each Linux bridge replaced by a single
        bridge.

        The bridge takes the position of its first VLAN in the sequence.
        """
        seen: set[str] = set()
        for switch in switches:
            if (name := self._bridge(switch.name)) not in seen:
                seen.add(name)
                yield replace(switch, name=name)

    def _trunk_ports(self) -> Iterator[tuple[str, VlanPort]]:
        return ((bridge.name, port) for bridge in self._bridges for port in bridge.ports if port.is_trunk)

    def _breakouts(self) -> Iterator[SwitchSpec]:
        for bridge, port in self._trunk_ports():
            yield SwitchSpec(name=_breakout(bridge, port.name), mac=_BREAKOUT_MAC, mtu=port.mtu)

    def _trunk_links(self, down: set[End]) -> Iterator[LinkSpec]:
        for bridge, port in self._trunk_ports():
            yield LinkSpec(
                a=(bridge, port.name),
                b=(_breakout(bridge, port.name), _TRUNK),
                a_mac=port.mac,
                b_mac=_BREAKOUT_MAC,
                mtu=port.mtu,
                up=not down.issuperset(self._trunks[bridge, port.name]),
                bundle=port.bundle,
            )

    def _configure_ports(self) -> None:
        """Assign the bridge ports to their VLANs.

        This happens before any host is up, so that no frame can leak from one VLAN into another.
        """
        for bridge in self._bridges:
            if bridge.vlan_aware:
                lanes = [(port.name, lane) for port in bridge.ports for lane in port.lanes]
                self._filter(bridge.name, lanes)
                # The bridge device gets a copy of its own queries only in the VLANs that it is a member of.
                batch = [layers.add_own_vlan(INTERFACE_INDEX, vlan) for vlan in bridge.vlans.values()]
                self._sockets[bridge.name].request(batch, f"add {bridge.name} to its VLANs")
        for name, port in self._trunk_ports():
            breakout = _breakout(name, port.name)
            access = [(f"v{lane.vlan}", replace(lane, tagged=False)) for lane in port.lanes]
            self._filter(breakout, [*access, *((_TRUNK, lane) for lane in port.lanes)])
            for own in (_TRUNK, *(own for own, _ in access)):  # a breakout must pass frames like a link
                self.port_options(breakout, own, {"learning": 0})

    def _filter(self, switch: str, lanes: Sequence[tuple[str, Lane]]) -> None:
        vlans = (
            layers.add_vlan(self.port_index(switch, port), lane.vlan, tagged=lane.tagged)
            for port, lane in lanes
        )
        batch = (*layers.filter_vlans(INTERFACE_INDEX), *vlans)
        self._sockets[switch].request(batch, f"assign the VLANs of {switch}")

    # --- operations on a bridge -----------------------------------------------------------------------------

    def switch_fd(self, switch: str) -> int:
        """Return the file descriptor of a switch's network namespace.

        All VLANs of a Linux bridge share one namespace.
        """
        return super().switch_fd(self._bridge(switch))

    def port_index(self, switch: str, port: str) -> int:
        """Return the interface index of a switch port. The index is the same for all VLANs on the port."""
        return super().port_index(self._bridge(switch), port)

    def bridge_link(self, switch: str) -> bytes:
        """Return the kernel's RTM_NEWLINK message for the Linux bridge that implements the given switch."""
        return super().bridge_link(self._bridge(switch))

    def bridge_options(self, switch: str, options: Mapping[str, int]) -> None:
        """Set options on the Linux bridge that implements the given switch."""
        super().bridge_options(self._bridge(switch), options)

    def port_options(self, switch: str, port: str, options: Mapping[str, int]) -> None:
        """Set options on a bridge port. The options apply to all VLANs on the port."""
        super().port_options(self._bridge(switch), port, options)

    def set_switch_address(self, switch: str, address: IPv4Address) -> None:
        """Set the IPv4 address of the Linux bridge that implements the given switch."""
        super().set_switch_address(self._bridge(switch), address)

    def set_switch_link_local(self, switch: str, address: IPv6Address | None) -> None:
        """Set the IPv6 link-local address of the Linux bridge that implements the given switch."""
        super().set_switch_link_local(self._bridge(switch), address)

    def restart_bridge(self, switch: str) -> None:
        """Restart the Linux bridge that implements the given switch."""
        super().restart_bridge(self._bridge(switch))

    # --- operations on a link -------------------------------------------------------------------------------

    def link_interface(self, switch: str, port: str) -> tuple[int, str]:
        """Return the namespace descriptor and name of the interface that carries a port's traffic for a
        single VLAN.

        ``switch`` is the plan's name for that VLAN.
        """
        return super().link_interface(*self.link_end(switch, port))

    def inner_end(self, device: str, port: str) -> tuple[int, str]:
        """Return the namespace descriptor and name of the delay relay's interface that is connected to the
        given port.
        """
        return super().inner_end(*self.link_end(device, port))

    def is_up(self, switch: str, port: str) -> bool:
        """Return whether a port is administratively up in the VLAN that ``switch`` represents."""
        return super().is_up(*self.link_end(switch, port))

    def forwards(self, switch: str, port: str) -> bool:
        """Return whether a port is forwarding traffic in the VLAN that ``switch`` represents."""
        ends = dict.fromkeys((self.link_end(switch, port), (self._bridge(switch), port)))
        return all(Fabric.forwards(self, *end) for end in ends)

    def start_queues(self, switch: str, port: str) -> None:
        """Enable transmission on a port that has just gained its carrier."""
        super().start_queues(*self.link_end(switch, port))

    def set_link(self, switch: str, port: str, *, up: bool) -> None:
        """Bring a port up or down in the VLAN that ``switch`` represents.

        A trunk port stays up as long as at least one of its VLANs is up.
        """
        super().set_link(*self.link_end(switch, port), up=up)
        for trunk, ends in self._trunks.items():
            carries = any(self._up[end] and self._up[self._peers.get(end, end)] for end in ends)
            if carries != self._up[trunk]:
                super().set_link(*trunk, up=carries)
