"""The network state of one host, merged from all of its outputs, with the kernel's route lookup."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import fields, replace
from functools import cached_property
from ipaddress import IPv4Interface, IPv6Interface, ip_interface, ip_network
from typing import TypeVar

from _mcast.algorithms import group_by
from _mcast.config.etc_hosts import effective_entries
from _mcast_site.diagnosis.cluster_location import Address
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.host_multicast import HostAddress, KernelSetting
from _mcast_site.facts.hosts import (
    Bond,
    BridgePort,
    BridgeVlans,
    Interface,
    LinkMode,
    Neighbour,
    Route,
    RouteTable,
    RoutingRule,
)
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.traffic import NameAddress
from _mcast_site.model.hosts import HostNetwork

_F = TypeVar("_F")
Prefix = IPv4Interface | IPv6Interface
NO_ROUTE = Route(destination="", kind="missing")
"""The result of a lookup in a complete routing table that has no route to the address."""
_MAIN_RULE = RoutingRule(priority=32766, action="lookup", table="main")


class HostFacts(HostNetwork[Interface]):
    """The facts about one host, indexed by type and by interface."""

    def __init__(self, name: str, facts: Iterable[Fact]) -> None:
        self.name = name
        self._facts = group_by(facts, type)
        merged: dict[str, Interface] = {}
        self.is_ambiguous = False
        """Whether the outputs contradict each other, because they come from several hosts or times."""
        for interface in self.all(Interface):
            known = merged.get(interface.name)
            self.is_ambiguous |= known is not None and _conflict(known, interface)
            merged[interface.name] = interface if known is None else _merge(known, interface)
        super().__init__(merged.values())
        self.ports = {port.interface: port for port in reversed(self.all(BridgePort))}
        self.vlans = {port.interface: port for port in self.all(BridgeVlans)}
        self.bonds = {bond.interface: bond for bond in self.all(Bond)}
        self.neighbours = {(entry.address, entry.interface): entry for entry in self.all(Neighbour)}

    @property
    def label(self) -> str:
        """The name of the host for use in a sentence."""
        return self.name or "the host"

    def all(self, kind: type[_F]) -> list[_F]:
        """Return the host's facts of one type."""
        return [fact for fact in self._facts.get(kind, ()) if isinstance(fact, kind)]

    @cached_property
    def addresses(self) -> dict[Address, tuple[Interface, Prefix]]:
        """Maps each assigned address to its interface and prefix. A working interface takes precedence.

        An interface can have the same address with several prefix lengths. The largest subnet then applies,
        because the kernel has a route for each of them.
        """
        addresses = {}
        for link in sorted(self.interfaces.values(), key=lambda interface: interface.is_working):
            prefixes = [ip_interface(text) for text in link.addresses or ()]
            largest: dict[Address, Prefix] = {}
            for prefix in prefixes:
                earlier = largest.get(prefix.ip)
                if earlier is None or prefix.network.prefixlen < earlier.network.prefixlen:
                    largest[prefix.ip] = prefix
            for address, prefix in largest.items():
                addresses[address] = (link, prefix)
        return addresses

    @property
    def lists_all_addresses(self) -> bool:
        """Whether the input has a complete address listing, which begins with the loopback interface."""
        listed = [interface.addresses is not None for interface in self.interfaces.values()]
        return "lo" in self.interfaces and len(listed) > 1 and all(listed) and bool(self.addresses)

    @cached_property
    def names(self) -> dict[str, NameAddress]:
        """Maps each host name to the entry that the resolver prefers, among those of its first IP version."""
        facts = self.all(NameAddress)
        preferred: dict[str, NameAddress] = {}
        for entry in effective_entries(f"{fact.address} {fact.name}" for fact in facts).values():
            preferred.setdefault(entry.name, facts[entry.line - 1])
        return {fact.name: preferred.get(fact.name.lower(), fact) for fact in facts}

    @cached_property
    def addressed(self) -> frozenset[str]:
        """The names of the interfaces that have an address according to any output or configuration."""
        listed = (name for name, interface in self.interfaces.items() if interface.addresses)
        return frozenset((*listed, *(fact.interface for fact in self.all(HostAddress))))

    def dead_interfaces(self) -> Iterator[tuple[str, Fact, str]]:
        """Yield the name, fact and state of each interface that is down or has no carrier."""
        for name, interface in self.interfaces.items():
            if not interface.is_working and name != "lo":
                yield name, interface, interface.state
        for mode in self.all(LinkMode):
            known = self.interfaces.get(mode.interface)
            if mode.detected is False and (known is None or known.is_working):
                yield mode.interface, mode, "detects no link"

    def resolve(self, name: str) -> Address | None:
        """Resolve an IP address or host name as this host would. Return None if the name is unknown."""
        return next(iter(parse_ip_address(self.names[name].address if name in self.names else name)), None)

    def setting(self, name: str, interface: str = "") -> KernelSetting | None:
        """Return a sysctl setting.

        For an interface, return the higher of its own value and the ``all`` value.
        """
        matching = (
            s for s in self.all(KernelSetting) if s.name == name and s.interface in {"", "all", interface}
        )
        return max(matching, key=lambda setting: setting.value, default=None)

    def route(self, target: Address, source: Address | None) -> tuple[Route, Fact] | None:
        """Return the route to an address and the fact that contains it, or None if it is unknown."""
        tables = self.all(RouteTable)
        complete = [table for table in tables if table.version == target.version]
        for rule in sorted((*self.all(RoutingRule), _MAIN_RULE), key=lambda rule: rule.priority):
            if not (_covers(rule.destination, target) and _covers(rule.source, source)):
                continue
            if rule.action != "lookup" and not rule.is_conditional:
                return Route(destination=rule.destination, kind=rule.action), rule
            best = max(self._matching(rule.table, target), key=lambda match: match[0], default=None)
            is_listed = rule.table == "main" or any(table.all_tables for table in complete)
            if not is_listed or (best is not None and rule.is_conditional and rule.table != "main"):
                return None
            if best is not None and best[1].kind != "throw" and not rule.is_conditional:
                # An excerpt may omit a more specific route.
                return best[1:] if complete or best[1].kind != "unicast" else None
        return (NO_ROUTE, complete[0]) if complete else None

    def _matching(self, name: str, target: Address) -> Iterator[tuple[tuple[int, int], Route, RouteTable]]:
        for length, networks in self._routes.get((name, target.version), {}).items():
            for route, table in networks.get(int(target) >> (target.max_prefixlen - length), ()):
                yield (length, -route.metric), route, table

    @cached_property
    def _routes(self) -> dict[tuple[str, int], dict[int, dict[int, list[tuple[Route, RouteTable]]]]]:
        """The routes, indexed by table and IP version, then by prefix length, then by network prefix."""
        index: dict[tuple[str, int], dict[int, dict[int, list[tuple[Route, RouteTable]]]]] = {}
        for table in self.all(RouteTable):
            for route in table.routes:
                network = ip_network(route.destination)
                bits = int(network.network_address) >> (network.max_prefixlen - network.prefixlen)
                lengths = index.setdefault((route.table, network.version), {})
                lengths.setdefault(network.prefixlen, {}).setdefault(bits, []).append((route, table))
        return index


def host_states(case: FactIndex) -> dict[str, HostFacts]:
    """Group the facts by host. Use it through ``case.derived``."""
    groups = group_by(case.facts, lambda fact: fact.where)
    return {name: HostFacts(name, facts) for name, facts in groups.items()}


def _covers(prefix: str, address: Address | None) -> bool:
    return not prefix or (address is not None and address in ip_network(prefix))


def _conflict(one: Interface, other: Interface) -> bool:
    has_other_mac = bool(one.mac and other.mac) and one.mac != other.mac
    has_other_mtu = bool(one.mtu and other.mtu) and one.mtu != other.mtu
    return has_other_mac or has_other_mtu


def _merge(known: Interface, other: Interface) -> Interface:
    """Fill the unknown fields of an interface from another listing."""
    missing = [field.name for field in fields(known) if getattr(known, field.name) in (None, "", (), {})]
    if other.options and not known.options:
        missing += ("kind", "vlan")  # A listing without details only guesses these from the name.
    added = {name: value for name in missing if (value := getattr(other, name)) is not None}
    return replace(known, **added) if added else known
