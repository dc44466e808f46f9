"""The rules for outputs that each look healthy, but contradict each other or the configuration."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.cluster_location import Address
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.graded_findings import Graded
from _mcast_site.diagnosis.incidents.current_state import is_whole_now, latest_status
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.hosts import CorosyncSettings
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.names import join_names
from ..hosts.host_state import host_states
from ..hosts.quality_findings import latency_weight
from .log_findings import find_bad_packets

_SAME_RING_S = 60.0
"""The period within which two status outputs of a stable cluster are expected to show the same ring."""


def find_lowered_votes(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find partitions that have quorum only because they expect fewer votes than the node list gives."""
    settings = {key: value for config in case.all(CorosyncSettings) for key, value in config.settings}
    without_vote = sum(key.endswith(".quorum_votes") and value == "0" for key, value in settings.items())
    voters = len(case.traffic.nodes) - without_vote
    is_automatic = settings.get("quorum.last_man_standing") == "1"
    for view in () if is_automatic else latest_status(case.facts):
        if view.quorate and view.votes and view.expected and max(view.expected, 2 * view.votes - 1) < voters:
            text = (
                f"{view.where or 'a node'} is in a minority of the {len(case.traffic.nodes)} nodes and has "
                f"quorum with the expected votes lowered to {view.expected}"
            )
            yield make_finding(text, (view,), title=text)


def find_lone_quorate_nodes(case: FactIndex) -> RuleFinding | None:
    """Find nodes in the same cluster that each report one expected vote.

    This rule applies only if the node list is unknown.
    """
    views = [view for view in latest_status(case.facts) if view.cluster and view.local]
    lone = [view for view in views if view.quorate and view.count == view.expected == 1]
    shared = {
        view.cluster
        for view in lone
        for other in views
        if other.cluster == view.cluster and other.local != view.local
    }
    found = [] if case.traffic.nodes else [view for view in lone if view.cluster in shared]
    names = join_names(view.where for view in found)
    text = f"the expected votes are lowered to 1 on {names}, although the cluster has other nodes"
    return make_finding(text, found, title=text)


def find_changing_rings(case: FactIndex) -> RuleFinding | None:
    """Find nodes that report all members at about the same time, but in different rings."""
    dated = [view for view in latest_status(case.facts) if view.ring and view.local_time_s]
    changed = [
        view
        for before, after in pairwise(sorted(dated, key=lambda view: view.local_time_s or 0))
        if before.ring != after.ring
        and (after.local_time_s or 0) - (before.local_time_s or 0) <= _SAME_RING_S
        for view in (before, after)
    ]
    if not changed or not is_whole_now(case.facts, case.traffic):
        return None
    rings = join_names(f"{view.ring} on {view.where or 'a node'}" for view in changed)
    return make_finding(f"the ring ID is {rings} at almost the same time", dict.fromkeys(changed))


def find_differing_config_versions(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find nodes whose latest ``pvecm status`` shows an older configuration than that of another node."""
    ordered = sorted(latest_status(case.facts), key=lambda view: view.local_time_s or 0)
    views = {view.where: view for view in ordered if view.where and view.config_version is not None}
    newest = max(views.values(), key=lambda view: view.config_version or 0, default=None)
    for host, view in views.items():
        if newest is not None and view.config_version != newest.config_version:
            text = (
                f"{host} has version {view.config_version} of the corosync configuration, but "
                f"{newest.where} has version {newest.config_version}"
            )
            yield make_finding(text, (view, newest), site=FaultSite(host=host), title=text)


def find_shared_ring_addresses(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find node lists that give the same ring address to several nodes."""
    for config in case.all(CorosyncSettings):
        users: dict[Address | str, dict[str, None]] = {}
        for key, value in config.settings:
            if key.startswith("node.") and key.endswith("_addr"):
                address = next(iter(parse_ip_address(value)), value)
                users.setdefault(address, {})[key[len("node.") : key.rindex(".")]] = None
        for shared, nodes in users.items():
            if len(nodes) > 1:
                names = join_names(map(case.traffic.name_of, nodes))
                text = f"the node list gives {names} the same ring address {shared}"
                yield make_finding(
                    text,
                    (config,),
                    title=text,
                    command="grep _addr /etc/corosync/corosync.conf",
                    tells="each address must appear only once",
                    remedy=(
                        "give each node its own address in corosync.conf, install it on all nodes, and "
                        "restart corosync on each of them"
                    ),
                )


def find_slow_probes(case: FactIndex) -> Iterator[Graded]:
    """Find peers whose unicast probe replies are too slow for corosync, even if none is lost."""
    for pair in case.pairs:
        if pair.unicast is not None and (mean_s := pair.unicast.mean_s):
            host = case.derived(host_states)[pair.unicast.where]
            text = f"the mean round-trip time from {host.label} to {pair.peer} is {mean_s * 1000:.0f} ms"
            site = FaultSite(host=pair.node, peer=pair.peer)
            finding = RuleFinding(text=text, facts=(pair.unicast,), site=site, title=text)
            yield latency_weight(case, host, mean_s), finding


def find_rejected_senders(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find rejected packets, and blame a stale daemon if the rejecting node's file lists their sender."""
    for finding in find_bad_packets(EventKind.PACKET_REJECTED, is_decisive=True)(case):
        event = finding.facts[-1] if finding else None
        file = _file_with_sender(case, event) if isinstance(event, LogEvent) else None
        if finding is None or event is None or file is None:
            yield finding
            continue
        node = event.where or "the node"
        yield replace(
            finding,
            text=f"{finding.text}, although corosync.conf lists that address",
            facts=(*finding.facts, file),
            site=FaultSite(host=event.where),
            title=f"the running corosync on {node} has an older node list than its corosync.conf",
            command="corosync-cmapctl nodelist",
            at=f"on {node}",
            tells="the fault is confirmed if the addresses differ from those in corosync.conf",
            remedy=f"restart corosync on {node}, because a reload does not change the address of a link",
        )


def _file_with_sender(case: FactIndex, rejection: LogEvent) -> CorosyncSettings | None:
    """Return the rejecting node's corosync.conf if it lists the sender, unless the daemon lists it too."""
    # Each link has its own access list, so a packet from the address of another link is also rejected.
    if len(case.traffic.links) > 1 or not rejection.detail:
        return None
    listing = []
    for config in case.all(CorosyncSettings):
        is_own = case.traffic.name_of(config.where) == rejection.where
        if is_own and rejection.detail in config.ring_addresses:
            listing.append(config)
    return None if any(config.is_running for config in listing) else next(iter(listing), None)
