"""Compare "mcast rehearse" with clusters that are built without the harness.

python -m benchmarks.agreement.rollouts                      both versions of five procedures
python -m benchmarks.agreement.rollouts --no-lab -k jumbo    the model's prediction for one procedure

Each version is rehearsed, and the steps of its runbook are then performed on real corosync in plain network
namespaces, in real time and under load. The rehearsal's final restarts are left out. The lab observes quorum
with corosync-quorumtool and in corosync's log. At the end, it tests each link with corosync-cfgtool, and with
ping at the interface's MTU. It has no bonds, spanning tree, firewalls or fencing, and a card keeps its link
when its MTU changes.

The exit code is 1 if the verdict, the first harmful step or the broken links differ, or if a run fails.
"""

import argparse
import json
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from support.changes.procedures.development import PROCEDURES

_MCAST = Path(sys.executable).with_name("mcast")
_CLUSTER = "benchmarks.agreement.rollout_cases.cluster"
_NAMES = ("add-redundant-link", "renumber-cluster-network", "remove-node", "change-transport", "jumbo-frames")
_TOOLS = ("corosync", "ip", "ping", "unshare", "nsenter", "setpriv")
_TIMEOUT_S = 1800


@dataclass(frozen=True, slots=True, kw_only=True)
class Outcome:
    """The facts on which the rehearsal and the lab must agree."""

    status: str
    harmful_step: int | None
    broken_links: list[str]

    def __str__(self) -> str:
        links = ", ".join(self.broken_links) or "none"
        return f"{self.status}, harmful step: {self.harmful_step or 'none'}, broken links: {links}"


def _run_for_json(command: list[Any], output: Path) -> dict[str, Any]:
    """Run a command in the folder of ``output``, save its standard output there, and parse it."""
    done = subprocess.run(
        command, cwd=output.parent, capture_output=True, text=True, timeout=_TIMEOUT_S, check=False
    )
    output.write_text(done.stdout)
    try:
        return json.loads(done.stdout)
    except ValueError:
        raise LabError(f"{command[0]} exited with {done.returncode}: {done.stderr[-2000:]}") from None


def _summarise_rehearsal(rehearsal: dict[str, Any], *, is_prediction: bool) -> Outcome:
    runbook, status = rehearsal["runbook"], rehearsal["status"]
    if is_prediction and status == "unverified" and runbook["is_safe"]:
        status = "passed"
    links = sorted(need for need in runbook["unmet_needs"] if need.startswith("link"))
    return Outcome(status=status, harmful_step=runbook["harmful_step"], broken_links=links)


def _summarise_lab(lab: dict[str, Any]) -> Outcome:
    harmful_step = next((number for number, harm in enumerate(lab["harms"], 1) if harm), None)
    status = "failed" if harmful_step or lab["broken_links"] else "passed"
    return Outcome(status=status, harmful_step=harmful_step, broken_links=sorted(lab["broken_links"]))


def confirm(site: str, folder: Path, rehearsal: dict[str, Any], *, is_prediction: bool) -> bool:
    """Perform the runbook's steps in a lab, print both results, and return whether they agree."""
    title = f"{folder.parent.name}, {folder.name}"
    steps = [step["step"] for step in rehearsal["runbook"]["steps"] if not step["is_final_restart"]]
    command = ["unshare", "-nmpf", "--kill-child", "--mount-proc", sys.executable, "-m", _CLUSTER]
    try:
        lab = _run_for_json([*command, site, folder, *steps], folder / "lab.json")
    except (LabError, subprocess.TimeoutExpired) as error:
        print(f"{title}: the lab FAILED: {error}\n", flush=True)
        return False
    expected, observed = _summarise_rehearsal(rehearsal, is_prediction=is_prediction), _summarise_lab(lab)
    lines = [f"{title}: {'agree' if expected == observed else 'DISAGREE'}"]
    lines += [f"  mcast: {expected}", f"    {rehearsal['verdict']}", f"  lab:   {observed}"]
    for number, (step, harm) in enumerate(zip(steps, lab["harms"], strict=True), 1):
        lines.append(f"    {number}. {step}: {harm or 'no loss of quorum'}")
    lines += [f"    {link}: {problem}" for link, problem in lab["broken_links"].items()]
    print("\n".join(lines) + "\n", flush=True)
    return expected == observed


def main() -> int:
    """Compare the selected procedures, and return the exit code."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("-k", dest="name", default="", help="select the procedures whose names contain this")
    parser.add_argument("--keep", type=Path, help="keep the files, results and logs in this new folder")
    parser.add_argument("--no-lab", action="store_true", help="compare with the model's prediction")
    parser.add_argument("--mcast", type=Path, default=_MCAST, help="the mcast command to test")
    arguments = parser.parse_args()
    procedures = [each for each in PROCEDURES if each.name in _NAMES and arguments.name in each.name]
    if not procedures:
        parser.error(f"no procedure matches -k; the procedures are {', '.join(_NAMES)}")
    if missing := [tool for tool in _TOOLS if not shutil.which(tool)]:
        parser.error(f"the labs need {', '.join(missing)}; fix: install the missing programs")
    command = [arguments.mcast.absolute(), "rehearse", "--json", *["--no-lab"] * arguments.no_lab]
    with ExitStack() as stack:
        parent = arguments.keep or Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="mcast-")))
        # The rehearsals need CPU time and run one at a time. The labs mostly wait, and run concurrently.
        pool = stack.enter_context(ThreadPoolExecutor(2 * len(procedures)))
        futures = []
        for procedure in procedures:
            for version in ("correct", "mistaken"):
                folder = parent.resolve() / procedure.name / version
                folder.mkdir(parents=True)
                inputs = procedure.write(getattr(procedure, version), folder)
                try:
                    rehearsal = _run_for_json([*command, *inputs], folder / "rehearsal.json")
                except (LabError, subprocess.TimeoutExpired) as error:
                    print(f"{procedure.name}, {version}: the rehearsal FAILED: {error}\n", flush=True)
                    continue
                futures.append(
                    pool.submit(confirm, procedure.site, folder, rehearsal, is_prediction=arguments.no_lab)
                )
        agreements = sum(future.result() for future in futures)
    print(f"versions on which mcast and the lab agree: {agreements} of {2 * len(procedures)}")
    return int(agreements < 2 * len(procedures))


if __name__ == "__main__":
    sys.exit(main())
