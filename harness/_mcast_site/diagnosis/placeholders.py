"""Replace the placeholders in a cause's confirmation command with the names in the evidence."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Iterator
from dataclasses import replace

from ..facts.cluster import ClusterLink
from ..facts.event_kinds import VRRP_EVENTS
from ..facts.host_multicast import GroupArrived, GroupJoined, HostAddress
from ..facts.hosts import Interface
from ..facts.logs import LogEvent, NodeLog, VrrpMasters
from ..facts.traffic import VrrpInUse
from ..model.hosts import is_for_guests
from .cause_types import Cause
from .causes import CAUSES_BY_KEY
from .fact_index import FactIndex
from .ranking import cited_facts

_WORD = re.compile(r"([ ;])")
_NAME = re.compile(r"\w[\w.:@-]*")
_EXAMPLE, _UNKNOWN = "eth0", "INTERFACE"


def with_real_names(cause: Cause, case: FactIndex) -> Cause:
    """Return the cause with the actual interface, nodes and group in its command, if they are known."""
    if cause.kind.command != CAUSES_BY_KEY[cause.key].command:
        return cause
    traffic = case.traffic
    if cause.kind.command == "ping NODE" and (pair := _disconnected_pair(case)):
        return replace(cause, kind=replace(cause.kind, command=f"ping {pair[1]}", at=f"on {pair[0]}"))
    link = next((site.link for site in cause.sites if site.link), "0")
    found = next((names for source in _interfaces(cause, case, link) if (names := set(source) - {""})), set())
    interface = sorted(found) if len(found) == 1 else []
    listed = {fact.name for fact in case.all(Interface)} | found
    is_misleading = cause.key.startswith("vrrp") or (bool(listed) and _EXAMPLE not in listed)
    values = {
        _EXAMPLE: interface or [_UNKNOWN if is_misleading else _EXAMPLE],
        _UNKNOWN: interface,
        "NODE...": [node.address(link) for node in traffic.nodes],
        "GROUP": [traffic.group] if traffic.nodes else [flow.group for flow in traffic.flows[:1]],
    }

    def fill(text: str) -> str:
        return "".join(
            shlex.join(values[word]) if values.get(word) and all(map(_NAME.fullmatch, values[word])) else word
            for word in _WORD.split(text)
        )

    return replace(cause, kind=replace(cause.kind, command=fill(cause.kind.command), at=fill(cause.kind.at)))


def _disconnected_pair(case: FactIndex) -> tuple[str, str] | None:
    """Return a node and a ring address that it cannot reach. The peer's name may lead to another network."""
    for link in case.all(ClusterLink):
        for name in link.lost:
            peer = case.traffic.node(name)
            if peer is not None and link.where and _NAME.fullmatch(peer.address(link.link)):
                return link.where, peer.address(link.link)
    return None


def _interfaces(cause: Cause, case: FactIndex, link: str) -> Iterator[Iterable[str]]:
    """Yield groups of candidate interfaces for a cause, starting with the most specific source."""
    hosts = {site.host for site in cause.sites if site.host}
    addresses = [fact for fact in case.all(HostAddress) if not hosts or fact.where in hosts]
    if cause.key.startswith("vrrp"):
        yield (fact.interface for fact in cited_facts(cause) if isinstance(fact, LogEvent | VrrpMasters))
        yield (e.interface for log in case.all(NodeLog) for e in log.events if e.kind in VRRP_EVENTS)
        yield (fact.interface for fact in case.all(VrrpInUse))
    else:
        if "ethtool" in cause.kind.command:
            # The address can be on a bridge or a bond, but ethtool needs the adapter.
            yield (site.interface for site in cause.sites)
        yield (case.traffic.interface(host, link) for host in {fact.where for fact in addresses})
        yield (site.interface for site in cause.sites)
        yield (fact.interface for fact in cited_facts(cause) if isinstance(fact, GroupJoined | GroupArrived))
    yield (fact.interface for fact in addresses if not is_for_guests(fact.interface))
