"""Ring membership is evaluated on every node of a cluster."""

import pytest

from _mcast.analysis.observations.model import ClusterFormed, HostDisturbance, ToolCrashed, ToolEnded
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from support.fakes.factory import run

SCENARIO = """\
scenario: A cluster of three nodes
source: this test
duration: 20s
network:
  switches: {sw1: {profile: class-c}}
  nodes: {n: {count: 3, on: sw1}}
traffic: {ring: {corosync: all, cluster_name: pve}}
expect: [{cluster: ring, at: 10s, ring: whole}]
"""
ALL = ("n1", "n2", "n3")


def evaluate(tmp_path, rings, *records, scenario=SCENARIO):
    path = tmp_path / "cluster.scenario.yaml"
    path.write_text(scenario, "utf-8")
    plan = build(load(path).variants[0])
    formed = [
        ClusterFormed(at_s=1.0, tool=plan.tools[0].number, host=host, ring="1.4", members=members)
        for host, members in rings.items()
    ]
    (verdict,) = judge(plan, run(plan, formed, records))
    return verdict


@pytest.mark.parametrize(
    ("rings", "status"),
    [
        ({"n1": ALL, "n2": ALL, "n3": ALL}, Status.PASSED),
        ({"n1": ALL, "n2": ALL, "n3": ("n3",)}, Status.FAILED),
        ({"n1": ALL, "n2": ("n2", "n3"), "n3": ("n2", "n3")}, Status.FAILED),
        ({"n1": ALL, "n2": ALL}, Status.FAILED),
    ],
)
def test_the_ring_is_whole_only_if_every_node_sees_all_members(tmp_path, rings, status):
    verdict = evaluate(tmp_path, rings)
    assert verdict.status is status
    assert ("is split at 10.0 s" in verdict.conclusion) is (status is Status.FAILED)


WITHOUT_N2 = {"n1": ("n1", "n3"), "n3": ("n1", "n3")}
EXIT = ToolEnded(at_s=0.4, tool=1, host="n2", status=134)


def test_a_daemon_that_exits_is_named_as_the_cause(tmp_path):
    verdict = evaluate(tmp_path, WITHOUT_N2, EXIT)
    assert verdict.status is Status.FAILED
    assert verdict.cause == "Corosync on n2 exited with status 134 at 0.4 s."


def test_an_exit_before_a_reboot_is_not_a_cause(tmp_path):
    rebooted = SCENARIO + "timeline: [{at: 5s, crash: n2}, {at: 6s, boot: n2}]\n"
    verdict = evaluate(tmp_path, WITHOUT_N2, EXIT, scenario=rebooted)
    assert verdict.status is Status.FAILED
    assert "exited" not in verdict.cause


@pytest.mark.parametrize("ring", ["whole", "split"])
def test_a_start_up_race_gives_neither_a_failure_nor_a_pass(tmp_path, ring):
    scenario = SCENARIO.replace("ring: whole", f"ring: {ring}")
    abort = HostDisturbance(at_s=0.4, what="aborted", host="n2")
    assert evaluate(tmp_path, WITHOUT_N2, scenario=scenario).status is not Status.INCONCLUSIVE
    verdict = evaluate(tmp_path, WITHOUT_N2, abort, EXIT, scenario=scenario)
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.machine.startswith("corosync on n2 crashed in a known start-up race")


SPLIT = SCENARIO.replace("ring: whole", "ring: split")


def crash(status, at_s=4.0, host="n2"):
    fields = {"at_s": at_s, "tool": 1, "host": host, "status": status}
    return [ToolEnded(**fields), ToolCrashed(program="corosync", **fields)]


@pytest.mark.parametrize(
    ("records", "how"),
    [
        (crash(134), "signal SIGABRT at 4.0 s"),
        (crash(-9), "signal SIGKILL at 4.0 s"),
        (crash(8), "status 8 at 4.0 s"),
        (crash(139, at_s=11.0), "signal SIGSEGV at 11.0 s"),
        ([EXIT], "signal SIGABRT at 0.4 s"),
    ],
    ids=["abort", "killed", "rejected-configuration", "recorded-late", "earlier-release"],
)
def test_a_crash_cannot_satisfy_an_expectation(tmp_path, records, how):
    verdict = evaluate(tmp_path, WITHOUT_N2, *records, scenario=SPLIT)
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.machine == f"corosync on n2 exited unexpectedly with {how}, so the result is inconclusive"


@pytest.mark.parametrize(
    "records",
    [[ToolEnded(at_s=4.0, tool=1, host="n2", status=status)] for status in (1, -9)] + [crash(134, at_s=15.0)],
    ids=["deliberate-exit", "killed-by-a-step", "later-crash"],
)
def test_an_explained_or_later_exit_does_not_prevent_a_pass(tmp_path, records):
    assert evaluate(tmp_path, WITHOUT_N2, *records, scenario=SPLIT).status is Status.PASSED


def test_a_start_up_race_does_not_excuse_another_crash(tmp_path):
    abort = HostDisturbance(at_s=0.4, what="aborted", host="n2")
    verdict = evaluate(tmp_path, WITHOUT_N2, abort, *crash(134, 0.4), *crash(139, host="n3"), scenario=SPLIT)
    assert verdict.machine.startswith("corosync on n3 exited unexpectedly with signal SIGSEGV")
