"""Time `mcast rehearse` on unicast rollouts and on the repair of a multicast cluster.

python -m benchmarks.speed.rehearsal [--nodes 4 16] [--baseline CHECKOUT] [--only unicast|multicast]
python -m benchmarks.speed.rehearsal --no-lab --nodes 30
The unicast rollout adds a second corosync link to a Proxmox VE cluster. Each node has one card on each of two
switches. The rollout changes both switches, the network of every node and corosync.conf. The targets on two
idle cores are two minutes for 4 nodes and ten minutes for 16.

--baseline also runs each unicast rollout with the code of another checkout, and prints the ratio of the CPU
times. The target is at most 1.5. The CPU time includes all child processes.

The multicast rollout is examples/querier, which adds a querier for 4 nodes. Its target is two minutes.

--no-lab measures `mcast rehearse --no-lab` on the unicast rollouts: the check of the new state, the order
search and the runbook. Its target is 21 seconds for 30 nodes.

The labs require corosync and "mcast kernel build". The exit code is 1 if a rehearsal does not pass, or if
--no-lab finds no safe order.
"""

from __future__ import annotations

import argparse
import ctypes
import json
import os
import resource
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
_PR_SET_CHILD_SUBREAPER = 36
_ORPHAN_TIMEOUT_S = 10.0


@dataclass(frozen=True, kw_only=True)
class Measurement:
    """The cost and the result of one rehearsal."""

    step_count: int
    elapsed_s: float
    cpu_s: float
    verdict: str
    is_passed: bool


def corosync_conf(nodes: range, links: range) -> str:
    lines = ["totem {", "cluster_name: bench", f"config_version: {len(links)}", "version: 2"]
    for link in links:
        lines += ("interface {", f"linknumber: {link}", "}")
    lines += ("}", "quorum {", "provider: corosync_votequorum", "}", "nodelist {")
    for node in nodes:
        lines += ("node {", f"name: pve{node}", f"nodeid: {node}", "quorum_votes: 1")
        lines += (f"ring{link}_addr: 10.77.{link}.{node}" for link in links)
        lines.append("}")
    return "\n".join((*lines, "}", ""))


def interfaces(node: int, links: range) -> str:
    text = f"auto vmbr0\niface vmbr0 inet static\n\taddress 10.77.0.{node}/24\n\tbridge-ports eno1\n"
    if len(links) > 1:
        text += f"\nauto eno2\niface eno2 inet static\n\taddress 10.77.1.{node}/24\n"
    return text


def switch(number: int, nodes: range, links: range) -> str:
    lines = ["version 15.2", f"hostname sw{number}", "spanning-tree mode rapid-pvst"]
    lines += (f"vlan {10 + link}" for link in links)
    for node in nodes:
        lines += (f"interface GigabitEthernet1/0/{node}", f" description pve{node} eno{number}")
        lines += (" switchport mode access", " spanning-tree portfast")
        if number <= len(links):
            lines.append(f" switchport access vlan {9 + number}")
    lines += ("interface GigabitEthernet1/0/48", f" description sw{3 - number} Gi1/0/48")
    return "\n".join((*lines, " switchport mode trunk", "end", ""))


def write_site(folder: Path, nodes: range, links: range) -> None:
    files = {"corosync.conf": corosync_conf(nodes, links)}
    files |= {f"sw{number}.cfg": switch(number, nodes, links) for number in (1, 2)}
    files |= {f"pve{node}/etc/network/interfaces": interfaces(node, links) for node in nodes}
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")


def cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def adopt_orphans() -> None:
    """Become the parent of orphaned descendants, whose CPU time would otherwise not be counted."""
    if ctypes.CDLL(None, use_errno=True).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0):
        raise OSError(ctypes.get_errno(), "cannot become a child subreaper")


def reap_orphans() -> None:
    """Wait for the adopted processes. The kernel adds the CPU time of a child when it is reaped."""
    deadline_s = time.monotonic() + _ORPHAN_TIMEOUT_S
    with suppress(ChildProcessError):  # No child is left.
        while time.monotonic() < deadline_s:
            pid, _status = os.waitpid(-1, os.WNOHANG)
            if not pid:
                time.sleep(0.05)
        print("warning: a child process is still running, and its CPU time is missing", file=sys.stderr)


def run_python(checkout: Path, folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run this interpreter with the package of a checkout."""
    environment = os.environ | {"PYTHONPATH": str(checkout / "harness")}
    command = (sys.executable, *arguments)
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


def prepare(checkout: Path) -> None:
    """Check that a checkout's package is the one that gets imported, and compile it before it is timed."""
    package = checkout / "harness/multicast_harness"
    done = run_python(checkout, ROOT, "-c", "import multicast_harness; print(multicast_harness.__path__[0])")
    if done.stdout.strip() != str(package):
        sys.exit(f"cannot import {package}; give the root folder of a checkout")
    run_python(checkout, ROOT, "-m", "compileall", "-q", str(package))


def measure(title: str, checkout: Path, folder: Path, *, uses_lab: bool = True) -> Measurement:
    """Rehearse the rollout from "old" to "new" in a folder, and print a row of the table."""
    options = ["--json"] if uses_lab else ["--json", "--no-lab"]
    began_s, used_s = time.monotonic(), cpu_s()
    done = run_python(checkout, folder, "-m", "multicast_harness", "rehearse", *options, "old", "new")
    elapsed_s = time.monotonic() - began_s
    reap_orphans()
    if not done.stdout:
        sys.exit(done.stderr)
    result = json.loads(done.stdout)
    if uses_lab:
        is_passed = done.returncode == 0
    else:  # Without a lab, the best possible status is "unverified".
        is_passed = result["status"] == "unverified" and result["runbook"]["is_safe"]
    found = Measurement(
        step_count=len(result["runbook"]["steps"]),
        elapsed_s=elapsed_s,
        cpu_s=cpu_s() - used_s,
        verdict=result["verdict"],
        is_passed=is_passed,
    )
    times = f"{found.elapsed_s:>7.1f} s {found.cpu_s:>7.1f} s"
    print(f"{title:<28} {found.step_count:>5} {times}  {found.verdict}", flush=True)
    return found


def measure_unicast(node_count: int, baseline: Path | None, *, uses_lab: bool) -> list[Measurement]:
    """Rehearse the unicast rollout with this checkout, and then with the baseline if there is one."""
    title = f"unicast, {node_count} nodes"
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write_site(folder / "old", range(1, node_count + 1), range(1))
        write_site(folder / "new", range(1, node_count + 1), range(2))
        current = measure(title, ROOT, folder, uses_lab=uses_lab)
        if baseline is None:
            return [current]
        earlier = measure(f"{title}, baseline", baseline, folder, uses_lab=uses_lab)
    print(f"{title}: {current.cpu_s / earlier.cpu_s:.2f} times the CPU time of the baseline", flush=True)
    return [current, earlier]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--nodes", type=int, nargs="+", default=[4, 16], help="the sizes of unicast clusters")
    parser.add_argument("--baseline", type=Path, metavar="CHECKOUT", help="an earlier checkout to compare")
    parser.add_argument("--only", choices=("unicast", "multicast"), help="measure only these rollouts")
    parser.add_argument("--no-lab", action="store_true", help="only predict the unicast rollouts")
    arguments = parser.parse_args()
    if arguments.no_lab and arguments.only == "multicast":
        parser.error("--no-lab measures only the unicast rollouts")
    baseline = arguments.baseline and arguments.baseline.resolve()
    adopt_orphans()
    prepare(ROOT)
    if baseline:
        prepare(baseline)

    print(f"{'rollout':<28} {'steps':>5} {'elapsed':>9} {'CPU':>9}  result")
    measurements = []
    if arguments.only != "multicast":
        for node_count in arguments.nodes:
            measurements += measure_unicast(node_count, baseline, uses_lab=not arguments.no_lab)
    if arguments.only != "unicast" and not arguments.no_lab:
        measurements.append(measure("multicast, 4 nodes", ROOT, ROOT / "examples/querier"))
    return 0 if all(measurement.is_passed for measurement in measurements) else 1


if __name__ == "__main__":
    sys.exit(main())
