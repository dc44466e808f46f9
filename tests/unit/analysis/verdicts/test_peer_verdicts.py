"""Expectations about connections, discovery and probe reports evaluate each pair of the named traffic."""

from dataclasses import replace
from itertools import permutations

import pytest

from _mcast.analysis.observations.host_checks import ConnectionsProbed
from _mcast.analysis.observations.model import ToolEnded, ToolReplies, ToolStatistics
from _mcast.errors import ScenarioError
from tests.unit.analysis.verdicts.recorded_runs import (
    DELAY,
    DROP,
    FAILED,
    INCONCLUSIVE,
    NODES,
    PASSED,
    planned,
    verdict_of,
)

CONNECTIONS = """\
traffic:
  web: {connections: {n1: 10.77.0.1, n2: 10.77.0.2}, protocol: tcp, port: 80}
  ssh: {connections: {n1: 10.77.0.1, n2: 10.77.0.2, n3: 10.77.0.3}, protocol: tcp, port: 22}
"""
DISCOVERY = "traffic: {members: {pattern: hazelcast, starts: {n3: 10s}}}"
LISTENER = "traffic: {probe: {mcfirst: [n2, n3], group: 239.1.1.1, port: 4500, timeout: 20s}}"
OMPING = "traffic: {probe: {omping: n, count: 10}}"
ENDS = tuple(ToolEnded(at_s=20.0, tool=1, host=host, status=int(host == "n3")) for host in NODES)


def probed(*failed):
    return ConnectionsProbed(at_s=5.0, name="ssh", failed=failed)


def reply(at_s, host="n3", peer="n2", **changes):
    fields = {"cast": "multicast", "sequence": 1, "size": 64, "distance": 0} | changes
    return ToolReplies(at_s=at_s, last_s=at_s, tool=1, host=host, peer=peer, **fields)


@pytest.mark.parametrize(
    ("result", "records", "status"),
    [
        ("all", [probed(), DROP], PASSED),
        ("all", [probed("n2 n3")], FAILED),
        ("all", [probed("n2 n3"), DROP], INCONCLUSIVE),
        ("all", [], INCONCLUSIVE),
        ("none", [probed("n2 n1 n3")], PASSED),
        ("none", [probed("n2 n1 n3"), DROP], INCONCLUSIVE),
        ("none", [probed("n2 n1"), DROP], FAILED),
    ],
)
def test_last_connection_decides_the_verdict(result, records, status):
    expectation = f"connects: ssh, at: 5s, senders: n2, result: {result}"
    assert verdict_of(CONNECTIONS, expectation, records).status is status


@pytest.mark.parametrize(
    ("records", "status"),
    [
        ([reply(15), DROP], PASSED),
        ([reply(15.2)], FAILED),
        ([reply(15.2), DELAY], INCONCLUSIVE),
        ([reply(16), DELAY], FAILED),
        ([DROP], INCONCLUSIVE),
    ],
)
def test_discovery_time_counts_from_the_later_start_of_each_pair(records, status):
    others = [
        reply(11 if "n3" in pair else 1, *pair) for pair in permutations(NODES, 2) if pair != ("n3", "n2")
    ]
    assert verdict_of(DISCOVERY, "found: members, by: n, others: n", [*others, *records]).status is status


@pytest.mark.parametrize(
    ("records", "status"),
    [
        ([reply(15.2)], PASSED),
        ([reply(15)], FAILED),
        ([reply(11, cast="unicast"), reply(20), DROP], FAILED),
        ([DROP], INCONCLUSIVE),
    ],
)
def test_any_contact_up_to_the_deadline_is_a_discovery(records, status):
    assert verdict_of(DISCOVERY, "found: members, by: n3, others: none", records).status is status


@pytest.mark.parametrize(
    ("traffic", "bounds", "records", "status"),
    [
        (LISTENER, "exit: 0", [], FAILED),
        (LISTENER, "to: n3, distance: 0", [reply(1)], PASSED),
        (LISTENER, "to: n3, distance: 0", [], FAILED),
        (LISTENER, "to: n3, distance: 0", [reply(1), reply(2, peer="n1", distance=1), DROP], FAILED),
        (OMPING, "to: n3, duplicates: 0", [reply(1), reply(2, duplicate=True), DROP], FAILED),
        (LISTENER, "to: n3, last: [1s, 3s]", [reply(1), reply(2, peer="n1"), reply(9, sequence=2)], FAILED),
        (LISTENER, "to: n3, last: [1s, 3s]", [], FAILED),
        (LISTENER, "to: n3, last: [1s, 3s]", [reply(2), DROP], INCONCLUSIVE),
        (OMPING, "to: n3, senders: n2, first: 3", [reply(2, sequence=3)], PASSED),
        (OMPING, "to: n3, senders: n2, first: 3", [reply(2, sequence=3), DROP], INCONCLUSIVE),
    ],
)
def test_report_covers_all_hosts_and_senders(traffic, bounds, records, status):
    assert verdict_of(traffic, f"reports: probe, {bounds}", [*ENDS, *records]).status is status


def test_report_uses_the_duplicates_in_the_final_statistics():
    statistics = ToolStatistics(
        at_s=19, tool=1, host="n3", peer="n2", cast="multicast", sent=1, received=1, duplicates=1
    )
    assert verdict_of(OMPING, "reports: probe, duplicates: 0", [*ENDS, reply(1), statistics]).status is FAILED


def test_report_evaluates_only_the_named_tool():
    traffic = "traffic: {other: {omping: n, count: 10, port: 4400}, probe: {omping: n, count: 10}}"
    first, second = (tool.number for tool in planned(traffic, "reports: probe, exit: 0").tools)
    records = [replace(end, tool=first, status=0) for end in ENDS]
    records += [replace(end, tool=second) for end in ENDS]
    assert verdict_of(traffic, "reports: other, exit: 0", records).status is PASSED
    assert verdict_of(traffic, "reports: probe, exit: 0", records).status is FAILED


def test_discovery_without_a_peer_is_inconclusive():
    assert verdict_of(DISCOVERY, "found: members, by: n1, others: n1", []).status is INCONCLUSIVE


@pytest.mark.parametrize(("records", "status"), [([reply(1.0)], PASSED), ([], FAILED)])
def test_bound_on_duplicates_needs_a_reply(records, status):
    expectation = "reports: probe, to: n3, senders: n2, duplicates: 0"
    assert verdict_of(OMPING, expectation, [*records, *ENDS]).status is status


def test_empty_group_table_is_rejected():
    with pytest.raises(ScenarioError, match="checks nothing"):
        verdict_of(LISTENER, "switch: sw1, at: 5s, groups: {}", [])
