"""Compare a router that follows memberships with FRR's pimd, in virtual time.

python -m benchmarks.agreement.last_hop_routers [--seeds 0-39] [--folder FOLDER]

Each seed determines a group, a kind of join, a switch, a fault of the receiver and a few steps. The case runs
with FRR, and with "forwarding: members" in the model and in a lab. The benchmark compares which datagrams
reach the sockets and the interfaces of two hosts. Differences may last for the response time of a query. It
also predicts the case without "forwarding", where a pass must have an assumption if and only if FRR loses
the stream.

After the router's link has flapped, FRR 8.4 forwards a source again before any report, and continues after
the leave. The harness does not imitate this, so no membership ends in a case with a flap.

A longer difference is accepted only if the plan declares it with the assumption "router-forwarding".

The exit code is 1 if a case disagrees. FOLDER keeps the scenarios and run folders.
"""

import argparse
import itertools
import json
import random
import sys
import tempfile
from pathlib import Path

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.review.stored_runs import load
from multicast_harness import Outcome, run_scenario
from support.scenarios.routed_joins import (
    DROP_QUERIES,
    DROP_REPORTS,
    GROUP,
    SSM_GROUP,
    Section,
    routed_scenario,
)
from support.seeds import parse_seeds

PIMD = Path("/usr/lib/frr/pimd")
TOLERANCE_S = 12
"""The maximum response time, plus the time for which a host repeats a report. One datagram takes a second."""
CONFIGURATION = """\
interface eth0
 ip pim
interface eth1
 ip pim
 ip igmp
ip pim rp 10.1.0.1 224.0.0.0/4
"""
START = (
    "install -d -o frr -g frr /run/frr; /usr/lib/frr/zebra -f /dev/null --log stdout -P 0 & sleep 2; "
    f"exec {PIMD} -f /run/pimd.conf --log stdout -P 0"
)


def generate(seed: int) -> Section:
    rng = random.Random(seed)
    faults = [{"firewall": {"iptables": [rule]}} for rule in (DROP_QUERIES, DROP_REPORTS)]
    join = {"join": {"node": "radio", "stream": "channel"}}
    leave = {"leave": {"node": "radio", "stream": "channel"}}
    flap = ({"link_down": "r1.eth1"}, {"link_up": "r1.eth1"})
    steps = rng.choice(((), (join, leave), flap))
    # The hosts join after FRR has started.
    timeline = [{"at": "20s", "join": {"node": "tv", "stream": "channel"}}]
    timeline += [{"at": f"{60 + 40 * index}s", **step} for index, step in enumerate(steps)]
    if steps == flap:
        faults = [{"firewall": {"iptables": [DROP_REPORTS]}}]
    else:
        timeline.append({"at": "330s", "leave": {"node": "tv", "stream": "channel"}})
    program = {"on": "r1", "files": {"/run/pimd.conf": "pimd.conf"}, "run": ["sh", "-c", START]}
    return routed_scenario(
        receiver=rng.choice(({"igmp_version": 2}, *faults)) if rng.random() < 0.4 else {},
        switch={"profile": rng.choice(("class-d", "class-d", "class-b"))},
        stream={
            "group": rng.choice((GROUP, SSM_GROUP)),
            "source_specific": rng.random() < 0.5,
            "receivers": "none",
        },
        seed=seed,
        duration="360s",
        timeline=timeline,
        expect=[
            {"deliver": "channel", "to": "tv", "from": "300s", "until": "325s", "result": "all"},
            {"deliver": "channel", "to": "non-members", "from": "340s", "result": "none"},
        ],
        variants={
            "unspecified": {},
            "members": {"network": {"routers": {"r1": {"forwarding": "members"}}}},
            "frr": {
                "network": {"routers": {"r1": {"routes": False, "querier": False}}},
                "programs": {"frr": program},
            },
        },
    )


def arrivals(outcome: Outcome) -> list[bool]:
    """Return whether each datagram reached the first host, followed by the same for the second host."""
    assert outcome.error is None, outcome.error
    flow = History(load(outcome.folder).records, outcome.plan).flow(outcome.plan.streams[0].number, "encoder")
    arrived: list[bool] = []
    for host in ("tv", "radio"):
        rows = (counts.get(host, bytes(flow.count)) for counts in (flow.heard, flow.flooded))
        arrived += map(any, zip(*rows, strict=True))
    return arrived


def longest_difference_s(left: list[bool], right: list[bool]) -> int:
    differs = (ours != theirs for ours, theirs in zip(left, right, strict=True))
    return max(sum(run) for _, run in itertools.groupby(differs))


def compare(folder: Path, seed: int) -> tuple[bool, str]:
    """Run one case, and return whether it agrees, and a line that describes it."""
    (folder / "pimd.conf").write_text(CONFIGURATION, encoding="utf-8")
    file = folder / f"case-{seed}.scenario.yaml"
    file.write_text(json.dumps(generate(seed)), encoding="utf-8")
    frr = run_scenario(f"{file}::frr", backend="virtual", folder=folder, allow_programs=True)
    reference = arrivals(frr)
    outcomes = [
        run_scenario(f"{file}::members", backend=name, folder=folder) for name in ("model", "virtual")
    ]
    model_s, lab_s = (longest_difference_s(reference, arrivals(outcome)) for outcome in outcomes)
    is_declared = any(item.code is AssumptionCode.ROUTER_FORWARDING for item in outcomes[0].plan.assumptions)
    static = run_scenario(f"{file}::unspecified", backend="model", folder=folder).verdicts[0]
    is_assumed = any(assumption.code is AssumptionCode.STATIC_ROUTE for assumption in static.assumptions)
    is_trusted = static.status is Status.PASSED and not is_assumed
    is_alike = max(model_s, lab_s) <= TOLERANCE_S
    agrees = (is_alike or is_declared) and is_trusted == (frr.verdicts[0].status is Status.PASSED)
    line = (
        f"{seed:>5} {'agrees' if agrees else 'disagrees':<10} FRR {frr.verdicts[0].status.value}; "
        f"the model differs for {model_s} s and the lab for {lab_s} s{' (declared)' if is_declared else ''}; "
        f"static routes {static.status.value}{' with an assumption' if is_assumed else ''}"
    )
    return agrees, line


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seeds", type=parse_seeds, default="0-39")
    parser.add_argument("--folder", type=Path)
    options = parser.parse_args()
    results = []
    with tempfile.TemporaryDirectory() as temporary:
        folder = options.folder or Path(temporary)
        folder.mkdir(parents=True, exist_ok=True)
        for seed in options.seeds:
            agrees, line = compare(folder, seed)
            results.append(agrees)
            print(line, flush=True)
    print(f"{sum(results)} of {len(results)} agree")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
