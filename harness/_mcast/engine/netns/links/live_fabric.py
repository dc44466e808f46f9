"""A lab network with live ports, which receive the VLAN tags and LACPDUs of a host's own devices.

The plan has one untagged switch per VLAN. The live ports of a host are therefore in a hidden namespace
between the host and those switches. Each port has a bridge that separates its VLANs, and a port-channel also
has a kernel bond as the LACP partner.

    n1  e1 ---- m1 +------+       +--------+ v1 ---- sw1.10:p5
                   | bond |-------| bridge |
        e2 ---- m2 +------+       +--------+ v2 ---- sw1.20:p5

The links of all states of the plan exist from the start, and a ``configure`` step attaches them to other
bridges and bonds. The hidden interfaces accept frames of any size, so the switch's end of each VLAN link
enforces the MTU of the port.

The members of an MLAG port-channel share one bond, as they share one LACP system ID. Operations on a host's
link, such as taking it down, apply to the member.
"""

import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import count

from _mcast.errors import HostRefusedError
from _mcast.net.wire.membership import Address
from _mcast.plan.types.live_ports import INNER_SUFFIX, LiveMember, LivePort, PortStatus, by_interface
from _mcast.plan.types.model import Plan
from ..linux import layers, link_states
from ..linux.link_states import OperState
from ..linux.namespaces import inside
from ..linux.netlink import NetlinkSocket
from ..linux.sockets import INTERFACE
from .cabling import MAX_MTU
from .port_devices import HIDDEN_MAC, PortDevices
from .vlan_fabric import VlanBridge, VlanFabric
from .wiring import End, HostSpec, LinkSpec, MakeWiring, SwitchSpec

_USE_VIRTUAL = "use --backend virtual"
_CARRIER_LIMIT_S, _POLL_S = 0.2, 0.0005
_MAX_VLAN = 4094


class LiveFabric(VlanFabric):
    """Builds and changes the live ports of a plan. Their VLANs are down until ``set_vlans`` is called."""

    def __init__(
        self,
        plan: Plan,
        *,
        switches: Sequence[SwitchSpec],
        hosts: Sequence[HostSpec],
        links: Sequence[LinkSpec],
        wiring: MakeWiring,
        bridges: Sequence[VlanBridge],
    ) -> None:
        self._plan = plan
        self._members: dict[str, End] = {}
        """Maps each adapter to the hidden interface at which its link ends."""
        self._physical: dict[End, End] = {}
        """Maps the port that the plan gives to each interface to the member at which its link ends."""
        self._inner: dict[End, End] = {}
        """Maps each port of the plan that leads to a live port to the far end of its link."""
        self._adapter_of: dict[str, str] = {}
        """Maps each interface that only names an address to its adapter."""
        self._devices: dict[LivePort, PortDevices] = {}
        self._numbers = count(1)
        self._bonded: set[LiveMember] = set()
        """The members that belong to a bond in any state."""
        ports = plan.live_ports_ever
        self._untagged_vlan = _unused_vlan(ports)
        specs = {host.name: host for host in hosts}
        for port in ports:
            _check_kernel(port)
            self._move_adapters(port, specs)
            if port.needs_bond:
                self._bonded.update(port.members)
        for port in plan.live_ports:
            self._remove_addresses(port, specs)
        names = dict.fromkeys(device for device, _ in self._members.values())
        hidden = [SwitchSpec(name=name, mac=HIDDEN_MAC, mtu=MAX_MTU, bridged=False) for name in names]
        super().__init__(
            switches=(*switches, *hidden),
            hosts=tuple(specs.values()),
            links=(*links, *self._vlan_links(ports)),
            wiring=wiring,
            bridges=bridges,
        )

    def _namespace_name(self, interface: str) -> str:
        return f"live ports of {self._plan.host(interface).owner}"

    def _move_adapters(self, port: LivePort, specs: dict[str, HostSpec]) -> None:
        for member in port.members:
            if member.host not in self._members:
                spec = specs[member.host]
                device, name = self._namespace_name(member.host), f"m{len(self._members) + 1}"
                self._members[member.host] = self._physical[spec.switch, spec.port] = device, name
                specs[member.host] = replace(spec, switch=device, port=name, port_mtu=MAX_MTU)

    def _remove_addresses(self, port: LivePort, specs: dict[str, HostSpec]) -> None:
        """Remove the interfaces that only name an address, and let an adapter stand in for them."""
        adapter = port.members[0].host
        for name in port.address_only:
            spec = specs.pop(name)
            self._physical.setdefault((spec.switch, spec.port), self._members[adapter])
            self._adapter_of[name] = adapter

    def _vlan_links(self, ports: Iterable[LivePort]) -> Iterator[LinkSpec]:
        """Yield a link for each VLAN, and an unused link for each port that only identifies a member."""
        interfaces = by_interface(ports)
        for switch in self._plan.switches:
            for port in switch.ports:
                if port.peer not in interfaces:
                    continue
                inner = self._namespace_name(port.peer), f"v{len(self._inner) + 1}"
                self._inner[switch.name, port.name] = inner
                yield LinkSpec(
                    a=inner,
                    b=(switch.name, port.name),
                    a_mac=HIDDEN_MAC,
                    b_mac=port.mac,
                    mtu=MAX_MTU,
                    b_mtu=port.mtu,
                    up=False,
                )

    def _configure_ports(self) -> None:
        super()._configure_ports()
        self.replace_ports(self._plan.live_ports)

    # --- changes of the configuration -----------------------------------------------------------------------

    def replace_ports(self, ports: Sequence[LivePort]) -> dict[LivePort, LivePort]:
        """Replace all live ports, and map each old port that continues to exist to its successor.

        An adapter briefly loses its carrier if it moves to another port, or joins or leaves a port-channel.
        The state of the VLAN links does not change.
        """
        successors = self._find_successors(ports)
        flapping = [end for end in self._moving_members(successors) if self._up[end]]
        for end in flapping:
            super().set_link(*end, up=False)
        for old, devices in self._devices.items():
            devices.release(successors.get(old))
        continuing = {new: self._devices[old] for old, new in successors.items()}
        self._devices = {}
        for port in ports:
            devices = self._devices[port] = continuing.get(port) or self._create_devices(port)
            members = {member: self.port_index(*self._members[member.host]) for member in port.members}
            vlans = {vlan: self.port_index(*self._inner[vlan.switch, vlan.port]) for vlan in port.vlans}
            devices.attach(port, members, vlans)
        for end in flapping:
            super().set_link(*end, up=True)
        return successors

    def _find_successors(self, ports: Sequence[LivePort]) -> dict[LivePort, LivePort]:
        successors: dict[LivePort, LivePort] = {}
        for old, devices in self._devices.items():
            for new in ports:
                is_free = new not in successors.values()
                if is_free and new.continues(old) and self._is_bond(new) == devices.is_bond:
                    successors[old] = new
                    break
        return successors

    def _moving_members(self, successors: Mapping[LivePort, LivePort]) -> list[End]:
        """Return the hidden interfaces of all adapters that do not stay on their port."""
        staying: set[str] = set()
        for old, new in successors.items():
            staying.update(member.host for member in old.members if member in new.members)
        return [end for adapter, end in self._members.items() if adapter not in staying]

    def _is_bond(self, port: LivePort) -> bool:
        # A static port-channel with one member needs a bond only so that further members can join it.
        return port.needs_bond or (bool(port.lacp) and port.members[0] in self._bonded)

    def _create_devices(self, port: LivePort) -> PortDevices:
        return PortDevices(
            port,
            self._sockets[self._namespace_name(port.members[0].host)],
            number=next(self._numbers),
            is_bond=self._is_bond(port),
            untagged_vlan=self._untagged_vlan,
        )

    # --- operations on a live port --------------------------------------------------------------------------

    def member_fd(self, adapter: str) -> int:
        """Return the file descriptor of the namespace that contains the live ports of an adapter's host."""
        return self.switch_fd(self._namespace_name(adapter))

    def member_states(self, port: LivePort) -> tuple[PortStatus, ...]:
        """Return the current state of each member link."""
        states = []
        for member in port.members:
            device, name = self._members[member.host]
            message = self._sockets[device].ask(link_states.get_link(self.port_index(device, name)))
            in_bond = layers.BondMember(message)
            if link_states.link_state(message).oper_state is not OperState.UP:
                states.append(PortStatus.DOWN)
            elif in_bond.awaits_link_monitor or (port.runs_lacp and not in_bond.has_lacp_state):
                states.append(PortStatus.NEGOTIATING)
            elif in_bond.is_expired or (member.host, INTERFACE) in self.bundles.late_members:
                states.append(PortStatus.EXPIRED)
            elif in_bond.is_negotiating:
                states.append(PortStatus.NEGOTIATING)
            else:
                states.append(PortStatus.FORWARDING)
        return tuple(states)

    def lacp_monitor_s(self, adapter: str) -> float:
        """Return the ``miimon`` of the host's LACP bond if that bond considers an adapter up, or else 0."""
        with inside(self.host_fd(adapter)), NetlinkSocket() as socket:
            link = socket.ask(link_states.get_link(self.host_index(adapter)))
            member = layers.BondMember(link)
            if not member.has_lacp_state or member.awaits_link_monitor:
                return 0.0
            return layers.miimon_s(socket.ask(link_states.get_link(layers.master_of(link))))

    def set_vlans(self, ends: Sequence[End], *, up: bool) -> None:
        """Connect VLANs of a live port to their switches and wait for their carriers, or disconnect them."""
        for end in ends:
            super().set_link(*self._inner[end], up=up)
        if not up:
            return
        limit_s = time.monotonic() + _CARRIER_LIMIT_S
        for end in ends:
            while not super().forwards(*end) and time.monotonic() < limit_s:
                time.sleep(_POLL_S)
            super().start_queues(*end)
            super().start_queues(*self._inner[end])

    # --- operations on a host's link ------------------------------------------------------------------------

    def _physical_end(self, switch: str, port: str) -> End:
        return self._physical.get((switch, port), (switch, port))

    def link_interface(self, switch: str, port: str) -> tuple[int, str]:
        """Return the namespace descriptor and name of the interface at which a port's physical link ends."""
        return super().link_interface(*self._physical_end(switch, port))

    def vlan_interface(self, switch: str, port: str) -> tuple[int, str]:
        """Like ``link_interface``, but return an interface that carries only this port's VLAN."""
        if port.endswith(INNER_SUFFIX):
            switch, port = self._inner[switch, port.removesuffix(INNER_SUFFIX)]
        return super().link_interface(switch, port)

    def inner_end(self, device: str, port: str) -> tuple[int, str]:
        """Return the namespace descriptor and name of the relay's interface that faces a port."""
        return super().inner_end(*self._physical_end(device, port))

    def is_up(self, switch: str, port: str) -> bool:
        """Return whether a port is administratively up."""
        return super().is_up(*self._physical_end(switch, port))

    def forwards(self, switch: str, port: str) -> bool:
        """Return whether a port is forwarding, or whether the member of a live port has a carrier."""
        return super().forwards(*self._physical_end(switch, port))

    def start_queues(self, switch: str, port: str) -> None:
        """Enable transmission on a port that has just gained its carrier."""
        super().start_queues(*self._physical_end(switch, port))

    def set_link(self, switch: str, port: str, *, up: bool) -> None:
        """Set a port, or the member of a live port, administratively up or down."""
        super().set_link(*self._physical_end(switch, port), up=up)

    def host_fd(self, host: str) -> int:
        """Return the file descriptor of a host's network namespace."""
        return super().host_fd(self._adapter_of.get(host, host))

    def host_index(self, host: str) -> int:
        """Return the index of a host's adapter in the host's namespace."""
        return super().host_index(self._adapter_of.get(host, host))

    def set_neighbours(self, host: str, neighbours: Iterable[tuple[Address, str]]) -> None:
        """Add permanent entries to a host's neighbour table."""
        super().set_neighbours(self._adapter_of.get(host, host), neighbours)


def _unused_vlan(ports: Iterable[LivePort]) -> int:
    """Return a VLAN ID for untagged frames, which no port uses as a tag and a host is unlikely to send."""
    tags: set[int] = set()
    for port in ports:
        tags.update(vlan.tag for vlan in port.vlans)
    return next(number for number in range(_MAX_VLAN, 0, -1) if number not in tags)


def _check_kernel(port: LivePort) -> None:
    if port.needs_bond and not layers.has_bonding():
        raise HostRefusedError(f"{port.name} needs the bonding driver, which this kernel lacks", _USE_VIRTUAL)
    if any(tag for _, tag in port.interfaces) and not layers.has_vlan_filtering():
        problem = f"{port.name} needs bridge VLAN filtering, which this kernel lacks"
        raise HostRefusedError(problem, _USE_VIRTUAL)
