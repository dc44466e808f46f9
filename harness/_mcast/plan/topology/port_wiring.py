"""Convert the logical links of a network's port-level model to the ports, links and bonds of a plan.

A named port is numbered by its position in the switch's ``ports`` section, so its number is the same in every
variant. Unnamed ports are numbered after the named ports.
"""

from collections import Counter
from collections.abc import Hashable, Sequence
from dataclasses import replace
from itertools import count
from typing import Any

from _mcast.config.link_rules import UNTAGGED
from _mcast.scenario.sections.bonds import Bond, BondMode, LacpRate
from ..resolve.device_names import bond_name, domain_name
from ..resolve.names import ErrorCollector
from ..types.devices import End, PlanLink
from ..types.live_ports import LiveMember, LivePort, PortVlan
from .aggregates import Aggregate
from .bonds import HOST_PORT, PlannedBond, planned_bond
from .broadcast_domains import Crossing, Domain, attach_host
from .cables import PortRequest, number_ports
from .link_faults import list_disconnections
from .links import Cable, link_cable
from .live_links import LiveGroup, host_end
from .numbered_device import NumberedDevice
from .numbering import NumberedDevices
from .port_channels import AnyEnd, LogicalLink, channel_mode, find_ignored_settings
from .port_model import PortModel
from .ports import NetworkWiring, Place
from .shared_numbers import PortNumbers
from .switch_ends import HostEnd, SwitchEnd
from .wires import list_wires


def wire_ports(model: PortModel, devices: NumberedDevices, mtu: int, errors: ErrorCollector) -> NetworkWiring:
    """Return the ports and links of a plan, built from the network's port-level model.

    ``mtu`` is the default MTU of the network.
    """
    return _Wirer(model, devices, mtu, errors).wire()


def _name(domain: Domain) -> str:
    return domain_name(domain[0].name, domain[1])


def _owner(end: AnyEnd) -> str:
    return end.name if isinstance(end, HostEnd) else end.chassis.name


def _owners(end: AnyEnd) -> tuple[str, ...]:
    """Return the names of the device and the port-channel at one end of a member link."""
    is_named = isinstance(end, SwitchEnd) and end.name
    return (_owner(end), f"{_owner(end)}:{end.name}") if is_named else (_owner(end),)


class _Wirer:
    """Builds the ports, links and bonds of a plan (a ``NetworkWiring``), one logical link at a time."""

    def __init__(self, model: PortModel, devices: NumberedDevices, mtu: int, errors: ErrorCollector) -> None:
        self._model = model
        self._mtu = mtu
        self._errors = errors
        self._domains = {device.name: device for device, _ in devices.switches}
        self._nodes = {device.name: (device, entry.bond) for device, entry in devices.nodes}
        self._wiring = NetworkWiring(disconnections=list_disconnections(model, errors))
        self._live = {link for group in model.live for link in group.links}
        self._further_members = {link for group in model.live for link in group.adapters[1:]}
        self._lanes = self._find_lanes()
        self._ports = self._number_ports()
        self._wired: dict[LogicalLink, list[Cable]] = {}
        """The planned links of each logical link, with side 0 first."""

    def wire(self) -> NetworkWiring:
        hosts: dict[str, list[LogicalLink]] = {}
        standby: dict[str, list[LogicalLink]] = {}
        for link in self._model.links:
            if link.link.standby_member:
                standby.setdefault(_owner(link.a), []).append(link)
            elif isinstance(link.a, HostEnd):
                hosts.setdefault(link.a.name, []).append(link)
            else:
                self._wire_link(link)
        for links in hosts.values():  # a bond whose members do not bundle uses only one of its links
            self._wire_host(min(links, key=lambda link: (link.fault is not None, not link.up)))
        for group in self._model.live:
            self._wire_live_port(group)
        for links in standby.values():
            (self._wire_host_bond if isinstance(links[0].a, HostEnd) else self._wire_bridge_bond)(links)
        if self._model.shared is not None:
            for link in self._model.links:
                numbered = (self._ports.get((link, 0), ""), self._ports[link, 1])
                self._wiring.wires.extend(list_wires(link, self._wired.get(link, ()), numbered))
        return self._wiring

    # --- ports --------------------------------------------------------------------------------------------

    def _find_lanes(self) -> dict[LogicalLink, list[tuple[str, str, int]]]:
        """Map each link between switches to the pairs of broadcast domains that the link connects in the
        plan.

        Each pair is accompanied by the VLAN tag that its frames carry on the link.
        """
        lanes: dict[LogicalLink, list[tuple[str, str, int]]] = {}
        for name, chassis in self._model.switches.items():
            for vlan in self._model.names.vlans.get(name, (None,)):
                for link, side, found in self._model.graph.crossings((chassis, vlan)):
                    if side == 0 and isinstance(found, Crossing) and _name(found.domain) in self._domains:
                        lanes.setdefault(link, []).append(
                            (domain_name(name, vlan), _name(found.domain), found.tag)
                        )
        return lanes

    def _number_ports(self) -> dict[tuple[LogicalLink, int], str]:
        """Assign a numbered port name, such as p3, to the switch port at each end of each link.

        Return the names keyed by link and side.
        """
        requests: dict[tuple[LogicalLink, int], PortRequest] = {}
        numbers: dict[tuple[LogicalLink, int], int] = {}
        taken: set[tuple[str, int]] = set()
        free = {
            name: count(len(each.numbers) + 1) for name, each in self._model.switches.items() if each.numbers
        }
        for link in self._model.links:
            for side, (end, peer) in enumerate(((link.a, link.b), (link.b, link.a))):
                if isinstance(end, HostEnd):
                    continue
                switch = end.chassis.name
                if switch not in free:
                    requests[link, side] = PortRequest(
                        switch=switch, domain=switch, wanted=end.wanted, peer=_owner(peer), loc=end.loc
                    )
                    continue
                domains = [far if side else near for near, far, _ in self._lanes.get(link, ())]
                if isinstance(peer, HostEnd):
                    domains = [_name(attach_host(link, peer)[0])]
                number = None if link in self._further_members else end.chassis.numbers.get(end.name)
                is_stem = side == 0 and bool(link.link.standby_member)
                if number is None or (not is_stem and any((domain, number) in taken for domain in domains)):
                    number = next(free[switch])
                taken.update((domain, number) for domain in domains)
                numbers[link, side] = number
        numbers.update(zip(requests, number_ports(tuple(requests.values()), self._errors), strict=True))
        if self._model.shared is not None:
            numbers = self._share_numbers(numbers, self._model.shared.ports)
        return {key: f"p{number}" for key, number in numbers.items()}

    def _share_numbers(
        self, numbers: dict[tuple[LogicalLink, int], int], shared: PortNumbers
    ) -> dict[tuple[LogicalLink, int], int]:
        """Replace the port numbers of this state with the numbers that the ports have in all states."""
        found = {}
        parallel: Counter[Hashable] = Counter()
        for (link, side), number in numbers.items():
            end, peer = (link.a, link.b) if side == 0 else (link.b, link.a)
            assert isinstance(end, SwitchEnd)
            switch = end.chassis.name
            if end.wanted == number:
                shared.reserve(switch, number)
                found[link, side] = number
                continue
            identity: Hashable = end.name
            if end.chassis.numbers.get(end.name) != number:  # the port is known only by its peer
                neighbour = (switch, end.name, _owner(peer), peer.name, link.link.standby_member)
                parallel[neighbour] += 1
                identity = (neighbour, parallel[neighbour])
            found[link, side] = shared.number_of(switch, identity, number)
        return found

    def _name_in_domain(self, link: LogicalLink, side: int, domain: str, port: str, far_domain: str) -> str:
        """Return the name that a switch port has in one broadcast domain."""
        if self._model.shared is None:
            return port
        end, peer = (link.a, link.b) if side == 0 else (link.b, link.a)
        identity: Hashable
        if side == 0 and link.link.standby_member:
            identity = HOST_PORT  # the port of a bridge that leads to its own bond
        elif isinstance(peer, SwitchEnd):
            identity = (far_domain, self._ports[link, 1 - side], link.link.standby_member)
        elif link in self._live:  # the adapters of a node can replace each other on a live port
            identity = self._nodes[peer.name][0].node or peer.name
        else:
            identity = (peer.name, link.link.standby_member)
        name = self._model.shared.ports.name_in(_owner(end), domain, port, identity)
        if name != port:
            self._wiring.physical_ports[End(device=domain, port=name)] = End(device=domain, port=port)
        return name

    def _port_mtu(self, link: LogicalLink, side: int) -> int:
        """Return the MTU of the port at one end of a logical link, which is the smallest MTU of the port's
        member links.
        """
        written = link.link.written
        given = link.a.port_mtu if isinstance(link.a, HostEnd) else None
        given = given if written is None or written.mtu is None else written.mtu[side]
        ends = [end for pair in link.members if isinstance(end := pair[side], SwitchEnd)]
        if isinstance(link.a, SwitchEnd) and not (link.a.name or link.b.name or link.link.standby_member):
            ends = [link.a, link.b]
        mtus = []
        for end in ends:
            member = end.chassis.written.ports.get(end.member)
            own = [port.mtu for port in (end.port, member) if port is not None and port.mtu is not None]
            mtus.append(min(own, default=given or end.chassis.written.mtu or self._mtu))
        return max(mtus) if link.uses_either_peer and len(link.legs(side)) > 1 else min(mtus)

    def _add_port(
        self, link: LogicalLink, side: int, domain: str, tag: int, *, port: str = "", far: str = ""
    ) -> Place:
        """Record the settings of the switch port at one end of a link, for one broadcast domain.

        ``far`` is the broadcast domain at the other end of a link between switches. Return the name of the
        broadcast domain and the name of the port.
        """
        end, peer = (link.a, link.b) if side == 0 else (link.b, link.a)
        assert isinstance(end, SwitchEnd)
        port = port or self._ports[link, side]
        place = (domain, self._name_in_domain(link, side, domain, port, far))
        label = end.name
        if not label and place[1] != port:  # settings and messages use the port's own name
            label = port
        fields: dict[str, Any] = {
            "label": label,
            "line": end.port.lines.get("port", ""),
            "lines": tuple(item for item in end.port.lines.items() if item[0] != "port"),
            "tagged": tag != UNTAGGED,
            "mtu": self._port_mtu(link, side),
        }
        bundled = side if end.name or end.port.members else 1 - side  # an unnamed port follows its peer
        if mode := channel_mode(end if bundled == side else peer):
            members = [pair[bundled] for pair in link.members]
            fields["members"] = tuple(
                each.member if _owner(each) == _owner(members[0]) else f"{_owner(each)}:{each.member}"
                for each in members
            )
            fields["lacp"] = "" if mode == "off" else mode
        self._wiring.port_fields[place] = fields
        if len(legs := link.legs(side)) > 1:
            self._wiring.mlag_ports[place] = tuple(
                (_owner(pair[side]), pair[side].name) for pair in link.members
            )
            self._wiring.warnings.extend(find_ignored_settings(*legs[:2]))
        if end.port.mode == "access" and end.chassis.has_vlans:
            self._wiring.access_vlans.setdefault(end.chassis.name, {})[place[1]] = end.port.vlan
        for each in (pair[side] for pair in link.members):
            assert isinstance(each, SwitchEnd)
            for name in filter(None, (each.name, each.member)):
                self._wiring.port_names.setdefault(
                    f"{each.chassis.name}:{name}", f"{end.chassis.name}:{port}"
                )
        return place

    # --- single links and port-channels -------------------------------------------------------------------

    def _wire_host(self, link: LogicalLink) -> None:
        host = link.a
        assert isinstance(host, HostEnd)
        domain, fault = attach_host(link, host)
        place = self._wiring.places[host.name] = self._add_port(link, 1, _name(domain), host.tag)
        ends = (End(device=host.name, port="eth0"), End(device=place[0], port=place[1]))
        self._wired[link] = [ends]
        if link in self._live:  # the lab filters the VLANs, and the link keeps its carrier
            fault = None
        if fault is not None or not link.up:
            self._wiring.down_hosts.add(host.name)
        if fault is not None:
            self._wiring.inactive_ends.update(ends)
        if host.lacp:
            self._wiring.port_names.update(
                {f"{host.name}:{a.member}": f"{host.name}:eth0" for a, _ in link.members}
            )
            self._add_aggregate(link, host.name, self._nodes[host.name][1], ends)

    def _wire_live_port(self, group: LiveGroup) -> None:
        """Add a port to every VLAN that a live port carries, and record the live port."""
        first, end = group.adapters[0], group.end
        vlans = []
        mtu = min(self._port_mtu(link, 1) for link in group.enabled)
        for tag, domain in group.domains.items():
            adapter = next(link for link in group.adapters if link.b.chassis is domain[0])
            switch, port = self._add_port(adapter, 1, _name(domain), tag)
            self._wiring.port_fields[switch, port]["mtu"] = mtu
            vlans.append(PortVlan(switch=switch, port=port, tag=tag))
        members = []
        for link in group.adapters:
            switch, name = link.b.chassis.name, link.b.member or link.b.name or self._ports[link, 1]
            members.append(LiveMember(host=host_end(link).name, switch=switch, name=f"{switch}:{name}"))
            if len(group.adapters) > 1:  # a step would otherwise affect only the first member
                self._wiring.port_names.pop(f"{switch}:{link.b.name}", None)
        self._wiring.live_ports.append(
            LivePort(
                name=f"{end.chassis.name}:{end.name or self._ports[first, 1]}",
                members=tuple(members),
                vlans=tuple(vlans),
                interfaces=tuple((host_end(link).name, host_end(link).tag) for link in group.links),
                filters_vlans=end.chassis.has_vlans,
                lacp=group.lacp,
                is_fast=group.is_fast,
            )
        )
        self._wiring.blocking_switches[self._wiring.live_ports[-1].name] = group.blocking_switches

    def _wire_link(self, link: LogicalLink) -> None:
        ends: list[End] = []
        for near, far, tag in self._lanes.get(link, ()):
            a = self._add_port(link, 0, near, tag, far=far)
            b = self._add_port(link, 1, far, tag, far=near)
            mtu, b_mtu = (self._wiring.port_fields[place]["mtu"] for place in (a, b))
            self._wiring.links.append((PlanLink(a=a, b=b, mtu=mtu, b_mtu=b_mtu, up=link.up), link.link.loc))
            ends += (End(device=device, port=port) for device, port in (a, b))
            self._wired.setdefault(link, []).append((ends[-2], ends[-1]))
        assert isinstance(link.a, SwitchEnd)
        if ends:
            name = f"{link.a.chassis.name}:{ends[0].port}"
            self._add_aggregate(link, name, link.a.chassis.written.bond, ends)

    def _add_aggregate(self, link: LogicalLink, name: str, bond: Bond | None, ends: Sequence[End]) -> None:
        """Register a logical link with several member links as a link aggregate, so that timeline steps can
        refer to each member.
        """
        if len(link.members) < 2:
            return
        is_static = "off" in map(channel_mode, link.members[0])
        is_bond = bond is not None
        has_rates = not is_static and (bool(link.b.name) or not is_bond)  # unnamed ports follow a bond
        rates = tuple(self._lacp_rates(pair, bond) for pair in link.members if has_rates)
        bond = bond or Bond.model_construct(mode=BondMode.BALANCE_XOR if is_static else BondMode.LACP, on=())
        rate = bond.lacp_rate
        if rates:
            rate = LacpRate.SLOW if any(LacpRate.SLOW in pair for pair in rates) else LacpRate.FAST
        member_names = []
        for pair in link.members:
            names = [f"{_owner(end)}:{end.member}" for end in pair if end.member]
            for side, end in enumerate(pair):  # on an MLAG peer, the port-channel is only a part of the port
                alone = sum(_owner(other[side]) == _owner(end) for other in link.members) == 1
                names += (
                    [f"{_owner(end)}:{end.name}"] if isinstance(end, SwitchEnd) and end.name and alone else []
                )
            member_names.append(tuple(names))
        self._wiring.aggregates.append(
            Aggregate(
                host=name,
                written=bond.model_copy(update={"on": ("",) * len(link.members), "lacp_rate": rate}),
                ends=tuple(ends),
                member_names=tuple(member_names),
                member_owners=tuple(_owners(near) + _owners(far) for near, far in link.members),
                rates=rates,
                is_bond=is_bond,
                has_named_port=is_bond and bool(link.b.name),
            )
        )

    def _lacp_rates(self, pair: tuple[AnyEnd, SwitchEnd], bond: Bond | None) -> tuple[LacpRate, LacpRate]:
        """Return the LACP rate at each end of a member link."""
        stated = [end.port.lacp_rate if isinstance(end, SwitchEnd) else None for end in pair]
        if bond is not None:
            stated[0] = bond.lacp_rate
        for side, end in enumerate(pair):
            if stated[side] is not None or stated[1 - side] is not LacpRate.FAST:
                continue
            assert isinstance(end, SwitchEnd)
            if end.name:
                text = (
                    f"{end.title} has the default LACP rate, slow, although the other end is fast, so it "
                    'keeps sending on a silent member for 90 s; set its "lacp_rate"'
                )
                self._wiring.warnings.append(((*end.chassis.loc, "ports", end.name), text))
            else:  # an unnamed port follows its peer
                stated[side] = LacpRate.FAST
        return stated[0] or LacpRate.SLOW, stated[1] or LacpRate.SLOW

    # --- active-backup bonds ------------------------------------------------------------------------------

    def _wire_host_bond(self, links: Sequence[LogicalLink]) -> None:
        host = links[0].a
        assert isinstance(host, HostEnd)
        device, bond = self._nodes[host.name]
        assert bond is not None
        members: dict[str, tuple[LogicalLink, Place]] = {}
        for link in links:
            assert isinstance(link.a, HostEnd)
            domain, fault = attach_host(link, link.a)
            if fault is None:
                members[link.link.standby_member] = link, self._add_port(link, 1, _name(domain), link.a.tag)
        if not members:
            self._wire_host(links[0])
            return
        planned = self._add_bond(device, bond, links, members, None)
        self._wiring.places[host.name] = (planned.device.name, HOST_PORT)

    def _wire_bridge_bond(self, links: Sequence[LogicalLink]) -> None:
        """Plan the bond of a bridge, creating one bond device for each VLAN that the bond's member links
        carry.
        """
        bridge = links[0].a
        assert isinstance(bridge, SwitchEnd)
        assert bridge.chassis.written.bond is not None
        members: dict[str, dict[str, tuple[LogicalLink, Place]]] = {}
        stems: dict[str, Place] = {}
        for link in links:
            for near, far, tag in self._lanes.get(link, ()):
                members.setdefault(near, {})[link.link.standby_member] = (
                    link,
                    self._add_port(link, 1, far, tag, far=near),
                )
                stems[near] = self._add_port(link, 0, near, tag, port=self._ports[links[0], 0])
        for domain, own in members.items():
            device = replace(self._domains[domain], mtu=self._wiring.port_fields[stems[domain]]["mtu"])
            self._add_bond(device, bridge.chassis.written.bond, links, own, stems[domain])

    def _add_bond(
        self,
        device: NumberedDevice,
        bond: Bond,
        links: Sequence[LogicalLink],
        members: dict[str, tuple[LogicalLink, Place]],
        stem: Place | None,
    ) -> PlannedBond:
        name = domain_name(bond_name(_owner(links[0].a)), device.vlan)
        places = {f"{name}:{interface}": place for interface, (_, place) in members.items()}
        mtus = {place[0]: self._mtu for place in places.values()}
        planned = planned_bond(device, bond, places if stem is None else places | {name: stem}, mtus)
        assert planned is not None
        down = frozenset(link.link.standby_member for link in links if not link.up)
        active = next((each for each in (bond.first, *bond.interfaces) if each not in down), None)
        ports = tuple(replace(port, up=port.name not in down) for port in planned.device.ports)
        planned = replace(
            planned,
            device=replace(planned.device, ports=ports),
            down=down,
            links=tuple(
                replace(
                    link,
                    b_mtu=self._wiring.port_fields[link.b]["mtu"],
                    up=link.a[1] not in down,
                    blocked=link.a[1] not in {active, *down},
                )
                for link in planned.links
            ),
        )
        for member in planned.links:
            self._wired.setdefault(members[member.a[1]][0], []).append(link_cable(member))
        self._wiring.bonds.append(planned)
        return planned
