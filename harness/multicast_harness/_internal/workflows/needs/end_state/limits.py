"""The assumptions under which the addresses of the nodes count as working after a change."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.text import join_names
from multicast_harness._internal.workflows.needs.assessment import Assessment
from multicast_harness._internal.workflows.needs.delivery import Health
from multicast_harness._internal.workflows.needs.end_state.gateways import Gateways
from multicast_harness._internal.workflows.needs.end_state.subnets import configured_nodes
from multicast_harness._internal.workflows.needs.state import SiteState
from multicast_harness._internal.workflows.needs.switching import AccessList


def address_assumptions(old: Assessment, new: Assessment, source: str) -> Iterator[Assumption]:
    """Yield the limits that concern a change. ``source`` is the name of corosync.conf."""
    guessed = set()
    for _, gateway, outcome in Gateways(old, new).outcomes():
        if outcome.health is Health.HEALTHY and outcome.is_guess:
            guessed.add(str(gateway))
    for address in sorted(guessed):
        reason = f"the gateway {address} is assumed to be behind a described uplink, and not a lost port"
        yield AssumptionCode.NETWORK_PLACEMENT.assumption(file=source, reason=reason)
    if nodes := list(_newly_filtered_nodes(old.state, new.state)):
        reason = (
            f"the firewalls and access lists are assumed to pass the other services of {join_names(nodes)}; "
            "name these services with --flow"
        )
        yield AssumptionCode.CLUSTER_TRAFFIC_ONLY.assumption(file=source, reason=reason)


def _newly_filtered_nodes(old: SiteState, new: SiteState) -> Iterator[str]:
    """Yield the nodes that get a new address behind a filter, or whose packets may meet a new access list."""
    for host in configured_nodes(new):
        old_addresses = old.hosts[host.name].addresses if host.name in old.hosts else ()
        has_new_address = not set(host.addresses).issubset(old_addresses)
        lists = _access_lists(new, host.name)
        is_filtered = bool(lists) or new.firewall(host.name) is not None
        if (has_new_address and is_filtered) or lists - _access_lists(old, host.name):
            yield host.name


def _access_lists(state: SiteState, node: str) -> set[AccessList]:
    """Return the access lists on the ports of a node, and on the links between switches."""
    lists: set[AccessList] = set()
    for port in state.switching.ports.values():
        if not port.cards or port.cards[0].host == node:
            lists.update(acl for acl in (port.acl_in, port.acl_out) if acl is not None)
    return lists
