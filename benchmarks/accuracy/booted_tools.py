"""Check the verdicts of ``mcast check-change --boot`` on hosts with netplan and with NetworkManager.

python -m benchmarks.accuracy.booted_tools [CASE ...]

Each case adds a second corosync link to three bonded nodes. A mistaken case then edits a file of the first
node. The expected results are model-labelled. The exit code is 1 if any result differs.
"""

import argparse
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

from multicast_harness import check_change
from support.changes.rollouts.rollouts import ROLLOUTS

NETPLAN = "arista-second-link", "etc/netplan/00-installer-config.yaml"
KEYFILE = "heartbeat-second-link", "etc/NetworkManager/system-connections/eno3.nmconnection"


class Case(NamedTuple):
    """A rollout, a file of its first node, the expected status, and a replacement in that file."""

    rollout: str
    file: str
    status: str
    replacement: tuple[str, str] = ("", "")


CASES = {
    "netplan": Case(*NETPLAN, "passed"),
    "netplan-typo": Case(*NETPLAN, "failed", ("link: bond0", "links: bond0")),
    "netplan-other-vlan": Case(*NETPLAN, "failed", ("id: 50", "id: 51")),
    "keyfile": Case(*KEYFILE, "passed"),
    "keyfile-typo": Case(*KEYFILE, "failed", ("address1=", "adress1=")),
    "keyfile-not-started": Case(*KEYFILE, "failed", ("type=ethernet", "type=ethernet\nautoconnect=false")),
}


def run_case(name: str, folder: Path) -> bool:
    """Boot a case, print its verdict, and return whether that verdict is correct."""
    case = CASES[name]
    ROLLOUTS[case.rollout].write(folder)
    file = folder / "new/db1" / case.file
    file.write_text(file.read_text(encoding="utf-8").replace(*case.replacement), encoding="utf-8")
    report = check_change(folder / "old", folder / "new", boot=True, allow_programs=True)
    boot = report.result.boot
    is_correct = report.status == case.status and boot is not None and boot.is_conclusive
    print(f"{name}: {'correct' if is_correct else 'wrong'}: {report.verdict}", flush=True)
    return is_correct


def main() -> int:
    """Run the selected cases, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("cases", nargs="*", default=list(CASES), metavar="CASE", help=", ".join(CASES))
    names = parser.parse_args().cases
    if unknown := sorted(set(names) - CASES.keys()):
        parser.error(f"unknown case: {unknown[0]}")
    correct = 0
    for name in names:
        with tempfile.TemporaryDirectory(prefix="mcast-booted-tools-") as folder:
            correct += run_case(name, Path(folder))
    print(f"{correct} of {len(names)} verdicts are correct.")
    return int(correct < len(names))


if __name__ == "__main__":
    sys.exit(main())
