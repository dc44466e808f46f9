"""Time `mcast rehearse` on unicast rollouts, and the diagnosis and the rehearsal in the README.

python -m benchmarks.speed.rehearsal [--nodes 4 16] [--baseline CHECKOUT] [--only unicast|multicast]
python -m benchmarks.speed.rehearsal --no-lab --nodes 30
The unicast rollout adds a second corosync link to a Proxmox VE cluster. Each node has one card on each of two
switches. The rollout changes both switches, the network of every node and corosync.conf. The targets on two
idle cores are two minutes for 4 nodes and ten minutes for 16.

The multicast rollout is that of the README: `mcast diagnose` writes a fix for examples/querier, which adds a
querier for 4 nodes, and `mcast rehearse` applies it. The targets on two idle cores are 2 s and 10 s.

--baseline also runs each command with the code of another checkout, and prints the ratio of the CPU times.
The CPU time includes all child processes, such as the kernel. If the checkout has other kernel patches, run
its own "mcast kernel build" first. The target is at most 1.5. Beside release 0.6.0, it is at most 0.6 for the
README's diagnosis and 0.5 for its rehearsal.

--no-lab measures `mcast rehearse --no-lab` on the unicast rollouts: the check of the new state, the order
search and the runbook. Its target is 21 seconds for 30 nodes.

The labs require corosync and "mcast kernel build". The exit code is 1 if a rehearsal does not pass, or if
--no-lab finds no safe order.
"""

import argparse
import ctypes
import json
import os
import resource
import shutil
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
_README_DIAGNOSIS = (
    "diagnose",
    "examples/querier/old",
    "examples/querier/omping.txt",
    "--write-fix",
    "fixed",
    "--html",
    "case.html",
)
_README_FIX = "fixed/mcast-fix.json"


@dataclass(frozen=True, kw_only=True)
class TimedRun:
    """The output and the cost of one command."""

    output: str
    exit_code: int
    elapsed_s: float
    cpu_s: float


@dataclass(frozen=True, kw_only=True)
class Measurement:
    """A command and the result that it has reported."""

    run: TimedRun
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
    run_python(checkout, ROOT, "-m", "compileall", "-q", str(package.parent))


def run_timed(checkout: Path, folder: Path, *arguments: str) -> TimedRun:
    """Run mcast with the code of a checkout, and wait for all of its descendants."""
    began_s, used_s = time.monotonic(), cpu_s()
    done = run_python(checkout, folder, "-m", "multicast_harness", *arguments)
    elapsed_s = time.monotonic() - began_s
    reap_orphans()
    if not done.stdout:
        sys.exit(done.stderr)
    return TimedRun(
        output=done.stdout, exit_code=done.returncode, elapsed_s=elapsed_s, cpu_s=cpu_s() - used_s
    )


def measure_rehearsal(checkout: Path, folder: Path, *arguments: str) -> Measurement:
    run = run_timed(checkout, folder, "rehearse", "--json", *arguments)
    result = json.loads(run.output)
    if "--no-lab" in arguments:  # Without a lab, the best possible status is "unverified".
        is_passed = result["status"] == "unverified" and result["runbook"]["is_safe"]
    else:
        is_passed = run.exit_code == 0
    return Measurement(run=run, verdict=result["verdict"], is_passed=is_passed)


def measure_diagnosis(checkout: Path, folder: Path) -> Measurement:
    run = run_timed(checkout, folder, *_README_DIAGNOSIS)
    if not (folder / _README_FIX).exists():
        sys.exit(f"the diagnosis has written no fix:\n{run.output}")
    return Measurement(run=run, verdict="wrote a fix", is_passed=True)


def report(title: str, measurements: list[Measurement]) -> None:
    """Print the row of this checkout, and then the row of the baseline and the ratio if there is one."""
    for label, measurement in zip((title, f"{title}, baseline"), measurements, strict=False):
        run = measurement.run
        print(f"{label:<28} {run.elapsed_s:>7.1f} s {run.cpu_s:>7.1f} s  {measurement.verdict}", flush=True)
    current, *baselines = measurements
    for baseline in baselines:
        ratio = current.run.cpu_s / baseline.run.cpu_s
        print(f"{title}: {ratio:.2f} times the CPU time of the baseline", flush=True)


def measure_unicast(node_count: int, checkouts: list[Path], *, uses_lab: bool) -> list[Measurement]:
    """Rehearse the unicast rollout with each checkout."""
    options = [] if uses_lab else ["--no-lab"]
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write_site(folder / "old", range(1, node_count + 1), range(1))
        write_site(folder / "new", range(1, node_count + 1), range(2))
        measurements = [measure_rehearsal(checkout, folder, *options, "old", "new") for checkout in checkouts]
    report(f"unicast, {node_count} nodes", measurements)
    return measurements


def measure_readme(checkouts: list[Path]) -> list[Measurement]:
    """Run the README's diagnosis with each checkout, and rehearse the fix that it has written."""
    diagnoses, rehearsals = [], []
    for checkout in checkouts:
        with tempfile.TemporaryDirectory() as name:
            folder = Path(name)
            shutil.copytree(ROOT / "examples/querier", folder / "examples/querier")
            diagnoses.append(measure_diagnosis(checkout, folder))
            rehearsals.append(measure_rehearsal(checkout, folder, _README_FIX, "fixed"))
    report("README diagnosis", diagnoses)
    report("README rehearsal", rehearsals)
    return [*diagnoses, *rehearsals]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--nodes", type=int, nargs="+", default=[4, 16], help="the sizes of unicast clusters")
    parser.add_argument("--baseline", type=Path, metavar="CHECKOUT", help="an earlier checkout to compare")
    parser.add_argument("--only", choices=("unicast", "multicast"), help="measure only these rollouts")
    parser.add_argument("--no-lab", action="store_true", help="only predict the unicast rollouts")
    arguments = parser.parse_args()
    if arguments.no_lab and arguments.only == "multicast":
        parser.error("--no-lab measures only the unicast rollouts")
    checkouts = [ROOT, arguments.baseline.resolve()] if arguments.baseline else [ROOT]
    adopt_orphans()
    for checkout in checkouts:
        prepare(checkout)

    print(f"{'command':<28} {'elapsed':>9} {'CPU':>9}  result")
    measurements = []
    if arguments.only != "multicast":
        for node_count in arguments.nodes:
            measurements += measure_unicast(node_count, checkouts, uses_lab=not arguments.no_lab)
    if arguments.only != "unicast" and not arguments.no_lab:
        measurements += measure_readme(checkouts)
    return 0 if all(measurement.is_passed for measurement in measurements) else 1


if __name__ == "__main__":
    sys.exit(main())
