"""Groups the input files into host snapshots and standalone files."""

import os
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import nullcontext
from dataclasses import replace
from datetime import UTC
from functools import cache
from pathlib import Path

from _mcast.assumptions import AssumptionCode
from _mcast.scenario.source.decoding import decode
from ..outputs.base.log_lines import is_log_line
from . import backups, collected, content, limits, pvereport, sosreport, trees
from .limits import InputFileError
from .listing import Listing
from .model import Inputs, Member, MemberKind, Snapshot, Unread
from .names import has_archive_suffix, join, splits
from .proxmox_firewall import check_firewall_files
lazy from ..configs.read import detect_platform
lazy from ..outputs.read import read

_MAX_SELECTED = 20
"""Above this number, the files named from one sosreport are treated as a listing instead of a selection."""
_SAMPLE_BYTES = 1 << 16
_CHANGED_SECRET = "this key or password file has changed, and its content is neither evaluated nor shown"  # noqa: S105


def open_inputs(names: Iterable[str | os.PathLike[str]], *, skip_damaged: bool = False) -> Inputs:
    """List the files in the named files, folders and archives, and assign each file to its host.

    Raises InputFileError if a named file is unreadable or damaged, or if a limit is exceeded. With
    ``skip_damaged``, a damaged archive is only recorded as unread, provided that another file is readable.
    """
    arguments = list(dict.fromkeys(os.fspath(name) for name in names))
    listing = Listing()
    roots = _enclosing_roots(arguments)
    counts = Counter(roots.values())
    archives = filter(has_archive_suffix, arguments) if skip_damaged else ()
    optional = {argument for argument in archives if Path(argument).is_file()}
    for argument in arguments:
        root = roots.get(argument)
        if root is not None and not Path(root, collected.MANIFEST).is_file():
            listing.sosreports.setdefault(root, 0)
        with listing.isolated(Path(argument).as_posix()) if argument in optional else nullcontext():
            listing.add(argument, is_selected=root is None or counts[root] <= _MAX_SELECTED)
    listing.complete_etc_paths()
    listing.reveal_scripts()
    named = {Path(argument).as_posix() for argument in arguments}
    skipped = {Path(argument).as_posix() for argument in optional if listing.files}
    for gap in listing.unread:
        if gap.name in named - skipped:
            raise InputFileError(f"{gap.name}: {gap.reason}")
    newest = _newest(list(_parts(listing, set(roots.values()), named if len(named) == 1 else set())))
    parts = [_enforce_size_limit(check_firewall_files(part)) for part in newest]
    places = trees.tree_paths([*listing.files, *listing.secrets])
    # Every copy of /etc has keys and password files, so only the others are worth a note.
    secrets = [name for name in listing.secrets if name in named or name not in places]
    others = f" (and {len(secrets) - 1} similar)" if secrets[1:] else ""
    notes = (f"{name}: keys and password files are not read{others}" for name in secrets[:1])
    unread = (gap for gap in listing.unread if not _is_irrelevant(gap.name, listing))
    merged = _merge([*parts, Inputs(unread=tuple(unread), notes=tuple(notes))])
    withheld = tuple(_withheld_secrets(listing, merged.snapshots))
    return replace(merged, links=tuple(listing.links.items()), unrelated_unread=withheld)


def _withheld_secrets(listing: Listing, snapshots: Sequence[Snapshot]) -> Iterator[Unread]:
    """Yield the secrets outside the snapshots, so that a comparison notices if one changes."""
    in_snapshot = tuple(f"{snapshot.name}/" for snapshot in snapshots)
    for name, secret in listing.secrets.items():
        if not name.startswith(in_snapshot):
            target = "" if secret else listing.links.get(name, "")
            yield Unread(
                name=name, reason=_CHANGED_SECRET, link_target=target, content=secret, is_withheld=True
            )


def _is_irrelevant(name: str, listing: Listing) -> bool:
    """Return whether a listed file belongs to a sosreport that was detected later, and is not needed."""
    return any(root in listing.sosreports and not sosreport.is_wanted(item) for root, item in splits(name))


def _enclosing_roots(arguments: Sequence[str]) -> dict[str, str]:
    """Return the root folder of the extracted sosreport or collected archive that contains each argument.

    Arguments outside such a folder are omitted.
    """

    @cache
    def is_root(folder: str, child: str) -> bool:
        if child in sosreport.FOLDERS:
            return sosreport.is_report_name(folder) or os.path.isdir(join(folder, sosreport.MARKER))  # noqa: PTH112
        if child in {"files", "commands", "state", "logs", "probes"}:
            return _manifest(folder) is not None
        return os.path.isdir(join(folder, sosreport.MARKER)) and sosreport.is_report_name(folder)  # noqa: PTH112

    found = {}
    for argument in arguments:
        folders = splits(Path(argument).as_posix())
        root = next((root for root, item in folders if is_root(root, item.partition("/")[0])), None)
        if root is not None:
            found[argument] = root
    return found


def _manifest(root: str) -> Member | None:
    """Return the manifest in a folder on disk, if the folder is an extracted archive."""
    name = join(root, collected.MANIFEST)
    member = Member(name=name, opener=content.from_disk(Path(name)))
    return member if os.path.isfile(name) and collected.is_manifest(member) else None  # noqa: PTH113


def _parts(listing: Listing, enclosing: set[str], anonymous: set[str]) -> Iterator[Inputs]:
    """Yield each snapshot and each standalone file, in input order."""
    manifests = {root: found for root in enclosing if (found := _manifest(root))}
    for name, member in listing.files.items():
        if collected.is_manifest(member):
            manifests[name.rpartition("/")[0]] = member
    groups: dict[str, dict[str, Member]] = {}
    for name, member in listing.files.items():
        inside = (pair for pair in splits(name) if pair[0] in manifests or pair[0] in listing.sosreports)
        root, item = next(inside, (name, ""))
        groups.setdefault(root, {})[item] = member
    groups.update({root: {} for root in listing.sosreports if root not in groups})
    loose, about_backups = backups.read_backups(
        {n: f[""] for n, f in groups.items() if "" in f}, listing.heads
    )
    loose, about_trees = trees.read_trees(loose, anonymous)
    yield from (about_backups, about_trees)
    for root, files in groups.items():
        if root in manifests:
            yield collected.read_collected(
                root or ".", manifests[root], files, is_whole=collected.MANIFEST in files
            )
        elif root in listing.sosreports:
            yield sosreport.read_sosreport(root or ".", files, listing.sosreports[root])
        elif pvereport.is_pvereport(decode(listing.heads[root], "replace")):
            yield from pvereport.read_pvereports(files[""])
        elif root in loose and not sosreport.is_companion(root):
            yield Inputs(members=(loose[root],))


def _newest(parts: Sequence[Inputs]) -> Iterator[Inputs]:
    """Keep the preferred snapshot of each host, and replace every other snapshot with an assumption."""
    snapshots = [snapshot for part in parts for snapshot in part.snapshots]
    newest = {snapshot.host.lower(): snapshot for snapshot in sorted(snapshots, key=_age)}
    for part in parts:
        snapshot = next(iter(part.snapshots), None)
        if snapshot is None or (snapshot.host and newest[snapshot.host.lower()] is snapshot):
            yield part
        elif snapshot.host:
            reason = (
                f"{newest[snapshot.host.lower()].name} also describes {snapshot.host} and was used instead; "
                "to use this snapshot, pass it on its own"
            )
            yield Inputs(guesses=(AssumptionCode.INPUT_CHOICE.assumption(file=snapshot.name, reason=reason),))
        else:
            reason = "the report does not name its host"
            unknown = AssumptionCode.HOST_IDENTITY.assumption(file=snapshot.name, reason=reason)
            yield replace(part, guesses=(*part.guesses, unknown))


def _age(snapshot: Snapshot) -> tuple[bool, float]:
    """Return a sort key that puts the preferred snapshot last.

    Archives from ``mcast collect`` are preferred because they are the most complete. Among snapshots of equal
    rank, the newest is preferred.
    """
    time = snapshot.collected_at
    seconds = time.replace(tzinfo=time.tzinfo or UTC).timestamp() if time else 0.0
    return snapshot.format == collected.FORMAT, seconds


def _merge(parts: Sequence[Inputs]) -> Inputs:
    return Inputs(
        members=tuple(member for part in parts for member in part.members),
        snapshots=tuple(snapshot for part in parts for snapshot in part.snapshots),
        unread=tuple(gap for part in parts for gap in part.unread),
        guesses=tuple(guess for part in parts for guess in part.guesses),
        notes=tuple(note for part in parts for note in part.notes),
        unparsed=tuple(member for part in parts for member in part.unparsed),
        kernel_state=tuple(member for part in parts for member in part.kernel_state),
    )


# Enforces the size limit of configurations, which is lower than the limits of logs and command output.


def _enforce_size_limit(part: Inputs) -> Inputs:
    """Replace each configuration that is too large with a record of the unread file.

    Raises InputFileError if the user named the file.
    """
    if all(member.size <= limits.MAX_CONFIGURATION_BYTES for member in part.members):
        return part
    members, unread = [], list(part.unread)
    problem = (
        f"is too large for a configuration file (over {limits.format_size(limits.MAX_CONFIGURATION_BYTES)})"
    )
    for member in part.members:
        if member.size <= limits.MAX_CONFIGURATION_BYTES or _is_log_or_output(member):
            members.append(member)
        elif member.is_named:
            raise limits.InputFileError(f"{member.name} {problem}")
        else:
            unread.append(Unread(name=member.name, reason=f"this file is ignored, because it {problem}"))
    return replace(part, members=tuple(members), unread=tuple(unread))


def _is_log_or_output(member: Member) -> bool:
    """Return whether the origin or the first lines of a file identify it as a log, capture or output."""
    if member.kind is not MemberKind.OTHER:
        return member.kind is not MemberKind.CONFIGURATION
    with member.open() as stream:
        sample = decode(stream.read(_SAMPLE_BYTES), "replace")
    lines = sample.splitlines()
    if sum(map(is_log_line, lines)) > len(lines) / 2:
        return True
    return detect_platform(sample) is None and bool(read(sample).sections)
