"""A cluster expectation with ``from`` requires its state throughout the period."""

from dataclasses import replace
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import HostDisturbance
from _mcast.analysis.verdicts.cluster_periods import first_difference_s
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.errors import ScenarioError
from support.scenarios import predicted

SCENARIO = """\
scenario: periods
duration: 80s
network:
  switches: {{sw1: {{profile: unmanaged}}}}
  nodes: {{n: {{count: 3, on: sw1}}, witness: {{on: sw1}}}}
traffic: {{ha: {{corosync: {cluster}, transport: knet}}}}
timeline: [{steps}]
expect: [{{cluster: ha, {expect}}}]
"""
OUTAGE = "n", "{at: 20s, name: cut, link_down: n3}, {at: 35s, link_up: n3}"
CRASH = "n", "{at: 20s, crash: n3}"
PAUSE = "n", "{at: 20s, pause: n3}, {at: 21s, resume: n3}"
RESTART = "n", "{at: 20s, restart_corosync: n3}"
REBOOT = "n", "{at: 20s, shutdown: n3}, {at: 40s, boot: n3}"
STOP_AND_START = "n", "{at: 20s, stop_corosync: n3}, {at: 40s, start_corosync: n3}"
NEVER_REJOINS = "n", STOP_AND_START[1] + ", {at: 30s, partition: n3}"
REJOINS_AFTER_SECOND_START = (
    "n",
    (
        NEVER_REJOINS[1]
        + ", {at: 50s, stop_corosync: n3}, {at: 55s, heal: all}, {at: 60s, start_corosync: n3}"
    ),
)
LEAVES_AGAIN = "n", REBOOT[1] + ", {at: 60s, link_down: n3}"
OVERLAP = "n", REBOOT[1] + ", {at: 30s, shutdown: n2}, {at: 50s, boot: n2}"
ONE_LEFT = "n", "{at: 20s, stop_corosync: n2}, {at: 20s, stop_corosync: n3}"
ALL_STOPPED = "n", ONE_LEFT[1] + ", {at: 20s, stop_corosync: n1}"
NO_VOTERS = "[n1, n2], quorum_device: witness", "{at: 20s, stop_corosync: n1}, {at: 20s, stop_corosync: n2}"
NO_WITNESS = "[n1, n2], quorum_device: witness", "{at: 20s, link_down: witness}, {at: 50s, link_up: witness}"


def plan_of(site, expect):
    with TemporaryDirectory() as folder:
        return predicted.plan_of(Path(folder), SCENARIO.format(cluster=site[0], steps=site[1], expect=expect))


@cache
def records_of(site):
    return predicted.records_of(plan_of(site, "at: 79s, ring: whole"))


def verdict_of(site, expect, *disturbances):
    return judge(plan_of(site, expect), (*disturbances, *records_of(site)))[0]


@pytest.mark.parametrize(
    ("site", "state", "earliest_s", "latest_s"),
    [
        (OUTAGE, "ring: whole", 23, 30),
        (OUTAGE, "ring: {n1: all}", 23, 30),
        (OUTAGE, "quorate: all", 23, 30),
        (OUTAGE, "links: up", 21, 23),
        (CRASH, "ring: whole", 20, 20),
        (PAUSE, "quorate: all", 20, 20),
        (RESTART, "quorate: all", 20, 20),
        (NO_WITNESS, "device_vote: all", 21, 45),
    ],
)
def test_state_that_recovers_fails_the_period_at_its_first_difference(site, state, earliest_s, latest_s):
    assert verdict_of(site, f"at: 79s, {state}").status is Status.PASSED
    plan = plan_of(site, f"from: 15s, until: 79s, {state}")
    (verdict,) = judge(plan, records_of(site))
    at_s = first_difference_s(History(records_of(site), plan), plan.expectations[0])
    assert verdict.status is Status.FAILED
    assert earliest_s <= at_s <= latest_s
    assert f"{round(at_s, 3):g}" in verdict.got
    assert verdict.cause


@pytest.mark.parametrize(
    ("site", "expect", "status"),
    [
        (OUTAGE, "from: 10s, until: cut, ring: whole, links: up, new_rings: 0", Status.PASSED),
        (OUTAGE, "after: cut + 10s, until: 35s, ring: split, links: down, quorate: [n1, n2]", Status.PASSED),
        (OUTAGE, "from: 50s, ring: whole, new_rings: 0, longest_pause: 4s", Status.PASSED),
        (OUTAGE, "from: 21s, until: 35s, ring: split", Status.FAILED),
        (OUTAGE, "from: 15s, until: 35s, links: down", Status.FAILED),
        (OUTAGE, "from: 10s, new_rings: 0", Status.FAILED),
        (OUTAGE, "from: 10s, longest_pause: 4s", Status.FAILED),
        (OUTAGE, "since: 10s, at: 79s, ring: whole, longest_pause: 20s", Status.PASSED),
        (CRASH, "from: 10s, until: 20s, ring: whole, quorate: all", Status.PASSED),
        (CRASH, "from: 10s, quorate: all", Status.PASSED),
        (CRASH, "from: 10s, quorate: [n1, n2]", Status.FAILED),
        (CRASH, "from: 10s, until: 20.0005s, ring: whole", Status.INCONCLUSIVE),
    ],
)
def test_period_covers_exactly_its_times_and_running_nodes(site, expect, status):
    assert verdict_of(site, expect).status is status


@pytest.mark.parametrize(
    ("site", "expect", "status"),
    [
        (REBOOT, "from: 10s, quorate: all", Status.PASSED),
        (STOP_AND_START, "from: 30s, quorate: n", Status.PASSED),
        (REBOOT, "from: 10s, quorate: [n1, n2, n3]", Status.FAILED),
        (REBOOT, "from: 40s, quorate: all", Status.FAILED),
        (REBOOT, "from: 10s, until: 40.01s, quorate: all", Status.FAILED),
        (NEVER_REJOINS, "from: 10s, quorate: all", Status.FAILED),
        (REJOINS_AFTER_SECOND_START, "from: 10s, quorate: all", Status.FAILED),
        (REJOINS_AFTER_SECOND_START, "from: 52s, quorate: all", Status.PASSED),
        (LEAVES_AGAIN, "from: 10s, quorate: all", Status.FAILED),
        (OVERLAP, "from: 10s, quorate: all", Status.FAILED),
    ],
)
def test_started_node_counts_from_the_time_at_which_it_regains_quorum(site, expect, status):
    assert verdict_of(site, expect).status is status


@pytest.mark.parametrize(
    ("site", "expect", "status"),
    [
        (ALL_STOPPED, "from: 10s, quorate: all", Status.FAILED),
        (ALL_STOPPED, "at: 50s, quorate: n", Status.FAILED),
        (ALL_STOPPED, "at: 50s, ring: {n: all}", Status.FAILED),
        (ALL_STOPPED, "at: 50s, ring: whole", Status.FAILED),
        (ALL_STOPPED, "at: 50s, ring: split", Status.INCONCLUSIVE),
        (ALL_STOPPED, "from: 30s, new_rings: 0", Status.INCONCLUSIVE),
        (ALL_STOPPED, "from: 30s, longest_pause: 5s", Status.INCONCLUSIVE),
        (ALL_STOPPED, "from: 10s, new_rings: {at_most: 9}", Status.PASSED),
        (ALL_STOPPED, "at: 50s, quorate: none", Status.PASSED),
        (ONE_LEFT, "from: 10s, links: up", Status.INCONCLUSIVE),
        (NO_VOTERS, "at: 50s, device_vote: all", Status.INCONCLUSIVE),
    ],
)
def test_check_does_not_hold_for_an_empty_set_of_nodes(site, expect, status):
    assert verdict_of(site, expect).status is status


def test_empty_ring_mapping_is_rejected():
    with pytest.raises(ScenarioError, match="checks nothing"):
        plan_of(CRASH, "at: 10s, ring: {}")


@pytest.mark.parametrize(
    ("expect", "late_s", "status"),
    [
        ("from: 10s, until: 28s, quorate: all", 1.0, Status.INCONCLUSIVE),
        ("from: 10s, until: 50s, quorate: all", 1.0, Status.FAILED),
        ("from: 10s, until: 50s, quorate: all", 4.0, Status.INCONCLUSIVE),
        ("from: 30s, until: 31s, quorate: all", 1.0, Status.FAILED),
        ("from: 10s, until: 50s, links: up", 1.0, Status.FAILED),
        ("from: 10s, until: 50s, links: up", 2.0, Status.INCONCLUSIVE),
    ],
)
def test_host_delay_excuses_only_a_difference_that_it_could_cause(expect, late_s, status):
    assert verdict_of(OUTAGE, expect).status is Status.FAILED
    assert verdict_of(OUTAGE, expect, HostDisturbance(at_s=5.0, what="late", late_s=late_s)).status is status


def test_period_is_inconclusive_if_the_run_ends_within_it():
    records = [record for record in records_of(CRASH) if getattr(record, "at_s", 0.0) < 40]
    assert judge(plan_of(CRASH, "from: 10s, quorate: all"), records)[0].status is Status.INCONCLUSIVE


def test_period_leaves_the_other_fields_of_the_plan_unchanged():
    (period,) = plan_of(OUTAGE, "from: 10s, until: 50s, new_rings: 0").expectations
    (counter,) = plan_of(OUTAGE, "since: 10s, at: 50s, new_rings: 0").expectations
    assert replace(period, where=counter.where, throughout=False) == counter


@pytest.mark.parametrize(
    ("times", "key"),
    [
        ("at: 30s, from: 10s", '"at"'),
        ("at: 30s, until: 40s", '"at"'),
        ("since: 10s, until: 40s", '"since"'),
        ("since: 5s, from: 10s", '"since"'),
        ("since: 10s, at: 40s", '"since"'),
        ("until: 40s", '"from"'),
        ("from: 40s, until: 40s", '"from"'),
        ("from: 10s, after: 10s", '"after"'),
        ("from: 10s, until: 90s", "90 s"),
    ],
)
def test_contradictory_or_ineffective_times_are_rejected(times, key):
    with pytest.raises(ScenarioError, match=key):
        plan_of(OUTAGE, f"{times}, ring: whole")


def test_period_after_the_cluster_has_stopped_is_rejected():
    site = "n, stop: 40s", ""
    assert plan_of(site, "from: 10s, ring: whole").expectations[0].at_s == 40
    with pytest.raises(ScenarioError):
        plan_of(site, "from: 10s, until: 50s, ring: whole")
