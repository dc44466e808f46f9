"""The VLAN rules of a switch and its connected ports (IEEE 802.1Q).

An egress port sends a frame tagged or untagged, and the ingress port at the other end of the link assigns the
frame to a VLAN or drops it. If a setting drops the frame, the result is a ``Fault`` that identifies the
responsible configuration line.
"""

from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass, replace
from functools import cached_property

from _mcast.config.link_rules import UNTAGGED, VlanMembership
from _mcast.scenario.sections.switch_ports import DEFAULT_VLAN, SwitchPort
from _mcast.scenario.sections.switches import Switch
from ..resolve.names import Loc
from ..types.disconnections import DisconnectionKind


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """A switch port or VLAN setting that causes frames to be dropped.

    Most fields have the same meaning as in ``Disconnection``.
    """

    kind: DisconnectionKind
    chassis: str
    port: str
    text: str
    line: str
    one_way: bool = False
    """Whether frames may still cross the misconfigured link in one direction on a real switch."""


def uses_vlans(switch: Switch) -> bool:
    """Return whether the settings of a switch distinguish VLANs."""
    ports = switch.ports.values()
    has_vlan_ports = any(port.mode == "trunk" or "vlan" in port.model_fields_set for port in ports)
    return bool(switch.vlans) or has_vlan_ports or not switch.vlan_aware


@dataclass(frozen=True, kw_only=True, eq=False)
class Chassis:
    """A physical switch. ``scenario_line`` formats a location in the scenario file as ``file:line``."""

    name: str
    written: Switch
    loc: Loc
    is_linux: bool
    queries_by_default: bool
    scenario_line: Callable[[Loc], str]
    needs_vlans: bool = False
    """Whether the switch has VLANs in another state of the network."""

    @cached_property
    def has_vlans(self) -> bool:
        """Whether the switch is planned as one broadcast domain per VLAN."""
        return self.needs_vlans or uses_vlans(self.written)

    @property
    def has_every_vlan(self) -> bool:
        """Whether every VLAN exists on the switch even if the scenario file does not list that VLAN.

        This applies, for example, to a Linux bridge with named ports, because a bridge has no VLAN database.
        """
        return not self.written.vlan_aware or (self.is_linux and bool(self.written.ports))

    @property
    def shares_querier(self) -> bool:
        """Whether all VLANs share one querier state."""
        return self.has_vlans and self.written.shares_querier

    @cached_property
    def listed_vlans(self) -> tuple[int | None, ...]:
        """The IDs of the switch's VLANs in the scenario file that form broadcast domains.

        For a switch without VLANs, the tuple contains only None.
        """
        if not self.has_vlans:
            return (None,)
        return tuple(dict.fromkeys(map(self.primary, self.written.vlans or (DEFAULT_VLAN,))))

    @cached_property
    def ports(self) -> Mapping[str, SwitchPort]:
        """The settings of the switch's named ports.

        On a switch that is not VLAN-aware, every port is treated as a trunk that carries all VLANs.
        """
        ports = self.written.ports
        if self.written.vlan_aware:
            return ports
        return {name: port.model_copy(update={"mode": "trunk"}) for name, port in ports.items()}

    @cached_property
    def numbers(self) -> Mapping[str, int]:
        """Maps the name of each port in the switch's ``ports`` section to its port number."""
        return {name: number for number, name in enumerate(self.written.ports, 1)}

    @cached_property
    def channels(self) -> Mapping[str, str]:
        """Maps the name of each port-channel member to the name of its port-channel."""
        return {member: name for name, port in self.written.ports.items() for member in port.members}

    def primary(self, vlan: int) -> int:
        """Return the primary VLAN of a secondary private VLAN. Any other VLAN is returned unchanged."""
        entry = (self.written.vlans or {}).get(vlan)
        return vlan if entry is None or entry.private is None else entry.private.primary

    def has_vlan(self, vlan: int) -> bool:
        """Return whether a VLAN exists on the switch.

        The default VLAN always exists, because it cannot be deleted.
        """
        return vlan == DEFAULT_VLAN or self.has_every_vlan or vlan in (self.written.vlans or ())

    def vlan_line(self, vlan: int, key: str) -> str:
        """Return the file and line number at which the setting ``key`` of a VLAN is configured."""
        lines = (self.written.vlans or {})[vlan].lines
        return lines.get(key) or self.scenario_line((*self.loc, "vlans", str(vlan), key))

    def port_line(self, name: str, key: str) -> str:
        """Return the file and line number at which the setting ``key`` of a switch port is configured.

        If the setting's line is unknown, return the line that declares the port.
        """
        port = self.written.ports.get(name)
        lines = {} if port is None else port.lines
        return lines.get(key) or lines.get("port") or self.scenario_line((*self.loc, "ports", name, key))


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchEnd:
    """The switch port at one end of a link.

    ``name`` is empty for an unnamed port, whose settings are derived from the link. ``member`` is set if the
    link refers to one member of the port-channel ``name``. Link ends with the same ``key`` belong to one
    logical port. ``wanted`` is the port number that the scenario file specifies for an unnamed port, if any.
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
        """The display name of the switch port for use in messages, such as ``Gi1/0/1 of alder``."""
        return f"{self.name or 'the port'} of {self.chassis.name}"

    @property
    def untagged_vlan(self) -> int | None:
        """The VLAN whose frames the switch port sends untagged, or None if the port has no untagged VLAN."""
        if not self.chassis.has_vlans:
            return None
        vlan = self.port.native if self.port.mode == "trunk" else self.port.vlan
        return vlan if isinstance(vlan, int) else None

    @property
    def membership(self) -> VlanMembership:
        """The VLANs of the switch port. An access port in a private VLAN belongs to the primary VLAN."""
        if self.port.mode == "trunk":
            return VlanMembership(untagged=self.untagged_vlan, allows=self._allows)
        return VlanMembership(untagged=self.chassis.primary(self.port.vlan))

    def _allows(self, vlan: int) -> bool:
        # The PVID of a Linux bridge port is always one of its VLANs.
        return self.port.allows(vlan) or (self.chassis.is_linux and vlan == self.port.native)

    def fault(self, kind: DisconnectionKind, key: str, text: str) -> Fault:
        """Create a ``Fault`` that attributes dropped frames to the switch port's setting ``key``."""
        chassis = self.chassis
        line = chassis.port_line(self.name, key) if self.name else chassis.scenario_line(self.loc)
        return Fault(kind=kind, chassis=chassis.name, port=self.name, text=text, line=line)

    def shutdown(self, member: str) -> Fault | None:
        """Return a ``Fault`` if the switch port or its port-channel member ``member`` is shut down, and None
        otherwise.
        """
        chassis = self.chassis
        for name, port in ((self.name, self.port), (member, chassis.written.ports.get(member))):
            if port is not None and port.state == "down":
                text, line = f"{name} of {chassis.name} is shut down", chassis.port_line(name, "state")
                kind = DisconnectionKind.PORT_SHUT
                return Fault(kind=kind, chassis=chassis.name, port=name, text=text, line=line)
        return None

    def egress(self, vlan: int | None) -> int | Fault:
        """Return the VLAN tag with which the switch port sends the frames of a VLAN.

        Return a ``Fault`` if the port does not carry that VLAN.
        """
        if (fault := self._mode_fault()) is not None or vlan is None:
            return fault or UNTAGGED
        tag = self.membership.egress(vlan)
        if self.port.mode == "trunk":
            return self._not_allowed(vlan) if tag is None else self._vlan_fault(vlan, "vlans") or tag
        if tag is None:
            text = f"{self.title} is an access port in VLAN {self.port.vlan}, not VLAN {vlan}"
            return self.fault(DisconnectionKind.VLAN_NOT_ALLOWED, "vlan", text)
        return self._vlan_fault(self.port.vlan, "vlan") or tag

    def ingress(self, tag: int) -> int | Fault | None:
        """Return the VLAN to which the switch port assigns incoming frames with the given tag.

        Return None if the switch has no VLANs, or a ``Fault`` if the port drops the frames.
        """
        if (fault := self._mode_fault()) is not None:
            return fault
        vlan = self.membership.ingress(tag)
        if vlan is None:
            return self._ingress_fault(tag)
        if self.port.mode == "trunk":
            return self._vlan_fault(vlan, "vlans" if tag else "native") or self.chassis.primary(vlan)
        return (self._vlan_fault(self.port.vlan, "vlan") or vlan) if self.chassis.has_vlans else None

    def _ingress_fault(self, tag: int) -> Fault:
        """Return the reason why the switch port drops incoming frames with the given tag."""
        if self.port.mode != "trunk":
            text = f"{self.title} is not a trunk, so it does not carry frames tagged with VLAN {tag}"
            fault = self.fault(DisconnectionKind.TAG_MISMATCH, "mode", text)
            return replace(fault, one_way=tag == self.untagged_vlan)
        if vlan := tag or self.untagged_vlan:
            return self._not_allowed(vlan, is_native=not tag)
        text = f"{self.title} is a trunk without a native VLAN, so it drops untagged frames"
        return self.fault(DisconnectionKind.TAG_MISMATCH, "native", text)

    def _mode_fault(self) -> Fault | None:
        if self.port.mode == "routed":
            text = f"{self.title} is a routed port, so it does not switch frames"
            return self.fault(DisconnectionKind.PORT_ROUTED, "mode", text)
        if self.port.mode == "monitor":
            text = f"{self.title} is a monitor (SPAN destination) port, so it does not switch frames"
            return self.fault(DisconnectionKind.PORT_MONITOR, "mode", text)
        return None

    def _not_allowed(self, vlan: int, *, is_native: bool = False) -> Fault:
        text = f"the trunk {self.title} does not allow {'its native ' * is_native}VLAN {vlan}"
        return self.fault(DisconnectionKind.VLAN_NOT_ALLOWED, "vlans", text)

    def _vlan_fault(self, vlan: int, key: str) -> Fault | None:
        """Check that a VLAN used by the switch port exists and is not suspended.

        Return None if the VLAN is usable, and a ``Fault`` otherwise. ``key`` is the port setting that refers
        to the VLAN.
        """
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
    """The interface of a node or router at one end of a link.

    The interface sends and accepts only frames with the VLAN tag ``tag``. For a bond that acts as one logical
    port, ``lacp`` is the LACP mode, ``members`` lists the member interfaces, and ``member`` is the interface
    that this link uses.
    """

    name: str
    tag: int
    key: Hashable
    port_mtu: int | None
    lacp: str = ""
    members: tuple[str, ...] = ()
    member: str = ""
    is_round_robin: bool = False

    @property
    def title(self) -> str:
        """The display name of the host interface for use in messages."""
        return self.name
