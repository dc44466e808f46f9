"""A switch whose ports and VLANs can come from different versions of its configuration."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from _mcast_site.ingest.configs.routeros_forwarding import RouterOsForwarding
from _mcast_site.model.devices import Device, Feature, Port, vlan_subject
from _mcast_site.model.port_index import PortIndex
from ..configs.read import Configuration


@dataclass(frozen=True, eq=False, kw_only=True)
class SiteSwitch:
    """A switch that runs ``configuration``, except for the ports and VLANs in ``parts``.

    The keys of ``parts`` are the subjects under which the parser records the lines of a port or a VLAN.
    ``declared`` holds the VLANs that any version declares, so that the absence of such a VLAN is significant.
    """

    name: str
    configuration: Configuration
    parts: Mapping[str, Configuration] = field(default_factory=dict)
    declared: frozenset[int] = frozenset()

    @cached_property
    def forwarding(self) -> dict[int, RouterOsForwarding]:
        """The firewall for routed packets by IP version. It is empty on a platform that uses access lists."""
        if self.device.platform != "routeros":
            return {}
        return {version: RouterOsForwarding(self.configuration.coverage, version) for version in (4, 6)}

    @cached_property
    def device(self) -> Device:
        """The combined settings."""
        whole = self.configuration.device
        if not self.parts:
            return whole
        device = replace(
            whole,
            ports=dict(whole.ports),
            lags=dict(whole.lags),
            routed=dict(whole.routed),
            vlans=dict(whole.vlans),
            acls=dict(whole.acls),
            mld=replace(whole.mld),
        )
        numbers = {vlan_subject(number): number for number in self.declared}
        for subject, source in self.parts.items():
            if subject in numbers:
                _copy_vlan(device, source.device, numbers[subject])
            else:
                _copy_port(device, source.device, subject)
        return device

    @cached_property
    def _index(self) -> PortIndex:
        return PortIndex({self.name: self.device})

    @property
    def ports(self) -> Mapping[str, Port]:
        """The ports and LAGs, with the platform's defaults applied."""
        return self._index.ports(self.name)

    def port(self, name: str) -> Port:
        """Return a port, which has the factory settings if the configuration omits it."""
        return self._index.port(self.name, name)

    def group(self, name: str) -> Port:
        """Return the LAG of a port, or else the port itself."""
        return self._index.group(self.name, name)

    def is_enabled(self, name: str) -> bool:
        """Return whether neither a port nor its LAG is shut down."""
        return self._index.is_up(self.name, name)

    def has_vlan(self, vlan: int) -> bool:
        """Return whether a VLAN may be active."""
        if vlan in self.device.vlans:
            return not self.device.vlans[vlan].is_down
        exists = self.device.has_vlan(vlan)
        return vlan not in self.declared if exists is None else exists

    def source(self, subject: str) -> Configuration:
        """Return the configuration from which a port or a VLAN comes."""
        return self.parts.get(subject, self.configuration)

    def cite(self, port: Port, key: str) -> str:
        """Return the location of a port's setting as ``FILE:LINE``, or an empty string if it has no line."""
        line = port.line(key)
        return f"{self.source(port.name).coverage.source}:{line}" if line else ""

    def with_parts(self, subjects: Iterable[str], source: Configuration) -> SiteSwitch:
        """Return the switch after some ports and VLANs have been taken from another configuration."""
        return replace(self, parts={**self.parts, **dict.fromkeys(subjects, source)})


def index_ports(switches: Mapping[str, SiteSwitch]) -> PortIndex:
    """Return one index for some switches, which shares the ports that they have resolved."""
    devices = {name: switch.device for name, switch in switches.items()}
    return PortIndex(devices, {name: switch.ports for name, switch in switches.items()})


def _copy_port(target: Device, source: Device, name: str) -> None:
    """Copy a port, a LAG or a routed interface, together with the new access lists that it may refer to."""
    _copy_entry(target.ports, source.ports, name)
    _copy_entry(target.lags, source.lags, name)
    _copy_entry(target.routed, source.routed, name)
    target.acls = source.acls | target.acls


def _copy_vlan(target: Device, source: Device, vlan: int) -> None:
    """Copy a VLAN with its interfaces, and with its snooping and querier settings."""
    _copy_entry(target.vlans, source.vlans, vlan)
    for interface in (*target.svis(vlan), *source.svis(vlan)):
        _copy_port(target, source, interface.name)
    for own, other in ((target, source), (target.mld, source.mld)):
        own.snooping = _with_vlan(own.snooping, other.snooping, vlan)
        own.querier = _with_vlan(own.querier, other.querier, vlan)


def _with_vlan(feature: Feature, source: Feature, vlan: int) -> Feature:
    vlans = dict(feature.vlans)
    _copy_entry(vlans, source.vlans, vlan)
    return replace(feature, vlans=vlans)


def _copy_entry[K, V](target: dict[K, V], source: Mapping[K, V], key: K) -> None:
    if key in source:
        target[key] = source[key]
    else:
        target.pop(key, None)
