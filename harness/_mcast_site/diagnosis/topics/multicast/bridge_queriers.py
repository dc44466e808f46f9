"""Relate the queriers of the nodes' Linux bridges to the network that the cluster uses."""

from __future__ import annotations

from _mcast_site.diagnosis.cluster_location import cluster_host_addresses
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts.snooping import FailedQuerierHook, Snooping
from ..hosts.host_paths import ring_paths


def queries_cluster(case: FactIndex, switch: Snooping) -> bool:
    """Return whether a device has a querier, unless it is a node's bridge that cannot query the cluster."""
    return bool(switch.querier) and not (switch.linux and switch.where in case.derived(_silent_bridges))


def _silent_bridges(case: FactIndex) -> set[str]:
    """Return the bridges in other networks, and those whose running querier is off, as "NAME of HOST"."""
    paths = [] if case.traffic.flows or case.traffic.vrrp or case.traffic.vxlan else ring_paths(case)
    # A probe may have used another network than the ring.
    in_use = {(address.where, address.interface) for address in cluster_host_addresses(case.facts)}
    in_use.update((path.host.name, path.stack[0].name) for path in paths)
    silent = set()
    for host in {path.host for path in paths}:
        used: set[str] = set()
        for name, interface in host.interfaces.items():
            if (host.name, name) in in_use:
                used.update(layer.name for layer in host.stack(interface))
        for name, interface in host.interfaces.items():
            # Only a detailed listing has options, and shows which interfaces lie below an address.
            state = interface.options.get("mcast_querier")
            if state == "0" or (state is not None and name not in used):
                silent.add(f"{name} of {host.name}")
    return silent


def failed_ring_hooks(case: FactIndex) -> list[FailedQuerierHook]:
    """Return the failing querier lines in the stanzas of the interfaces that carry a ring."""
    layers: set[tuple[str, str]] = set()
    for path in ring_paths(case):
        layers.update((path.host.name, layer.name) for layer in path.stack)
    return [hook for hook in case.all(FailedQuerierHook) if (hook.where, hook.interface) in layers]
