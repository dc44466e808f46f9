"""Who asks at the start is heard by every Linux bridge, in whatever order the bridges are built and named."""

from itertools import permutations

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build
from _mcast.scenario.loader import load

pytestmark = pytest.mark.lab

SCENARIO = """
scenario: Three bridges, two of which ask
source: RFC 2236 section 3, the lowest address asks
speed: 30
duration: 15s
network:
  bridges: {{a: {{querier: {a}}}, b: {{querier: {b}}}, c: {{querier: {c}}}}}
  nodes: {{n: {{count: 3, on: [a, b, c]}}}}
  links: chain
traffic: {{beat: {{group: 239.1.1.1}}}}
expect:
  - {{switch: a, at: 10s, querier: 10.77.254.100}}
  - {{switch: b, at: 10s, querier: 10.77.254.100}}
  - {{switch: c, at: 10s, querier: 10.77.254.100}}
"""
OF_MLD = """
scenario: A router asks in MLD alone, as soon as its bridge snoops
source: Linux, br_ip6_multicast_select_querier
speed: 30
duration: 10s
network:
  bridges: {vmbr0: {querier: off}}
  routers: {r1: {on: vmbr0, querier: off, mld_querier: on}}
  nodes: {n: {count: 2, on: vmbr0}}
traffic: {beat: {group: "ff15::9"}}
expect: [{switch: vmbr0, at: 5s, mld_querier: "fe80::a:ff:fe00:1"}]
"""
LABS_OF_MLD = 16
"""Too many for luck: a bridge that is asked too early refuses some queries, not all."""
QUERIERS = ("{address: 10.77.254.200}", "{address: 10.77.254.100}", "off")


def test_every_bridge_receives_initial_queries(tmp_path):
    with Pool() as pool:
        for number, queriers in enumerate(permutations(QUERIERS)):
            file = tmp_path / f"order-{number}.scenario.yaml"
            file.write_text(SCENARIO.format(**dict(zip("abc", queriers, strict=True))), "utf-8")
            (variant,) = load(file).variants
            plan = build(variant)
            pool.submit(str(number), RunRequest(plan=plan, backend="netns", parent=tmp_path, compare="model"))
        outcomes = [pool.wait(str(number)) for number in range(6)]
    assert [one.error for one in outcomes] == [None] * 6
    assert [(one.status, one.comparison.passes) for one in outcomes] == [(Status.PASSED, True)] * 6


def test_every_bridge_receives_initial_mld_query(tmp_path):
    file = tmp_path / "mld.scenario.yaml"
    file.write_text(OF_MLD, "utf-8")
    plan = build(load(file).variants[0])
    with Pool() as pool:
        for number in range(LABS_OF_MLD):
            pool.submit(str(number), RunRequest(plan=plan, backend="netns", parent=tmp_path))
        outcomes = [pool.wait(str(number)) for number in range(LABS_OF_MLD)]
    assert [(one.error, one.status) for one in outcomes] == [(None, Status.PASSED)] * LABS_OF_MLD
