"""Measure the CPU time of mcast check-change --boot.

python -m benchmarks.speed.booted_change [--nodes 3]

The firewalls of a multicast cluster block corosync, and a new rc.local repairs them. The image is prepared
first. The CPU time covers the whole command, with the guest kernel and all of its processes.
The exit code is 1 if the change does not pass, or if three nodes take more than 90 CPU-seconds.
"""

import argparse
import subprocess
import sys
import tempfile
from pathlib import Path

from benchmarks.speed.booted_nodes import EXAMPLE, time_command
from support.changes.booted_changes import FIX, write_cluster

MAX_CPU_S = 90
NODES = 3


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--nodes", type=int, default=NODES)
    nodes = parser.parse_args().nodes
    mcast = (sys.executable, "-m", "multicast_harness")
    subprocess.run((*mcast, "image", "prepare", EXAMPLE), check=True)
    with tempfile.TemporaryDirectory() as name:
        write_cluster(Path(name, "old"), {}, nodes, "udp")
        write_cluster(Path(name, "new"), {"etc/rc.local": FIX}, nodes, "udp")
        cpu_s = time_command((*mcast, "check-change", "--boot", "--allow-programs", "old", "new"), Path(name))
    print(f"{nodes} nodes: {cpu_s:.1f} CPU s")
    return int(nodes <= NODES and cpu_s > MAX_CPU_S)


if __name__ == "__main__":
    sys.exit(main())
