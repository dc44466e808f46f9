"""Expectations of queriers, of queries and of silence, from the file to the plan."""

from ipaddress import IPv4Address, IPv6Address
from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.build import build_all
from _mcast.plan.types.model import UNBOUNDED, Expectation, ExpectQueries, ExpectSilence, ExpectTables, Plan

SCENARIO = """\
scenario: who asks
source: RFC 2236
duration: 100s
network:
  switches: {{sw1: {{profile: class-c, vlans: {{10: {{querier: on}}, 20: {{}}}}}}}}
  routers: {{r1: {{on: sw1.10, mld_querier: on}}}}
  nodes:
    n: {{count: 2, on: sw1.10}}
    d: {{on: sw1.20, querier: off}}
traffic:
  totem: {{group: 239.192.0.1, rate: 1/s}}
timeline: [{{at: 20s, name: starts, start_querier: d}}]
expect:
  - {{{expectation}}}
"""


def planned(folder: Path, expectation: str) -> tuple[Plan, Expectation]:
    path = folder / "x.scenario.yaml"
    path.write_text(SCENARIO.format(expectation=expectation), encoding="utf-8")
    (plan,) = build_all(path)
    return plan, plan.expectations[0]


def test_device_as_query_source_resolves_to_its_addresses(tmp_path: Path) -> None:
    plan, found = planned(
        tmp_path, "queries: n, after: starts, count: {at_least: 2}, version: 2, source: sw1"
    )
    assert isinstance(found, ExpectQueries)
    assert (found.hosts, found.from_s, found.until_s) == (("n1", "n2"), 20.0, 100.0)
    assert (found.count, found.version, found.dialect) == ((2, UNBOUNDED), 2, Dialect.IGMP)
    assert found.addresses == tuple(plan.switch(name).address for name in ("sw1.10", "sw1.20"))
    assert plan.query_recording_hosts == {"n1", "n2"}


def test_mld_queries_have_link_local_sources(tmp_path: Path) -> None:
    plan, found = planned(tmp_path, "queries: n1, count: 1, protocol: mld, source: r1")
    assert isinstance(found, ExpectQueries)
    assert found.addresses == (plan.host("r1").link_local,)
    _, found = planned(tmp_path, "queries: n1, count: 1, group: 'ff15::1'")
    assert isinstance(found, ExpectQueries)
    assert (found.dialect, found.group) == (Dialect.MLD, IPv6Address("ff15::1"))


def test_literal_address_is_accepted_as_query_source(tmp_path: Path) -> None:
    _, found = planned(tmp_path, "queries: n1, count: 0, source: 0.0.0.0")
    assert isinstance(found, ExpectQueries)
    assert (found.addresses, found.count) == ((IPv4Address("0.0.0.0"),), (0, 0))


def test_querier_expectation_can_target_node_with_querier(tmp_path: Path) -> None:
    _, found = planned(tmp_path, "router: d, at: starts + 5s, querier: none")
    assert isinstance(found, ExpectTables)
    assert (found.switch, found.at_s, found.querier[Dialect.IGMP]) == ("d", 25.0, None)


def test_silence_expectation_has_bounds_and_receivers(tmp_path: Path) -> None:
    _, found = planned(tmp_path, "silence: totem, to: n2, from: 10s, at_most: 2s")
    assert isinstance(found, ExpectSilence)
    assert (found.at_least_s, found.at_most_s, found.subject.names) == (0.0, 2.0, ("n2",))


@pytest.mark.parametrize(
    ("expectation", "told"),
    [
        (
            "router: n1, at: 20s, querier: none",
            "n1 has no IGMP querier, so it does not track the querier election",
        ),
        (
            "router: n, at: 20s, querier: none",
            "expected a single device name, but n expands to n1, n2; specify one of them",
        ),
        ("router: r1, at: 20s", "this expectation checks nothing; add querier or mld_querier"),
        ("router: r1, at: 200s, querier: none", "200 s is after the end of the scenario"),
        (
            "queries: sw1, count: 1",
            "queries can only be counted on hosts; specify a host that is connected to sw1",
        ),
        (
            "router: sw1.10, at: 20s, querier: none",
            'sw1.10 is a switch, not a router; use "switch: sw1.10" instead',
        ),
        ("queries: n1", 'missing key "count"'),
        (
            "queries: n1, count: 1, source: n2",
            "n2 has no IGMP querier; to count forged queries, specify their source address",
        ),
        (
            "queries: n1, count: 1, source: fe80::1",
            "fe80::1 is an IPv6 address, so it cannot be the source of IGMP queries",
        ),
        ("queries: n1, count: 1, protocol: mld, version: 3", "MLD version 3 does not exist"),
        (
            "queries: n1, count: 1, group: 239.1.1.1, protocol: mld",
            "239.1.1.1 is an IPv4 group, so it cannot be used with MLD",
        ),
        (
            "queries: n1, count: 1, from: 50s, until: 40s",
            "the time window is empty: it starts at 50 s and ends at 40 s",
        ),
        (
            "queries: n1, count: 1, at: 50s",
            'unknown key "at"; queries are counted over a time window, so use "from" and "until"',
        ),
        ("silence: totem", 'no bound is given; add "at_most: 2s", "at_least: 10s" or both'),
        (
            "silence: totem, at_most: 500ms",
            "at_most cannot be met: totem is sent every 1 s, so there is always a gap of that length",
        ),
        ("silence: totem, at_most: 1s, at_least: 2s", "at_least must not be greater than at_most"),
    ],
)
def test_invalid_expectation_error_suggests_fix(tmp_path: Path, expectation: str, told: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        planned(tmp_path, expectation)
    assert told in "\n".join(problem.message for problem in caught.value.problems)
