"""Convert the repairs of a replica's hosts into the edits of a ``SiteChange``."""

from collections.abc import Sequence
from dataclasses import replace

from _mcast.algorithms import group_by
from _mcast_site.ingest.bundles import Member
from _mcast_site.model.changes import FilePatch, HostCommands, ManualEdit, SiteEdit
from _mcast_site.model.patches import find_hunks
from _mcast_site.replica.kernel_state.daemon_files import COROSYNC, HOSTS, find_source, read_daemon_files
from _mcast_site.replica.kernel_state.file_suspects import file_suspects
from _mcast_site.replica.kernel_state.model import DeviceChange, LineEdit, SettingOwner, Suspect
from .fix_steps import remedy

_FRONT_ENDS = frozenset({SettingOwner.FIREWALLD, SettingOwner.PROXMOX})
_PATCHED = frozenset({SettingOwner.FILES, SettingOwner.UFW, SettingOwner.FAIL2BAN, SettingOwner.UNKNOWN})
"""The owners for which ``apply_change`` derives the patches, or the obstacles, from the commands."""


def host_edits(
    corrections: Sequence[tuple[Suspect, DeviceChange]], members: Sequence[Member]
) -> list[SiteEdit]:
    """Return the edits for the repairs of the hosts. ``members`` holds the input files."""
    edits: list[SiteEdit] = []
    edits_by_file: dict[tuple[str, str], list[LineEdit]] = {}
    for suspect, change in corrections:
        has_other_edits = False
        for edit in change.edits:
            if edit.document in {COROSYNC, HOSTS}:
                edits_by_file.setdefault((suspect.host, edit.document), []).append(edit)
            else:
                has_other_edits = True
        if change.commands or change.connects or has_other_edits:
            edits.append(_command_edit(suspect, change))
    for (host, path), line_edits in edits_by_file.items():
        edits.append(_file_edit(host, path, line_edits, members))
    return edits


def usual_host_names(hosts: Sequence[str], members: Sequence[Member]) -> list[FilePatch]:
    """Return the patches with which some hosts resolve the ring addresses like their peers. No lab runs."""
    files = group_by(members, lambda member: member.host)
    states = {host: read_daemon_files(host, own) for host, own in files.items() if host}
    # The documents of a host lack its corosync.conf if the address of a name in it is not recorded.
    configurations = [state.documents[COROSYNC] for state in states.values() if COROSYNC in state.documents]
    if not configurations:
        return []
    corrections = []
    for host in sorted(states.keys() & hosts):
        peers = [state for name, state in states.items() if name != host]
        state = replace(states[host], documents={COROSYNC: configurations[0], **states[host].documents})
        corrections += [(each, each.reset) for each in file_suspects(state, peers, files[host])]
    edits = host_edits(corrections, members)
    return [edit for edit in edits if isinstance(edit, FilePatch) and edit.path == HOSTS]


def _file_edit(host: str, path: str, line_edits: Sequence[LineEdit], members: Sequence[Member]) -> SiteEdit:
    """Return the patch for a host's file, or an instruction if the input lacks the file."""
    host_members = [member for member in members if member.host == host]
    source = find_source(host_members, path)
    if source is None:
        return ManualEdit(device=host, text=f"correct {path}")
    old_text = source.text()
    hunks = find_hunks(old_text, _edited(old_text, line_edits))
    return FilePatch(device=host, file=source.name, path=source.path, hunks=hunks)


def _command_edit(suspect: Suspect, change: DeviceChange) -> SiteEdit:
    """Return a repair as commands if its lasting form is known or follows from them, or else in words."""
    host, lasting = suspect.host, change.lasting
    commands = tuple(str(command) for command in change.commands)
    undo = tuple(str(command) for command in change.undo)
    owner = SettingOwner.UNKNOWN if lasting is None else lasting.owner
    if lasting is not None and owner in _FRONT_ENDS and lasting.lines:
        path = lasting.path if owner is SettingOwner.PROXMOX else ""
        return HostCommands(
            device=host, commands=commands, undo=undo, lasting=lasting.lines, lasting_path=path
        )
    if commands and owner in _PATCHED:
        return HostCommands(device=host, commands=commands, undo=undo)
    return ManualEdit(device=host, text=remedy(suspect, change))


def _edited(text: str, edits: Sequence[LineEdit]) -> str:
    """Apply the edits of a replica's document to the file that the document was derived from."""
    lines = text.removesuffix("\n").split("\n")
    line_count = len(lines)
    # The last line is edited first, so that the numbers of the other edits remain valid.
    for edit in sorted(edits, key=lambda edit: edit.line, reverse=True):
        added = [line for line in edit.text.split("\n") if line.strip()]
        if edit.line > line_count:  # A document can have more lines than its file.
            lines += added
        else:
            lines[edit.line - 1 : edit.line] = added
    return "\n".join(lines) + "\n"
