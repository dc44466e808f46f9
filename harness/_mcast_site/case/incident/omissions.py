"""Find the input that the replay of an incident lacks.

The replica decides which host state the cluster's traffic may depend on, and this module applies that
decision to a remedy.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise
from socket import IPPROTO_TCP

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import HarnessError
from _mcast.net.addresses import parse_network
from _mcast.plan.relevance import relevant_assumptions
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.topics.hosts.host_paths import cluster_paths
from _mcast_site.facts.hosts import Queue
from _mcast_site.ingest.configs.linux.running_state import SHAPERS
from _mcast_site.ingest.load import Site
from _mcast_site.model.firewall import may_drop
from _mcast_site.model.names import match_device_name
from _mcast_site.replica.application import Application, corosync_application
from _mcast_site.replica.kernel_state.comparison import HostNetworkState
from _mcast_site.replica.kernel_state.hosts import Snapshots
from _mcast_site.replica.kernel_state.listings import Row, StateEntry
from _mcast_site.replica.kernel_state.model import HostState
from _mcast_site.replica.omissions import HostTraffic, relevant_omissions
from _mcast_site.replica.plans import plan_of
from _mcast_site.search.audit.model import RemedyKind
from _mcast_site.search.fix.firewall_candidates import filtering_tables
from .remedies import RemedyTrial

_RECOVERY_OPTIONS = re.compile(
    r"\.neigh\..*(?:time|solicit)|evict_nocarrier|with_linkdown|drop_gratuitous_arp|drop_unsolicited_na"
    r"|conntrack_udp_timeout|^(?:ageing_time|learning|flood|all_slaves_active)$"
)
"""Matches the options that decide how a host recovers. The working cluster has tested the others."""


def find_omissions(trial: RemedyTrial, site: Site, facts: FactIndex) -> list[Assumption]:
    """Return the assumptions of the replayed network, and the omitted host state that a remedy may need."""
    plan = plan_of(trial.with_margin.sections(is_for_lab=True))
    omissions = list(relevant_assumptions(plan))
    omissions += _pasted_queues(site, facts)
    # A pvereport has no kernel state apart from the interfaces, which the importer reads.
    archives = tuple(snapshot for snapshot in site.inputs.snapshots if snapshot.format != "pvereport")
    try:
        snapshots = Snapshots(replace(site.inputs, snapshots=archives), has_lacp=True, has_device=True)
    except HarnessError:
        unreadable = Row(words=(), file=archives[0].name, line=0)
        return [*omissions, _omission(unreadable, "the unreadable network state of a host")]
    application = corosync_application(snapshots.states)
    for listings, host in zip(snapshots.hosts, snapshots.states, strict=True):
        if application is not None and host.name in application.addresses:
            omissions += _host_omissions(trial, listings, host, application)
    return omissions


def _pasted_queues(site: Site, facts: FactIndex) -> Iterator[Assumption]:
    """Yield the qdiscs that limit the cluster's traffic on a host without an archive."""
    archived = {snapshot.host for snapshot in site.inputs.snapshots}
    for path in facts.derived(cluster_paths):
        interfaces = {layer.name for layer in path.stack}
        for queue in path.host.all(Queue):
            is_on_path = queue.kind in SHAPERS and queue.interface in interfaces
            if is_on_path and queue.at is not None and queue.where not in archived:
                yield _omission(Row(words=(), file=queue.at.source, line=queue.at.line), "this qdisc")


def _host_omissions(
    trial: RemedyTrial, listings: HostNetworkState, host: HostState, application: Application
) -> list[Assumption]:
    """Return the state of one host that the importer omits, and that the remedy may depend on."""
    host = replace(host, assumptions=(*host.assumptions, *_omitted_state(listings)))
    omissions = relevant_omissions(host, application)
    if trial.candidate.change is not None:  # The new link uses interfaces that the cluster has not tested.
        omissions = list(host.assumptions)
    elif trial.candidate.kind is RemedyKind.INDEPENDENT_LINK:  # The new link uses no existing interface.
        omissions = [entry for entry in omissions if not entry.parameter("interface")]
    if trial.candidate.kind in {RemedyKind.INDEPENDENT_LINK, RemedyKind.QUORUM_DEVICE}:
        omissions += _omitted_rules(trial, host, application)
    return omissions


def _omitted_state(host: HostNetworkState) -> Iterator[Assumption]:
    """Yield the state that only a replica restores, with the parameters that limit its effect."""
    for entry in (*host.entries, *host.routing.rules, *host.routing.deleted_rules):
        if entry.delete:  # The others are tunnel endpoints, and qdiscs that only hold filters.
            yield _omission(entry.row, f"this {entry.noun}", **_scope(entry))
    for route in host.routing.routes:
        # The imported hosts have equivalent routes for multicast and for remote subnets.
        is_implied = route.is_plain and (route.destination.prefixlen == 0 or route.destination.is_multicast)
        # Another table has an effect only through a routing rule.
        if not (is_implied or route in host.routing.derived or "table" in route.options):
            yield _omission(route.row, "this route", destination=str(route.destination))
    for option in host.options:
        if option.value != option.default and _RECOVERY_OPTIONS.search(option.name):
            yield _omission(option.row, "this setting", interface=option.interface)


def _scope(entry: StateEntry) -> dict[str, str]:
    """Return the interface or the prefix to which an entry is limited, if there is one."""
    arguments = dict(pairwise(entry.add[0].argv))
    if "dev" in arguments:
        return {"interface": arguments["dev"]}
    prefix = arguments.get("to") or arguments.get("dst") or arguments.get("from", "all")
    network = parse_network(prefix)
    if network is None:
        return {}
    # A rule or a policy takes precedence over the connected routes, as a route in another table does.
    return {} if "not" in arguments else {"destination": str(network), "table": "any"}


def _omitted_rules(trial: RemedyTrial, host: HostState, application: Application) -> Iterator[Assumption]:
    """Yield the firewall rules that may drop the traffic of a new link or quorum device.

    The importer omits the tables that cannot drop packets on the cluster's present interfaces.
    """
    network = trial.setup.network.audited
    nodes = network.variant.scenario.network.nodes
    node = nodes.get(match_device_name(host.name, nodes))
    imported = filtering_tables(node.firewall) if node and node.firewall else set()
    # The user chooses the interface, the addresses and the port, so any of them may match.
    template = next(path for path in application.paths if host.name in {path.sender, path.receiver})
    if trial.candidate.kind is RemedyKind.QUORUM_DEVICE:
        template = replace(template, protocol=IPPROTO_TCP)
    paths = [replace(template, source=end.address, port=0) for end in network.plan.hosts]
    traffic = HostTraffic(host, replace(application, addresses={host.name: {}}, paths=tuple(paths)))
    for file, rules in host.listings.items():
        for rule in rules:
            is_omitted = (rule.family, rule.table) not in imported
            if is_omitted and any(map(may_drop, rule.parsed)) and traffic.may_reach(rule, file):
                yield _omission(Row(words=(), file=file, line=rule.line), "this firewall rule")


def _omission(row: Row, subject: str, **parameters: str) -> Assumption:
    return AssumptionCode.STATE_NOT_RESTORED.assumption(
        file=row.file, line=row.line, text=str(row), reason=f"the replay lacks {subject}", **parameters
    )
