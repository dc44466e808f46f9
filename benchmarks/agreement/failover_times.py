"""Compare the model's outages after link and switch failures with real STP, RSTP and LACP in virtual time.

python -m benchmarks.agreement.failover_times [--seeds 0-129] [--jobs 2] [--folder FOLDER]

Each seed determines a network, its timers, one failure and the recovery from it. The model runs one variant,
and a lab runs another in which the protocols are real: STP on Linux bridges, RSTP on Open vSwitch, or a bond
that a host creates with its own commands. The benchmark compares how long datagrams are lost after the
failure and after the recovery. For a spanning tree, it compares every pair of nodes. For a bond, it compares
the longest outage of any pair, because the choice of a member link depends on the hash.

From seed 100 on, each STP switch has different timers, and the failure can also be that of a host's link.

The exit code is 1 if a case disagrees. FOLDER keeps the scenarios and run folders.
"""

import argparse
import itertools
import random
import sys
import tempfile
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from _mcast.analysis.observations.history import History
from _mcast.review.stored_runs import load
from multicast_harness import Outcome, run_scenario
from support.seeds import parse_seeds

FAULT_S = 10
FIRST_UNEQUAL_SEED = 100
INTERVAL_S = 0.5
HELLO_S = 2
LACP_WAIT_S = 2
"""The time for which LACP waits before it adds a link to an aggregate."""
LACP_PERIODS_S = {"fast": 1, "slow": 30}


@dataclass(frozen=True)
class Case:
    protocol: str
    scenario: dict[str, Any]
    window_s: int
    """The time between the failure and the recovery, and between the recovery and the end."""
    early_s: float
    late_s: float
    """By how much the real outage may be shorter (``early_s``) or longer than the predicted outage."""


def generate_links(rng: random.Random, switches: list[str]) -> list[list[str]]:
    """Return the links of a random connected network with at least one loop."""
    links = [[rng.choice(switches[:index]), switches[index]] for index in range(1, len(switches))]
    unused = [list(pair) for pair in itertools.combinations(switches, 2) if list(pair) not in links]
    return links + rng.sample(unused, min(len(unused), rng.randint(1, 3)))


def generate_tree(rng: random.Random, protocol: str) -> Case:
    switches = [f"sw{number}" for number in range(1, rng.randint(3, 6) + 1)]
    links = generate_links(rng, switches)
    forward_delay, max_age = rng.choice(((15, 20), (15, 20), (10, 14), (8, 12)))
    tree: dict[str, Any] = {"mode": protocol, "forward_delay": f"{forward_delay}s", "max_age": f"{max_age}s"}
    if protocol == "stp":
        tree["portfast"] = False  # the Linux bridge has no edge ports
    link, switch = rng.choice(links), rng.choice(switches)
    steps = rng.choice(
        (({"link_down": link}, {"link_up": link}),) * 2 + (({"power_off": switch}, {"power_on": switch}),)
    )
    profile = "linux-bridge" if protocol == "stp" else "ovs"
    network = {
        "spanning_tree": {"root": rng.choice(switches)},
        "switches": {"sw": {"count": len(switches), "profile": profile, "snooping": False, "stp": tree}},
        "nodes": {"n": {"count": len(switches), "on": switches}},
        "links": links,
    }
    window_s = max_age + 3 * forward_delay + 10 if protocol == "stp" else 2 * forward_delay + 10
    real = {"network": {"spanning_tree": {"native": True}}}
    # A BPDU can be one hello time old, and STP adds up to a second to its age and delay on each hop.
    tolerance_s = HELLO_S + INTERVAL_S + (len(switches) - 1 if protocol == "stp" else 0)
    return Case(protocol, assemble(network, steps, window_s, real), window_s, tolerance_s, tolerance_s)


def generate_unequal_tree(rng: random.Random) -> Case:
    switches = [f"sw{number}" for number in range(1, rng.randint(3, 4) + 1)]
    links = generate_links(rng, switches)
    timers = rng.sample(((6, 10), (10, 14), (15, 20), (20, 20)), len(switches))
    entries = {}
    for name, (forward_delay, max_age) in zip(switches, timers, strict=True):
        tree = {"forward_delay": f"{forward_delay}s", "max_age": f"{max_age}s", "portfast": False}
        entries[name] = {"profile": "linux-bridge", "snooping": False, "stp": tree}
    network = {
        "spanning_tree": {"root": rng.choice(switches)},
        "switches": entries,
        "nodes": {"n": {"count": len(switches), "on": switches}},
        "links": links,
    }
    link = rng.choice(links) if rng.random() < 0.4 else f"n{rng.randint(1, len(switches))}"
    window_s = max(max_age + 2 * forward_delay for forward_delay, max_age in timers) + 10
    real = {"network": {"spanning_tree": {"native": True}}}
    scenario = assemble(network, ({"link_down": link}, {"link_up": link}), window_s, real)
    tolerance_s = HELLO_S + INTERVAL_S + len(switches) - 1
    return Case("unequal stp", scenario, window_s, tolerance_s, tolerance_s)


def generate_bond(rng: random.Random) -> Case:
    rate, is_mlag = rng.choice(("fast", "fast", "slow")), rng.random() < 0.5
    channel = {"mode": "trunk", "lacp": "active", "lacp_rate": rate}
    switch: dict[str, Any] = {"profile": "class-d", "vlans": [10]}
    if is_mlag:
        ports = {"Po1": {**channel, "members": ["g1"], "mlag": 1}}
        switches = {a: {**switch, "mlag_peer": b, "ports": ports} for a, b in (("a", "b"), ("b", "a"))}
        members = ["a:g1", "b:g1"]
    else:
        names = [f"g{number}" for number in range(1, rng.randint(2, 3) + 1)]
        switches = {"a": {**switch, "ports": {"Po1": {**channel, "members": names}}}}
        members = [f"a:{name}" for name in names]
    member = rng.choice(members)
    silent = {"between": [member, member]}
    choices = [({"link_down": member}, {"link_up": member}), ({"power_off": "a"}, {"power_on": "a"})]
    steps = rng.choice(choices + [({"silence": silent}, {"restore": silent})] * 2)
    address = {"vlan": 10, "tagged": True, "address": "10.77.0.100"}
    bond = {"mode": "802.3ad", "on": members, "lacp_rate": rate, "xmit_hash_policy": "layer2+3"}
    network = {
        "switches": switches,
        "nodes": {"host": {**address, "bond": bond}, "n": {"count": 6, "on": f"{list(switches)[-1]}.10"}},
        "links": [["a", "b"]] if is_mlag else [],
    }
    nics: dict[str, Any] = {f"eno{number}": {"on": place} for number, place in enumerate(members, 1)}
    nics["eno1"] |= address
    commands = [
        f"ip link add name bond0 up type bond mode 802.3ad lacp_rate {rate} xmit_hash_policy layer2+3",
        *(f"ip link set {name} master bond0" for name in nics),
        "ip link add link bond0 name bond0.10 up type vlan id 10",
        "ip address add 10.77.0.100/16 dev bond0.10",
    ]
    host = dict.fromkeys((*address, "bond")) | {
        "nics": nics,
        "linux": {"managed": False, "commands": commands},
    }
    window_s = 3 * LACP_PERIODS_S[rate] + 15
    scenario = assemble(network, steps, window_s, {"network": {"nodes": {"host": host}}})
    # The timeout runs from the last LACPDU, and negotiation takes the wait time and two exchanges.
    return Case("lacp", scenario, window_s, LACP_PERIODS_S[rate] + INTERVAL_S, LACP_WAIT_S + 2 + INTERVAL_S)


def assemble(
    network: dict[str, Any], steps: tuple[dict[str, Any], ...], window_s: int, real: dict[str, Any]
) -> dict[str, Any]:
    return {
        "scenario": " ".join(f"{key} {value}" for key, value in steps[0].items()),
        "source": "the failover benchmark",
        "duration": f"{FAULT_S + 2 * window_s}s",
        "network": network,
        "traffic": {"mesh": {"mesh": "all", "group": "239.1.1.1", "interval": f"{INTERVAL_S}s"}},
        "timeline": [{"at": f"{FAULT_S + index * window_s}s", **step} for index, step in enumerate(steps)],
        "expect": [{"deliver": "mesh", "from": "2s", "until": f"{FAULT_S - 1}s", "result": "all"}],
        "variants": {"model": {}, "real": real},
    }


def generate(seed: int) -> Case:
    rng = random.Random(seed)
    protocol = ("stp", "lacp", "stp", "lacp", "rstp")[seed % 5]
    if seed >= FIRST_UNEQUAL_SEED:
        case = generate_unequal_tree(rng)
    else:
        case = generate_bond(rng) if protocol == "lacp" else generate_tree(rng, protocol)
    case.scenario["seed"] = seed
    return case


def measure_outages(outcome: Outcome, case: Case) -> dict[tuple[str, ...], float]:
    """Return the time for which datagrams are lost after each step."""
    assert outcome.error is None, outcome.error
    history = History(load(outcome.folder).records, outcome.plan)
    outages: dict[tuple[str, ...], float] = {}
    for stream in outcome.plan.streams:
        for sender, receiver in itertools.permutations(stream.senders, 2):
            row = history.flow(stream.number, sender).heard.get(receiver, b"")
            for index, phase in enumerate(("failure", "recovery")):
                start_s = FAULT_S + index * case.window_s
                times = (stream.sent_at(number) - start_s for number, count in enumerate(row) if not count)
                lost_s = INTERVAL_S * sum(0 <= at_s < case.window_s - 1 for at_s in times)
                key = (phase,) if case.protocol == "lacp" else (phase, stream.cast.value, sender, receiver)
                outages[key] = max(outages.get(key, 0.0), lost_s if row else case.window_s)
    return outages


def compare(folder: Path, seed: int) -> tuple[str, bool, str]:
    """Run one case, and return its protocol, whether it agrees, and a line that describes it."""
    case = generate(seed)
    file = folder / f"case-{seed}.scenario.yaml"
    file.write_text(yaml.safe_dump(case.scenario, sort_keys=False), encoding="utf-8")
    predicted, observed = (
        measure_outages(run_scenario(f"{file}::{variant}", backend=backend, folder=folder), case)
        for variant, backend in (("model", "model"), ("real", "virtual"))
    )

    def excess_s(key: tuple[str, ...]) -> float:
        difference_s = observed[key] - predicted[key]
        return max(difference_s - case.late_s, -difference_s - case.early_s)

    worst = max(predicted, key=lambda key: (max(excess_s(key), 0), predicted[key]))
    agrees = excess_s(worst) <= 0
    line = (
        f"{seed:>5} {'agrees' if agrees else 'disagrees':<10} {case.protocol}, {case.scenario['scenario']}; "
        f"{' '.join(worst)}: model {predicted[worst]:.1f} s, lab {observed[worst]:.1f} s"
    )
    return case.protocol, agrees, line


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seeds", type=parse_seeds, default="0-129")
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--folder", type=Path)
    options = parser.parse_args()
    cases: Counter[str] = Counter()
    agreeing: Counter[str] = Counter()
    with tempfile.TemporaryDirectory() as temporary, ProcessPoolExecutor(options.jobs) as pool:
        folder = options.folder or Path(temporary)
        folder.mkdir(parents=True, exist_ok=True)
        for protocol, agrees, line in pool.map(partial(compare, folder), options.seeds):
            cases[protocol] += 1
            agreeing[protocol] += agrees
            print(line, flush=True)
    print(
        ", ".join(f"{protocol}: {agreeing[protocol]} of {count} agree" for protocol, count in cases.items())
    )
    return int(agreeing.total() < cases.total())


if __name__ == "__main__":
    sys.exit(main())
