"""The driver interface for lab switches, and the factory that selects a driver for each switch."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Protocol, assert_never

from _mcast.engine.common.base import Emit
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.sockets.loop import Loop
from _mcast.net.wire.membership import Address
from _mcast.plan.resolve.device_names import is_cable
from _mcast.plan.types.model import Plan, PlanSwitch, PlanVxlan
from _mcast.scenario.profiles import DataPlane
from ..external.ports import ExternalPort
from ..links.fabric import Fabric
from ..links.wiring import HOST_BRIDGE_PORT
from ..recording.clock import Clock
from ..switches.bond import BondDriver, PatchPanel
from ..switches.bridge_vlan import KernelBridgeVlan
from ..switches.direct_cable import DirectCable
from ..switches.emulated import EmulatedSwitch
from ..switches.emulated_bridge import EmulatedBridgeVlan
from ..switches.kernel_bridge import KernelBridge
from ..switches.open_vswitch import OpenVSwitch
from ..switches.real import RealSwitchRelay
from ..switches.vxlan import VxlanSwitch
from .real_devices import RealDevices


class SwitchDriver(Protocol):
    """The interface to a lab switch, independent of its implementation."""

    name: str

    def start(self) -> None:
        """Start the switch."""

    def has_member(self, group: Address, port: str) -> bool:
        """Return whether the membership table lists a port for a group."""

    def knows(self, group: Address, port: str, sources: tuple[Address, ...] = ()) -> bool:
        """Return whether a switch port is ready to receive a group from the given sources.

        A port is ready if it is a member of the group, or if no membership is required, for example because
        snooping is off.
        """

    def configure(self, behaviour: SnoopingConfig) -> None:
        """Apply new snooping settings to the switch. Times in the settings are in scenario seconds."""

    def port_changed(self, port: str, *, up: bool) -> None:
        """Handle a port going down or coming up."""

    def restart(self) -> None:
        """Clear all of the switch's tables and restart the switch."""

    def keep_reports_from_nodes(self, kept: bool) -> None:
        """Stop or resume forwarding membership reports to nodes.

        When forwarding resumes, the switch follows its configured behaviour.
        """

    def topology_changed(self) -> None:
        """Handle a spanning tree topology change."""

    def report_drops(self) -> None:
        """Emit records for frames that were dropped because of host load."""

    def close(self) -> None:
        """Close all file descriptors."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DriverFactory:
    """Creates the drivers for the switches of a lab whose namespaces and links already exist."""

    plan: Plan
    fabric: Fabric
    real: RealDevices
    external: Mapping[str, ExternalPort]
    """The interfaces that lead to the real switch, keyed by the names of its ports."""
    loop: Loop
    clock: Clock
    emit: Emit

    def create(self, switch: PlanSwitch, vxlan: PlanVxlan | None) -> SwitchDriver:  # noqa: PLR0911  one return per driver
        """Create the driver of a switch. ``vxlan`` is the overlay that the switch represents, if any."""
        namespace = self.fabric.switch_fd(switch.name)
        if switch.name in self.plan.real_switches:
            return RealSwitchRelay(switch, namespace, self.external, self.loop, self.clock, self.emit)
        if self.real.is_patch_panel(switch.name):
            return PatchPanel(switch, self.fabric)
        if switch.is_bond:
            return BondDriver(switch, namespace, self._active_ports(switch))
        if is_cable(switch.name):
            return DirectCable(switch, namespace, self.loop)
        if vxlan is not None:
            return VxlanSwitch(switch, vxlan, namespace, self._interface_of, self.fabric.port_index)
        if switch.querier_group:
            return self._bridge_vlan_driver(switch, namespace)
        match switch.data_plane:
            case DataPlane.LINUX_BRIDGE:
                return KernelBridge(switch, self.fabric, self.loop, self.clock, self.emit)
            case DataPlane.OPENVSWITCH:
                tree = next((tree for tree in self.plan.native_trees if tree.switch == switch.name), None)
                return OpenVSwitch(switch, namespace, self.loop, self.clock, self.emit, tree)
            case DataPlane.EMULATED:
                return EmulatedSwitch(switch, namespace, self.loop, self.clock, self.emit)
            case _:
                assert_never(switch.data_plane)

    def _active_ports(self, bond: PlanSwitch) -> list[str]:
        """Return the ports of a bond or pass-through device that are not on standby."""
        if bond.is_pass_through:
            return [port.name for port in bond.ports]
        return [link.a[1] for link in self.plan.links if link.a[0] == bond.name and link.carries]

    def _bridge_vlan_driver(self, switch: PlanSwitch, namespace: int) -> SwitchDriver:
        if vlans := self.real.vlans.get(switch.querier_group):
            return KernelBridgeVlan(switch, vlans, self.fabric, self.loop, self.clock, self.emit)
        return EmulatedBridgeVlan(switch, namespace, self.loop, self.clock, self.emit)

    def _interface_of(self, host: str, vxlan: PlanVxlan) -> tuple[int, int]:
        on_port = host in vxlan.on_port
        return self.fabric.host_fd(host), HOST_BRIDGE_PORT[1] if on_port else self.fabric.host_index(host)
