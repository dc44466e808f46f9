"""Decide which VLAN-aware bridges, bonds and LACP bundles a lab builds as kernel devices, and report it.

The remaining bridges and bundles are emulated: each VLAN becomes a separate bridge, and each bundle becomes a
single link. An emulated bond carries out the reactions that the planner has predicted.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby

from _mcast.algorithms import group_by
from _mcast.name_matching import format_names
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.types.bonds import BondOptions, PlanBond
from _mcast.plan.types.devices import End as PlanEnd
from _mcast.plan.types.live_ports import by_interface
from _mcast.plan.types.model import ActionKind, Plan, PlanSwitch, Port
from _mcast.scenario.profiles import DataPlane
from ..links.vlan_fabric import Lane, VlanBridge, VlanPort
from ..links.wiring import BundleSpec, End
from ..linux import layers

_OTHER_WIRING = "this backend builds only plain links and bridges"
_TRY_VIRTUAL = "; use --backend virtual for real devices"
_LINK_CHANGES = frozenset({ActionKind.LINK_DOWN, ActionKind.LINK_UP})
_LACP = BondOptions(mode="802.3ad")


@dataclass(frozen=True, slots=True, kw_only=True)
class _Bundle:
    """An LACP bundle between two devices.

    The plan represents a bundle as one link per VLAN, and ``ends`` contains the ends of those links.
    """

    name: str
    members: int
    ends: frozenset[End]
    trunk: End | None
    """The trunk port on which the bundle carries tagged frames, if the bundle ends at a VLAN-aware kernel
    bridge.
    """


class RealDevices:
    """Decides which VLAN-aware bridges and LACP bundles of a plan are built as kernel devices instead of
    being emulated.

    ``possible`` is False if the lab's wiring implementation cannot build these kernel devices.
    """

    def __init__(self, plan: Plan, *, possible: bool = True) -> None:
        self._plan = plan
        self._possible = possible
        self._bridge_reasons: dict[str, str] = {}
        """The reason why each VLAN-aware bridge is emulated, or an empty string if the bridge is built as a
        kernel device.
        """
        self._bundle_reasons: dict[str, str] = {}
        self.vlans: dict[str, tuple[PlanSwitch, ...]] = {}
        """The VLANs of each bridge that is built as a VLAN-aware kernel bridge, keyed by bridge name."""
        self._specs: dict[End, BundleSpec] = {}
        self._bond_reasons: dict[str, str] = {}
        self.bonds: list[PlanBond] = []
        """The bonds that are kernel bonds, and whose members a step can change."""
        bridges = (switch for switch in plan.switches if switch.data_plane is DataPlane.LINUX_BRIDGE)
        groups = group_by((item for item in bridges if item.querier_group), lambda item: item.querier_group)
        for name, vlans in groups.items():
            self._bridge_reasons[name] = self._bridge_obstacle(vlans)
            if not self._bridge_reasons[name]:
                self.vlans[name] = tuple(vlans)
        self._choose_bonds()

    def _choose_bonds(self) -> None:
        bonds = {(bond.far_end.device, bond.far_end.port): bond for bond in self._plan.bonds}
        for bond in bonds.values():  # all VLANs of a bond are built in the same way
            self._bond_reasons[bond.owner] = self._bond_reasons.get(bond.owner) or self._bond_obstacle(bond)
        for bundle in self._bundles():
            owners = {bond.owner for end, bond in bonds.items() if end in bundle.ends}
            reason = self._bundle_obstacle(bundle)
            has_member_steps = any(
                entry.members for entry in self._plan.impaired_ever if _key(entry.end) in bundle.ends
            )
            # An undisturbed bundle does not depend on timers, and one pair of bonds can carry all its tags.
            is_better = bundle.trunk is not None or any(map(self._bond_reasons.get, owners))
            if owners and (reason or has_member_steps or not is_better):
                continue
            self._bundle_reasons[bundle.name] = reason
            if not reason:
                spec = BundleSpec(carriers=(True,) * bundle.members, options=_LACP, partner=_LACP)
                self._specs |= dict.fromkeys((bundle.trunk,) if bundle.trunk else bundle.ends, spec)
            for owner in owners:
                del self._bond_reasons[owner]
        for bond in bonds.values():
            if self._bond_reasons.get(bond.owner) == "":
                self._add_bond(bond)
        planned = {bond.owner for bond in bonds.values()}
        for host in self._plan.hosts:
            if host.bond and host.name not in planned:
                self._bond_reasons[host.name] = "the switch bundles at most one of their members"

    def _add_bond(self, bond: PlanBond) -> None:
        carriers = [True] * len(bond.members)
        if bond.partner is None:
            carriers = [link.up for link in self._plan.links if link.a[0] == bond.far_end.device]
        spec = BundleSpec(carriers=tuple(carriers), options=bond.options, partner=bond.partner)
        self._specs |= dict.fromkeys((_key(bond.end), _key(bond.far_end)), spec)
        self.bonds.append(bond)

    def _bond_obstacle(self, bond: PlanBond) -> str:  # noqa: PLR0911  one return per reason
        plan = self._plan
        if not self._possible:
            return _OTHER_WIRING
        if plan.replays_bonds:
            return "the review has selected the phase of their timers"
        if plan.configure_steps:
            return "the scenario has configure steps"
        if bond.has_mixed_rates:
            return "their MLAG peers have different LACP rates"
        if not layers.has_bonding():
            return f"this kernel has no bonding driver{_TRY_VIRTUAL}"
        if plan.speed != 1:
            return f"the kernel's timers cannot run at speed {plan.speed:g}{_TRY_VIRTUAL}"
        if not self._can_hold_bonds((bond.end.device, bond.far_end.device)):
            return "they end at Open vSwitch, an overlay or a real switch"
        if bond.partner is None and len(plan.switch(bond.far_end.device).ports) <= len(bond.members):
            return "a member does not carry all their VLANs"
        if bond.options.arp_interval_s:
            is_host = any(host.name == bond.end.device for host in plan.hosts)
            if not is_host or not {host.address for host in plan.hosts}.issuperset(bond.options.arp_targets):
                return "their ARP monitor needs a target and a source address that no host of the lab has"
        return ""

    def bundle(self, switch: str, port: str) -> BundleSpec | None:
        """Return the bundle on a switch port, or None if the port's link is not built with a kernel bond."""
        return self._specs.get((switch, port))

    def is_patch_panel(self, switch: str) -> bool:
        """Return whether a device stands for a kernel bond, and only connects its members to their links."""
        return any(bond.partner is None and bond.far_end.device == switch for bond in self.bonds)

    def bridges(self) -> Iterator[VlanBridge]:
        """Yield the specification of each bridge that is built as a VLAN-aware kernel bridge."""
        for name, vlans in self.vlans.items():
            lanes: dict[str, list[Lane]] = {}
            ports: dict[str, Port] = {}
            for switch in vlans:
                for port in switch.ports:
                    lane = Lane(switch=switch.name, vlan=switch.vlan or 0, tagged=port.tagged)
                    lanes.setdefault(port.name, []).append(lane)
                    ports[port.name] = max(ports.get(port.name, port), port, key=lambda own: own.mtu)
            yield VlanBridge(
                name=name,
                vlans={switch.name: switch.vlan or 0 for switch in vlans},
                vlan_aware=vlans[0].vlan_aware,
                ports=tuple(
                    VlanPort(
                        name=port.name,
                        mac=port.mac,
                        mtu=port.mtu,
                        lanes=tuple(lanes[port.name]),
                        is_trunk=_is_trunk(vlans, port.name),
                        bundle=self.bundle(name, port.name),
                    )
                    for port in ports.values()
                ),
            )

    def remarks(self) -> Iterator[str]:
        """Yield messages for the user that state which bridges and LACP bundles are kernel devices and which
        are emulated.
        """
        for kind, real, reasons in (
            ("Linux bridges with VLANs", "kernel bridges with 802.1Q tags", self._bridge_reasons),
            ("bonds", "kernel bonds", self._bond_reasons),
            ("LACP bundles", "kernel bonds", self._bundle_reasons),
        ):
            for reason in dict.fromkeys(reasons.values()):
                names = format_names(name for name, own in reasons.items() if own == reason)
                yield f"emulated {kind}: {names} ({reason})" if reason else f"real {kind}: {names} ({real})"

    # --- bridges --------------------------------------------------------------------------------------------

    def _bridge_obstacle(self, vlans: Sequence[PlanSwitch]) -> str:
        if not self._possible:
            return _OTHER_WIRING
        if any(switch.filters for switch in vlans):
            return "they have port filters or a firewall"
        if not self._fits_one_bridge(vlans) or self._splits_a_port(vlans):
            return "their VLANs differ in a setting or step that the kernel applies to a whole bridge or port"
        if not layers.has_vlan_filtering():
            return f"this kernel has no bridge VLAN filtering{_TRY_VIRTUAL}"
        return ""

    def _fits_one_bridge(self, vlans: Sequence[PlanSwitch]) -> bool:
        """Return whether one kernel bridge can implement all the given VLANs.

        The VLANs must have the same bridge-wide settings at all times, and must restart together.
        """
        current = {switch.name: dict(switch.behaviour) for switch in vlans}
        actions = (action for action in self._plan.actions if action.target in current)
        for _, together in groupby(actions, key=lambda action: action.at_s):
            if not _agree(vlans, current):
                return False
            restarted = set()
            for action in together:
                current[action.target].update(action.behaviour)
                if action.kind is ActionKind.RESTART_SWITCH:
                    restarted.add(action.target)
            if restarted and restarted != set(current):
                return False
        return _agree(vlans, current)

    def _splits_a_port(self, vlans: Sequence[PlanSwitch]) -> bool:
        """Return whether a bridge port is ever up in some of its VLANs while it is down in others."""
        up = {(switch.name, port.name): True for switch in vlans for port in switch.ports}
        up |= {
            end: False for link in self._plan.links if not link.up for end in (link.a, link.b) if end in up
        }
        for name in by_interface(self._plan.live_ports):  # all VLANs of a live port change together
            up.pop((self._plan.host(name).switch, self._plan.host(name).port), None)
        changes = (action for action in self._plan.actions if action.kind in _LINK_CHANGES)
        for _, together in groupby(changes, key=lambda action: action.at_s):
            for action in together:
                ends = ((end.device, end.port) for end in action.ends)
                up |= {end: action.kind is ActionKind.LINK_UP for end in ends if end in up}
            states = {(port, is_up) for (_, port), is_up in up.items()}
            if len(states) > len({port for port, _ in states}):
                return True
        return False

    # --- bundles --------------------------------------------------------------------------------------------

    def _bundles(self) -> Iterator[_Bundle]:
        """Yield each LACP bundle in the plan.

        A bundle is yielded only once, although it has two ends and the plan contains a separate link for each
        of its VLANs.
        """
        chassis = {switch.name: switch.chassis for switch in self._plan.switches}
        links: dict[frozenset[End], list[tuple[PlanSwitch, Port]]] = {}
        for switch in self._plan.switches:
            for port in switch.ports:
                if port.lacp and port.members:
                    far = (chassis[port.peer], port.peer_port) if port.peer in chassis else ("", "")
                    links.setdefault(frozenset({(switch.chassis, port.name), far}), []).append((switch, port))
        for ports in links.values():
            real = [(switch, port) for switch, port in ports if switch.chassis in self.vlans]
            trunks = [
                (switch, port) for switch, port in real if _is_trunk(self.vlans[switch.chassis], port.name)
            ]
            switch, port = (trunks or ports)[0]
            yield _Bundle(
                name=f"{switch.chassis}:{port.label or port.name}",
                members=min(len(own.members) for _, own in ports),
                ends=frozenset(
                    end for near, own in ports for end in ((near.name, own.name), (own.peer, own.peer_port))
                ),
                trunk=(switch.chassis, port.name) if trunks else None,
            )

    def _bundle_obstacle(self, bundle: _Bundle) -> str:
        plan = self._plan
        changed = {end for action in plan.actions if action.kind in _LINK_CHANGES for end in action.ends}
        changed |= {end for cable in plan.relayed for end in cable}
        interrupted = {(end.device, end.port) for end in changed}
        interrupted |= {end for link in plan.links if not link.carries for end in (link.a, link.b)}
        restarted = {action.target for action in plan.actions if action.kind is ActionKind.RESTART_NODE}
        restarted |= {host.name for host in plan.hosts if host.owner in plan.installed_fencing}
        interrupted |= {
            (host.switch, host.port) for host in plan.hosts if host.name in restarted or not host.up
        }
        if not self._possible:
            return _OTHER_WIRING
        if plan.configure_steps:
            return "the scenario has configure steps"
        if bundle.ends & interrupted:
            return "the scenario interrupts or delays their links"
        if not layers.has_bonding():
            return f"this kernel has no bonding driver{_TRY_VIRTUAL}"
        if bundle.trunk is None and not self._is_plain_link(bundle):
            return "their devices have a separate link for each VLAN, or no kernel bridge"
        return ""

    def _is_plain_link(self, bundle: _Bundle) -> bool:
        """Return whether an LACP bundle corresponds to a single link in the plan, and connects only hosts or
        bridge-based switches.
        """
        return len(bundle.ends) == 2 and self._can_hold_bonds(device for device, _ in bundle.ends)

    def _can_hold_bonds(self, devices: Iterable[str]) -> bool:
        plan = self._plan
        unbridged = {switch.name for switch in plan.switches if switch.data_plane is DataPlane.OPENVSWITCH}
        unbridged |= {name for vxlan in plan.vxlans for name in (vxlan.name, *vxlan.on_port)}
        return unbridged.union(plan.real_switches).isdisjoint(devices)


def _key(end: PlanEnd) -> End:
    return end.device, end.port


def _is_trunk(vlans: Sequence[PlanSwitch], name: str) -> bool:
    tagged = (port.tagged for switch in vlans for port in switch.ports if port.name == name)
    return not vlans[0].vlan_aware or any(tagged)


def _agree(vlans: Sequence[PlanSwitch], current: Mapping[str, Mapping[Dialect, SnoopingConfig]]) -> bool:
    """Return whether the VLANs of a bridge have the same values for the settings that the kernel cannot set
    per VLAN.

    The kernel stores these settings per bridge or per port.
    """
    values: dict[object, set[object]] = {}
    for switch in vlans:
        for dialect, behaviour in current[switch.name].items():
            if behaviour.querier is not None:
                values.setdefault(dialect, set()).add(behaviour.querier.address)
        igmp = current[switch.name][Dialect.IGMP]
        values.setdefault(None, set()).add(igmp.most_groups)
        for port in switch.ports:
            own = igmp.has_fast_leave(port.name), port.name in igmp.no_unregistered_ports
            values.setdefault(port.name, set()).add(own)
    return all(len(found) == 1 for found in values.values())
