"""Apply the edits of a fix to the files of its site."""

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import pairwise
from pathlib import Path

from _mcast.secrets import redact
from _mcast.terminal import replace_unprintable
from _mcast_site.emit.site_change import describe_test
from _mcast_site.ingest.bundles import STDIN, InputFileError
from _mcast_site.ingest.configs.linux.firewalld_files import InvalidFileError
from _mcast_site.ingest.live_commands import is_unmodelled
from _mcast_site.ingest.load import Site, load_site
from _mcast_site.model.changes import (
    START_COROSYNC,
    CommandStatus,
    FilePatch,
    HostCommands,
    ManualEdit,
    SiteChange,
    SiteEdit,
    SwitchCommands,
)
from _mcast_site.model.patches import apply_hunks
from _mcast_site.model.scripts.kernel_commands import parse_kernel_command
from _mcast_site.site_options import SiteOptions
from . import cluster, firewalld, firewalls
from .files import NoPatchError, PlannedFiles
from .hooks import remove_failed_hooks
from .network import patch_network, with_bond_name
from .network_settings import describe_settings, wanted_settings
from .running_state import collected_files, correct_kernel_state, restore_running_state
from .switches import check_commands

_RUNNING_STATE_ONLY = "it changes only the running state, and no file"


def apply_change(change: SiteChange, site: Site) -> SiteChange:
    """Return a change with its switch commands tested, and with the patches that make it permanent."""
    files = PlannedFiles(site)
    edits: list[SiteEdit] = []
    problems = list(change.problems)
    for written in _joined(change.edits):
        edit = with_bond_name(written, site) if isinstance(written, HostCommands) else written
        try:
            if isinstance(edit, FilePatch):
                _apply_patch(files, edit)
            elif isinstance(edit, SwitchCommands):
                edits.append(tested := check_commands(edit, files))
                if tested.status is not CommandStatus.TESTED and not files.changes(edit.device):
                    problems.append(f"for {tested.device}, {describe_test(tested)}")
            elif isinstance(edit, ManualEdit) and edit.excerpt:
                cluster.merge_settings(files, edit.excerpt)
            elif isinstance(edit, HostCommands):
                edits.append(edit)  # The commands remain useful even if no file can be patched.
                edits[-1] = replace(edit, summary=_make_permanent(files, edit))
            else:
                edits.append(edit)
        except (NoPatchError, InputFileError, InvalidFileError) as error:
            problems.append(str(error))
    try:
        cluster.raise_version(files)
        edits += list(files.patches())
    except (NoPatchError, InputFileError) as error:
        problems.append(str(error))
    edits = _joined_commands(edits)
    on_hosts = [edit for edit in edits if isinstance(edit, HostCommands)]
    only_starts = bool(on_hosts) and all(edit.commands == (START_COROSYNC,) for edit in on_hosts)
    if not problems and len(on_hosts) == len(edits) and not only_starts:
        problems.append(_RUNNING_STATE_ONLY)
    if STDIN in site.arguments:
        problems.append("a part of the input is not a file")
    printable = tuple(replace_unprintable(redact(problem)) for problem in problems)
    return replace(
        change, edits=tuple(edits), inputs=site.arguments, problems=printable, options=site.options
    )


def load_unchanged(checksums: Mapping[str, str], options: SiteOptions) -> Site:
    """Load the inputs of an imported scenario. Raises InputFileError if one is missing or has changed."""
    for name in checksums:
        if not Path(name).exists():
            raise InputFileError(f"{name}, from which the scenario was imported, does not exist")
    site = load_site(checksums, options)
    for name, checksum in site.checksums.items():
        if checksum != checksums[name]:
            raise InputFileError(f"{name} has changed since the scenario was imported from it")
    return site


def _joined(edits: Sequence[SiteEdit]) -> list[SiteEdit]:
    """Return one patch for each file, and then the other edits, which would otherwise shift its lines."""
    patches: dict[str, FilePatch] = {}
    others: list[SiteEdit] = []
    for edit in edits:
        if isinstance(edit, FilePatch):
            earlier = patches.get(edit.file, edit)
            patches[edit.file] = replace(earlier, hunks=tuple(sorted({*earlier.hunks, *edit.hunks})))
        elif edit not in others:
            others.append(edit)
    return [*patches.values(), *_joined_commands(others)]


def _joined_commands(edits: Sequence[SiteEdit]) -> list[SiteEdit]:
    """Join the commands for each switch, provided that they have the same status."""
    joined: dict[object, SiteEdit] = {}
    for index, edit in enumerate(edits):
        key = (edit.device, edit.status) if isinstance(edit, SwitchCommands) else index
        first = joined.setdefault(key, edit)
        if first is not edit and isinstance(first, SwitchCommands) and isinstance(edit, SwitchCommands):
            joined[key] = first.followed_by(edit)
    return list(joined.values())


def _apply_patch(files: PlannedFiles, patch: FilePatch) -> None:
    for first, second in pairwise(patch.hunks):
        if first.start + len(first.removed) > second.start:
            raise NoPatchError(f"two parts of the fix change line {second.start + 1} of {patch.file}")
    member = next(member for member in files.members if member.name == patch.file)
    files.update(member, apply_hunks(files.text(member), patch.hunks), patch.device)


def _make_permanent(files: PlannedFiles, edit: HostCommands) -> str:
    """Edit the files from which a host loads the settings that some commands change. Raises NoPatchError.

    Return a description of the edits if they concern only the host's interfaces, or else an empty string.
    """
    if edit.commands == (START_COROSYNC,):
        return ""
    if edit.lasting_path:
        firewalls.patch_proxmox_file(files, edit.device, edit.lasting, edit.lasting_path)
        return ""
    try:
        commands = [shlex.split(line) for line in edit.lasting or edit.commands]
        undo = [shlex.split(line) for line in edit.undo]
    except ValueError as error:
        raise NoPatchError(f"the commands for {edit.device} have no equivalent in a file") from error
    of_network = []
    for argv in filter(None, commands):
        command = parse_kernel_command(argv)
        # A command that the undo repeats, like the promotion of addresses, only accompanies another change.
        is_auxiliary = argv in undo or command.target.endswith("/promote_secondaries")
        if is_unmodelled(command) and not is_auxiliary and collected_files(files, edit.device):
            correct_kernel_state(files, edit.device, command)
        elif argv[0].partition("-")[0] in firewalls.RULE_FILES:
            firewalls.patch_rule_file(files, edit.device, argv)
        elif argv[0] == "firewall-cmd":
            firewalld.patch_zone(files, edit.device, argv)
        elif argv[0] == "ufw":
            firewalls.patch_ufw(files, edit.device, argv)
        elif argv[:2] == ["pvesh", "create"]:
            firewalls.patch_proxmox_file(files, edit.device, [firewalls.proxmox_rule(argv)])
        else:
            of_network.append(argv)
    if not of_network:
        return ""
    if live := restore_running_state(files, edit.device, of_network, undo):
        summary = f"run `{'; '.join(live)}` on {edit.device}, whose files need no edit"
        return summary if of_network == commands else ""
    remove_failed_hooks(files, edit.device, wanted_settings(of_network, undo))
    changed = patch_network(files, edit.device, of_network, undo)
    return describe_settings(changed, edit.device) if of_network == commands else ""
