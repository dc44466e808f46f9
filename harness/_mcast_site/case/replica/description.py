"""Describe the state of a replica, and how it compares with the evidence."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast.analysis.verdicts.phrases import listed
from _mcast.engine.netns.replica.trial import Observation
from _mcast.engine.netns.workloads.paths import Path
from _mcast_site.facts.names import join_names
from _mcast_site.replica.cluster_runs import FaultRun
from _mcast_site.replica.daemons import Corosync, Keepalived
from _mcast_site.replica.investigation import Investigation
from _mcast_site.replica.matching import has_unexplained_quorum
from ..presentation.content import ReplicaStatus


def describe_replica(investigation: Investigation) -> str:
    """Describe the state of the unchanged replica in one or more clauses."""
    findings, daemon = investigation.findings, investigation.daemon
    clauses = []
    if investigation.fault is not None:
        clauses.append(describe_run(investigation.fault))
    elif isinstance(daemon, Keepalived) and daemon.recorded is not None:
        clauses += _vrrp_roles(daemon.recorded)
    if findings.lost and not findings.daemon_fails:
        clauses.append(_describe_loss(findings.lost))
    text = "; ".join(clause for clause in clauses if clause)
    return text or "all probes arrive"


def describe_run(run: FaultRun) -> str:
    """Describe the state of a cluster at the end of a run."""
    symptom = replace(run.health.symptom, directions={})
    if symptom.is_split:  # The memberships describe such a fault, so the links are left out.
        symptom = replace(symptom, links={})
    return symptom.describe()


def describe_parts(investigation: Investigation) -> str:
    """Return the sentences that state which parts of the site the replica has."""
    replica = investigation.replica
    application, imported = replica.application, replica.network.imported
    if investigation.runs_real_daemon:
        workload = f"the installed {application.name}"
    elif application.cluster is not None:
        workload = "the built-in cluster node"
    else:
        workload = "probes"
    restored = [name for name in replica.hosts if name not in replica.stand_ins]
    text = f"The state of {join_names(restored)} was restored in a lab that ran {workload}"
    if absent := absent_nodes(investigation):
        text += f", with default settings in place of the unknown state of {absent}"
    text += "."
    if investigation.disconnected and application.quorum_server is None:
        text += " The lab had no quorum server, because no real node is connected to it."
    if imported is None:
        return f"{text} Generic switches replaced the real ones, so no switch configuration was tested."
    switches = join_names(imported.network["switches"])
    return f"{text} The lab also had the imported configuration of {switches}."


def describe_untested(investigation: Investigation) -> str:
    """Return a sentence that names the hypotheses whose runs stalled, or an empty string."""
    texts = "; ".join(hypothesis.text for hypothesis in investigation.injections.stalled)
    if not texts:
        return ""
    return f"These faults are not ruled out, because their runs did not finish: {texts}."


def absent_nodes(investigation: Investigation) -> str:
    """Name the nodes that have stand-ins, or return an empty string."""
    return join_names(investigation.replica.application.stand_ins.values())


def needs_further_fault(investigation: Investigation) -> bool:
    """Return whether the real cluster's quorum differs from the replica's by more than timing explains."""
    daemon = investigation.daemon
    if not isinstance(daemon, Corosync) or daemon.fault is None or daemon.runs.observed is None:
        return False
    if not daemon.fault.differences:
        return False
    symptom = daemon.fault.health.symptom
    return has_unexplained_quorum(daemon.runs.observed, symptom, investigation.replica.application)


def compare(investigation: Investigation) -> tuple[ReplicaStatus, str]:
    """Return the status of a finished investigation, and the sentences that explain it."""
    findings, run = investigation.findings, investigation.fault
    if investigation.injections.matches:
        return ReplicaStatus.INJECTED, _describe_injection(investigation)
    if not findings.is_faulty:
        tried = len(investigation.injections.tried)
        others = f", and none of {tried} injected faults matches the evidence" if tried else ""
        return ReplicaStatus.HEALTHY, f"The restored state does not explain the fault{others}."
    has_daemon = run is not None or investigation.runs_real_daemon
    only_probes_fail = has_daemon and not findings.daemon_fails
    contradicts_evidence = run is not None and not run.is_compatible
    if only_probes_fail or contradicts_evidence:
        text = "It shows a fault, but not the observed one."
        if run is not None and not run.is_healthy:
            text += f" It differs in {_differences(run)}."
        return ReplicaStatus.DIFFERENT, text

    status = ReplicaStatus.REPRODUCED
    if run is not None and run.differences:
        status = ReplicaStatus.PARTLY_REPRODUCED
        text = _describe_partial_match(investigation, run)
    elif run is not None and run.scenario.onset.starts_healthy:
        text = (
            "The cluster started healthy, received the fault under load, and then showed the observed state."
        )
    elif has_daemon:
        text = "It shows the observed fault."
    else:
        text = "It loses the traffic."
    if not findings.heals and not investigation.is_out_of_time:
        text += " No reset of settings healed it."
    return status, text


def _describe_injection(investigation: Investigation) -> str:
    _, run = investigation.injections.matches[0]
    text = "The restored state does not explain the fault, but an injected fault reproduces the evidence"
    if run.differences:
        text += f", except for a difference in {_differences(run)} while the ring re-forms"
    text += ". That fault was not found in the input, so it is a hypothesis."
    if omissions := investigation.omissions:
        text += f" The replica also lacks the state at {omissions[0].location}."
    return text


def _describe_partial_match(investigation: Investigation, run: FaultRun) -> str:
    reason = "which can depend on the order of events"
    if needs_further_fault(investigation):
        reason = "and only a further fault can explain the difference in quorum"
    differences = _differences(run)
    return f"It shows a fault that can produce the observed one, but it differs in {differences}, {reason}."


def _differences(run: FaultRun) -> str:
    return " and in ".join(run.differences)


def _describe_loss(lost: Iterable[Path]) -> str:
    directions = dict.fromkeys(f"from {path.sender} to {path.receiver}" for path in lost)
    return f"probes are lost {listed(list(directions), most=4)}"


def _vrrp_roles(observation: Observation) -> Iterator[str]:
    """Describe which hosts have each role in each VRRP instance, and on which hosts keepalived has exited."""
    hosts: dict[tuple[str, str], list[str]] = {}
    for host, state in observation.daemons.items():
        for instance, role in state.roles.items():
            hosts.setdefault((instance, role), []).append(host)
    for (instance, role), names in sorted(hosts.items()):
        yield f"{instance} is {role} on {listed(names)}"
    for host, state in observation.daemons.items():
        if state.exit_message is not None:
            yield f'keepalived exits on {host} with "{state.exit_message}"'
