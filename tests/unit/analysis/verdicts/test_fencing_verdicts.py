"""Delivery pauses and fencing are derived from ring, quorum and delivery records.

The expected times come from watchdog-mux.c and LRM.pm in pve-ha-manager, from sbd's inquisitor, and from the
Pacemaker manual.
"""

import pytest

from _mcast.analysis.observations.model import (
    ClusterFormed,
    ClusterQuorum,
    ClusterStartFailed,
    FencingReady,
    NodeReset,
    ToolEnded,
    ToolReplies,
)
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.reporting.text import as_json, render
from _mcast.scenario.loader import load
from support.fakes.factory import run

PASSED, FAILED, INCONCLUSIVE = Status.PASSED, Status.FAILED, Status.INCONCLUSIVE
END_S = 200.0
ALL = ("n1", "n2", "n3")
SCENARIO = """\
scenario: A cluster of three nodes
source: this test
duration: 200s
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes: {{n: {{count: 3, on: sw1}}}}
traffic: {{ring: {{corosync: all, {keys}}}}}
timeline: [{steps}]
expect: [{{cluster: ring, {expected}}}]
"""


@pytest.fixture
def planned(tmp_path):
    def plan(expected, keys="fencing: proxmox", steps=""):
        path = tmp_path / "cluster.scenario.yaml"
        expected = expected if expected.startswith("at:") else f"at: 200s, {expected}"
        path.write_text(SCENARIO.format(expected=expected, keys=keys, steps=steps), "utf-8")
        return build(load(path).variants[0])

    return plan


def ring(at_s, members=ALL, *, quorate=True, counted_after_s=0.01):
    for host in members:
        yield ClusterFormed, {"at_s": at_s, "host": host, "ring": "1.4", "members": members}
        votes = {"votes": len(members), "expected_votes": 3}
        yield ClusterQuorum, {"at_s": at_s + counted_after_s, "host": host, "quorate": quorate, **votes}


def deliveries(from_s, until_s, hosts=ALL):
    for host in hosts:
        peer = next(other for other in hosts if other != host)
        series = {"peer": peer, "cast": "multicast", "sequence": 1, "size": 200}
        yield ToolReplies, {"at_s": from_s, "last_s": until_s, "host": host, **series}


def stall(length_s):
    """Nothing is delivered from 20 s on, and the membership does not change."""
    rest = deliveries(20 + length_s, END_S) if 20 + length_s < END_S else ()
    return [*ring(0.5), *deliveries(1, 20), *rest]


def isolation(length_s, *, from_s=20, quorate=False):
    """n3 is dropped 8 s after the fault, and returns after ``length_s``."""
    split_s, back_s = from_s + 8, min(from_s + length_s, END_S)
    found = [
        *ring(0.5),
        *deliveries(1, from_s),
        *ring(split_s, ALL[:2]),
        *ring(split_s, ALL[2:], quorate=quorate),
    ]
    found += deliveries(split_s, END_S, ALL[:2])
    return found + ([*ring(back_s), *deliveries(back_s, END_S)] if back_s < END_S else [])


def verdict_of(plan, events):
    (verdict,) = judge(plan, run(plan, [kind(tool=plan.tools[0].number, **keys) for kind, keys in events]))
    return verdict


@pytest.mark.parametrize(
    ("expected", "events", "status"),
    [
        ("ring: whole", stall(40), PASSED),
        ("at: 59s, ring: whole", stall(40), FAILED),
        ("ring: whole", stall(500), FAILED),
        ("ring: whole, since: 10s, new_rings: 0", stall(40), FAILED),
        ("at: 59s, ring: whole, longest_pause: 45s", stall(40), PASSED),
        ("longest_pause: 10s", stall(9), PASSED),
        ("longest_pause: 10s", stall(11), FAILED),
        ("at: 25s, longest_pause: 10s", stall(11), FAILED),
        ("at: 20s, longest_pause: 10s", stall(11), PASSED),
        ("since: 31s, longest_pause: 10s", stall(11), PASSED),
        ("longest_pause: {at_least: 10s}", stall(9), FAILED),
        ("longest_pause: 10s", isolation(500), PASSED),
        ("longest_pause: 10s", [*ring(0.5), *deliveries(1, 195)], INCONCLUSIVE),
        ("longest_pause: 10s", [], FAILED),
        ("fenced: none", isolation(44), PASSED),
        ("fenced: none", isolation(50), INCONCLUSIVE),
        ("fenced: n3", isolation(59), INCONCLUSIVE),
        ("fenced: n3", isolation(61), PASSED),
        ("fenced: n3", isolation(30), FAILED),
        ("fenced: none", isolation(61), FAILED),
        ("at: 40s, fenced: none", isolation(61), FAILED),
        ("fenced: none", isolation(500, from_s=180), INCONCLUSIVE),
        ("fenced: all", stall(61), INCONCLUSIVE),
        ("fenced: all", stall(64), PASSED),
        ("fenced: none", [*stall(30)[:9], *deliveries(50, 51), *deliveries(81, END_S)], PASSED),
        ("fenced: none", [*stall(30)[:9], *deliveries(50, 60), *deliveries(90, END_S)], PASSED),
        ("fenced: none", [], INCONCLUSIVE),
    ],
)
def test_pauses_and_the_proxmox_watchdog(planned, expected, events, status):
    assert verdict_of(planned(expected), events).status is status


@pytest.mark.parametrize(
    ("policy", "fenced", "events", "status"),
    [
        ("{policy: proxmox, watchdog: 120s}", "none", isolation(100), PASSED),
        ("{policy: proxmox, nodes: [n1, n2]}", "none", isolation(100), PASSED),
        ("pacemaker", "n3", isolation(12), PASSED),
        ("pacemaker", "none", stall(100), PASSED),
        ("pacemaker", "none", stall(500), INCONCLUSIVE),
        ("pacemaker", "none", isolation(500, quorate=True), FAILED),
        ("pacemaker", "n3", isolation(500, quorate=True), INCONCLUSIVE),
        ("{policy: pacemaker, delay: {n1: 15s, n2: 15s}}", "n3", isolation(500, quorate=True), PASSED),
        ("pacemaker", "n3", [*ring(0.5, ALL[:2]), *deliveries(1, END_S, ALL[:2])], PASSED),
        ("pacemaker", "none", [*ring(0.5, ALL[:2]), *ring(4), *deliveries(1, END_S)], PASSED),
        ("sbd", "n3", isolation(12), PASSED),
        ("sbd", "none", stall(100), PASSED),
        (
            "sbd",
            "all",
            [*stall(8), *(item for node in ALL for item in ring(28, (node,), quorate=False))],
            PASSED,
        ),
    ],
)
def test_policies(planned, policy, fenced, events, status):
    assert verdict_of(planned(f"fenced: {fenced}", f"fencing: {policy}"), events).status is status


@pytest.mark.parametrize("policy", ["proxmox", "pacemaker", "sbd"])
def test_a_node_that_is_off_is_neither_stalled_nor_fenced(planned, policy):
    plan = planned(
        "ring: whole, longest_pause: 10s, fenced: none", f"fencing: {policy}", "{at: 20s, crash: n3}"
    )
    events = [*ring(0.5), *deliveries(1, 20), *ring(28, ALL[:2]), *deliveries(28, END_S, ALL[:2])]
    assert verdict_of(plan, events).status is PASSED


def test_a_passing_run_reports_its_margin(planned):
    plan = planned("fenced: none")
    verdicts = (verdict_of(plan, isolation(38)),)
    margin = "n3 is without quorum for 38 s; its watchdog expires after 50 to 60 s"
    assert margin in render(plan, verdicts, run_folder=None, replay="", colour=False, real_s=0)
    data = as_json(plan, verdicts)
    assert data["expectations"][0]["fencing"][2]["margin_s"] == pytest.approx(7, abs=0.1)
    assert any("documented timers" in item["reason"] for item in data["assumptions"])


def test_a_whole_ring_reports_a_stall_that_does_not_fail_it(planned):
    assert "180 s" in verdict_of(planned("ring: whole", keys=""), stall(500)).notes[0]
    assert "40 s" in verdict_of(planned("ring: whole"), stall(40)).notes[0]


@pytest.mark.parametrize(
    ("expected", "keys", "message"),
    [
        ("fenced: none", "", "has no fencing policy"),
        ("fenced: n9", "fencing: sbd", "n9"),
        ("longest_pause: 1s", "", "cannot be measured"),
        ("longest_pause: {}", "", "no bound"),
        ("ring: whole, since: 5s", "", "has no effect"),
        ("fenced: none", "fencing: stonith", "proxmox"),
        ("fenced: none", "fencing: {policy: pacemaker, watchdog: 5s}", "does not apply"),
        ("fenced: none", "fencing: {policy: proxmox, watchdog: 5s}", "fed only every"),
        ("fenced: none", "fencing: {policy: pacemaker, delay: {n9: 5s}}", "not a node"),
        ("fenced: none", "fencing: proxmox, messages: 0.1/s", "too low"),
    ],
)
def test_invalid_input(planned, expected, keys, message):
    with pytest.raises(ScenarioError, match=message):
        planned(expected, keys)


INSTALLED = "tool: system, fencing: {policy: pacemaker, tool: system}"


def observed_verdict(plan, events, *resets, ready=ALL):
    events = [*events, *((FencingReady, {"at_s": 5.0, "host": host}) for host in ready)]
    records = [kind(tool=plan.tools[0].number, **keys) for kind, keys in events]
    records += [NodeReset(at_s=at_s, host=host, cause="fence-agent", by="n1") for at_s, host in resets]
    (verdict,) = judge(plan, run(plan, records))
    return verdict


@pytest.mark.parametrize(
    ("expected", "events", "resets", "status"),
    [
        ("fenced: n3", isolation(500), [(29, "n3")], PASSED),
        ("fenced: none", isolation(500), [(29, "n3")], FAILED),
        ("fenced: n3", isolation(30), [], FAILED),
        ("fenced: none", isolation(30), [], PASSED),
        ("fenced: none", stall(2), [(100, "n2")], FAILED),
        ("at: 90s, fenced: none", stall(2), [(100, "n2")], PASSED),
        ("at: 28.5s, fenced: none", isolation(500), [(29, "n3")], FAILED),
        ("fenced: none", isolation(500, from_s=188), [], INCONCLUSIVE),
        ("ring: whole", isolation(500), [(29, "n3")], FAILED),
    ],
)
def test_recorded_resets_override_the_timers(planned, expected, events, resets, status):
    assert observed_verdict(planned(expected, INSTALLED), events, *resets).status is status


def test_absent_reset_is_inconclusive_if_pacemaker_never_started(planned):
    verdict = observed_verdict(planned("fenced: none", INSTALLED), isolation(30), ready=ALL[1:])
    assert verdict.status is INCONCLUSIVE
    assert {found.state.value for found in verdict.fencing} == {"undecided"}


@pytest.mark.parametrize(
    ("from_s", "length_s", "state"), [(3, 50, "undecided"), (20, 50, "possible"), (20, 40, "safe")]
)
def test_absent_reset_counts_only_if_the_watchdog_was_active_and_no_phase_expires(
    planned, from_s, length_s, state
):
    plan = planned("fenced: none", "tool: system, fencing: {policy: proxmox, tool: system}")
    assert observed_verdict(plan, isolation(length_s, from_s=from_s)).fencing[2].state.value == state


@pytest.mark.parametrize(
    ("step", "boot_s", "status"),
    [("crash", 30, INCONCLUSIVE), ("crash", 40, PASSED), ("shutdown", 30, PASSED)],
)
def test_crashed_node_that_boots_before_its_fencing_may_be_reset(planned, step, boot_s, status):
    steps = f"{{at: 20s, {step}: n3}}, {{at: {boot_s}s, boot: n3}}"
    events = [*ring(0.5), *deliveries(1, 20), *ring(28, ALL[:2]), *deliveries(28, END_S, ALL[:2])]
    events += [*ring(boot_s + 2), *deliveries(boot_s + 2, END_S)]
    assert verdict_of(planned("fenced: none", "fencing: pacemaker", steps), events).status is status


def test_sbd_that_does_not_start_is_quoted_and_prevents_a_pass(planned):
    plan = planned("ring: whole", "tool: system, fencing: {policy: sbd, tool: system}")
    failure = (ClusterStartFailed, {"at_s": 0.2, "host": "n1", "program": "sbd", "message": "a reason"})
    verdict = verdict_of(plan, [*stall(1), failure])
    assert verdict.status is INCONCLUSIVE
    assert '"a reason"' in verdict.machine


def test_failed_expectation_quotes_the_corosync_that_does_not_start(planned):
    failure = (ClusterStartFailed, {"at_s": 0.2, "host": "n3", "message": "a reason"})
    end = (ToolEnded, {"at_s": 0.3, "host": "n3", "status": 8})
    verdict = verdict_of(planned("ring: whole", "tool: system"), [failure, end, *ring(0.5, ALL[:2])])
    assert verdict.status is FAILED
    assert '"a reason"' in verdict.cause
