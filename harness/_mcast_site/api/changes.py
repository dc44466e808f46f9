"""Check a configuration change before it is rolled out."""

from collections.abc import Callable, Sequence
from dataclasses import asdict, replace
from pathlib import Path

from _mcast.api.scenarios import FilePath
from _mcast.engine.batch.coordinator import Batch
from _mcast.errors import ArgumentError, ExitCode
from ..changes.change_check.acceptance import AcceptArgument, is_accepted, parse_acceptance
from ..changes.change_check.check_result import CheckResult
from ..changes.change_check.gate import ChangeCheck
from ..changes.change_check.inputs.snapshot_files import read_snapshots
from ..changes.change_check.inputs.unrelated_changes import all_entries, changed_files
from ..changes.change_check.inputs.written_fix import with_stored_options
from ..changes.change_check.line_diff import Unverified
from ..changes.change_check.load_check import check_loading, decline_to_load, load_in_namespace
from ..changes.change_check.losses import IntendedLoss, PossibleLoss, is_intended
from ..changes.change_check.needs_check import NeedOptions
from ..changes.change_check.report import ChangeReport
from ..changes.needs.flows import parse_named_flow
from ..changes.tickets.check import CommandFile, TicketCheck, contains_commands, describe_fragments
from ..ingest.load import Site
from ..rollouts.procedures.ordering.order_check import check_order
from ..site_options import SiteOptions
from .booting import BootOptions
from .site_options import as_strings, parse_site_options
lazy from ..replica import change_trial


def check_change(  # noqa: PLR0913  one parameter for each option
    old: FilePath,
    new: FilePath | None = None,
    commands: Sequence[FilePath] | FilePath = (),
    *,
    steps: bool = True,
    rollback: Sequence[FilePath] | FilePath = (),
    vlan: int | None = None,
    accept: Sequence[str] = (),
    accept_loss: Sequence[str] = (),
    accept_degraded: bool = False,
    require_healthy: bool = False,
    flows: Sequence[str] = (),
    ignore_needs: Sequence[str] = (),
    multicast: str | None = None,
    strict: bool = False,
    fencing: str | None = None,
    lab: bool | None = None,
    boot: bool = False,
    image: str = "",
    allow_programs: bool = False,
    write_scenario: FilePath | None = None,
    alternatives: int = 0,
    profile: Sequence[FilePath] | FilePath = (),
    platform: str = "",
    network_tool: str = "",
    executor: Batch | None = None,
    on_progress: Callable[[str], None] = lambda _: None,
    on_inputs: Callable[[Sequence[Path]], None] = lambda _: None,
) -> ChangeReport:
    """Compare the configuration files from before and after a change, and simulate the differences.

    ``old`` and ``new`` are files, folders or archives. Instead of ``new``, ``commands`` can list files of
    configuration commands as ``[DEVICE=]FILE``. ``new`` itself may also be such a file. For commands,
    ``steps`` checks each intermediate state, and ``rollback`` lists the files that must undo the change.

    ``accept`` lists reviewed doubts as ``FILE[:LINE[-LINE]]`` or codes. ``accept_loss`` lists losses as
    ``PORT``, ``DEVICE:PORT``, ``DEVICE:`` or ``vlan:LIST``. Changed firewall rules are loaded with the
    installed tools in a namespace, unless ``lab`` is False. If it is True, replicas also test unverified
    changes to collected hosts. ``alternatives`` is the maximum number of combinations of unverified vendor
    defaults to simulate.

    ``platform``, ``network_tool``, ``profile``, ``fencing``, ``flows`` and ``ignore_needs`` are site options,
    which default to those of a written fix.

    ``vlan`` restricts the check to one VLAN. Otherwise, if the input has a corosync.conf, the cluster's needs
    are evaluated before and after the change. ``accept_degraded`` accepts a loss of redundancy. With
    ``require_healthy``, a fault that the change leaves in place fails too. The site option ``multicast``
    states that the cluster's multicast "works" today, or is "lost".

    ``boot`` executes the hosts' files in booted nodes, and implies ``require_healthy``. It needs
    ``allow_programs``. ``image`` replaces the default image, and ``write_scenario`` saves the booted test.

    ``on_progress`` receives a description of each step, and ``on_inputs`` receives the files that were read,
    before the simulation starts. Raises HarnessError if the input cannot be read.
    """
    old, new = Path(old), None if new is None else Path(new)
    for parameter, path in (("old", old), ("new", new)):
        if path is not None and not path.exists():
            raise ArgumentError(parameter, f"{path} does not exist")
    require_healthy |= boot
    given = parse_site_options(
        image=image,
        platform=platform,
        network_tool=network_tool,
        profile=profile,
        fencing=fencing,
        flows=flows,
        ignore_needs=ignore_needs,
        multicast=multicast,
    )
    has_need_options = need_options(given, require_healthy=require_healthy) != NeedOptions()
    if vlan is not None and (has_need_options or multicast):
        raise ArgumentError("vlan", "the needs of the cluster are not evaluated for a single VLAN")
    options, option_notes = complete_options(given, old, new)
    needs = replace(need_options(options, require_healthy=require_healthy), order_check=check_order)
    intended = tuple(map(IntendedLoss.parse, as_strings(accept_loss)))
    undo = [CommandFile.parse(option, "rollback") for option in as_strings(rollback)]
    tickets = command_files(old, new, commands, options)
    if not tickets and undo:
        problem = "the change is a complete configuration; give it as commands to use this option"
        raise ArgumentError("rollback", problem)
    paths = [file.path for file in (*tickets, *undo)]
    planned = old if tickets or new is None else new
    acceptances = [parse_acceptance(text, old, planned, paths) for text in as_strings(accept)]
    batch = executor or Batch()
    booting = BootOptions(
        boot=boot,
        allow_programs=allow_programs,
        image=image,
        write_scenario=write_scenario,
        acceptances=acceptances,
        on_progress=on_progress,
    )
    booting.validate(lab=lab, has_new_files=not tickets)

    def compare(before: Site, after: Site) -> CheckResult:
        check = ChangeCheck(before, after, vlan, options.fencing, alternatives, needs)
        if vlan is not None and not check.has_vlan(vlan):
            raise ArgumentError("vlan", f"no switch configuration mentions VLAN {vlan}")
        on_progress("finding the affected VLANs")
        total = len(check.networks)
        return check.run(batch, lambda done, step: on_progress(f"network {done + 1} of {total}, {step}"))

    def evaluate(result: CheckResult) -> ChangeReport:
        result = replace(result, notes=(*option_notes, *result.notes))
        report = apply_acceptances(result, acceptances, intended, accept_degraded=accept_degraded)
        return replace(report, is_strict=strict, requires_healthy=require_healthy)

    before, after = read_snapshots(old, planned, lambda name: on_progress(f"reading {name}"), options=options)
    paths += (switch.path for switch in before.measured.values())
    on_inputs([*paths, *(Path(member.name) for member in (*before.given, *after.given))])
    if tickets:
        # A ticket in the OLD folder is not the configuration of a further switch.
        after.files = [file for file in after.files if file.path.resolve() not in map(Path.resolve, paths)]
        return TicketCheck(site=after, check=compare, evaluate=evaluate).run(tickets, undo, steps=steps)
    result = compare(before, after)
    if lab or (result.unverified and after.inputs.snapshots):
        if lab:
            result = change_trial.try_in_replicas(result, before, after, on_progress)
        else:
            result = change_trial.suggest_lab(result, before, after)
    load = decline_to_load if lab is False else load_in_namespace
    result = check_loading(result, before, after, load, is_required=lab is not False and not boot)
    result = booting.revise(result, before, after, evaluate)
    report = evaluate(replace(result, notes=(*describe_fragments(before, after), *result.notes)))
    if report.exit_code is ExitCode.PASSED:
        return replace(report, changed_files=changed_files(before, after))
    return replace(report, lacks_most_files=2 * len(all_entries(after)) < len(all_entries(before)))


def complete_options(given: SiteOptions, old: Path, new: Path | None) -> tuple[SiteOptions, list[str]]:
    """Add the site options of a written fix, and return the notes about them. Raises HarnessError."""
    options, notes = with_stored_options(given, old, new)
    return parse_site_options(**asdict(options)), notes  # The index of the fix may have been edited.


def need_options(options: SiteOptions, *, require_healthy: bool) -> NeedOptions:
    """Parse the options that concern the needs of a cluster. Raises ArgumentError."""
    flows = tuple(map(parse_named_flow, options.flows))
    return NeedOptions(flows=flows, ignored=options.ignore_needs, require_healthy=require_healthy)


def apply_acceptances(
    result: CheckResult,
    acceptances: Sequence[AcceptArgument],
    intended: Sequence[IntendedLoss],
    *,
    accept_degraded: bool,
) -> ChangeReport:
    """Return the report for a result, in which the findings that the user has accepted are set apart."""
    accepted: dict[Unverified, None] = {}
    for item in result.unverified:
        is_intended_loss = isinstance(item, PossibleLoss) and is_intended(item.loss, intended)
        if (
            is_intended_loss
            or is_accepted(item, acceptances)
            or (accept_degraded and item.is_lost_redundancy)
        ):
            accepted[item] = None
    return ChangeReport(
        result=result,
        unverified=[item for item in result.unverified if item not in accepted],
        accepted=list(accepted),
        is_strict=False,
        intended=tuple(intended),
        acceptances=acceptances,
        accepts_degraded=accept_degraded,
    )


def command_files(
    old: Path, new: Path | None, commands: Sequence[FilePath] | FilePath, options: SiteOptions
) -> list[CommandFile]:
    """Return the files of commands, or an empty list if ``new`` holds complete configurations."""
    if (new is None) == (not commands):
        raise ArgumentError("commands", "give either the new configurations or commands")
    if new is None:
        return [CommandFile.parse(option, "commands") for option in as_strings(commands)]
    return [CommandFile(new)] if contains_commands(old, new, options) else []
