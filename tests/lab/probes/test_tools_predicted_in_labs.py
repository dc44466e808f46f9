"""Probe tools of a lab and of the model in the same network: the same figures, statuses and memberships.

A lab's switch learns of a join a moment after it happened, and the first answer to the group may be there
before: it is delivered or not by what held before. So the first one is left out.
"""

import shutil
import textwrap
from dataclasses import replace
from ipaddress import IPv4Address, ip_address

import pytest

from _mcast.analysis.observations.model import ToolEnded, ToolStatistics
from _mcast.analysis.observations.record import read
from _mcast.engine.runner.backends import first_available
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.plan.types.implementations import Made
from _mcast.plan.workloads.mcfirst import PlanMcfirst
from _mcast.plan.workloads.omping import PlanOmping
from _mcast.plan.workloads.ssmping import PlanAsmping, PlanSsmping
from support.scenarios.probe_tools import probe_tool

pytestmark = pytest.mark.lab
NEEDS_SSMPING = pytest.mark.skipif(shutil.which("asmping") is None, reason="apt-get install ssmping")

NETWORK = """\
scenario: probes
source: made for this test
speed: {speed}
duration: {duration}
network:
  switches: {{sw1: {{{switch}}}}}
  nodes:
    n1: {{on: sw1{n1}}}
    n2: {{on: sw1}}
    n3: {{on: sw1{n3}}}
traffic:
  one: {{group: {group}, senders: n1, receivers: n2, rate: 1/s}}
timeline: [{steps}]
expect:
  - {{deliver: one, result: all, until: 1s}}
"""
QUERIER = "profile: class-b, querier: on"
STATES = (
    ', firewall: {iptables: ["-A INPUT -m state --state ESTABLISHED,RELATED -j ACCEPT", '
    '"-A INPUT -p udp -j DROP"]}'
)


def tool(kind=PlanOmping, **changes):
    return probe_tool(kind, {"number": 2, "count": 10, "start_s": 1.0, "stop_s": 15.0}, **changes)


SSMPING = {"kind": PlanSsmping, "hosts": ("n2", "n3"), "server": "n1"}
ASMPING = {"kind": PlanAsmping, "hosts": ("n2", "n3"), "server": "n1"}
MCFIRST = {"kind": PlanMcfirst, "hosts": ("n2", "n3"), "group": IPv4Address("239.192.0.1"), "port": 5405}
SYSTEM = {"made": Made.SYSTEM, "count": 3, "stop_s": 8.0}
SIX = {"version": 6, "group": ip_address("ff15::7")}
DROPS = "profile: class-b, querier: on, unregistered: drop"
REAL_TIME = {"speed": 1, "duration": "9s"}
LARGE = {"n3": ", impair: {loss: 100%, larger_than: 1000}"}

CASES = {
    "passes": ({}, {}),
    "ssm": ({}, {"mode": "ssm", "group": None}),
    "broadcast": ({}, {"mode": "ipbc", "group": None}),
    "blocked": ({"n3": ", impair: {loss: 100%, only: multicast}"}, {}),
    "deaf": ({"n3": ", impair: {loss: 100%, only: multicast, from: sw1}"}, {}),
    "mute": ({"n3": ", impair: {loss: 100%, only: multicast, from: n3}"}, {}),
    "doubled": ({"n3": ", impair: {duplicate: 100%, only: multicast, from: sw1}"}, {}),
    "states": ({"n1": STATES}, {}),
    "own firewall": ({"n1": ', firewall: {iptables: ["-A OUTPUT -d 224.0.0.0/4 -p udp -j DROP"]}'}, {}),
    "ssmping": ({}, SSMPING),
    "ssmping, multicast blocked": ({"n3": ", impair: {loss: 100%, only: multicast}"}, SSMPING),
    "ssmping, answers that fit": (LARGE, SSMPING | {"size": 900}),
    "ssmping, answers that do not fit": (LARGE, SSMPING | {"size": 1000}),
    "asmping": ({}, ASMPING),
    "asmping, server unplugged": ({"steps": "{at: 0s, link_down: [n1, sw1]}"}, ASMPING),
    "mcfirst": ({}, MCFIRST | {"count": 3}),
    "ssmping, installed": (REAL_TIME, SSMPING | SYSTEM),
    "asmping, installed, answers that do not fit": (LARGE | REAL_TIME, ASMPING | SYSTEM | {"size": 1000}),
    "mcfirst, installed": (REAL_TIME, MCFIRST | SYSTEM | {"count": 3}),
    "a host that never reports": ({"switch": DROPS, "n3": ", host: {reports: off}"}, {}),
    "ipv6": ({"switch": QUERIER + ", mld: {snooping: on, querier: on}", "group": "ff15::77"}, SIX),
    "unplugged": ({"steps": "{at: 0s, link_down: [n3, sw1]}"}, {}),
    "dies": (
        {"switch": "profile: class-b", "speed": 40, "duration": "400s"},
        {"period_s": 5.0, "count": None, "stop_s": 390.0},
    ),
}


def network(folder, **changes):
    settings = {"speed": 10, "duration": "16s", "switch": QUERIER, "n1": "", "n3": "", "steps": ""}
    settings["group"] = "239.192.0.1"
    path = folder / "probes.scenario.yaml"
    path.write_text(textwrap.dedent(NETWORK.format(**(settings | changes))), encoding="utf-8")
    (plan,) = build_all(path)
    return plan


def records(folder, plan, backend):
    with Pool(jobs=1) as pool:
        pool.submit(backend, RunRequest(plan=plan, backend=backend, parent=folder / "runs"))
        outcome = pool.wait(backend)
    assert outcome.error is None, outcome.error
    return read(outcome.folder)


def figures(found):
    """By host, peer and cast: sent, received without the first, and duplicates, which the first may be of."""
    told = {}
    for one in found:
        if isinstance(one, ToolStatistics):
            received = one.received - (one.first == 1)
            assert one.first in (None, 1, 2)
            told[one.host, one.peer, one.cast] = (one.sent, received, one.duplicates > received / 2)
    return told


def statuses(found, hosts):
    """How it ended on its hosts; an installed server that is interrupted dies of the signal."""
    return {one.host: one.status for one in found if isinstance(one, ToolEnded) and one.host in hosts}


def cases():
    for name, (_, changes) in CASES.items():
        marks = NEEDS_SSMPING if changes.get("made") is Made.SYSTEM else ()
        yield pytest.param(name, marks=marks, id=name)


@pytest.mark.parametrize("case", list(cases()))
def test_tool_statistics_match_model(tmp_path, case):
    network_changes, tool_changes = CASES[case]
    one = tool(**tool_changes)
    plan = replace(network(tmp_path, **network_changes), tools=(one,))
    waits_long = plan.duration_s / plan.speed > 5
    of_lab = first_available(("virtual", "netns")) if waits_long else "netns"
    lab, model = (records(tmp_path, plan, backend) for backend in (of_lab, "model"))
    assert statuses(lab, one.hosts) == statuses(model, one.hosts)
    assert figures(lab) == figures(model)
