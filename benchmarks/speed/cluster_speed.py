"""Measure the CPU time that the model needs to predict and evaluate corosync clusters.

python -m benchmarks.speed.cluster_speed [--rounds 5] [--nodes 3 16]

The first table compares a minute and an hour of a healthy ring for each transport. The udp ring has a
querier, whose queries and reports are all simulated. The target is a ratio of at most 2.

The second table shows single failures in two minutes of a 16-node cluster with two kronosnet links and four
switches, which is the typical case of `mcast audit`. Medians are printed, and planning is not included.
"""

import argparse
import statistics
import tempfile
import time
from pathlib import Path

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all

HEALTHY = """\
scenario: A healthy ring
source: benchmark
duration: {seconds}s
network:
  switches: {{sw1: {{profile: juniper-ex, querier: on}}}}
  nodes: {{n: {{count: {nodes}, on: sw1}}}}
traffic:
  ring: {{corosync: all, transport: {transport}}}
expect:
  - {{cluster: ring, at: {seconds}s, ring: whole, quorate: all, since: 30s, new_rings: 0}}
"""
FAILURE = """\
scenario: A single failure
source: benchmark
duration: 120s
network:
  switches: {{sw: {{count: 4, profile: class-d}}}}
  links: [[sw1, sw2], [sw3, sw4]]
  nodes:
{nodes}
traffic:
  ring: {{corosync: all, transport: knet, links: [eth0, eth1]}}
timeline: [{step}]
expect:
  - {{cluster: ring, at: 119s, ring: whole}}
"""
NODE = """\
    n{0}:
      nics:
        eth0: {{on: sw{1}, address: 10.77.0.{0}/24}}
        eth1: {{on: sw{2}, address: 10.77.1.{0}/24}}"""
FAILURES = {
    "none": "",
    "silent link": "{at: 30s, silence: {between: [n5.eth1, sw4]}}",
    "switch": "{at: 30s, power_off: sw1}",
    "node": "{at: 30s, crash: n5}",
}


def cpu_s(text: str, rounds: int) -> float:
    """Return the median CPU time of a prediction, which must pass."""
    with tempfile.TemporaryDirectory(prefix="mcast-speed-") as folder:
        path = Path(folder, "ring.scenario.yaml")
        path.write_text(text, encoding="utf-8")
        (plan,) = build_all(path)
    times = []
    for _ in range(rounds):
        began_s = time.process_time()
        outcome = predict(plan).outcome
        times.append(time.process_time() - began_s)
        if outcome.exit_code:
            raise SystemExit(f"the prediction did not pass: {outcome.error or outcome.verdicts[0].got}")
    return statistics.median(times)


def failure(step: str) -> str:
    nodes = "\n".join(NODE.format(node, 1 + node % 2, 3 + node % 2) for node in range(1, 17))
    return FAILURE.format(nodes=nodes, step=step)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--nodes", type=int, nargs="+", default=[3, 16])
    options = parser.parse_args()
    print(f"{'transport':<10} {'nodes':>5} {'minute':>9} {'hour':>9} {'ratio':>6}")
    for transport in ("udp", "udpu", "knet"):
        for nodes in options.nodes:
            minute_s, hour_s = (
                cpu_s(HEALTHY.format(seconds=seconds, nodes=nodes, transport=transport), options.rounds)
                for seconds in (60, 3600)
            )
            times = f"{minute_s * 1000:>6.0f} ms {hour_s * 1000:>6.0f} ms"
            print(f"{transport:<10} {nodes:>5} {times} {hour_s / minute_s:>6.2f}")
    print(f"\n{'failure':<16} {'CPU':>9}")
    for name, step in FAILURES.items():
        print(f"{name:<16} {cpu_s(failure(step), options.rounds) * 1000:>6.0f} ms")


if __name__ == "__main__":
    main()
