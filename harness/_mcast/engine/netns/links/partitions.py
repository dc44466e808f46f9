"""Implements network partitions as nftables rules on the switch ports of the partitioned hosts.

The rules are outside the hosts' namespaces, so a host can neither notice nor remove them. No packet metadata
survives a veth link, so the rules identify a host by its MAC and IP addresses. These are read from the kernel
and kept up to date, because programs add addresses and interfaces.

A receiver's port drops frames by their source. A sender's port also drops frames by their destination, which
covers unicast from an address that is new, or that hosts on both sides have (a VRRP split brain).
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from functools import partial

from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.live_ports import by_interface
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.types.partitions import Partition
from _mcast.scenario.profiles import DataPlane
from ..linux import matches, nft
from ..linux.change_watcher import ChangeWatcher
from ..linux.interfaces import ADDRESS_CHANGES, all_addresses
from ..linux.namespaces import inside
from ..linux.nft import Base, Hook, Rule
from .fabric import Fabric
from .filters import FilterTable, InstalledTables
from .losses import drop_action

_MAC_LENGTH = 6
_SOURCES: dict[int, Rule] = {
    _MAC_LENGTH: (nft.payload(matches.MAC_SOURCE, base=Base.LINK),),
    4: (*matches.IPV4, nft.payload(matches.IPV4_SOURCE)),
    16: (*matches.IPV6, nft.payload(matches.IPV6_SOURCE)),
}
"""The expressions that load a frame's source addresses, keyed by the length of the address."""
_DESTINATIONS: dict[int, Rule] = {
    _MAC_LENGTH: (nft.payload(matches.MAC_DESTINATION, base=Base.LINK),),
    4: (*matches.IPV4, nft.payload(matches.IPV4_DESTINATION)),
    16: (*matches.IPV6, nft.payload(matches.IPV6_DESTINATION)),
}
_ANNOUNCED: dict[int, Rule] = {
    4: (*matches.ARP, nft.payload(matches.ARP_SENDER)),
    16: (*matches.NEIGHBOUR_DISCOVERY, nft.payload(matches.IPV6_SOURCE)),
}
"""The expressions that load the address that an ARP or neighbour discovery message announces."""
_AGEING_TIME = 30_000
"""The kernel's default ageing time for the MAC addresses that a bridge learns, in centiseconds."""


class Partitions:
    """The active partitions of a lab."""

    def __init__(self, plan: Plan, fabric: Fabric, loop: Loop) -> None:
        self._plan = plan
        self._fabric = fabric
        self._loop = loop
        self._active: Sequence[Partition] = ()
        self._watchers: dict[str, ChangeWatcher] = {}
        self._addresses: dict[str, frozenset[bytes]] = {}
        """The current MAC and IP addresses of each node and router."""
        self._planned = frozenset(address.packed for host in plan.hosts for address in host.ip_addresses)
        self._disconnected: Collection[str] = ()
        """The hosts whose links are all down. A host that has crashed still has its addresses."""
        self._tables = InstalledTables("partitions")
        self._live_interfaces = by_interface(plan.live_ports)
        self._floods = False

    def set(self, partitions: Sequence[Partition]) -> None:
        """Replace the active partitions. Raises HostRefusedError if the kernel lacks a required hook."""
        self._active = partitions
        if not partitions:
            self._stop_watching()
        elif not self._watchers:
            for host in self._plan.hosts:
                if not host.node:
                    self._watch(host.name)
        self._disconnected = self._find_disconnected()
        self._install()

    def follow_links(self) -> None:
        """Update the rules if a host has lost or regained its links."""
        if self._active and self._find_disconnected() != self._disconnected:
            self.set(self._active)

    def _find_disconnected(self) -> Collection[str]:
        return self._addresses.keys() - {host.owner for host in self._plan.hosts if self._is_connected(host)}

    def _is_connected(self, host: PlanHost) -> bool:
        # The port between a host and its bond stays up when the member links go down.
        ports = [link.b for link in self._plan.links_of_bond(host.name)] or [(host.switch, host.port)]
        return any(self._fabric.is_up(*port) for port in ports)

    def watch_again(self) -> None:
        """Read and watch the addresses of all hosts again, because a boot replaces a host's namespace."""
        self._stop_watching()
        self.set(self._active)

    def close(self) -> None:
        """Close all sockets, which removes the rules."""
        self._stop_watching()
        self._tables.close()

    def _watch(self, host: str) -> None:
        with inside(self._fabric.host_fd(host)):
            update = partial(self._update_addresses, host)
            self._watchers[host] = ChangeWatcher(self._loop, ADDRESS_CHANGES, update)
            self._addresses[host] = all_addresses()

    def _stop_watching(self) -> None:
        for watcher in self._watchers.values():
            watcher.close()
        self._watchers.clear()
        self._addresses.clear()

    def _update_addresses(self, host: str) -> None:
        with inside(self._fabric.host_fd(host)):
            addresses = all_addresses()
        if addresses != self._addresses[host]:
            self._addresses[host] = addresses
            self._install()

    def _install(self) -> None:
        name = self._tables.next_name()
        tables: dict[int, FilterTable] = {}
        for partition in self._active:
            for host in self._plan.hosts:
                if not any(host.owner in side for side in partition.sides):
                    continue
                for switch, port in self._ports_of(host):
                    namespace, device = self._fabric.vlan_interface(switch, port)
                    if namespace not in tables:
                        unnoticed = self._plan.switch(switch).data_plane is DataPlane.OPENVSWITCH
                        action = drop_action(unnoticed=unnoticed)
                        tables[namespace] = FilterTable(namespace, nft.NFPROTO_NETDEV, *action, name)
                    self._add_rules(tables[namespace], device, host, partition)
        self._tables.replace(tables.values(), "install a partition")
        self._flood_shared_macs()

    def _ports_of(self, host: PlanHost) -> list[tuple[str, str]]:
        """Return the ports that filter the traffic of an interface.

        An interface on a live port has a port in each VLAN that it can reach in any state of the plan.
        """
        members = self._plan.links_of_bond(host.name)
        if members and (host.switch, host.port) in self._fabric.bundles:  # the port exists only as members
            return [link.b for link in members]
        if host.name not in self._live_interfaces:
            return [(host.switch, host.port)]
        ports: list[tuple[str, str]] = []
        for switch in self._plan.switches:
            ports += ((switch.name, port.name) for port in switch.ports if port.peer == host.name)
        return ports

    def _add_rules(self, table: FilterTable, device: str, host: PlanHost, partition: Partition) -> None:
        """Add the rules of one partition for the switch port ``device``, which leads to ``host``."""
        if senders := partition.senders_to(host.owner):
            sources = self._addresses_only_of(senders, host.owner)
            # Address resolution passes, because the sender would otherwise get EHOSTUNREACH. An address that
            # has also been claimed across the partition must not attract the receiver's traffic.
            resolvable = self._planned | (sources - self._addresses[host.owner])
            exempt = _select(table, _ANNOUNCED, resolvable)
            selections = _select(table, _SOURCES, sources)
            table.attach(selections, partition.rules, Hook.NETDEV_EGRESS, device, exempt=exempt)
        # A router also sends the packets of other hosts, which the partition must not drop.
        if not host.forwards and (receivers := partition.receivers_from(host.owner)):
            selections = _select(table, _DESTINATIONS, self._addresses_only_of(receivers, host.owner))
            exempt = [matches.ARP, matches.NEIGHBOUR_DISCOVERY]
            table.attach(selections, partition.rules, Hook.NETDEV_INGRESS, device, exempt=exempt)

    def _addresses_only_of(self, hosts: Collection[str], peer: str) -> frozenset[bytes]:
        """Return the addresses of ``hosts``, except for those that ``peer`` can also find on another host."""
        separated: set[bytes] = set()
        reachable: set[bytes] = set()
        for name, addresses in self._addresses.items():
            if name in hosts:
                separated |= addresses
            elif name != peer and name not in self._disconnected:
                reachable |= addresses
        return frozenset(separated - reachable)

    def _flood_shared_macs(self) -> None:
        """Make the bridges flood unicast while several hosts have the same MAC address.

        Each side of a real partition would learn its own location for a VRRP virtual MAC address. A bridge
        that serves both sides would alternate between the locations instead.
        """
        owners = Counter(address for addresses in self._addresses.values() for address in addresses)
        floods = any(len(address) == _MAC_LENGTH and count > 1 for address, count in owners.items())
        if floods != self._floods:
            self._floods = floods
            for switch in self._plan.switches:
                if self._fabric.has_bridge(switch.name):
                    self._fabric.bridge_options(switch.name, {"ageing_time": 0 if floods else _AGEING_TIME})


def _select(table: FilterTable, fields: dict[int, Rule], addresses: Iterable[bytes]) -> list[Rule]:
    """Return one condition for each of the ``fields``, which matches if the field is among ``addresses``."""
    conditions = []
    for length, load in fields.items():
        if keys := frozenset(address for address in addresses if len(address) == length):
            conditions.append((*load, table.lookup(keys)))
    return conditions
