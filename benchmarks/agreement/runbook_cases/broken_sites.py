"""Collect evidence from a broken site, and repair it with a runbook. This module runs in the guest."""

import shlex
import shutil
from pathlib import Path
from typing import Any

from benchmarks.agreement.runbook_cases.follower import CommandFailedError, Follower, start_site
from benchmarks.agreement.runbook_lab import LabError, state, system
from benchmarks.agreement.runbook_lab.site import Site


def _start_broken_site(case_folder: str, stack: str) -> tuple[Site, list[str]]:
    site = start_site(case_folder, "old", stack)
    symptoms = state.find_symptoms(site)
    if not symptoms:
        raise LabError("the fault has no effect")
    return site, symptoms


def collect(case_folder: str, stack: str, mcast: str) -> list[str]:
    """Write the archive of ``mcast collect`` for each host to the output folder, and return the symptoms."""
    system.visible_folders.append(Path(mcast).parents[2])
    site, symptoms = _start_broken_site(case_folder, stack)
    for host in site.hosts.values():
        system.log(host.require(f"mkdir /tmp/collected; {shlex.quote(mcast)} collect -o /tmp/collected"))
        (archive,) = host.path("/tmp/collected").iterdir()
        shutil.copyfile(archive, system.OUTPUT / archive.name)
    site.save_logs()
    return symptoms


def repair(case_folder: str, stack: str, runbook: dict[str, Any]) -> list[str]:
    """Follow a runbook in the broken site, and return its problems and the remaining symptoms."""
    site, _ = _start_broken_site(case_folder, stack)
    follower = Follower(site, runbook, is_broken=True)
    try:
        follower.roll_out()
        for symptom in state.find_symptoms(site):
            follower.report("unhealthy", symptom)
    except CommandFailedError as error:
        follower.report("command fails", str(error))
    site.save_logs()
    return follower.problems
