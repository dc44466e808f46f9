"""Test the host changes that the model cannot evaluate, in replicas of the old and the new state."""

import re
from collections.abc import Callable
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from ..changes.change_check.blame import Culprit
from ..changes.change_check.check_result import CheckResult
from ..changes.change_check.losses import ConnectivityLoss
from ..ingest.draft.progress import quote
from ..ingest.load import Site
from .application import corosync_application
from .investigation import Investigation, Question, investigate
from .site_replica import NoReplicaError

_RESTORED = re.compile(r"running state|(?:ip|bridge|tc|sysctl|nft|ipset|(?:ip6?|eb)tables)\b")
"""Matches the commands whose output a replica restores. It does not apply a host's configuration files."""
_CLUSTER_ONLY = "the change was tested in a replica, but only with the cluster's traffic"


def suggest_lab(result: CheckResult, old: Site, new: Site) -> CheckResult:
    """Add the option ``--lab`` to the reasons of the unverified changes that a replica could test."""
    restored = _restored_files(old, new)
    items = []
    for item in result.unverified:
        if item.file in restored:
            items.append(replace(item, reason=f"{item.reason}; --lab can test it in a replica"))
        else:
            items.append(item)
    return replace(result, unverified=tuple(items))


def try_in_replicas(
    result: CheckResult, old: Site, new: Site, on_progress: Callable[[str], None]
) -> CheckResult:
    """Run the cluster on the old and on the new state of its hosts, and update the result of the model.

    Raises HostError if this host cannot run labs.
    """
    restored = _restored_files(old, new)
    if not any(item.file in restored for item in result.unverified):
        return _with_note(result, "No replica was run, because it could not test any unverified change.")
    try:
        before = _investigate(old, on_progress)
        after = _investigate(new, on_progress)
    except NoReplicaError as error:
        return _with_note(result, f"No replica was run, because {error}.")
    return _apply_findings(result, before, after, restored)


def _apply_findings(
    result: CheckResult, before: Investigation, after: Investigation, restored: set[str]
) -> CheckResult:
    """Add a new loss to a result, or accept its changes in the ``restored`` files if no doubt remains."""
    distinct_assumptions = dict.fromkeys((*result.assumptions, *after.assumptions))
    result = replace(result, assumptions=tuple(distinct_assumptions))
    # If the first replica ran out of time, a loss in the second may not be new.
    loss = None if before.is_out_of_time else _new_loss(before, after)
    if loss is not None:
        return replace(result, losses=(*result.losses, loss))
    if doubt := _doubt(before, after):
        return _with_note(result, doubt)
    tested_files = set(restored)
    for entry in after.assumptions:
        # A change in a listing that was restored only in part may concern the omitted part.
        if entry.code is AssumptionCode.STATE_NOT_RESTORED:
            tested_files.discard(entry.file)
    result = _accept_tested(result, tested_files)
    return _with_note(result, "A replica of the new state is healthy. Only the cluster's traffic was tested.")


def _accept_tested(result: CheckResult, tested_files: set[str]) -> CheckResult:
    """Turn the unverified changes in some files into assumptions."""
    assumptions = []
    unverified = []
    for item in result.unverified:
        if item.file in tested_files:
            tested = replace(item, reason=_CLUSTER_ONLY)
            assumptions.append(tested.out_of_scope(AssumptionCode.CLUSTER_TRAFFIC_ONLY))
        else:
            unverified.append(item)
    return replace(result, unverified=tuple(unverified), assumptions=(*assumptions, *result.assumptions))


def _doubt(before: Investigation, after: Investigation) -> str:
    """State why replicas without a new loss do not clear a change. Return "" if they do."""
    if before.is_out_of_time or after.is_out_of_time:
        return "The time limit ended the experiments on the replicas."
    if after.findings.is_faulty:
        return "The replica already fails before the change, which could mask a regression."
    if _omitted_state(before) != _omitted_state(after):
        return "The replica is healthy, but it could not restore a part of the change."
    return ""


def _restored_files(old: Site, new: Site) -> set[str]:
    """Return the names of the listings that a replica of the cluster restores."""
    names = set()
    for site in (old, new):
        if not site.cluster:
            continue
        for file in site.files:
            if file.member.snapshot and _RESTORED.match(file.member.command):
                names.add(file.member.name)
    return names


def _investigate(site: Site, on_progress: Callable[[str], None]) -> Investigation:
    question = Question(find_application=corosync_application)
    investigation = investigate(site, question, lambda step: on_progress(f"{site.arguments[0]}: {step}"))
    if investigation.is_interrupted:
        raise KeyboardInterrupt
    return investigation


def _new_loss(before: Investigation, after: Investigation) -> ConnectivityLoss | None:
    """Return the loss that only the new replica shows, with the settings whose reset removes it."""
    old, new = before.findings, after.findings
    lost = [path for path in new.lost if path not in old.lost]
    daemon_now_fails = new.daemon_fails and not old.daemon_fails
    if not lost and not daemon_now_fails:
        return None
    # A setting that already dropped traffic before the change is not blamed.
    old_settings = {(culprit.host, culprit.quote) for culprit in old.culprits}
    causes = [culprit for culprit in new.culprits if (culprit.host, culprit.quote) not in old_settings]
    symptom = "cluster traffic is lost" if lost else "corosync fails"
    device = "cluster"
    reason = f"in a replica of the new state, {symptom}"
    if causes:
        device = causes[0].host
        reason += f" because of {causes[0].text} on {device}"
    responsible = [
        Culprit(file=cause.file, line=cause.line, change="changed", text=quote(cause.quote))
        for cause in causes
    ]
    # Several paths can lead from one host to another, but each direction is listed once.
    directions = dict.fromkeys(f"{path.sender} -> {path.receiver}" for path in lost)
    return ConnectivityLoss(
        device=device,
        reason=reason,
        cut_off=tuple(directions),
        responsible=tuple(responsible),
    )


def _omitted_state(investigation: Investigation) -> set[tuple[str, str, str]]:
    """Return the host, the text and the reason of each setting that a replica has not restored."""
    omitted = set()
    for host in investigation.replica.hosts.values():
        for entry in host.assumptions:
            if entry.code is AssumptionCode.STATE_NOT_RESTORED:
                omitted.add((host.name, entry.text, entry.reason))
    return omitted


def _with_note(result: CheckResult, note: str) -> CheckResult:
    return replace(result, notes=(*result.notes, note))
