"""Propose patches for broken paths that no peer shows how to repair. The caller must test them."""

import posixpath
from collections.abc import Iterator
from contextlib import suppress
from itertools import permutations, product

from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.changes import FilePatch
from _mcast_site.model.openings import Opening, proxmox_file_rule
from ..needs.catalogue import corosync_needs
from ..needs.state import SiteState, link_addresses
from .blocked_needs import dropped_packets, with_configured_firewalls
from .cluster import ALL_NODES
from .files import NoPatchError, PlannedFiles
from .firewalls import CLUSTER_FILE, patch_proxmox_file
from .network import patch_network

_Proposal = tuple[str, str, tuple[FilePatch, ...]]
"""The node, which is empty for a file of the whole cluster, the description of a change, and its patches."""


def mesh_routes(site: Site, state: SiteState) -> Iterator[_Proposal]:
    """Yield a route to each peer through each card of a routed mesh whose far end no route shows."""
    cabled = state.setting.direct_cables
    for node, peer in permutations(state.files, 2):
        addresses = state.hosts[node].addresses
        for own, address in product(addresses, link_addresses(state.config, peer).values()):
            # The cards of a routed mesh share one address.
            is_shared = sum(other.value == own.value for other in addresses) > 1
            if (
                is_shared
                and Card(node, own.interface) not in cabled
                and address
                and address in own.value.network
            ):
                files = PlannedFiles(site)
                with suppress(NoPatchError):
                    patch_network(
                        files, node, [["ip", "route", "add", str(address), "dev", own.interface]], []
                    )
                    yield node, f"route {address} through {own.interface} on {node}", tuple(files.patches())


def proxmox_rules(site: Site, state: SiteState) -> Iterator[_Proposal]:
    """Yield rules that accept corosync's packets in each file that drops them. Raises NoPatchError."""
    if not any(member.name.endswith(".fw") for member in PlannedFiles(site).members):
        return
    state = with_configured_firewalls(site, state)
    rules_by_file: dict[str, set[str]] = {}
    for need in corosync_needs(state):
        peers = tuple(sorted({str(connection.destination) for connection in need.connections}))
        for each in need.connections:
            sources = peers if need.link is not None else ()
            version = each.destination.version
            opening = Opening(version=version, protocol=each.protocol, ports=(each.port,), sources=sources)
            for drop in dropped_packets(state, [each]):
                if drop.file.endswith(".fw") and drop.packet.destination_port == each.port:
                    rule = proxmox_file_rule(opening, drop.direction.name)
                    rules_by_file.setdefault(drop.file, set()).add(rule)
    for name, rules in rules_by_file.items():
        files = PlannedFiles(site)
        owners = (node for node in state.files if any(own.name == name for own in files.of_host(node)))
        node, path = ("", CLUSTER_FILE) if name.endswith("cluster.fw") else (next(owners, ""), "")
        patch_proxmox_file(files, node or ALL_NODES, sorted(rules), path)
        file = f"host.fw on {node}" if node else posixpath.basename(name)
        yield node, f"accept the packets of corosync at the top of {file}", tuple(files.patches())
