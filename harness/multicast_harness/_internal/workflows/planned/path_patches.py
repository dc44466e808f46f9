"""Propose patches for broken paths that no peer shows how to repair. The caller must test them."""

from __future__ import annotations

import posixpath
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from itertools import permutations, product

from multicast_harness._internal.ingest.draft.site_network.wiring import Card
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.ingest.node_firewalls import SiteFirewalls
from multicast_harness._internal.site.changes import FilePatch
from multicast_harness._internal.site.openings import Opening, proxmox_file_rule
from multicast_harness._internal.workflows.needs.assessment import Assessment
from multicast_harness._internal.workflows.needs.catalogue import corosync_needs
from multicast_harness._internal.workflows.needs.state import SiteState, link_addresses
from multicast_harness._internal.workflows.planned.cluster import ALL_NODES
from multicast_harness._internal.workflows.planned.files import NoPatchError, PlannedFiles
from multicast_harness._internal.workflows.planned.firewalls import CLUSTER_FILE, patch_proxmox_file
from multicast_harness._internal.workflows.planned.network import patch_network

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
    """Yield rules that accept corosync's packets in each file that drops them, in one or both directions.

    Raises NoPatchError.
    """
    if not any(member.name.endswith(".fw") for member in PlannedFiles(site).members):
        return
    # A listing of the loaded rules does not show from which file a rule comes.
    configured = SiteFirewalls(site, list(state.hosts), prefer_files=True)
    firewalls = {name: configured.of(name) for name in state.firewalls}
    assessment = Assessment(replace(state, firewalls=firewalls, shared_firewall=configured.shared))
    openings: dict[str, dict[Opening, None]] = {}
    for need in corosync_needs(state):
        peers = tuple(sorted({str(connection.destination) for connection in need.connections}))
        for each in need.connections:
            place = assessment.outcome(each).place
            if place and place[0].endswith(".fw"):
                sources = peers if need.link is not None else ()
                opening = Opening(
                    version=each.destination.version,
                    protocol=each.protocol,
                    ports=(each.port,),
                    sources=sources,
                )
                openings.setdefault(place[0], {})[opening] = None
    for name, blocked in openings.items():
        for directions in (("in",), ("out",), ("in", "out")):
            files = PlannedFiles(site)
            owners = (node for node in state.files if any(own.name == name for own in files.of_host(node)))
            node, path = ("", CLUSTER_FILE) if name.endswith("cluster.fw") else (next(owners, ""), "")
            rules = [proxmox_file_rule(opening, way) for way in directions for opening in blocked]
            patch_proxmox_file(files, node or ALL_NODES, rules, path)
            file = f"host.fw on {node}" if node else posixpath.basename(name)
            yield node, f"accept the packets of corosync at the top of {file}", tuple(files.patches())
