"""Express the needs of a state as a health pattern, so that they can be compared with the evidence.

As in the membership, a connection whose result is unknown counts as working.
"""

from collections.abc import Iterator
from dataclasses import replace
from itertools import combinations

from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.net.protocols.firewall.packet import TCP, ConntrackState, Direction
from _mcast.net.wire.membership import Address
from _mcast_site.health.comparison import DEVICE, PROGRESS, RING, Aspect, HealthPattern, Property
from _mcast_site.health.symptom import Symptom, View
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.names import match_device_name
from .assessment import Assessment
from .catalogue import QUORUM, corosync_connections, corosync_needs
from .delivery import Connection, ConnectionOutcome, Health
from .membership import incompatibility
from .packets import first_packet
from .state import SiteState, cluster_nodes, is_same_config
from .unknown_queriers import entry_vlans

_Entries = Iterator[tuple[Property, bool]]


def predict_pattern(assessment: Assessment) -> HealthPattern:
    """Return the stable properties of a cluster in an assessed state."""
    state = assessment.state
    is_complete = state.running.keys() == state.files.keys()
    holds = {RING: is_complete and assessment.membership.is_whole}
    # An absent node explains an incomplete ring, but not a stall of the remaining nodes.
    lacks_only_absent = not is_complete and state.off.issuperset(state.files.keys() - state.running.keys())
    if lacks_only_absent and forms_ring(assessment):
        holds[PROGRESS] = True
    holds.update(_peers(assessment))
    for key, value in _deliveries(assessment):
        holds[key] = value and holds.get(key, True)
    return HealthPattern(holds=holds, description=_describe(assessment))


def loses_large_packets(assessment: Assessment) -> bool:
    """Return whether an MTU is too small for the packets on any link of corosync."""
    for link, connection in _connections(assessment.state):
        outcome = assessment.outcome(connection)
        if link is not None and outcome.health is Health.BROKEN and outcome.mtu:
            return True
    return False


def translating_nodes(assessment: Assessment) -> set[str]:
    """Return the nodes whose source NAT breaks a link of corosync."""
    connections = corosync_connections(assessment.state)
    return {connection.sender for connection in connections if assessment.outcome(connection).is_translated}


def possibly_excluded(assessment: Assessment) -> frozenset[str]:
    """Return the nodes that were seen without quorum, if only a lab can decide whether they have it."""
    seen = assessment.state.seen_without_quorum
    return seen if seen and assessment.needs[QUORUM].health is Health.UNKNOWN else frozenset()


def early_nodes(assessment: Assessment) -> set[str]:
    """Return the nodes that must start first, so that a new cluster shows the fault of a running one."""
    state = assessment.state
    diagnosed = state.setting.conditions.first_node
    if diagnosed and (node := match_device_name(diagnosed, list(state.running))):
        return {node}
    if state.config.transport is Transport.UDPU:
        # The joins of a node that only sends keep the other nodes from forming their first ring.
        if not assessment.membership.is_whole:
            return set(assessment.membership.quorate)
        if excluded := possibly_excluded(assessment):
            return state.running.keys() - excluded
    return translating_nodes(assessment)  # NAT does not apply to a connection that the peer has opened.


def forms_ring(assessment: Assessment) -> bool:
    """Return whether the daemons would form one working ring if all of them started in a state.

    A running ring may survive the loss of large packets, but a new one may never finish synchronising. Only
    kronosnet adapts to the MTU of its path.
    """
    adapts = assessment.state.config.transport is Transport.KNET
    return assessment.membership.is_whole and (adapts or not loses_large_packets(assessment))


def _connections(state: SiteState) -> Iterator[tuple[int | None, Connection]]:
    """Yield each connection of corosync with the number of its link, which is None for the quorum device."""
    for need in corosync_needs(state):
        for connection in need.connections:
            yield need.link, connection


def _peers(assessment: Assessment) -> _Entries:
    """Yield whether each pair of nodes stays in one membership."""
    state = assessment.state
    separated = _separated_pairs(assessment)
    for first, second in combinations(state.files, 2):
        key = Property.of_pair(Aspect.PEERS, (first, second))
        if first not in state.running or second not in state.running or {first, second} in separated:
            yield key, False
            continue
        # If only one of the two reaches a third node, corosync may exclude any of the three.
        if all(({first, node} in separated) == ({second, node} in separated) for node in state.running):
            yield key, True


def _separated_pairs(assessment: Assessment) -> set[frozenset[str]]:
    """Return the pairs of running nodes that cannot form a ring with each other."""
    state = assessment.state
    has_fault: dict[tuple[str, str], bool] = {}
    for connection in corosync_connections(state):
        ends = connection.sender, connection.receiver
        has_fault[ends] = has_fault.get(ends, False) or assessment.outcome(connection).health is Health.BROKEN
    separated = set()
    for first, second in combinations(state.running, 2):
        if any(first in members and second in members for members in assessment.membership.partitions):
            continue
        pair = frozenset((first, second))
        # A direction without any connection has a fault in its addresses.
        is_broken = has_fault.get((first, second), True) or has_fault.get((second, first), True)
        if is_broken or _are_incompatible(state.running[first], state.running[second]):
            separated.add(pair)
    return separated


def _are_incompatible(first: ClusterConfig, second: ClusterConfig) -> bool:
    return bool(incompatibility(first, second)) or cluster_nodes(first).keys() != cluster_nodes(second).keys()


def _deliveries(assessment: Assessment) -> _Entries:
    """Yield the result of each connection of corosync. A property holds if it holds in all of its entries."""
    state = assessment.state
    for link, connection in _connections(state):
        outcome = assessment.outcome(connection)
        nodes = connection.sender, connection.receiver
        is_broken = outcome.health is Health.BROKEN
        if link is None:
            yield DEVICE, not is_broken
        elif connection.group is not None:
            is_connected = not _drops_all(assessment.outcome(replace(connection, group=None)))
            yield Property(Aspect.MULTICAST, nodes), not is_broken
            # A node logs that it fails to receive messages only while the unicast token still arrives.
            yield Property(Aspect.RECEPTION, (connection.receiver,)), not (is_broken and is_connected)
        elif _drops_all(outcome):
            yield Property.of_pair(Aspect.LINK, nodes, link), False
            if outcome.place or _is_symmetric(state, connection):
                yield Property(Aspect.DIRECTION, nodes, link), False
        elif not is_broken and is_same_config(*(state.running[node] for node in nodes)):
            yield Property.of_pair(Aspect.LINK, nodes, link), True
            # A firewall may accept these packets only as replies, which requires the other direction too.
            if connection.receiver in _members_with(assessment, connection.sender):
                yield Property(Aspect.DIRECTION, nodes, link), True


def _members_with(assessment: Assessment, node: str) -> tuple[str, ...]:
    return next(members for members in assessment.membership.partitions if node in members)


def _drops_all(outcome: ConnectionOutcome) -> bool:
    return outcome.health is Health.BROKEN and not outcome.mtu


def _is_symmetric(state: SiteState, connection: Connection) -> bool:
    """Return whether a fault outside the firewalls affects both directions of a connection.

    The trace covers both directions, so it does not show in which one a route or access list fails.
    """
    if any(switch.device.acls for switch in state.switches.values()):
        return False
    sender, receiver = state.hosts[connection.sender], state.hosts[connection.receiver]
    source, destination = connection.source, connection.destination
    if source is None or not (
        _is_direct(sender, source, destination) and _is_direct(receiver, destination, source)
    ):
        return False
    sending, receiving = sender.find(source), receiver.find(destination)
    if sending is None or receiving is None:
        return True
    # A host answers ARP requests and accepts packets for its address on its other interfaces too.
    vlans = entry_vlans(state, {sender.name: sending})
    others = [own for own in receiver.addresses if own.interface != receiving.interface]
    return all(vlans.isdisjoint(entry_vlans(state, {receiver.name: own})) for own in others)


def _is_direct(host: Host, source: Address, destination: Address) -> bool:
    """Return whether a host sends straight to a neighbour, on the interface on which it also receives."""
    own, hop = host.find(source), host.next_hop(destination)
    if host.faults or hop is None or hop.address != destination:
        return False
    return own is None or own.interface == hop.interface


def tracked_properties(assessment: Assessment) -> Iterator[Property]:
    """Yield the properties that fail for new connections, but may hold as long as old ones are tracked."""
    state = assessment.state
    for link, connection in _connections(state):
        outcome = assessment.outcome(connection)
        # Connection tracking regards a flow as established only if it has replies on the same ports.
        has_replies = connection.protocol == TCP or connection.is_symmetric
        is_filtered = outcome.health is Health.BROKEN and outcome.place is not None
        if not (has_replies and is_filtered and _passes_established(state, connection)):
            continue
        nodes = connection.sender, connection.receiver
        yield RING
        if link is None:
            yield DEVICE
        else:
            yield Property.of_pair(Aspect.PEERS, nodes)
            yield Property.of_pair(Aspect.LINK, nodes, link)
            yield Property(Aspect.DIRECTION, nodes, link)


def _passes_established(state: SiteState, connection: Connection) -> bool:
    """Return whether the firewalls at both ends pass a packet of an established connection."""
    hop = state.hosts[connection.sender].next_hop(connection.destination)
    arrival = state.hosts[connection.receiver].find(connection.destination)
    if hop is None or arrival is None:
        return False
    packet = first_packet(connection, connection.source or hop.source)
    packet = replace(packet, destination=connection.destination, state=ConntrackState.ESTABLISHED)
    for host, direction, interface in (
        (connection.sender, Direction.OUT, hop.interface),
        (connection.receiver, Direction.IN, arrival.interface),
    ):
        if not state.decide(host, direction, replace(packet, interface=interface)).passes:
            return False
    return True


def _describe(assessment: Assessment) -> str:
    """Describe the memberships in the words of an observed symptom, and add the broken needs of corosync."""
    state, membership = assessment.state, assessment.membership
    views = {}
    for members in membership.partitions:
        for node in members:
            is_quorate = node in membership.quorate
            views[node] = View(members=frozenset(members), count=len(members), is_quorate=is_quorate)
    stopped = tuple(node for node in state.files if node not in state.running)
    clauses = [Symptom(size=len(state.files), views=views, stopped=stopped).describe()]
    for need in corosync_needs(state):
        result = assessment.needs.get(need.name)
        if result is not None and result.health in {Health.BROKEN, Health.UNKNOWN}:
            clauses.append(f"{result.title} is {result.health}: {result.reason.rstrip('.')}")
    return "; ".join(clauses)
