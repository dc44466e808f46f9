"""Start a site with the real tools, paste scripts on its hosts or switches, and print the transcript.

python -m benchmarks.agreement.runbook_lab support/layouts/lacp-mikrotik --on pve1 'ifquery -c -a'
python -m benchmarks.agreement.runbook_lab SITE --stack pacemaker --on db1 "$(cat step.sh)" --on db2 'sleep 9'
"""

import argparse
import tempfile
from pathlib import Path

from benchmarks.agreement.runbook_lab import machine
from benchmarks.agreement.runbook_lab.experiment import run_scripts
from support.sites.stacks import COROSYNC, PACEMAKER, PROXMOX

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("folder", type=Path, help="the folder of the site")
parser.add_argument("--stack", choices=(PROXMOX, PACEMAKER, COROSYNC), default=PROXMOX)
parser.add_argument("--on", nargs=2, action="append", default=[], metavar=("DEVICE", "SCRIPT"))
parser.add_argument("--results", type=Path, help="keep the transcript and the logs in this folder")
arguments = parser.parse_args()
with tempfile.TemporaryDirectory(prefix="mcast-") as scratch:
    output = arguments.results or Path(scratch)
    try:
        machine.call(
            run_scripts,
            output,
            folder=arguments.folder.resolve(),
            stack=arguments.stack,
            scripts=arguments.on,
        )
    finally:
        for transcript in output.glob("transcript.txt"):
            print(transcript.read_text())
