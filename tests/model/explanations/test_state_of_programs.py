"""Explanations do not blame the scenario's settings for state that a user's program can change.

The model runs the network, and the tests add the records of the programs.
"""

import pytest

from _mcast.analysis.explanation import explain, lines
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp
from _mcast.analysis.observations.program_records import ProgramStarted
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all

SUBNETS = """\
  switches: {east: {profile: class-d}, west: {profile: class-d}}
  nodes:
    a: {on: east, address: 10.1.0.10/24}
    b: {on: west, address: 10.2.0.10/24}
"""
NICS = "{nics: {eth0: {on: east, address: 10.1.0.%d/24}, eth1: {on: west, address: 10.2.0.%d/24}}}"
ROUTERS = f"{SUBNETS}  routers:\n    r1: {NICS % (1, 1)}\n    r2: {NICS % (2, 2)}\n"
LAN = "  switches: {sw1: {profile: juniper-ex}}\n  nodes:\n    a: {on: sw1}\n    b: {on: sw1%s}\n"


@pytest.fixture
def explained(tmp_path):
    def explained(network, *, programs_on="", records=(), at_s=10):
        path = tmp_path / "own.scenario.yaml"
        traffic = "traffic: {data: {group: 239.1.1.1, rate: 6/m, ttl: 8, senders: [a], receivers: [b]}}"
        path.write_text(
            f"scenario: Own\nsource: a test\nduration: {at_s + 1}s\n{traffic}\nnetwork:\n{network}"
        )
        (plan,) = build_all(path)
        started = [
            ProgramStarted(at_s=0.0, program="app", host=host, command="") for host in programs_on.split()
        ]
        history = History((*started, *records, *predict(plan).records), plan)
        return "\n".join(lines(explain(history, plan.streams[0], "a", "b", at_s)))

    return explained


def test_router_without_programs_is_blamed_for_a_missing_route(explained):
    assert "r1 has no multicast route" in explained(ROUTERS, programs_on="a b")


@pytest.mark.parametrize(
    ("network", "router"), [(ROUTERS, "r1"), (ROUTERS, "r2"), (f"{SUBNETS}    gw: {NICS % (1, 1)}\n", "gw")]
)
def test_routes_of_a_host_with_programs_are_unknown(explained, network, router):
    text = explained(network, programs_on=router)
    assert "STOP" not in text
    assert f"any routes from app on {router} are unknown" in text.splitlines()[1]


def test_firewall_rule_is_qualified_only_if_its_host_runs_a_program(explained):
    network = LAN % ', firewall: {iptables: ["-A INPUT -d 239.1.1.1 -j DROP"]}'
    assert "-j DROP, unless app on b changed the rules" in explained(network, programs_on="b")
    assert "-j DROP)" in explained(network, programs_on="a")


def test_querier_of_a_program_is_not_reported_as_absent_or_disabled(explained):
    assert "no switch, router or host in the network runs" in explained(LAN % "", at_s=300)
    assert "no query from a program has reached sw1" in explained(LAN % "", programs_on="a", at_s=300)
    query = Igmp(at_s=0.0, switch="sw1", port="p1", what="query", source="10.77.0.1")
    text = explained(LAN % "", programs_on="a", records=[query], at_s=300)
    assert "that query came from a program (app on a)" in text
    assert "never enabled" not in text
