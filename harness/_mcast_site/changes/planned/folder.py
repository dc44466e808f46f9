"""Write a fix as a folder that ``mcast rehearse`` and ``mcast check-change`` accept as NEW."""

import os
import shlex
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.errors import ExitCode, HarnessError
from _mcast.output import FolderFile, check_output_folder, write_output_folder
from _mcast_site.emit.differences.verification import apply_commands
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import all_files
from _mcast_site.ingest.draft.progress import named_switches
from _mcast_site.ingest.edited_archives import apply_edits
from _mcast_site.ingest.file_parser import digest_of
from _mcast_site.ingest.load import Site
from _mcast_site.model.changes import AddressRemoval, FilePatch, KeyCopy, SiteChange, SwitchCommands
from _mcast_site.model.patches import apply_hunks, format_patch
from ..change_check.inputs.fix_options import copy_profiles
from ..change_check.inputs.snapshot_files import parse_snapshots
from ..change_check.inputs.written_fix import (
    COMMANDS,
    DUPLICATES,
    INDEX,
    KEY_SOURCE,
    PATCH,
    FixIndex,
    load_inputs,
    short_path,
    stored_name,
    with_changed_files,
    with_commit,
)
from .acceptances import intended_losses
from .files import PlannedFiles, is_free_of_secrets

OPTION = "--write-fix"


class UnwritableFixError(HarnessError):
    """Raised if there is no fix, or if a fix cannot be expressed as changed files."""

    exit_code = ExitCode.NOTHING


@dataclass(frozen=True, slots=True, kw_only=True)
class WrittenFix:
    """A planned site. ``old``, ``new`` and ``accept_loss`` are the arguments of ``rehearse``."""

    old: Path
    new: Path
    files: tuple[Path, ...]
    accept_loss: tuple[str, ...] = ()
    accepted: tuple[str, ...] = ()
    """A description of each loss that ``accept_loss`` accepts."""
    has_image: bool = False

    @property
    def command(self) -> str:
        """The command that rehearses the fix."""
        words = ["mcast", "rehearse"]
        words += (f"./{path}" if path.startswith("-") else path for path in map(str, (self.old, self.new)))
        for selector in self.accept_loss:
            words += ["--accept-loss", selector]
        if self.has_image:
            words.append("--allow-programs")
        return shlex.join(words)

    def as_data(self) -> dict[str, object]:
        """Return the result as JSON-compatible data."""
        return {
            "folder": str(self.new),
            "files": list(map(str, self.files)),
            "command": self.command,
            "accepted": list(self.accepted),
        }


def write_change(change: SiteChange, folder: Path) -> WrittenFix:
    """Write the files that a change edits. Raises UnwritableFixError, HostError and InputFileError."""
    if change.obstacles:
        raise UnwritableFixError(f"the fix cannot be written as files: {'; '.join(change.obstacles)}")
    check_output_folder(folder, inputs=map(Path, change.inputs), option=OPTION)
    site = load_inputs(change.inputs, change.options)
    members = {short_path(member.name): member for member in all_files(site.inputs)}
    files: dict[str, FolderFile] = {}
    originals: dict[str, str] = {}
    for edit in change.edits:
        if not isinstance(edit, FilePatch | SwitchCommands) or not edit.file:
            continue
        original = members.get(short_path(edit.file))
        member = original or _added_file(site, edit)
        name = stored_name(site, member)
        if original is not None:
            originals[name] = digest_of(original).hex()
        suffix, text = _content(edit, member, name)
        files[name + suffix] = FolderFile(text)
    files |= _action_files(change)
    inputs = [os.path.relpath(Path(name).absolute(), folder.resolve()) for name in change.inputs]
    options, profiles = copy_profiles(change.options)
    index = FixIndex(inputs=inputs, originals=originals, options=options, conditions=change.conditions)
    copies = {name: FolderFile(text) for name, text in profiles.items()}
    content = {**files, **copies, INDEX: FolderFile(index.as_text())}
    write_output_folder(folder, content, inputs=map(Path, change.inputs), option=OPTION)
    old = Path(site.arguments[0]) if len(change.inputs) == 1 else folder / INDEX
    losses = intended_losses(change, old, folder)
    return WrittenFix(
        old=old,
        new=folder,
        files=tuple(folder / name for name in files),
        accept_loss=tuple(dict.fromkeys(loss.selector for loss in losses)),
        accepted=tuple(dict.fromkeys(loss.reason for loss in losses)),
        has_image=bool(options.image),
    )


def planned_site(change: SiteChange, site: Site) -> Site:
    """Return the site that a rehearsal would read if a change were written. Raises HarnessError."""
    members = {member.name: member for member in all_files(site.inputs)}
    changed: dict[str, Member] = {}
    for edit in change.edits:
        if not isinstance(edit, FilePatch | SwitchCommands) or not edit.file:
            continue
        member = members.get(edit.file) or _added_file(site, edit)
        if isinstance(edit, FilePatch):
            text = apply_hunks(member.text(), edit.hunks)
        else:
            switch = named_switches(site.switches)[edit.device]
            text = apply_commands(switch, with_commit(switch, edit.commands)).text
        changed[stored_name(site, member)] = member.with_text(text)
    # The changed files get new names, so the results for all other files remain valid.
    planned = with_changed_files(site, "planned", changed)
    return replace(
        planned,
        parser=site.parser.copy(),
        key_sources=_key_sources(change),
        address_removals=_address_removals(change),
        conditions=change.conditions,
    )


def _action_files(change: SiteChange) -> dict[str, FolderFile]:
    """Return the files for the edits that change no input file."""
    texts = {f"{host}/{KEY_SOURCE}": f"{source}\n" for host, source in _key_sources(change).items()}
    for removal in _address_removals(change):
        name = f"{removal.device}/{DUPLICATES}"
        texts[name] = texts.get(name, "") + f"{removal.address} {removal.mac}\n"
    return {name: FolderFile(text) for name, text in texts.items()}


def _address_removals(change: SiteChange) -> tuple[AddressRemoval, ...]:
    return tuple(edit for edit in change.edits if isinstance(edit, AddressRemoval))


def _key_sources(change: SiteChange) -> dict[str, str]:
    return {edit.device: edit.source for edit in change.edits if isinstance(edit, KeyCopy)}


def with_loaded_edits(site: Site, planned: Site) -> Site:
    """Return a planned site in which the edited files replace the running state that they produce."""
    return parse_snapshots(*apply_edits(site, planned), lambda _name: None, from_files=())[1]


def _added_file(site: Site, edit: FilePatch | SwitchCommands) -> Member:
    """Return an empty file for a patch that creates a file. Raises UnwritableFixError for any other edit."""
    files = PlannedFiles(site)
    siblings = [member for member in files.of_host(edit.device) if member.device_path]
    if (
        isinstance(edit, FilePatch)
        and siblings
        and not any(hunk.start or hunk.removed for hunk in edit.hunks)
    ):
        return files.add(siblings[0], edit.path)
    raise UnwritableFixError(f"{edit.file} is no longer in the input; search for the fix again")


def _content(edit: FilePatch | SwitchCommands, member: Member, name: str) -> tuple[str, str]:
    """Return the suffix and the text of the file that stores an edit without copying a secret."""
    if isinstance(edit, SwitchCommands):
        return COMMANDS, "".join(f"{line}\n" for line in edit.commands)
    try:
        text = apply_hunks(member.text(), edit.hunks)
    except ValueError as error:
        raise UnwritableFixError(f"{edit.file} has changed; search for the fix again") from error
    if not member.size or is_free_of_secrets(member, text):
        return "", text
    return PATCH, format_patch(name, edit.hunks)
