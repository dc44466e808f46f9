"""Derive the memberships, the quorum and the fencing of a cluster from the links that work."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

import networkx as nx

from _mcast.config.cluster import ClusterConfig, Program, Transport
from _mcast.net.protocols.quorum.config import QuorumConfig
from _mcast.net.protocols.quorum.settling import Rings, SettledQuorum, Voter
from _mcast.plan.workloads.quorum_rules import convert_options
from _mcast.text import join_names
from .state import SiteState, cluster_nodes

_STOPPED = SettledQuorum()


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterMembership:
    """The partitions of the running nodes, the largest first, and the nodes that fencing would reset."""

    partitions: tuple[tuple[str, ...], ...]
    quorate: frozenset[str]
    fenced: tuple[str, ...]
    votes: SettledQuorum = field(compare=False, repr=False)
    """The state of votequorum on each node, from which the next step continues."""

    @property
    def is_whole(self) -> bool:
        """Whether all running nodes form one membership that has quorum."""
        return len(self.partitions) <= 1 and not self.without_quorum

    @property
    def without_quorum(self) -> list[str]:
        """The running nodes that have no quorum, in the order of their partitions."""
        nodes: list[str] = []
        for members in self.partitions:
            nodes += [node for node in members if node not in self.quorate]
        return nodes

    @property
    def is_split_brain(self) -> bool:
        """Whether several partitions have quorum."""
        with_quorum = [members for members in self.partitions if self.quorate.intersection(members)]
        return len(with_quorum) > 1

    @property
    def problem(self) -> str:
        """A clause that states who loses quorum or its peers, or an empty string."""
        outside = self.without_quorum
        if self.is_whole:
            return ""
        if not self.quorate:
            return "all nodes lose quorum"
        if not outside:
            return "the cluster splits into parts that all have quorum"
        verb = "are" if len(outside) > 1 else "is"
        return f"{join_names(outside)} {verb} cut off and without quorum"

    @property
    def consequence(self) -> str:
        """A clause that names the nodes that would be fenced, or an empty string."""
        return f"{join_names(self.fenced)} would be fenced" if self.fenced else ""


def incompatibility(first: ClusterConfig, second: ClusterConfig) -> str:
    """Return the setting that keeps nodes with two configurations apart, or an empty string."""
    settings: dict[str, tuple[object, object]] = {
        "transport": (first.transport, second.transport),
        "encryption": ((first.knet.cipher, first.knet.hash), (second.knet.cipher, second.knet.hash)),
        "key": (first.knet.key_number, second.knet.key_number),
    }
    if first.program is Program.CMAN:  # Corosync does not compare the names, even if it encrypts.
        settings["cluster name"] = first.name, second.name
    if first.transport is not Transport.KNET:
        settings["port"] = first.port, second.port
    if first.transport.needs_multicast:
        settings["multicast group"] = first.group, second.group
    for name, (first_value, second_value) in settings.items():
        if first_value != second_value:
            return name
    return ""


def derive_membership(
    state: SiteState,
    pairs: Collection[tuple[str, str]],
    with_device: Collection[str],
    previous: ClusterMembership | None,
) -> ClusterMembership:
    """Return the membership if some pairs of nodes are connected, and some nodes reach the quorum device.

    ``previous`` is the membership before the last step. Without it, the cluster is assumed to have been
    whole once, so that wait_for_all is satisfied.
    """
    partitions = _partitions(state, pairs)
    running = [node for node in state.setting.nodes if node in state.running]
    if previous is None:
        whole_cluster = _rings(state, partitions=[running], with_device=running)
        votes = _STOPPED.advance(whole_cluster)
    else:
        votes = previous.votes
    votes = votes.advance(_rings(state, partitions, with_device))
    membership = ClusterMembership(
        partitions=tuple(partitions), quorate=votes.quorate, fenced=(), votes=votes
    )
    if not state.setting.policy or not state.can_fence:
        return membership
    fenced = {*_fenced_nodes(membership, running, state.setting.policy), *_without_peer(state, previous)}
    fenced -= state.idle_nodes
    return replace(membership, fenced=tuple(node for node in running if node in fenced))


def _without_peer(state: SiteState, previous: ClusterMembership | None) -> list[str]:
    """Return the node that diskless SBD resets because its only peer has stopped, although it has quorum.

    With two_node, SBD does not distinguish a clean stop from a failure (sbd-cluster.c).
    """
    if state.setting.policy != "sbd" or previous is None or len(state.running) != 1:
        return []
    ((node, config),) = state.running.items()
    had_peer = any(node in members and len(members) > 1 for members in previous.partitions)
    return [node] if config.two_node and had_peer else []


def _fenced_nodes(membership: ClusterMembership, running: Sequence[str], policy: str) -> tuple[str, ...]:
    """Return the running nodes that a fencing policy may reset."""
    if policy == "pacemaker" and not membership.quorate:
        return ()  # A partition without quorum fences no node.
    if policy != "proxmox" and membership.is_split_brain:
        return tuple(running)  # Pacemaker's quorate partitions race to fence each other.
    return tuple(node for node in running if node not in membership.quorate)


def _partitions(state: SiteState, pairs: Collection[tuple[str, str]]) -> list[tuple[str, ...]]:
    """Return the rings that the running nodes form, the largest first, each in the order of the node list."""
    graph: nx.Graph[str] = nx.Graph(list(pairs))
    graph.add_nodes_from(state.running)
    order = {node: index for index, node in enumerate(state.setting.nodes)}
    partitions = []
    for clique in _cliques(graph, order):
        in_order = sorted(clique, key=lambda node: order[node])
        partitions.append(tuple(in_order))
    # Of two rings of the same size, the ring with the earlier first node comes first.
    partitions.sort(key=lambda members: (-len(members), order[members[0]]))
    return partitions


def _cliques(graph: nx.Graph[str], order: Mapping[str, int]) -> Iterator[set[str]]:
    """Split the nodes into groups in which all pairs are connected, because a ring needs every pair."""
    remaining = set(graph)
    while remaining:
        clique = _reduce_to_clique(remaining, graph, order)
        remaining -= clique
        yield clique


def _reduce_to_clique(nodes: set[str], graph: nx.Graph[str], order: Mapping[str, int]) -> set[str]:
    """Leave out the node with the fewest peers, or the last of several, until all pairs are connected."""
    members = set(nodes)
    while True:
        peer_counts = {node: len(members.intersection(graph[node])) for node in members}
        fewest_peers = min(peer_counts.values())
        if fewest_peers == len(members) - 1:
            return members
        least_connected = [node for node in members if peer_counts[node] == fewest_peers]
        members.remove(max(least_connected, key=lambda node: order[node]))


def _rings(state: SiteState, partitions: Sequence[Sequence[str]], with_device: Collection[str]) -> Rings:
    """Describe the members of each partition for the quorum services."""
    # Most nodes share one configuration object, which is converted only once.
    quorum_configs: dict[int, QuorumConfig] = {}
    for config in state.running.values():
        if id(config) not in quorum_configs:
            quorum_configs[id(config)] = _quorum_config(config, state.setting.nodes)
    rings = []
    for members in partitions:
        voters = []
        for node in members:
            config = state.running[node]
            listed_nodes = list(cluster_nodes(config))
            if node not in listed_nodes:
                continue  # A reload has removed the node from its own list, so it has no votes.
            quorum_config = quorum_configs[id(config)]
            voter = Voter(
                name=node,
                node_id=quorum_config.node_ids[listed_nodes.index(node)],
                config=quorum_config,
                reaches_device=quorum_config.device is not None and node in with_device,
            )
            voters.append(voter)
        if voters:
            rings.append(tuple(voters))
    return tuple(rings)


def _quorum_config(config: ClusterConfig, all_nodes: Sequence[str]) -> QuorumConfig:
    """Return the quorum settings of a file. A node without an ID is numbered by its place in the site."""
    entries = cluster_nodes(config)
    node_ids = []
    for name, entry in entries.items():
        if entry.node_id:
            node_ids.append(entry.node_id)
        else:
            node_ids.append(all_nodes.index(name) + 1)
    return convert_options(
        replace(config.quorum, expected_votes=config.expected_votes),
        node_ids=tuple(node_ids),
        votes=tuple(entry.votes for entry in entries.values()),
        two_node=config.two_node,
    )
