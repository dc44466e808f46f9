"""Evaluates the firewall listings of one host, as a single ruleset, for the flows that the host needs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, summarize_address_range
from itertools import product

from _mcast.algorithms import group_by
from _mcast.net.protocols.firewall.conditions import ALL_PORTS, Field
from _mcast.net.protocols.firewall.names import PROTOCOLS
from _mcast.net.protocols.firewall.outcomes import (
    LARGE_SIZE,
    Extent,
    RuleEffect,
    flow_drops,
    host_results,
    matched_interfaces_and_sources,
    on_possible_interfaces,
    packet_drops,
    source_translation,
)
from _mcast.net.protocols.firewall.packet import UDP, Direction, Packet
from _mcast.net.protocols.firewall.packet_state import FlowContext, IpSet
from _mcast.net.protocols.firewall.rules import TooManyRulesError, modified_fields
from _mcast.net.protocols.firewall.ruleset import ChainResult, Ruleset
from _mcast.net.wire.membership import Address
from _mcast.secrets import redact
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts.firewall import FRONT_ENDS, AddressSet, FirewallRules
from _mcast_site.facts.host_filters import Origin
from _mcast_site.model.firewall import Table, tested_ranges
from .flows import EPHEMERAL_PORT, HostFlow, Purpose

_Network = IPv4Network | IPv6Network

MAX_CANDIDATES = 16
"""The maximum number of interfaces or networks to try when a flow's interface or source is unknown."""
_NEIGHBOURS = {4: ("10.0.0.2", "192.168.0.2", "172.16.0.2", "198.51.100.2"), 6: ("fd00::2", "2001:db8::2")}
_OWN_ADDRESSES = {4: "10.0.0.3", 6: "fd00::3"}
_ENTRY_CHAINS = {"firewalld": ("INPUT_ZONES",), "ufw": ("ufw-", "ufw6-")}
"""The prefixes of the chains through which each front end receives incoming packets."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Drop:
    """A flow that a firewall drops. ``firewall`` points to the responsible line, which ``rule`` quotes.

    ``packets`` is the counter of the rule, or None if it is unknown.
    """

    flow: HostFlow
    extent: Extent
    firewall: FirewallRules
    rule: str
    chain: str
    packets: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Blocker:
    """A base chain of a ruleset that drops a flow, or may drop it.

    ``back_end`` is the suffix that selects this ruleset's variant of iptables, if the default is in doubt.
    """

    firewall: FirewallRules
    result: ChainResult
    interface: str
    back_end: str


class HostFirewalls:
    """The ruleset of one host. A table that several listings show is evaluated only once."""

    def __init__(self, listings: Sequence[FirewallRules], sets: Iterable[AddressSet] = ()) -> None:
        self._tables = [
            (fact, table)
            for fact in listings
            for table in fact.listing.tables
            if not _is_listed_elsewhere(fact, table, listings)
        ]
        self._ruleset = Ruleset({}, *(table.parsed or {} for _, table in self._tables))
        self._owners = {id(chain): pair for pair in self._tables for chain in pair[1].chains.values()}
        self._context = FlowContext(sets={fact.name: IpSet(fact.entries) for fact in sets})
        self._rules = [rule for _, table in self._tables for rule in table.parsed_rules()]

    def uses_all_of(self, fact: FirewallRules) -> bool:
        """Return whether no other listing replaces a table of the given listing."""
        return sum(owner is fact for owner, _ in self._tables) == len(fact.listing.tables)

    def modifies(self, field: Field) -> bool:
        """Return whether any rule may change a packet field."""
        return any(field in modified_fields(rule) for rule in self._rules)

    def named_ports(self) -> list[int]:
        """Return the ports that appear in the rules for UDP, and one other port."""
        ports: set[int] = set()
        for rule in self._rules:
            if rule.can_match(Field.PROTOCOL, (UDP,)):
                ports.update(*tested_ranges(rule, *ALL_PORTS))
        return [EPHEMERAL_PORT + 1, *sorted(ports - {0})]

    def drop(self, flow: HostFlow, *, is_bridged: bool = False) -> Drop | None:
        """Return the most severe drop that affects a flow, or None if the ruleset accepts the flow."""
        try:
            return self._severest_drop(
                flow, replace(self._context, is_bridged=is_bridged, is_worst_case=False)
            )
        except TooManyRulesError:
            fact = max((fact for fact, _ in self._tables), key=lambda fact: len(fact.rules))
            return Drop(
                flow=flow, extent=Extent.UNKNOWN, firewall=fact, rule="too many rules to evaluate", chain=""
            )

    def certainly_accepts(self, flow: HostFlow) -> bool:
        """Return whether all packets of a flow pass, without reaching a rule that cannot be evaluated."""
        if self._ruleset.tests_length or any(table.parsed is None for _, table in self._tables):
            return False
        try:
            by_origin = self._evaluate(flow, self._context)
        except TooManyRulesError:
            return False
        for results in by_origin.values():
            if not all(result.passes and result.unsupported is None for result in results):
                return False
        return bool(by_origin)

    def _severest_drop(self, flow: HostFlow, context: FlowContext) -> Drop | None:
        packets = list(_packets(self._ruleset, flow).values())
        if len(packets) > MAX_CANDIDATES:
            self._evaluate(flow, context)  # This raises an error if too few origins can be tried.
        routed = replace(context, routed_to=flow.routed_to)
        drop = self._first_drop(flow, flow_drops(self._ruleset, packets, _direction(flow), routed))
        if drop is None or drop.extent is Extent.UNKNOWN:
            return self._translation(flow, context) or drop
        return drop

    def drops_by_origin(
        self, flow: HostFlow, listing: FirewallRules | None = None
    ) -> dict[Origin, Drop | None]:
        """Return the effect on a flow for each interface and source network that the rules distinguish.

        Only the drops in ``listing`` count, if it is given. Raises TooManyRulesError.
        """
        found = {}
        for origin, results in self._evaluate(flow, self._context).items():
            own = [r for r in results if listing is None or self._owners[id(r.chain)][0] is listing]
            drop = self._first_drop(flow, packet_drops([own]))
            drops = None if drop and drop.extent is Extent.UNKNOWN else drop is not None
            found[replace(origin, drops=drops)] = drop
        return found

    def blockers(self, flow: HostFlow) -> Iterator[Blocker]:
        """Yield every base chain that drops small or large packets of a flow if all rate limits apply."""
        has_legacy = any(table.is_legacy for _, table in self._tables)
        context = replace(self._context, is_worst_case=True)
        packets = _packets(self._ruleset, flow)
        for size in (flow.size, LARGE_SIZE) if flow.port else (flow.size,):
            with suppress(TooManyRulesError):
                for origin, results in self._evaluate(replace(flow, size=size), context).items():
                    for result in results:
                        if result.drop is not None:
                            fact, table = self._owners[id(result.chain)]
                            yield Blocker(
                                firewall=fact,
                                result=result,
                                interface=packets[origin].interface,
                                back_end="-legacy" if table.is_legacy else "-nft" if has_legacy else "",
                            )

    def _evaluate(self, flow: HostFlow, context: FlowContext) -> dict[Origin, list[ChainResult]]:
        found = {}
        routed = replace(context, routed_to=flow.routed_to)
        for origin, packet in _packets(self._ruleset, flow).items():
            found[origin] = host_results(self._ruleset, packet, _direction(flow), routed)
        tried = max(len({origin.interface for origin in found}), len({origin.network for origin in found}))
        outcomes = {any(result.drop for result in results) for results in found.values()}
        if tried > MAX_CANDIDATES and len(outcomes) == 1:
            raise TooManyRulesError  # An interface or network that was not tried may have another outcome.
        return found

    def _first_drop(self, flow: HostFlow, effects: Iterable[RuleEffect]) -> Drop | None:
        # A rule whose counter is 0 may come after a chain that has already dropped the packets.
        drops = (self._cite(flow, effect) for effect in effects)
        return min(drops, key=lambda drop: drop.packets == 0, default=None)

    def _translation(self, flow: HostFlow, context: FlowContext) -> Drop | None:
        """Return the NAT rule that gives corosync's packets a fixed source other than the configured one."""
        if not (flow.purpose is Purpose.CLUSTER and flow.is_outgoing and flow.source):
            return None
        effects = []
        for results in self._evaluate(flow, context).values():
            effect = source_translation(results, flow.source)
            if effect is None or effect.extent is Extent.UNKNOWN:
                return None
            effects.append(effect)
        return self._first_drop(flow, effects)

    def _cite(self, flow: HostFlow, effect: RuleEffect) -> Drop:
        extent, result, rule = effect
        fact, table = self._owners[id(result.chain)]
        cited = effect.cause
        listed = table.rules[cited.line - 1]
        return Drop(
            flow=flow,
            extent=extent,
            firewall=replace(fact, at=fact.at and replace(fact.at, line=listed.line)),
            rule=redact(listed.shown or cited.text),
            chain=result.chain.name,
            packets=table.rules[rule.line - 1].packets,
        )


def host_firewalls(case: FactIndex) -> dict[str, HostFirewalls]:
    """Return the ruleset of each host that has any rules. Use it through ``case.derived``."""
    listings = group_by(case.all(FirewallRules), lambda fact: fact.where)
    return {
        host: HostFirewalls(own, (fact for fact in case.all(AddressSet) if fact.where == host))
        for host, own in listings.items()
    }


def _is_listed_elsewhere(fact: FirewallRules, table: Table, listings: Sequence[FirewallRules]) -> bool:
    """Return whether another listing shows a table in more detail.

    The status of a front end omits the built-in rules and any additions to them, which the kernel lists.
    """
    others = [known for other in listings if other.tool not in FRONT_ENDS for known in other.listing.tables]
    if fact.tool in FRONT_ENDS:
        return any(
            other.key == ("inet", fact.tool)
            or other.find(lambda rule: rule.target.startswith(_ENTRY_CHAINS[fact.tool]), "input")
            for other in others
            if other.key[0] in {table.key[0], "inet"}
        )
    return any(map(table.is_copy_of, others))


def _direction(flow: HostFlow) -> Direction:
    return Direction.OUT if flow.is_outgoing else Direction.IN


def _packets(ruleset: Ruleset, flow: HostFlow) -> dict[Origin, Packet]:
    """Return packets of a flow, trying the ruleset's values for an unknown interface or source.

    Each key has the interface pattern and the network that its packet represents.
    """
    protocol, direction = PROTOCOLS.get(flow.protocol) or int(flow.protocol), _direction(flow)
    ranges = (
        () if flow.source else matched_interfaces_and_sources(ruleset, flow.version, direction, protocol)[1]
    )
    usual_ttl = 1 if flow.purpose is Purpose.GROUP else 255 if flow.destination_port is None else 64
    destination = ip_address(flow.destination or _OWN_ADDRESSES[flow.version])
    sample = Packet(
        protocol=protocol,
        source=destination,
        destination=destination,
        source_port=flow.source_port,
        destination_port=flow.destination_port,
        message_type=flow.message_type,
        hop_by_hop=flow.protocol == "58" and flow.purpose is Purpose.GROUP,
        hops=flow.ttl or usual_ttl,
        size=flow.size,
        interface=flow.interface,
        state=flow.state,
    )
    samples = {"": sample} if flow.interface else on_possible_interfaces(ruleset, sample, direction)
    patterns = list(samples)[: MAX_CANDIDATES + 1]
    packets = {}
    for pattern, (network, source) in product(patterns, _sources(flow, ranges).items()):
        if source.version == destination.version:
            origin = Origin(drops=None, interface=pattern, network=network)
            packets[origin] = replace(samples[pattern], source=source)
    return packets


def _sources(flow: HostFlow, ranges: Iterable[tuple[int, int]]) -> dict[str, Address]:
    """Return an address in each source network of the rules. The key "" stands for all other networks."""
    if flow.source:
        return {"": ip_address(flow.source)}
    networks = list(dict.fromkeys(_networks(ranges, flow.version)))[:MAX_CANDIDATES]
    usual = ["fe80::2"] if flow.is_sample and flow.version == 6 else _NEIGHBOURS[flow.version]
    sources = {"": _first_outside([ip_address(address) for address in usual], networks)}
    for network in networks:
        margin = int(network.num_addresses > 2)
        ends = [network.network_address + margin, network.broadcast_address - margin]
        sources[str(network)] = _first_outside(ends, [n for n in networks if n.prefixlen > network.prefixlen])
    return sources


def _first_outside(addresses: Sequence[Address], networks: Sequence[_Network]) -> Address:
    """Return an address that lies in none of the networks, or else the first address."""
    return min(addresses, key=lambda address: any(address in network for network in networks))


def _networks(ranges: Iterable[tuple[int, int]], version: int) -> Iterator[_Network]:
    """Yield the IP networks within the given source address ranges that can contain unicast hosts."""
    kind = IPv4Address if version == 4 else IPv6Address
    for low, high in ranges:
        if (high < 2**32) != (version == 4):
            continue  # An inet table has rules for both versions.
        for network in summarize_address_range(kind(low), kind(high)):
            first = network.network_address
            is_special = first.is_loopback or first.is_multicast or first.is_unspecified or first.is_reserved
            # Every neighbour has a link-local address, so a rule for those applies to all neighbours.
            if not is_special and not (version == 6 and first.is_link_local):
                yield network
