"""Trace the frames of a Linux host to the ports and VLAN tags with which they leave the host."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field

from .devices import STANDARD_MTU, Bridge, Device, Port
from .host_settings.mtus import MtuResolver
from .hosts import OVS_INTERNAL, HostInterface
from .vlan_ranges import MAX_VLAN_ID

Tags = tuple[int, ...]
"""The VLAN tags of a frame, starting with the outermost tag."""
OVS = "openvswitch"
_RANGE = re.compile(r"(\d+)(?:-(\d+))?")
_ALL_VLANS = f"0-{MAX_VLAN_ID}"


@dataclass(frozen=True, slots=True, order=True)
class Attachment:
    """A physical port or a tunnel endpoint, and the tags that a frame has there.

    ``layers`` lists the interfaces that the frame passes, from the top down. ``link`` is the bond or the
    tunnel that ``port`` belongs to, or else the port itself.
    """

    port: str
    tags: Tags
    link: str = field(compare=False)
    layers: tuple[str, ...] = field(compare=False)

    def __str__(self) -> str:
        return f"VLAN {'.'.join(map(str, self.tags))} on {self.port}" if self.tags else self.port


class FrameTracer:
    """Follows frames through the VLAN interfaces, bridges, veth pairs and bonds of one host.

    The interfaces in ``down`` pass no frames. If ``diverts`` is false, the tracer ignores that a VLAN
    interface on a bridge port takes the frames of its VLAN away from the bridge.
    """

    def __init__(self, device: Device, down: Collection[str] = (), *, diverts: bool = True) -> None:
        self.device, self.down = device, down
        self._network = device.network
        self.interfaces = device.network.interfaces
        tagging = (found for found in self.interfaces.values() if found.kind == "vlan" and diverts)
        self._diverted = {(found.parent, found.vlan) for found in tagging if found.name not in down}
        self._mtu_resolvers = [MtuResolver(device, tool) for tool in device.tooling.candidates or (None,)]
        self._masters: dict[str, list[str]] = {}
        for name in (*device.bridges, *device.lags):
            for member in self._network.members(self.interfaces[name]):
                self._masters.setdefault(member.name, []).append(name)

    def masters(self, name: str) -> list[str]:
        """Return the Linux bridges and bonds that list an interface, and therefore take its frames."""
        bridges = self.device.bridges
        return [m for m in self._masters.get(name, ()) if m not in bridges or bridges[m].kind != OVS]

    def from_host(self, name: str) -> frozenset[Attachment]:
        """Return the attachments of the frames that the host sends through an interface."""
        return frozenset(self._send(name, (), ()))

    def from_guest(self, name: str, tags: Tags = ()) -> frozenset[Attachment]:
        """Return the attachments of a guest that is connected to a bridge or to another interface."""
        if name not in self.device.bridges:
            return frozenset(self._send(name, tags, ()))
        return frozenset(self._forward(self.device.bridges[name], "", tags, ()))

    def mtu(self, name: str) -> int:
        """Return the MTU of an interface. If the possible network tools disagree, return the largest."""
        return max(resolver.mtu(name) for resolver in self._mtu_resolvers)

    def smallest_mtu(self, name: str) -> int:
        """Like ``mtu``, but return the smallest MTU if the possible network tools disagree."""
        return min(resolver.mtu(name) for resolver in self._mtu_resolvers)

    def vlan_bounds(self) -> set[int]:
        """Return the VLAN IDs that the host may treat differently from the preceding ID."""
        ports = (*self.device.ports.values(), *self.device.lags.values())
        texts = [f"{port.allowed},{port.vlan},{port.native}" for port in ports]
        texts += [str(interface.vlan) for interface in self.interfaces.values()]
        numbers = {int(number) for text in texts for number in re.findall(r"\d+", text)}
        return {number + step for number in numbers for step in (0, 1)}

    def bridge_vlans(self, bridge: str, port: str, vlans: Iterable[int]) -> tuple[int | None, frozenset[int]]:
        """Return the untagged VLAN of a bridge port, and those of some VLANs that it carries with a tag.

        ``port`` may name the bridge itself.
        """
        untagged, allowed = self._vlans(self.device.bridges[bridge], port)
        return untagged, frozenset(vlan for vlan in vlans if _carries(None, allowed, vlan)) - {untagged}

    def _send(self, name: str, tags: Tags, layers: tuple[str, ...]) -> Iterator[Attachment]:
        interface = self.interfaces.get(name)
        if interface is None or name in layers or name in self.down:
            return
        if name in self.device.bridges:
            yield from self._forward(self.device.bridges[name], name, tags, layers)
            return
        layers = (*layers, name)
        # An internal port of Open vSwitch leads into its bridge, and a veth into the bridge of its peer.
        is_pair = interface.kind == "veth" and interface.parent in self.interfaces
        entry = interface.parent if is_pair else name
        bridges = list(filter(None, map(self.device.bridges.get, self._masters.get(entry, ()))))
        # Of the ports of Open vSwitch, only the uplinks are reached from their bridge and belong to no other.
        is_uplink = interface.kind != OVS_INTERNAL and len(bridges) == 1 and bridges[0].name in layers
        if is_pair or (not is_uplink and any(bridge.kind == OVS for bridge in bridges)):
            for bridge in bridges:
                yield from self._forward(bridge, entry, tags, layers)
        elif interface.parent in self.interfaces:
            yield from self._send(
                interface.parent, (interface.vlan, *tags) if interface.vlan else tags, layers
            )
        else:
            yield from (Attachment(port, tags, name, layers) for port in self._ports(interface))

    def _ports(self, link: HostInterface) -> list[str]:
        """Return the members of a bond, the remote endpoints of a tunnel, or else the interface itself."""
        if tunnel := self.device.tunnels.get(link.name):
            remotes = (tunnel.remote or tunnel.group or "all peers").split(", ")
            return [f"VXLAN {tunnel.vni} to {remote}" for remote in remotes]
        members = [member.name for member in self._network.members(link)]
        bond = self.device.lags.get(link.name)
        if bond is None or (bond.lacks_members and not members):
            return [link.name]
        return [member for member in members if member not in self.down]

    def _forward(
        self, bridge: Bridge, ingress: str, tags: Tags, layers: tuple[str, ...]
    ) -> Iterator[Attachment]:
        """Flood a frame that enters a bridge from a port, from the bridge itself, or from a guest ("")."""
        if bridge.name in layers or bridge.name in self.down:
            return
        layers = (*layers, bridge.name)
        untagged, allowed = self._vlans(bridge, ingress)
        vlan = tags[0] if tags else untagged
        if bridge.vlan_aware and not _carries(untagged, allowed, vlan):
            return
        if bridge.lacks_ports and not bridge.ports:
            yield Attachment(bridge.name, tags, bridge.name, layers)
        for port in self._network.members(self.interfaces[bridge.name]):
            native, allowed = self._vlans(bridge, port.name)
            sent = tags
            if bridge.vlan_aware:
                tags_native = bridge.port_options.get(port.name, {}).get("vlan_mode") == "native-tagged"
                sent = tags[1:] if (vlan == native and not tags_native) or not vlan else (vlan, *tags[1:])
            is_carried = not bridge.vlan_aware or _carries(native, allowed, vlan)
            is_diverted = bool(sent) and (port.name, sent[0]) in self._diverted
            if port.name != ingress and is_carried and not is_diverted:
                yield from self._send(port.name, sent, layers)

    def _vlans(self, bridge: Bridge, name: str) -> tuple[int | None, str]:
        """Return the untagged VLAN and the list of tagged VLANs of a bridge port.

        Open vSwitch puts the untagged frames of a trunk into VLAN 0.
        """
        is_ovs = bridge.kind == OVS
        default = 0 if is_ovs else int(bridge.settings.get("default_pvid", 1)) or None
        if name == bridge.name and not is_ovs:
            # ifupdown2 adds the VLAN of each VLAN interface to the bridge itself.
            own = _ALL_VLANS if "ifupdown" in self.device.platform else bridge.settings.get("vlans", "")
            return int(bridge.settings.get("pvid", default or 0)) or None, str(own)
        # The settings of a veth are stored under the name of its peer if the peer has an address.
        peer = self.interfaces[name].parent if name and name not in bridge.ports else ""
        port = self.device.ports.get(peer or name) or self.device.lags.get(name) or Port(name=name)
        if port.mode == "access":
            return port.vlan, ""
        if port.mode != "trunk":
            return default, _ALL_VLANS if is_ovs or not name else ""
        is_unrestricted = is_ovs and port.allowed == str(port.native)
        allowed = _ALL_VLANS if is_unrestricted else port.allowed
        return port.native or (0 if is_ovs and _carries(None, allowed, 0) else None), allowed


def inherited_mtu(device: Device, name: str) -> int:
    """Return the MTU of an interface, which follows its bond or its lower interfaces unless it is set."""
    return FrameTracer(device).mtu(name) if name in device.network.interfaces else STANDARD_MTU


def _carries(untagged: int | None, allowed: str, vlan: int | None) -> bool:
    if vlan is None or vlan == untagged:
        return vlan is not None
    return any(int(first) <= vlan <= int(last or first) for first, last in _RANGE.findall(allowed))
