"""Describe the state of a replica as a symptom, and compare it with the observed symptom."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from itertools import combinations, permutations

from multicast_harness._internal.analysis.verdicts.phrases import listed
from multicast_harness._internal.analysis.verdicts.redundancy import DownLink
from multicast_harness._internal.engine.netns.replica.daemon_logs import CorosyncCheck, DaemonState
from multicast_harness._internal.engine.netns.replica.paths import Path
from multicast_harness._internal.workflows.case.symptom import Symptom, View
from multicast_harness._internal.workflows.replica.investigation import Investigation

_Pairs = set[frozenset[str]]


def describe_replica(investigation: Investigation) -> str:
    """Describe the state of the unchanged replica in one or more clauses."""
    findings, name = investigation.findings, investigation.replica.application.name
    clauses = []
    if findings.daemon is not None:
        states = findings.daemon.daemons
        symptom = _symptom(investigation)
        if symptom is None:
            clauses += _vrrp_roles(states)
        elif findings.daemon_fails and not symptom.has_cluster_fault and not symptom.stopped:
            clauses.append("the ring keeps re-forming")
        else:
            is_split = any(view.is_degraded(symptom.size) for view in symptom.views.values())
            clauses.append(Symptom(size=symptom.size, views=symptom.views).describe())
            clauses += (
                [] if is_split or not symptom.has_cluster_fault else [Symptom(links=symptom.links).describe()]
            )
        clauses += [
            f'{name} exits on {host} with "{state.exit_message}"'
            for host, state in states.items()
            if state.exit_message is not None
        ]
    if findings.lost and not findings.daemon_fails:
        clauses.append(describe_loss(findings.lost))
    return "; ".join(filter(None, clauses)) or "all probes arrive"


def affected_hosts(observed: Symptom) -> list[str]:
    """Return the observed nodes, starting with those that are stopped, most isolated or lack most links."""

    def health(node: str) -> tuple[int, int]:
        return observed.views[node].count or 0, -len(observed.links.get(node, ()))

    return [*observed.stopped, *sorted(observed.views, key=health)]


def describe_loss(lost: Iterable[Path]) -> str:
    """Name the directions in which probes are lost."""
    directions = dict.fromkeys(f"from {path.sender} to {path.receiver}" for path in lost)
    return f"probes are lost {listed(list(directions), most=4)}"


def matches_cluster(observed: Symptom, investigation: Investigation) -> bool:
    """Return whether the fault of a corosync replica is the one that was observed.

    If only some nodes cannot reach each other, several memberships are possible. The observed memberships
    therefore need not be equal to those of the replica, as long as its lost paths can produce them.
    """
    findings, hosts = investigation.findings, set(investigation.replica.application.daemon_hosts)
    observed = _with_stand_ins(observed, investigation.replica.application.stand_ins)
    symptom = _symptom(investigation)
    broken = {
        frozenset({path.sender, path.receiver}) for path in findings.lost if path.sender != path.receiver
    }
    if symptom is not None:
        if symptom.stopped:
            return not set(symptom.stopped).isdisjoint(observed.stopped) or _apart(observed, hosts) == _apart(
                symptom, hosts
            )
        running = hosts.intersection(observed.links).difference(observed.stopped)
        if seen := _down_links(observed.links, running, hosts):
            # One cause, such as a duplicate MAC address, can affect different links from run to run.
            down = _down_links(symptom.links, running, hosts)
            lost = {(path.link, frozenset({path.sender, path.receiver})) for path in findings.lost}
            if _apart(observed, hosts):
                # A host that passes only some packets splits the cluster, and its links go up and down.
                apart, faulty = _apart(symptom, hosts), {cause.host for cause in findings.causes}
                lost |= {(link, pair) for link, pair in seen if pair in apart and pair & faulty}
            return seen == down or (len(findings.causes) == 1 and seen <= down | lost)
        if _apart(observed, hosts) == _apart(symptom, hosts):
            return True
        broken = broken or _apart(symptom, hosts)
    groups = {view.members & hosts for view in observed.views.values() if view.members} - {frozenset()}
    if not any(first.isdisjoint(second) for first, second in combinations(groups, 2)):
        # The ring is unstable, or a link is down. The status of a node that is stuck is out of date.
        return not set(observed.stopped) & hosts
    # The cluster is split, so a node that still reports all members is stuck with an outdated status.
    groups.discard(frozenset(hosts))
    # Loss in one direction can also keep the other nodes apart, so each membership needs only one lost peer.
    is_explained = not broken or all(any(len(pair & group) == 1 for pair in broken) for group in groups)
    working = {
        (path.sender, path.receiver)
        for path in investigation.replica.application.paths
        # Only the path of the token has the same port at both ends.
        if path.source_port == path.port and path not in findings.lost
    }
    agreed = (group for group in groups if all(_members(observed, host) & hosts == group for host in group))
    return is_explained and all(_can_form_ring(group, working) for group in agreed)


def _with_stand_ins(observed: Symptom, stand_ins: Mapping[str, str]) -> Symptom:
    """Rename the nodes that have stand-ins, and assume views for them.

    A node shares the view that includes it. The nodes that no view includes form one membership.
    """

    def rename(node: str) -> str:
        return stand_ins.get(node, node)

    views = {
        rename(node): replace(view, members=view.members and frozenset(map(rename, view.members)))
        for node, view in observed.views.items()
    }
    shared = {member: view for view in views.values() for member in view.members or ()}
    unseen = frozenset(stand_ins.values()).difference(shared, views)
    for name in stand_ins.values():
        views.setdefault(name, shared.get(name) or View(members=unseen, count=len(unseen)))
    links = {
        node: frozenset(replace(link, peer=rename(link.peer)) for link in down)
        for node, down in observed.links.items()
    }
    return replace(observed, views=views, links=links)


def _symptom(investigation: Investigation) -> Symptom | None:
    """Return the state of the cluster in the unchanged replica, or None if corosync did not run."""
    check, observation = investigation.replica.daemon, investigation.findings.daemon
    if not isinstance(check, CorosyncCheck) or observation is None:
        return None
    names = {number: host for host, number in check.node_ids.items()}
    running = {host: state for host, state in observation.daemons.items() if state.exit_message is None}
    views = {}
    for host, state in running.items():
        members = frozenset(names.get(number, str(number)) for number in state.members) or frozenset({host})
        views[host] = View(members=members, count=len(members), is_quorate=state.is_quorate)
    links = {
        host: frozenset(
            DownLink(link=link, node=host, peer=peer)
            for peer, link in check.down_links(host, observation.daemons)
        )
        for host in running
    }
    stopped = tuple(host for host in observation.daemons if host not in running)
    return Symptom(size=len(observation.daemons), views=views, links=links, stopped=stopped)


def _apart(symptom: Symptom, hosts: set[str]) -> _Pairs:
    """Return the pairs of hosts that are not in one membership."""
    return {
        frozenset({host, peer})
        for host, view in symptom.views.items()
        if host in hosts and (view.members or view.count == 1)
        for peer in hosts - (view.members or {host})
    }


def _down_links(
    links: Mapping[str, frozenset[DownLink]], nodes: set[str], peers: set[str]
) -> set[tuple[int, frozenset[str]]]:
    down = (link for node in nodes for link in links.get(node, ()) if link.peer in peers)
    return {(link.link, frozenset({link.node, link.peer})) for link in down}


def _members(symptom: Symptom, host: str) -> frozenset[str]:
    return symptom.views.get(host, View()).members or frozenset()


def _can_form_ring(group: frozenset[str], working: set[tuple[str, str]]) -> bool:
    """Return whether every member of a group can receive the token from another member, and send it on."""
    inside = [pair for pair in permutations(group, 2) if pair in working]
    return len(group) == 1 or {pair[0] for pair in inside} == group == {pair[1] for pair in inside}


def _vrrp_roles(states: Mapping[str, DaemonState]) -> list[str]:
    hosts: dict[tuple[str, str], list[str]] = {}
    for host, state in states.items():
        for instance, role in state.roles.items():
            hosts.setdefault((instance, role), []).append(host)
    return [f"{instance} is {role} on {listed(names)}" for (instance, role), names in sorted(hosts.items())]
