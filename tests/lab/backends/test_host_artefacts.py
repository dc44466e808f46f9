"""Effects of the host's kernel that could imitate or hide a fault do not distort the result of a lab."""

import math
import os
import pickle
import textwrap
import time
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import Arrived, HostDisturbance, Igmp, TableUpdate
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.child_process import fork
from _mcast.engine.common.base import Options
from _mcast.engine.netns import NetnsBackend
from _mcast.engine.netns.lab import Lab
from _mcast.engine.netns.linux.userns import isolate
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build
from _mcast.scenario.loader import load

pytestmark = pytest.mark.lab


def plan_of(folder, text):
    path = folder / "trap.scenario.yaml"
    path.write_text(textwrap.dedent(text), encoding="utf-8")
    return build(load(path).variants[0])


def run(folder, text):
    """Run a scenario in a process of its own; its outcome and records."""
    with Pool(jobs=1) as pool:
        pool.submit("trap", RunRequest(plan=plan_of(folder, text), backend="netns", parent=folder / "runs"))
        outcome = pool.wait("trap")
    assert outcome.error is None, outcome.error
    return outcome, read(outcome.folder / "run.jsonl")


def delay_s(records, before_s=math.inf):
    """Return the sum of the scheduling delays that the lab reported before a given time."""
    return sum(
        record.late_s for record in records if isinstance(record, HostDisturbance) and record.at_s < before_s
    )


@pytest.mark.alone
def test_report_storm_of_two_hundred_joins_on_a_kernel_bridge_loses_no_member(tmp_path):
    outcome, records = run(
        tmp_path,
        """\
        scenario: two hundred nodes join a kernel bridge that floods version 3 reports
        source: measured on Linux 6.18
        speed: 20
        duration: 20s
        network:
          switches: {sw1: {profile: linux-bridge}}
          nodes: {n: {count: 200, on: sw1}}
        traffic:
          one: {group: 239.192.0.1, senders: [n1], receivers: all, rate: 1/s}
        expect:
          - {deliver: one, result: all, until: 10s}
        """,
    )
    learned = {line.port for line in records if isinstance(line, TableUpdate) and line.table == "member"}
    reports = [record for record in records if isinstance(record, Igmp) and record.what == "report v3"]
    assert len(learned) == 200
    assert len(reports) >= 400, "each join is reported twice"
    assert outcome.status is Status.PASSED


def test_igmpv2_startup_race_loses_no_member(tmp_path):
    outcome, records = run(
        tmp_path,
        """\
        scenario: nodes join while a bridge's version 2 querier has just begun and floods reports
        source: measured on Linux 6.18
        speed: 25
        duration: 120s
        network:
          switches: {sw1: {profile: linux-bridge, querier: {address: 10.77.254.1, version: 2}}}
          nodes: {n: {count: 24, on: sw1}}
        traffic:
          one: {group: 239.192.0.1, senders: [n1], receivers: all, rate: 1/s}
        expect:
          - {deliver: one, result: all}
        """,
    )
    learned = {line.port for line in records if isinstance(line, TableUpdate) and line.table == "member"}
    reports = [record for record in records if isinstance(record, Igmp) and record.what.startswith("report")]
    assert len(learned) == 24
    assert any(report.what == "report v2" for report in reports), "the trap was not set: no version 2"
    assert outcome.status is Status.PASSED


def test_flooding_is_detected_during_grace_period_and_stops_after_it(tmp_path):
    outcome, _ = run(
        tmp_path,
        """\
        scenario: a kernel bridge floods until the max response time after its querier's first query
        source: measured on Linux 6.18
        speed: 25
        duration: 60s
        network:
          switches: {sw1: {profile: linux-bridge, querier: {address: 10.77.254.1, version: 3}}}
          nodes: {n: {count: 4, on: sw1}}
        traffic:
          one: {group: 239.192.0.1, senders: [n1], receivers: [n1, n2], rate: 2/s}
        expect:
          - {deliver: one, to: non-members, result: all, until: 4s}
          - {deliver: one, to: non-members, result: none, from: 15s}
          - {deliver: one, result: all}
        """,
    )
    assert [verdict.status for verdict in outcome.verdicts] == [Status.PASSED] * 3


def test_kernel_timer_fires_at_most_one_eighth_late(tmp_path):
    """Membership on a kernel bridge ends at most 12.5 % and 60 ms late: windows must allow for that."""
    outcome, records = run(
        tmp_path,
        """\
        scenario: a bridge forgets its members after the membership interval
        source: measured on Linux 6.18
        speed: 100
        duration: 320s
        network:
          switches: {sw1: {profile: linux-bridge}}
          nodes: {n: {count: 3, on: sw1}}
        traffic:
          one: {group: 239.192.0.1, senders: [n1], receivers: all, rate: 1/s}
        expect:
          - {deliver: one, result: all}
        """,
    )
    gone = [
        line.at_s
        for line in records
        if isinstance(line, TableUpdate) and line.table == "member" and not line.present
    ]
    assert len(gone) == 3
    # A delay during start-up makes the memberships expire earlier in scenario time. A later delay postpones
    # the records of their expiry.
    slack_s = delay_s(records)
    assert all(255 - slack_s <= at_s <= 261 * 1.125 + 6 + slack_s for at_s in gone), (gone, slack_s)
    assert outcome.status is Status.PASSED


@pytest.mark.alone
def test_host_backlog_drops_are_reported_and_not_blamed_on_scenario(tmp_path):
    """One datagram to 1022 ports overflows the kernel's per-CPU queue of 1000 frames."""
    if int(Path("/proc/sys/net/core/netdev_max_backlog").read_text(encoding="ascii")) > 1010:
        pytest.skip("this machine's net.core.netdev_max_backlog is too long to overflow with one bridge")
    outcome, records = run(
        tmp_path,
        """\
        scenario: one datagram flooded to more ports than the kernel's queue is long
        source: measured on Linux 6.18
        speed: 1
        duration: 1s
        network:
          switches: {sw1: {profile: linux-bridge, snooping: off}}
          nodes: {n: {count: 1023, on: sw1}}
        traffic:
          one: {group: 239.192.0.1, senders: [n1], receivers: all, rate: 5/s}
        expect:
          - {deliver: one, result: all}
        """,
    )
    backlog = [
        record for record in records if isinstance(record, HostDisturbance) and record.what == "backlog"
    ]
    assert backlog, "the queue did not overflow"
    assert outcome.status is Status.INCONCLUSIVE
    assert "this host dropped" in outcome.verdicts[0].machine


def test_stalled_event_loop_is_reported_and_preserves_event_order(tmp_path):
    """The lab's process stands still while a membership ends: what is due later stays undelivered."""
    plan = plan_of(
        tmp_path,
        """\
        scenario: the machine stalls while a membership ends
        source: any busy machine
        speed: 100
        duration: 300s
        network:
          switches: {sw1: {profile: class-c}}
          nodes: {n: {count: 3, on: sw1}}
        traffic:
          one: {group: 239.192.0.1, senders: [n1], receivers: all, rate: 1/s}
        expect:
          - {stops: one, between: [255s, 270s]}
        """,
    )
    records = _stalled_run(plan, tmp_path, stall_at_s=235.0, stall_s=0.4)
    late = [record for record in records if isinstance(record, HostDisturbance) and record.what == "late"]
    assert late
    assert max(record.late_s for record in late) >= 25
    ends = [record.at_s for record in records if isinstance(record, TableUpdate) and not record.present]
    slack_s = delay_s(records, before_s=235)  # an unplanned delay at the start moves the membership's end
    assert 235 - slack_s <= min(ends) <= 265 + slack_s, "the membership did not end during the stall"
    heard = [record.sequence for record in records if isinstance(record, Arrived)]
    assert min(ends) - 2 <= max(heard) <= max(ends), "datagrams due after the end of the membership came"


def _stalled_run(plan, folder, *, stall_at_s, stall_s):
    """Run a lab in a forked child whose loop stands still once; its records come back through a file."""
    path = folder / "records.pickle"
    child = fork()
    if child == 0:
        status = 1
        try:
            isolate()
            records = []
            lab = Lab(plan, Options(folder=folder), records.append)
            try:
                lab.build()
                lab.settle()
                lab._loop.call_at(lab._clock.real(stall_at_s), lambda: time.sleep(stall_s))
                lab.run_timeline()
            finally:
                lab.close()
            path.write_bytes(pickle.dumps(records))
            status = 0
        finally:
            os._exit(status)
    assert os.waitpid(child, 0)[1] == 0
    return pickle.loads(path.read_bytes())


def test_speed_too_high_for_kernel_is_rejected_before_build(tmp_path):
    plan = plan_of(
        tmp_path,
        """\
        scenario: a kernel bridge that should query faster than it can
        source: measured on Linux 6.18
        speed: 100
        network:
          switches: {sw1: {profile: linux-bridge, querier: on}}
          nodes: {n: {count: 3, on: sw1}}
        traffic:
          one: {group: 239.192.0.1, senders: [n1], receivers: all, rate: 1/s}
        expect:
          - {deliver: one, result: all, until: 10s}
        """,
    )
    refusals = NetnsBackend().refusals(plan)
    assert any("startup query interval" in text and "use speed 31" in text for text in refusals), refusals
