"""Reads the commands of a change, and checks its final state, its steps and its rollback."""

from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.errors import ArgumentError, ExitCode
from _mcast_site.ingest.bundles import InputFileError, open_inputs
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.load import Site, load_site
from _mcast_site.ingest.tickets.content import Content, classify_content, has_header
from _mcast_site.ingest.tickets.editor import Command
from _mcast_site.ingest.tickets.reading import Ticket, find_device, read_ticket
from _mcast_site.ingest.tickets.status import LineOutcome, TicketLine, TicketLineStatus
from _mcast_site.site_options import NO_OPTIONS, SiteOptions
from ..change_check.acceptance import Doubt, acceptance_key, selector
from ..change_check.blame import Culprit
from ..change_check.check_result import CheckResult
from ..change_check.line_diff import Unverified
from ..change_check.needs_check import UncertainGuestVlans
from ..change_check.report import ChangeReport
from ..needs.end_state.guest_vlans import GUEST_VLANS
from .planner import Check, Planner, Snapshot, switch_files
from .report import TicketReport, report_fields

Evaluate = Callable[[CheckResult], ChangeReport]
_UNDONE = LineOutcome(
    TicketLineStatus.UNCERTAIN,
    "the commands before this line do not pass, and those after it override them; if the later commands "
    'are the rollback, put "! Rollback" before them, and otherwise omit --final-state-only',
)


@dataclass(frozen=True, slots=True)
class CommandFile:
    """A file of commands. ``device`` receives the commands that no prompt or heading assigns to a device."""

    path: Path
    device: str = ""

    @classmethod
    def parse(cls, option: str, parameter: str) -> CommandFile:
        """Parse ``[DEVICE=]FILE``. Raises ArgumentError if the file does not exist."""
        device, sign, name = option.partition("=")
        found = cls(Path(name), device) if sign and not Path(option).exists() else cls(Path(option))
        if not found.path.exists():
            raise ArgumentError(parameter, f"{found.path} does not exist")
        return found


def contains_commands(old: Path, new: Path, options: SiteOptions = NO_OPTIONS) -> bool:
    """Return whether ``new`` is a list of commands instead of the new version of ``old``.

    Raises InputFileError if it is part of a saved configuration.
    """
    # A pipe can be read only once.
    text = _single_text(new) if new.is_file() and (old.is_file() or old.is_dir()) else None
    if not text or has_header(text):
        return False
    switches = (file for file in load_site([old.as_posix()], options).files if file.is_switch)
    running = [file.text for file in switches if file.path.resolve() != new.resolve()]
    content = classify_content(text, running) if running else Content.COMPLETE
    if content is Content.EXCERPT:
        raise InputFileError(
            f"{new} is a fragment or a truncated copy of a configuration; give the complete configuration, "
            f"or use --commands {new} to enter its lines as commands"
        )
    return content is Content.COMMANDS


def describe_fragments(before: Site, after: Site) -> Iterator[str]:
    """Yield a note for each new switch configuration that was taken as complete but appears not to be."""
    running = {file.name: file for file in before.files if file.is_switch}
    for file in (file for file in after.files if file.is_switch and file.name in running):
        old = running[file.name].text
        if file.text == old:
            continue
        is_cut = old.startswith(file.text) and 2 * len(file.text) < len(old)
        has_lost_end = "end" in running[file.name].lines and "end" not in file.lines
        if is_cut or has_lost_end or classify_content(file.text, [old]) is not Content.COMPLETE:
            yield (
                f"{file.path} may be a fragment or truncated, but was read as a complete configuration. "
                "Use --commands if it contains commands."
            )


def _single_text(path: Path) -> str | None:
    """Return the text of a file, or None if the path is a folder or an archive."""
    members = open_inputs([path.as_posix()]).members
    return members[0].text() if len(members) == 1 and members[0].is_named else None


def read_change(site: Site, files: Sequence[CommandFile]) -> Ticket:
    """Read the commands of a change to the switches of a site. Raises InputFileError."""
    devices = _platforms(site)
    if not devices:
        raise InputFileError("commands can be applied only to switches, and OLD contains no switch")
    ticket = _read(files, devices, devices)
    if not ticket.commands:
        first = ticket.rollback[0]
        raise InputFileError(
            f"{_names(files)} contains only a rollback, which starts at {first.file}:{first.line}"
        )
    return ticket


def _platforms(site: Site) -> dict[str, str]:
    return {name: file.configurations[0].platform.name for name, file in switch_files(site).items()}


def _names(files: Sequence[CommandFile]) -> str:
    return ", ".join(dict.fromkeys(file.path.as_posix() for file in files))


def _read(files: Sequence[CommandFile], devices: Mapping[str, str], default: Collection[str]) -> Ticket:
    """Read several files as one ticket. A file is for the ``default`` device if there is only one."""
    ticket = Ticket()
    for file in files:
        name, text = file.path.as_posix(), _single_text(file.path)
        if text is None:
            raise InputFileError(f"{name} is not a text file; give each file of commands separately")
        if file.device:
            device = find_device(file.device, devices, name)
        elif file.path.stem.lower() in devices:
            device = file.path.stem.lower()
        else:
            device = min(default) if len(default) == 1 else ""
        part = read_ticket(text, name, devices, device)
        if not (part.commands or part.rollback):
            unread = next(_unverified(part.lines), None)
            hint = "" if unread is None else f"; line {unread.line}: {unread.reason}"
            raise InputFileError(f"{name} contains no commands{hint}")
        ticket.commands += part.commands
        ticket.rollback += part.rollback
        ticket.lines += part.lines
    return ticket


@dataclass(frozen=True, slots=True, kw_only=True)
class _Pause:
    """The state at a comment or prose between two commands for a device. ``command`` is the later one."""

    command: Command
    changed_settings: set[str]
    snapshot: Snapshot


def _apply(planner: Planner, commands: Sequence[Command]) -> list[_Pause]:
    """Apply the commands of a change, and return the states at the text between them."""
    pauses = []
    previous: dict[tuple[str, str], int] = {}
    for command in commands:
        if 0 < previous.get((command.file, command.device), 0) <= command.remark_line:
            settings = planner.changed_settings(command.device)
            pauses.append(_Pause(command=command, changed_settings=settings, snapshot=planner.snapshot()))
        planner.apply(command)
        previous[command.file, command.device] = command.line
    return pauses


def _resolve(
    lines: Sequence[TicketLine], outcomes: Mapping[Command, LineOutcome], undone: Collection[tuple[str, int]]
) -> tuple[TicketLine, ...]:
    """Give each line of a command the outcome of that command. The worst outcome of all devices counts."""
    ranked = sorted(outcomes.items(), key=lambda item: item[1].severity)
    worst = {(command.file, command.line): outcome for command, outcome in ranked}
    resolved = {}
    for line in lines:
        outcome = worst.get((line.file, line.command_line), line.outcome)
        place = line.file, line.line
        resolved[place] = replace(line, outcome=_UNDONE if place in undone else outcome)
    return tuple(resolved.values())


def _unverified(lines: Sequence[TicketLine]) -> Iterator[Unverified]:
    for line in lines:
        if line.outcome.status.is_unverified and line.command_line in {0, line.line}:
            yield Unverified(
                file=line.file, line=line.line, text=quote(line.text), reason=line.outcome.reason
            )


def _with_intermediate_doubts(final: ChangeReport, steps: Sequence[ChangeReport]) -> CheckResult:
    """Return the result of the final state, with the findings and assumptions that only the steps have."""
    unverified, assumptions = list(final.result.unverified), list(final.result.assumptions)
    failed_lines = {(line.file, line.line) for line in final.responsible}
    known = {_identity(doubt) for doubt in (*unverified, *final.limits)}
    for step in steps:
        for doubt in (*step.result.unverified, *step.limits):
            if _identity(doubt) in known or (doubt.file, doubt.line) in failed_lines:
                continue
            known.add(_identity(doubt))
            reason = f"in an intermediate step, {doubt.reason}"
            if isinstance(doubt, Unverified):
                unverified.append(replace(doubt, reason=reason))
            else:
                assumptions.append(replace(doubt, reason=reason))
    return replace(final.result, unverified=tuple(unverified), assumptions=tuple(assumptions))


def _without_guest_vlans(result: CheckResult) -> CheckResult:
    """Omit the need that only the final state can meet, because the ports get a VLAN one at a time."""
    if result.needs is None:
        return result
    changes = [change for change in result.needs.changes if change.latest.name != GUEST_VLANS]
    return replace(
        result,
        needs=replace(result.needs, changes=tuple(changes)),
        unverified=tuple(doubt for doubt in result.unverified if not isinstance(doubt, UncertainGuestVlans)),
    )


def _identity(doubt: Doubt) -> Hashable:
    """Return a value that differs between two doubts if accepting or exempting one leaves the other open."""
    if isinstance(doubt, Unverified):
        return selector(doubt), acceptance_key(doubt), doubt.file, doubt.line, doubt.is_lost_redundancy
    return doubt.code, doubt.file, doubt.line, doubt.parameters, doubt.reason


@dataclass(frozen=True, slots=True, kw_only=True)
class TicketCheck:
    """Checks commands against the running configurations in ``site``.

    ``check`` compares two sites, and ``evaluate`` applies the user's acceptances to a result. The methods
    may raise HarnessError.
    """

    site: Site
    check: Check
    evaluate: Evaluate

    def run(
        self, files: Sequence[CommandFile], rollback: Sequence[CommandFile], *, steps: bool
    ) -> TicketReport:
        """Check the state after all commands, and optionally each step and the rollback."""
        ticket = read_change(self.site, files)
        changed = list(dict.fromkeys(command.device for command in ticket.commands))
        outcomes = {}
        if rollback:
            outcomes = dict.fromkeys(ticket.rollback, LineOutcome(TicketLineStatus.SUPERSEDED))
            separate = _read(rollback, _platforms(self.site), changed)
            ticket.rollback = [*separate.commands, *separate.rollback]
            ticket.lines += (replace(line, is_rollback=True) for line in separate.lines)
        planner = Planner(self.site)
        pauses = _apply(planner, ticket.commands)
        outcomes |= planner.finish(ticket.commands)
        for device in changed:
            planner.activate(device)
        result = planner.check(self.check)
        undone = set() if steps else self._undone_harm(planner, pauses)
        devices = ", ".join(changed)
        notes = [f"The commands in {_names(files)} were applied to the running configuration of {devices}."]
        if not any(planner.differences()):
            notes.append("The configuration is the same after the last command as before the first.")
        for command in ticket.rollback:
            planner.apply(command)
        lines = _resolve(ticket.lines, outcomes | planner.finish(ticket.rollback), undone)
        unverified = [*_unverified(lines), *result.unverified]
        reports, harmful = self._steps(ticket) if steps else (None, None)
        result = replace(result, unverified=tuple(unverified), notes=(*notes, *result.notes))
        report = self.evaluate(result)
        if reports:
            report = self.evaluate(_with_intermediate_doubts(report, reports))
        return TicketReport(
            **report_fields(report),
            ticket_lines=lines,
            steps=reports,
            harmful_step=harmful,
            not_restored=tuple(planner.differences()) if ticket.rollback else None,
        )

    def _undone_harm(self, planner: Planner, pauses: Sequence[_Pause]) -> set[tuple[str, int]]:
        """Return the lines of text at which a change that does not pass is followed by its reversal.

        A rollback under an unrecognised heading would otherwise hide the change. The text itself is not used.
        """
        found, checked = set(), set()
        for pause in reversed(pauses):
            device, interim = pause.command.device, frozenset(pause.changed_settings)
            final = planner.changed_settings(device)
            if len(interim - final) >= max(1, len(final - interim)) and (device, interim) not in checked:
                checked.add((device, interim))
                report = self.evaluate(planner.check(self.check, pause.snapshot))
                if report.exit_code is not ExitCode.PASSED:
                    found.add((pause.command.file, pause.command.remark_line))
        return found

    def _steps(self, ticket: Ticket) -> tuple[list[ChangeReport], Culprit | None]:
        """Check each state until one fails. Return the reports and the command that caused the failure."""
        planner, reports = Planner(self.site), []
        for command in planner.activations(ticket.commands):
            reports.append(self.evaluate(_without_guest_vlans(planner.check(self.check))))
            if reports[-1].exit_code is ExitCode.FAILED:
                text = quote(command.text)
                return reports, Culprit(file=command.file, line=command.line, change="", text=text)
        return reports, None
