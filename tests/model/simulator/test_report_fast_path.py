"""A report that is forwarded in one step leaves the same state as one that uses the event queue."""

from dataclasses import replace
from pathlib import Path
from textwrap import dedent

import pytest

from _mcast.analysis.observations.model import TableUpdate
from _mcast.engine.model.event_queue import EventQueue
from _mcast.engine.model.report_refresh import RefreshCache
from _mcast.net.protocols.snooping import SnoopingSwitch
from support.scenarios.predicted import plan_of, records_of
from tests.model.shipped import by_file, folder_of_plans, records

BUSY = """\
    scenario: everything that can happen on the way of a report
    source: RFC 4541
    topology: {use: tree, nodes: 12, down: 3, profile: class-c, core_profile: class-c}
    network:
      routers: {r1: {on: core}}
    duration: 900s
    traffic:
      beat: {group: 239.192.0.1, senders: n1, rate: 6/m}
      other: {group: 239.192.0.2, senders: n2, receivers: [n3, n4], rate: 6/m}
    timeline:
      - {at: 130s, leave: {node: n5, stream: beat}}
      - {at: 200s, join: {node: n5, stream: beat}}
      - {at: 260s, link_down: [middle1, leaf1]}
      - {at: 300s, link_up: [middle1, leaf1]}
      - {at: 330s, set: {switch: middle1, fast_leave: on}}
      - {at: 400s, restart_switch: leaf2}
      - {at: 430s, silence: {from: leaf1, to: middle1, only: igmp}}
      - {at: 600s, restore: {from: leaf1, to: middle1, only: igmp}}
      - {at: 610s, set: {switch: core, router_ports: [middle2]}}
      - {at: 640s, stop_querier: r1}
    expect:
      - {deliver: beat, to: members, result: all}
"""


def send_through_event_queue(self: RefreshCache, end, frame) -> None:
    end.carry(frame)


@pytest.fixture
def longhand(monkeypatch):
    """A function that computes records without trails."""

    def compute(plan):
        with monkeypatch.context() as patched:
            patched.setattr(RefreshCache, "send", send_through_event_queue)
            return records_of(plan)

    return compute


@pytest.mark.slow
@pytest.mark.parametrize("plans", by_file(lambda file: f"{file.parent.name}/{file.name.split('.')[0]}"))
@pytest.mark.sweep(1, per=folder_of_plans)
def test_fast_path_preserves_records_of_shipped_scenarios(plans, longhand):
    for plan in plans:
        assert records(plan.name) == longhand(plan)


@pytest.mark.parametrize("profile", ["class-a", "class-c", "linux-bridge", "cisco-catalyst", "ovs"])
@pytest.mark.parametrize("seed", range(3))
def test_fast_path_preserves_records_during_timeline_changes(tmp_path, longhand, profile, seed):
    (tmp_path / "topologies").symlink_to(Path(__file__).parents[3] / "topologies")
    plan = replace(plan_of(tmp_path, BUSY.replace("class-c", profile)), seed=seed)
    assert records_of(plan) == longhand(plan)


@pytest.mark.parametrize("profile", ["cisco-catalyst", "dell-n"])
def test_the_fast_path_with_report_suppression_produces_the_same_records(tmp_path, monkeypatch, profile):
    (tmp_path / "topologies").symlink_to(Path(__file__).parents[3] / "topologies")
    plan = plan_of(tmp_path, BUSY.replace("class-c", profile))
    fast = records_of(plan)
    monkeypatch.setattr(SnoopingSwitch, "refresh_classified", lambda *_: None)
    assert fast == records_of(plan)


@pytest.mark.parametrize("suppression", ["on", "off"])
def test_memberships_expire_on_time_after_the_interval_is_shortened(tmp_path, suppression):
    text = f"""\
        scenario: the membership interval is shortened
        source: RFC 4541
        network:
          switches: {{sw1: {{profile: class-a, report_suppression: {suppression}}}}}
          routers: {{r1: {{on: sw1, querier: {{version: 2, query_interval: 40s}}}}}}
          nodes: {{n1: {{on: sw1}}, n2: {{on: sw1}}}}
        duration: 300s
        traffic:
          beat: {{group: 239.192.0.1, senders: n1, receivers: [n2], rate: 6/m}}
        timeline:
          - {{at: 35s, set: {{switch: sw1, membership_interval: 60s}}}}
          - {{at: 70s, stop_querier: r1}}
    """
    updates = (record for record in records_of(plan_of(tmp_path, text)) if isinstance(record, TableUpdate))
    (expired_s,) = (update.at_s for update in updates if update.table == "member" and not update.present)
    assert 35 + 60 < expired_s < 70 + 60


MET = {
    "a querier that takes over while somebody still answers the last one": """
        network:
          routers:
            r1: {on: core, querier: {version: 2, query_interval: 30s}}
            r2: {on: leaf1, querier: {start_delay: 0s}}
          nodes: {slow: {on: leaf1, host: {version: 2, extra_delay: 12s}}}
        timeline:
          - {at: 607.745s, stop_querier: r1}
        """,
    "a member that asks": """
        network:
          nodes: {asks: {on: leaf1, querier: {version: 2, query_interval: 60s}}}
        """,
    "a cable that loses some reports from the beginning": """
        network:
          routers: {r1: {on: core}}
          nodes: {far: {on: leaf1, impair: {loss: 60%, only: igmp}}}
        """,
    "groups that age one after the other": """
        network: {routers: {r1: {on: core}}}
        timeline:
          - {at: 200s, leave: {node: n3, stream: other}}
          - {at: 201s, leave: {node: n4, stream: other}}
          - {at: 450s, link_down: [core, middle1]}
        """,
}
"""What may make a report fare otherwise than the last one like it."""


@pytest.mark.parametrize("met", MET)
def test_fast_path_preserves_records_when_report_path_changes(tmp_path, longhand, met):
    (tmp_path / "topologies").symlink_to(Path(__file__).parents[3] / "topologies")
    profile = "ovs" if "one after the other" in met else "class-a"
    text = f"""\
scenario: a report meets {met}
source: RFC 4541
topology: {{use: tree, nodes: 12, down: 3, profile: {profile}, core_profile: {profile}}}
duration: 900s
traffic:
  beat: {{group: 239.192.0.1, senders: n1, rate: 6/m}}
  other: {{group: 239.192.0.2, senders: n2, receivers: [n3, n4], rate: 6/m}}
expect: [{{deliver: beat, to: members, result: all}}]
{dedent(MET[met])}"""
    plan = plan_of(tmp_path, text)
    assert records_of(plan) == longhand(plan)


def test_fast_path_queues_fewer_events_for_refresh_reports(tmp_path, monkeypatch):
    (tmp_path / "topologies").symlink_to(Path(__file__).parents[3] / "topologies")
    steps = BUSY.index("timeline")
    plan = plan_of(tmp_path, BUSY[:steps].rstrip() + "\n")
    queued: list[float] = []

    class Counting(EventQueue):
        def __init__(self) -> None:
            super().__init__()
            arrive = self.arrive

            def counted(arrival) -> None:
                queued.append(self.now)
                arrive(arrival)

            self.arrive = counted

    monkeypatch.setattr("_mcast.engine.model.simulation.EventQueue", Counting)
    records_of(plan)
    with_trails = len(queued)
    queued.clear()
    monkeypatch.setattr(RefreshCache, "send", send_through_event_queue)
    records_of(plan)
    assert with_trails < 0.7 * len(queued)
