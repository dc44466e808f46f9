"""A conditional assumption reaches the result whenever its condition holds."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.boots import BootError
from _mcast.analysis.observations.model import ClusterLost, UserspaceRouting
from _mcast.analysis.observations.program_records import ProgramStarted
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import result_assumptions
from _mcast.assumptions import AssumptionCode
from _mcast.net.protocols.totem.effects import GatherReason
from _mcast.plan.types.conditional import AssumptionCondition as Condition
from _mcast.plan.types.conditional import ConditionalAssumption
from tests.unit.analysis.verdicts.cluster_records import ring, split
from tests.unit.analysis.verdicts.recorded_runs import lab_run, planned, verdict_of

TRAFFIC = "traffic: {ring: {corosync: n}, mesh: {mesh: n, group: 239.1.1.1}, probe: {omping: n, count: 5}}"
INSTALLED = "traffic: {ring: {corosync: n, tool: system}}"
CLUSTER = "cluster: ring, at: 50s, ring: whole"
UNICAST = "deliver: mesh, by: unicast, result: all"
MULTICAST = "deliver: mesh, result: all"
ASSUMPTIONS = [AssumptionCode.UNSPECIFIED.assumption(file="a", reason=reason) for reason in ("one", "two")]


def is_selected(condition, subjects, sections, expectation, *, backend="model", records=()):
    """Return whether the result has both assumptions, although another expectation comes first."""
    plan = planned(sections, f"switch: sw1, at: 1s, querier: none}}, {{{expectation}")
    items = (
        ConditionalAssumption(assumption=item, condition=condition, subjects=subjects) for item in ASSUMPTIONS
    )
    plan = replace(plan, conditional_assumptions=tuple(items))
    started, *rest = lab_run(plan, [replace(record, tool=plan.tools[0].number) for record in records])
    verdicts = judge(plan, [replace(started, backend=backend), *rest])
    return set(ASSUMPTIONS) <= set(result_assumptions(plan, verdicts))


@pytest.mark.parametrize(
    ("condition", "subjects", "expectation", "backends"),
    [
        (Condition.PREDICTED, (), MULTICAST, ["model"]),
        (Condition.PREDICTED, ("mesh",), UNICAST, ["model"]),
        (Condition.PREDICTED, ("mesh",), MULTICAST, []),
        (Condition.PREDICTED, ("probe",), "reports: probe, exit: 0", ["model"]),
        (Condition.PREDICTED, ("probe",), CLUSTER, []),
        (Condition.IN_LAB, ("ring",), CLUSTER, ["netns"]),
    ],
)
def test_assumption_applies_to_its_backend_and_traffic(condition, subjects, expectation, backends):
    for backend in ("model", "netns"):
        assert is_selected(condition, subjects, TRAFFIC, expectation, backend=backend) is (
            backend in backends
        )


def test_program_depends_on_the_neighbour_entries_of_all_traffic():
    sections = f"{TRAFFIC}\nprograms: {{app: {{on: n1, run: [sh]}}}}"
    assert is_selected(Condition.PERMANENT_NEIGHBOURS, ("mesh",), sections, "exits: app, status: 0")


def lost(at_s, why=GatherReason.FAILED_TO_RECEIVE.value):
    return [ClusterLost(at_s=at_s, tool=1, host="n3", why=why)]


@pytest.mark.parametrize(
    ("condition", "records", "holds"),
    [
        (Condition.MULTICAST_LOST, ring(1) + lost(20), True),
        (Condition.MULTICAST_LOST, ring(1) + lost(20, "another reason") + lost(60), False),
        (Condition.MULTICAST_LOST, split(1) + lost(20), False),
        (Condition.INCOMPLETE_START, split(1), True),
        (Condition.INCOMPLETE_START, split(1) + ring(5) + split(20), False),
    ],
)
def test_assumption_about_a_predicted_cluster_depends_on_its_rings(condition, records, holds):
    assert is_selected(condition, ("ring",), INSTALLED, CLUSTER, records=records) is holds


@pytest.mark.parametrize(("sections", "holds"), [(TRAFFIC, True), (INSTALLED, False)])
def test_loss_detection_is_an_assumption_of_a_lab_with_built_in_nodes(sections, holds):
    records = ring(1) + lost(20)
    assert (
        is_selected(Condition.MULTICAST_LOST, ("ring",), sections, CLUSTER, backend="netns", records=records)
        is holds
    )


def test_each_boot_error_is_an_assumption():
    errors = [BootError(at_s=1.0, host=host, boot=1, kind="unit", unit="a.service") for host in ("n1", "n3")]
    found = verdict_of(TRAFFIC, MULTICAST, errors).assumptions
    assert [item.parameter("node") for item in found if item.code is AssumptionCode.BOOT_ERROR] == [
        "n1",
        "n3",
    ]


def test_userspace_router_is_an_assumption_if_it_runs_a_program():
    records = [UserspaceRouting(at_s=0.0, host=host) for host in ("n1", "n3")]
    records.append(ProgramStarted(at_s=1.0, program="app", host="n3", command="sh"))
    found = verdict_of(TRAFFIC, MULTICAST, records).assumptions
    assert [item.parameter("router") for item in found if item.code is AssumptionCode.USERSPACE_ROUTER] == [
        "n3"
    ]
