"""Every bound of every kind of expectation can fail.

The slow tests apply the same contradictions to all bundled scenarios, in the model and in labs.
"""

from dataclasses import fields, replace
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import get_args

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.host_checks import ConnectionsProbed
from _mcast.analysis.observations.program_records import ProgramExited, ProgramOutput, ProgramStarted
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.plan.types.model import Expectation
from support.fakes.factory import run
from support.scenarios.contradictions import contradictions, undetected_contradictions
from support.scenarios.predicted import plan_of, records_of

NETWORK = """\
scenario: Three nodes and an idle host
source: this test
speed: 1
duration: 60s
network:
  switches: {sw1: {profile: class-c}}
  nodes: {n: {count: 3, on: sw1}, idle: {on: sw1}}
  routers: {r1: {on: sw1, querier: {query_interval: 20s}}}
"""
STREAM = """\
traffic: {ring: {group: 239.192.0.1, rate: 1/s, senders: n, receivers: n}}
timeline:
  - {at: 20.5s, impair: {between: [n3, sw1], loss: 100%}}
  - {at: 30.5s, repair: [n3, sw1]}
  - {at: 50.5s, set: {switch: sw1, snooping: off}}
  - {at: 56.5s, impair: {from: n1, to: sw1, duplicate: 100%}}
"""
TOOLS = """\
traffic: {test: {omping: n, count: 10, start: 5s}, members: {pattern: hazelcast, starts: {n3: 30s}}}
timeline: [{at: 10.5s, link_down: n3}]
"""
CLUSTER = """\
traffic: {ring: {corosync: [n1, n2], transport: knet, quorum_device: idle, fencing: pacemaker}}
timeline: [{at: 15s, link_down: n2}, {at: 59s, crash: n2}]
"""
PROGRAMS = """\
traffic: {ssh: {connections: {n1: 10.77.0.1, n2: 10.77.0.2}, protocol: tcp, port: 22}}
programs: {app: {on: n1, run: [sh]}}
"""
PROGRAM_RECORDS = (
    ProgramStarted(at_s=0.0, program="app", host="n1", command="sh"),
    ProgramOutput(at_s=1.0, program="app", host="n1", text="ready"),
    ConnectionsProbed(at_s=5.0, name="ssh", failed=("n2 n1",)),
    ProgramExited(at_s=9.0, program="app", host="n1", status=3),
)
EXPECTATIONS = {
    STREAM: (
        "deliver: ring, from: 15s, until: 20s, result: all, duplicates: 0",
        "deliver: ring, senders: n1, from: 57s, result: all, duplicates: 3",
        "deliver: ring, from: 57s, result: {matrix: {n1: [n2, n3]}}, duplicates: 3",
        "deliver: ring, from: 57s, result: all, latency: {at_most: 1ms}, jitter: {at_most: 1ms}",
        "deliver: ring, from: 57s, result: all, reordered: 0",
        "deliver: ring, from: 57s, result: {matrix: {n1: [n2, n3]}}, latency: {at_most: 1ms}, reordered: 0",
        "deliver: ring, from: 57s, result: {matrix: {n1: [n2, n3]}}, jitter: {at_most: 1ms}",
        "deliver: ring, to: n3, from: 21s, until: 30s, result: none",
        "deliver: ring, to: n3, from: 21s, until: 41s, result: {loss: {at_least: 50%, at_most: 50%}}",
        "deliver: ring, from: 21s, until: 30s, result: {matrix: {n1: n2, n2: n1, n3: none}}",
        "stops: ring, to: n3, from: 15s, until: 30s, between: [19s, 22s]",
        "heals: ring, after: 30s, within: 2s",
        "silence: ring, to: n3, from: 15s, at_least: 11s, at_most: 11s",
        "load: non-members, stream: ring, from: 46s, until: 56s, at_least: 50%, at_most: 50%",
        "switch: sw1, at: 15s, groups: {239.192.0.1: [n1, n2, n3]}, router_ports: r1, querier: 10.77.255.1",
        "queries: n1, from: 10s, until: 50s, count: 2, version: 2, source: r1",
    ),
    TOOLS: (
        "reports: test, to: n1, senders: n2, first: 2, duplicates: 0, distance: 0, size: 69, exit: 0",
        "reports: test, to: n1, senders: n3, loss: {at_least: 30%, at_most: 60%}, last: [9s, 11s]",
        "found: members, by: [n1, n2], others: [n1, n2]",
        "found: members, by: n3, others: none",
    ),
    CLUSTER: (
        "cluster: ring, at: 14s, ring: whole, quorate: all, links: up, device_vote: all",
        "cluster: ring, at: 14s, since: 10s, new_rings: 0, fenced: none",
        "cluster: ring, from: 12s, until: 14s, ring: whole, quorate: all, links: up, device_vote: all",
        "cluster: ring, from: 55s, until: 59s, ring: {n1: n1}, quorate: n1, links: down, new_rings: 0",
        "cluster: ring, from: 55s, quorate: n1",
        "cluster: ring, at: 58s, ring: split, links: down, device_vote: missing",
        "cluster: ring, at: 58s, ring: {n1: n1, n2: n2}, quorate: n1, fenced: n2",
        "cluster: ring, at: 58s, since: 10s, new_rings: 2, longest_pause: {at_least: 3s, at_most: 20s}",
    ),
    PROGRAMS: (
        "connects: ssh, at: 5s, senders: n1",
        "connects: ssh, at: 5s, senders: n2, result: none",
        "prints: app, line: ready",
        "never_prints: app, line: PANIC, until: 8s",
        "exits: app, status: 3",
    ),
}
SELECTORS = {
    "ExpectHeal": {"since_s"},
    "ExpectTables": {"switch", "at_s"},
    "ExpectQueries": {"hosts", "from_s", "until_s", "dialect", "group", "source"},
    "ExpectReport": {"tool", "cast", "hosts", "peers", "ended_by_s"},
    "ExpectCluster": {"tool", "at_s", "throughout"},
    "ExpectConnections": {"name", "at_s", "excepted"},
    "ExpectFound": {"tool", "hosts", "by_s"},
    "ExpectProgram": {"program", "hosts", "from_s", "until_s"},
}
"""The fields besides ``where`` and ``subject`` that select or label observations instead of bounding them."""


@cache
def recorded(scenario):
    expect = "".join(f"  - {{{text}}}\n" for text in EXPECTATIONS[scenario])
    with TemporaryDirectory() as folder:
        plan = plan_of(Path(folder), f"{NETWORK}{scenario}expect:\n{expect}")
    return plan, run(plan, PROGRAM_RECORDS) if scenario == PROGRAMS else records_of(plan)


def cases():
    for scenario, texts in EXPECTATIONS.items():
        for index, text in enumerate(texts):
            yield pytest.param(scenario, index, id=text)


@pytest.mark.parametrize(("scenario", "index"), list(cases()))
def test_expectation_passes_and_each_contradiction_fails(scenario, index):
    plan, records = recorded(scenario)
    plan = replace(plan, expectations=(plan.expectations[index],))
    (verdict,) = judge(plan, records)
    assert verdict.status is Status.PASSED, verdict.got
    assert undetected_contradictions(plan, records) == []


def test_every_field_of_every_expectation_has_a_contradiction():
    missing = set()
    for kind in get_args(Expectation):
        selectors = {"where", "subject", *SELECTORS.get(kind.__name__, ())}
        missing |= {(kind, field.name) for field in fields(kind) if field.name not in selectors}
    for plan, records in map(recorded, EXPECTATIONS):
        history = History(records, plan)
        for expectation in plan.expectations:
            for changes in contradictions(history, expectation):
                missing -= {(type(expectation), field) for field in changes}
    assert not missing, "add a rule to support/scenarios/contradictions.py, and an example to this file"
