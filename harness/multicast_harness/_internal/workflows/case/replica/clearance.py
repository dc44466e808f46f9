"""Let a replica of a healthy cluster evaluate the link-layer rules that the diagnosis rules cannot."""

from __future__ import annotations

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.diagnostics.diagnosis.facts import Place
from multicast_harness._internal.diagnostics.diagnosis.findings import join_names
from multicast_harness._internal.errors import ExitCode, HarnessError
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.net.protocols.firewall.conditions import (
    Field,
    RangeCondition,
    simple_conditions,
)
from multicast_harness._internal.net.protocols.firewall.packet import IGMP
from multicast_harness._internal.net.protocols.firewall.rules import Action, FirewallRule
from multicast_harness._internal.reporting.case import ReplicaReport, ReplicaStatus
from multicast_harness._internal.site.firewall import ListedRule, Listing
from multicast_harness._internal.site.openings import MEMBERSHIP
from multicast_harness._internal.workflows.case.reading import Reading, apply_rules, require_health
from multicast_harness._internal.workflows.case.replica.description import describe_replica
from multicast_harness._internal.workflows.case.replica.replication import Replication
from multicast_harness._internal.workflows.replica.application import corosync_application
from multicast_harness._internal.workflows.replica.investigation import Investigation, Question, investigate
from multicast_harness._internal.workflows.trial import OnProgress

_FAMILIES = frozenset({"arp", "bridge", "netdev"})
_CONSTANT_HEADERS = (
    "arp",
    "ether",
    "vlan",
    "tcp",
    "meta protocol",
    "ip dscp",
    "ip6 dscp",
    "meta ibr",
    "meta obr",
)
"""The selectors that are not modelled, but that have the same result for an idle and a busy cluster."""
_MEMBERSHIP_VALUES = {Field.PROTOCOL: (IGMP,), Field.MESSAGE_TYPE: MEMBERSHIP[6].message_types}
_FIRST_EPHEMERAL_PORT = 32768


def evaluate_rules(
    site: Site, reading: Reading, on_progress: OnProgress, within_s: float | None
) -> tuple[Reading, Replication | None]:
    """Return the reading without the unevaluated rules if a replica shows that they are harmless.

    A replica is built only if these rules are the sole reason for an unverified result.
    """
    traffic = reading.assessment.traffic
    # Multicast also depends on the real querier, whose packets a replica does not have.
    has_only_unicast = traffic.is_unicast and not (traffic.vrrp or traffic.flows or traffic.vxlan)
    has_all_nodes = all(entry.code is not AssumptionCode.NODE_DATA_MISSING for entry in reading.assumptions)
    hosts = {_host_of_testable_rule(reading, entry) for entry in reading.unexplained}
    if not has_only_unicast or not has_all_nodes or None in hosts:
        return reading, None
    places = {Place(source=entry.file, line=entry.line) for entry in reading.unexplained}
    cleared = require_health(apply_rules(reading.material, evaluated=places))
    if cleared.exit_code is not ExitCode.PASSED:
        return reading, None
    try:
        investigation = investigate(
            site,
            Question(find_application=corosync_application, search=False, within_s=within_s),
            on_progress,
        )
    except HarnessError:  # the rules remain listed as not evaluated
        return reading, None
    status, doubt, state = ReplicaStatus.HEALTHY, "", describe_replica(investigation)
    if investigation.is_interrupted:
        status, doubt, state = ReplicaStatus.INTERRUPTED, "the experiments were interrupted", ""
    elif investigation.is_out_of_time:
        status, doubt, state = ReplicaStatus.OUT_OF_TIME, "the time limit ended the experiments", ""
    elif investigation.findings.is_faulty:
        status, doubt = ReplicaStatus.DIFFERENT, "a replica of the hosts loses traffic"
    elif not all(_is_faithful(investigation, host) for host in hosts if host):
        doubt = "the replica does not cover all settings, links or traffic of their hosts"
    result = f"remain unverified, because {doubt}" if doubt else "pass the traffic of corosync in a replica"
    text = f"The rules at {join_names(entry.location for entry in reading.unexplained)} {result}."
    report = ReplicaReport(status=status, text=text, state=state, backend=investigation.backend)
    return reading if doubt else cleared, Replication(report=report, investigation=investigation)


def _host_of_testable_rule(reading: Reading, entry: Assumption) -> str | None:
    """Return the host of a line, or None unless it is in a link-layer table that an idle cluster can test."""
    for member in reading.material.inputs.members:
        if member.snapshot and member.name == entry.file and member.command.endswith(" list ruleset"):
            lines = (ListedRule(text=text, line=number) for number, text in enumerate(member.lines(), 1))
            for table in Listing(tool="nft", rules=tuple(lines)).tables:
                if table.rules[0].line <= entry.line <= table.rules[-1].line and table.key[0] in _FAMILIES:
                    rules = (rule for chain in table.chains.values() for rule in chain.rules)
                    return member.host if table.chains and all(map(_is_testable, rules)) else None
    return None


def _is_testable(rule: FirewallRule) -> bool:
    """Return whether a rule is independent of rates, sizes, contents, queries and chance."""
    if rule.action is Action.UNKNOWN:
        return False
    for condition in simple_conditions(rule.conditions):
        if not isinstance(condition, RangeCondition):
            continue
        ends = {end for span in condition.ranges for end in span}
        is_source_port = condition.field in {Field.SOURCE_PORT, Field.SOURCE_PORT_BYTES}
        if condition.field is Field.LENGTH or (
            is_source_port and max(ends, default=0) >= _FIRST_EPHEMERAL_PORT
        ):
            return False
        if not ends.isdisjoint(_MEMBERSHIP_VALUES.get(condition.field, ())):
            return False
    return all(match.name.startswith(_CONSTANT_HEADERS) for match in rule.unknown_matches)


def _is_faithful(investigation: Investigation, name: str) -> bool:
    """Return whether the real daemon ran on a completely restored host, and used all of its paths."""
    replica = investigation.replica
    if (
        not investigation.runs_real_daemon
        or replica.application.stand_ins
        or name not in replica.application.daemon_hosts
    ):
        return False
    host = replica.hosts[name]
    is_restored = all(entry.code is not AssumptionCode.STATE_NOT_RESTORED for entry in host.assumptions)
    # A rule can affect only the backup member of a bond, or the link-layer address of a real gateway.
    has_bond = any(interface.kind == "bond" for interface in host.interfaces)
    return is_restored and not has_bond and replica.network.router is None
