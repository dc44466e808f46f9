"""Rehearse a rollout in a replica of the site."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from multicast_harness._internal.api.changes import (
    apply_acceptances,
    as_strings,
    check_fencing,
    need_options,
    parse_acceptance,
)
from multicast_harness._internal.api.scenarios import FilePath
from multicast_harness._internal.engine.batch.coordinator import Batch
from multicast_harness._internal.errors import ArgumentError
from multicast_harness._internal.ingest.bundles import InputFileError
from multicast_harness._internal.workflows.rehearsal.coverage import without_applied
from multicast_harness._internal.workflows.rehearsal.given_steps import read_steps
from multicast_harness._internal.workflows.rehearsal.intermediate_states import (
    IntermediateState,
    reject_idle_steps,
)
from multicast_harness._internal.workflows.rehearsal.recorded_state import with_recorded_state
from multicast_harness._internal.workflows.rehearsal.runbook import Rehearsal
from multicast_harness._internal.workflows.rehearsal.workflow import Request, run_rehearsal
from multicast_harness._internal.workflows.rollout.cluster_versions import NoClusterError
from multicast_harness._internal.workflows.rollout.gate import ChangeCheck
from multicast_harness._internal.workflows.rollout.load_check import (
    check_loading,
    decline_to_load,
    load_in_namespace,
)
from multicast_harness._internal.workflows.rollout.losses import IntendedLoss
from multicast_harness._internal.workflows.rollout.needs.versions import resolve_versions
from multicast_harness._internal.workflows.rollout.snapshot_files import read_snapshots


def rehearse(  # noqa: PLR0913  one parameter for each option
    old: FilePath,
    new: FilePath | None = None,
    *,
    steps: FilePath | None = None,
    step: Sequence[str] = (),
    rollback: bool = False,
    fencing: str | None = None,
    flows: Sequence[str] = (),
    ignore_needs: Sequence[str] = (),
    accept: Sequence[str] = (),
    accept_loss: Sequence[str] = (),
    accept_degraded: bool = False,
    lab: bool = True,
    lab_within_s: float | None = None,
    on_progress: Callable[[str], None] = lambda _: None,
    on_inputs: Callable[[Sequence[Path]], None] = lambda _: None,
) -> Rehearsal:
    """Perform a rollout in a replica of the site, with the installed corosync, and return its runbook.

    ``old`` and ``new`` are folders or archives. ``steps`` is a file of steps, and ``step`` lists steps as
    text. Without either, a safe order is searched for. Without ``new``, the steps are maintenance that
    changes no file. ``rollback`` also rehearses the way back from each step. If ``lab`` is false, the steps
    are only predicted. ``lab_within_s`` limits the time for all labs. The other parameters are those of
    ``check_change``.

    No real device is contacted. Raises HostError if this host cannot run labs, and HarnessError if the input
    cannot be read.
    """
    before, after = Path(old), Path(old if new is None else new)
    for parameter, path in (("old", before), ("new", after), ("steps", Path(steps or before))):
        if not path.exists():
            raise ArgumentError(parameter, f"{path} does not exist")
    check_fencing(fencing)
    options = need_options(flows, ignore_needs, require_healthy=True)
    options = replace(options, checks_order=False, tolerates_restarts=True)
    intended = tuple(map(IntendedLoss.parse, as_strings(accept_loss)))
    acceptances = [parse_acceptance(text, before, after, ()) for text in as_strings(accept)]
    lines = read_steps(None if steps is None else Path(steps), as_strings(step))
    if new is None and not lines:
        raise ArgumentError("steps", "give the new configurations, or the steps of the maintenance")
    folders = {name: path for line in lines for name, path in line.sources.items()}

    sites = read_snapshots(before, after, lambda name: on_progress(f"reading {name}"))
    if steps is not None:
        for site in sites:  # The file of steps may be stored in OLD or NEW, but it configures nothing.
            site.files = [file for file in site.files if file.path.resolve() != Path(steps).resolve()]
    intermediate = [IntermediateState.read(before, path) for path in folders.values()]
    further = [state.site for state in intermediate]
    members = (member for site in (*sites, *further) for member in site.given)
    on_inputs([*([] if steps is None else [Path(steps)]), *(Path(member.name) for member in members)])
    for file in sites[1].files:
        if file.error is not None:
            raise file.error
    try:
        versions = resolve_versions([*sites, *further], fencing, options.flows, options.ignored)
    except NoClusterError as error:
        raise InputFileError(f"{error}; mcast check-change can still compare the files") from error
    versions = with_recorded_state(versions, sites[0])

    states = dict(zip(folders, versions.states[2:], strict=True))
    reject_idle_steps(lines, versions.states[0], versions.states[1], states)

    on_progress("checking the new state")
    load = load_in_namespace if lab else decline_to_load
    check = ChangeCheck(*sites, fencing=fencing, needs=options)
    assert check.needs is not None
    result = check.run(Batch(), lambda _, text: on_progress(f"checking the new state, {text}"))
    result = check_loading(result, *sites, load)
    result = without_applied(result, sites, versions.states)
    for name, state in zip(folders, intermediate, strict=True):
        on_progress(f"checking {name}")
        result = state.add_findings(result, (versions.states[0], states[name]), load)
    end_state = apply_acceptances(result, acceptances, intended, accept_degraded=accept_degraded)
    request = Request(
        versions=versions,
        folders=states,
        steps=lines,
        end_state=replace(end_state, requires_healthy=True),
        source=check.needs.source,
        has_archives=any(site.inputs.snapshots for site in sites),
        rollback=rollback,
        lab=lab,
        within_s=lab_within_s,
    )
    return run_rehearsal(request, on_progress)
