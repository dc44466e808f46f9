"""Find the settings of ``configure`` steps that are responsible for a cause, and cite them.

A citation is a suffix for the clause that states the cause, for example
`` [configured at 60.0 s (line 14): sw1 ports.Gi3.vlan: 10 -> 20 (sw1.cfg:31)]``. It is empty if no step has
changed a setting that concerns the cause.
"""

from collections.abc import Callable, Collection, Iterable, Sequence
from functools import cached_property
from itertools import pairwise
from string import digits

from _mcast.plan.resolve.device_names import owner_of
from _mcast.plan.topology import cables
from _mcast.plan.topology.links import link_cable
from _mcast.plan.types.disconnections import Disconnection, DisconnectionKind
from _mcast.plan.types.filters import FilterKind, SwitchFilter
from _mcast.plan.types.live_ports import LivePort, by_interface
from _mcast.plan.types.model import End, Plan
from _mcast.plan.types.network_states import ChangedSetting
from ..observations.phrases import format_time

_Change = tuple[int, ChangedSetting]
"""A changed setting and the number of its step. Step 1 leads from state 0 to state 1."""
_Link = tuple[End, End]

CITATION_PREFIX = " [configured at "
_MAX_CITED = 4
_MAX_VALUE_LENGTH = 40
"""Longer values, such as the entries of an ACL, are not quoted."""
_HOST_SECTIONS = frozenset({"nodes", "routers"})
_VLAN_KEYS = ("mode", "vlan", "vlans", "native")
_CHANNEL_KEYS = ("members", "lacp", "mlag")
_LINK_KEYS = (*_VLAN_KEYS, *_CHANNEL_KEYS, "state")
"""The port settings that decide whether a link carries a VLAN."""
_PORT_KEYS_OF_FAULTS = {
    DisconnectionKind.PORT_SHUT: ("state",),
    DisconnectionKind.PORT_ROUTED: ("mode",),
    DisconnectionKind.PORT_MONITOR: ("mode",),
    DisconnectionKind.LAG_MISMATCH: _CHANNEL_KEYS,
    DisconnectionKind.SVI_DOWN: (),
}
"""The port settings that can cause a fault. All other faults depend on the port's VLANs."""
_VLAN_KEYS_OF_FAULTS = {
    DisconnectionKind.VLAN_MISSING: None,
    DisconnectionKind.VLAN_SUSPENDED: ("state",),
    DisconnectionKind.SVI_DOWN: ("svi",),
}
"""The settings of a VLAN that can cause a fault. None stands for all settings."""


class ChangedSettings:
    """The settings that the first ``count`` configure steps of a plan have changed."""

    def __init__(self, plan: Plan, count: int) -> None:
        self._plan = plan
        self._count = count
        self._steps = plan.configure_steps
        self._network = plan.network_after(count)
        self._changes: list[_Change] = []
        for number, step in enumerate(self._steps[:count], 1):
            self._changes += ((number, setting) for setting in step.settings)

    # --- snooping, MTUs and filters -------------------------------------------------------------------------

    def cite_snooping(self, switches: Iterable[str], *keys: str) -> str:
        """Cite the changes to some multicast settings of the given broadcast domains."""
        found = []
        for name in switches:
            for number, setting in self._changes:
                before, after = (state.switch(name) for state in self._states_around(number))
                # A VLAN can override a setting of its switch, so that the change has no effect here.
                if before.behaviour != after.behaviour and self._is_on(setting, after.chassis):
                    path = setting.path[2:]
                    if path[:2] == ("vlans", str(after.vlan)):
                        path = path[2:]
                    if path[:1] == ("mld",):
                        path = path[1:]
                    if path and path[0] in keys:
                        found.append((number, setting))
        return self._format(found)

    def cite_mtu(self, end: End) -> str:
        """Cite the change that has given a switch port its MTU, or has moved a host to that port."""
        if not self._count or end.device not in self._domains:
            return ""
        found = self._at_port(end, ("mtu",))
        switch = self._network.switch(end.device)
        if not found and all(port.mtu == switch.mtu for port in switch.ports if port.name == end.port):
            found = self._below(switch.chassis, "mtu")
        return self._format(found or self._arrival_at(end))

    def cite_filter(self, switch: str, item: SwitchFilter, ingress: str, egress: str) -> str:
        """Cite the changes that make a filter drop the frames between two ports. A port may be empty."""
        planned = self._network.switch(switch)
        chassis, vlan = planned.chassis, str(planned.vlan)
        ends = [End(device=switch, port=port) for port in (ingress, egress) if port]
        found = self._below(chassis, "acls", item.name)
        match item.kind:
            case FilterKind.ACL_IN:
                found += self._at_port(ends[0], ("acl_in",))
            case FilterKind.ACL_OUT:
                ends = ends[-1:]
                found += self._at_port(ends[0], ("acl_out",))
            case FilterKind.SVI_IN | FilterKind.SVI_OUT:
                key = "acl_in" if item.kind is FilterKind.SVI_IN else "acl_out"
                found += self._below(chassis, "vlans", vlan, key)
            case FilterKind.PROTECTED:
                for end in ends:
                    found += self._at_port(end, ("protected",))
            case FilterKind.PRIVATE_VLAN:
                found += (change for change in self._below(chassis, "vlans") if "private" in change[1].path)
                for end in ends:
                    found += self._at_port(end, ("promiscuous", "vlan", "vlans"))
            case FilterKind.FIREWALL | FilterKind.FRAGMENTS:
                found += self._below(chassis, "forward_firewall")
        if not found:
            for end in ends:
                found += self._arrival_at(end)
        return self._format(found)

    def cite_channel(self, port: LivePort) -> str:
        """Cite the changes to the link aggregation of a live port."""
        found = []
        for chassis, name in self._names_of_live_port(port):
            for key in (*_CHANNEL_KEYS, "lacp_rate"):
                found += self._below(chassis, "ports", name, key)
        return self._format(found)

    def cite_live_ports(self, nodes: Collection[str]) -> str:
        """Cite the last step that has changed a port setting that the Linux state of a node must match."""
        found = []
        for port in self._network.live_ports:
            if self._plan.host(port.members[0].host).owner in nodes:
                for chassis, name in self._names_of_live_port(port):
                    for key in (*_VLAN_KEYS, *_CHANNEL_KEYS, "mtu"):
                        found += self._below(chassis, "ports", name, key)
        last = max((number for number, _ in found), default=0)
        return self._format(change for change in found if change[0] == last)

    # --- links and paths ------------------------------------------------------------------------------------

    def cite_fault(self, fault: Disconnection) -> str:
        """Cite the settings of the faulty port or VLAN, from the step that has introduced the fault."""
        number = self._step_since(lambda state: any(fault.text == own.text for own in state.disconnections))
        found = []
        for key in _PORT_KEYS_OF_FAULTS.get(fault.kind, _VLAN_KEYS):
            found += self._below(fault.chassis, "ports", fault.port, key)
        if fault.kind in _VLAN_KEYS_OF_FAULTS:
            keys = _VLAN_KEYS_OF_FAULTS[fault.kind]
            for change in self._of_vlan(fault.chassis, fault.vlan):
                if keys is None or change[1].path[-1] in keys:
                    found.append(change)
        return self._format(change for change in found if change[0] == number)

    def cite_link(self, link: _Link, number: int) -> str:
        """Cite the settings by which the step with the given number has connected or disconnected a link."""
        return self._format(self._of_link(link, number))

    def cite_separation(self, start: str, goal: str) -> str:
        """Cite the settings that have broken the last path between two hosts or broadcast domains."""
        number = self._step_since(lambda state: not _path(state, start, goal))
        if not number or _path(self._network, start, goal):
            return ""
        before, after = self._states_around(number)
        remaining = set(map(frozenset, _links(after)))
        found = []
        for link in _path(before, start, goal):
            if frozenset(link) not in remaining:
                found += self._of_link(link, number)
        return self._format(found)

    def cite_move(self, host: str) -> str:
        """Cite the settings that have moved a host from another port or VLAN to its current place."""
        current = _uplinks(self._network, host) if self._count else []
        number = self._step_since(lambda state: _uplinks(state, host) == current)
        found = []
        if number and _uplinks(self._plan.network_after(number - 1), host):
            for link in current:
                found += self._of_link(link, number)
        return self._format(found)

    def cite_detachment(self, host: str) -> str:
        """Cite the settings that have taken a host out of its VLAN, without putting it into another VLAN."""
        number = self._step_since(lambda state: not _uplinks(state, host))
        found = []
        if number:
            for link in _uplinks(self._plan.network_after(number - 1), host):
                found += self._of_link(link, number)
        return self._format(found)

    def _of_link(self, link: _Link, number: int) -> list[_Change]:
        found = []
        for end in link:
            if end.device in self._domains:
                switch = self._plan.switch(end.device)
                found += self._at_port(end, _LINK_KEYS, self._states_around(number))
                for change in self._of_vlan(switch.chassis, switch.vlan):
                    if change[1].path[4:] in {(), ("state",)} or not self._has_entry(change):
                        found.append(change)
            found += self._cable_moves(end.device)
        found = [change for change in found if change[0] == number]
        # A port-channel that is created or dissolved also moves all of its other settings to other ports.
        regrouped = {setting.device for _, setting in found if setting.path[-1] == "members"}
        found = [
            (number, setting)
            for _, setting in found
            if setting.device not in regrouped
            or setting.path[2] != "ports"
            or setting.path[-1] in _CHANNEL_KEYS
        ]
        if not found and all(end.device in self._domains for end in link):
            for change in self._changes:
                if change[0] == number and change[1].path[-1] in {"links", "mlag_peer"}:
                    found.append(change)
        return found

    def _has_entry(self, change: _Change) -> bool:
        """Return whether the VLAN of a changed setting exists on its switch before and after the step."""
        number, setting = change
        for state in self._states_around(number):
            for fault in state.disconnections:
                is_same_vlan = self._is_on(setting, fault.chassis) and str(fault.vlan) == setting.path[3]
                if is_same_vlan and fault.kind is DisconnectionKind.VLAN_MISSING:
                    return False
        return True

    def _arrival_at(self, end: End) -> list[_Change]:
        """Return the cable move that has brought a host to a switch port."""
        ports = self._network.switch(end.device).ports
        return self._cable_moves(next((port.peer for port in ports if port.name == end.port), ""))

    # --- lookups --------------------------------------------------------------------------------------------

    @cached_property
    def _domains(self) -> set[str]:
        return {switch.name for switch in self._network.switches if not switch.is_bond}

    def _states_around(self, number: int) -> tuple[Plan, Plan]:
        return self._plan.network_after(number - 1), self._plan.network_after(number)

    def _step_since(self, holds: Callable[[Plan], bool]) -> int:
        """Return the number of the step since which a condition has held, or 0 if it has always held."""
        number = self._count
        while number and holds(self._plan.network_after(number - 1)):
            number -= 1
        return number

    def _is_on(self, setting: ChangedSetting, chassis: str) -> bool:
        return setting.path[0] not in _HOST_SECTIONS and self._defines(setting.device, chassis)

    def _defines(self, entry: str, device: str) -> bool:
        """Return whether a scenario entry defines a device. An entry with a count defines ``entry1``, ..."""
        if entry == device:
            return True
        is_numbered = device.startswith(entry) and not device.removeprefix(entry).strip(digits)
        return bool(entry) and is_numbered and entry not in self._device_names

    @cached_property
    def _device_names(self) -> set[str]:
        return {switch.chassis for switch in self._plan.switches} | {host.owner for host in self._plan.hosts}

    def _below(self, chassis: str, *keys: str) -> list[_Change]:
        """Return the changes to a switch's setting, or to any part of that setting."""
        found = []
        for number, setting in self._changes:
            if setting.path[2 : 2 + len(keys)] == keys and self._is_on(setting, chassis):
                found.append((number, setting))
        return found

    def _of_vlan(self, chassis: str, vlan: int | None) -> list[_Change]:
        return self._below(chassis, "vlans", str(vlan))

    def _at_port(self, end: End, keys: Collection[str], states: Sequence[Plan] = ()) -> list[_Change]:
        """Return the changes to some settings of a port, which includes the members of a port-channel."""
        names: dict[tuple[str, str], None] = {}
        for state in states or (self._network,):
            names.update(dict.fromkeys(self._port_names(state, end)))
        found = []
        for chassis, name in names:
            for key in keys:
                found += self._below(chassis, "ports", name, key)
        return found

    def _port_names(self, state: Plan, end: End) -> list[tuple[str, str]]:
        """Return the switch and the configured name of each port that a link end consists of in a state."""
        switch = state.switch(end.device)
        names = []
        for port in switch.ports:
            if port.name == end.port:
                names += [(switch.chassis, name) for name in (port.label, *port.members)]
        for live in state.live_ports:
            if any((vlan.switch, vlan.port) == (end.device, end.port) for vlan in live.vlans):
                names += self._names_of_live_port(live)
        return names

    def _names_of_live_port(self, port: LivePort) -> list[tuple[str, str]]:
        chassis, _, name = port.name.partition(":")
        return [(chassis, name), *((member.switch, member.name) for member in port.members)]

    def _cable_moves(self, device: str) -> list[_Change]:
        """Return the changes that move the cable of a host interface, or the cables of a bond."""
        host = next((host for host in self._plan.hosts if host.name == owner_of(device)), None)
        if host is None:
            return []
        found = []
        for number, setting in self._changes:
            is_own = setting.path[0] in _HOST_SECTIONS and self._defines(setting.device, host.owner)
            if is_own and (setting.path[2] != "nics" or setting.path[3] == host.interface):
                found.append((number, setting))
        return found

    def _format(self, changes: Iterable[_Change]) -> str:
        """Format a citation of the latest change to each setting."""
        latest = {}
        for number, setting in sorted(changes, key=lambda change: change[0]):
            latest[setting.path] = number, setting
        by_step: dict[int, list[ChangedSetting]] = {}
        for number, setting in sorted(latest.values(), key=lambda change: change[0]):
            by_step.setdefault(number, []).append(setting)
        citation = ""
        for number, settings in by_step.items():
            step = self._steps[number - 1]
            listed = describe_settings(settings)
            citation += f"{CITATION_PREFIX}{format_time(step.at_s)} (line {step.line}): {listed}]"
        return citation


def describe_settings(settings: Sequence[ChangedSetting]) -> str:
    """List the first few changed settings, each with its line."""
    listed = [_describe(setting) for setting in settings[:_MAX_CITED]]
    if len(settings) > _MAX_CITED:
        listed.append(f"and {len(settings) - _MAX_CITED} more")
    return "; ".join(listed)


def _describe(setting: ChangedSetting) -> str:
    subject = f"{setting.device} {'.'.join(setting.path[2:])}"
    if setting.after == "{}" and not setting.before:
        return f"{subject} added ({setting.line})"
    is_long = max(len(setting.before), len(setting.after)) > _MAX_VALUE_LENGTH
    if is_long and setting.device and setting.after:
        return f"{subject} changed ({setting.line})"
    return f"{setting} ({setting.line})"


def _links(state: Plan) -> list[_Link]:
    """Return the links that a state's configuration enables, including the links of hosts."""
    links = []
    for link in state.links:
        # The spanning tree can unblock a link, but a bond never forwards between its members.
        is_standby = link.blocked and state.switch(link.a[0]).is_bond
        if (link.up or link.blocked) and not is_standby:
            links.append(link_cable(link))
    live = by_interface(state.live_ports)
    for host in state.hosts:
        if host.name not in live:
            if host.up:
                links.append(host.cable)
        elif (vlan := live[host.name].vlan_of(host.name)) is not None:
            links.append((host.cable[0], End(device=vlan.switch, port=vlan.port)))
    return links


def _uplinks(state: Plan, host: str) -> list[_Link]:
    """Return the links from a host, or from its bond, to its switches."""
    return [link for link in _links(state) if owner_of(link[0].device) == host]


def _path(state: Plan, start: str, goal: str) -> list[_Link]:
    """Return the links of a shortest path between two devices, or an empty list if there is no path."""
    links = _links(state)
    devices = cables.path(((near.device, far.device) for near, far in links), goal, start)
    found = []
    for ends in pairwise(reversed(devices)):
        found += [link for link in links if {link[0].device, link[1].device} == set(ends)]
    return found
