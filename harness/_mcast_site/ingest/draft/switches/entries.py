"""Converts the ports, VLANs and filters of a parsed switch to the switch's definition in a scenario file."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.configs.switches.routeros_vlans import with_bridge_of
from _mcast_site.model.devices import AclEntry, Device, Port, RoutedInterface, vlan_subject
from _mcast_site.model.port_flags import enabled_flags
from _mcast_site.model.port_index import PortIndex, member_vlans
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..model import ScenarioValue
from .settings import svi_of, vlan_settings

_Entry = dict[str, ScenarioValue]
_ACL_KEYS = ("action", "protocol", "source", "destination", "source_ports", "destination_ports")
_ALWAYS_CITED = frozenset({"port", "lacp", "storm_control", "refused_groups"})
"""The port settings whose configuration line numbers are always cited in a draft scenario.

The line of any other setting is cited only if the port's definition in the scenario has a key with the same
name.
"""
_SECONDARY = frozenset({"isolated", "community"})
_NUMBERED_SVI = re.compile(r"(?:vlan\.|ve ?)(\d{1,9})")
"""Matches the name of a VLAN interface whose number is independent of the VLAN ID (Junos, FastIron)."""
_BORROWS_ADDRESS = frozenset({"cisco-ios"})
"""The platforms whose querier uses another interface's address if the VLAN's own interface (SVI) has no
address.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchTranscriber:
    """Builds the definition of one switch for a scenario file.

    ``connected`` lists the ports and LAGs that nodes and links use. ``addresses`` lists the addresses that
    may be assigned to the switch in the cluster's VLAN. ``sources`` holds the file of each port or VLAN that
    does not come from ``configuration``.
    """

    name: str
    configuration: Configuration
    index: PortIndex
    connected: Collection[str]
    addresses: Collection[str]
    cluster_vlan: int | None
    mlag_peer: str = ""
    sources: Mapping[str, str] = field(default_factory=dict)

    def entry(self, vlans: Collection[int] | None, ports: Collection[str], mtu: int | None) -> _Entry:
        """Return the switch's definition for a scenario file, including the given VLANs, ports and LAGs.

        ``vlans`` is None if the network has no VLANs.
        """
        found: _Entry = {"profile": self.configuration.platform.profile}
        if mtu is not None:
            found["mtu"] = mtu
        if self.mlag_peer and any(self.index.port(self.name, name).mlag is not None for name in ports):
            found["mlag_peer"] = self.mlag_peer
        if vlans is None:
            found |= vlan_settings(self.device_in(None), None, self.labels(None))
        else:
            found["vlans"] = {str(number): self.vlan(number) for number in sorted(vlans) or (DEFAULT_VLAN,)}
        in_order = [name for name in self.index.ports(self.name) if name in ports]
        in_order += sorted(name for name in ports if name not in self.index.ports(self.name))
        found |= self._port_limits([self.index.port(self.name, name) for name in in_order])
        if acls := self._acls(in_order, vlans or ()):
            found["acls"] = acls
        if in_order:
            found["ports"] = dict(entry for name in in_order for entry in self._port_entries(name))
        return found

    def labels(self, vlan: int | None) -> dict[str, str]:
        """Map the connected switch ports in a VLAN, including LAG member ports, to the port names that the
        scenario uses.
        """
        ports = (self.index.port(self.name, name) for name in self.connected)
        return {
            name: port.name
            for port in ports
            if (vlan or DEFAULT_VLAN) in member_vlans(port)
            for name in (port.name, *port.members)
        }

    def device_in(self, vlan: int | None) -> Device:
        """Return the switch with the multicast settings that apply to the connected ports of a VLAN."""
        return with_bridge_of(self._device, self.labels(vlan))

    def vlan(self, number: int) -> _Entry:
        """Return the scenario settings for one VLAN of the switch."""
        declared, svi = self._device.vlans.get(number), svi_of(self._device, number)
        found: _Entry = {}
        lines: dict[str, int] = {}
        if declared is not None and declared.name and self.configuration.platform.names_vlans:
            found["name"] = declared.name
        found |= vlan_settings(self.device_in(number), number, self.labels(number))
        if found.get("address") not in self.addresses and (number == self.cluster_vlan or not self.connected):
            found.pop("address", None)
        if svi is not None and self._is_shared_anycast(svi):
            found.pop("address", None)  # The addresses of a scenario are unique.
        unit = _NUMBERED_SVI.fullmatch(svi.name) if svi is not None and svi.address != "none" else None
        if unit and (int(unit[1]) != number or "address" not in found):  # an address implies the usual unit
            found["svi_unit"] = int(unit[1])
        if declared is not None and declared.is_down:
            found["state"], lines["state"] = "suspended", declared.lines.get("state", 0)
        if svi is not None and svi.is_down and not borrows_address(self._device):
            found["svi"], lines["svi"] = "down", svi.lines.get("state", 0)
        if declared is not None and declared.primary is not None and declared.private in _SECONDARY:
            found["private"] = {"type": declared.private, "primary": declared.primary}
            lines["private"] = declared.lines.get("private", 0)
        if svi is not None:
            acls = self._applied_acls(svi)
            found, lines = found | acls, lines | {key: svi.lines.get(key, 0) for key in acls}
        return found | self._lines(vlan_subject(number), lines)

    def used_acls(self, ports: Iterable[str], vlans: Iterable[int]) -> dict[str, tuple[AclEntry, ...]]:
        """Return the access lists that are applied to the given switch ports and VLANs."""
        svis = (svi_of(self._device, number) for number in vlans)
        users: tuple[Port | RoutedInterface, ...] = (
            *(self.index.port(self.name, name) for name in ports),
            *filter(None, svis),
        )
        names = (str(name) for user in users for name in self._applied_acls(user).values())
        return {name: self._device.acls[name] for name in names}

    @property
    def _device(self) -> Device:
        return self.index.devices[self.name]

    def _is_shared_anycast(self, svi: RoutedInterface) -> bool:
        """Return whether several switches have the address of an SVI, all of them as an anycast gateway."""
        owners = []
        for device in self.index.devices.values():
            other = svi_of(device, svi.vlan)
            if other is not None and other.address == svi.address:
                owners.append(other)
        return len(owners) > 1 and all(owner.is_anycast for owner in owners)

    def _applied_acls(self, user: Port | RoutedInterface) -> _Entry:
        applied = {"acl_in": user.acl_in, "acl_out": user.acl_out}
        return {key: name for key, name in applied.items() if name in self._device.acls}

    def _acls(self, ports: Iterable[str], vlans: Iterable[int]) -> _Entry:
        used = self.used_acls(ports, vlans)
        return {name: tuple(map(self._acl_entry, entries)) for name, entries in used.items()}

    def _acl_entry(self, entry: AclEntry) -> _Entry:
        found: _Entry = {key: value for key in _ACL_KEYS if (value := getattr(entry, key))}
        return found | ({"line": f"{self.configuration.coverage.source}:{entry.line}"} if entry.line else {})

    def _port_limits(self, ports: Iterable[Port]) -> _Entry:
        """Return the scenario settings for storm control and IGMP filters on the given switch ports."""
        rates: _Entry = {}
        refused: dict[str, tuple[str, ...]] = {}
        for port in (port for port in ports if port.mode in {"access", "trunk"}):
            limit = port.storm_control
            if limit is not None and (limit.blocks_all or limit.unit == "pps"):
                rates[port.name] = f"{limit.level:.0f}/s"
            for prefix in port.refused_groups:
                refused[prefix] = (*refused.get(prefix, ()), port.name)
        limits: _Entry = {"storm_control": rates, "refused_groups": refused}
        return {key: value for key, value in limits.items() if value}

    def _port_entries(self, name: str) -> Iterator[tuple[str, _Entry]]:
        """Yield the name and scenario settings of a switch port or LAG.

        For a LAG, also yield each member port that has individual settings.
        """
        port = self.index.port(self.name, name)
        found = vlan_keys(port) | self._link_keys(port, self._device.max_packet_size())
        if port.members:
            found["members"] = tuple(port.members)
            found |= {"lacp": port.lacp} if port.lacp in {"active", "passive"} else {}
            found |= {"lacp_rate": port.lacp_rate} if port.lacp_rate else {}
            found |= {"mlag": port.mlag} if port.mlag is not None and self.mlag_peer else {}
        found |= {flag.key: True for flag in enabled_flags(port)}
        found |= self._applied_acls(port)
        cited = {key: number for key, number in port.lines.items() if key in found or key in _ALWAYS_CITED}
        yield name, found | self._lines(name, cited)
        for member in (self.index.ports(self.name).get(name) for name in port.members):
            if member is not None and (own := self._link_keys(member, port.mtu)):
                cited = {key: member.lines.get(key, 0) for key in ("port", *own)}
                yield member.name, own | self._lines(member.name, cited)

    def _link_keys(self, port: Port, default_mtu: int | None) -> _Entry:
        found: _Entry = {"state": "down"} if port.is_down else {}
        return found | ({} if port.mtu is None or port.mtu == default_mtu else {"mtu": port.mtu})

    def source(self, subject: str) -> str:
        """Return the name of the file that configures a port or a VLAN."""
        return self.sources.get(subject, self.configuration.coverage.source)

    def _lines(self, subject: str, numbers: Mapping[str, int]) -> _Entry:
        source = self.source(subject)
        lines: _Entry = {key: f"{source}:{number}" for key, number in numbers.items() if number}
        return {"lines": lines} if lines else {}


def vlan_keys(port: Port) -> _Entry:
    """Return the scenario settings for a switch port's mode and VLANs, omitting default values.

    The platform's defaults must already be applied to the port.
    """
    if port.mode in {"routed", "monitor"}:
        return {"mode": port.mode}
    if port.mode != "trunk":
        return {} if port.vlan in {None, DEFAULT_VLAN} else {"vlan": port.vlan or DEFAULT_VLAN}
    found: _Entry = {"mode": "trunk"}
    if port.native != DEFAULT_VLAN:
        found["native"] = port.native or "none"
    if port.allowed != "all":
        found["vlans"] = int(port.allowed) if port.allowed.isdecimal() else port.allowed
    return found


def borrows_address(device: Device) -> bool:
    """Return whether a switch's querier may use another interface's address when the VLAN's own interface
    (SVI) is down.
    """
    return device.platform in _BORROWS_ADDRESS and has_address(device)


def has_address(device: Device) -> bool:
    """Return whether a switch has an enabled interface with an IP address."""
    return any(found.address != "none" and not found.is_down for found in device.routed.values())
