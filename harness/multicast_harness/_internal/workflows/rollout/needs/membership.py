"""Derive the memberships, the quorum and the fencing of a cluster from the links that work."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace

import networkx as nx

from multicast_harness._internal.site.cluster import ClusterConfig, Program, Transport
from multicast_harness._internal.text import join_names
from multicast_harness._internal.workflows.rollout.needs.state import SiteState, cluster_nodes


@dataclass(frozen=True, slots=True, kw_only=True)
class Membership:
    """The partitions of the running nodes, the largest first, and the nodes that fencing would reset."""

    partitions: tuple[tuple[str, ...], ...]
    quorate: frozenset[str]
    fenced: tuple[str, ...]

    @property
    def is_whole(self) -> bool:
        """Whether all running nodes form one membership that has quorum."""
        return len(self.partitions) <= 1 and all(self.quorate.issuperset(each) for each in self.partitions)

    @property
    def is_split_brain(self) -> bool:
        """Whether several partitions have quorum."""
        return sum(not self.quorate.isdisjoint(members) for members in self.partitions) > 1

    @property
    def problem(self) -> str:
        """A clause that states who loses quorum or its peers, or an empty string."""
        outside = [node for each in self.partitions for node in each if node not in self.quorate]
        if self.is_whole:
            return ""
        if not self.quorate:
            return "all nodes lose quorum"
        if not outside:
            return "the cluster splits into parts that all have quorum"
        return f"{join_names(outside)} {'are' if len(outside) > 1 else 'is'} cut off and without quorum"

    @property
    def consequence(self) -> str:
        """A clause that names the nodes that would be fenced, or an empty string."""
        return f"{join_names(self.fenced)} would be fenced" if self.fenced else ""


def incompatibility(own: ClusterConfig, other: ClusterConfig) -> str:
    """Return the setting that keeps nodes with two configurations apart, or an empty string."""
    settings: dict[str, tuple[object, object]] = {
        "transport": (own.transport, other.transport),
        "encryption": ((own.knet.cipher, own.knet.hash), (other.knet.cipher, other.knet.hash)),
    }
    if own.program is Program.CMAN or (own.transport is Transport.KNET and own.knet.hash != "none"):
        settings["cluster name"] = own.name, other.name
    if own.transport is not Transport.KNET:
        settings["port"] = own.port, other.port
    if own.transport.needs_multicast:
        settings["multicast group"] = own.group, other.group
    return next((name for name, (first, second) in settings.items() if first != second), "")


def derive_membership(
    state: SiteState, pairs: Collection[tuple[str, str]], with_device: Collection[str]
) -> Membership:
    """Return the membership if the given pairs of nodes are connected, and some nodes reach the quorum
    device.
    """
    graph: nx.Graph[str] = nx.Graph(list(pairs))
    graph.add_nodes_from(state.running)
    order = {node: index for index, node in enumerate(state.setting.nodes)}
    partitions = [tuple(sorted(each, key=order.__getitem__)) for each in _cliques(graph, order)]
    partitions.sort(key=lambda each: (-len(each), order[each[0]]))
    favoured = next((each for each in partitions if not set(each).isdisjoint(with_device)), ())
    quorate: set[str] = set()
    for members in partitions:
        quorate.update(
            node
            for node in members
            if _has_quorum(state.running, node, members, members == favoured and node in with_device)
        )
    membership = Membership(partitions=tuple(partitions), quorate=frozenset(quorate), fenced=())
    policy = state.setting.policy if state.is_armed else ""
    # Pacemaker's quorate partitions race to fence each other, and a partition without quorum fences no node.
    is_race = membership.is_split_brain and policy != "proxmox"
    if not policy or (policy == "pacemaker" and not quorate):
        return membership
    fenced = (
        node for node in state.setting.nodes if node in state.running and (is_race or node not in quorate)
    )
    return replace(membership, fenced=tuple(fenced))


def _cliques(graph: nx.Graph[str], order: Mapping[str, int]) -> Iterator[set[str]]:
    """Split the nodes into groups in which all pairs are connected, because a ring needs every pair."""
    remaining = set(graph)
    while remaining:
        members = set(remaining)
        while True:
            degrees = {node: len(members.intersection(graph[node])) for node in members}
            weakest = min(members, key=lambda node: (degrees[node], -order[node]))
            if degrees[weakest] == len(members) - 1:
                break
            members.remove(weakest)
        remaining -= members
        yield members


def _has_quorum(
    running: Mapping[str, ClusterConfig], node: str, members: Collection[str], has_device: bool
) -> bool:
    """Apply the rules of votequorum(5). The nodes of a ring adopt the highest expected votes among them."""
    config = running[node]
    votes = sum(_votes(running[member], member) for member in members)
    expected = max(_expected_votes(running[member]) for member in members)
    votes += _device_votes(config) if has_device else 0
    if config.two_node and len(config.nodes) == 2 and config.quorum.device is None:
        return True
    if config.quorum.auto_tie_breaker and 2 * votes == expected:
        ids = {name: entry.node_id or 0 for name, entry in cluster_nodes(config).items()}
        choice = config.quorum.auto_tie_breaker_node
        winner = (max if choice == "highest" else min)(ids.values()) if isinstance(choice, str) else choice[0]
        return any(ids.get(member) == winner for member in members)
    return 2 * votes > expected


def _votes(config: ClusterConfig, node: str) -> int:
    entry = cluster_nodes(config).get(node)
    return entry.votes if entry else 0


def _device_votes(config: ClusterConfig) -> int:
    device = config.quorum.device
    if device is None:
        return 0
    return device.votes or (len(config.nodes) - 1 if device.algorithm == "lms" else 1)


def _expected_votes(config: ClusterConfig) -> int:
    return config.quorum.expected_votes or sum(node.votes for node in config.nodes) + _device_votes(config)
