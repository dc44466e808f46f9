"""The assumptions under which the addresses and interfaces of the nodes count as working after a change."""

from collections.abc import Iterator, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.scenario.cluster_config.old_versions import CURRENT_VERSION
from _mcast.text import join_names
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.host_settings.defaults import resolve_bond
from _mcast_site.model.host_settings.tool_doubts import may_be_ignored, uncompared_options
from _mcast_site.model.port_trees import USUAL_ROOT_TIMERS, depends_on_root
from ..assessment import Assessment
from ..delivery import Health
from ..state import SiteState
from ..switching import AccessList
from .disabled_ipv6 import disabled_ipv6_limits
from .gateways import Gateways, PacketSize
from .host_behaviour import tool_assumptions
from .leases import default_slaac_limits, lease_limits
from .subnets import Subnets, configured_hosts, configured_nodes
from .unstarted_interfaces import unstarted_interface_limits

IPV6_ROUTER = "ipv6-router"
"""The subject of the assumption that no node uses an unseen IPv6 router. It cannot explain a failure."""
_Limit = tuple[AssumptionCode, str]


def limit_assumptions(old: Assessment, new: Assessment, source: str) -> Iterator[Assumption]:
    """Yield the limits that concern a change. ``source`` is the name of corosync.conf."""
    gateways = Gateways(old, new)
    limits = (
        *_guessed_gateways(gateways),
        *_gateway_mtus(Gateways(old, old), gateways),
        *lease_limits(old.state, new.state),
        *default_slaac_limits(old, new),
        *disabled_ipv6_limits(old, new),
        *unstarted_interface_limits(old, new),
        *_lone_addresses(Subnets(old, new)),
        *_filters(old.state, new.state),
        *_link_local_advertisements(new),
    )
    for code, reason in dict.fromkeys(limits):
        parameters = {"subject": IPV6_ROUTER} if code is AssumptionCode.HOST_ADDRESS else {}
        yield code.assumption(file=source, reason=reason).with_parameters(**parameters)
    yield from _uncompared_tools(old.state, new.state, source)
    yield from tool_assumptions(old, new, source)
    if _gains_vlan_after_assumed_delay(old.state, new.state):
        # The port has its carrier throughout, so the delay of a bond does not matter.
        yield root_timers_assumption([new.state], source, regains_carrier=False)


def root_timers_assumption(states: Sequence[SiteState], source: str, *, regains_carrier: bool) -> Assumption:
    """Return the assumption for a port that blocks for a time which an unknown root bridge sets."""
    assumption = AssumptionCode.ROOT_TIMERS.assumption(file=source, reason=USUAL_ROOT_TIMERS)
    timers_s = [(state.config.token_s, state.config.token_s + state.config.consensus_s) for state in states]
    if regains_carrier:
        timers_s += [(delay_s, delay_s) for state in states for delay_s in _updelays_s(state)]
    for shortest_s, longest_s in timers_s:
        if depends_on_root(shortest_s, longest_s):
            return assumption.with_parameters(reversed_by="forward-delay")
    return assumption


def _updelays_s(state: SiteState) -> Iterator[float]:
    for host in configured_nodes(state):
        for bond in host.device.lags.values():
            settings = resolve_bond(host.device, bond)
            yield int(settings.get("updelay") or settings.get("bond_updelay") or 0) / 1000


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


def _uncompared_tools(old: SiteState, new: SiteState, source: str) -> Iterator[Assumption]:
    """Yield the changed options of uncompared tools. Only multicast options are known to be ignored."""
    is_old_release = old.config.major_version < CURRENT_VERSION
    for host in configured_hosts(new):
        before = uncompared_options(old.hosts[host.name].device) if host.name in old.hosts else {}
        for name, options in uncompared_options(host.device).items():
            if options == before.get(name):
                continue
            reason = f"the network tool of {host.name} is assumed to apply the options of {name} as written"
            assumption = AssumptionCode.UNCOMPARED_TOOL.assumption(file=source, reason=reason)
            changed = [key for key, value in options.items() if value != before.get(name, {}).get(key)]
            ignored = [
                key for key in changed if may_be_ignored(host.device, key, is_old_release=is_old_release)
            ]
            if ignored and new.config.transport.needs_multicast:
                assumption = assumption.with_parameters(reversed_by=" ".join(ignored))
            yield assumption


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


def _link_local_advertisements(assessment: Assessment) -> Iterator[_Limit]:
    """Report each IPv6 VRRP instance that is traced with IPv4, as the model has no link-local addresses."""
    ipv6_needs = {each.need_name for each in assessment.state.shared_addresses if each.ip_version == 6}
    for need in assessment.catalogue:
        if need.name in ipv6_needs and any(each.destination.version == 4 for each in need.connections):
            reason = f"the IPv6 advertisements for the {need.title} are assumed to pass the filters"
            yield AssumptionCode.FIREWALL_RULE, reason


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
            lists.update(port.acls_in, port.acls_out)
    return lists
