"""Rehearse a rollout in a replica of the site."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from _mcast.api.scenarios import FilePath
from _mcast.errors import ArgumentError
from ..changes.change_check.acceptance import parse_acceptance
from ..changes.change_check.check_result import CheckResult
from ..changes.change_check.load_check import decline_to_load, load_in_namespace
from ..changes.change_check.losses import IntendedLoss
from ..changes.change_check.needs_check import CheckScope
from ..changes.change_check.report import ChangeReport
from ..rollouts.boot_check.rehearsals import is_booted_repair, with_boot
from ..rollouts.rehearsal.end_state import EndStateCheck
from ..rollouts.rehearsal.given_steps import read_steps
from ..rollouts.rehearsal.inputs import read_inputs
from ..rollouts.rehearsal.result import Rehearsal
from ..rollouts.rehearsal.workflow import RehearsalRequest, run_rehearsal
from .booting import BootOptions
from .changes import apply_acceptances, command_files, complete_options, need_options
from .site_options import as_strings, parse_site_options


def rehearse(  # noqa: PLR0913  one parameter for each option
    old: FilePath,
    new: FilePath | None = None,
    commands: Sequence[FilePath] | FilePath = (),
    *,
    steps: FilePath | None = None,
    step: Sequence[str] = (),
    rollback: bool = False,
    platform: str = "",
    network_tool: str = "",
    profile: Sequence[FilePath] | FilePath = (),
    fencing: str | None = None,
    flows: Sequence[str] = (),
    ignore_needs: Sequence[str] = (),
    boot: bool = False,
    image: str = "",
    allow_programs: bool = False,
    write_scenario: FilePath | None = None,
    multicast: str | None = None,
    accept: Sequence[str] = (),
    accept_loss: Sequence[str] = (),
    accept_degraded: bool = False,
    strict: bool = False,
    lab: bool = True,
    lab_within_s: float | None = None,
    on_progress: Callable[[str], None] = lambda _: None,
    on_inputs: Callable[[Sequence[Path]], None] = lambda _: None,
    on_preliminary: Callable[[Rehearsal], None] = lambda _: None,
    on_incomplete: Callable[[Rehearsal], None] = lambda _: None,
) -> Rehearsal:
    """Perform a rollout in a replica of the site, with the installed corosync, and return its runbook.

    ``old`` and ``new`` are folders or archives. Instead of ``new``, ``commands`` can list files of switch
    commands as ``[DEVICE=]FILE``, which are rehearsed in their order. ``new`` itself may also be such a file.

    ``steps`` is a file of steps, and ``step`` lists steps as text. Without either, a safe order from ``old``
    to ``new`` is searched for. Without ``new`` and ``commands``, the steps are maintenance that changes no
    file. ``rollback`` also rehearses how to undo each step. If ``lab`` is false, the steps are only
    predicted. ``lab_within_s`` limits the time for all labs. The other parameters are those of
    ``check_change``.

    ``image`` is the source of an image from which the labs run corosync, in the syntax of ``--image``. The
    image that a written fix specifies runs only if ``allow_programs`` is true. With ``boot``, ``image`` is
    for the booted hosts instead.

    ``on_preliminary`` receives the prediction before the first lab starts. If the lab is unavailable, fails
    or is interrupted, ``on_incomplete`` receives the result so far before the exception is raised.

    No real device is contacted. Raises HostError if this host cannot run labs, and HarnessError if the input
    cannot be read.
    """
    for parameter, path in (("old", old), ("new", new), ("steps", steps)):
        if path is not None and not Path(path).exists():
            raise ArgumentError(parameter, f"{path} does not exist")
    before, planned = Path(old), None if new is None else Path(new)
    given = parse_site_options(
        platform=platform,
        network_tool=network_tool,
        profile=profile,
        fencing=fencing,
        flows=flows,
        ignore_needs=ignore_needs,
        image=image,
        multicast=multicast,
    )
    if boot:
        given = replace(given, image="")
    site_options, notes = complete_options(given, before, planned)
    if lab and site_options.image != given.image and not allow_programs:
        message = (
            f"the fix runs corosync from the image {site_options.image!r}, with your permissions; if you "
            "trust the image, add --allow-programs or allow_programs=True"
        )
        raise ArgumentError("new", message)
    options = need_options(site_options, require_healthy=True)
    options = replace(options, scope=CheckScope.STATES | CheckScope.INSTALLATION)
    intended = tuple(map(IntendedLoss.parse, as_strings(accept_loss)))
    lines = read_steps(None if steps is None else Path(steps), as_strings(step))
    if new is None and not commands and not lines:
        raise ArgumentError("steps", "give the new configurations, commands, or the steps of the maintenance")

    tickets = []
    if new is not None or commands:
        tickets = command_files(before, planned, commands, site_options)
    after = before if planned is None or tickets else planned
    ticket_paths = [ticket.path for ticket in tickets]
    acceptances = [parse_acceptance(text, before, after, ticket_paths) for text in as_strings(accept)]
    procedure_files = ticket_paths if steps is None else [*ticket_paths, Path(steps)]
    booting = BootOptions(
        boot=boot,
        allow_programs=allow_programs,
        image=image if boot else "",
        write_scenario=write_scenario,
        acceptances=acceptances,
        on_progress=on_progress,
        within_s=lab_within_s,
    )
    booting.validate(lab=lab, has_new_files=planned is not None and not tickets)

    inputs = read_inputs(before, after, lines, tickets, procedure_files, on_progress, site_options)
    profiles = [switch.path for switch in inputs.old.measured.values()]
    paths = (before, after, *procedure_files, *inputs.paths, *profiles)
    on_inputs(paths)
    rollout = inputs.resolve(site_options.fencing, options)

    def report_of(result: CheckResult) -> ChangeReport:
        report = apply_acceptances(result, acceptances, intended, accept_degraded=accept_degraded)
        return replace(report, is_strict=strict, requires_healthy=True)

    def evaluate(result: CheckResult) -> ChangeReport:
        return report_of(booting.revise(result, inputs.old, inputs.new, report_of))

    end_state = EndStateCheck(
        rollout=rollout,
        fencing=site_options.fencing,
        options=options,
        load=load_in_namespace if lab else decline_to_load,
        evaluate=evaluate,
        on_progress=on_progress,
    )
    request = RehearsalRequest(
        rollout=rollout, end_state=end_state.run(), rollback=rollback, lab=lab, within_s=lab_within_s
    )

    def with_notes(result: Rehearsal) -> Rehearsal:
        return replace(with_boot(result, request), notes=tuple(notes), inputs=paths)

    rehearsal = run_rehearsal(
        replace(request, lab=lab and not is_booted_repair(request)),
        on_progress,
        lambda predicted: on_preliminary(with_notes(predicted)),
        lambda incomplete: on_incomplete(with_notes(incomplete)),
    )
    return with_notes(rehearsal)
