"""Compare the resolved state of a host before and after a change.

The comparison does not depend on files, lines or interface names. It asks through which ports and VLANs each
address and each guest reaches the network, and looks up all other settings in ``EFFECTS``.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import pairwise

from _mcast_site.changes.needs.card_names import lines_naming, orphaned_cards, renamed_cards
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.site_network.inactive_interfaces import (
    down_interfaces,
    inactive_interfaces,
    without_arp,
)
from _mcast_site.model.attachments import OVS, Attachment, FrameTracer, Tags
from _mcast_site.model.devices import Device
from _mcast_site.model.host_settings.table import FAILOVER_OPTIONS
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID, format_ranges
from .addressing import AddressComparison, covers, parse_interface_address, without_prefix
from .combinations import VLAN_MTU
from .differences import HostDifference, Severity, Surroundings
from .interfaces import compared_settings, guest_interfaces, is_bare, started_interfaces, usable_addresses
from .setting_effects import EFFECTS, SWITCH_INDEPENDENT, SettingEffect, fail_back_members
from .validation import MAX_MTU, new_invalid_values

_DYNAMIC = {"dhcp": "the DHCP address", "dhcp6": "the automatic IPv6 address"}
_MAX_USUAL_MTU = 10_000
_DIVERTED = "is assumed to have no guests, because a new VLAN interface on its uplink takes these frames"
_NOT_CARRIED = "is assumed to need no uplink, because its switch port does not carry these VLANs"
_MAY_BE_CARRIED = (
    "loses its uplink, which matters if its unknown switch port carries these VLANs; add the switch's "
    "configuration, and describe the port"
)
_LARGER_SUBNET = "gets a larger subnet, which is assumed to contain no routed host"
_MIN_WILDCARD_VLANS = 3000
_OF_GUESTS = frozenset({"software", "snooping", "filters_vlans"})
"""The settings that every bridge has. They cannot harm the guests of a bridge that is new."""
_SIMULATED = frozenset({"snooping", "querier", "query_use_ifaddr", "router", "vlan_snooping"})
_DURING_FAILURE = FAILOVER_OPTIONS | {"lacp_rate"}
_OF_BOND_MODE = frozenset({"lacp_rate", "resend_igmp"})
"""The options of one bonding mode, which cannot be compared with those of another mode."""
_TREE_SETTINGS = ("stp", "rstp")


class HostComparison:
    """Compares two versions of one host."""

    def __init__(self, old: Configuration, new: Configuration, site: Surroundings) -> None:
        self._old, self._new, self._site = old, new, site
        self._old_settings, self._new_settings = (
            compared_settings(old.device),
            compared_settings(new.device),
        )
        down = inactive_interfaces(new, old)
        self._old_tracer = FrameTracer(old.device, down_interfaces(old.device))
        self._new_tracer = FrameTracer(new.device, down)
        self._renamed_cards = renamed_cards(self._old_tracer, self._new_tracer, site.card_names)
        self._undiverted = FrameTracer(new.device, down, diverts=False)
        self._old_addresses = usable_addresses(old, self._old_tracer)
        self._new_addresses = usable_addresses(new, self._new_tracer)
        self._addressing = AddressComparison(
            old=old, new=new, old_addresses=self._old_addresses, new_addresses=self._new_addresses, site=site
        )
        self._used_layers: set[str] = set()
        """The old and new interfaces below the kept attachments, which are compared before the settings."""

    def differences(self) -> Iterator[HostDifference]:
        """Yield the differences that remove connectivity or put it at risk."""
        for name, subject, reason, is_certain in new_invalid_values(self._old.device, self._new.device):
            severity = Severity.LOSS if is_certain else Severity.UNVERIFIED
            # A lab builds the MTU that the VLAN really gets, and would not notice that the line is rejected.
            yield HostDifference(severity, name, subject, reason, needs_input=subject == VLAN_MTU)
        # The next two stages record the layers in use, which ``_compare_settings`` needs.
        yield from self._compare_addresses()
        yield from self._compare_guests()
        yield from self._compare_bare_ports()
        yield from self._addressing.route_differences()
        yield from self._compare_settings()
        yield from self._compare_fail_back()
        yield from self._addressing.conflicts(self.renamed, self._new_tracer)
        yield from self._find_loops()
        yield from self._find_second_masters()
        yield from self._compare_names()

    def _compare_names(self) -> Iterator[HostDifference]:
        """Yield the cards and the virtual interfaces that get another name."""
        for old, new in self._renamed_cards.items():
            if old in self._site.card_names:
                continue  # The card already has its new name.
            reason = f"{old} is replaced with {new}, which works only if the card is renamed at the same time"
            is_planned = (old, new) in self._site.relabelled_cards and not self._is_still_named(old)
            severity = Severity.ASSUMED if is_planned else Severity.UNVERIFIED
            yield HostDifference(severity, interface=old, subject="name", reason=reason)
        for name in orphaned_cards(self._old_tracer, self._new_tracer):
            reason = f"{name} is still in use, although its own definition is renamed or replaced"
            yield HostDifference(
                Severity.UNVERIFIED,
                interface=name,
                subject="name",
                reason=reason,
                lines=lines_naming(self._new, name),
            )
        for old, new in self.renamed.items():
            reason = f"{old} is now {new}; guests, firewall rules and services must use the new name"
            severity = Severity.UNVERIFIED if self._is_still_named(old) else Severity.ASSUMED
            yield HostDifference(severity, interface=old, subject="name", reason=reason)

    def _is_still_named(self, interface: str) -> bool:
        """Return whether a firewall rule, an SDN file or an unmodelled line refers to an interface."""
        if self._site.refers_to(interface):
            return True
        lines = lines_naming(self._new, interface)
        return any(self._new.coverage.impact(line) is Impact.UNMODELLED for line in lines)

    @cached_property
    def renamed(self) -> dict[str, str]:
        """The new name of each removed virtual interface that a new interface of the same kind replaces."""
        old_interfaces, new_interfaces = self._old_tracer.interfaces, self._new_tracer.interfaces
        added = [name for name in new_interfaces if name not in old_interfaces]
        renamed: dict[str, str] = {}
        for name, interface in old_interfaces.items():
            is_virtual = bool(interface.kind)
            if name in new_interfaces or not is_virtual:
                continue
            for new_name in added:
                if self._is_replacement(name, new_name):
                    renamed[name] = new_name
                    added.remove(new_name)
                    break
        return renamed

    def _is_replacement(self, old_name: str, new_name: str) -> bool:
        """Return whether an added interface has the kind of a removed one, and shares an uplink with it."""
        old, new = self._old_tracer.interfaces[old_name], self._new_tracer.interfaces[new_name]
        if old.kind != new.kind:
            return False
        before = self._after_renaming(self._old_tracer.from_host(old_name))
        after = self._new_tracer.from_host(new_name)
        if not before and not after:
            # A bridge without an uplink can be recognised only by its addresses.
            return old.addresses == new.addresses
        return not before.isdisjoint(after)

    @cached_property
    def in_use(self) -> set[str]:
        """The old and new names of the remaining interfaces that may carry traffic before the change."""
        names = started_interfaces(self._old, self._old_tracer)
        for name, interface in self._old_tracer.interfaces.items():
            if interface.addresses or interface.kind or not is_bare(self._old_tracer, name):
                names.add(name)
        remaining = names.intersection(self._new_tracer.interfaces)
        return {*remaining, *self.renamed.keys(), *self.renamed.values()}

    @cached_property
    def _vlan_ranges(self) -> list[range]:
        """Ranges of VLAN IDs that both versions treat alike, so that one ID can represent each range."""
        bounds = {1, MAX_VLAN_ID + 1} | self._old_tracer.vlan_bounds() | self._new_tracer.vlan_bounds()
        for vlans in self._site.carried_vlans.values():
            # Each run of consecutive VLANs adds its first ID, and the ID after its end.
            bounds.update(vlan for vlan in vlans if vlan - 1 not in vlans)
            bounds.update(vlan + 1 for vlan in vlans if vlan + 1 not in vlans)
        valid_bounds = sorted(bound for bound in bounds if 0 < bound <= MAX_VLAN_ID + 1)
        return [range(start, stop) for start, stop in pairwise(valid_bounds)]

    def _after_renaming(self, attachments: frozenset[Attachment]) -> frozenset[Attachment]:
        """Return old attachments with the new names of the network cards."""
        new_names = {**self._site.replaced_cards, **self._renamed_cards}
        renamed = []
        for attachment in attachments:
            port = new_names.get(attachment.port, attachment.port)
            renamed.append(replace(attachment, port=port))
        return frozenset(renamed)

    def _guest_vlans(self, device: Device, name: str) -> Iterator[tuple[Tags, range]]:
        """Yield the tags that the guests of an interface can have, each with the VLANs that it represents."""
        yield (), range(0)  # An untagged guest represents no VLAN.
        if name in device.bridges and device.bridges[name].vlan_aware:
            for vlans in self._vlan_ranges:
                tags = (vlans.start,)
                yield tags, vlans

    def _carries_all_vlans(self, tracer: FrameTracer, bridge: str) -> bool:
        """Return whether a bridge passes practically all VLAN IDs, as with ``bridge-vids 2-4094``."""
        carried_count = 0
        for vlans in self._vlan_ranges:
            if tracer.from_guest(bridge, tags=(vlans.start,)):
                carried_count += len(vlans)
        return carried_count >= _MIN_WILDCARD_VLANS

    # --- removals -------------------------------------------------------------------------------------------

    def _compare_addresses(self) -> Iterator[HostDifference]:
        """Yield the problems of each address that the host has before the change."""
        silenced = without_arp(self._new) - without_arp(self._old)
        for name, address in self._old_addresses:
            before = self._after_renaming(self._old_tracer.from_host(name))
            for severity, problem in self._address_problems(name, address, before, silenced):
                reason = f"{_DYNAMIC.get(address, address)} of {name} on {self._site.host} {problem}"
                yield HostDifference(
                    severity, interface=name, subject=address, reason=reason, vlans=_outer_vlans(before)
                )

    def _address_problems(
        self, name: str, address: str, before: frozenset[Attachment], silenced: set[str]
    ) -> list[tuple[Severity, str]]:
        """Return the problems of one old address. ``silenced`` holds the interfaces that lose ARP."""
        owners = [owner for owner, new_address in self._new_addresses if covers(new_address, address)]
        after: frozenset[Attachment] = frozenset()
        for owner in owners:
            after |= self._new_tracer.from_host(owner)
        self._record_used_layers(before, after)

        is_moved = self.renamed.get(name, name) not in owners
        # Without an uplink, an address serves only the guests of its own bridge.
        is_removed = not owners or (is_moved and not before)
        # On another network, DHCP assigns another address.
        is_on_other_network = bool(before) and before.isdisjoint(after)
        is_other_lease = address in _DYNAMIC and is_on_other_network
        if is_removed or is_other_lease:
            return [self._explain_removal(name, address)]

        problems = list(self._compare_attachments(before, after))
        if before and silenced.issuperset(owners):
            problems.append((Severity.LOSS, "is unreachable, because address resolution is turned off"))
        if not self._keeps_prefix_length(address):
            problems.append((Severity.ASSUMED, _LARGER_SUBNET))
        if is_moved and any(self._site.refers_to(interface) for interface in (name, *owners)):
            problems.append((Severity.UNVERIFIED, f"moves to {owners[0]}, so other firewall rules may apply"))
        if address.endswith(("/32", "/128")):
            # An unnumbered link only borrows the address, and routes decide how the address is reached.
            return list(_losses_as_unverified(problems))
        return problems

    def _keeps_prefix_length(self, address: str) -> bool:
        new_addresses = [parse_interface_address(text) for _, text in self._new_addresses]
        return parse_interface_address(address) in new_addresses

    def _record_used_layers(self, before: frozenset[Attachment], after: frozenset[Attachment]) -> None:
        """Add the old and new interfaces below each kept attachment to ``_used_layers``."""
        for attachment in (*before, *after):
            if attachment in before and attachment in after:
                self._used_layers.update(attachment.layers)

    def _explain_removal(self, name: str, address: str) -> tuple[Severity, str]:
        """Return the severity and the description of an address that an interface loses."""
        if name in self._new_tracer.down or self._new_tracer.masters(name):
            return (
                Severity.LOSS,
                "is unusable, because the interface is down or is a port of a bridge or bond",
            )
        for owner, new_address in self._new_addresses:
            if address in _DYNAMIC:
                shared_attachments = self._old_tracer.from_host(name) & self._new_tracer.from_host(owner)
                if shared_attachments:
                    return Severity.UNVERIFIED, "is removed, and clients may not know the remaining addresses"
            has_same_ip = without_prefix(new_address) == without_prefix(address)
            if has_same_ip and new_address != address:
                return Severity.LOSS, f"becomes {new_address}, which excludes part of its subnet"
        return Severity.LOSS, "is removed"

    def _compare_guests(self) -> Iterator[HostDifference]:
        """Yield the problems of the guests on each interface that may have some before the change."""
        for name in guest_interfaces(self._old_tracer):
            new_name = self.renamed.get(name, name)
            new = self._new_tracer.interfaces.get(new_name)
            is_down = new_name in self._new_tracer.down
            if new is not None and new.kind and not is_down:
                yield from self._compare_guest_vlans(name)
                continue
            state = "down" if is_down else "removed"
            reason = f"{name} on {self._site.host} is {state}"
            lost_vlans = _outer_vlans(self._old_tracer.from_guest(name))
            yield HostDifference(
                Severity.LOSS, interface=name, subject="guests", reason=reason, vlans=lost_vlans
            )

    def _compare_guest_vlans(self, name: str) -> Iterator[HostDifference]:
        """Yield each problem of the guests on a remaining interface once, with all VLANs that have it."""
        vlans_by_problem: dict[tuple[Severity, str], list[int]] = {}
        ranges = list(self._guest_vlans(self._old.device, name))
        for tags, vlans in ranges:
            before = self._after_renaming(self._old_tracer.from_guest(name, tags))
            # Untagged guests have no range, so they are in the VLANs that the uplink adds.
            affected_vlans = vlans or _outer_vlans(before)
            for problem in self._guest_problems(name, tags, vlans, before):
                vlans_by_problem.setdefault(problem, []).extend(affected_vlans)

        is_vlan_aware = len(ranges) > 1
        for (severity, text), numbers in vlans_by_problem.items():
            scope = f" (VLAN {format_ranges(numbers)})" if numbers and is_vlan_aware else ""
            reason = f"{name} on {self._site.host}{scope} {text}"
            yield HostDifference(
                severity, interface=name, subject="guests", reason=reason, vlans=tuple(sorted(set(numbers)))
            )

    def _guest_problems(
        self, name: str, tags: Tags, vlans: range, before: frozenset[Attachment]
    ) -> list[tuple[Severity, str]]:
        """Return the problems of the guests that use one range of VLANs on an interface."""
        new_name = self.renamed.get(name, name)
        after = self._new_tracer.from_guest(new_name, tags)
        loses_attachment = not before.issubset(after)
        if tags and loses_attachment:
            bridge = self._new.device.bridges.get(new_name)
            was_untagged = tags == (1,) and before <= self._new_tracer.from_guest(new_name)
            if bridge and bridge.kind == OVS and was_untagged:
                return [(Severity.UNVERIFIED, "no longer removes the tag of guests that specify tag 1")]
            was_carried = any(self._site.carries(attachment) for attachment in before)
            if not after and not was_carried:
                return [(Severity.ASSUMED, _NOT_CARRIED)]
            # The attachments would remain if no VLAN interface took their frames from the bridge.
            is_diverted = before.issubset(self._undiverted.from_guest(new_name, tags))
            if is_diverted and not self._shows_guests(name, vlans):
                return [(Severity.ASSUMED, _DIVERTED)]
            if all(map(self._site.lacks_port, before)) and not self._shows_guests(name, vlans):
                return [(Severity.UNVERIFIED, _MAY_BE_CARRIED)]
        self._record_used_layers(before, after)
        return list(self._compare_attachments(before, after, names_tags=not tags))

    def _shows_guests(self, bridge: str, vlans: range) -> bool:
        """Return whether a VNet or the VLAN list of a bridge suggests that guests use some of its VLANs."""
        for vnet_bridge, vlan in self._site.vnets:
            if vnet_bridge == bridge and vlan in vlans:
                return True
        # A list of all VLANs does not show which of them the guests use.
        return not self._carries_all_vlans(self._old_tracer, bridge)

    def _compare_bare_ports(self) -> Iterator[HostDifference]:
        """Yield the changes to ports that are up without an address, as for macvlans or unnumbered BGP."""
        old, new = self._old_tracer, self._new_tracer
        still_started = started_interfaces(self._new, new)
        for name in sorted(started_interfaces(self._old, old)):
            is_card = not old.interfaces[name].kind and name != "lo"
            if not is_card or name in self._renamed_cards or not is_bare(old, name):
                continue
            is_removed = name not in new.interfaces
            is_stopped = not is_removed and name not in still_started and is_bare(new, name)
            if is_removed or is_stopped:
                reason = f"{name} is no longer up, but may be in use"
            elif new.mtu(name) < old.mtu(name):
                reason = f"{name} gets a lower MTU, but may be in use"
            else:
                continue
            yield HostDifference(Severity.UNVERIFIED, interface=name, subject="port", reason=reason)

    def _compare_attachments(
        self, before: frozenset[Attachment], after: frozenset[Attachment], *, names_tags: bool = True
    ) -> Iterator[tuple[Severity, str]]:
        """Yield the differences between the old and new attachments of one address or guest VLAN."""
        remaining = [attachment for attachment in sorted(before) if attachment in after]
        lost = []
        for attachment in sorted(before - after):
            if self._is_unplugged_and_replaced(attachment, after):
                yield Severity.ASSUMED, f"no longer uses {attachment.port}, which has no carrier"
            else:
                lost.append(attachment)
        if lost:
            yield self._describe_lost_attachments(lost, remaining, names_tags=names_tags)
        # Equal attachments have the same port and tags, but may pass through other interfaces.
        new_version_of = {attachment: attachment for attachment in after}
        for attachment in remaining:
            yield from self._compare_mtus(attachment, new_version_of[attachment])

    def _is_unplugged_and_replaced(self, lost: Attachment, after: frozenset[Attachment]) -> bool:
        """Return whether a card outside any bond has no carrier, and another port takes the same frames."""
        unplugged = self._site.unplugged_cards
        if lost.port not in unplugged or lost.link != lost.port:
            return False
        old_mtu = min(map(self._old_tracer.mtu, lost.layers))
        for other in after:
            keeps_mtu = min(map(self._new_tracer.mtu, other.layers)) >= old_mtu
            if other.port not in unplugged and other.tags == lost.tags and keeps_mtu:
                return True
        return False

    def _describe_lost_attachments(
        self, lost: Sequence[Attachment], remaining: Sequence[Attachment], *, names_tags: bool
    ) -> tuple[Severity, str]:
        """Return the severity and the description of the attachments that an address or a guest loses."""
        # A lost bond member only costs redundancy if another member carries the same tags.
        working_bonds = set()
        for attachment in remaining:
            if attachment.link in self._old.device.lags:
                working_bonds.add((attachment.link, attachment.tags))
        cut_off = []
        for attachment in lost:
            if (attachment.link, attachment.tags) not in working_bonds:
                name = str(attachment) if names_tags else attachment.port
                cut_off.append(name)
        if cut_off:
            return Severity.LOSS, f"no longer reaches the network through {', '.join(cut_off)}"

        is_redundant = all(self._bond_survives(attachment.link, remaining) for attachment in lost)
        severity = Severity.LOST_REDUNDANCY if is_redundant else Severity.UNVERIFIED
        return severity, f"loses the redundancy and the capacity of {lost[0].port}"

    def _compare_mtus(self, old: Attachment, new: Attachment) -> Iterator[tuple[Severity, str]]:
        """Yield the most serious change to the MTUs between an interface and its port, if there is any."""
        old_mtus = [self._old_tracer.mtu(layer) for layer in old.layers]
        new_mtus = [self._new_tracer.mtu(layer) for layer in new.layers]
        old_top, new_top = old_mtus[0], new_mtus[0]
        # The top layer sets the size of the packets, and the port and the smallest layer limit it.
        limits = [(old_top, new_top), (min(old_mtus), min(new_mtus))]
        if self._old_tracer.interfaces[old.layers[0]].kind == "bridge":
            limits.append((old_mtus[-1], new_mtus[-1]))  # guests may send larger packets than the bridge
        for old_mtu, new_mtu in limits:
            if new_mtu < old_mtu:
                yield Severity.LOSS, f"has the MTU of its path lowered from {old_mtu} to {new_mtu}"
                return

        largest = max(new_mtus)
        is_largest_raised = largest > max(old_mtus)
        path_mtu = min((*new_mtus, *self._switch_mtus(new)))
        if is_largest_raised and largest > MAX_MTU:
            yield Severity.LOSS, f"gets MTU {largest}, which the kernel rejects"
        elif is_largest_raised and largest > _MAX_USUAL_MTU:
            yield Severity.UNVERIFIED, f"gets MTU {largest}, which most Ethernet cards do not support"
        elif new_top > old_top and new_top > path_mtu:
            yield Severity.UNVERIFIED, f"gets MTU {new_top}, which a lower device or a switch port lacks"
        elif new_top > old_top:
            yield Severity.ASSUMED, f"gets MTU {new_top}, which its neighbours are assumed to support"

    def _switch_mtus(self, attachment: Attachment) -> Iterator[int]:
        """Yield the MTUs of the switch ports in an attachment's VLANs. All count if these are unknown."""
        vlans = self._site.carried_vlans.get(attachment.port)
        if vlans and attachment.tags:
            vlans = frozenset(attachment.tags[:1])
        for size, limited_vlans in self._site.packet_limits.items():
            if not vlans or not vlans.isdisjoint(limited_vlans):
                yield size

    def _bond_survives(self, name: str, kept: Collection[Attachment]) -> bool:
        """Return whether a bond keeps enough members, and the switch stops using the removed members."""
        members = self._old.device.lags[name].members
        kept_members = {attachment.port for attachment in kept if attachment.port in members}
        working_members = kept_members.difference(self._site.disabled_cards)
        settings = self._new_settings.get(self.renamed.get(name, name), {})
        min_links = int(str(settings.get("min_links") or 1))
        # A static LAG keeps sending to a card that has left the bond, for as long as the card is up.
        is_negotiated = settings.get("mode") in {*SWITCH_INDEPENDENT, "lacp"}
        return is_negotiated and len(working_members) >= min_links

    # --- settings and additions -----------------------------------------------------------------------------

    def _compare_settings(self) -> Iterator[HostDifference]:
        """Yield the changed settings that ``EFFECTS`` does not show to be safe."""
        for name, new_name in self._new_names().items():
            old, new = self._old_settings.get(name, {}), self._new_settings.get(new_name, {})
            for key in sorted(self._relevant_changes(name, new_name)):
                effect = EFFECTS.get(key, SettingEffect())
                if not effect.is_safe(old.get(key), new.get(key)):
                    needs_failure = key in _DURING_FAILURE
                    yield HostDifference(
                        Severity.UNVERIFIED,
                        interface=name,
                        subject=key,
                        reason=effect.risk,
                        needs_input=needs_failure,
                    )

    def _new_names(self) -> dict[str, str]:
        """Map the name of each old interface to its new name, and that of each added interface to itself."""
        renames = self.renamed | self._renamed_cards
        new_names = {name: renames.get(name, name) for name in self._old_settings}
        added = [name for name in self._new_settings if name not in new_names.values()]
        return new_names | {name: name for name in added}

    def _relevant_changes(self, name: str, new_name: str) -> set[str]:
        """Return the changed settings of an interface that matter and that no other stage evaluates."""
        old, new = self._old_settings.get(name, {}), self._new_settings.get(new_name, {})
        keys = {key for key in old.keys() | new.keys() if old.get(key) != new.get(key)}
        is_in_both_versions = name in self._old_settings and new_name in self._new_settings
        if not is_in_both_versions:
            keys = self._relevant_when_added_or_removed(name, keys)
        elif new.get("filters_vlans") and self._filters_no_guest(name, new_name):
            keys.discard("filters_vlans")

        if name in self._site.simulated_bridges:
            keys -= _SIMULATED
        if new_name in self._site.matched_bonds:
            keys.discard("mode")
        if old.get("mode") != new.get("mode"):
            is_still_bond = bool(new.get("mode"))
            keys -= _OF_BOND_MODE if is_still_bond else _DURING_FAILURE
        return keys

    def _relevant_when_added_or_removed(self, name: str, keys: set[str]) -> set[str]:
        """Select the settings that matter if their whole interface appears or disappears."""
        carries_traffic = name in self._used_layers
        if carries_traffic:
            return keys - _OF_GUESTS
        # Only a querier can affect the traffic that does not pass through its interface.
        has_uplink = self._old_tracer.from_guest(name) or self._new_tracer.from_guest(name)
        if has_uplink and "querier" in keys:
            return {"querier"}
        return set()

    def _filters_no_guest(self, name: str, new_name: str) -> bool:
        """Return whether VLAN filtering drops no guest's tag, because all VLANs pass or no uplink exists."""
        if self._carries_all_vlans(self._new_tracer, new_name):
            return True
        return not self._old_tracer.from_guest(name)

    def _compare_fail_back(self) -> Iterator[HostDifference]:
        """Yield the bonds that start to fail back to a member whose switch port may still be blocking."""
        for name, before in self._old.device.lags.items():
            after = self._new.device.lags.get(self.renamed.get(name, name))
            if after is None:
                continue
            updelay_ms = after.settings.get("updelay") or after.settings.get("bond_updelay") or 0
            updelay_s = int(updelay_ms) / 1000
            new_fail_back_members = fail_back_members(self._new.device, after) - fail_back_members(
                self._old.device, before
            )
            for member in sorted(new_fail_back_members):
                event = f"{name} now fails back to {member}, whose switch port"
                delay_s = self._site.port_delays_s.get(member)
                if delay_s is None:
                    yield HostDifference(
                        Severity.ASSUMED,
                        interface=name,
                        subject=member,
                        reason=f"{event} is assumed to forward at once",
                    )
                elif delay_s > updelay_s:
                    reason = f"{event} blocks for {delay_s:g} s after link-up; enable portfast or set updelay"
                    yield HostDifference(
                        Severity.UNVERIFIED, interface=name, subject=member, reason=reason, needs_input=True
                    )

    def _find_loops(self) -> Iterator[HostDifference]:
        """Yield the bridges that start to forward between two links without a spanning tree."""
        old_names = {new: old for old, new in self.renamed.items()}
        for name, bridge in self._new.device.bridges.items():
            if not _runs_spanning_tree(bridge.settings):
                yield from self._find_loop(old_names.get(name, name), name)

    def _find_second_masters(self) -> Iterator[HostDifference]:
        """Yield the interfaces that become a port of a further bridge or bond."""
        for name in self._new_tracer.interfaces:
            masters = self._new_tracer.masters(name)
            if len(masters) > 1 and len(masters) > len(self._old_tracer.masters(name)):
                reason = f"{name} is a port of {' and '.join(masters)}, but can belong to only one of them"
                yield HostDifference(Severity.UNVERIFIED, interface=name, subject="master", reason=reason)

    def _find_loop(self, old_name: str, name: str) -> Iterator[HostDifference]:
        """Yield a difference if a bridge without a spanning tree joins more links than before in any VLAN."""
        had_stp = _runs_spanning_tree(self._old_settings.get(old_name, {}))
        was_switch = False
        joined = []
        for tags, _ in self._guest_vlans(self._new.device, name):
            # Links that a spanning tree protected were not joined.
            old_count = 0 if had_stp else len(_links(self._old_tracer.from_guest(old_name, tags)))
            links = _links(self._new_tracer.from_guest(name, tags))
            if old_count > 1:
                was_switch = True
            if len(links) > 1 and len(links) > old_count:
                joined.append(links)
        if joined:
            # A bridge that already serves as a switch gains a port, as any other switch may.
            severity = Severity.ASSUMED if was_switch else Severity.UNVERIFIED
            reason = f"{name} joins {' and '.join(joined[0])} without a spanning tree, which risks a loop"
            yield HostDifference(severity, interface=name, subject="loop", reason=reason)


def _losses_as_unverified(problems: Collection[tuple[Severity, str]]) -> Iterator[tuple[Severity, str]]:
    for severity, text in problems:
        if severity is Severity.LOSS:
            yield Severity.UNVERIFIED, text
        else:
            yield severity, text


def _runs_spanning_tree(settings: Mapping[str, object]) -> bool:
    return any(settings.get(key) for key in _TREE_SETTINGS)


def _outer_vlans(attachments: Collection[Attachment]) -> tuple[int, ...]:
    outer_tags = {attachment.tags[0] for attachment in attachments if attachment.tags}
    return tuple(sorted(outer_tags))


def _links(attachments: Collection[Attachment]) -> list[str]:
    """Describe the distinct links of some attachments. The members of a bond count as one link."""
    links = {replace(attachment, port=attachment.link) for attachment in attachments}
    return sorted({str(link) for link in links})
