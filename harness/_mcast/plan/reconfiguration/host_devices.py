"""Connect each modelled host to all the switch ports that it uses in any state.

A link of a plan never changes its ends. A host that moves to another port or VLAN therefore gets a
pass-through device, with one link for each of its switch ports. An active-backup bond already is such a
device, and gets additional links.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from _mcast.scenario.profiles import DataPlane
from ..resolve.addresses import pass_through_mac
from ..resolve.device_names import bond_name
from ..topology.bonds import HOST_PORT
from ..topology.network import PlannedNetwork
from ..types.by_protocol import NEITHER
from ..types.devices import End, PeerKind, PlanHost, PlanSwitch, Port
from ..types.live_ports import by_interface


@dataclass(slots=True, kw_only=True)
class HostDevice:
    """The device between a host and its switch ports. ``number`` is the host's position in the plan."""

    host: PlanHost
    number: int
    bond: PlanSwitch | None = None
    ports: dict[End, str] = field(default_factory=dict)
    """The device's port for each switch port."""

    @property
    def name(self) -> str:
        """The name of the device."""
        return bond_name(self.host.name)

    def add_link(self, switch_port: End, interface: str) -> None:
        """Add a link to a switch port. ``interface`` is the member of the bond, if the host has a bond."""
        if switch_port in self.ports:
            return
        number = len(self.ports) + 1
        if not interface:
            self.ports[switch_port] = f"v{number}"
        elif interface in self.ports.values():
            self.ports[switch_port] = f"{interface}-{number}"
        else:
            self.ports[switch_port] = interface

    def planned(self) -> PlanSwitch:
        """Return the device with all its ports."""
        ports = [self._port(0, HOST_PORT, End(device=self.host.name, port="eth0"), PeerKind.NODE)]
        for number, (switch_port, name) in enumerate(self.ports.items(), 1):
            ports.append(self._port(number, name, switch_port, PeerKind.SWITCH))
        if self.bond is not None:
            return replace(self.bond, ports=tuple(ports))
        return PlanSwitch(
            name=self.name,
            chassis=self.name,
            vlan=None,
            profile="",
            title=f"link of {self.host.name}",
            data_plane=DataPlane.EMULATED,
            mac=pass_through_mac(self.number, len(ports)),
            address=self.host.address,
            mtu=self.host.mtu,
            behaviour=NEITHER,
            querier_ready=NEITHER,
            ports=tuple(ports),
            is_pass_through=True,
        )

    def _port(self, number: int, name: str, peer: End, kind: PeerKind) -> Port:
        return Port(
            name=name,
            number=number,
            mac=pass_through_mac(self.number, number),
            peer=peer.device,
            peer_port=peer.port,
            peer_kind=kind,
            mtu=self.host.mtu,
            up=True,
        )


def plan_host_devices(networks: Sequence[PlannedNetwork]) -> dict[str, HostDevice]:
    """Return the devices that the hosts need in order to take part in all states, keyed by host."""
    live = by_interface(networks[0].wiring.live_ports)
    devices = {}
    for number, host in enumerate(networks[0].hosts, 1):
        if host.name not in live:
            devices[host.name] = HostDevice(host=host, number=number)
    for network in networks:
        for bond in network.bonds:
            if bond.stem is None:
                devices[bond.host].bond = bond.device
        for wire in network.wiring.wires:
            if wire.host in devices:
                for _, switch_port in wire.lanes:
                    devices[wire.host].add_link(switch_port, wire.standby_member)
    return {name: device for name, device in devices.items() if device.bond or len(device.ports) > 1}
