"""Rebuild a recorded lab, and run the commands of a fix in it exactly as they were printed."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.replica_cases.experiments import MEMBERSHIP_TIMEOUT_S, Case, apply_all, await_outage
from benchmarks.accuracy.replica_cases.lab import Lab

_STABLE_S, _STABLE_AFTER_RESTART_S, _INTERMITTENT_S = 4, 2, 20
_RECOVERY_S = 60
"""A wrong neighbour entry that a fix leaves behind can take 50 s to expire."""
# A fix must not change a setting that the nodes share with the host.
_PROTECT_HOST = """
mount --bind /proc/sys /proc/sys; mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys; mount -o remount,bind,ro /sys; mkdir /run/bin
mount -t tmpfs tmpfs /var/backups
"""
_SYSTEMCTL = """#!/bin/sh
case "$*" in "restart corosync" | "restart corosync.service" | "start corosync") ;;
*) echo "the lab does not support: systemctl $*" >&2; exit 1 ;; esac
{restart}
"""
Step = Mapping[str, Any]


def _run(lab: Lab, device: str, commands: Sequence[str]) -> list[str]:
    """Run commands on a host or a switch, and return the nftables handles that they printed."""
    if device in lab.switches:
        lab.configure_switch(device, commands)
        return []
    if device not in lab.hosts:
        raise LabError(f"the lab has no device {device}")
    handles = []
    if "( set -e" in commands:  # These are the lines of a script that edits a file.
        commands = ["\n".join(commands)]
    for command in commands:
        output = lab.hosts[device].run(f"PATH=/run/bin:$PATH; {command}")
        handles += re.findall(r"# handle (\d+)", output)[-1:]
    return handles


def _run_fix(lab: Lab, steps: Sequence[Step]) -> list[tuple[str, list[str]]]:
    """Run the commands, and return the device and undo commands of each step, with the printed handles."""
    undo = []
    for step in steps:
        handles, commands = _run(lab, step["device"], step["commands"]), []
        for command in step["undo"]:
            handle = handles.pop() if "HANDLE" in command and handles else "HANDLE"
            commands.append(command.replace("HANDLE", handle))
        undo.append((step["device"], commands))
    return undo[::-1]


def _recovers(lab: Lab, stable_s: float) -> bool:
    # The second attempt allows for one more membership change while the links come up.
    return any(
        lab.wait_until_healthy(limit_s) and lab.stays_healthy(stable_s) for limit_s in (_RECOVERY_S, 10)
    )


def _choose_stable_s(case: Case) -> float:
    # A change to snooping can restore multicast only until the memberships expire again.
    if case.site.has_querier:
        return MEMBERSHIP_TIMEOUT_S
    return _INTERMITTENT_S if case.patience > 1 else _STABLE_S


def _find_failed_restart(lab: Lab) -> str:
    """Restart every node in turn without tracked connections. Return the first one that does not rejoin."""
    for name in lab.nodes:
        lab.restart([name], as_reboot=True)
        lab.expire_caches()
        if not _recovers(lab, _STABLE_AFTER_RESTART_S):
            return name
    return ""


def _try_fix(lab: Lab, case: Case, steps: Sequence[Step]) -> dict:
    result = {"healed": False, "survives_restart": False, "undone": False}
    try:
        undo = _run_fix(lab, steps)
        if not _recovers(lab, _choose_stable_s(case)):
            return result | {"problem": "corosync did not recover"}
        result["healed"] = True
        if name := _find_failed_restart(lab):
            return result | {"problem": f"corosync did not recover after a restart on {name}"}
        result["survives_restart"] = True
        for device, commands in undo:
            _run(lab, device, commands)
        result["undone"] = bool(await_outage(lab, case))
    except LabError as error:
        return result | {"problem": str(error).strip()}
    return result | {"problem": "" if result["undone"] else "the undo did not restore the outage"}


def _prepare_hosts(lab: Lab) -> None:
    for host in lab.hosts.values():
        host.run(_PROTECT_HOST)
    for name, node in lab.nodes.items():
        node.path("/run/bin/systemctl").write_text(_SYSTEMCTL.format(restart=lab.format_restart_script(name)))
        node.path("/run/bin/systemctl").chmod(0o755)


def _test_in_broken_lab(case: Case, steps: Sequence[Step]) -> dict:
    for _ in range(3):
        with Lab(case.site) as lab:
            apply_all(lab, case.harmless)
            if not lab.start():
                continue
            apply_all(lab, case.faults)
            if not await_outage(lab, case):
                continue
            _prepare_hosts(lab)
            result = _try_fix(lab, case, steps)
            if result["survives_restart"] or not lab.was_paused(ignored=case.paused_nodes):
                return result
    raise LabError("the rebuilt lab did not show the recorded outage, or the host's load paused corosync")


def _fails_restart_without_faults(case: Case) -> bool:
    with Lab(case.site) as lab:
        apply_all(lab, case.harmless)
        return lab.start() and bool(_find_failed_restart(lab)) and not lab.was_paused()


def heal(truth: Mapping[str, Any], fix: Mapping[str, Any]) -> dict:
    """Return whether the fix ends the outage and survives restarts, and whether its undo restores the outage.

    ``survives_restart`` is None if the lab does not survive the restarts even without its faults.
    """
    case = Case.from_truth(truth)
    result = _test_in_broken_lab(case, fix["steps"])
    if result["healed"] and not result["survives_restart"] and _fails_restart_without_faults(case):
        return result | {"survives_restart": None, "problem": "the restarts also fail without the faults"}
    return result
