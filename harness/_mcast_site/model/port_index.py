"""The ports of all switches with their platforms' defaults applied."""

from __future__ import annotations

from collections.abc import Mapping
from functools import lru_cache

from _mcast.config.link_rules import Segment
from .devices import Device, Port, RoutedInterface
from .port_vlans import DEFAULT_VLAN
from .switchports import switchports
from .vlan_ranges import ALL_VLANS, vlans


class PortIndex:
    """Looks up the ports and LAGs of a site's switches by name. ``resolved`` replaces ``switchports``."""

    def __init__(
        self, devices: Mapping[str, Device], resolved: Mapping[str, Mapping[str, Port]] | None = None
    ) -> None:
        self.devices = devices
        self._resolved = resolved or {switch: switchports(device) for switch, device in devices.items()}

    def ports(self, switch: str) -> Mapping[str, Port]:
        """Return the ports and LAGs of a switch, with the defaults of its platform applied."""
        return self._resolved.get(switch, {})

    def port(self, switch: str, name: str) -> Port:
        """Return a switch port with the platform's defaults applied.

        A port that is missing from the configuration gets the factory default settings.
        """
        return self.ports(switch).get(name) or Port(name=name, mode="access", vlan=DEFAULT_VLAN)

    def parsed(self, switch: str, name: str) -> Port:
        """Return a switch port or LAG as parsed from the configuration, without the platform's defaults."""
        device, resolved = self.devices[switch], self.port(switch, name)
        found = device.lags.get(name) or device.ports.get(name)
        return resolved if found is None or resolved.mode == "routed" != found.mode else found

    def group(self, switch: str, name: str) -> Port:
        """Return the LAG that a switch port belongs to, or the port itself if the port is not in a LAG.

        A LAG holds the settings that apply to its member ports.
        """
        port = self.port(switch, name)
        return self.ports(switch).get(port.lag, port)

    def is_up(self, switch: str, name: str) -> bool:
        """Return whether a switch port or LAG is enabled.

        A LAG counts as enabled only if at least one member port is enabled too.
        """
        port = self.port(switch, name)
        has_link = not port.members or not all(self.port(switch, member).is_down for member in port.members)
        return has_link and not (port.is_down or self.group(switch, name).is_down)

    def forwards(self, switch: str, name: str, vlan: int | None) -> bool:
        """Return whether a switch port is enabled and is a member of a VLAN. If ``vlan`` is None, the default
        VLAN is checked.
        """
        return self.is_up(switch, name) and (vlan or DEFAULT_VLAN) in member_vlans(self.group(switch, name))


def member_vlans(port: Port) -> frozenset[int]:
    """Return the VLANs that a switch port carries.

    The platform's defaults must already be applied to the port.
    """
    if port.mode == "trunk":
        return vlan_set(port.allowed)
    return frozenset((port.vlan,)) if port.mode == "access" and port.vlan else frozenset()


def carried_vlans(port: Port) -> frozenset[int]:
    """Like ``member_vlans``, but include the tagged voice VLAN of an access port."""
    voice = str(port.settings.get("voice_vlan", ""))
    if port.mode == "access" and voice.isdecimal():
        return member_vlans(port) | {int(voice)}
    return member_vlans(port)


def switched_vlan(device: Device, interface: RoutedInterface) -> int | None:
    """Return the VLAN through which a layer 3 interface reaches the switch's ports.

    Return None for a routed port, a subinterface or a loopback interface.
    """
    if interface.parent in device.bridges:
        return interface.vlan or 1  # a bridge without VLAN filtering has its untagged frames in VLAN 1
    is_subinterface = bool(interface.parent)
    return None if is_subinterface else interface.vlan


def routed_segment(switch: str, device: Device, interface: RoutedInterface) -> Segment | None:
    """Return the segment of a layer 3 interface, or None if the interface is down or is not in a VLAN."""
    vlan = switched_vlan(device, interface)
    if vlan is None or interface.is_down:
        return None
    return Segment(switch, interface.parent, vlan)


def untagged_vlan(port: Port) -> int | None:
    """Return the VLAN to which a switch port assigns untagged frames.

    The platform's defaults must already be applied to the port.
    """
    return port.native if port.mode == "trunk" else port.vlan


@lru_cache(maxsize=1024)
def vlan_set(text: str) -> frozenset[int]:
    """Parse an allowed VLAN setting (``none``, ``all`` or a VLAN list) into a set of VLAN IDs.

    A list that cannot be parsed is treated as ``all``.
    """
    numbers = () if text == "none" else vlans(text)
    return ALL_VLANS if numbers is None else frozenset(numbers)
