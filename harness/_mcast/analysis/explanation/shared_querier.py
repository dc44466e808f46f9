"""Explanations for a Linux bridge that has one querier state for all VLANs.

The bridge stops flooding multicast in every VLAN as soon as it knows of any querier. This includes the
bridge's built-in querier, which sends untagged queries. The explanations are derived from the queries
recorded in all VLANs, so they also work for a real Linux bridge, which does not record why its tables change.
"""

from collections.abc import Iterator

from _mcast.scenario.source.duration import text as seconds
from ..observations.model import Igmp
from ..observations.phrases import format_time
from .path import path_between
from .reasons import Evidence, root_cause
from .subject import TracedDatagram

_RULE = "mcast_vlan_snooping is off"


def explain_pruning_without_queries(case: TracedDatagram, switch: str) -> tuple[Evidence, ...]:
    """Explain that a bridge stopped flooding multicast because of queries that never reach the receiver.

    Return an empty tuple if this explanation does not apply.
    """
    config = case.behaviour(switch)
    if config is None or config.vlan_snooping or not case.tables(switch).querier:
        return ()
    lives_s = config.membership_interval_s
    queried_s = _last_query_to_receiver(case, switch)
    if queried_s is not None and (not lives_s or case.at_s - queried_s < lives_s):
        return ()
    planned = case.network.switches[switch]
    here = f"VLAN {planned.vlan}"
    shared = root_cause(f"{planned.chassis} has one querier state for all VLANs", _RULE)
    expiry = f"after {seconds(lives_s)}" if lives_s else "and are not renewed"
    elected = _elected_query(case, switch)
    if elected is None:
        if config.effective_querier() is None or not (untagged := explain_untagged_queries(case, switch)):
            return ()
        effect = f"its own querier makes it stop flooding {here}"
        expire = f"the memberships in {here} therefore expire {expiry}"
        return shared, root_cause(effect), untagged, root_cause(expire, includes_effect=True)
    if elected.switch == switch:
        return ()
    there = f"VLAN {case.network.switches[elected.switch].vlan}"
    origin = _sending_switch(case, elected)
    sender = case.network.switches[origin].chassis if origin else _name(case, elected.source)
    origin_config = case.behaviour(origin) if origin else None
    is_untagged = origin_config is not None and not origin_config.vlan_snooping
    lack = "which has no querier" if queried_s is None else "which no longer receives queries"
    silences = " silences its own querier and" if config.effective_querier() is not None else ""
    if is_untagged or silences:
        lack = f"where no query reaches {case.receiver}"
    reasons = [
        shared,
        root_cause(
            f"a query from {sender} in {there}{silences} makes it stop "
            f"flooding {here}, {lack}, so the memberships there expire {expiry}",
            includes_effect=True,
        ),
    ]
    if is_untagged:
        reasons.append(
            root_cause(
                f"{sender} sends its queries untagged, so they cross a trunk only in the native VLAN",
                includes_effect=True,
            )
        )
    return (*reasons, *_first_query(case, switch, there))


def explain_untagged_queries(case: TracedDatagram, bridge: str, goal: str = "") -> Evidence:
    """Explain why the untagged queries of a Linux bridge do not reach a device in a tagged VLAN.

    ``goal`` names the device, and defaults to the receiver. Return an empty string if the bridge tags its
    queries, or if the VLAN is untagged on the port that leads to the device.
    """
    goal = goal or case.receiver
    config = case.behaviour(bridge) if bridge in case.network.switches else None
    if config is None or config.vlan_snooping or config.effective_querier() is None:
        return ""
    path = path_between(case.network, bridge, goal, case.at_s)
    if not path or not _is_tagged(case, bridge, path[0].near.port):
        return ""
    planned = case.network.switches[bridge]
    if len(path) == 1 and case.network.is_host(goal):
        why = f"{goal}, whose interface receives only frames with the tag of VLAN {planned.vlan}"
    else:
        why = (
            f"{goal}, because VLAN {planned.vlan} is tagged on port {case.towards(bridge, path[0].near.port)}"
        )
    return root_cause(f"{planned.chassis} sends its queries untagged, so they never reach {why}", _RULE)


def explain_lost_election(case: TracedDatagram, switch: str, query: Igmp) -> Evidence:
    """Explain that a query did not create a router port because another VLAN's querier was elected."""
    config = case.behaviour(switch)
    elected = None if config is None or config.vlan_snooping else _elected_query(case, switch)
    if elected is None or elected.switch == switch or elected.source == query.source:
        return ""
    planned = case.network.switches[switch]
    return root_cause(
        f"{planned.chassis} holds one querier election for all VLANs, and {_name(case, elected.source)} in "
        f"VLAN {case.network.switches[elected.switch].vlan} has won it, so the queries from "
        f"{_name(case, query.source)} do not make port {case.towards(switch, query.port)} a router port",
        _RULE,
    )


def _name(case: TracedDatagram, address: str) -> str:
    device = case.network.device_with(address)
    if device in case.network.switches:
        return f"{case.network.switches[device].chassis} ({address})"
    return case.named(address)


def _is_tagged(case: TracedDatagram, switch: str, port: str) -> bool:
    return any(
        candidate.name == port and candidate.tagged for candidate in case.network.switches[switch].ports
    )


def _last_query_to_receiver(case: TracedDatagram, switch: str) -> float | None:
    """Return the time of the last query that entered the receiver's VLAN on the path from a switch to the
    receiver.
    """
    times = []
    for link in path_between(case.network, switch, case.receiver, case.at_s):
        device = link.near.device
        is_tagged = _is_tagged(case, device, link.near.port)
        for query in case.queries(device):
            config = case.network.behaviour(device, query.at_s, case.protocol)
            if not (query.sent and is_tagged and config is not None and not config.vlan_snooping):
                times.append(query.at_s)
    return max(times, default=None)


def _elected_query(case: TracedDatagram, switch: str) -> Igmp | None:
    """Return the last query that a bridge received from the elected querier, in any VLAN.

    Return None if the bridge itself is the querier.
    """
    config, address = case.behaviour(switch), case.tables(switch).querier
    received = [query for query in case.bridge_queries(switch) if not query.sent and query.source == address]
    last = max(received, key=lambda query: (query.at_s, query.switch == switch), default=None)
    if last is None or config is None:
        return None
    is_recent = case.at_s - last.at_s <= config.other_querier_interval_s
    return last if is_recent or config.effective_querier() is None else None


def _sending_switch(case: TracedDatagram, query: Igmp) -> str:
    """Return the name of the switch that sent a query, or an empty string if the sender is unknown.

    The source address may not identify the sender, because several switches may send from 0.0.0.0.
    """
    until_s = query.at_s + case.network.history.guard_s
    candidates = [
        (record.at_s, name)
        for name in sorted(case.network.domain(query.switch) - {query.switch})
        for record in case.queries(name)
        if record.sent and record.source == query.source and record.at_s <= until_s
        if not explain_untagged_queries(case, name, query.switch)
    ]
    return max(candidates, default=(0.0, ""))[1]


def _first_query(case: TracedDatagram, switch: str, there: str) -> Iterator[str]:
    """Yield a sentence that states when a bridge learned of the current querier.

    Yield nothing if the bridge has known of the querier since the start of the run.
    """
    lines = case.querier_lines(switch)
    if lines and lines[-1].at_s > 0:
        chassis = case.network.switches[switch].chassis
        yield f"{chassis} has known the querier in {there} since {format_time(lines[-1].at_s)}"
