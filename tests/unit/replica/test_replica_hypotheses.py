"""The choice of the faults to inject, and the scenarios that inject them."""

from dataclasses import replace
from itertools import permutations
from types import SimpleNamespace

import pytest

from _mcast_site.case.replica.description import describe_untested
from _mcast_site.case.shrinking.hosts import _with_lab_defaults
from _mcast_site.diagnosis.topics.hosts.link_directions import Delivery, LinkDirection
from _mcast_site.health.symptom import Symptom
from _mcast_site.replica.cluster_scenario import FAULT, FIX, ClusterScenario, Onset, injection_duration_s
from _mcast_site.replica.hypotheses import HypothesisKind, list_hypotheses
from _mcast_site.replica.injection import Injections
from _mcast_site.replica.plans import plan_of
from _mcast_site.replica.trial_lab import StalledError
from tests.unit.replica.memberships import ALONE, SPLIT, WHOLE
from tests.unit.replica.recorded_sites import corosync_conf, host, replica_of

STALLED = replace(WHOLE, is_stalled=True)


def cluster(transport="knet"):
    return replica_of(*(host(n, conf=corosync_conf(f"transport: {transport}")) for n in (1, 2, 3)))


def hypotheses(observed, transport="knet", suspected=(), hinted=()):
    replica = cluster(transport)
    return list_hypotheses(replica, observed, suspected, hinted, injection_duration_s(replica))


def test_faults_are_injected_at_the_isolated_node():
    found = hypotheses(SPLIT)
    assert {each.hosts for each in found} == {("n3",)}
    assert {each.kind for each in found} == set(HypothesisKind) - {
        HypothesisKind.MULTICAST_LOSS,
        HypothesisKind.PAUSED_NODE,
    }


def test_ping_counters_select_the_direction():
    directions = {LinkDirection(0, "n3", "n1"): Delivery.NONE, LinkDirection(0, "n1", "n3"): Delivery.ALL}
    (found,) = hypotheses(replace(SPLIT, directions=directions))
    assert found.steps == ((0.0, {"impair": {"from": "n3.eth0", "to": "stand-in1", "loss": "100%"}}),)


def test_logged_pause_excludes_the_network_faults():
    (found,) = hypotheses(replace(STALLED, paused=("n2",)))
    assert (found.kind, found.hosts) == (HypothesisKind.PAUSED_NODE, ("n2",))


def test_stall_without_a_location_starts_with_all_nodes():
    first = hypotheses(STALLED, "udp")[0]
    assert (first.kind, first.hosts) == (HypothesisKind.MULTICAST_LOSS, ("n1", "n2", "n3"))


def test_suspicion_of_the_rules_selects_the_kind_and_the_node():
    first = hypotheses(STALLED, suspected=[HypothesisKind.SIZE_LIMIT], hinted=["n2"])[0]
    assert (first.kind, first.hosts) == (HypothesisKind.SIZE_LIMIT, ("n2",))


def test_finding_on_all_other_nodes_points_to_the_remaining_node():
    replica = replica_of(*(host(n, conf=corosync_conf("transport: knet", size=4)) for n in (1, 2, 3, 4)))
    found = list_hypotheses(replica, Symptom(size=4, is_stalled=True), (), ["n1", "n2", "n3"], 30)
    assert {each.hosts for each in found} == {("n4",)}


@pytest.mark.parametrize("kind", HypothesisKind)
def test_every_injection_and_its_removal_can_be_planned(kind):
    observed = replace(SPLIT, paused=("n3",)) if kind is HypothesisKind.PAUSED_NODE else SPLIT
    hypothesis = next(each for each in hypotheses(observed, "udp") if each.kind is kind)
    scenario = ClusterScenario(cluster("udp"), Onset(injection=hypothesis), is_installed=True)
    fault, fix = (plan_of(scenario.sections((), restarts=False), variant) for variant in (FAULT, FIX))
    assert min(action.at_s for action in fault.actions) == scenario.fault_s
    assert max(action.at_s for action in fix.actions) <= scenario.observed_s + 1


def test_shrinking_keeps_an_injected_device_that_has_no_recorded_state():
    hypothesis = next(each for each in hypotheses(SPLIT, "udp") if each.kind is HypothesisKind.FOREIGN_DEVICE)
    replica = cluster("udp")
    whole = ClusterScenario(replica, Onset(injection=hypothesis), is_installed=True).sections(())
    short = _with_lab_defaults(whole, replica)
    assert hypothesis.nodes.items() <= short["network"]["nodes"].items()
    assert plan_of(short, FAULT).actions


def test_hypotheses_whose_runs_stall_are_reported():
    def stall(_):
        raise StalledError("virtual time stopped")

    runs = SimpleNamespace(replica=cluster(), observed=SPLIT, start=lambda _: None, run_fault=stall)
    injections = Injections()
    injections.run(runs, (), (), lambda _: None)
    assert (injections.stalled, injections.tried) == (hypotheses(SPLIT), [])
    text = describe_untested(SimpleNamespace(injections=injections))
    assert all(hypothesis.text in text for hypothesis in injections.stalled)


def test_probes_with_working_unicast_refute_all_hypotheses_except_the_loss_of_multicast():
    pairs = list(permutations(("n1", "n2", "n3"), 2))
    probed = replace(ALONE, probes=dict.fromkeys(pairs, False), unicast_probes=frozenset(pairs))
    assert HypothesisKind.TOTAL_LOSS in [each.kind for each in hypotheses(ALONE, "udp")]
    assert [each.kind for each in hypotheses(probed, "udp")] == [HypothesisKind.MULTICAST_LOSS]


def test_ring_that_has_dissolved_is_first_tested_for_the_loss_of_all_multicast():
    first, *_ = hypotheses(replace(ALONE, loses_multicast=True, starved=("n3",)), "udp")
    assert (first.kind, set(first.hosts)) == (HypothesisKind.MULTICAST_LOSS, {"n1", "n2", "n3"})
