"""The MTUs that each network tool leaves on the interfaces of a host after a boot.

In the kernel, a bond gives its MTU to its members. A bridge follows its smallest port until its own MTU is
set, and a VLAN interface starts with the MTU of its parent, which it cannot exceed. The tools differ:

- ifupdown2 sets a bridge without an MTU to 1500.
- ifupdown gives the ports of a bridge its MTU, and raises a ``vlan-raw-device``. It skips the stanza of a
  card that has no ``auto`` line.
- networkd raises a parent without an MTU to the MTU of its VLAN interfaces.
"""

from __future__ import annotations

from ..devices import STANDARD_MTU, Device
from ..hosts import OVS_INTERNAL, HostInterface
from .tools import IFUPDOWN2, Tool


class MtuResolver:
    """Resolves the MTUs of one host. Without a tool, each specified MTU is taken as it is."""

    def __init__(self, device: Device, tool: Tool | None) -> None:
        self._device, self._tool = device, tool
        self._interfaces = device.network.interfaces
        self._vlan_demands: dict[str, int] = {}
        for name, size in device.tooling.handed_down_mtus.items():
            parent = self._interfaces[name].parent
            self._vlan_demands[parent] = max(size, self._vlan_demands.get(parent, 0))

    def mtu(self, name: str, above: tuple[str, ...] = ()) -> int:
        """Return the MTU of an interface. ``above`` holds the interfaces that inherit it, and ends a loop."""
        interface = self._interfaces[name]
        if interface.master in self._device.lags and name not in self._device.tooling.hook_mtus:
            return self.requested(self._interfaces[interface.master]) or STANDARD_MTU
        requested = self.requested(interface)
        if interface.kind not in {"vlan", "bridge", OVS_INTERNAL} or name in above:
            return requested or STANDARD_MTU
        if requested and not self._is_limited_by_parent(interface):
            return requested
        if interface.kind == OVS_INTERNAL:
            # Open vSwitch gives an internal port the smallest MTU of the bridge's other ports.
            interface = self._interfaces.get(interface.master, interface)
        lower = (self.mtu(found.name, (*above, name)) for found in self._device.network.lower(interface))
        inherited = min(lower, default=STANDARD_MTU)
        return min(inherited, requested or inherited)

    def requested(self, interface: HostInterface) -> int | None:
        """Return the last MTU that the tool tries to set on an interface, if any."""
        if interface.name in self._device.tooling.hook_mtus:
            return interface.mtu
        demand = self._vlan_demands.get(interface.name, 0)
        if self._tool is Tool.IFUPDOWN:
            return self._requested_by_ifupdown(interface, demand)
        if interface.mtu:
            return interface.mtu
        if self._tool is Tool.NETWORKD and demand > STANDARD_MTU:
            return demand
        return STANDARD_MTU if self._is_linux_bridge(interface) and self._tool in IFUPDOWN2 else None

    def why_uncertain(self, interface: HostInterface) -> str:
        """Return the reason why the MTU of an interface depends on timing or a release, if it does."""
        name, requested = interface.name, self.requested(interface)
        if self._tool is Tool.NETWORK_MANAGER and (reason := self._why_overridden(interface)):
            return reason
        lower = min((self.mtu(found.name) for found in self._device.network.lower(interface)), default=0)
        if not lower or lower == (requested or STANDARD_MTU) or name in self._device.tooling.hook_mtus:
            return ""
        if (
            interface.kind == "vlan"
            and self._tool in {Tool.IFUPDOWN, Tool.NETWORKD}
            and (requested or 0) > lower
        ):
            return f"{self._tool} may not start {name}, because its MTU exceeds that of its parent"
        if self._may_follow_lower_devices(interface):
            outcome = f"may get the MTU {requested or STANDARD_MTU} or {lower}"
            if self._tool in IFUPDOWN2:
                outcome = f"stays at the MTU {requested}, and gets {lower} only through a race in ifupdown2"
            return f"{name} {outcome}; specify the same MTU for it and its lower devices"
        return ""

    def _why_overridden(self, interface: HostInterface) -> str:
        """Describe an MTU that depends on the order in which NetworkManager activates two profiles."""
        name, size = interface.name, self.mtu(interface.name)
        if interface.master in self._device.lags and interface.mtu not in {None, size}:
            return f"{name} may get its own MTU or that of its bond; specify the same MTU for both"
        parent = self._interfaces.get(interface.parent)
        if parent is not None and self._is_linux_bridge(parent) and parent.mtu == size:
            return f"{name} may get the MTU {size - 1}, which NetworkManager briefly sets on {parent.name}"
        return ""

    def _may_follow_lower_devices(self, interface: HostInterface) -> bool:
        if (
            interface.kind == "vlan" and self._tool is Tool.IFUPDOWN
        ):  # Another VLAN may raise the parent later.
            parent = self._interfaces[interface.parent]
            is_raised = self.requested(parent) != self._requested_by_ifupdown(parent, 0)
            return is_raised and not self.requested(interface)
        if interface.kind == "vlan":  # NetworkManager updates an inherited MTU only with the addresses.
            return self._tool is Tool.NETWORK_MANAGER and not (interface.mtu or interface.addresses)
        if not self._is_linux_bridge(interface):
            return False
        if self._tool is Tool.NETWORKD:  # Older kernels do not keep an MTU that a bridge is created with.
            return bool(self.requested(interface))
        # ifupdown2 skips the reset if its cache does not show the new port yet.
        is_reset = self._tool in IFUPDOWN2 and self.requested(interface) == STANDARD_MTU
        users = (other for other in self._interfaces.values() if interface.name in {other.name, other.parent})
        return is_reset and any(user.addresses for user in users)

    def _is_linux_bridge(self, interface: HostInterface) -> bool:
        bridge = self._device.bridges.get(interface.name)
        return bridge is not None and not bridge.kind

    def _requested_by_ifupdown(self, interface: HostInterface, demand: int) -> int | None:
        if of_bridge := self._device.tooling.handed_down_mtus.get(interface.master):
            return of_bridge
        master = self._device.bridges.get(interface.master)
        is_ovs_port = master is not None and bool(master.kind)
        is_started = interface.kind or interface.addresses or interface.name in self._device.start_classes
        own = interface.mtu if is_started or is_ovs_port else None
        return demand if demand > (own or STANDARD_MTU) else own

    def _is_limited_by_parent(self, interface: HostInterface) -> bool:
        """Return whether an interface is a VLAN whose parent is described by the files of a known tool."""
        parent = self._interfaces.get(interface.parent)
        if self._tool is None or interface.kind != "vlan" or parent is None:
            return False
        return parent.addresses is not None
