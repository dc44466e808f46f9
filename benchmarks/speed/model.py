"""Measure how prediction time and memory scale with network size, and compare the model with SimPy.

python -m benchmarks.speed.model
python -m benchmarks.speed.model --nodes 100 1000 --rounds 5
python -m benchmarks.speed.model --nodes 10000 100000 --rounds 1 --simpy-up-to 10000
python -m benchmarks.speed.model --simpy-up-to 0          without SimPy

The network is topologies/tree.topology.yaml: nodes attached to a three-level tree of 48-port switches. Every
node joins the same group. A router at the core sends a query every 125 s for one hour (--hours), and every
node answers every query. "us" is the total run time in microseconds per node and query round.

SimPy (pip install simpy) drives the same protocol state machines (net/protocols/) with the same plan and the
same fast paths, using one SimPy process per device. It does less work, because it produces no records and
sends no datagrams. At the end, the switch tables must contain the same number of entries in both simulations.

Each measurement runs in a separate process. The two simulators alternate, and medians are printed. Times are
CPU times, so other load on the host is not counted. Memory is the peak resident set size of the process.
"""

import argparse
import gc
import json
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from _mcast.analysis.observations.model import Record
from _mcast.analysis.verdicts.judge import judge
from _mcast.engine.model.simulation import Simulation
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan

ROOT = Path(__file__).resolve().parents[2]
QUERY_INTERVAL_S = 125
SCENARIO = """\
scenario: A tree of switches, all nodes in one group
source: RFC 4541
topology: {{use: {topology}, nodes: {nodes}, profile: {profile}, core_profile: {profile}}}
network: {{routers: {{r1: {{on: core}}}}}}
duration: {hours:g}h
traffic: {{beat: {{group: 239.192.0.1, senders: n1, rate: 6/m}}}}
expect: [{{deliver: beat, to: members, result: all}}]
"""


def planned(nodes: int, profile: str, hours: float) -> Plan:
    with tempfile.TemporaryDirectory(prefix="mcast-model-") as folder:
        path = Path(folder) / "tree.scenario.yaml"
        topology = ROOT / "topologies" / "tree.topology.yaml"
        text = SCENARIO.format(topology=topology, nodes=nodes, profile=profile, hours=hours)
        path.write_text(text, encoding="utf-8")
        (plan,) = build_all(path)
    return plan


def largest_bytes() -> int:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024


def measure_model(given: argparse.Namespace) -> dict[str, float]:
    """Plan, run and evaluate the scenario. Records are collected in a list, as in `mcast predict`."""
    began_s, empty_bytes = time.process_time(), largest_bytes()
    plan = planned(given.measure, given.profile, given.hours)
    planned_s = time.process_time()
    records: list[Record] = []
    world = Simulation(plan, records.append)
    world.run()
    ran_s = time.process_time()
    judge(plan, records)
    judged_s = time.process_time()
    return {
        "plan_s": planned_s - began_s,
        "run_s": ran_s - planned_s,
        "judge_s": judged_s - ran_s,
        "events": world.events,
        "peak_bytes": largest_bytes(),
        "node_bytes": (largest_bytes() - empty_bytes) / given.measure,
        "members": sum(len(plane.members()) for plane in world.machines()),
    }


def measure_simpy(given: argparse.Namespace) -> dict[str, float]:
    """Run the same protocol state machines as SimPy processes."""
    from benchmarks.speed.peers.simpy_model import SimpyWorld  # noqa: PLC0415  SimPy is optional

    plan = planned(given.measure, given.profile, given.hours)
    began_s = time.process_time()
    gc.disable()  # as the model does
    world = SimpyWorld(plan)
    world.run(plan.duration_s)
    return {
        "run_s": time.process_time() - began_s,
        "peak_bytes": largest_bytes(),
        "members": sum(len(machine.members()) for machine in world.machines()),
    }


def in_a_child(kind: str, nodes: int, given: argparse.Namespace) -> dict[str, float]:
    command = [sys.executable, "-m", __spec__.name, "--measure", str(nodes), "--kind", kind]
    command += ["--profile", given.profile, "--hours", str(given.hours)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        sys.exit(f"{kind} with {nodes} nodes failed:\n{done.stderr[-2000:]}")
    found: dict[str, float] = json.loads(done.stdout)
    return found


def medians(results: list[dict[str, float]]) -> dict[str, float]:
    return {key: statistics.median(result[key] for result in results) for key in results[0]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--nodes", type=int, nargs="+", default=[100, 1000, 10_000, 100_000])
    parser.add_argument("--rounds", type=int, default=3, help="measurements per size (default: 3)")
    parser.add_argument("--hours", type=float, default=1.0, help="simulated time in hours (default: 1)")
    parser.add_argument("--profile", default="class-a", help="profile for all switches (default: class-a)")
    parser.add_argument(
        "--simpy-up-to",
        type=int,
        default=10_000,
        help="largest node count to run with SimPy; 0 disables SimPy (default: 10000)",
    )
    parser.add_argument("--measure", type=int, help=argparse.SUPPRESS)
    parser.add_argument("--kind", choices=("model", "simpy"), default="model", help=argparse.SUPPRESS)
    given = parser.parse_args()
    if given.measure is not None:
        measure = measure_model if given.kind == "model" else measure_simpy
        print(json.dumps(measure(given)))
        return
    query_rounds = given.hours * 3600 / QUERY_INTERVAL_S
    print(f"{given.hours:g} h, {query_rounds:.0f} query rounds, {given.profile}; medians of {given.rounds}")
    print("   nodes    plan     run    eval      events     us      peak  KB/node    SimPy   ratio")
    for nodes in given.nodes:
        model: list[dict[str, float]] = []
        simpy: list[dict[str, float]] = []
        for _ in range(given.rounds):
            model.append(in_a_child("model", nodes, given))
            if nodes <= given.simpy_up_to:
                simpy.append(in_a_child("simpy", nodes, given))
        ours = medians(model)
        line = (
            f"{nodes:8,}{ours['plan_s']:7.2f}s{ours['run_s']:7.2f}s{ours['judge_s']:7.2f}s"
            f"{ours['events']:12,.0f}{ours['run_s'] / nodes / query_rounds * 1e6:7.1f}"
            f"{ours['peak_bytes'] / 2**20:7,.0f} MB{ours['node_bytes'] / 1024:6.1f} KB"
        )
        if simpy:
            theirs = medians(simpy)
            if theirs["members"] != ours["members"]:
                sys.exit(
                    f"{nodes} nodes: the switch tables differ: {ours['members']:.0f} entries in the model, "
                    f"{theirs['members']:.0f} with SimPy"
                )
            line += f"{theirs['run_s']:8.2f}s{theirs['run_s'] / ours['run_s']:7.2f}"
        print(line, flush=True)


if __name__ == "__main__":
    main()
