"""Read the versions of a site that a rehearsal needs, and resolve them into states and steps."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.assumptions import Assumption
from _mcast_site.changes.change_check.cluster_needs.dependencies import LineDependencies
from _mcast_site.changes.change_check.inputs.snapshot_files import load_snapshots, parse_snapshots
from _mcast_site.changes.change_check.needs_check import NeedOptions, cluster_file_name
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.cluster_versions import NoClusterError
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.tickets.check import CommandFile
from _mcast_site.ingest.bundles import InputFileError
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.tickets.editor import Command
from _mcast_site.site_options import NO_OPTIONS, SiteOptions
from ..procedures.ordering.procedures import RolloutProcedure
from ..procedures.ordering.syntax import StepParser
from ..procedures.recorded_state import with_recorded_state
from ..procedures.regained_carriers import parse_with_regained_carriers
from . import ticket_steps
from .given_steps import StepLine, given_procedure
from .intermediate_states import IntermediateState, reject_idle_steps


@dataclass(frozen=True, slots=True, kw_only=True)
class Rollout:
    """The states of all versions, beginning with OLD and NEW. ``given`` is the user's own procedure.

    ``folders`` holds the states of the further versions that the steps name.
    """

    inputs: RehearsalInputs
    cablings: Cablings
    states: tuple[SiteState, ...]
    folders: Mapping[str, SiteState]
    parser: StepParser
    given: RolloutProcedure | None
    assumptions: tuple[Assumption, ...]
    dependencies: LineDependencies

    @property
    def source(self) -> str:
        """The name of corosync.conf."""
        return cluster_file_name(self.inputs.old, self.inputs.new)


@dataclass(frozen=True, slots=True, kw_only=True)
class RehearsalInputs:
    """The parsed files. If there are ``tickets``, ``edits`` holds the site after each of their changes."""

    old: Site
    new: Site
    steps: Sequence[StepLine]
    folders: Mapping[str, IntermediateState]
    tickets: Sequence[CommandFile]
    edits: Sequence[tuple[Command, Site]]

    @property
    def paths(self) -> list[Path]:
        """The folders, archives and configuration files that were read."""
        paths: list[Path] = []
        for site in (self.old, self.new, *(folder.site for folder in self.folders.values())):
            paths += map(Path, site.arguments)
            paths += [Path(member.name) for member in site.given]
        return paths

    @property
    def has_archives(self) -> bool:
        """Whether OLD or NEW contains a collected archive."""
        return bool(self.old.inputs.snapshots or self.new.inputs.snapshots)

    def resolve(self, fencing: str | None, options: NeedOptions) -> Rollout:
        """Return the states and the user's procedure. Raises InputFileError and ArgumentError."""
        for file in self.new.files:
            if file.error is not None:
                raise file.error
        sites = [self.old, self.new]
        sites += [site for _, site in self.edits]
        sites += [folder.site for folder in self.folders.values()]
        try:
            cablings = Cablings(sites, fencing, options.flows, options.ignored)
        except NoClusterError as error:
            raise InputFileError(f"{error}; mcast check-change can still compare the files") from error
        versions = with_recorded_state(cablings.versions, self.old)

        # The states have the order of the sites.
        old, new, *further = versions.states
        edited = further[: len(self.edits)]
        folders = dict(zip(self.folders, further[len(self.edits) :], strict=True))
        reject_idle_steps(self.steps, old, new, folders)
        parser = StepParser(old, new, folders)
        return Rollout(
            inputs=self,
            cablings=cablings,
            states=versions.states,
            folders=folders,
            parser=parser,
            given=self._given_procedure(parser, edited),
            assumptions=versions.assumptions,
            dependencies=LineDependencies(versions.states, sites, cablings.possible_ports),
        )

    def _given_procedure(self, parser: StepParser, edited: Sequence[SiteState]) -> RolloutProcedure | None:
        """Return the procedure that the user's steps and tickets specify, or None if there are neither."""
        commands = [command for command, _site in self.edits]
        changes = ticket_steps.list_changes(commands, parser.old, edited)
        if self.steps and changes:
            return ticket_steps.with_ticket_commands(given_procedure(parser, self.steps), parser.old, changes)
        if self.steps:
            return given_procedure(parser, self.steps)
        if changes:
            return ticket_steps.ticket_procedure(parser.old, changes)
        return None


def read_inputs(
    old: Path,
    new: Path,
    steps: Sequence[StepLine],
    tickets: Sequence[CommandFile],
    procedure_files: Sequence[Path],
    on_progress: Callable[[str], None],
    options: SiteOptions = NO_OPTIONS,
) -> RehearsalInputs:
    """Read OLD, NEW and the folders that the steps name. Raises HarnessError.

    With ``tickets``, NEW is the result of their commands. ``procedure_files`` lists the tickets and the file
    of steps, which may be stored in OLD or NEW although they configure nothing.
    """
    loaded = load_snapshots(old, new, options)
    excluded = {path.resolve() for path in procedure_files}

    def parse(from_files: Collection[str]) -> RehearsalInputs:
        """Parse both versions. The hosts in ``from_files`` are built without their running state."""
        before, after = parse_snapshots(*loaded, lambda name: on_progress(f"reading {name}"), from_files)
        for site in (before, after):
            site.files = [file for file in site.files if file.path.resolve() not in excluded]
        edits = ticket_steps.apply_ticket(before, tickets) if tickets else []
        if edits:
            _last_command, after = edits[-1]
        return RehearsalInputs(old=before, new=after, steps=steps, folders={}, tickets=tickets, edits=edits)

    inputs, hosts_from_files = parse_with_regained_carriers(parse)
    return replace(inputs, folders=_read_folders(old, steps, hosts_from_files, options))


def _read_folders(
    old: Path, steps: Sequence[StepLine], hosts_from_files: Collection[str], options: SiteOptions
) -> dict[str, IntermediateState]:
    """Read each folder that the steps name. Raises HarnessError."""
    folders = {}
    for step in steps:
        for name, path in step.sources.items():
            if name not in folders:
                folders[name] = IntermediateState.read(old, path, hosts_from_files, options)
    return folders
