"""Switch port usage: the VLANs that a port forwards, and whether a device is connected to it."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from _mcast_site.model.descriptions import SPARE
from _mcast_site.model.devices import Device, Port
from _mcast_site.model.port_index import PortIndex
from _mcast_site.model.port_vlans import DEFAULT_VLAN, carries

KNOWN_MODES = frozenset({"default", "access", "trunk", "member", "routed", "monitor"})
"""The port modes whose VLAN membership the importer can derive exactly."""


@dataclass(frozen=True, slots=True)
class SwitchInterface:
    """A port or a LAG of a switch, with the settings that apply to it."""

    device: Device
    port: Port

    @property
    def group(self) -> Port:
        """The LAG that the port belongs to, or the port itself if it is not in a LAG.

        The settings of a LAG override the settings of its member ports.
        """
        return self.device.lags.get(self.port.lag, self.port)

    @property
    def members(self) -> tuple[Port, ...]:
        """The member ports of a LAG."""
        return tuple(self.device.ports[name] for name in self.port.members if name in self.device.ports)

    @property
    def is_up(self) -> bool:
        """Whether the switch interface is enabled.

        A LAG counts as enabled only if a member port is also enabled.
        """
        members = self.members
        return not (self.port.is_down or self.group.is_down or (members and all(m.is_down for m in members)))

    @property
    def is_trunk(self) -> bool:
        """Whether the interface can forward tagged frames."""
        group = self.group
        is_implied = group.mode == "default" and group.vlan is None and bool(group.allowed)
        return is_implied or group.mode not in {"default", "access", "member", "routed", "monitor"}

    @property
    def untagged(self) -> int:
        """The VLAN to which the switch interface assigns untagged frames."""
        return (self.group.native if self.is_trunk else self.group.vlan) or DEFAULT_VLAN

    def forwards(self, vlan: int) -> bool:
        """Whether the interface is a member of a VLAN, tagged or untagged."""
        if self.group.mode in {"routed", "monitor"}:
            return False
        if not self.is_trunk:
            return vlan == self.untagged
        return vlan == self.group.native or carries(self.device, self.group, vlan)


def interfaces(device: Device) -> dict[str, SwitchInterface]:
    """Return the ports and LAGs of a switch by name."""
    return {
        name: SwitchInterface(device, port) for name, port in (*device.ports.items(), *device.lags.items())
    }


def trunks_to_unknown_devices(
    index: PortIndex, known: Iterable[tuple[str, str]]
) -> Iterator[tuple[str, str]]:
    """Yield the switch and the name of each trunk in use that is not among the ``known`` ports and LAGs."""
    connected = {(switch, index.group(switch, port).name) for switch, port in known}
    for switch, device in index.devices.items():
        for name, interface in interfaces(device).items():
            is_unknown = (switch, name) not in connected and not SPARE.match(interface.port.description)
            is_trunk = interface.is_trunk and interface.is_up and not interface.port.lag
            if is_unknown and is_trunk:
                yield switch, name
