"""The VLAN rules of one switch and of each of its connected ports (IEEE 802.1Q).

A frame leaves a port with a tag or without one, and the far port assigns it to a VLAN or drops it. A rule
that drops the frame is returned as a ``Fault``, with the configuration line that is responsible.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass, replace
from functools import cached_property

from multicast_harness.plan.resolve.names import Loc
from multicast_harness.plan.types._disconnections import DisconnectionKind
from multicast_harness.scenario._switch_ports import DEFAULT_VLAN, SwitchPort
from multicast_harness.scenario.switches import Switch

UNTAGGED = 0
"""The tag of a frame without a VLAN tag. 0 is not a valid VLAN ID."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """A setting that drops frames. Most fields have the same meaning as in ``Disconnection``."""

    kind: DisconnectionKind
    chassis: str
    port: str
    text: str
    line: str
    one_way: bool = False
    """Whether a real switch may still accept the frames of one direction."""


@dataclass(frozen=True, kw_only=True, eq=False)
class Chassis:
    """A physical switch. ``scenario_line`` formats a location in the scenario file as ``file:line``."""

    name: str
    written: Switch
    loc: Loc
    is_linux: bool
    queries_by_default: bool
    scenario_line: Callable[[Loc], str]

    @cached_property
    def has_vlans(self) -> bool:
        """Whether the switch is planned as one broadcast domain per VLAN."""
        written = self.written
        ports = written.ports.values()
        uses_vlans = any(port.mode == "trunk" or "vlan" in port.model_fields_set for port in ports)
        return bool(written.vlans) or uses_vlans or not written.vlan_aware

    @property
    def has_every_vlan(self) -> bool:
        """Whether VLANs exist without being listed. A Linux bridge has no VLAN database."""
        return not self.written.vlan_aware or (self.is_linux and bool(self.written.ports))

    @property
    def shares_querier(self) -> bool:
        """Whether all VLANs share one querier state."""
        return self.has_vlans and (self.written.vlan_snooping is False or not self.written.vlan_aware)

    @cached_property
    def listed_vlans(self) -> tuple[int | None, ...]:
        """The VLANs in the file that are broadcast domains, or only None if the switch has no VLANs."""
        if not self.has_vlans:
            return (None,)
        return tuple(dict.fromkeys(map(self.primary, self.written.vlans or (DEFAULT_VLAN,))))

    @cached_property
    def ports(self) -> Mapping[str, SwitchPort]:
        """The named ports. On a switch that is not VLAN-aware, each is in effect a trunk with all VLANs."""
        ports = self.written.ports
        if self.written.vlan_aware:
            return ports
        return {name: port.model_copy(update={"mode": "trunk"}) for name, port in ports.items()}

    @cached_property
    def numbers(self) -> Mapping[str, int]:
        """The port number of each entry under ``ports``."""
        return {name: number for number, name in enumerate(self.written.ports, 1)}

    @cached_property
    def channels(self) -> Mapping[str, str]:
        """The port-channel of each member port."""
        return {member: name for name, port in self.written.ports.items() for member in port.members}

    def primary(self, vlan: int) -> int:
        """Return the primary VLAN of a secondary private VLAN. Any other VLAN is returned unchanged."""
        entry = (self.written.vlans or {}).get(vlan)
        return vlan if entry is None or entry.private is None else entry.private.primary

    def has_vlan(self, vlan: int) -> bool:
        """Return whether a VLAN exists. The default VLAN cannot be deleted."""
        return vlan == DEFAULT_VLAN or self.has_every_vlan or vlan in (self.written.vlans or ())

    def vlan_line(self, vlan: int, key: str) -> str:
        """Return the source line of a key of a listed VLAN."""
        lines = (self.written.vlans or {})[vlan].lines
        return lines.get(key) or self.scenario_line((*self.loc, "vlans", str(vlan), key))

    def port_line(self, name: str, key: str) -> str:
        """Return the source line of a key of a port, or else the line that declares the port."""
        port = self.written.ports.get(name)
        lines = {} if port is None else port.lines
        return lines.get(key) or lines.get("port") or self.scenario_line((*self.loc, "ports", name, key))


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchEnd:
    """The port at one end of a link. ``name`` is empty for an unnamed port, whose settings are implied.

    ``member`` is set if the link names one member of the port-channel ``name``. Ends with the same ``key``
    belong to one logical port. ``wanted`` is the number of an unnamed port, if the file specifies it.
    """

    chassis: Chassis
    name: str
    port: SwitchPort
    key: Hashable
    loc: Loc
    member: str = ""
    wanted: int | None = None

    @property
    def title(self) -> str:
        """The port as messages name it, e.g. ``Gi1/0/1 of alder``."""
        return f"{self.name or 'the port'} of {self.chassis.name}"

    @property
    def untagged_vlan(self) -> int | None:
        """The VLAN that the port is configured to send without a tag, or None if there is none."""
        if not self.chassis.has_vlans:
            return None
        vlan = self.port.native if self.port.mode == "trunk" else self.port.vlan
        return vlan if isinstance(vlan, int) else None

    def fault(self, kind: DisconnectionKind, key: str, text: str) -> Fault:
        """Return a fault that the setting ``key`` of this port causes."""
        chassis = self.chassis
        line = chassis.port_line(self.name, key) if self.name else chassis.scenario_line(self.loc)
        return Fault(kind=kind, chassis=chassis.name, port=self.name, text=text, line=line)

    def shutdown(self, member: str) -> Fault | None:
        """Return the fault if the port, or its member ``member``, is shut down."""
        chassis = self.chassis
        for name, port in ((self.name, self.port), (member, chassis.written.ports.get(member))):
            if port is not None and port.state == "down":
                text, line = f"{name} of {chassis.name} is shut down", chassis.port_line(name, "state")
                kind = DisconnectionKind.PORT_SHUT
                return Fault(kind=kind, chassis=chassis.name, port=name, text=text, line=line)
        return None

    def egress(self, vlan: int | None) -> int | Fault:
        """Return the tag with which the frames of a broadcast domain leave the port."""
        if (fault := self._mode_fault()) is not None or vlan is None:
            return fault or UNTAGGED
        if self.port.mode == "trunk":
            return self._trunk_fault(vlan) or (UNTAGGED if vlan == self.port.native else vlan)
        if self.chassis.primary(self.port.vlan) != vlan:
            text = f"{self.title} is an access port in VLAN {self.port.vlan}, not VLAN {vlan}"
            return self.fault(DisconnectionKind.VLAN_NOT_ALLOWED, "vlan", text)
        return self._vlan_fault(self.port.vlan, "vlan") or UNTAGGED

    def ingress(self, tag: int) -> int | Fault | None:
        """Return the VLAN of the broadcast domain that receives the frames with a tag."""
        if (fault := self._mode_fault()) is not None:
            return fault
        if self.port.mode != "trunk":
            if tag != UNTAGGED:
                text = f"{self.title} is not a trunk, so it does not carry frames tagged with VLAN {tag}"
                fault = self.fault(DisconnectionKind.TAG_MISMATCH, "mode", text)
                return replace(fault, one_way=tag == self.untagged_vlan)
            if not self.chassis.has_vlans:
                return None
            return self._vlan_fault(self.port.vlan, "vlan") or self.chassis.primary(self.port.vlan)
        vlan = tag or self.untagged_vlan
        if vlan is None:
            text = f"{self.title} is a trunk without a native VLAN, so it drops untagged frames"
            return self.fault(DisconnectionKind.TAG_MISMATCH, "native", text)
        return self._trunk_fault(vlan, is_native=not tag) or self.chassis.primary(vlan)

    def _mode_fault(self) -> Fault | None:
        if self.port.mode == "routed":
            text = f"{self.title} is a routed port, so it does not switch frames"
            return self.fault(DisconnectionKind.PORT_ROUTED, "mode", text)
        if self.port.mode == "monitor":
            text = f"{self.title} is a monitor (SPAN destination) port, so it does not switch frames"
            return self.fault(DisconnectionKind.PORT_MONITOR, "mode", text)
        return None

    def _trunk_fault(self, vlan: int, *, is_native: bool = False) -> Fault | None:
        # The PVID of a Linux bridge port is always one of its VLANs.
        if not (self.port.allows(vlan) or (self.chassis.is_linux and vlan == self.port.native)):
            text = f"the trunk {self.title} does not allow {'its native ' * is_native}VLAN {vlan}"
            return self.fault(DisconnectionKind.VLAN_NOT_ALLOWED, "vlans", text)
        return self._vlan_fault(vlan, "native" if is_native else "vlans")

    def _vlan_fault(self, vlan: int, key: str) -> Fault | None:
        """Return the fault if a VLAN that the setting ``key`` selects is missing or suspended."""
        chassis = self.chassis
        if not chassis.has_vlan(vlan):
            text = f"VLAN {vlan} does not exist on {chassis.name}, so {self.name or 'the port'} cannot use it"
            return self.fault(DisconnectionKind.VLAN_MISSING, key, text)
        for number in (vlan, chassis.primary(vlan)):
            entry = (chassis.written.vlans or {}).get(number)
            if entry is not None and entry.state == "suspended":
                return Fault(
                    kind=DisconnectionKind.VLAN_SUSPENDED,
                    chassis=chassis.name,
                    port=self.name,
                    text=f"VLAN {number} is suspended on {chassis.name}",
                    line=chassis.vlan_line(number, "state"),
                )
        return None


@dataclass(frozen=True, slots=True, kw_only=True)
class HostEnd:
    """The interface of a node or router, which sends and accepts only frames with ``tag``.

    For a bond that is one logical port, ``lacp`` is its mode and ``member`` is one of its ``members``.
    """

    name: str
    tag: int
    key: Hashable
    port_mtu: int | None
    lacp: str = ""
    members: tuple[str, ...] = ()
    member: str = ""

    @property
    def title(self) -> str:
        """The interface as messages name it."""
        return self.name
