"""Reduce the outcomes of an incident to health patterns, and describe the differences between those."""

from collections.abc import Iterator
from itertools import combinations

from _mcast.analysis.verdicts.phrases import listed
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast_site.health.comparison import Aspect, HealthPattern, Property, Span
from .network import ReplayNetwork
from .outcome import TIMESTAMP_S, IncidentOutcome

_MULTICAST = Property(Aspect.GROUP)
_SUBJECTS = {
    Aspect.PEERS: "the common membership of {nodes}",
    Aspect.LINK: "link {link} between {nodes}",
    Aspect.GROUP: "multicast",
}
_NODE_FAILURES = {
    Aspect.DAEMON: "goes down without a shutdown",
    Aspect.QUORUM: "loses quorum",
    Aspect.FENCING: "is fenced",
}


def logged_pattern(logged: IncidentOutcome, network: ReplayNetwork) -> HealthPattern:
    """Return the stable properties that the logs show, with the times of their failures."""
    cluster = network.cluster
    holds = {Property(Aspect.FENCING, (node,)): node not in logged.fenced for node in cluster.hosts}
    holds |= {Property(Aspect.DAEMON, (node,)): False for node in sorted(logged.crashed)}
    # The loss and the recovery of a link each depend on the phase of the pings, which are a quarter of the
    # token timeout apart. The next ring also depends on the phase of the token. Both the trigger and its
    # effect have a rounded timestamp.
    tolerance_s = cluster.token_s + 2 * TIMESTAMP_S
    if logged.multicast_loss is not None:
        # The memberships of a ring that breaks up are momentary, and its times depend on the last query.
        return HealthPattern(
            holds=holds | {_MULTICAST: False},
            spans={_MULTICAST: logged.multicast_loss},
            tolerance_s=tolerance_s + network.query_interval_s,
        )
    holds |= {Property(Aspect.QUORUM, (node,)): False for node in sorted(logged.without_quorum)}
    spans = {}
    for key in dict.fromkeys((*logged.losses, *_connections(cluster))):
        if not logged.rebooted.isdisjoint(key.nodes):
            continue
        if (span := logged.losses.get(key)) is not None:
            holds[key] = False
            # A fenced node returns when it has booted, whenever the fault ends.
            spans[key] = span if logged.fenced.isdisjoint(key.nodes) else Span(span.start_s, None)
        elif not logged.witnesses.isdisjoint(key.nodes) and (key.link is None or logged.has_links):
            holds[key] = True
    return HealthPattern(holds=holds, spans=spans, tolerance_s=tolerance_s)


def replayed_pattern(
    replayed: IncidentOutcome, logged: HealthPattern, cluster: PlanCorosync
) -> HealthPattern:
    """Return the properties of a run. A link that only the ``logged`` pattern has did not fail in the run."""
    logged_links = [key for key in logged.holds if key.aspect is Aspect.LINK]
    holds = {key: key not in replayed.losses for key in (*_connections(cluster), *logged_links)}
    holds[_MULTICAST] = replayed.multicast_loss is None
    for node in cluster.hosts:
        holds[Property(Aspect.DAEMON, (node,))] = node not in replayed.crashed
        # A run does not assess a node that has crashed, although the real cluster may fence it.
        if node not in replayed.at_risk | replayed.crashed:
            holds[Property(Aspect.QUORUM, (node,))] = node not in replayed.without_quorum
            holds[Property(Aspect.FENCING, (node,))] = node not in replayed.fenced
    spans = dict(replayed.losses)
    if replayed.multicast_loss is not None:
        spans[_MULTICAST] = replayed.multicast_loss
    return HealthPattern(holds=holds, spans=spans)


def _connections(cluster: PlanCorosync) -> Iterator[Property]:
    for pair in combinations(cluster.hosts, 2):
        for link in cluster.knet.links:
            yield Property.of_pair(Aspect.LINK, pair, link.number)
        yield Property.of_pair(Aspect.PEERS, pair)


def describe_difference(key: Property, logged: HealthPattern, replayed: HealthPattern) -> str:
    """Describe a property in which a replay differs from the logs."""
    where = "the replay" if logged.holds[key] else "the logs"
    if key.aspect in _NODE_FAILURES:
        return f"{key.nodes[0]} {_NODE_FAILURES[key.aspect]} only in {where}"
    subject = _SUBJECTS[key.aspect].format(nodes=listed(key.nodes) if key.nodes else "", link=key.link)
    if logged.holds[key] != replayed.holds[key]:
        return f"{subject} is lost only in {where}"
    span, other = logged.spans[key], replayed.spans[key]
    if abs(other.start_s - span.start_s) > logged.tolerance_s:
        return f"{subject} is lost {_offset(other.start_s - span.start_s)}"
    if span.end_s is None or other.end_s is None:
        return f"{subject} returns only in the logs"
    return f"{subject} returns {_offset(other.end_s - span.end_s)}"


def _offset(offset_s: float) -> str:
    return f"{abs(offset_s):.0f} s {'later' if offset_s > 0 else 'earlier'} in the replay"
