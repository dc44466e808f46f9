"""The comparison of a replica's fault with the observed fault, and the advice if they differ."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from multicast_harness._internal.analysis.verdicts.redundancy import DownLink
from multicast_harness._internal.diagnostics.diagnosis.assessment import assess
from multicast_harness._internal.diagnostics.diagnosis.cause_types import Cause, KnownCause
from multicast_harness._internal.diagnostics.diagnosis.rule_types import Weight
from multicast_harness._internal.engine.netns.replica.daemon_logs import CorosyncCheck, DaemonState
from multicast_harness._internal.engine.netns.replica.trial import Observation
from multicast_harness._internal.workflows.case.replica.symptom import matches_cluster
from multicast_harness._internal.workflows.health.symptom import Symptom, View
from multicast_harness._internal.workflows.replica.experiments import Findings
from multicast_harness._internal.workflows.replica.investigation import Investigation

from tests.unit.workflows.replica.test_replica_experiments import ADDRESSES, PATHS, make_replica

ALL = "n1 n2 n3"


def observe(*memberships):
    groups = [frozenset(members.split()) for members in memberships]
    views = [View(members=group, count=len(group)) for group in groups]
    return Symptom(size=3, views=dict(zip(ADDRESSES, views, strict=True)))


def isolated_nodes(faulty_host, lost=()):
    """Return an investigation in which every node is alone, although no link is down."""
    replica = make_replica(lambda _: [])
    replica.daemon = CorosyncCheck(node_ids={}, links=(), stable_s=1.0)
    daemons = dict.fromkeys(ADDRESSES, DaemonState())
    findings = Findings(
        lost=tuple(PATHS[pair] for pair in lost),
        daemon=Observation(restore_errors={}, stage_errors=(), is_healthy=False, daemons=daemons),
        causes=[SimpleNamespace(host=faulty_host)],
    )
    return Investigation(replica=replica, findings=findings, backend="virtual")


@pytest.mark.parametrize(("lost", "matches"), [(("n1", "n2"), True), (("n2", "n3"), False)])
def test_outdated_full_membership_is_ignored_in_a_split_cluster(lost, matches):
    assert matches_cluster(observe("n1", "n2 n3", ALL), isolated_nodes("n2", [lost])) == matches


@pytest.mark.parametrize(
    ("faulty_host", "second_view", "matches"), [("n1", "n2", True), ("n2", "n2", False), ("n1", ALL, False)]
)
def test_down_link_of_the_faulty_host_matches_a_split_replica(faulty_host, second_view, matches):
    links = {"n1": frozenset({DownLink(link=0, node="n1", peer="n3")})}
    observed = replace(observe(ALL, second_view, ALL), links=links)
    assert matches_cluster(observed, isolated_nodes(faulty_host)) == matches


def test_next_step_skips_a_cause_without_a_command():
    kinds = [KnownCause(key=key, title="", command=key, tells="", remedy="") for key in ("", "ip link")]
    causes = [Cause(kind=kind, score=Weight.FITS, supports=(), against=(), doubtful=True) for kind in kinds]
    assert assess((), causes).next_step.command == "ip link"
    assert assess((), causes[:1]).next_step is None
