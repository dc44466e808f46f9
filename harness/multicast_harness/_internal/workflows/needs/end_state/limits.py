"""The assumptions under which the addresses and interfaces of the nodes count as working after a change."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.site.devices import STANDARD_MTU
from multicast_harness._internal.site.host_settings.tool_doubts import uncompared_options
from multicast_harness._internal.site.port_trees import USUAL_ROOT_TIMERS
from multicast_harness._internal.text import join_names
from multicast_harness._internal.workflows.needs.assessment import Assessment
from multicast_harness._internal.workflows.needs.delivery import Health
from multicast_harness._internal.workflows.needs.end_state.gateways import Gateways, PacketSize
from multicast_harness._internal.workflows.needs.end_state.leases import lease_limits
from multicast_harness._internal.workflows.needs.end_state.subnets import (
    Subnets,
    configured_hosts,
    configured_nodes,
)
from multicast_harness._internal.workflows.needs.state import SiteState
from multicast_harness._internal.workflows.needs.switching import AccessList

_Limit = tuple[AssumptionCode, str]


def limit_assumptions(old: Assessment, new: Assessment, source: str) -> Iterator[Assumption]:
    """Yield the limits that concern a change. ``source`` is the name of corosync.conf."""
    gateways = Gateways(old, new)
    limits = (
        *_guessed_gateways(gateways),
        *_gateway_mtus(Gateways(old, old), gateways),
        *lease_limits(old.state, new.state),
        *_lone_addresses(Subnets(old, new)),
        *_filters(old.state, new.state),
        *_uncompared_tools(old.state, new.state),
    )
    for code, reason in dict.fromkeys(limits):
        yield code.assumption(file=source, reason=reason)
    if _gains_vlan_after_assumed_delay(old.state, new.state):
        yield AssumptionCode.ROOT_TIMERS.assumption(file=source, reason=USUAL_ROOT_TIMERS)


def _guessed_gateways(gateways: Gateways) -> Iterator[_Limit]:
    for _, gateway, outcome in gateways.outcomes():
        if outcome.health is Health.HEALTHY and outcome.is_guess:
            reason = f"the gateway {gateway} is assumed to be behind a described uplink, and not a lost port"
            yield AssumptionCode.NETWORK_PLACEMENT, reason


def _gateway_mtus(old: Gateways, new: Gateways) -> Iterator[_Limit]:
    """Report larger packets and narrower paths. Neither is a certain fault, because TCP negotiates a size."""
    old_sizes = dict(old.packet_sizes())
    standard = PacketSize(STANDARD_MTU, narrowest=STANDARD_MTU, widest=STANDARD_MTU)
    for (node, gateway), size in new.packet_sizes():
        before = old_sizes.get((node, gateway), standard)
        is_raised = size.sent > before.sent
        is_narrowed = size.narrowest < min(before.narrowest, size.sent)
        if is_narrowed or (size.widest < size.sent and (is_raised or size.widest < before.widest)):
            reason = (
                f"{node} sends packets of {size.sent} bytes, but the path to the gateway {gateway} "
                f"may carry only {size.narrowest}"
            )
            yield AssumptionCode.GATEWAY_MTU, reason
        elif is_raised:
            yield (
                AssumptionCode.MTU,
                f"the gateway {gateway} is assumed to receive packets of {size.sent} bytes",
            )


def _lone_addresses(subnets: Subnets) -> Iterator[_Limit]:
    for host, address in subnets.of_nodes:
        if expected := subnets.expected_subnet(host, address):
            reason = f"{address.value} of {host.name} is alone in its subnet, but other nodes use {expected}"
            yield AssumptionCode.LONE_ADDRESS, reason


def _uncompared_tools(old: SiteState, new: SiteState) -> Iterator[_Limit]:
    for host in configured_hosts(new):
        before = uncompared_options(old.hosts[host.name].device) if host.name in old.hosts else {}
        for name, options in uncompared_options(host.device).items():
            if options != before.get(name):
                reason = (
                    f"the network tool of {host.name} is assumed to apply the options of {name} as written"
                )
                yield AssumptionCode.UNCOMPARED_TOOL, reason


def _gains_vlan_after_assumed_delay(old: SiteState, new: SiteState) -> bool:
    for key, port in new.switching.ports.items():
        before = old.switching.ports.get(key)
        if (before is None or port.vlans - before.vlans) and new.switching.has_assumed_delay(port):
            return True
    return False


def _filters(old: SiteState, new: SiteState) -> Iterator[_Limit]:
    if nodes := list(_newly_filtered_nodes(old, new)):
        reason = (
            f"the firewalls and access lists are assumed to pass the other services of {join_names(nodes)}; "
            "name these services with --flow"
        )
        yield AssumptionCode.CLUSTER_TRAFFIC_ONLY, reason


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
