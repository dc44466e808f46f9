"""Skipping the steady state of a cluster must not change its events, and neither must the speed."""

import random
from collections import Counter, defaultdict
from dataclasses import replace

import pytest

from _mcast.analysis.observations.model import (
    ClusterFormed,
    ClusterLost,
    ClusterQuorum,
    Ended,
    ToolReplies,
    ToolStatistics,
)
from _mcast.analysis.verdicts.judge import judge
from _mcast.engine.model.simulation import Simulation
from _mcast.engine.runner import load
from support.scenarios.predicted import plan_of

SCENARIO = """\
scenario: a cluster
source: none
seed: {seed}
duration: {duration}s
network:
  switches: {{sw: {{count: 2, profile: juniper-ex}}}}
  links: [[sw1, sw2]]
  routers: {{r1: {{on: sw1, querier: on}}}}
  nodes:
    n1: {{on: sw1}}
    n2: {{bond: {{mode: 802.3ad, on: [sw1, sw1]}}}}
    n3: {{on: sw2}}
traffic:
  ring:
    corosync: all
    transport: {transport}
    messages: {messages}
    config: |
      totem {{
        version: 2
        cluster_name: pve
        fail_recv_const: 200
      }}
timeline: [{steps}]
expect:
  - {{cluster: ring, at: {duration}s, ring: whole, quorate: all}}
  - {{cluster: ring, at: {duration}s, since: 10s, new_rings: 0}}
  - {{cluster: ring, at: {duration}s, since: 10s, longest_pause: 12s}}
"""
FAULTS = {
    "querier": ("stop_querier: r1", ""),
    "link": ("link_down: [sw1, sw2]", "link_up: [sw1, sw2]"),
    "flap": ("flap: {link: [n3, sw2], down: 2300ms, up: 1100ms, times: 3}", ""),
    "deaf": ("silence: {from: sw2, to: n3}", ""),
    "mute": ("silence: {from: n3, to: sw2, larger_than: 200}", ""),
    "one way": ("silence: {from: sw2, to: n3, larger_than: 200}", ""),
    "bond member": ('silence: {between: ["n2:eno2", sw1]}', ""),
    "loss": ("impair: {between: [sw1, sw2], loss: 30%}", ""),
    "delay": ("impair: {between: [sw1, sw2], delay: 1500ms}", ""),
    "crash": ("crash: n1", "boot: n1"),
    "shutdown": ("shutdown: n3", "boot: n3"),
    "switch": ("restart_switch: sw2", ""),
}
DURATIONS = {"querier": 340, "bond member": 130}


def generated(folder, fault, seed):
    chance = random.Random(f"{fault} {seed}")
    at_s = chance.uniform(15, 30)
    times = (at_s, at_s + chance.uniform(1, 15))
    steps = (f"{{at: {at:.3f}s, {step}}}" for at, step in zip(times, FAULTS[fault], strict=True) if step)
    text = SCENARIO.format(
        seed=seed,
        duration=DURATIONS.get(fault, 55),
        transport="udp" if fault == "querier" else chance.choice(("udp", "udpu", "knet")),
        messages=chance.choice(("12/m", "20/m") if fault in DURATIONS else ("12/m", "1/s", "2/s")),
        steps=", ".join(steps),
    )
    return plan_of(folder, text)


def simulate(plan, *, skips=True):
    records = []
    simulation = Simulation(plan, records.append, skips_steady_state=skips)
    simulation.run()
    return [*records, Ended(at_s=plan.duration_s, status="complete")], simulation.events


def summarise(plan, records):
    """Return everything that must be equal, and the times, which depend on the order of ties."""
    events, times, received = defaultdict(list), defaultdict(list), Counter()
    for record in records:
        if isinstance(record, ClusterFormed | ClusterLost | ClusterQuorum | ToolStatistics):
            events[record.host].append(replace(record, at_s=0.0))
            times[record.host].append(record.at_s)
        elif isinstance(record, ToolReplies):
            received[record.host, record.peer] += record.count
    verdicts = [verdict.status for verdict in judge(plan, records)]
    return (events, received, verdicts), [at_s for host in sorted(times) for at_s in times[host]]


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.slow
def test_skipping_changes_neither_events_nor_verdicts(tmp_path, fault, seed=1):
    plan = generated(tmp_path, fault, seed)
    (skipped, fewer), (complete, more) = (simulate(plan, skips=skips) for skips in (True, False))
    (found, found_times), (wanted, wanted_times) = summarise(plan, skipped), summarise(plan, complete)
    assert found == wanted
    assert found_times == pytest.approx(wanted_times, abs=0.051)  # one join interval
    assert fewer < more


def healthy(folder, *, duration="60s", nodes=10, ring="transport: udpu, token: 1s", more=""):
    text = f"""\
        scenario: a healthy cluster
        source: none
        speed: 100
        duration: {duration}
        network:
          switches: {{sw1: {{profile: class-d}}}}
          nodes: {{n: {{count: {nodes}, on: sw1}}}}
        traffic:
          ring: {{corosync: all, {ring}}}
        {more}
        """
    return plan_of(folder, text)


@pytest.mark.parametrize("transport", ["udp", "udpu", "knet"])
def test_an_hour_takes_as_many_events_as_a_minute(tmp_path, transport):
    ring = f"transport: {transport}"
    minute, hour = (
        simulate(healthy(tmp_path, duration=time, nodes=3, ring=ring))[1] for time in ("1m", "1h")
    )
    assert hour < 1.2 * minute


def test_the_speed_does_not_change_the_rings(tmp_path):
    plan = healthy(tmp_path)
    fast, slow = (
        [record for record in simulate(replace(plan, speed=speed))[0] if isinstance(record, ClusterFormed)]
        for speed in (100.0, 1.0)
    )
    assert fast == slow
    assert max(record.at_s for record in fast) < 1


@pytest.mark.parametrize(
    ("settings", "speed"),
    [
        ({"nodes": 3, "ring": "transport: udp"}, 100),
        ({"nodes": 3, "ring": "transport: udp, token: 400ms, token_coefficient: 0s"}, 15),
        ({"nodes": 32, "ring": "transport: udpu"}, 8),
        ({"nodes": 3, "more": "timeline: [{at: 9s, impair: {between: [n1, sw1], loss: 5%}}]"}, 10),
    ],
)
def test_lab_lowers_speed_and_adds_remark(tmp_path, settings, speed):
    plan, remarks = load.limit_speed(healthy(tmp_path, **settings))
    assert plan.speed == speed
    assert [f"speed {speed} instead of 100" in remark for remark in remarks] == [True] * (speed != 100)
