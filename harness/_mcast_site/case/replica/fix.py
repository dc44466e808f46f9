"""Assemble the fix of a case from the repairs that healed its replica."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast.plan.build import build
from _mcast.terminal import replace_unprintable
from _mcast.verdict import Claim, Context, decide
from _mcast_site.diagnosis.cause_types import Cause
from _mcast_site.emit.hosts import commands_between
from _mcast_site.emit.site_change import site_change
from _mcast_site.facts.names import join_names
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.cluster_inputs.auth_keys import key_source
from _mcast_site.model.changes import KeyCopy, ManualEdit, SiteChange, SiteEdit
from _mcast_site.replica.daemons import Corosync
from _mcast_site.replica.investigation import Investigation
from _mcast_site.replica.kernel_state.daemon_files import AUTHKEY
from _mcast_site.replica.kernel_state.model import DeviceChange, Suspect
from _mcast_site.replica.side_effects import unchecked_traffic
from _mcast_site.search.fix.search import apply_changes
from _mcast_site.search.fix.side_effects import added_querier_warning
from ..presentation.content import CaseFix, FixStep
from ..proposals import describe_omissions
from ..repair import command_steps
from .causes import NO_VOTE_KEY
from .description import absent_nodes, needs_further_fault
from .edits import host_edits
from .fix_steps import fix_steps, fix_text

_RESTART = "systemctl restart corosync"


def replica_fix(
    investigation: Investigation, others: Sequence[Cause], members: Sequence[Member], *, is_conclusive: bool
) -> CaseFix | None:
    """Return the fix, or None if the replica has no repair.

    ``others`` lists the further probable faults, and ``members`` the input files.
    """
    findings = investigation.findings
    if not findings.repairs:
        return None
    remaining = list(_remaining_faults(investigation, others))
    if not findings.heals:
        remaining.append("a further fault, because the replica is not healthy after this fix")
    on_hosts = [(suspect, change) for suspect, change in findings.corrections if change.on_switch is None]
    decision = decide((), _doubts(investigation, is_conclusive=is_conclusive), Context(Claim.DIAGNOSIS))
    switch_steps, switch_edits = _switch_changes(investigation)
    notes = [*findings.doubts, *_notes(investigation)]
    return CaseFix(
        change=SiteChange(edits=(*switch_edits, *_host_changes(on_hosts, members))),
        text=fix_text(findings.corrections, investigation.replica.application.daemon_hosts),
        is_verified=decision.is_passed,
        tested_in="replica",
        steps=(*switch_steps, *fix_steps(on_hosts), *_restarts(investigation)),
        notes=tuple(replace_unprintable(note) for note in notes),
        remaining=tuple(remaining),
    )


def _host_changes(
    corrections: Sequence[tuple[Suspect, DeviceChange]], members: Sequence[Member]
) -> Iterator[SiteEdit]:
    """Yield the edits for the hosts. A replica has only stand-ins for the keys, so a key needs its source."""
    others = []
    for suspect, change in corrections:
        replaces_key = any(edit.document == AUTHKEY for edit in change.edits)
        if replaces_key and (source := key_source(members, suspect.host)):
            yield KeyCopy(device=suspect.host, source=source)
        else:
            others.append((suspect, change))
    yield from host_edits(others, members)


def _doubts(investigation: Investigation, *, is_conclusive: bool) -> Iterator[object]:
    """Yield the limits of the experiments, and the differences between the replica and the real site."""
    if not is_conclusive or investigation.is_ambiguous:
        yield "the replica does not establish the cause"
    if not investigation.findings.is_verified:
        yield "the repairs have not healed the running replica without side effects"
    # Of the state that was not restored, only the part that the cluster's traffic may meet is a doubt.
    yield from investigation.omissions
    for assumption in investigation.assumptions:
        if assumption.code is not AssumptionCode.STATE_NOT_RESTORED:
            yield assumption


def _remaining_faults(investigation: Investigation, others: Sequence[Cause]) -> Iterator[str]:
    """Describe the faults that the experiments show outside the replica, and that its fix leaves."""
    nodes = join_names(investigation.disconnected)
    unreachable = f"the quorum server remains unreachable from {nodes}, so the cluster lacks its vote"
    has_reported_server = False
    for cause in others:
        if nodes and cause.key == NO_VOTE_KEY:
            has_reported_server = True
            yield f"{unreachable}; to fix it, {cause.kind.remedy}"
    if nodes and not has_reported_server:
        yield unreachable
    elif not others and needs_further_fault(investigation):
        yield "a further fault, because the real cluster's quorum differs from that of the replica"


def _switch_changes(investigation: Investigation) -> tuple[tuple[FixStep, ...], tuple[SiteEdit, ...]]:
    """Return the repairs of the switches, as steps for the report and as edits."""
    imported = investigation.replica.network.imported
    corrections = investigation.findings.corrections
    repairs = [(suspect, change) for suspect, change in corrections if change.on_switch is not None]
    if imported is None or not repairs:
        return (), ()
    candidates = [change.on_switch for _, change in repairs if change.on_switch]
    fixed = apply_changes(imported.variant, candidates)
    parts = commands_between(imported.variant.scenario, fixed.scenario, profiles=fixed.profiles)
    steps = list(command_steps(parts))
    edits = list(site_change(parts).edits)
    # A setting for which the platform has no known command is described in words.
    for suspect, change in repairs:
        of_switch = [part for part in parts if part.device == suspect.host]
        has_all_commands = bool(of_switch) and not of_switch[0].steps.without
        if not has_all_commands:
            steps.append(FixStep(device=suspect.host, text=change.instruction))
        if not of_switch:
            edits.append(ManualEdit(device=suspect.host, text=change.instruction))
    warning = added_querier_warning(build(imported.variant), build(fixed))
    if steps and warning and investigation.replica.has_snooping_bridge:
        last_step = steps[-1]
        steps[-1] = replace(last_step, notes=(*last_step.notes, warning))
    return tuple(steps), tuple(edits)


def _restarts(investigation: Investigation) -> Iterator[FixStep]:
    """Yield the restarts of corosync, if the replica recovered only after them."""
    daemon = investigation.daemon
    if not isinstance(daemon, Corosync) or daemon.fix is None:
        return
    needs_restarts = daemon.fix.survives_restarts and not daemon.fix.recovers
    if needs_restarts:
        for node in investigation.replica.application.daemon_hosts:
            yield FixStep(
                device=node, text="restart corosync, unless the cluster has recovered", commands=(_RESTART,)
            )


def _notes(investigation: Investigation) -> Iterator[str]:
    """Yield the limits of the fix's test, and the further risks that the experiments have shown."""
    name = investigation.replica.application.name
    if omissions := investigation.omissions:
        yield (
            f"the fix is not verified, because state that the replica lacks may also affect {name}: "
            f"{describe_omissions(omissions)}"
        )
    unchecked = list(unchecked_traffic(investigation.replica.hosts, investigation.replica.application))
    if unchecked:
        yield f"the site is too large to test all other traffic; the test left out {join_names(unchecked)}"
    if investigation.is_ambiguous:
        yield "the fix is not verified, because it helps only if the switches snoop; add their configurations"
    if investigation.has_stand_in_daemon:
        yield f"the fix is not verified, because it was tested with a stand-in for {name}"
    for suspect in investigation.findings.latent:
        yield (
            f"on {suspect.host}, {suspect.text} did not cause this fault, but it drops traffic that {name} "
            "can need to recover"
        )
    for _, change in investigation.findings.corrections:
        if change.on_switch is not None and change.on_switch.about:
            yield change.on_switch.about
        if change.alternative:
            yield change.alternative
    if survivors := investigation.survivors:
        yield (
            f"{join_names(survivors)} reach each other only through connections that began before the fault; "
            "without this fix, they will drop out too after a reboot"
        )
    if absent := absent_nodes(investigation):
        yield f"the state of {absent} was not restored, and can contain the same fault"
