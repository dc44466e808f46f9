"""Adapt checks and remedies to the input, so that they do not request what it already contains."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from dataclasses import replace

from ..facts.cluster import ClusterLink, ClusterSeen
from ..facts.firewall import FirewallRules
from ..facts.hosts import Interface, KnetLink, Neighbour, QuorumDevice
from ..facts.logs import NodeLog
from ..facts.observation import Fact
from ..facts.traffic import RunningDaemons
from .cause_types import Cause, Level, Provided
from .fact_index import FactIndex
from .incidents.context import clock_shift, device_of, onset_time
from .incidents.current_state import is_whole_now
from .incidents.switch_evidence import SwitchEvidence, is_same_port, switch_evidence

_OUTPUTS: dict[str, Callable[[Fact], bool]] = {
    "corosync-cfgtool -n": lambda fact: isinstance(fact, ClusterLink | KnetLink),
    "corosync-cfgtool -s": lambda fact: isinstance(fact, ClusterLink),
    "corosync-quorumtool -s": lambda fact: isinstance(fact, ClusterSeen),
    "corosync-qdevice-tool -s -v": lambda fact: isinstance(fact, QuorumDevice) and bool(fact.server),
    "ip -br link": lambda fact: isinstance(fact, Interface),
    # An archive includes the neighbour table and the rule set even if they are empty.
    "ip neighbour show": lambda fact: isinstance(fact, Neighbour | RunningDaemons),
    "iptables-save": lambda fact: isinstance(fact, FirewallRules | RunningDaemons),
    "journalctl -u corosync --since -1h": lambda fact: isinstance(fact, NodeLog) and fact.is_whole,
}
"""The commands that only show a state, each with a test for the facts that result from its output."""
_PATH_STATE = frozenset({"corosync-cfgtool -n", "corosync-cfgtool -s", "ip -br link", "ip neighbour show"})
"""The commands that locate a failed path only while the failure lasts."""
_NEW_MEASUREMENT = re.compile(r"\b(?:sleep|twice|during)\b")
"""Matches a check that compares two measurements or needs a particular time, so no earlier output helps."""
_LEAD_S = 300.0
"""The period before the onset that a journal must cover to show what led to an incident."""


def is_provided(case: FactIndex, item: Provided) -> bool:
    """Return whether the input has a property that calls for another remedy."""
    if item is Provided.RECOVERY:
        incidents = case.timeline.current
        has_ended = bool(incidents) and not any(incident.ongoing for incident in incidents)
        return has_ended and is_whole_now(case.facts, case.traffic)
    if item is Provided.NO_CLUSTER:
        return not case.traffic.has_cluster and not case.traffic.probes
    if item is Provided.SINGLE_LINK_TRANSPORT:
        return case.traffic.transport in {"udp", "udpu"}
    if item is Provided.SECOND_LINK:
        numbers = {str(link.number) for link in case.traffic.links}
        return len(numbers) > 1 or len({link.link for link in case.all(ClusterLink) if link.link}) > 1
    return _is_known_for(case, case.traffic.node_names(), _is_from_archive)


def with_fitting_remedy(cause: Cause, case: FactIndex) -> Cause:
    """Return a cause with the variant of its remedy that suits the input."""
    for item, remedy in cause.kind.remedy_if_provided:
        if is_provided(case, item):
            return replace(cause, kind=replace(cause.kind, remedy=remedy))
    return cause


def absent_node_remedy(case: FactIndex) -> str:
    """Return the remedy for a node that is missing for an unknown reason."""
    if is_provided(case, Provided.ARCHIVES):
        return "start the node or corosync; if both are running, check the node's cables and switch ports"
    return "start the node or corosync; if both are running, run mcast collect on all nodes"


def with_missing_commands(cause: Cause, case: FactIndex) -> Cause:
    """Return a cause whose check has only the commands that can add to the input. The check may be empty."""
    kind = cause.kind
    if _NEW_MEASUREMENT.search(f"{kind.command} {kind.at}"):
        return cause
    commands = missing_commands(kind.command, _hosts_to_check(cause, case), case)
    commands = [command for command in commands if not _has_switch_output(command, cause, case)]
    if kind.level is not Level.CAUSE and is_provided(case, Provided.RECOVERY):
        commands = [command for command in commands if command not in _PATH_STATE]
    return replace(cause, kind=replace(kind, command="; ".join(commands)))


def missing_commands(check: str, hosts: Collection[str], case: FactIndex) -> list[str]:
    """Return the commands of a check whose output the input lacks for one of the hosts."""
    missing = []
    for command in check.split("; "):
        is_known = command in _OUTPUTS and _is_known_for(case, hosts, _OUTPUTS[command])
        if command.startswith("journalctl ") and hosts:
            is_known |= case.derived(_hosts_with_journal).issuperset(hosts)
        if not is_known:
            missing.append(command)
    return missing


def _hosts_to_check(cause: Cause, case: FactIndex) -> set[str]:
    """Return the hosts on which the check of a cause is to be run."""
    hosts: set[str] = set()
    # The check of a symptom between two nodes concerns both of them, even if the node list is unknown.
    for site in cause.sites:
        hosts.update(case.traffic.name_of(name) for name in (site.host, site.peer) if name)
    at = cause.kind.at
    if hosts and (at.startswith("on the affected ") or at.removeprefix("on ") in hosts):
        return hosts
    return hosts.union(case.traffic.node_names())


def _hosts_with_journal(case: FactIndex) -> set[str]:
    """Return the hosts whose unfiltered journal covers the onset of each diagnosed incident."""
    onsets = [onset_time(incident) for incident in case.timeline.current]
    hosts: set[str] = set()
    if not onsets:
        return hosts
    for context in case.log_contexts:
        programs = {template.program for template in context.templates}
        # A journal that was filtered by unit or by -k cannot have the messages of both sources.
        if "systemd" not in programs or programs.isdisjoint({"kernel", "CRON", "CROND"}):
            continue
        last_s = max(template.occurrences[-1].time_s or 0 for template in context.templates)
        for log in case.all(NodeLog):
            if log.at is not None and (log.at.source, log.where) == (context.source, context.host):
                last_s = max(last_s, log.last_s or 0)
        shift_s = clock_shift(case, context)
        starts_earlier = context.first_s is not None and context.first_s + shift_s <= min(onsets) - _LEAD_S
        if starts_earlier and last_s + shift_s >= max(onsets):
            hosts.add(device_of(case, context))
    return hosts


def _has_switch_output(command: str, cause: Cause, case: FactIndex) -> bool:
    """Return whether the input has the output of a command for each switch and port that a cause names."""
    sites = [site for site in cause.sites if site.switch]
    if not sites or not command.startswith("show "):
        return False
    switches = case.derived(switch_evidence)
    return all(
        site.switch in switches and _shows(switches[site.switch], command, site.port) for site in sites
    )


def _shows(switch: SwitchEvidence, command: str, port: str) -> bool:
    if command == "show version":
        return switch.uptime is not None
    if command == "show logging":
        return bool(switch.logs)
    has_status = any(is_same_port(status.port, port) for status in switch.statuses)
    if command.startswith("show interfaces status"):
        return has_status
    if command in {"show interfaces", f"show interface {port}"}:
        return has_status and any(is_same_port(counters.port, port) for counters in switch.counters)
    return False


def _is_from_archive(fact: Fact) -> bool:
    return isinstance(fact, RunningDaemons) or (isinstance(fact, NodeLog) and fact.collected_s is not None)


def _is_known_for(case: FactIndex, hosts: Collection[str], is_output: Callable[[Fact], bool]) -> bool:
    """Return whether each of the hosts has supplied an output. The result is False if there are no hosts."""
    sources = {fact.where for fact in case.facts if is_output(fact)}
    return bool(hosts) and set(map(case.traffic.name_of, sources)).issuperset(hosts)
