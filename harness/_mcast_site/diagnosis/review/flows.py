"""Reports what the diagnosis guessed about the flows of applications, and what it could not check."""

from __future__ import annotations

from collections.abc import Iterator

from _mcast_site.facts.firewall import FirewallRules
from _mcast_site.facts.flows import MembershipList
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.hosts import RouteTable, UdpSocket
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.model.flows import FlowOrigin
from ..fact_index import FactIndex
from ..flow_inference import is_housekeeping
from ..topics.firewall.flows import reply_flow
from ..topics.firewall.host_firewall import host_firewalls
from ..topics.hosts.endpoints import flow_endpoints

_RECEIVER_STATE: dict[type[Fact], str] = {
    FirewallRules: "firewall",
    MembershipList: "memberships",
    UdpSocket: "sockets",
    RouteTable: "routes",
}


def describe_flow_guesses(case: FactIndex) -> Iterator[str]:
    """Describe the assumed ports, receivers and groups."""
    traffic, ends = case.traffic, case.derived(flow_endpoints)
    if guessed := join_names(f.name for f in traffic.flows if f.origins.get("port") is FlowOrigin.GUESS):
        yield f"the port is a guess for {guessed}; specify it with --flow"
    if unknown := join_names(flow.group for flow in traffic.flows if not flow.port):
        yield f"the input does not show the port of {unknown}; specify it with --flow"
    for end in ends:
        if end.is_assumed and any(end.host.all(kind) for kind in _RECEIVER_STATE):
            yield f"{end.host.label} is assumed to be a receiver; name the hosts with from= and to= in --flow"
    is_unknown = not (traffic.flows or traffic.has_cluster or traffic.vrrp or traffic.probes)
    if is_unknown and any(fact.drops is Filtered.MULTICAST for fact in case.all(HostFilter)):
        yield "the firewall was evaluated for a sample group and port; specify the real ones with --flow"


def blocked_replies(case: FactIndex) -> Iterator[Gap]:
    """Report the firewalls that drop the unicast replies to a flow that the user is investigating.

    Connection tracking does not relate such a reply to its request. The input does not show whether the
    application expects replies, so the drop is not a cause.
    """
    for end in case.derived(flow_endpoints):
        flow, firewall = end.flow, case.derived(host_firewalls).get(end.host.name)
        may_send = end.sends or (end.receives and not flow.senders and not end.is_specified("receivers"))
        if firewall is None or not may_send or not (flow.is_specified or is_housekeeping(flow.group)):
            continue
        if drop := firewall.drop(reply_flow(case, end)):
            reason = (
                f"the firewall of {end.host.label} can drop unicast replies to {flow.name}, which service "
                "discovery needs, but a one-way stream does not"
            )
            yield Gap(kind=GapKind.INCONCLUSIVE, reason=reason, at=drop.firewall.at)


def unchecked_flow_subjects(case: FactIndex) -> Iterator[str]:
    """Yield the parts of the flows' paths that the input does not show."""
    flows, ends = case.traffic.flows, case.derived(flow_endpoints)
    named = dict.fromkeys(host for flow in flows for host in (*flow.senders, *flow.receivers))
    if absent := join_names(host for host in named if all(end.host.name != host for end in ends)):
        yield f"the state of {absent}, from which there is no output"
    for end in ends:
        missing = join_names(name for kind, name in _RECEIVER_STATE.items() if not end.host.all(kind))
        if missing and end.receives:
            yield f"the {missing} of {end.host.label}"
    if flows:
        yield "whether the applications need unicast too"
