"""Propose a second corosync link on a network that all nodes already have, as an edit of corosync.conf."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from ipaddress import IPv4Network

from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.errors import HarnessError
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.changes.planned.cluster import add_link
from _mcast_site.changes.planned.files import NoPatchError, PlannedFiles
from _mcast_site.changes.planned.folder import planned_site
from _mcast_site.ingest.draft.hosts.uplinks import ipv4_addresses, uplink_at
from _mcast_site.ingest.load import Site
from _mcast_site.model.changes import SiteChange
from _mcast_site.search.audit.model import RemedyKind
from _mcast_site.search.audit.remedies import Candidate
from ..fix_variant import imported_edits

_MAX_NETWORKS = 3
"""Each network costs an import of the site and a replay."""


def links_on_existing_networks(site: Site) -> Iterator[Candidate]:
    """Yield a remedy for each suitable network, if the cluster has only one link."""
    cluster = site.cluster
    if cluster is None or cluster.transport is not Transport.KNET:
        return
    if any([number for number, _ in node.addresses] != [0] for node in cluster.nodes):
        return
    for subnet, addresses in list(_spare_networks(site, cluster))[:_MAX_NETWORKS]:
        with suppress(NoPatchError, HarnessError):  # The files cannot be edited, or not be imported.
            files = PlannedFiles(site)
            add_link(files, cluster, 1, addresses)
            change = apply_change(SiteChange(edits=tuple(files.patches())), site)
            if not change.obstacles:
                yield Candidate(
                    kind=RemedyKind.INDEPENDENT_LINK,
                    text=f"Add corosync link 1 on the existing network {subnet}.",
                    edits=tuple(imported_edits(site, planned_site(change, site), replays=True)),
                    change=change,
                )


def _spare_networks(site: Site, cluster: ClusterConfig) -> Iterator[tuple[IPv4Network, Sequence[str]]]:
    """Yield each subnet that all nodes reach through another adapter, with the address of each node.

    Ceph's networks are omitted, because a recovery saturates them.
    """
    addresses: dict[IPv4Network, dict[int, str]] = {}
    for index, node in enumerate(cluster.nodes):
        if (used := uplink_at(site.hosts, node.address)) is None:
            return
        for _, own in ipv4_addresses(used.host.device):
            other = uplink_at([used.host], str(own.ip))
            if other is not None and other.port != used.port:
                addresses.setdefault(own.network, {}).setdefault(index, str(own.ip))
    storage = () if site.ceph is None else (*site.ceph.public_networks, *site.ceph.cluster_networks)
    for subnet, by_node in addresses.items():
        if len(set(by_node.values())) == len(cluster.nodes) and subnet not in storage:
            yield subnet, list(by_node.values())
