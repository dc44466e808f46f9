"""Find the properties of a faulty cluster that depend on the instant at which they are recorded."""

from collections.abc import Iterator
from ipaddress import ip_network

from _mcast_site.health.comparison import Aspect, HealthPattern, Property
from ..assessment import Assessment
from ..state import SiteState, link_addresses

_MEMBERSHIPS = frozenset({Aspect.PEERS, Aspect.MEMBERSHIP})
_RESTORED_BY_QUERIES = _MEMBERSHIPS | {Aspect.RING}


def momentary_properties(
    start: Assessment, observed: HealthPattern, shown: HealthPattern, *, has_symptoms: bool
) -> Iterator[Property]:
    """Yield the observed properties that an intermittent fault of a start keeps changing.

    Both the evidence and the pattern that is ``shown`` must contain the fault. ``has_symptoms`` is true if
    the evidence has any symptom, even a past one.
    """
    if has_symptoms and start.loss_cycle_s:
        for key, holds in observed.holds.items():
            if holds and key.aspect in _RESTORED_BY_QUERIES:
                yield key

    for node, peer, link in _misaddressed_links(start.state):
        broken = Property.of_pair(Aspect.LINK, (node, peer), link)
        if observed.holds.get(broken) is False and shown.holds.get(broken) is False:
            # The other nodes reach both ends, so the order of events decides which end they exclude.
            for key in observed.holds.keys() - {Property.of_pair(Aspect.PEERS, (node, peer))}:
                is_pair_of_end = key.aspect is Aspect.PEERS and (node in key.nodes or peer in key.nodes)
                if is_pair_of_end or key.aspect in {Aspect.MEMBERSHIP, Aspect.QUORUM}:
                    yield key

    for node, link, rivals in _contested_addresses(start.state):
        if not (_has_failure(observed, node, link) and _has_failure(shown, node, link)):
            continue
        # The latest ARP reply decides where a peer sends its packets, and therefore which node is excluded.
        # A rival always keeps the packets for itself.
        certain = {Property.of_pair(Aspect.PEERS, (node, rival)) for rival in rivals}
        for key in observed.holds.keys() - certain:
            may_be_excluded = key.aspect in _MEMBERSHIPS and not rivals.isdisjoint(key.nodes)
            if may_be_excluded or _concerns(key, node, link):
                yield key


def _misaddressed_links(state: SiteState) -> Iterator[tuple[str, str, int]]:
    """Yield the node, the peer and the link of each wrong neighbour entry or route for one ring address."""
    for node, host in state.powered_hosts.items():
        for fault in host.faults:
            for peer, config in state.running.items():
                for link, address in link_addresses(config, peer).items():
                    if address is not None and ip_network(address) == fault.repair.network:
                        yield node, peer, link


def _contested_addresses(state: SiteState) -> Iterator[tuple[str, int, set[str]]]:
    """Yield the node and the link of each ring address that other devices have too, with these devices."""
    for node, config in state.running.items():
        for link, address in link_addresses(config, node).items():
            if address is None:
                continue
            owners = set(state.switching.address_owners.get(address, ()))
            for name, host in state.powered_hosts.items():
                if host.configuration is not None and host.find(address):
                    owners.add(name)
            if owners > {node}:
                yield node, link, owners - {node}


def _concerns(key: Property, node: str, link: int) -> bool:
    return node in key.nodes and key.link in {None, link}


def _has_failure(pattern: HealthPattern, node: str, link: int) -> bool:
    return any(not holds and _concerns(key, node, link) for key, holds in pattern.holds.items())
