"""Compare a replica's cluster with the observed one, and decide whether timing explains the differences."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import combinations, permutations

from _mcast.analysis.verdicts.redundancy import DownLink
from _mcast.engine.netns.workloads.paths import Path
from ..diagnosis.topics.hosts.link_directions import Delivery, LinkDirection
from ..health.comparison import Aspect, Property
from ..health.losses import Losses
from ..health.measurement import RunHealth, run_differences
from ..health.symptom import Symptom, View
from .application import QUORUM_DEVICE_LINK, Application

_Pairs = set[frozenset[str]]


def affected_hosts(observed: Symptom) -> list[str]:
    """Return the observed nodes, starting with those that are stopped, most isolated or lack most links."""

    def health(node: str) -> tuple[int, int]:
        member_count = observed.views[node].count or 0
        down_links = observed.links.get(node, ())
        return member_count, -len(down_links)

    least_healthy_first = sorted(observed.views, key=health)
    return [*observed.stopped, *least_healthy_first]


def in_replica(observed: Symptom, application: Application) -> Symptom:
    """Return the part of a symptom that concerns the hosts on which the daemon runs, with their names."""
    has_server = {_host_name(node, application): state for node, state in observed.has_server.items()}
    return replace(
        observed,
        size=len(set(application.daemon_hosts)),
        views=_views_in_replica(observed, application),
        links=_links_in_replica(observed, application),
        directions=_directions_in_replica(observed, application),
        stopped=_daemon_hosts_among(observed.stopped, application),
        has_server=has_server,
        starved=tuple(_host_name(node, application) for node in observed.starved),
        paused=tuple(_host_name(node, application) for node in observed.paused),
        restarted=_daemon_hosts_among(observed.restarted, application),
        newer_rings={},
        probes={_host_pair(pair, application): state for pair, state in observed.probes.items()},
        unicast_probes=frozenset(_host_pair(pair, application) for pair in observed.unicast_probes),
    )


def compare_run(
    observed: Symptom, health: RunHealth, application: Application, losses: Losses | None
) -> list[Property]:
    """Return the properties in which a run differs from the evidence. ``losses`` describes its fault."""
    links = {path.link for path in application.paths if path.link != QUORUM_DEVICE_LINK}
    uses_multicast = application.uses_multicast
    shown = health.pattern(links, losses if uses_multicast and len(links) == 1 else None)
    nodes = list(dict.fromkeys(application.daemon_hosts))
    return run_differences(observed, shown, nodes, links, uses_multicast=uses_multicast)


def losses_on(paths: Iterable[Path]) -> Losses:
    """Return the losses of a replica whose probes fail on some paths."""
    multicast: set[tuple[str, str]] = set()
    unicast: set[tuple[str, str]] = set()
    for path in paths:
        if path.link != QUORUM_DEVICE_LINK and path.sender != path.receiver:
            (multicast if path.destination.is_multicast else unicast).add((path.sender, path.receiver))
    return Losses(multicast=frozenset(multicast), unicast=frozenset(unicast), delayed=frozenset(multicast))


def _host_pair(pair: tuple[str, str], application: Application) -> tuple[str, str]:
    sender, receiver = pair
    return _host_name(sender, application), _host_name(receiver, application)


def _host_name(node: str, application: Application) -> str:
    """Return the replica's name for a node of the evidence."""
    return application.aliases.get(node, node)


def _daemon_hosts_among(nodes: Iterable[str], application: Application) -> tuple[str, ...]:
    """Return the replica's names for those of some nodes that run the daemon."""
    hosts = [_host_name(node, application) for node in nodes]
    return tuple(host for host in hosts if host in application.daemon_hosts)


def _views_in_replica(observed: Symptom, application: Application) -> dict[str, View]:
    """Return the view of each host that runs the daemon. A newer ring replaces the reported view."""
    latest_views = {**observed.views, **observed.newer_rings}
    views = {}
    for node, view in latest_views.items():
        host = _host_name(node, application)
        if host not in application.daemon_hosts:
            continue
        members = view.members
        if members:
            members = frozenset(_daemon_hosts_among(members, application))
        views[host] = _reduced_view(view, members, application)
    return views


def _links_in_replica(observed: Symptom, application: Application) -> dict[str, frozenset[DownLink]]:
    """Return the links that are down between the hosts that run the daemon, by reporting host."""
    links = {}
    for node, down_links in observed.links.items():
        host = _host_name(node, application)
        if host not in application.daemon_hosts:
            continue
        renamed = [replace(link, node=host, peer=_host_name(link.peer, application)) for link in down_links]
        links[host] = frozenset(link for link in renamed if link.peer in application.daemon_hosts)
    return links


def _directions_in_replica(observed: Symptom, application: Application) -> dict[LinkDirection, Delivery]:
    """Return the observed delivery between the hosts that run the daemon."""
    directions = {}
    for direction, delivery in observed.directions.items():
        sender = _host_name(direction.sender, application)
        receiver = _host_name(direction.receiver, application)
        if sender in application.daemon_hosts and receiver in application.daemon_hosts:
            directions[LinkDirection(direction.link, sender, receiver)] = delivery
    return directions


def _reduced_view(view: View, members: frozenset[str] | None, application: Application) -> View:
    """Return a view with other ``members``, and without the values that a smaller replica cannot show."""
    assert application.cluster is not None
    has_all_nodes = len(set(application.daemon_hosts)) == len(application.cluster.nodes)
    lacks_device = application.cluster.qdevice and not application.quorum_server
    count: int | None
    if members:
        count = len(members)
    elif has_all_nodes or view.count == 1:
        count = view.count
    else:  # The unnamed members may not be part of the replica.
        count = None
    has_all_votes = has_all_nodes and not lacks_device
    is_quorate = view.is_quorate if has_all_votes else None
    return replace(view, members=members, count=count, is_quorate=is_quorate)


def cut_off_nodes(observed: Symptom) -> tuple[str, ...]:
    """Return the nodes that have lost all of their peers, at least on one link, unless all nodes have."""
    nodes = {node for node, view in observed.views.items() if view.count == 1}
    peer_count = observed.size - 1
    for node, down_links in observed.links.items():
        lost_peers_by_link = Counter(down.link for down in down_links)
        if peer_count in lost_peers_by_link.values():
            nodes.add(node)
    if len(nodes) >= observed.size:
        return ()
    return tuple(sorted(nodes))


def working_paths(observed: Symptom, paths: Iterable[Path]) -> Iterator[Path]:
    """Yield the paths that work according to the evidence, although it shows the failure of others."""
    has_fault = observed.has_cluster_fault or observed.lacks_device
    if observed.is_past or not has_fault:
        return
    reporting_nodes = set(observed.links)
    down_links = _down_links(observed.links, reporting_nodes)
    if not down_links and not observed.lacks_device:
        return  # The states of the links do not show the fault, so they do not clear any path either.
    for path in paths:
        both_ends_report = _ends(path).issubset(reporting_nodes)
        is_down = (path.link, _ends(path)) in down_links
        if both_ends_report and not is_down:
            yield path


def _ends(path: Path) -> frozenset[str]:
    return frozenset({path.sender, path.receiver})


def can_explain(
    observed: Symptom, symptom: Symptom, application: Application, lost: Collection[Path]
) -> bool:
    """Return whether the fault of a replica can produce the observed memberships and links.

    If only some nodes cannot reach each other, several memberships are possible. The observed memberships
    therefore need not be equal to those of the replica, as long as its ``lost`` paths can produce them.
    """
    hosts = set(application.daemon_hosts)
    observed_split = _apart(observed, hosts)
    replica_split = _apart(symptom, hosts)
    has_same_split = observed_split == replica_split
    if symptom.stopped:
        is_same_node_stopped = any(node in observed.stopped for node in symptom.stopped)
        return is_same_node_stopped or has_same_split
    if _stand_in_works_better(observed, symptom, application, lost):
        return False

    running_hosts = hosts.difference(observed.stopped)
    reporting_hosts = running_hosts.intersection(observed.links)
    observed_down = _down_links(observed.links, reporting_hosts)
    if not observed_down:
        return has_same_split or _can_explain_memberships(observed, symptom, application, lost)

    # One cause, such as a duplicate MAC address, can affect different links from run to run.
    possibly_down = _down_links(symptom.links, reporting_hosts)
    for path in lost:
        possibly_down.add((path.link, _ends(path)))
    unexplained_links = observed_down - possibly_down
    unexplained_pairs = {pair for _, pair in unexplained_links}
    if observed_split:
        # A host that passes only some packets splits the cluster, and its links go up and down.
        unexplained_pairs -= replica_split
    return not unexplained_pairs


def _can_explain_memberships(
    observed: Symptom, symptom: Symptom, application: Application, lost: Collection[Path]
) -> bool:
    """Return whether the ``lost`` paths can keep the observed groups apart, and let each form its ring."""
    hosts = set(application.daemon_hosts)
    groups = _observed_groups(observed, hosts)
    is_split = any(first.isdisjoint(second) for first, second in combinations(groups, 2))
    if not is_split:
        # The ring is unstable, or a link is down. The status of a node that is stuck is out of date.
        return not observed.stopped
    # The cluster is split, so a node that still reports all members is stuck with an outdated status.
    groups.discard(frozenset(hosts))

    broken_pairs = {_ends(path) for path in lost if path.sender != path.receiver}
    if not broken_pairs:  # The probes show no loss, so only the replica's memberships show which pairs fail.
        broken_pairs = _apart(symptom, hosts)
    working_directions = _working_token_directions(application, lost)
    for group in groups:
        # Loss in one direction can also keep the other nodes apart, so a group needs only one lost peer.
        has_lost_peer = any(_crosses_border(pair, group) for pair in broken_pairs)
        if broken_pairs and not has_lost_peer:
            return False
        is_agreed = all(_agrees(observed, host, group) for host in group)
        if is_agreed and not _can_form_ring(group, working_directions):
            return False
    return True


def impossible_rings(
    observed: Symptom, health: RunHealth, application: Application, lost: Collection[Path]
) -> list[Property]:
    """Return the observed rings that a run has never formed, and whose token its ``lost`` paths stop.

    Timing cannot explain such a ring. A run can still seem to match it, because its nodes report their former
    membership until they have formed a new one.
    """
    possible: set[frozenset[str] | None] = {frozenset(application.daemon_hosts)}
    for views in health.views.values():
        possible.update(view.members for view in views)
    working_directions = _working_token_directions(application, lost)
    rings = []
    for group in {view.members for view in observed.views.values()} - possible:
        if not (lost and group) or _can_form_ring(group, working_directions):
            continue
        if all(_agrees(observed, host, group) for host in group):
            rings.append(Property(Aspect.MEMBERSHIP, tuple(sorted(group))))
    return rings


def _working_token_directions(application: Application, lost: Collection[Path]) -> set[tuple[str, str]]:
    """Return each sender and receiver between which the token arrives on at least one link."""
    directions = set()
    for path in application.paths:
        if path.carries_token and path not in lost:
            directions.add((path.sender, path.receiver))
    return directions


def _crosses_border(ends: frozenset[str], group: frozenset[str]) -> bool:
    """Return whether one of two hosts is in a group, and the other is not."""
    return not ends.isdisjoint(group) and not ends.issubset(group)


def _observed_groups(observed: Symptom, hosts: set[str]) -> set[frozenset[str]]:
    """Return the reported memberships. The hosts that the evidence omits are assumed to form one more."""
    groups = {view.members for view in observed.views.values() if view.members}
    mentioned = {*observed.views, *observed.stopped}
    for group in groups:
        mentioned.update(group)
    unmentioned = hosts - mentioned
    if unmentioned:
        groups.add(frozenset(unmentioned))
    return groups


def has_unexplained_quorum(observed: Symptom, symptom: Symptom, application: Application) -> bool:
    """Return whether a node has its observed membership but not its quorum, which timing cannot explain.

    Quorum follows from the votes, unless an option or a working quorum device makes it depend on history.
    """
    config = application.cluster
    assert config is not None
    options = config.quorum
    depends_on_history = (
        config.two_node or options.wait_for_all or options.last_man_standing or options.allow_downscale
    )
    if depends_on_history:
        return False
    for node, view in observed.views.items():
        replica_view = symptom.views.get(node)
        may_have_device_vote = options.device is not None and observed.has_server.get(node, True)
        if replica_view is None or view.count is None or may_have_device_vote:
            continue
        without_quorum = replace(view, is_quorate=None)
        differs_only_in_quorum = without_quorum.fits(replica_view) and not view.fits(replica_view)
        if differs_only_in_quorum:
            return True
    return False


def _stand_in_works_better(
    observed: Symptom, symptom: Symptom, application: Application, lost: Collection[Path]
) -> bool:
    """Return whether a stand-in joins a ring that the real node has left, whatever the order of events.

    Nodes that reach each other, and exchange no packet with any other node, always form one ring.
    """
    if not lost:
        return False
    separated_pairs = _apart(observed, set(application.daemon_hosts))
    between_nodes = [path for path in application.paths if path.receiver in application.daemon_hosts]
    for stand_in in application.stand_ins.values():
        view = symptom.views.get(stand_in)
        if view is None or not view.members:
            continue
        ring = view.members
        pairs_of_real_node = [pair for pair in separated_pairs if stand_in in pair]
        real_node_has_left = any(pair.issubset(ring) for pair in pairs_of_real_node)
        if real_node_has_left and _is_closed_ring(ring, between_nodes, lost):
            return True
    return False


def _is_closed_ring(ring: frozenset[str], paths: Iterable[Path], lost: Collection[Path]) -> bool:
    """Return whether all paths inside a ring work, and all paths between it and other nodes are lost."""
    for path in paths:
        if _ends(path).issubset(ring) and path in lost:
            return False
        if _crosses_border(_ends(path), ring) and path not in lost:
            return False
    return True


def _apart(symptom: Symptom, hosts: set[str]) -> _Pairs:
    """Return the pairs of hosts that are not in one membership."""
    pairs = set()
    for host, view in symptom.views.items():
        if view.members:
            members = view.members
        elif view.count == 1:  # A node that is alone need not name itself.
            members = frozenset({host})
        else:
            continue
        for outsider in hosts - members:
            pairs.add(frozenset({host, outsider}))
    return pairs


def _down_links(links: Mapping[str, frozenset[DownLink]], nodes: set[str]) -> set[tuple[int, frozenset[str]]]:
    """Return the number and the two nodes of each link that one of some nodes reports as down."""
    down_links = set()
    for node in nodes:
        for down in links.get(node, ()):
            down_links.add((down.link, frozenset({down.node, down.peer})))
    return down_links


def _agrees(symptom: Symptom, host: str, group: frozenset[str]) -> bool:
    """Return whether a host reports a membership. A host without a report is assumed to agree."""
    return host not in symptom.views or symptom.views[host].members == group


def _can_form_ring(group: frozenset[str], working: set[tuple[str, str]]) -> bool:
    """Return whether every member of a group can receive the token from another member, and send it on."""
    if len(group) == 1:
        return True
    senders = set()
    receivers = set()
    for sender, receiver in permutations(group, 2):
        if (sender, receiver) in working:
            senders.add(sender)
            receivers.add(receiver)
    return senders == group and receivers == group
