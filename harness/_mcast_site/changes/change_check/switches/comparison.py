"""Compare the resolved state of all switches before and after a change."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property
from ipaddress import IPv4Network
from itertools import permutations

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.model import Draft
from _mcast_site.ingest.draft.switches.settings import vlan_settings
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.switch_settings.features import WHOLE_SWITCH
from ..inventory import Inventory
from ..line_diff import Unverified
from ..losses import Finding
from ..pairing import DevicePair
from ..site import Deployment
from .change import SwitchChange
from .command_effects import effect_findings
from .fabric import End, addresses
from .lag_count import lag_count_doubts
from .link_aggregation import LagChanges
from .login_filters import login_findings
from .loss_findings import loss_findings
from .multicast_settings import multicast_findings
from .port_delays import delay_findings
from .port_settings import port_findings, spare_port_assumptions
from .reachability import Reachability, Removal
from .routed_interfaces import is_shared_address, routed_findings
from .routeros_filters import routeros_firewall_findings
from .routes import underlay_networks
from .unstored_settings import UnstoredSettings
from .vpc_consistency import consistency_findings


class SwitchComparison:
    """Finds the paths that a change to the switches removes, and the differences that cannot be evaluated.

    ``planned_cluster`` is the draft of the cluster after the change, which shows the cables that are moved.
    ``matched_members`` holds the members of the LAGs that match a known bond after the change.
    """

    def __init__(
        self,
        pairs: Mapping[str, DevicePair],
        planned: Deployment,
        inventory: Inventory,
        planned_cluster: Draft,
        matched_members: Collection[End] = (),
    ) -> None:
        self._inventory = inventory
        devices = planned.devices
        self._switches = {
            name: SwitchChange(name=name, pair=pair, new=devices[name], inventory=inventory)
            for name, pair in pairs.items()
        }
        self._lags = LagChanges(self._switches, inventory, planned.hosts, matched_members)
        self._reachability = Reachability(
            self._switches, inventory, _moves(inventory.cluster, planned_cluster), self._lags
        )

    @property
    def changed_vlans(self) -> frozenset[int]:
        """The VLANs from which the change removes a port, a link or a switch."""
        return self._reachability.changed_vlans

    @property
    def affected_vlans(self) -> set[int]:
        """The VLANs in which a removal has an effect, including those that are not being checked."""
        vlans: set[int] = set()
        for removal in self._reachability.removals:
            vlans.update(removal.vlans)
        return vlans

    def notes(self) -> Iterator[str]:
        """Yield the notes on the order in which the switches must be changed."""
        return self._lags.order_notes()

    def findings(self, *, has_workload: bool) -> Iterator[Finding]:
        """Yield the losses, the unverified changes and the assumptions.

        ``has_workload`` is true if the cluster's real traffic was simulated conclusively.
        """
        yield from loss_findings(self._selected_removals(), self._switches)
        yield from self._lags.mtu_findings()
        for switch in self._switches.values():
            if switch.pair.old is switch.pair.new:
                continue
            lasting = list(self._lasting_findings(switch, has_workload=has_workload))
            yield from lasting
            reported = {(item.file, item.line) for item in lasting if isinstance(item, Unverified)}
            yield from effect_findings(switch, reported)
            yield from consistency_findings(switch, self._switches)

    def _lasting_findings(self, switch: SwitchChange, *, has_workload: bool) -> Iterator[Finding]:
        """Yield the findings about the state of one switch after the change."""
        has_stored_changes = any(change.setting.is_stored for change in switch.pair.changes)
        if has_stored_changes or switch.old != switch.new:
            yield from self._stored_setting_findings(switch, has_workload=has_workload)
        yield from spare_port_assumptions(switch)
        yield from routeros_firewall_findings(switch)
        yield from lag_count_doubts(switch.pair)
        yield from login_findings(switch.pair)
        yield from UnstoredSettings(switch, lambda: self._underlay).findings()

    def _selected_removals(self) -> Iterator[Removal]:
        """Yield the removals. If only one VLAN is checked, they are restricted to that VLAN."""
        only_vlan = self._inventory.only_vlan
        for removal in self._reachability.removals:
            if only_vlan is None:
                yield removal
            elif only_vlan in removal.vlans:
                yield replace(removal, vlans=(only_vlan,))

    def _stored_setting_findings(self, switch: SwitchChange, *, has_workload: bool) -> Iterator[Finding]:
        """Yield the findings for the settings that the device model of one switch stores."""
        yield from port_findings(switch, self._lags, has_workload=has_workload)
        other_addresses = self._addresses - Counter(switch.new_addresses.keys())
        yield from routed_findings(switch, other_addresses)
        yield from multicast_findings(switch)
        yield from delay_findings(switch)
        yield from _platform(switch)
        yield from self._propagated_deletions(switch)

    def _propagated_deletions(self, switch: SwitchChange) -> Iterator[Finding]:
        """Report the deleted VLANs that other switches use without declaring them, as VTP clients do."""
        if switch.old.lists_vlans is not None:
            return  # The VLANs are known to be local to the switch, as in the VTP mode "transparent".
        deleted_vlans = switch.old.vlans.keys() - switch.pair.new.device.vlans.keys()
        for vlan in deleted_vlans:
            if self._may_be_learned_from(switch, vlan):
                changes = switch.lines_setting([switch.old.vlans[vlan]], [], ("vlan",))
                reason = f"other switches may learn VLAN {vlan} from this switch"
                yield from switch.unverified(changes, reason)

    def _may_be_learned_from(self, source: SwitchChange, vlan: int) -> bool:
        """Return whether another switch uses a VLAN, although its configuration does not show the VLAN."""
        for switch in self._switches.values():
            if switch is source:
                continue
            if vlan in switch.new.named and switch.new.has_vlan(vlan) is None:
                return True
        return False

    def new_switch_findings(self, added: Iterable[Configuration]) -> Iterator[Finding]:
        """Yield a finding for each new switch, which is unverified if the switch could disturb the others."""
        for switch in added:
            file = switch.coverage.source
            if risk := self._risk_of_new_switch(switch):
                yield Unverified(file=file, reason=f"the new switch {risk}")
            else:
                reason = "a new switch only adds paths, so it is not simulated"
                yield AssumptionCode.CHANGE_OUT_OF_SCOPE.assumption(file=file, reason=reason)

    def _risk_of_new_switch(self, switch: Configuration) -> str:
        """Return a clause that states how a new switch could disturb the others, or an empty string."""
        device = switch.device
        for address, interface in addresses(device).items():
            if address in self._addresses and not is_shared_address(interface):
                return "has an address that is in use"
        device_vlans = {DEFAULT_VLAN, *device.named, *device.vlans}
        shared_vlans = self._inventory.active_vlans & device_vlans
        if any(vlan_settings(device, vlan).get("querier") for vlan in shared_vlans):
            return "has a querier"
        if WHOLE_SWITCH in device.scopes.silent_ports:
            return "turns off its spanning tree, which allows a loop"
        return ""

    @cached_property
    def _underlay(self) -> set[IPv4Network]:
        """The networks on which VXLAN tunnels may depend, before or after the change."""
        if not self._inventory.is_routed:
            return set()
        versions: list[Configuration] = []
        for switch in self._switches.values():
            versions += [switch.pair.old, switch.pair.new]
        return underlay_networks(versions, self._inventory.host_addresses)

    @cached_property
    def _addresses(self) -> Counter[str]:
        """The number of devices that have each address after the change."""
        counts = Counter(self._inventory.host_addresses)
        for switch in self._switches.values():
            counts.update(switch.new_addresses.keys())
        return counts


def _moves(today: Draft, planned: Draft) -> dict[End, End]:
    """Map the switch port of each node and link to its new port, if the change moves the cable."""
    moves: dict[End, End] = {}
    for find_ports in (_node_ports, _link_ports):
        before, after = find_ports(today), find_ports(planned)
        for key in before.keys() & after.keys():
            # The files do not show which cable moves where, so the ports are paired in sorted order.
            vacated = sorted(before[key] - after[key])
            taken = sorted(after[key] - before[key])
            moves.update(zip(vacated, taken, strict=False))
    return moves


def _node_ports(draft: Draft) -> dict[str, set[End]]:
    """Return the known switch ports of each node of a configured cluster."""
    if not draft.cluster:
        return {}
    ports = {}
    for node in draft.nodes:
        ports[node.name] = {(switch, port) for switch, port in node.ends if port}
    return ports


def _link_ports(draft: Draft) -> dict[str, set[End]]:
    """Return the known ports that lead from one device to another, by the names of the two devices."""
    ports: dict[str, set[End]] = {}
    for link in draft.links:
        for (switch, port), (neighbour, _) in permutations(link.ends):
            ports_to_neighbour = ports.setdefault(f"{switch} {neighbour}", set())
            if port:
                ports_to_neighbour.add((switch, port))
    return ports


def _platform(switch: SwitchChange) -> Iterator[Finding]:
    """Report another platform as unverified, and another release or model as an assumption."""
    old, new, file = switch.old, switch.new, switch.pair.new.coverage.source
    if old.platform != new.platform:
        yield from switch.unverified([], f"the platform changes from {old.platform} to {new.platform}")
    elif (old.release, old.product) != (new.release, new.product):
        reason = "the software release or switch model changes, and its default settings are assumed to stay"
        yield AssumptionCode.CHANGE_OUT_OF_SCOPE.assumption(file=file, reason=reason)
