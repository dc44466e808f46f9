"""Rebuild a recorded lab, and run the commands of a fix in it exactly as they were printed."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.replica_cases.experiments import apply_all, await_outage
from benchmarks.accuracy.replica_cases.lab import Lab
from benchmarks.accuracy.replica_cases.sites import generate_site
from benchmarks.accuracy.replica_cases.values import Change

_RECOVERY_S, _STABLE_S = 60, 8
"""A wrong neighbour entry that a fix leaves behind can take 50 s to expire."""
# A fix must not change a setting that the nodes share with the host.
_PROTECT_HOST = """
mount --bind /proc/sys /proc/sys; mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys; mount -o remount,bind,ro /sys; mkdir /run/bin
"""
_SYSTEMCTL = """#!/bin/sh
case "$*" in "restart corosync" | "restart corosync.service" | "start corosync") ;;
*) echo "the lab does not support: systemctl $*" >&2; exit 1 ;; esac
{restart}
"""


def _run(lab: Lab, host: str, command: str) -> str:
    if host not in lab.nodes:
        raise LabError(f"the lab has no node {host}")
    return lab.nodes[host].run(f"PATH=/run/bin:$PATH; {command}")


def _run_fix(lab: Lab, steps: Sequence[Mapping[str, Any]]) -> list[tuple[str, str]]:
    """Run the commands, and return the host and text of each undo command, with the printed handles."""
    undo: list[tuple[str, str]] = []
    for step in steps:
        handles, step_undo = [], []
        for command in step["commands"]:
            handles += re.findall(r"# handle (\d+)", _run(lab, step["device"], command))[-1:]
        for command in step["undo"]:
            handle = handles.pop() if "HANDLE" in command and handles else "HANDLE"
            step_undo.append((step["device"], command.replace("HANDLE", handle)))
        undo = step_undo + undo
    return undo


def _try_fix(lab: Lab, faults: Sequence[Change], fix: Mapping[str, Any], *, restart: bool) -> dict:
    result = {"healed": False, "undone": False, "problem": "corosync did not recover"}
    try:
        undo = _run_fix(lab, fix["steps"])
        # The second attempt allows for one more membership change while the links come up.
        if not any(
            lab.wait_until_healthy(limit_s) and lab.stays_healthy(_STABLE_S) for limit_s in (_RECOVERY_S, 10)
        ):
            return result
        result |= {"healed": True, "problem": ""}
        for host, command in undo:
            _run(lab, host, command)
        result["undone"] = bool(await_outage(lab, faults, restart=restart))
    except LabError as error:
        return result | {"problem": str(error).strip()}
    return result if result["undone"] else result | {"problem": "the undo did not restore the outage"}


def heal(truth: Mapping[str, Any], fix: Mapping[str, Any]) -> dict:
    """Return whether the fix ends the outage, and whether its undo commands bring the outage back."""
    faults = [Change(**change) for change in truth["faults"]]
    for _ in range(3):
        with Lab(generate_site(truth["seed"], truth["node_count"])) as lab:
            apply_all(lab, [Change(**change) for change in truth["harmless"]])
            if not lab.start():
                continue
            apply_all(lab, faults)
            if not await_outage(lab, faults, restart=truth["restart"]):
                continue
            for name, node in lab.nodes.items():
                node.run(_PROTECT_HOST)
                node.path("/run/bin/systemctl").write_text(
                    _SYSTEMCTL.format(restart=lab.format_restart_script(name))
                )
                node.path("/run/bin/systemctl").chmod(0o755)
            result = _try_fix(lab, faults, fix, restart=truth["restart"])
            if result["healed"] or not lab.was_paused():
                return result
    raise LabError("the rebuilt lab did not show the recorded outage, or the host's load paused corosync")
