"""Find status outputs that each look healthy, but cannot all describe the same working cluster."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import chain

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.incidents.current_state import SAME_STATE_S, latest_status
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen, TotemSettings
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.hosts import CorosyncSettings, KnetLink
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.pacemaker import PacemakerView
from ..vrrp.state import inoperable_routers

_Conflicts = Iterator[tuple[Fact, str]]
"""Facts that conflict with other facts, each with a clause that describes the conflict."""
_Values = Sequence[tuple[Fact, object]]


def find_contradictions(case: FactIndex) -> Iterator[Gap]:
    """Yield a gap for each contradiction among the latest status outputs and the configuration."""
    views = latest_status(case.facts)
    conflicts = chain(
        _settings(case, views),
        _memberships(case, views),
        _totals(case, views),
        _links(case, views),
        _pacemaker(case),
        inoperable_routers(case),
    )
    for fact, text in conflicts:
        yield Gap(kind=GapKind.INCONCLUSIVE, reason=f"the outputs do not agree: {text}", at=fact.at)


def find_surplus_votes(case: FactIndex) -> Iterator[Gap]:
    """Yield a gap for a majority of the node list that lacks quorum, because it expects further votes."""
    size = len(case.traffic.nodes)
    if not size or _has_custom_votes(case):
        return
    for view in latest_status(case.facts):
        has_majority = 2 * (view.votes or 0) > size
        expects_more = (view.expected or 0) > size
        if view.quorate is False and not view.qdevice and has_majority and expects_more:
            reason = (
                f"{view.expected} votes are expected of {size} nodes, as after the removal of a node; "
                f"the running nodes would have quorum if {size} were expected"
            )
            yield Gap(kind=GapKind.INCONCLUSIVE, reason=reason, at=view.at and replace(view.at, line=0))


def _has_custom_votes(case: FactIndex) -> bool:
    for config in case.all(CorosyncSettings):
        if any(key.endswith("votes") and value != "1" for key, value in config.settings):
            return True
    return False


def _differing(subject: str, values: _Values) -> _Conflicts:
    """Yield a conflict if the facts give different values for ``subject``. Empty values are ignored."""
    first: dict[object, Fact] = {}
    for fact, value in values:
        if value:
            first.setdefault(value, fact)
    if len(first) > 1:
        listed = join_names(f"{value} {_origin(fact)}" for value, fact in first.items())
        yield [*first.values()][1], f"{subject} is {listed}"


def _origin(fact: Fact) -> str:
    if isinstance(fact, CorosyncSettings):
        return "in the configuration"
    if isinstance(fact, PacemakerView) and fact.where:
        return f"according to {fact.where}"
    return f"on {fact.where}" if fact.where else "in one output"


def _settings(case: FactIndex, views: Sequence[ClusterSeen]) -> _Conflicts:
    places = {view.at for view in views}
    shown: dict[tuple[str, str], _Values] = {
        ("the cluster name", "cluster_name"): [(view, view.cluster) for view in views],
        ("the transport", "transport"): [(f, f.transport) for f in case.all(TotemSettings) if f.at in places],
        ("the configuration version", "config_version"): [(v, str(v.config_version or "")) for v in views],
    }
    for (subject, key), values in shown.items():
        configured = [(fact, dict(fact.settings).get(f"totem.{key}")) for fact in case.all(CorosyncSettings)]
        if any(value for _, value in values):
            yield from _differing(subject, [*configured, *values])


def _memberships(case: FactIndex, views: Sequence[ClusterSeen]) -> _Conflicts:
    """Compare the status outputs of corosync.

    Pacemaker output is excluded because it has no vote counts and its node count includes remote nodes.
    """
    voting = [view for view in views if view.votes is not None]
    counting = [view for view in views if view.votes is not None or view.ring or view.local_time_s]
    yield from _differing("the number of members", [(view, view.count) for view in counting])
    yield from _differing("the number of expected votes", [(view, view.expected) for view in voting])
    if not all(view.local_time_s for view in voting):  # A diagnosis rule compares the dated outputs.
        yield from _differing("the ring ID", [(view, view.ring) for view in voting])
    by_address = [view for view in views if view.members and all(map(parse_ip_address, view.members))]
    yield from _differing("the membership", [(view, ", ".join(sorted(view.members))) for view in by_address])
    addresses = [address for node in case.traffic.nodes for _, address in node.addresses]
    for view in by_address if addresses and all(map(parse_ip_address, addresses)) else ():
        if strangers := [name for name in view.members if str(parse_ip_address(name)[0]) not in addresses]:
            yield view, f"the node list does not contain the member {join_names(strangers)}"
    for view in voting:
        own, local = case.traffic.node(view.where), case.traffic.node(view.local)
        if own and local and own != local:
            yield view, f"the status from {view.where} marks {view.local} as the local node"


def _totals(case: FactIndex, views: Sequence[ClusterSeen]) -> _Conflicts:
    configured = len(case.traffic.nodes)
    for view in views:
        if view.count and len(view.members) > view.count:
            yield view, f"the status counts {view.count} members, but lists {len(view.members)}"
        elif view.votes is not None and configured and (view.count or 0) > configured:
            yield view, f"the cluster has {view.count} members, but the node list has {configured} nodes"


def _links(case: FactIndex, views: Sequence[ClusterSeen]) -> _Conflicts:
    """Find link states that conflict with the node count, the configuration or the link statistics."""
    counts = (view.count or 0 for view in views if view.votes is not None)
    size = len(case.traffic.nodes) or max(counts, default=0)
    shown: dict[str, dict[str, ClusterLink]] = {}
    for link in case.all(ClusterLink):
        shown.setdefault(link.where, {})[link.link] = link
        if link.size and size and link.size != size:
            yield link, f"the cluster has {size} nodes, but the link status {_origin(link)} has {link.size}"
    for state in case.all(KnetLink):
        if state.connected is False:
            yield state, f"{state.describe()} {_origin(state)}, but the link status does not show this"
    configured = {str(number) for node in case.traffic.nodes for number, _ in node.addresses}
    for links in shown.values():
        if "" not in links and (absent := sorted(configured - links.keys())):
            link = next(iter(links.values()))
            yield (
                link,
                f"link {join_names(absent)} is configured, but the link status {_origin(link)} omits it",
            )


def _pacemaker(case: FactIndex) -> _Conflicts:
    """Compare the DC and the locations of the resources. A host's later status replaces its earlier one."""
    views = case.all(PacemakerView)
    latest: dict[str, float] = {}
    for view in views:
        latest[view.where] = max(latest.get(view.where, 0), view.local_time_s or 0)
    oldest_s = max(latest.values(), default=0) - SAME_STATE_S
    shown: dict[str, list[tuple[Fact, object]]] = {}
    for view in views:
        if view.local_time_s and view.local_time_s < max(oldest_s, latest[view.where] if view.where else 0):
            continue
        shown.setdefault("Pacemaker's DC", []).append((view, view.controller))
        for name, nodes in view.locations:
            shown.setdefault(f"the location of the resource {name}", []).append((view, ", ".join(nodes)))
    for subject, values in shown.items():
        yield from _differing(subject, values)
