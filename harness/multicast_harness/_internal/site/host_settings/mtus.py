"""The MTUs that each network tool leaves on the interfaces of a host after a boot.

In the kernel, a bond gives its MTU to its members. A bridge follows its smallest port until its own MTU is
set, and a VLAN interface starts with the MTU of its parent, which it cannot exceed. The tools differ:

- ifupdown2 sets a bridge without an MTU to 1500.
- ifupdown gives the ports of a bridge its MTU, and raises a ``vlan-raw-device``. It skips the stanza of a
  card that has no ``auto`` line.
- networkd raises a parent without an MTU to fit the tagged frames of its VLAN interfaces.
"""

from __future__ import annotations

from multicast_harness._internal.site.devices import STANDARD_MTU, Device
from multicast_harness._internal.site.hosts import OVS_INTERNAL, HostInterface
from multicast_harness._internal.site.network_tools import IFUPDOWN2, Tool

_TAG_BYTES = 4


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
        if interface.master in self._device.lags:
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
        if self._tool is Tool.NETWORKD and demand + _TAG_BYTES > STANDARD_MTU:
            return demand + _TAG_BYTES
        bridge = self._device.bridges.get(interface.name)
        is_linux_bridge = bridge is not None and not bridge.kind
        return STANDARD_MTU if is_linux_bridge and self._tool in IFUPDOWN2 else None

    def _requested_by_ifupdown(self, interface: HostInterface, demand: int) -> int | None:
        if of_bridge := self._device.tooling.handed_down_mtus.get(interface.master):
            return of_bridge
        is_started = interface.kind or interface.addresses or interface.name in self._device.start_classes
        own = interface.mtu if is_started else None
        return demand if demand > (own or STANDARD_MTU) else own

    def _is_limited_by_parent(self, interface: HostInterface) -> bool:
        """Return whether an interface is a VLAN whose parent is described by the files of a known tool."""
        parent = self._interfaces.get(interface.parent)
        if self._tool is None or interface.kind != "vlan" or parent is None:
            return False
        return parent.addresses is not None
