"""Reduce a network to a representative sample of switches and hosts for simulating a configuration change.

Two switches are equivalent in a VLAN if their settings, links and host ports match both before and after the
change. They must also reach the rest of the network through equivalent switches. Two devices from each
equivalence class are kept, so that traffic between equivalent devices is simulated too.
"""

from collections import Counter
from collections.abc import Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, fields
from functools import cached_property
from typing import NamedTuple

from _mcast.plan.resolve.reachability import breadth_first_search
from _mcast_site.ingest.draft.model import DraftLink
from _mcast_site.model.devices import Device, Port, State
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.switchports import switchports
from .switches.multicast_settings import multicast_settings

_KEPT_PER_KIND = 2
_NOT_COMPARED = frozenset(
    {"name", "description", "members", "lag", "vlan", "native", "allowed", "settings", "mlag"}
)
_ADDRESSES = ("querier.address", "interface.address")


@dataclass(frozen=True, slots=True, kw_only=True)
class AttachedHost:
    """A host that is connected to a switch port, either directly or through ``bridge``.

    ``traits`` holds the host's settings before and after the configuration change. If ``is_unique`` is true,
    the host is never replaced by an equivalent host in a sample. ``may_be_link`` is true if the port may
    instead be the unknown end of a link between two switches.
    """

    name: str
    switch: str
    port: str
    bridge: str = ""
    traits: tuple[Hashable, Hashable] = (None, None)
    is_unique: bool = False
    uses_multicast: bool = True
    may_be_link: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Sample:
    """The part of a VLAN that is simulated. VLANs with equal ``shape`` behave alike.

    The ``bypassed`` switches are inside a chain of equivalent ones, and their two links are joined.
    """

    switches: frozenset[str]
    bypassed: frozenset[str]
    hosts: tuple[AttachedHost, ...]
    host_count: int
    shape: Hashable
    is_changed: bool


class _Link(NamedTuple):
    """A link between two switches, as seen from one of them."""

    port: str
    far_switch: str
    far_port: str


class _Ranks(NamedTuple):
    """The rank of a switch in the querier election before and after a change. A non-querier has None."""

    old: int | None
    new: int | None


_HostGroups = dict[Hashable, list[AttachedHost]]
"""The hosts of one switch, grouped into lists of equivalent hosts."""


class _Switch:
    """A switch's settings before or after a change, normalised for comparison with other switches.

    The normalised values do not depend on names or VLAN IDs.
    """

    def __init__(self, device: Device) -> None:
        self._device = device
        self._ports = switchports(device)
        self._port_settings: dict[str, str] = {}
        self._multicast: dict[int, dict[str, object]] = {}

    def multicast(self, vlan: int) -> dict[str, object]:
        if vlan not in self._multicast:
            self._multicast[vlan] = multicast_settings(self._device, vlan)
        return self._multicast[vlan]

    def querier_address(self, vlan: int) -> tuple[int, ...] | None:
        """Return the octets of the IP address that a switch uses in a VLAN's querier election.

        Return None if the switch has no querier in that VLAN, and no octets if the address is unknown.
        """
        settings = self.multicast(vlan)
        has_snooping_querier = State.ENABLED in {settings["querier.global"], settings["querier.state"]}
        is_multicast_router = settings.get("interface.pim") or settings.get("interface.runs_igmp")
        if not has_snooping_querier and not is_multicast_router:
            return None
        for key in _ADDRESSES:
            if key in settings:
                address, _, _ = str(settings[key]).partition("/")
                return tuple(int(octet) for octet in address.split(".") if octet.isdecimal())
        return ()

    def is_mld_querier(self, vlan: int) -> bool:
        settings = self.multicast(vlan)
        is_on = State.ENABLED in {settings["mld.querier.global"], settings["mld.querier.state"]}
        return is_on or "mld.runs_mld" in settings

    def vlan(self, vlan: int) -> Hashable:
        """Return the settings that decide how the switch forwards multicast in a VLAN."""
        multicast: set[tuple[str, object]] = set()
        for key, value in self.multicast(vlan).items():
            if key in _ADDRESSES:
                # Every switch has another address, so only the presence of a static address is compared.
                is_static = str(value)[:1].isdigit()
                multicast.add((key, is_static))
            else:
                multicast.add((key, repr(value)))
        declared = self._device.vlans.get(vlan)
        state = None
        if declared is not None:
            state = (declared.is_down, declared.mtu, declared.private, declared.primary)
        return self._general, self._device.has_vlan(vlan), state, frozenset(multicast)

    def port(self, name: str, vlan: int) -> Hashable:
        """Return the settings of a port and its LAG, and their relation to a VLAN."""
        port = self._ports.get(name)
        if port is None:
            return None
        group = self._ports.get(port.lag, port)  # the LAG of the port, or else the port itself
        if name not in self._port_settings:
            self._port_settings[name] = self._describe_port(port, group)
        is_access_vlan = group.vlan == vlan
        is_native_vlan = group.native == vlan
        lacks_native_vlan = group.native is None
        is_member = vlan in member_vlans(group)
        return self._port_settings[name], (is_access_vlan, is_native_vlan, lacks_native_vlan, is_member)

    def _describe_port(self, port: Port, group: Port) -> str:
        """Return the settings of a port, its LAG and the LAG's members, as a text that can be compared."""
        members = [self._ports[name] for name in group.members if name in self._ports]
        return repr([_settings(part) for part in (port, group, *members)])

    def forwards(self, name: str, vlan: int) -> bool:
        return self._device.has_vlan(vlan) is not False and vlan in member_vlans(self._ports[name])

    def native(self, name: str) -> int | None:
        return self._ports[name].native

    def tagging(self, name: str) -> Hashable:
        """Return the native VLAN and the allowed VLANs of a port, or None for an unknown port."""
        port = self._ports.get(name)
        if port is None:
            return None
        return port.native, port.allowed

    @cached_property
    def querier_vlans(self) -> Hashable:
        """The settings of the VLANs in which the switch is a querier."""
        vlans = {*self._device.vlans, *self._device.named}
        with_querier = [vlan for vlan in vlans if self.querier_address(vlan) is not None]
        return frozenset((vlan, self.vlan(vlan)) for vlan in with_querier)

    @cached_property
    def _general(self) -> str:
        device = self._device
        return repr((device.platform, device.release, device.mtu, device.mlag_domain, device.acls))


def _settings(port: Port) -> tuple[object, ...]:
    """Return the settings of a port, without its names and its VLAN membership."""
    compared_fields = [
        field.name for field in fields(port) if field.compare and field.name not in _NOT_COMPARED
    ]
    values = [getattr(port, name) for name in compared_fields]
    options = {key: value for key, value in port.settings.items() if key != "name"}
    is_mlag = port.mlag is not None  # The number of an MLAG is only a name.
    return values, sorted(options.items()), is_mlag


def _lowest_addresses(addresses: Iterable[tuple[int, ...] | None]) -> list[tuple[int, ...]]:
    """Return the querier addresses that get distinct ranks. None stands for a switch without a querier."""
    distinct = {address for address in addresses if address is not None}
    return sorted(distinct)[:_KEPT_PER_KIND]


def _rank(address: tuple[int, ...] | None, lowest: Sequence[tuple[int, ...]]) -> int | None:
    """Return the position of a querier's address among the lowest addresses, or None for a non-querier."""
    if address is None:
        return None
    return lowest.index(address) if address in lowest else _KEPT_PER_KIND


class Grouping:
    """Selects representative switches and hosts for each VLAN of a network.

    ``shares_queriers`` is true if a host bridge shares one querier state between all VLANs, so that the VLANs
    affect each other.
    """

    def __init__(
        self,
        today: Mapping[str, Device],
        planned: Mapping[str, Device],
        links: Iterable[DraftLink],
        *,
        shares_queriers: bool,
        has_loop: bool,
    ) -> None:
        self._shares_queriers = shares_queriers
        self._switches: dict[str, tuple[_Switch, _Switch]] = {}
        for name, device in today.items():
            old = _Switch(device)
            new = old if planned[name] == device else _Switch(planned[name])
            self._switches[name] = old, new
        self._has_acls = any(device.acls for device in (*today.values(), *planned.values()))
        self._links = _links_by_switch(today, links)
        self._has_loop = has_loop
        self._mlag_switches = {name for name, device in today.items() if device.mlag_domain}
        self._kind_numbers: dict[Hashable, int] = {}

    def sample(self, vlan: int, hosts: Sequence[AttachedHost]) -> Sample:
        """Return the switches and hosts that represent a VLAN."""
        # A "kind" is a number that equivalent ports or switches share.
        ranks = self._querier_ranks(vlan)
        setting_kinds = self._setting_kinds(vlan, ranks)
        attached = self._group_hosts(vlan, hosts)
        kinds = self._switch_kinds(vlan, setting_kinds, attached)
        places = self._places(kinds)

        # Choose the representatives, add the switches that connect them, and shorten the long chains.
        queriers = self._queriers(vlan, ranks)
        representatives = _choose_switches(places, attached, queriers)
        needed = representatives | self._mlag_switches
        sampled = self._connected(needed, kinds)
        bypassed = self._repeated_switches(sampled, needed | queriers, setting_kinds, vlan)

        # A host on a switch that is not in the input belongs to no group, so no other host represents it.
        sampled_hosts = {host for host in hosts if host.switch not in attached}
        shape: Counter[Hashable] = Counter()
        for name in sampled - bypassed:
            # A switch that only connects the representatives contributes no hosts.
            host_groups = attached[name] if name in representatives else {}
            sampled_hosts.update(_representative_hosts(host_groups))
            shape[places[name], _sampled_group_sizes(host_groups)] += 1

        # An access list may name the subnet of one VLAN, so no two VLANs then have the same shape.
        distinguishing_vlan = vlan if self._has_acls else None
        is_changed = any(self._is_changed(name, vlan, ranks[name], attached[name]) for name in sampled)
        return Sample(
            switches=frozenset(sampled),
            bypassed=frozenset(bypassed),
            hosts=tuple(host for host in hosts if host in sampled_hosts),
            host_count=len({host.name for host in hosts}),
            shape=(frozenset(shape.items()), distinguishing_vlan),
            is_changed=is_changed,
        )

    def _is_changed(self, switch: str, vlan: int, ranks: _Ranks, host_groups: _HostGroups) -> bool:
        """Return whether the settings, a link port or a host port of a switch change in a VLAN."""
        old, new = self._switches[switch]
        # The normalised settings omit the addresses, but a new querier address is a change too.
        if old.multicast(vlan) != new.multicast(vlan):
            return True
        versions = [self._setting_versions(switch, vlan, ranks)]
        versions += [self._port_versions(switch, link.port, vlan) for link in self._links[switch]]
        hosts = _representative_hosts(host_groups)
        versions += [self._port_versions(switch, host.port, vlan, host.traits) for host in hosts]
        return any(before != after for before, after in versions)

    def _setting_versions(self, switch: str, vlan: int, ranks: _Ranks) -> tuple[Hashable, Hashable]:
        """Return the settings and the querier rank of a switch, before and after the change."""
        old, new = self._switches[switch]
        before = self._switch(old, vlan), ranks.old
        after = self._switch(new, vlan), ranks.new
        return before, after

    def _setting_kinds(self, vlan: int, ranks: Mapping[str, _Ranks]) -> dict[str, int]:
        """Number the switches by their own settings."""
        kinds = {}
        for name in self._switches:
            kinds[name] = self._kind_number(self._setting_versions(name, vlan, ranks[name]))
        return kinds

    def _port_versions(
        self, switch: str, port: str, vlan: int, host_traits: tuple[Hashable, Hashable] = (None, None)
    ) -> tuple[Hashable, Hashable]:
        """Return the settings of a port and of its host, before and after the change."""
        old, new = self._switches[switch]
        old_traits, new_traits = host_traits
        before = (*self._port(old, port, vlan), old_traits)
        after = (*self._port(new, port, vlan), new_traits)
        return before, after

    def _group_hosts(self, vlan: int, hosts: Sequence[AttachedHost]) -> dict[str, _HostGroups]:
        """Group the equivalent hosts of each switch."""
        attached: dict[str, _HostGroups] = {name: {} for name in self._switches}
        for host in hosts:
            if host.switch not in attached:
                continue
            port_kind = self._kind_number(self._port_versions(host.switch, host.port, vlan, host.traits))
            identity = host.name if host.is_unique else None
            key = (port_kind, identity, host.uses_multicast, host.may_be_link)
            attached[host.switch].setdefault(key, []).append(host)
        return attached

    def _switch_kinds(
        self, vlan: int, setting_kinds: Mapping[str, int], attached: Mapping[str, _HostGroups]
    ) -> dict[str, int]:
        """Number the switches by their settings, links and hosts."""
        kinds = {}
        for name, links in self._links.items():
            link_kinds = set()
            for link in links:
                near_kind = self._kind_number(self._port_versions(name, link.port, vlan))
                far_kind = self._kind_number(self._port_versions(link.far_switch, link.far_port, vlan))
                link_kinds.add((near_kind, setting_kinds[link.far_switch], far_kind))
            host_kinds = frozenset(attached[name])
            kinds[name] = self._kind_number((setting_kinds[name], frozenset(link_kinds), host_kinds))
        return kinds

    def _queriers(self, vlan: int, ranks: Mapping[str, _Ranks]) -> set[str]:
        """Return the switches whose queries affect a VLAN before or after the change."""
        queriers = set()
        for name, (old, new) in self._switches.items():
            is_igmp_querier = ranks[name].old is not None or ranks[name].new is not None
            is_mld_querier = old.is_mld_querier(vlan) or new.is_mld_querier(vlan)
            queries_other_vlan = self._shares_queriers and (old.querier_vlans or new.querier_vlans)
            if is_igmp_querier or is_mld_querier or queries_other_vlan:
                queriers.add(name)
        return queriers

    def forwards(self, switch: str, port: str, vlan: int) -> bool:
        """Whether a port is a member of an existing VLAN before the change."""
        old, _ = self._switches[switch]
        return old.forwards(port, vlan)

    def is_untagged(self, switch: str, port: str, vlan: int) -> bool:
        """Whether a trunk carries a VLAN without tags before the change."""
        old, _ = self._switches[switch]
        return old.native(port) == vlan

    def _kind_number(self, traits: Hashable) -> int:
        """Return the number of a set of traits. Traits that were not seen before get the next number."""
        return self._kind_numbers.setdefault(traits, len(self._kind_numbers))

    def _switch(self, side: _Switch, vlan: int) -> Hashable:
        """Return the settings that affect a VLAN. With a shared querier state, other VLANs do too."""
        other_vlans = side.querier_vlans if self._shares_queriers else None
        return side.vlan(vlan), other_vlans

    def _port(self, side: _Switch, port: str, vlan: int) -> tuple[Hashable, Hashable]:
        """Return the port settings that affect a VLAN. With a shared querier state, all tags do too."""
        tagging = side.tagging(port) if self._shares_queriers else None
        return side.port(port, vlan), tagging

    def _querier_ranks(self, vlan: int) -> dict[str, _Ranks]:
        """Return each switch's rank in a VLAN's querier election, before and after the configuration change.

        Only the two lowest addresses get distinct ranks. All other queriers share the next rank.
        """
        old_addresses = {name: old.querier_address(vlan) for name, (old, _) in self._switches.items()}
        new_addresses = {name: new.querier_address(vlan) for name, (_, new) in self._switches.items()}
        old_lowest = _lowest_addresses(old_addresses.values())
        new_lowest = _lowest_addresses(new_addresses.values())
        ranks = {}
        for name in self._switches:
            old_rank = _rank(old_addresses[name], old_lowest)
            new_rank = _rank(new_addresses[name], new_lowest)
            ranks[name] = _Ranks(old_rank, new_rank)
        return ranks

    def _places(self, kinds: Mapping[str, int]) -> dict[str, int]:
        """Assign each switch a number that identifies its position in the topology.

        Two switches get the same number if their paths from the switch with the most links pass through
        equivalent switches.
        """
        places: dict[str, int] = {}
        # Each connected part of the network is searched breadth first, from its switch with the most links.
        most_links_first = sorted(kinds, key=lambda name: len(self._links[name]), reverse=True)
        for root in most_links_first:
            if root in places:
                continue
            places[root] = self._kind_number(("root", root))
            predecessors = breadth_first_search(
                root, lambda name: [link.far_switch for link in self._links[name]]
            )
            for there, here in predecessors.items():
                if there in places:
                    continue
                if kinds[there] == kinds[here] and here != root:
                    # All switches in a chain of equivalent switches share one position.
                    places[there] = places[here]
                else:
                    places[there] = self._kind_number((places[here], kinds[there]))
        return places

    def _repeated_switches(
        self, sampled: set[str], needed: set[str], setting_kinds: Mapping[str, int], vlan: int
    ) -> set[str]:
        """Return the switches that only pass traffic between two switches of their own kind."""
        if self._has_loop:  # a shorter path could change the spanning tree
            return set()
        kinds = {name: self._transit_kind(name, sampled, setting_kinds[name], vlan) for name in sampled}
        repeated = set()
        for name in sampled - needed:
            if kinds[name] is None:
                continue
            links = self._links_within(name, sampled)
            if all(kinds[link.far_switch] == kinds[name] for link in links):
                repeated.add(name)
        return repeated

    def _links_within(self, switch: str, sampled: set[str]) -> list[_Link]:
        """Return the links of a switch that lead to another switch of the sample."""
        return [link for link in self._links[switch] if link.far_switch in sampled]

    def _transit_kind(self, name: str, sampled: set[str], setting_kind: int, vlan: int) -> Hashable:
        """Return the settings of a switch that has two links whose ports are all alike, or else None."""
        links = self._links_within(name, sampled)
        if len(links) != 2:
            return None
        port_settings = set()
        for link in links:
            for switch, port in ((name, link.port), (link.far_switch, link.far_port)):
                if not port:
                    return None  # The input does not show this end of the link.
                old, new = self._switches[switch]
                port_settings.add(self._port(old, port, vlan))
                port_settings.add(self._port(new, port, vlan))
        if len(port_settings) != 1:
            return None
        return setting_kind, port_settings.pop()

    def _connected(self, needed: set[str], kinds: Mapping[str, int]) -> set[str]:
        """Return the switches in ``needed`` together with the switches that interconnect them.

        Dead-end switches and surplus equivalent switches on parallel paths are omitted.
        """
        neighbours: dict[str, set[str]] = {}
        for name, links in self._links.items():
            neighbours[name] = {link.far_switch for link in links}
        # Dropping a switch can turn its neighbour into a dead end, so repeat until nothing changes.
        while dropped := _surplus_switches(neighbours, needed, kinds):
            for name in dropped:
                former_neighbours = neighbours.pop(name)
                for neighbour in former_neighbours & neighbours.keys():
                    neighbours[neighbour].discard(name)
        return set(neighbours)


def _links_by_switch(switches: Iterable[str], links: Iterable[DraftLink]) -> dict[str, list[_Link]]:
    """Return the distinct links between some switches. Each link is listed at both of its ends."""
    by_switch: dict[str, list[_Link]] = {name: [] for name in switches}
    for link in links:
        here, there = link.between
        port, far_port = link.ports
        outgoing = _Link(port=port, far_switch=there, far_port=far_port)
        if here in by_switch and there in by_switch and outgoing not in by_switch[here]:
            by_switch[here].append(outgoing)
            by_switch[there].append(_Link(port=far_port, far_switch=here, far_port=port))
    return by_switch


def _representative_hosts(groups: _HostGroups) -> list[AttachedHost]:
    """Return the hosts that represent each group of equivalent hosts on a switch."""
    hosts: list[AttachedHost] = []
    for equivalent_hosts in groups.values():
        hosts += equivalent_hosts[:_KEPT_PER_KIND]
    return hosts


def _sampled_group_sizes(groups: _HostGroups) -> frozenset[tuple[Hashable, int]]:
    """Return the key of each group of equivalent hosts, with the number of its representatives."""
    return frozenset((key, min(len(hosts), _KEPT_PER_KIND)) for key, hosts in groups.items())


def _choose_switches(
    places: Mapping[str, int], attached: Mapping[str, _HostGroups], queriers: set[str]
) -> set[str]:
    """Return the switches with hosts or a querier that represent each position in the topology."""

    def count_hosts(name: str) -> int:
        return sum(len(hosts) for hosts in attached[name].values())

    switches_per_place: Counter[int] = Counter()
    chosen = set()
    # The switches with the most hosts come first, so that the sample has enough hosts of each kind.
    for name in sorted(places, key=count_hosts, reverse=True):
        place = places[name]
        switches_per_place[place] += 1
        has_hosts_or_querier = bool(attached[name]) or name in queriers
        if has_hosts_or_querier and switches_per_place[place] <= _KEPT_PER_KIND:
            chosen.add(name)
    return chosen


def _surplus_switches(
    neighbours: Mapping[str, set[str]], needed: set[str], kinds: Mapping[str, int]
) -> list[str]:
    """Return the unneeded switches that are dead ends, or that run parallel to enough equivalent ones."""
    # Switches of one kind with the same neighbours have the same role. The needed ones are counted first.
    roles = {name: (kinds[name], frozenset(neighbours[name])) for name in neighbours}
    switches_per_role: Counter[Hashable] = Counter()
    for name, role in roles.items():
        if name in needed:
            switches_per_role[role] += 1

    surplus = []
    for name, role in roles.items():
        if name in needed:
            continue
        switches_per_role[role] += 1
        is_dead_end = len(neighbours[name]) <= 1
        if is_dead_end or switches_per_role[role] > _KEPT_PER_KIND:
            surplus.append(name)
    return surplus
