"""Follow the runbooks of "mcast rehearse" literally, on clusters that are built without the harness.

python -m benchmarks.agreement.runbooks                                  all rollouts
python -m benchmarks.agreement.runbooks --case 'catalyst-*' --results out
python -m benchmarks.agreement.runbooks --case 'disturbed-*'             only the ineffective steps

Each block of a passed runbook is pasted on one device after the other. A runbook is correct if

- every command succeeds,
- each step has a check that fails before its commands, and all its checks pass after its waiting time,
- no node loses quorum unless the runbook announces it, and no watchdog expires,
- the cluster ends healthy, with the switches saved, and in the same state as the tools reach from NEW,
- and the undo of all steps in reverse order restores the state of OLD.

The state consists of /etc, links, addresses, routes, loaded firewall rules, services, corosync's running
settings and votes, and the switch configurations. It excludes config_version, which an undo must increase,
and the ping timers of kronosnet, which a reload does not derive again.

The real programs are Debian's ifupdown2, NetworkManager, netplan with systemd-networkd, iptables, nft,
firewalld, corosync, corosync-qdevice, corosync-qnetd, pcs and Pacemaker, which has no resources or fence
devices. The stand-ins are systemctl and udevadm; Proxmox VE's pmxcfs, pvecm, ha-manager, HA services,
watchdog and pve-firewall; and the switches, which are Linux bridges without spanning tree behind an
interpreter of the vendors' commands. Blocks are entered on a console, so the lab does not notice an
interrupted SSH session.

The cases named "disturbed-" make steps ineffective although their commands succeed. A check on a host must
then stop the operator. When the disturbance has ended, the step is repeated, and all its checks must pass.
These cases use the runbooks of "--no-lab".

A reboot restarts only the cluster software, and a restart of a switch only takes the carrier from its ports.
No case adds or removes a node, or runs Ceph.

The exit code is 1 if a passed runbook is not correct, or if the checks miss a disturbance.
"""

import hashlib
import json
import sys
from pathlib import Path
from typing import Any

from benchmarks.agreement.runbook_cases import disturbances, follower
from benchmarks.agreement.runbook_cases.running import Outcome, Product, run_cases
from benchmarks.agreement.runbook_lab import LabError, machine
from support.changes.rollouts.rollouts import ROLLOUTS, Rollout

_OFFERED = " (the safe procedure that a failed rehearsal offers)"
_DISTURBED = "disturbed-"


def record_new(rollout: Rollout, folder: Path) -> dict[str, list[str]]:
    """Return the state that the real tools reach from NEW. It is reused while NEW's files are unchanged."""
    digest = hashlib.sha256()
    for path in sorted((folder / "new").rglob("*")):
        if path.is_file():
            digest.update(path.read_bytes())
    stored = folder / f"new-{digest.hexdigest()[:8]}.json"
    if not stored.exists():
        result = machine.call(
            follower.record_new, folder / "new-lab", case_folder=folder, stack=rollout.layout.stack
        )
        if result["symptoms"]:
            raise LabError(f"NEW is not healthy: {'; '.join(result['symptoms'])}")
        stored.write_text(json.dumps(result["state"], indent=1))
    return json.loads(stored.read_text())


def follow(rollout: Rollout, folder: Path, runbook: dict[str, Any], output: Path) -> list[str]:
    """Follow a runbook for the sites in ``folder``, and return its problems."""
    return machine.call(
        follower.follow_rollout,
        output,
        case_folder=folder,
        stack=rollout.layout.stack,
        runbook=runbook,
        new_state=record_new(rollout, folder),
        is_repair=rollout.is_repair,
    )


def disturb(rollout: Rollout, folder: Path, runbook: dict[str, Any], output: Path) -> dict[str, list[str]]:
    """Follow a runbook with its disturbances. Return those that a check has "stopped", and the "problems"."""
    return machine.call(disturbances.follow, output, case_folder=folder, name=rollout.name, runbook=runbook)


def _run_disturbed_case(name: str, product: Product, folder: Path) -> Outcome:
    rollout = ROLLOUTS[name.removeprefix(_DISTURBED)]
    rollout.write(folder)
    output = folder / product.commit
    arguments = ["../old", "../new", *rollout.layout.options, *rollout.options, "--no-lab"]
    rehearsal = product.rehearse(arguments, output / "rehearsal.json")
    if not rehearsal.get("runbook", {}).get("is_safe"):
        return Outcome(name, "NOT CORRECT", [f"no safe runbook: {rehearsal['verdict']}"])
    result = disturb(rollout, folder, rehearsal["runbook"], output / "lab")
    total = len(disturbances.DISTURBANCES[rollout.name])
    summary = f"a host's check stopped {len(result['stopped'])} of {total}: {'; '.join(result['stopped'])}"
    return Outcome(name, summary, result["problems"])


def _run_case(name: str, product: Product, folder: Path) -> Outcome:
    if name.startswith(_DISTURBED):
        return _run_disturbed_case(name, product, folder)
    rollout = ROLLOUTS[name]
    rollout.write(folder)
    output = folder / product.commit
    arguments = ["../old", "../new", *rollout.layout.options, *rollout.options]
    rehearsal = product.rehearse(arguments, output / "rehearsal.json")
    # A change that needs a full stop does not pass, but comes with a rehearsed procedure.
    offered = rehearsal.get("procedure")
    if rehearsal["status"] == "passed":
        runbook, remark = rehearsal["runbook"], ""
    elif offered and offered["is_safe"] and offered["is_rehearsed"]:
        runbook, remark = offered, _OFFERED
    else:
        return Outcome(name, f"not followed, because the rehearsal did not pass: {rehearsal['verdict']}")
    problems = follow(rollout, folder, runbook, output / "lab")
    return Outcome(name, ("NOT CORRECT" if problems else "correct") + remark, problems)


def main() -> int:
    """Run the selected rollouts, and return the exit code."""
    names = [*ROLLOUTS, *(_DISTURBED + name for name in disturbances.DISTURBANCES)]
    all_outcomes = run_cases(__doc__, names, _run_case)
    disturbed = [outcome for outcome in all_outcomes if outcome.name.startswith(_DISTURBED)]
    outcomes = [outcome for outcome in all_outcomes if outcome not in disturbed]
    followed = [outcome for outcome in outcomes if outcome.problems is not None]
    layouts = {ROLLOUTS[outcome.name].layout.name for outcome in followed}
    correct = sum(outcome.is_success for outcome in followed)
    offered = sum(outcome.summary.endswith(_OFFERED) for outcome in followed)
    print(f"\nfollowed: {len(followed)} of {len(outcomes)} rollouts in {len(layouts)} layouts")
    print(f"passed runbooks: {len(followed) - offered}; offered procedures: {offered}")
    print(f"correct runbooks: {correct} of {len(followed)}")
    detected = sum(outcome.is_success for outcome in disturbed)
    print(f"disturbed rollouts without a miss or a false alarm: {detected} of {len(disturbed)}")
    return int(not (followed or disturbed) or correct < len(followed) or detected < len(disturbed))


if __name__ == "__main__":
    sys.exit(main())
