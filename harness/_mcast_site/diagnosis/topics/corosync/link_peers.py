"""Complete the link states from ``corosync-cfgtool`` by using the configured node list.

With ``-sb``, the tool identifies nodes by their position. With ``-n``, it omits unreachable nodes.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast_site.diagnosis.traffic import Traffic, find_traffic
from _mcast_site.facts.cluster import ClusterLink
from _mcast_site.facts.hosts import KnetLink
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.traffic import BY_POSITION, ReachablePeers


def with_link_peers(facts: tuple[Fact, ...]) -> tuple[Fact, ...]:
    """Replace node positions with node IDs, and add the link states implied by the reachable peer lists."""
    listings = [fact for fact in facts if isinstance(fact, ReachablePeers)]
    if not listings and not any(map(_has_positions, facts)):
        return facts
    traffic = find_traffic(facts)
    ids = sorted((node.nodeid for node in traffic.nodes if node.nodeid.isdecimal()), key=int)
    facts = tuple(_with_ids(fact, ids) if isinstance(fact, ClusterLink) else fact for fact in facts)
    shown: dict[str, set[str]] = {}
    for fact in facts:
        if isinstance(fact, ClusterLink):
            shown.setdefault(fact.where, set()).update(fact.lost)
    states = [fact for fact in facts if isinstance(fact, KnetLink)]
    implied = (link for listing in listings for link in _implied_links(listing, traffic, ids, states))
    return (
        *facts,
        *(link for link in implied if link.where not in shown or {*link.lost} - shown[link.where]),
    )


def _has_positions(fact: Fact) -> bool:
    return isinstance(fact, ClusterLink) and any(
        node.startswith(BY_POSITION) for node in (*fact.lost, *fact.reached)
    )


def _with_ids(link: ClusterLink, ids: Sequence[str]) -> ClusterLink:
    """Identify the nodes of a link, provided that the link has one position for each configured node."""
    if not _has_positions(link) or link.size != len(ids):
        return link
    names = {f"{BY_POSITION}{position}": nodeid for position, nodeid in enumerate(ids, start=1)}
    return replace(
        link,
        lost=tuple(names.get(node, node) for node in link.lost),
        reached=tuple(names.get(node, node) for node in link.reached),
    )


def _implied_links(
    listing: ReachablePeers, traffic: Traffic, ids: Sequence[str], states: Sequence[KnetLink]
) -> Iterator[ClusterLink]:
    absent = [nodeid for nodeid in ids if nodeid not in {listing.local, *listing.peers}]
    absent = absent if listing.local in ids else []
    own = [state for state in states if state.at in listing.rows]
    numbers = dict.fromkeys(state.link for state in own) or [str(link.number) for link in traffic.links]
    for number in numbers or ("0",) if listing.peers or absent else ():
        down = [state.peer for state in own if state.link == number and not state.connected]
        listed = [state.peer for state in own if state.link == number] if own else listing.peers
        yield ClusterLink(
            where=listing.where,
            at=listing.at,
            link=number,
            lost=(*down, *absent),
            reached=tuple(peer for peer in listed if peer not in down),
            size=len(listed) + len(absent) + 1,
        )
