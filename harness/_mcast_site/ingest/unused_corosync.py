"""Find corosync files on hosts where corosync is installed but not in use."""

import re
from collections.abc import Iterator, Sequence

from ..diagnosis.traffic import find_traffic
from ..facts.canonical import parse_ip_address
from ..facts.cluster import ClusterSeen
from ..facts.hosts import CorosyncUnreachable, KnetLink, ServiceState
from ..facts.logs import LogEvent, NodeLog
from ..facts.observation import Fact
from ..facts.pacemaker import PacemakerProblem
from ..facts.traffic import ClusterLayout, CorosyncVersion
from .bundles import Inputs
from .host_inputs import CLUSTER_FILES
from .outputs.base.parsed_output import ParsedOutput

UNUSED = "corosync is installed but no cluster is configured, so corosync's state was not evaluated"
_COMMAND = re.compile(r"corosync|pcs |crm|cat /etc/corosync/")
_CONFIGURATIONS = frozenset(f"cat {path}" for path in CLUSTER_FILES)


def unused_corosync_files(
    inputs: Inputs, readings: Sequence[ParsedOutput], *, has_flows: bool = False
) -> set[str]:
    """Return the names of the corosync files in the bundles if no cluster is configured.

    A distribution's default configuration, which has a single node on the loopback address, does not count as
    a cluster. A missing configuration may be the fault, unless VRRP is in use or flows are specified.
    Only a bundle can show that a configuration does not exist. Return an empty set if there is any evidence
    of a real cluster.
    """
    if any(gap.command in _CONFIGURATIONS for gap in inputs.unread):
        return set()
    names = set(_corosync_files(inputs))
    own = [fact for reading in readings if reading.source in names for fact in reading.facts]
    others = [fact for reading in readings if reading.source not in names for fact in reading.facts]
    traffic = find_traffic(others)
    if traffic.has_cluster or any(map(_concerns_cluster, others)):
        return set()
    layouts = {fact.at.source: fact for fact in own if isinstance(fact, ClusterLayout) and fact.at}
    configured = {member.name: member.host for member in inputs.members if member.path in CLUSTER_FILES}
    if not (configured or traffic.vrrp or has_flows):
        return set()
    if not all(name in layouts and _is_placeholder(layouts[name]) for name in configured):
        return set()
    return (
        names if own and all(_is_idle(fact, set(configured.values())) for fact in _flattened(own)) else set()
    )


def bystander_files(inputs: Inputs, readings: Sequence[ParsedOutput]) -> dict[str, str]:
    """Map the corosync files of the hosts outside the cluster, such as hypervisors, to those hosts.

    A host qualifies if its corosync has never joined a cluster, and every node has another bundle.
    """
    files = _corosync_files(inputs)
    facts: dict[str, list[Fact]] = {host: [] for host in files.values()}
    for reading in readings:
        if reading.source in files:
            facts[files[reading.source]] += _flattened(reading.facts)
    sizes, idle = [], set()
    for host, own in facts.items():
        layouts = [fact for fact in own if isinstance(fact, ClusterLayout)]
        if real := [len(layout.nodes) for layout in layouts if not _is_placeholder(layout)]:
            sizes.append(max(real))
        elif all(_is_idle(fact, {host} if layouts else set()) for fact in own):
            idle.add(host)
    if not sizes or not 1 < max(sizes) <= len(sizes):
        return {}
    return {name: host for name, host in files.items() if host in idle}


def _corosync_files(inputs: Inputs) -> dict[str, str]:
    """Map the names of the bundles' files and failed commands that concern corosync to their hosts."""
    files = {gap.name: gap.host for gap in inputs.unread if gap.host and _COMMAND.match(gap.command)}
    for member in inputs.members:
        if member.snapshot and (_COMMAND.match(member.command) or member.item.endswith("/corosync.log")):
            files[member.name] = member.host
    return files


def _flattened(facts: Sequence[Fact]) -> Iterator[Fact]:
    for fact in facts:
        yield from fact.events if isinstance(fact, NodeLog) else (fact,)


def _concerns_cluster(fact: Fact) -> bool:
    if isinstance(fact, ServiceState):
        return fact.unit != "keepalived"
    return isinstance(fact, CorosyncUnreachable | KnetLink | PacemakerProblem)


def _is_placeholder(layout: ClusterLayout) -> bool:
    addresses = [parse_ip_address(address) for node in layout.nodes for _, address in node.addresses]
    return len(layout.nodes) == len(addresses) == 1 and any(found.is_loopback for found in addresses[0])


def _is_idle(fact: Fact, with_placeholder: set[str]) -> bool:
    """Return whether a fact is consistent with a corosync installation that has never joined a cluster."""
    match fact:
        case CorosyncUnreachable():
            return not fact.is_denied and not fact.is_busy
        case ServiceState():
            return fact.state == "inactive"
        case ClusterSeen() if (fact.count or 0) > 1 or not fact.is_complete:
            return False
        case LogEvent() if {fact.peer, *(fact.members or ()), *fact.joined, *fact.left} - {"", "1"}:
            return False
        case _:
            return isinstance(fact, CorosyncVersion) or fact.where in with_placeholder
