"""Candidate changes to the firewalls of nodes: rules that accept the scenario's traffic.

A packet must be accepted by every base chain in its path, so a rule is added to each chain that drops it.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from ipaddress import ip_address, ip_interface
from itertools import pairwise, product

from _mcast.net.protocols.firewall.loading import load_ruleset
from _mcast.net.protocols.firewall.outcomes import chain_results
from _mcast.net.protocols.firewall.packet import ICMPV6, IGMP, TCP, UDP, VRRP, Direction, Packet
from _mcast.net.protocols.firewall.packet_state import FlowContext
from _mcast.net.protocols.firewall.rules import TooManyRulesError
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast.net.wire.membership import Address
from _mcast.plan.settings.firewall import read_rules, replace_typographic_characters, uses_legacy
from _mcast.plan.topology.numbering import device_names
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.sections.firewall import Firewall
from _mcast.scenario.sections.network import Nodes
from _mcast.text import join_names
from _mcast_site.model.openings import ADDRESS_RESOLUTION, ALL_GROUPS, MEMBERSHIP, ChainAddress, Opening
from .model import CandidateChange, Change, Permitted, Risk

_Sample = tuple[Packet, Direction, FlowContext]
_Place = tuple[str, str, str]
"""The family, table and name of a base chain."""

_DEFAULT_PORTS = (5404, 5405)
_IN, _OUT = (Direction.IN,), (Direction.OUT,)
_MAX_SAMPLED_HOSTS = 8
_IGMP_QUERIES_AND_REPORTS = (0x11, 0x16, 0x22)
_ALL_HOSTS = {4: ip_address("224.0.0.1"), 6: ip_address("ff02::1")}


@dataclass(frozen=True, slots=True, kw_only=True)
class _Proposal:
    """Traffic to allow through a firewall, with the destinations and ports of typical packets.

    A destination of None is the receiver's own address.
    """

    traffic: str
    permits: Permitted = Permitted.APPLICATION
    openings: tuple[Opening, ...]
    directions: tuple[Direction, ...] = _IN
    destinations: tuple[Address | None, ...]
    ports: tuple[int | None, ...] = (None,)

    @property
    def version(self) -> int:
        return self.openings[0].version


def cluster_ports(plan: Plan | None) -> tuple[int, ...]:
    """Return the UDP ports on which the clusters of a plan receive."""
    tools = (tool for tool in (plan.tools if plan else ()) if isinstance(tool, PlanCorosync))
    return tuple(
        sorted({port for tool in tools for port in (tool.port, *map(tool.port_of, tool.knet.links))})
    )


def firewall_changes(entries: Mapping[str, Nodes], plan: Plan | None) -> Iterator[CandidateChange]:
    """Propose firewall rules. Nodes with identical rules are changed together, as one change."""
    alike: dict[Firewall, list[str]] = {}
    for name, nodes in entries.items():
        if nodes.firewall is not None:
            alike.setdefault(nodes.firewall, []).append(name)
    for firewall, names in alike.items():
        nodes_text = join_names(names)
        owners = {owner for name in names for owner in device_names(name, entries[name].count)}
        rulesets = dict(_rulesets(firewall))
        filters_output = any(_filtering_chains(*pair, _OUT) for pair in product(rulesets.values(), (4, 6)))
        proposals = list(_proposals(plan, filters_output=filters_output))
        if plan is not None and filters_output:
            proposals = _join_directions(proposals, plan, owners, rulesets)
        for proposal in proposals:
            samples = () if plan is None else tuple(_samples(plan, owners, proposal))
            if changes := tuple(
                _changes(names, firewall, proposal, _chains_to_open(rulesets, proposal, samples))
            ):
                text = f"allow {proposal.traffic} in the firewall of {nodes_text}"
                yield CandidateChange(text=text, risk=Risk.NONE, changes=changes, permits=proposal.permits)


def _join_directions(
    proposals: list[_Proposal], plan: Plan, owners: set[str], rulesets: Mapping[str, Ruleset]
) -> list[_Proposal]:
    """Replace the two proposals for the UDP ports with one, if a firewall drops both directions.

    If only one direction were opened, the other would depend on connection tracking.
    """
    blocked = []
    for proposal in proposals:
        if proposal.openings[0].protocol == UDP and proposal.permits is Permitted.APPLICATION:
            unicast = tuple(_samples(plan, owners, replace(proposal, destinations=(None,))))
            if any(_dropping_chains(rulesets, unicast).values()):
                blocked.append(proposal)
    joined = list(proposals)
    for incoming, outgoing in pairwise(blocked):
        if incoming.version == outgoing.version:
            traffic = f"{incoming.traffic} in both directions"
            joined[joined.index(incoming)] = replace(incoming, traffic=traffic, directions=(*_IN, *_OUT))
            joined.remove(outgoing)
    return joined


def accept_port(entries: Mapping[str, Nodes], plan: Plan, protocol: int, port: int) -> Iterator[Change]:
    """Yield the changes with which the firewalls of nodes accept IPv4 packets to one port."""
    # A node is only the client of a TCP connection, and connection tracking accepts the replies.
    directions = _OUT if protocol == TCP else (*_IN, *_OUT)
    proposal = _ports(f"port {port}", protocol, (port,), directions, 4, ())
    for name, nodes in entries.items():
        if nodes.firewall is not None:
            samples = tuple(_samples(plan, set(device_names(name, nodes.count)), proposal))
            chains = _chains_to_open(dict(_rulesets(nodes.firewall)), proposal, samples)
            yield from _changes([name], nodes.firewall, proposal, chains)


def filtering_tables(firewall: Firewall) -> set[tuple[str, str]]:
    """Return the family and name of each table that filters the IPv4 packets of its own host."""
    tables = set()
    for _, ruleset in _rulesets(firewall):
        for family, table, _ in _filtering_chains(ruleset, 4, (*_IN, *_OUT)):
            tables.add((family, table))
    return tables


def _rulesets(firewall: Firewall) -> Iterator[tuple[str, Ruleset]]:
    """Yield the ruleset of each tool, omitting tools whose rules cannot be loaded."""
    for tool in Firewall.model_fields:
        texts = [replace_typographic_characters(text)[0] for text in getattr(firewall, tool) or ()]
        with suppress(ValueError):
            ruleset, errors = load_ruleset([command for text in texts for command in read_rules(tool, text)])
            if not errors:
                yield tool, ruleset


def _proposals(plan: Plan | None, *, filters_output: bool) -> Iterator[_Proposal]:
    streams, tools = (plan.streams, plan.tools) if plan else ((), ())
    groups = tuple(
        dict.fromkeys([*(stream.group for stream in streams), *(tool.heard_group for tool in tools)])
    )
    of_cluster = cluster_ports(plan)
    others = {stream.port for stream in streams if stream.is_udp}
    others |= {port for tool in tools if (port := getattr(tool, "port", None))}
    ports = of_cluster or tuple(sorted(others))
    traffic = "the cluster's UDP ports" if of_cluster else "the application's UDP ports"
    for version in sorted({group.version for group in groups} or {4}):
        own = tuple(group for group in groups if group.version == version)
        yield _Proposal(
            traffic="IGMP" if version == 4 else "MLD",
            permits=Permitted.MEMBERSHIP,
            openings=(MEMBERSHIP[version],),
            directions=(*_IN, *_OUT),
            destinations=(_ALL_HOSTS[version], *own),
        )
        if any(stream.protocol == VRRP for stream in streams):
            vrrp = Opening(version=version, protocol=VRRP)
            yield _Proposal(traffic="VRRP", openings=(vrrp,), destinations=(None, *own))
        multicast = _Proposal(
            traffic="multicast",
            permits=Permitted.MULTICAST,
            openings=(Opening(version=version, destinations=(ALL_GROUPS[version],)),),
            destinations=own,
            ports=ports,
        )
        yield _only_for_cluster(multicast, ports) if of_cluster and others <= set(ports) else multicast
        if ports:
            yield _ports(traffic, UDP, ports, _IN, version, own)
        if ports and filters_output:
            yield _ports(f"outgoing packets to {traffic}", UDP, ports, _OUT, version, own)
    for tool in tools:
        if isinstance(tool, PlanCorosync) and (device := tool.quorum.device) is not None:
            yield _ports("connections to qnetd", TCP, (device.port,), _IN, tool.version, ())


def _only_for_cluster(multicast: _Proposal, ports: tuple[int, ...]) -> _Proposal:
    """Limit a proposal for all multicast to a cluster's ports and to the protocols on which they depend."""
    version = multicast.version
    groups = (ALL_GROUPS[version],)
    data = [Opening(version=version, protocol=UDP, ports=(port,), destinations=groups) for port in ports]
    control = "IGMP" if version == 4 else "MLD, neighbour discovery"
    openings = (MEMBERSHIP[version], ADDRESS_RESOLUTION[version])
    return replace(multicast, traffic=f"{control} and the cluster's multicast", openings=(*data, *openings))


def _ports(
    traffic: str,
    protocol: int,
    ports: tuple[int, ...],
    directions: tuple[Direction, ...],
    version: int,
    groups: Sequence[Address],
) -> _Proposal:
    is_default = directions == _IN and set(ports) <= set(_DEFAULT_PORTS)
    spans = [_DEFAULT_PORTS] if is_default else [(port,) for port in ports]
    return _Proposal(
        traffic=traffic,
        openings=tuple(Opening(version=version, protocol=protocol, ports=span) for span in spans),
        directions=directions,
        destinations=(None, *groups),
        ports=ports,
    )


def _samples(plan: Plan, owners: set[str], proposal: _Proposal) -> Iterator[_Sample]:
    """Yield typical packets between the interfaces of the given nodes and the other hosts."""
    hosts = [host for host in plan.hosts if proposal.version == 4 or host.address6 is not None]
    local = [host for host in hosts if host.owner in owners][:_MAX_SAMPLED_HOSTS]
    for host in local:
        peers = [peer for peer in hosts if peer.owner != host.owner and peer.interface == host.interface]
        for peer, direction in product(peers[:_MAX_SAMPLED_HOSTS], proposal.directions):
            yield from _samples_between(host, peer, direction, proposal)


def _samples_between(
    host: PlanHost, peer: PlanHost, direction: Direction, proposal: _Proposal
) -> Iterator[_Sample]:
    own, other = (end.unicast_for(_ALL_HOSTS[proposal.version]) for end in (host, peer))
    source, receiver = (other, own) if direction is Direction.IN else (own, other)
    protocol = proposal.openings[0].protocol or UDP
    types = _IGMP_QUERIES_AND_REPORTS if protocol == IGMP else proposal.openings[0].message_types
    for destination, port, message_type in product(proposal.destinations, proposal.ports, types or [None]):
        packet = Packet(
            protocol=protocol,
            source=source,
            destination=destination or receiver,
            source_port=port,
            destination_port=port,
            message_type=message_type,
            interface=host.interface,
            hop_by_hop=protocol == ICMPV6,
        )
        yield packet, direction, FlowContext(own=(ip_interface(own),))


def _chains_to_open(
    rulesets: Mapping[str, Ruleset], proposal: _Proposal, samples: Sequence[_Sample]
) -> dict[str, list[_Place]]:
    """Return the chains of each tool that drop the traffic.

    A rule can depend on a property that the samples lack, such as the packet size. If no chain drops a
    sample, all input or output chains that could do so are therefore returned.
    """
    dropping = _dropping_chains(rulesets, samples)
    if any(dropping.values()):
        return dropping
    return {
        tool: _filtering_chains(rulesets[tool], proposal.version, proposal.directions) for tool in rulesets
    }


def _dropping_chains(rulesets: Mapping[str, Ruleset], samples: Sequence[_Sample]) -> dict[str, list[_Place]]:
    dropping: dict[str, list[_Place]] = {tool: [] for tool in rulesets}
    for (tool, ruleset), sample in product(rulesets.items(), samples):
        with suppress(TooManyRulesError):
            for result in chain_results(ruleset, *sample):
                if result.drop is not None and not result.chain.translates:
                    dropping[tool].append((result.family, result.table, result.chain.name))
    return dropping


def _filtering_chains(ruleset: Ruleset, version: int, directions: Sequence[Direction]) -> list[_Place]:
    """Return the input or output chains that have rules or a drop policy."""
    hooks = ["input" if direction is Direction.IN else "output" for direction in directions]
    return [
        (*ruleset.table_of(chains), chain.name)
        for hook in hooks
        for chain, chains in ruleset.base_chains(version, hook)
        if not chain.translates and (chain.rules or not chain.accepts)
    ]


def _changes(
    names: Sequence[str], firewall: Firewall, proposal: _Proposal, chains: Mapping[str, Sequence[_Place]]
) -> Iterator[Change]:
    """Yield the new rule lists, with an accept rule at the top of each of the chains."""
    for tool in (tool for tool in chains if chains[tool]):
        before: tuple[str, ...] = getattr(firewall, tool)
        program = f"{tool}-legacy" if tool != "nft" and uses_legacy(before) else tool
        rules = list(before)
        for place, opening in product(dict.fromkeys(chains[tool]), proposal.openings):
            chain = ChainAddress(program, *place)
            rules += map(chain.scenario_rule, chain.matches(opening))
        yield from ((("network", "nodes", name, "firewall", tool), json.dumps(rules)) for name in names)
