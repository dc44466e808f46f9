"""The summary of a lab's old records gives the same tables and memberships as all records."""

import random
from types import SimpleNamespace

import pytest

from _mcast.analysis.observations.model import Arrived, HostDisturbance, Igmp, TableUpdate
from _mcast.analysis.observations.switch_log import SwitchLog
from _mcast.testing.fixture.record_summary import RecordSummary


def tables(records, at_s):
    updates = (record for record in records if isinstance(record, TableUpdate))
    return SwitchLog(SimpleNamespace(switches=()), updates).tables_at("sw", at_s)


def arrivals(records, from_s):
    return [record for record in records if isinstance(record, Arrived) and record.at_s >= from_s]


@pytest.mark.parametrize("look_back_s", [0, 3])
def test_summary_stays_short_and_agrees_with_all_records(look_back_s):
    rng, summary = random.Random(1), RecordSummary()
    records = [HostDisturbance(at_s=0.0, what="backlog", count=1)]
    for now_s in range(1, 31):
        for _ in range(50):
            entry = {"group": rng.choice("ab"), "port": rng.choice("pq"), "present": rng.random() < 0.5}
            records.append(TableUpdate(at_s=now_s - 0.5, switch="sw", table="member", **entry))
            records.append(Arrived(at_s=now_s - 0.5, stream=1, sender="n1", sequence=len(records)))
        from_s = now_s - look_back_s
        selected = summary.covering(records, from_s, now_s)
        assert [tables(selected, at_s) for at_s in (from_s, now_s)] == [
            tables(records, at_s) for at_s in (from_s, now_s)
        ]
        assert arrivals(selected, from_s) == arrivals(records, from_s)
    assert records[0] in selected
    assert len(selected) < 1000
    assert arrivals(summary.covering(records, 0, 30), 0) == arrivals(records, 0)


def test_summary_keeps_every_switch_event_of_the_requested_memory():
    summary, records = RecordSummary(), []
    for now_s in range(1, 101):
        records.append(Igmp(at_s=now_s - 0.5, switch="sw", port="p", what="query", source="10.0.0.1"))
        records += [Arrived(at_s=now_s - 0.5, stream=1, sender="n1", sequence=now_s)] * 100
        selected = summary.covering(records, now_s, now_s, memory_s=30)
    times_s = [record.at_s for record in selected if isinstance(record, Igmp)]
    assert times_s[-30:] == [at_s + 0.5 for at_s in range(70, 100)]
    assert len(times_s) < 40
    assert len(selected) < 1000
