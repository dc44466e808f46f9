"""Time `mcast audit` on a cluster with two links and four switches, from the start of the process to its end.

python -m benchmarks.speed.audit [--nodes 16] [--rounds 3]

Each link has its own pair of switches, so no single failure is harmful. The second layout connects the
switches in a chain and both interfaces of a node to the same switch, which adds the search for remedies. The
prediction cache is disabled, and medians are printed. The target is 30 s for 16 nodes on two cores.
"""

import argparse
import json
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

LAYOUTS = {
    "redundant": ("[[sw1, sw2], [sw3, sw4]]", lambda node: (1 + node % 2, 3 + node % 2)),
    "shared switches": ("chain", lambda node: (1 + node % 4, 1 + node % 4)),
}


def scenario(nodes: int, layout: str) -> str:
    links, switches_of = LAYOUTS[layout]
    lines = [
        "scenario: audit benchmark",
        "source: benchmark",
        "traffic: {ring: {corosync: all, transport: knet, links: [eth0, eth1], fencing: proxmox}}",
        "network:",
        "  switches: {sw: {count: 4, profile: class-d}}",
        f"  links: {links}",
        "  nodes:",
    ]
    for node in range(1, nodes + 1):
        nics = (
            f"eth{link}: {{on: sw{switch}, address: 10.77.{link}.{node}/24}}"
            for link, switch in enumerate(switches_of(node))
        )
        lines.append(f"    n{node}: {{nics: {{{', '.join(nics)}}}}}")
    return "\n".join(lines)


def cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--nodes", type=int, default=16)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    print(f"{'layout':<16} {'failures':>8} {'findings':>8} {'elapsed':>9} {'CPU':>9}  status")
    with tempfile.TemporaryDirectory() as folder:
        for layout in LAYOUTS:
            file = Path(folder, "site.scenario.yaml")
            file.write_text(scenario(options.nodes, layout), encoding="utf-8")
            command = (
                sys.executable,
                "-m",
                "multicast_harness",
                "audit",
                file,
                "--no-cache",
                "--format=json",
            )
            elapsed, used = [], []
            for _ in range(options.rounds):
                began_s, before_s = time.monotonic(), cpu_s()
                done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
                elapsed.append(time.monotonic() - began_s)
                used.append(cpu_s() - before_s)
            if not done.stdout:
                sys.exit(done.stderr)
            result = json.loads(done.stdout)
            print(
                f"{layout:<16} {len(result['failures']):>8} {len(result['findings']):>8} "
                f"{statistics.median(elapsed):>7.1f} s {statistics.median(used):>7.1f} s  {result['status']}"
            )


if __name__ == "__main__":
    main()
