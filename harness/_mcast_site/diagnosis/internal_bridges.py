"""Recognise the Linux bridges that have no ports, and whose queries therefore stay on their host."""

from __future__ import annotations

from collections.abc import Sequence

from ..facts.hosts import Interface
from ..facts.observation import Fact
from ..facts.snooping import Snooping
from .cluster_location import cluster_host_addresses


def without_internal_queriers(facts: Sequence[Fact]) -> tuple[Fact, ...]:
    """Return the facts without the queriers of portless bridges, which cannot reach the cluster."""
    internal = _portless_bridges(facts)
    return tuple(
        fact for fact in facts if not (isinstance(fact, Snooping) and fact.querier and fact.where in internal)
    )


def _portless_bridges(facts: Sequence[Fact]) -> set[str]:
    """Return the labels of the bridges without ports, on hosts whose cluster interface is another one."""
    interfaces = [fact for fact in facts if isinstance(fact, Interface)]
    masters = {(interface.where, interface.master) for interface in interfaces}
    bridges = {(found.where, found.name) for found in interfaces if found.kind == "bridge"} - masters
    if not bridges:
        return set()
    in_use = {(address.where, address.interface) for address in cluster_host_addresses(facts)}
    hosts = {host for host, _ in in_use}
    return {f"{name} of {host}" for host, name in bridges - in_use if host in hosts}
