"""Go from a fault to its runbook without editing a file, and follow the runbook in the broken cluster.

python -m benchmarks.agreement.repairs                                 all faults
python -m benchmarks.agreement.repairs --case 'further-*'              only the second set of 20 faults
python -m benchmarks.agreement.repairs --case 'nexus-*' --results out

Each fault is in the configuration files from which a lab starts. The benchmark runs "mcast collect" in the
nodes, adds the switch configurations, and runs "mcast diagnose --write-fix" and the "mcast rehearse" command
that it prints. It then builds the broken lab again, and pastes the passed runbook. Every command must
succeed, the checks must fail before their step and pass after it, and the cluster must end healthy: one
stable membership with quorum, all links connected, and no loss of large packets.

Four faults are known to get no passed runbook. The diagnosis writes no fix for a mesh route on the wrong card
or for a wrong address of the quorum server. The rehearsal is unverified if one node's /etc/hosts has a wrong
address for a peer, and needs --ignore-need if a firewall also blocks pcsd on a site that does not run it.

The lab, its real programs and its stand-ins are those of runbooks.py, and the output lists them.

The exit code is 1 if fewer than 90% of the faults end in a passed runbook, or if such a runbook fails.
"""

import json
import re
import shlex
import shutil
import sys
from pathlib import Path

from benchmarks.agreement.runbook_cases import broken_sites
from benchmarks.agreement.runbook_cases.faults import FAULTS, Fault
from benchmarks.agreement.runbook_cases.further_faults import FURTHER_FAULTS
from benchmarks.agreement.runbook_cases.running import Outcome, Product, run_cases
from benchmarks.agreement.runbook_lab import machine
from benchmarks.agreement.runbook_lab.site import switch_files

_REQUIRED_SHARE = 0.9
_CASES = FAULTS | FURTHER_FAULTS


def _collect(fault: Fault, product: Product, folder: Path, output: Path) -> None:
    """Fill the folder "input" with the archives of the nodes and the switch configurations."""
    if (output / "input").exists():
        return
    lab = output / "collection-lab"
    symptoms = machine.call(
        broken_sites.collect, lab, case_folder=folder, stack=fault.layout.stack, mcast=product.command
    )
    (output / "symptoms.json").write_text(json.dumps(symptoms, indent=1))
    (output / "input").mkdir()
    for archive in lab.glob("*.tar.gz"):
        archive.rename(output / "input" / archive.name)
    for path in switch_files(folder / "old"):
        shutil.copy(path, output / "input")


def _run_case(name: str, product: Product, folder: Path) -> Outcome:
    fault, output = _CASES[name], folder / product.commit
    fault.layout.write(folder / "old", fault.edits)
    _collect(fault, product, folder, output)
    diagnosis = product.run(["diagnose", "input", "--write-fix", "fixed"], output / "diagnosis.txt")
    printed = re.search(r"mcast rehearse (.*)", diagnosis)
    if not printed:
        return Outcome(name, f"NO FIX was written: {diagnosis[:400]}")
    rehearsal = product.rehearse(shlex.split(printed[1]), output / "rehearsal.json")
    if rehearsal["status"] != "passed":
        return Outcome(name, f"NOT PASSED: {rehearsal['verdict']}")
    problems = machine.call(
        broken_sites.repair,
        output / "lab",
        case_folder=folder,
        stack=fault.layout.stack,
        runbook=rehearsal["runbook"],
    )
    return Outcome(name, "passed, but the runbook FAILS" if problems else "repaired", problems)


def main() -> int:
    """Run the selected faults, and return the exit code."""
    outcomes = run_cases(__doc__, _CASES, _run_case)
    passed = [outcome for outcome in outcomes if outcome.problems is not None and not outcome.is_lab_error]
    repaired = sum(outcome.is_success for outcome in passed)
    print(f"\nfaults that end in a passed runbook: {len(passed)} of {len(outcomes)}")
    print(f"runbooks that repair the lab: {repaired} of {len(passed)}")
    has_lab_error = any(outcome.is_lab_error for outcome in outcomes)
    return int(has_lab_error or repaired < len(passed) or len(passed) < _REQUIRED_SHARE * len(outcomes))


if __name__ == "__main__":
    sys.exit(main())
