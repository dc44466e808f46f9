"""The rules for keepalived's errors: discarded and unsent advertisements, and failures of tracked objects."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from _mcast.algorithms import group_by
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Graded
from _mcast_site.diagnosis.incidents.types import Timeline
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.event_kinds import EventKind, VrrpError
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.text import name_nodes
from ..corosync.log_findings import describe
from .outages import DAY_S, Outage, find_outages, harmless_places, is_recent, recent_events

_SETTINGS, _DISCARDED = "vrrp-settings-differ", "vrrp-advert-invalid"
_FIREWALL, _UNSENT = "host-firewall-vrrp", "vrrp-send-failed"
_CHECK = "vrrp-check-failed"
_MIN_REPEATS = 3
"""The number of lost advertisements after which a backup takes over."""


class _Meaning(NamedTuple):
    """The cause that an error indicates. ``{}`` in the title is replaced with the routers that logged it."""

    cause: str
    weight: Weight
    title: str = ""
    remedy: str = ""


def _differs(setting: str) -> _Meaning:
    title = f"the VRRP {setting} on {{}} differs from that of another router with the same router ID"
    return _Meaning(_SETTINGS, Weight.PROVES, title)


_MEANINGS: dict[str, _Meaning] = {
    VrrpError.PASSWORD: _differs("password (auth_pass)"),
    VrrpError.AUTHENTICATION: _differs("authentication (auth_type or auth_pass)"),
    VrrpError.INTERVAL: _differs("advertisement interval (advert_int)"),
    VrrpError.VERSION: _differs("version"),
    VrrpError.ADDRESSES: _differs("address list (virtual_ipaddress)"),
    VrrpError.PEERS: _differs("peer list (unicast_peer)"),
    VrrpError.OWNER: _Meaning(
        _SETTINGS,
        Weight.PROVES,
        "{} and another router both claim to own the virtual address",
        "give priority 255 to at most one router",
    ),
    VrrpError.ROUTER_ID: _Meaning(
        _SETTINGS,
        Weight.SUGGESTS,
        "{} receives another virtual_router_id, from a misconfigured peer or from an unrelated group",
    ),
    VrrpError.OWN_ADDRESS: _Meaning(
        _DISCARDED,
        Weight.SUGGESTS,
        "another router uses the source address of {}, or the network returns its own advertisements",
        "give each router its own source address, or remove the loop or hairpin port",
    ),
    VrrpError.TTL: _Meaning(
        _DISCARDED,
        Weight.POINTS,
        "advertisements reach {} with the wrong TTL, because they cross a router or the sender changes it",
        "connect the routers to one subnet, or set unicast_peer on both and allow for the hops in min_ttl",
    ),
    VrrpError.CHECKSUM: _Meaning(
        _DISCARDED,
        Weight.SUGGESTS,
        "the sender calculates the checksum differently from {}, or NAT or corruption alters the packets",
        "run the same keepalived version and checksum options on both routers, and exempt VRRP from NAT",
    ),
    VrrpError.MALFORMED: _Meaning(
        _DISCARDED,
        Weight.SUGGESTS,
        "{} receives malformed advertisements, possibly from CARP or from a router with other VRRP settings",
        "give an unrelated sender another router ID, or a peer the same version and authentication",
    ),
    VrrpError.REPLAY: _Meaning(
        _DISCARDED,
        Weight.SUGGESTS,
        "authenticated advertisements reach {} twice, or the routers' counters or clocks are out of step",
        "remove any duplication of packets, synchronise the clocks, and restart keepalived on both routers",
    ),
    VrrpError.FILTERED: _Meaning(
        _FIREWALL,
        Weight.POINTS,
        "the firewall of {} drops its outgoing VRRP advertisements",
        "accept IP protocol 112 in the output and postrouting chains",
    ),
    VrrpError.NO_ROUTE: _Meaning(
        _UNSENT,
        Weight.POINTS,
        "{} cannot send advertisements, because its interface, source address or route is missing",
        "restore the interface, its address and the route to each unicast_peer",
    ),
    VrrpError.NO_INTERFACE: _Meaning(
        _UNSENT,
        Weight.POINTS,
        "{} cannot send advertisements, because its interface is down or was deleted",
        "bring the interface up, and restart keepalived if the interface was recreated",
    ),
    VrrpError.NO_SOURCE: _Meaning(
        _UNSENT,
        Weight.POINTS,
        "{} cannot send advertisements, because it does not have their source address",
        "set unicast_src_ip or mcast_src_ip to an address of this router, or assign that address",
    ),
    VrrpError.INVALID: _Meaning(
        _UNSENT,
        Weight.SUGGESTS,
        "{} cannot send advertisements, possibly because its source address is missing or still tentative",
        "assign the source address before keepalived starts, and check the routes to the peers",
    ),
    VrrpError.NO_BUFFER: _Meaning(
        _UNSENT,
        Weight.SUGGESTS,
        "{} cannot send advertisements, because a transmit queue or the neighbour table is full",
        "check that the interface transmits and that every unicast_peer answers ARP",
    ),
    VrrpError.TOO_LONG: _Meaning(
        _UNSENT,
        Weight.POINTS,
        "the advertisements of {} exceed the MTU",
        "move addresses to virtual_ipaddress_excluded, or raise the MTU",
    ),
    VrrpError.NO_PRIVILEGE: _Meaning(
        _UNSENT,
        Weight.POINTS,
        "keepalived on {} is not allowed to open a raw socket",
        "grant keepalived the capabilities CAP_NET_RAW and CAP_NET_ADMIN",
    ),
    VrrpError.OTHER: _Meaning(_UNSENT, Weight.SUGGESTS),
}


def _error_weight(timeline: Timeline, event: LogEvent) -> Weight | None:
    """Return the evidence weight of an error.

    In a full log, an isolated error or a router ID that belongs to another group is not a fault.
    """
    meaning = _MEANINGS[event.detail]
    if not timeline.is_excerpt(event) and (
        event.detail == VrrpError.ROUTER_ID
        or (event.kind is EventKind.VRRP_SEND_FAILED and event.count < _MIN_REPEATS)
    ):
        return None
    # A packet that connection tracking drops produces the same error as a firewall rule.
    if event.detail == VrrpError.FILTERED and any(
        other.kind is EventKind.CONNTRACK_FULL and other.where == event.where
        for other in (*timeline.events, *timeline.unrelated)
    ):
        return Weight.SUGGESTS
    return meaning.weight


def find_errors(cause: str, case: FactIndex) -> Iterator[Graded]:
    """Find recently discarded or unsent advertisements that indicate a known cause."""
    timeline = case.timeline
    events = [
        e
        for kind in (EventKind.VRRP_REJECTED, EventKind.VRRP_SEND_FAILED)
        for e in recent_events(timeline, kind)
    ]
    harmless = harmless_places(timeline)
    events = [event for event in events if event.at not in harmless]
    for detail, own in group_by(reversed(events), lambda event: event.detail).items():
        if (meaning := _MEANINGS[detail]).cause != cause:
            continue
        title = meaning.title.format(name_nodes(sorted({event.where for event in own})))
        for event in own:
            site = None if cause == _SETTINGS else FaultSite(host=event.where)
            text = describe(timeline, event)
            finding = RuleFinding(text=text, facts=(event,), site=site, title=title, remedy=meaning.remedy)
            yield _error_weight(timeline, event), finding


def _outage_weight(timeline: Timeline, outage: Outage) -> Weight | None:
    """Return the evidence weight of an outage, based on its effect.

    A check can fail by design, for example on a standby database.
    """
    first = outage.events[0]
    has_fault = any(effect.kind is EventKind.VRRP_FAULT for effect in outage.effects)
    if outage.is_harmless or (first.kind is EventKind.VRRP_ADDRESS_LOST and not has_fault):
        return None
    if has_fault and not outage.has_ended:
        return Weight.PROVES
    if outage.effects:
        is_current = is_recent(timeline, first) or (
            not outage.has_ended and is_recent(timeline, first, DAY_S)
        )
        return Weight.POINTS if is_current else None
    is_open = timeline.is_excerpt(first) and not outage.has_ended
    return Weight.SUGGESTS if is_open or outage.blocks_start else None


def find_tracking_failures(cause: str, case: FactIndex) -> Iterator[Graded]:
    """Find failed checks or interfaces, and the state changes that they caused."""
    timeline = case.timeline
    for outage in sorted(find_outages(timeline), key=lambda outage: outage.has_ended):
        first = replace(outage.events[0], count=1)
        if (first.kind is EventKind.VRRP_CHECK_FAILED) != (cause == _CHECK):
            continue
        after = "".join(f", and then {effect.describe()}" for effect in outage.effects[:1])
        after += "; the failure ended later" * outage.has_ended
        yield (
            _outage_weight(timeline, outage),
            RuleFinding(
                text=describe(timeline, first) + after,
                facts=(*outage.events, *outage.effects),
                site=FaultSite(host=first.where, interface=first.interface),
                title=first.describe() + f" on {first.where}" * bool(first.where),
            ),
        )
