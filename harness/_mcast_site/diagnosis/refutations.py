"""Checks of findings against the evidence that could refute them, such as a counter at zero.

A refuter examines one finding. The absence of evidence refutes nothing: the counter or setting must be in the
input, belong to the same host, and cover the time of the failure.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from _mcast.algorithms import group_by
from ..facts.cluster import ClusterLink, Totem, TotemLogged
from ..facts.event_kinds import EventKind
from ..facts.firewall import FirewallRules
from ..facts.host_filters import Filtered, HostFilter
from ..facts.host_multicast import GroupJoined, ReversePathDrops
from ..facts.hosts import KnetLink, UdpCounters, UdpSocket
from ..facts.logs import LogEvent, NodeLog
from ..facts.names import join_names
from ..facts.observation import Fact
from ..facts.probes import Pinged
from ..facts.snooping import NoQuerier, RouterPorts, Snooping
from ..facts.traffic import UnicastCaptured
from .cause_types import FaultSite
from .fact_index import FactIndex
from .findings import RuleFinding
from .graded_findings import Graded
from .incidents.current_state import degraded_status
from .rule_types import Weight
from .topics.corosync.corosync_findings import agreeing_configurations, find_missing_device_votes
from .topics.corosync.planned_stops import find_missing_tie_breaker, stops_of_half
from .topics.firewall.firewalls import cited_listing
from .topics.hosts.endpoints import flow_endpoints
from .topics.hosts.host_paths import ring_paths
from .topics.hosts.host_state import HostFacts, host_states
from .topics.hosts.quality_findings import find_buffer_overflows, large_buffers
from .topics.multicast.probe_findings import find_long_loss_free_run
from .topics.multicast.switch_findings import find_active_queriers, find_flooding_switches
from .topics.vrrp.state import VirtualAddresses

_MIN_EXPLAINED_SHARE = 0.1
"""The share of a socket's drops that overflows must account for. The counters are read at different times."""
_MIN_COUNTED = 100
"""The number of packets that another rule must have counted, to show that the rules were not just zeroed."""
_MIN_COUNTED_FOR_IGMP = 10_000
"""The same for IGMP. An idle node receives a few thousand packets between two queries."""
_MIN_LARGE_BYTES = 1200
"""The payload from which a datagram of corosync counts as large."""
_MIN_PINGS = 1000
_NEGLIGIBLE_PING_LOSS = 0.002
_DEFAULT_MEMBERSHIP_LIMIT = 20


@dataclass(frozen=True, slots=True, kw_only=True)
class Objection:
    """Evidence against a finding.

    A conclusive objection removes the finding. Any other objection makes the cause merely possible.
    """

    text: str
    facts: tuple[Fact, ...]
    is_conclusive: bool = False


def find_objection(case: FactIndex, cause: str, finding: RuleFinding) -> Objection | None:
    """Return the first objection to a finding that supports the cause with the given key."""
    objections = (refute(case, finding) for refute, causes in _REFUTERS if cause in causes)
    return next(filter(None, objections), None)


def _host(case: FactIndex, finding: RuleFinding) -> HostFacts:
    """Return the host that supplied a finding's first fact. Logs use the name from the node list."""
    name, hosts = finding.facts[0].where, case.derived(host_states)
    renamed = (host for host in hosts.values() if case.traffic.name_of(host.name) == name)
    return hosts.get(name) or next(renamed, HostFacts(name, ()))


def _covers_failure(case: FactIndex, host: HostFacts) -> bool:
    """Return whether a host's counters include the failure, although a restart resets them."""
    starts = [incident.start_s for incident in case.timeline.current]
    if not starts or degraded_status(case.facts, case.traffic):
        return True
    if None in starts or not host.all(NodeLog):
        return False
    first_s, name = min(start or 0 for start in starts), case.traffic.name_of(host.name)
    return not any(
        event.kind in {EventKind.BOOT, EventKind.STARTED} and (event.time_s or 0) > first_s
        for event in case.timeline.events
        if event.where == name
    )


# --- counters --------------------------------------------------------------------------------------------


def _no_overflow_counted(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Compare a socket's drops with RcvbufErrors, which is older than any socket of its host.

    The socket also counts datagrams that fail a checksum, a socket filter or an IPsec policy.
    """
    socket, host = finding.facts[0], _host(case, finding)
    if not isinstance(socket, UdpSocket):
        return None
    versions = {4, 6} if socket.address in {"*", "::"} else {6 if ":" in socket.address else 4}
    counters = [c for c in host.all(UdpCounters) if c.is_cumulative and c.version in versions]
    if {counter.version for counter in counters} == versions:
        overflows = sum(counter.overflows for counter in counters)
        if overflows >= _MIN_EXPLAINED_SHARE * (socket.drops or 0):
            return None
        return Objection(text=f"RcvbufErrors is {overflows}", facts=tuple(counters), is_conclusive=True)
    if not any(c.overflows for c in host.all(UdpCounters)) and (large := large_buffers(host, socket)):
        text = "the receive buffer is already large, and a socket also counts drops that are not overflows"
        return Objection(text=text, facts=large)
    return None


def find_socket_discards(case: FactIndex) -> Iterator[Graded]:
    """Find sockets that drop datagrams although their receive buffer has not overflowed."""
    for weight, finding in () if case.is_healthy else find_buffer_overflows(case):
        objection = _no_overflow_counted(case, finding)
        if weight is not None and objection is not None and objection.is_conclusive:
            host = _host(case, finding)
            yield (
                min(weight, Weight.POINTS),
                replace(
                    finding,
                    text=f"{finding.text}, but {objection.text}",
                    facts=(finding.facts[0], *objection.facts),
                    title=f"{host.label} discards datagrams for a reason other than a full receive buffer",
                    remedy="",
                ),
            )


def _rule_never_matched(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that every cited firewall rule has a counter at zero in a ruleset that has counted traffic."""
    cited = [fact for fact in finding.facts if isinstance(fact, FirewallRules | HostFilter)]
    for fact in cited:
        listing = cited_listing(case, fact)
        rules = listing.rules if listing else ()
        is_igmp = isinstance(fact, HostFilter) and fact.drops in {Filtered.IGMP, Filtered.REPORTS}
        busiest = max((rule.packets or 0 for rule in rules), default=0)
        if busiest < (_MIN_COUNTED_FOR_IGMP if is_igmp else _MIN_COUNTED):
            return None
        if not any(fact.at and rule.line == fact.at.line and rule.packets == 0 for rule in rules):
            return None
        if not _covers_failure(case, case.derived(host_states)[fact.where]):
            return None
    text = (
        "the rule's counter is 0 although other rules have counted packets, so no such packet has reached it"
    )
    return Objection(text=text, facts=tuple(cited)) if cited else None


def _no_reverse_path_drops(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that rp_filter has dropped nothing, although a peer has resolved the host's address.

    The kernel does not count the ARP requests that rp_filter discards, and no packet follows such a request.
    """
    host, site = _host(case, finding), finding.site or FaultSite()
    counters = host.all(ReversePathDrops)
    if not counters or any(counter.packets or not counter.is_cumulative for counter in counters):
        return None
    paths = [path for path in ring_paths(case) if path.link == site.link]
    own = {str(path.address) for path in paths if path.host is host}
    entries = [entry for path in paths for entry in path.host.neighbours.values() if entry.address in own]
    if not any(entry.mac for entry in entries) or not _covers_failure(case, host):
        return None
    return Objection(text=f"rp_filter has dropped no packet on {host.label}", facts=tuple(counters))


def _no_heartbeat_lost(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that kronosnet lost no pings on an interface whose error counters may predate corosync."""
    host, site = _host(case, finding), finding.site or FaultSite()
    links = [link for link in host.all(KnetLink) if link.link == site.link and link.pings_sent is not None]
    for link in links:
        sent, answered = link.pings_sent or 0, link.pongs_received or 0
        if not link.connected or sent < _MIN_PINGS or sent - answered > _NEGLIGIBLE_PING_LOSS * sent:
            return None
    # Corruption affects large messages more often than pings.
    is_retransmitting = any(event.what is Totem.RETRANSMITS for event in case.totem_events)
    if not links or is_retransmitting or not _covers_failure(case, host):
        return None
    text = f"kronosnet on {host.label} has lost almost no pings on link {site.link} since it started"
    return Objection(text=text, facts=tuple(links))


def _conntrack_has_space(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that the failure continues although the connection tracking table is less than half full."""
    host = _host(case, finding)
    count, limit = host.setting("nf_conntrack_count"), host.setting("nf_conntrack_max")
    if count is None or limit is None or 2 * count.value >= limit.value or not _is_cut_off(host):
        return None
    text = f"the failure continues, but the table on {host.label} has {count.value} of {limit.value} entries"
    return Objection(text=text, facts=(count, limit))


def _is_cut_off(host: HostFacts) -> bool:
    """Return whether corosync is running on a host and reaches no peer on one of its links."""
    return any(link.lost and not link.reached for link in host.all(ClusterLink))


# --- settings --------------------------------------------------------------------------------------------


def _limit_already_raised(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect a raised igmp_max_memberships that exceeds the number of groups that a host has joined."""
    host = _host(case, finding)
    limit = host.setting("igmp_max_memberships")
    joined = {(entry.group, entry.interface) for entry in host.all(GroupJoined)}
    if limit is None or limit.value <= max(len(joined), _DEFAULT_MEMBERSHIP_LIMIT):
        return None
    text = (
        f"igmp_max_memberships is already {limit.value} on {host.label}, and the kernel returns the same "
        "error when a socket exceeds net.core.optmem_max"
    )
    return Objection(text=text, facts=(limit,))


def _configurations_agree(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that corosync still rejects packets although all nodes have the same settings and key.

    If the cluster has recovered, the files may have been corrected since the incident.
    """
    kinds = {EventKind.CRYPTO_ERROR, EventKind.FOREIGN_PACKET}
    is_logged = all(isinstance(fact, LogEvent) and fact.kind in kinds for fact in finding.facts)
    if not is_logged or not degraded_status(case.facts, case.traffic):
        return None
    text = (
        "all nodes have the same settings and authkey, so the sender is outside the cluster or has not been "
        "restarted since its files changed"
    )
    return Objection(text=text, facts=facts) if (facts := agreeing_configurations(case)) else None


def _stop_is_only_trigger(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect a deliberate stop that cost the cluster its quorum only because no tie-breaker voted."""
    stops = case.derived(stops_of_half)
    host = case.traffic.name_of(finding.site.host) if finding.site else ""
    if not any(case.traffic.name_of(stop.nodes[0]) == host for stop in stops):
        return None
    if not (find_missing_tie_breaker(case) or any(find_missing_device_votes(case))):
        return None
    triggers = tuple(stop.trigger for stop in stops)
    return Objection(text=f"{host} was stopped on purpose", facts=triggers, is_conclusive=True)


def _querier_is_active(case: FactIndex, _: RuleFinding) -> Objection | None:
    """Detect a querier that a node or a switch has seen, unless another device sees none."""
    return _from_finding(find_active_queriers(case))


def _switch_floods(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that a finding concerns only switches that report that they flood all multicast."""
    flooding = find_flooding_switches(case)
    if flooding is None or not all(isinstance(f, Snooping | NoQuerier | RouterPorts) for f in finding.facts):
        return None
    return Objection(text=flooding.text, facts=flooding.facts, is_conclusive=True)


# --- traffic that the fault would have stopped -----------------------------------------------------------


def _memberships_last(case: FactIndex, _: RuleFinding) -> Objection | None:
    """Detect a loss-free test that outlasted the membership interval and reported results for every node."""
    is_complete = len(case.nodes) >= max(len(case.traffic.nodes), 2)
    return _from_finding(find_long_loss_free_run(case)) if is_complete and not case.has_symptoms else None


def _flow_still_arrives(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that a flow reaches the hosts that drop IGMP, and that nothing shows a querier or snooping."""
    hosts = {fact.where for fact in finding.facts}
    arrivals = [fact for end in case.derived(flow_endpoints) for fact in end.arrivals if fact.where in hosts]
    if {fact.where for fact in arrivals} != hosts or case.queriers or case.snooping_switches:
        return None
    text = "the flow still arrives, and it stops only if a switch or router expires the membership"
    return Objection(text=text, facts=tuple(arrivals))


def _from_finding(finding: RuleFinding | None) -> Objection | None:
    return None if finding is None else Objection(text=finding.text, facts=finding.facts)


def _size_is_irrelevant(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that each peer that lost large pings also lost all small pings, or answered a ping as large."""
    facts: list[Fact] = []
    for lost in finding.facts:
        if not isinstance(lost, Pinged):
            return None
        runs = [run for run in case.all(Pinged) if (run.where, run.peer) == (lost.where, lost.peer)]
        smaller = [run for run in runs if run.sent and run.size < lost.size]
        contrary = [run for run in runs if run.received and run.size >= lost.size]
        contrary += [] if any(run.received for run in smaller) else smaller
        if not contrary:
            return None
        facts += contrary
    return Objection(text="other pings to the same peer do not depend on their size", facts=tuple(facts))


def _large_messages_arrive(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that the captures at both ends show the largest datagram of each socket that sends large ones.

    Only findings from corosync's messages are refuted, and only if each node that logged them was captured.
    """
    captured = case.all(UnicastCaptured)
    by_socket = group_by(captured, lambda flow: (flow.source, flow.source_port, flow.destination))
    arrived: list[UnicastCaptured] = []
    for flows in by_socket.values():
        largest = max(flow.largest for flow in flows)
        ends = {flow.where: flow for flow in flows if flow.where and flow.largest == largest}
        if largest >= _MIN_LARGE_BYTES:
            if len(ends) < 2:
                return None
            arrived += ends.values()
    hosts = {case.traffic.name_of(flow.where) for flow in arrived}
    for fact in finding.facts:
        if not isinstance(fact, TotemLogged) or case.traffic.name_of(fact.where) not in hosts:
            return None
    text = f"the captures show that datagrams of {max(flow.largest for flow in arrived)} bytes arrive"
    return Objection(text=text, facts=tuple(arrived), is_conclusive=True)


def _has_one_holder(case: FactIndex, finding: RuleFinding) -> Objection | None:
    """Detect that only one router holds each virtual address, although their logs end in the master state."""
    if not all(isinstance(fact, LogEvent) and fact.kind is EventKind.VRRP_MASTER for fact in finding.facts):
        return None
    virtual = case.derived(VirtualAddresses)
    masters = {fact.where for fact in finding.facts}
    others: dict[str, Fact] = {}
    for address in virtual.instances:
        without = virtual.hosts_without(address)
        if len(masters - without.keys()) > 1:
            return None
        others |= without
    text = f"the virtual address is not assigned on {join_names(others)}"
    return Objection(text=text, facts=tuple(others.values())) if others else None


_FIREWALLS = (
    "host-firewall-cluster-port",
    "host-firewall-qdevice",
    "host-firewall-multicast",
    "host-firewall-igmp",
    "bridged-forward-drop",
    "node-mute",
)
"""VRRP is absent, because a master receives no advertisements and a backup sends none."""
_MEMBERSHIP_FAULTS = (
    "host-firewall-igmp",
    "port-filters-igmp",
    "reports-not-understood",
    "bridge-querier-untagged",
    "bridge-shares-querier",
    "querier-in-other-vlan",
    "querier-of-other-family",
    "querier-zero-source",
)
_REFUTERS: tuple[tuple[Callable[[FactIndex, RuleFinding], Objection | None], tuple[str, ...]], ...] = (
    (_no_overflow_counted, ("receive-buffer-overflow",)),
    (_rule_never_matched, _FIREWALLS),
    (_no_reverse_path_drops, ("host-ignores",)),
    (_no_heartbeat_lost, ("interface-errors",)),
    (_conntrack_has_space, ("conntrack-full",)),
    (_limit_already_raised, ("too-many-groups",)),
    (_configurations_agree, ("crypto-mismatch", "config-mismatch")),
    (_stop_is_only_trigger, ("corosync-stopped", "node-absent")),
    (_switch_floods, ("snooping-without-querier", "switches-keep-groups-apart")),
    (_querier_is_active, ("snooping-without-querier", "switches-keep-groups-apart")),
    (_memberships_last, _MEMBERSHIP_FAULTS),
    (_flow_still_arrives, ("host-firewall-igmp",)),
    (_size_is_irrelevant, ("size-limit",)),
    (_large_messages_arrive, ("size-limit",)),
    (_has_one_holder, ("vrrp-two-masters",)),
)
"""The refuters, each with the keys of the causes to whose findings it applies."""
