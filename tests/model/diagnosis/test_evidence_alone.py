"""Probes or logs give a scenario without any configuration of the network."""

import pytest
import yaml

from _mcast_site.case.regression import NoScenarioError
from multicast_harness import diagnose_case
from support.properties.evidence import (
    FIRST,
    FIX,
    KNOWN_CASES,
    SCENARIO,
    VERIFIED,
    achievements,
    subsets,
    violations,
)
from support.sites.pasted_sessions import write

NO_QUERIER = KNOWN_CASES["no-querier"]
CLUSTER = NO_QUERIER.files["cluster"]
PROMPT, _, OMPING = NO_QUERIER.files["omping"]["omping-1.txt"].partition("\n")
ASMPING = """\
root@n1:~# asmping -c 600 224.0.2.1 n2
asmping joined (S,G) = (*,224.0.2.234)
pinging 10.0.0.2 from 10.0.0.1

--- 10.0.0.2 statistics ---
600 packets transmitted, time 600000 ms
unicast:
   600 packets received, 0% packet loss
   rtt min/avg/max/std-dev = 0.100/0.200/0.300/0.030 ms
multicast:
   262 packets received, 56% packet loss since first mc packet (seq 1) recvd
   rtt min/avg/max/std-dev = 0.100/0.200/0.300/0.030 ms
"""


def diagnose(folder, files):
    return diagnose_case(write(folder, files), lab=False, within_s=600)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "nodes"),
    [
        ({"omping.txt": f"{PROMPT}\n{OMPING}"}, {"n1", "host-10-0-0-2", "host-10-0-0-3"}),
        ({"omping.txt": OMPING}, {"local", "host-10-0-0-2", "host-10-0-0-3"}),
        ({"omping.txt": OMPING} | CLUSTER, {"n1", "n2", "n3"}),
        ({"asmping.txt": ASMPING}, {"n1", "host-10-0-0-2"}),
        (NO_QUERIER.files["logs"], {"n1", "n2", "n3"}),
    ],
    ids=["omping", "omping without a prompt", "omping and corosync.conf", "asmping", "logs"],
)
def test_scenario_has_the_named_nodes_and_a_querier_as_its_fix(tmp_path, files, nodes):
    case = diagnose(tmp_path, files)
    scenario = yaml.load(case.as_scenario(shrink=False), yaml.BaseLoader)

    assert set(scenario["network"]["nodes"]) == nodes
    assert scenario["variants"]["fix"]["network"] == {"switches": {"sw1": {"querier": "on"}}}
    assert "snooping-state" in {entry["code"] for entry in scenario["assumptions"]}
    assert not case.report.fix.is_verified


@pytest.mark.slow
def test_querier_is_recommended_and_the_unicast_transport_can_be_written(tmp_path):
    case = diagnose(tmp_path, NO_QUERIER.files["omping"] | CLUSTER)
    assert case.report.fix.change.is_manual
    assert not case.change.obstacles


def test_loss_that_suggests_no_switch_gives_no_scenario(tmp_path):
    case = diagnose(tmp_path, {"omping.txt": OMPING.replace("600/265/55%", "600/500/16%")})
    with pytest.raises(NoScenarioError):
        case.as_scenario()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "kinds", "expected"),
    [
        ("no-querier", ("omping", "switch"), {VERIFIED, SCENARIO}),
        ("provider", ("omping", "cluster"), {FIX, SCENARIO}),
        ("igmp-dropped", ("omping", "logs", "firewall"), {FIRST, FIX}),
    ],
)
def test_more_evidence_loses_no_result(tmp_path, name, kinds, expected):
    results = {subset: achievements(KNOWN_CASES[name], subset, tmp_path) for subset in subsets(kinds)}
    assert list(violations(results)) == []
    assert results[frozenset(kinds)] >= expected


def test_lost_scenario_is_a_violation():
    results = {frozenset({"logs"}): {FIRST, SCENARIO}, frozenset({"logs", "nodes"}): {FIRST}}
    assert list(violations(results)) == ["adding nodes to logs loses: scenario"]
