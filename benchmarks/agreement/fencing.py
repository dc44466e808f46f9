"""Compare the fencing that the model computes with real Pacemaker, SBD and watchdogs in virtual time.

python -m benchmarks.agreement.fencing [--seeds 0-49] [--jobs 2] [--folder FOLDER]

Each seed determines a cluster of two to five nodes, a fencing policy with its timers, and one outage. The
model predicts the outcome for each node, and a lab shows which nodes are reset. A case agrees if every node
that the model calls fenced is reset, and no node that it calls safe. The model can also leave the outcome
open, as in a race, or state in an assumption that corosync may react differently to a step. These cases are
counted separately. With the proxmox policy, the lab runs a stand-in for the HA manager, so only corosync and
the watchdog are independent of the model.

The exit code is 1 if a case disagrees or a lab gives no result. FOLDER keeps the scenarios and run folders.
"""

import argparse
import random
import sys
import tempfile
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from multicast_harness import Outcome, predict, run_scenario
from support.seeds import parse_seeds

FAULT_S = 35
OBSERVED_S = {"pacemaker": 45, "sbd": 35, "proxmox": 85}
"""The time for which a run continues after the outage has ended. A longer watchdog timeout adds to it."""
LENGTHS_S = {"pacemaker": (1, 3, 6, 10, 14, 25), "sbd": (1, 3, 6, 10, 14, 25), "proxmox": (5, 25, 40, 55, 75)}
FAULTS = ("silence", "link-down", "split", "one-way", "pair", "pause", "crash", "shutdown", "switch")
OPEN_STATES = {"possible", "race", "undecided"}


def generate_ring(rng: random.Random, policy: str, count: int) -> dict[str, Any]:
    fencing: dict[str, Any] = {"policy": policy, "tool": "system", "boot_time": "10m"}
    ring = {"corosync": "all", "tool": "system", "messages": "1/s", "fencing": fencing}
    ring["transport"] = rng.choice(("knet", "knet", "udpu"))
    if count == 2:
        ring["two_node"] = rng.random() < 0.8
    if count == 4:
        ring["auto_tie_breaker"] = rng.random() < 0.5
    if rng.random() < 0.3:
        ring["token"] = rng.choice(("1s", "5s"))
    if policy == "pacemaker" and rng.random() < 0.5:
        fencing["delay"] = {f"n{rng.randint(1, count)}": rng.choice(("5s", "10s", "15s"))}
    if policy == "sbd" and rng.random() < 0.5:
        fencing["watchdog"] = rng.choice(("10s", "15s"))
    return ring


def generate_steps(rng: random.Random, fault: str, count: int) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the step that starts an outage and the step that ends it."""
    nodes = [f"n{number}" for number in range(1, count + 1)]
    rng.shuffle(nodes)
    node, half = nodes[0], count // 2
    link = {"between": [node, "sw1"]}
    steps: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {
        "silence": ({"silence": link}, {"restore": link}),
        "link-down": ({"link_down": node}, {"link_up": node}),
        "split": ({"partition": {"between": [nodes[:half], nodes[half:]]}}, {"heal": "all"}),
        "one-way": ({"partition": {"from": nodes[1:], "to": node}}, {"heal": "all"}),
        "pair": ({"partition": {"between": nodes[:2]}}, {"heal": "all"}),
        "pause": ({"pause": node}, {"resume": node}),
        "crash": ({"crash": node}, {"boot": node}),
        "shutdown": ({"shutdown": node}, {"boot": node}),
        "switch": ({"power_off": "sw1"}, {"power_on": "sw1"}),
    }
    return steps[fault]


def generate(seed: int) -> dict[str, Any]:
    rng = random.Random(seed)
    policy = ("pacemaker", "sbd", "pacemaker", "sbd", "proxmox")[seed % 5]
    count, fault = rng.choice((2, 2, 3, 3, 3, 4, 5)), rng.choice(FAULTS)
    length_s = max(rng.choice(LENGTHS_S[policy]), 3 if fault == "shutdown" else 0)
    start, end = generate_steps(rng, fault, count)
    ring = generate_ring(rng, policy, count)
    end_s = FAULT_S + length_s + OBSERVED_S[policy] + 3 * int(ring["fencing"].get("watchdog", "0s")[:-1])
    return {
        "scenario": f"{policy}, {count} nodes, {ring['transport']}, {fault} for {length_s} s",
        "source": f"seed {seed} of the fencing benchmark",
        "seed": seed,
        "duration": f"{end_s}s",
        "topology": {"use": "one-switch", "nodes": count, "profile": "class-d"},
        "traffic": {"ring": ring},
        "timeline": [{"at": f"{FAULT_S}s", **start}, {"at": f"{FAULT_S + length_s}s", **end}],
        "expect": [{"cluster": "ring", "at": f"{end_s}s", "fenced": "none"}],
    }


def states_of(outcome: Outcome) -> dict[str, str]:
    """Return the fencing state of each node. The result is empty if the run is unreliable."""
    if outcome.error is not None or outcome.verdicts[0].machine:
        return {}
    return {found.node: found.state.value for found in outcome.verdicts[0].fencing}


def doubts_a_step(prediction: Outcome) -> bool:
    """Return whether an assumption states that the installed corosync may react differently to a step."""
    lines = {action.line for action in prediction.plan.actions}
    return any(
        found.code.value == "built-in-program" and found.line in lines for found in prediction.assumptions
    )


def compare(folder: Path, seed: int) -> tuple[str, str]:
    """Run one case, and return its result and a line that describes it."""
    scenario = generate(seed)
    file = folder / f"case-{seed}.scenario.yaml"
    file.write_text(yaml.safe_dump(scenario, sort_keys=False), encoding="utf-8")
    prediction = predict(file).outcome
    model = states_of(prediction)
    real = states_of(run_scenario(file, backend="virtual", folder=folder))
    if not model or not real or "undecided" in real.values():
        result = "no result"
    elif any(state not in OPEN_STATES and state != real[node] for node, state in model.items()):
        result = "stated" if doubts_a_step(prediction) else "disagrees"
    else:
        result = "left open" if OPEN_STATES & set(model.values()) else "agrees"
    line = f"{seed:>5} {result:<10} {scenario['scenario']}; model: {describe(model)}; lab: {describe(real)}"
    return result, line


def describe(states: dict[str, str]) -> str:
    return ", ".join(f"{node} {state}" for node, state in states.items() if state != "safe") or "all safe"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seeds", type=parse_seeds, default="0-49")
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--folder", type=Path)
    options = parser.parse_args()
    results: Counter[str] = Counter()
    with tempfile.TemporaryDirectory() as temporary, ProcessPoolExecutor(options.jobs) as pool:
        folder = options.folder or Path(temporary)
        folder.mkdir(parents=True, exist_ok=True)
        for result, line in pool.map(partial(compare, folder), options.seeds):
            results[result] += 1
            print(line, flush=True)
    print(", ".join(f"{result}: {count}" for result, count in results.most_common()))
    return int(bool(results["disagrees"] or results["no result"]))


if __name__ == "__main__":
    sys.exit(main())
