"""Let a replica of a healthy cluster evaluate the firewall rules that the diagnosis and the model cannot."""

from collections.abc import Callable

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import ExitCode, HarnessError
from _mcast.terminal import replace_unprintable
from _mcast.testing.trial import OnProgress
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Place
from _mcast_site.ingest.load import Site
from _mcast_site.replica.application import corosync_application
from _mcast_site.replica.investigation import Investigation, Question, investigate
from _mcast_site.replica.testable_rules import find_untestable_rule, list_unreached_rate_limits
from ..presentation.content import ReplicaReport, ReplicaStatus
from ..reading import Reading, apply_rules, require_health
from ..simulation import ONLY_FIREWALLS
from .description import describe_replica
from .replication import Replication


def evaluate_rules(
    site: Site,
    reading: Reading,
    on_progress: OnProgress,
    within_s: float | None,
    before_lab: Callable[[], None],
) -> tuple[Reading, Replication | None]:
    """Return the reading without the unevaluated rules if a replica shows that they are harmless.

    A replica is built only if these rules are the sole reason for an unverified result.
    """
    hosts_by_entry = [_hosts_of_rules(reading, entry) for entry in reading.unexplained]
    only_rules_are_unexplained = all(hosts_by_entry)
    if not only_rules_are_unexplained or not _is_complete_cluster(reading):
        return reading, None
    places = {Place(source=entry.file, line=entry.line) for entry in reading.unexplained}
    cleared = require_health(apply_rules(reading.material, evaluated=places))
    if cleared.exit_code is not ExitCode.PASSED:
        return reading, None

    before_lab()
    question = Question(find_application=corosync_application, assumes_worst_cases=True, within_s=within_s)
    try:
        investigation = investigate(site, question, on_progress)
    except HarnessError:  # the rules remain listed as not evaluated
        return reading, None
    hosts_with_rules = set().union(*hosts_by_entry)
    status, doubt = _evaluate_replica(investigation, hosts_with_rules)
    is_finished = not (investigation.is_interrupted or investigation.is_out_of_time)
    report = ReplicaReport(
        status=status,
        text=_describe_result(reading, investigation, doubt),
        state=describe_replica(investigation) if is_finished else "",
        backend=investigation.backend,
    )
    replication = Replication(report=report, investigation=investigation)
    if doubt:
        return reading, replication
    return cleared, replication


def _is_complete_cluster(reading: Reading) -> bool:
    """Return whether the input has data from all nodes, and shows no other traffic than that of corosync."""
    traffic = reading.assessment.traffic
    has_other_traffic = traffic.vrrp or traffic.flows or traffic.vxlan
    if not traffic.transport or has_other_traffic:
        return False
    return all(entry.code is not AssumptionCode.NODE_DATA_MISSING for entry in reading.assumptions)


def _evaluate_replica(investigation: Investigation, hosts: set[str]) -> tuple[ReplicaStatus, str]:
    """Return the status of a replica, and why it does not clear the rules of some hosts, or else ""."""
    if investigation.is_interrupted:
        return ReplicaStatus.INTERRUPTED, "the experiments were interrupted"
    if investigation.is_out_of_time:
        return ReplicaStatus.OUT_OF_TIME, "the time limit ended the experiments"
    if investigation.findings.is_faulty:
        return ReplicaStatus.DIFFERENT, _describe_loss(investigation)
    return ReplicaStatus.HEALTHY, _find_limit(investigation, hosts)


def _describe_result(reading: Reading, investigation: Investigation, doubt: str) -> str:
    """Return the sentences that clear the rules, or that give the ``doubt`` as the reason not to."""
    locations = join_names(entry.location for entry in reading.unexplained if entry.line)
    subject = f"rules at {locations}" if locations else "firewall rules that the model cannot evaluate"
    if doubt:
        return replace_unprintable(f"The {subject} remain unverified, because {doubt}.")
    text = f"The {subject} pass the traffic of corosync in a replica."
    if replaced := join_names(investigation.worst_cases):
        text += f" The traffic passes even if the rules at {replaced} drop every packet that they can match."
    if limits := join_names(list_unreached_rate_limits(investigation.replica)):
        text += f" The rate limits at {limits} have matched no packet, but are a risk under a higher load."
    return replace_unprintable(text)


def _describe_loss(investigation: Investigation) -> str:
    """Return the reason why the replica of a working cluster loses traffic, as far as it is known."""
    text = "a replica of the hosts loses traffic"
    if replaced := join_names(investigation.worst_cases):
        return f"{text} if the rules at {replaced} drop every packet that they can match"
    settings = join_names(f"{culprit.text} on {culprit.host}" for culprit in investigation.findings.culprits)
    if settings:
        # A replica starts without the learned addresses and connections that can hide a fault.
        return f"{text}, and so may the cluster after a restart; the responsible state is {settings}"
    return text


def _hosts_of_rules(reading: Reading, entry: Assumption) -> set[str]:
    """Return the hosts whose running firewall rules an entry concerns. It is empty for any other entry."""
    inputs = reading.material.inputs
    if entry.parameter("cause") == ONLY_FIREWALLS:
        return {snapshot.host for snapshot in inputs.snapshots}
    for member in inputs.members:
        lists_running_rules = member.snapshot and member.command.endswith(" list ruleset")
        if lists_running_rules and member.name == entry.file:
            return {member.host} if entry.line else set()
    return set()


def _find_limit(investigation: Investigation, hosts: set[str]) -> str:
    """Return the reason why a healthy replica does not clear the rules of some hosts, or an empty string."""
    replica = investigation.replica
    application = replica.application
    idle_nodes = set(application.addresses) - set(application.daemon_hosts)
    has_idle_host = not hosts.isdisjoint(idle_nodes)
    if not investigation.runs_real_daemon or application.stand_ins or has_idle_host:
        return "the installed corosync did not run on all of their hosts"
    if omissions := investigation.omissions:
        return f"the replica lacks the state at {omissions[0].location}"
    for name in sorted(hosts):
        if name not in replica.hosts:
            return f"{name} is not part of the replica"
        if location := find_untestable_rule(replica, name):
            return f"the rule at {location} may treat the real traffic differently from that of the replica"
    return ""
