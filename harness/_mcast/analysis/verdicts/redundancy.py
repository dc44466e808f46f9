"""Finds the kronosnet links and quorum device votes that a cluster lacks at a given time."""

from dataclasses import dataclass
from itertools import permutations

from _mcast.config.cluster import Transport
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.corosync_fields import NodeConfiguration
from ..observations.history import History
from . import phrases

_MAX_GROUPS = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class DownLink:
    """A kronosnet link to ``peer`` that ``node`` considers to be down."""

    link: int
    node: str
    peer: str


def has_link_records(history: History, cluster: PlanCorosync) -> bool:
    """Return whether the run shows the state of a cluster's links.

    If a run has no link records, no link is considered to have come up. The exception is a run in which nodes
    formed a ring together; its link states are unknown.
    """
    if Transport.KNET not in cluster.transports:
        return False
    if history.tools.knet.has_links(cluster.number):
        return True
    return not any(
        history.clusters.together_s(cluster.number, node, peer)
        for node, peer in permutations(cluster.hosts, 2)
    )


def uses_links(history: History, cluster: PlanCorosync, at_s: float) -> bool:
    """Return whether a cluster uses kronosnet at ``at_s``. Later files can change its transport."""
    if not cluster.has_later_files:
        return cluster.transport is Transport.KNET
    current = history.clusters.as_configured(cluster, at_s)
    return any(current.on(node).transport is Transport.KNET for node in running_nodes(history, cluster, at_s))


def down_links(history: History, cluster: PlanCorosync, at_s: float) -> list[DownLink]:
    """Return the configured links that are down between the nodes that run corosync at ``at_s``."""
    log, running = history.clusters, running_nodes(history, cluster, at_s)
    applied = {node: log.configurations(cluster, node, at_s) for node in running}
    ids = {
        node: (files[0].node_id if files else cluster.installed_ids[node]) for node, files in applied.items()
    }

    def has_link(file: NodeConfiguration, link: int, peer: str) -> bool:
        is_listed = not ids[peer] or ids[peer] in file.listed_ids
        numbers = (known.number for known in file.knet.links)
        return file.transport is Transport.KNET and is_listed and link in numbers

    def is_down(link: int, node: str, peer: str) -> bool:
        files = applied[node]
        if not (has_link(files[-1], link, peer) if files else link in initial):
            return False
        up_s = link_up_since_s(history, cluster, DownLink(link=link, node=node, peer=peer), at_s)
        if up_s is None:
            return True
        # Kronosnet may not log the removal of a link, so a record from before a removal is obsolete.
        return any(file.at_s > up_s and not has_link(file, link, peer) for file in files)

    initial = {link.number for link in cluster.knet.links}
    return [
        DownLink(link=link.number, node=node, peer=peer)
        for link in log.as_configured(cluster, at_s).knet.links
        for node, peer in permutations(running, 2)
        if is_down(link.number, node, peer)
    ]


def link_up_since_s(history: History, cluster: PlanCorosync, link: DownLink, at_s: float) -> float | None:
    """Return the time at which a node has logged that a link is up, or None if it is down at ``at_s``."""
    changes = history.tools.knet.link_changes(cluster.number, link.node, link.peer, link.link, at_s)
    is_up = changes and changes[-1].up and history.clusters.survives(changes[-1], at_s)
    return changes[-1].at_s if is_up else None


def describe_down_links(down: list[DownLink]) -> list[str]:
    """Describe each link that is down, starting with the node that has lost the most peers on it."""
    found = []
    for link in dict.fromkeys(item.link for item in down):
        peers: dict[str, list[str]] = {}
        for item in (item for item in down if item.link == link):
            for node, peer in ((item.node, item.peer), (item.peer, item.node)):
                if peer not in peers.setdefault(node, []):
                    peers[node].append(peer)
        groups = []
        while any(peers.values()):
            node = max(peers, key=lambda name: len(peers[name]))
            lost = peers.pop(node)
            groups.append(f"from {node} to {phrases.listed(lost)}")
            for peer in lost:
                peers[peer].remove(node)
        if len(groups) > _MAX_GROUPS:
            groups[_MAX_GROUPS - 1 :] = ["between other nodes"]
        found.append(f"link {link} is down {', and '.join(groups)}")
    return found


def without_device_vote(history: History, cluster: PlanCorosync, at_s: float) -> list[str]:
    """Return the running nodes that have a quorum device but do not have its vote at ``at_s``."""
    log = history.clusters
    current = log.as_configured(cluster, at_s)

    def lacks_vote(node: str) -> bool:
        own, state = current.on(node), log.quorum(cluster.number, node, at_s)
        if own.quorum.device is None or state is None:
            return False
        members = log.members(cluster.number, node, at_s) or (node,)
        return state.votes <= sum(own.votes[cluster.hosts.index(member)] for member in members)

    return list(filter(lacks_vote, running_nodes(history, cluster, at_s)))


def running_nodes(history: History, cluster: PlanCorosync, at_s: float) -> list[str]:
    """Return the nodes that have started corosync by ``at_s``, and that no step has stopped."""
    log = history.clusters
    return [node for node in cluster.hosts if log.is_running(node, at_s) and cluster.start_of(node) <= at_s]
