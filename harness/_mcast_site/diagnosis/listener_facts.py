"""Converts the summary of ``mcast listen`` to facts: queriers, missing queriers, streams and flooded groups.

A querier counts as missing only after a full default query interval without a query. A shorter period without
queries may be a coincidence.
"""

from __future__ import annotations

from collections.abc import Iterator

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.listening.queriers import QUERY_INTERVAL_S
from _mcast.net.protocols.listening.summary import ListenerSummary, NetworkSummary
from ..facts.host_multicast import GroupCaptured, GroupFlooded
from ..facts.observation import Fact
from ..facts.snooping import Family, NoQuerier, QuerierSeen

_FAMILIES = {Dialect.IGMP: Family.IGMP, Dialect.MLD: Family.MLD}


def facts_from_summary(summary: ListenerSummary, interface: str) -> tuple[Fact, ...]:
    """Convert the summary of ``mcast listen`` to facts.

    ``interface`` is the interface on which the traffic was captured.
    """
    return (
        *(fact for network in summary.networks for fact in _network_facts(network, summary, interface)),
        *_floods(summary, interface),
        *_streams(summary, interface),
    )


def _network_facts(network: NetworkSummary, summary: ListenerSummary, interface: str) -> Iterator[Fact]:
    family, vlan = _FAMILIES[network.dialect], ".".join(map(str, network.vlans))
    if network.has_query and not network.querier_timed_out:
        for querier in network.queriers:
            if querier.general:
                yield QuerierSeen(
                    where=interface,
                    family=family,
                    address=str(querier.address),
                    vlan=vlan,
                    version=max(querier.versions),
                    own=querier.here,
                    interval_s=querier.query_interval_s or querier.every_s,
                    after_losing=querier.asked_after_losing,
                )
        return
    silent_s = summary.listened_s if network.silent_s is None else network.silent_s
    if silent_s >= QUERY_INTERVAL_S and not _is_unused_on_trunk(network, summary):
        yield NoQuerier(where=interface, family=family, vlan=vlan, heard_for_s=silent_s)


def _is_unused_on_trunk(network: NetworkSummary, summary: ListenerSummary) -> bool:
    """Return whether a network is the untagged part of a trunk whose members and data are all tagged."""
    used = {group.vlans for group in summary.groups} | {stream.vlans for stream in summary.streams}
    return not network.vlans and bool(used) and network.vlans not in used and not summary.own


def _streams(summary: ListenerSummary, interface: str) -> Iterator[Fact]:
    for stream in summary.streams:
        if stream.port:
            yield GroupCaptured(
                where=interface,
                group=str(stream.group),
                source=str(stream.source),
                datagrams=stream.received or stream.sent,
                port=stream.port,
                ttl=stream.ttl,
                is_outgoing=not stream.received,
            )


def _floods(summary: ListenerSummary, interface: str) -> Iterator[Fact]:
    packets: dict[str, int] = {}
    for stream in summary.flooded:
        packets[str(stream.group)] = packets.get(str(stream.group), 0) + stream.received
    for group, count in packets.items():
        yield GroupFlooded(where=interface, group=group, datagrams=count, interface=interface)
