"""Compare how faults affect the harness's cluster nodes and Debian's corosync in the same lab.

python -m benchmarks.agreement.cluster_faults [--faults mute,deaf] [--at-once 4]

Three nodes start at 1 s, and each sends ten messages per second. They run in real time with corosync's
default timers. The fault is either injected at 5 s or present from the start. Each row shows the ring
memberships at 40 s, the nodes that have quorum, the delay from 5 s until the first node forms a new ring, and
the number of new rings that each node forms after 5 s.
"""

import argparse
import multiprocessing
import tempfile
from pathlib import Path

from _mcast.analysis.observations.cluster_log import ClusterLog
from _mcast.analysis.observations.model import ToolRecord
from _mcast.analysis.observations.record import read
from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.session import run_plan
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.loader import load

FAULT_S, END_S = 5.0, 40.0
SCENARIO = """\
scenario: a ring and a fault
source: benchmark
speed: 1
duration: 40s
network:
  switches: {{sw1: {{profile: {profile}}}}}
  nodes: {{n: {{count: 3, on: sw1{node}}}}}
traffic:
  ring: {{corosync: all, cluster_name: pve, transport: {transport}, tool: {tool}, messages: 10/s, start: 1s}}
timeline: [{steps}]
expect:
  - {{cluster: ring, at: 40s, ring: whole}}
"""
QUERIES = "juniper-ex, querier: on"
ALL = ("n1", "n2", "n3")


def lost(at_s: float, *nodes: str, to: bool = False) -> str:
    """Return timeline steps that drop multicast sent by the nodes, or sent to them if ``to`` is set."""
    ways = (f"from: sw1, to: {node}" if to else f"from: {node}, to: sw1" for node in nodes)
    return ", ".join(f"{{at: {at_s}s, silence: {{{way}, only: multicast}}}}" for way in ways)


FAULTS = {
    "none": {},
    "mute": {"steps": lost(FAULT_S, "n3")},
    "deaf": {"steps": lost(FAULT_S, "n3", to=True)},
    "blocked": {"steps": lost(FAULT_S, *ALL)},
    "blocked from the start": {"steps": lost(0, *ALL)},
    "deaf from the start": {"steps": lost(0, "n3", to=True)},
    "no querier": {"profile": "juniper-ex, membership_interval: 5s"},
    "firewall": {"node": ', firewall: {iptables: ["-A INPUT -d 224.0.0.0/4 -p udp -j DROP"]}'},
}
OVER_UNICAST = ("blocked", "no querier")
"""Faults that are also tested with the udpu and kronosnet transports."""


def plan_of(folder: str, fault: str, transport: str, tool: str) -> Plan:
    settings = {"profile": QUERIES, "node": "", "steps": ""} | FAULTS[fault]
    path = Path(folder) / "ring.scenario.yaml"
    path.write_text(SCENARIO.format(transport=transport, tool=tool, **settings), encoding="utf-8")
    return build(load(path).variants[0])


def outcome_of(case: tuple[str, str, str]) -> str:
    """Run one cluster and return the result columns of its table row."""
    with tempfile.TemporaryDirectory() as folder:
        plan = plan_of(folder, *case)
        outcome = run_plan(RunRequest(plan=plan, backend="netns", parent=Path(folder)))
        if outcome.folder is None or outcome.error is not None:
            return str(outcome.error)
        records = read(outcome.folder)
    log = ClusterLog(record for record in records if isinstance(record, ToolRecord))
    (ring,) = (tool for tool in plan.tools if isinstance(tool, PlanCorosync))
    last = {host: tuple(sorted(log.members(ring.number, host, END_S))) for host in ring.hosts}
    rings = sorted({members if host in members else (host,) for host, members in last.items()})
    quorate = [host for host, members in last.items() if ring.is_quorate(members)]
    changes = {host: log.changes(ring.number, host, FAULT_S, END_S) for host in ring.hosts}
    first_s = min((times[0] for times in changes.values() if times), default=None)
    return (
        f"{' | '.join(' '.join(members) for members in rings):<13} {' '.join(quorate) or 'none':<10} "
        f"{'' if first_s is None else f'{first_s - FAULT_S:.1f} s':>7} "
        f"{' '.join(str(len(times)) for times in changes.values()):>9}"
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--faults", default=",".join(FAULTS))
    parser.add_argument("--at-once", type=int, default=4, help="number of clusters to run in parallel")
    arguments, _ = parser.parse_known_args()
    faults = arguments.faults.split(",")
    pairs = [(fault, "udp") for fault in faults]
    pairs += [
        (fault, transport) for fault in faults if fault in OVER_UNICAST for transport in ("udpu", "knet")
    ]
    tools = ("native", "system") if find_tool("corosync") else ("native",)
    cases = [(*pair, tool) for pair in pairs for tool in tools]
    head = ("fault", "via", "program", "rings", "quorate", "first", "new rings")
    print("{:<23} {:<5} {:<9} {:<13} {:<10} {:>7} {:>9}".format(*head))
    # Use a new process for each lab, because a lab moves its process into new namespaces.
    with multiprocessing.get_context("fork").Pool(arguments.at_once, maxtasksperchild=1) as pool:
        for (fault, transport, tool), line in zip(
            cases, pool.imap(outcome_of, cases, chunksize=1), strict=True
        ):
            program = "corosync" if tool == "system" else "harness"
            print(f"{fault:<23} {transport:<5} {program:<9} {line}", flush=True)


if __name__ == "__main__":
    main()
