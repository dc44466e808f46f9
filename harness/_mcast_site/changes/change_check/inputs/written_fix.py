"""Read a folder that ``--write-fix`` has written, as the NEW version of the site that it was written for.

The folder holds only the changed files, each as a whole file, a patch or a list of switch commands. Its index
lists the inputs of the fix, and stands for them as OLD. It also holds the site options, and the conditions
under which the diagnosis has reproduced the fault.
"""

import json
import os
import posixpath
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.output import MANIFEST
from _mcast.scenario.topology import display_path
from _mcast_site.emit.differences.verification import apply_commands
from _mcast_site.emit.differences.versions import supports
from _mcast_site.ingest.bundles import InputFileError, Member, Snapshot
from _mcast_site.ingest.bundles.catalogue import is_debris
from _mcast_site.ingest.bundles.content import from_disk
from _mcast_site.ingest.bundles.service_files import all_files, firewalld_item
from _mcast_site.ingest.cluster_inputs.auth_keys import key_fingerprints, key_source
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.file_parser import FileParser, digest_of
from _mcast_site.ingest.load import Site, load_site
from _mcast_site.model.changes import NO_CONDITIONS, AddressRemoval, FaultConditions
from _mcast_site.model.patches import apply_hunks, parse_patch
from _mcast_site.site_options import NO_OPTIONS, SiteOptions
from .fix_conditions import conditions_as_data, conditions_from_data
from .fix_options import PROFILES, combine_options, options_as_data, options_from_data

INDEX = "mcast-fix.json"
PATCH, COMMANDS = ".patch", ".commands"
"""The suffixes of the files that describe a change to the file without the suffix."""
KEY_SOURCE = "corosync-key.source"
"""The file in a host's folder that names the host whose key it copies. A fix never contains the key."""
DUPLICATES = "duplicate-addresses.remove"
"""The file in a host's folder with lines of an address and the MAC address of a device that gives it up."""
_VERSION, _VERSION_WITH_OPTIONS, _VERSION_WITH_CONDITIONS = 1, 2, 3
"""An earlier release must reject a fix rather than ignore its options or conditions."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FixIndex:
    """The inputs of a fix, relative to its folder, and the SHA-256 digest of each file that it changes."""

    inputs: Sequence[str]
    originals: Mapping[str, str]
    options: SiteOptions = NO_OPTIONS
    """The site options. The paths of their profiles are relative to the folder."""
    conditions: FaultConditions = NO_CONDITIONS

    def as_text(self) -> str:
        """Return the content of the index file."""
        data = {"version": _VERSION, "inputs": list(self.inputs), "originals": dict(self.originals)}
        if options := options_as_data(self.options):
            data |= {"version": _VERSION_WITH_OPTIONS, "options": options}
        if self.conditions != NO_CONDITIONS:
            data |= {"version": _VERSION_WITH_CONDITIONS, "conditions": conditions_as_data(self.conditions)}
        return json.dumps(data, indent=2) + "\n"

    @classmethod
    def read(cls, path: Path) -> FixIndex:
        """Parse an index file. Raises InputFileError."""
        try:
            data = json.loads(_read(path))
            if data["version"] in {_VERSION, _VERSION_WITH_OPTIONS, _VERSION_WITH_CONDITIONS}:
                # Both conversions raise TypeError for a value of the wrong type.
                inputs = [os.fspath(name) for name in data["inputs"]]
                originals = {**data["originals"]}
                options = options_from_data({**data.get("options", {})})
                conditions = NO_CONDITIONS
                if data["version"] == _VERSION_WITH_CONDITIONS:
                    conditions = conditions_from_data(data["conditions"])
                return cls(inputs=inputs, originals=originals, options=options, conditions=conditions)
        except ValueError, KeyError, TypeError, RecursionError:
            pass
        raise InputFileError(f"{path} is damaged or has an unknown format; write the fix again")


def is_written_fix(path: Path) -> bool:
    """Return whether a path is a folder that ``--write-fix`` has written."""
    return (path / INDEX).is_file()


def with_stored_options(given: SiteOptions, old: Path, new: Path | None) -> tuple[SiteOptions, list[str]]:
    """Complete the site options if NEW is a written fix or OLD is its index. Raises InputFileError.

    Also return the notes that tell the user which options come from the fix.
    """
    index = new / INDEX if new is not None and is_written_fix(new) else old
    if index.name != INDEX:
        return given, []
    folder = index.resolve().parent if index.is_symlink() else index.parent
    return combine_options(given, FixIndex.read(index).options, folder)


def load_old(path: Path, options: SiteOptions) -> Site:
    """Load OLD, which may be the index of a written fix. Raises InputFileError."""
    if path.name != INDEX:
        return load_site((path.as_posix(),), options)
    index = FixIndex.read(path)
    folder = path.resolve().parent
    return load_inputs([os.fspath(folder / name) for name in index.inputs], options)


def load_inputs(names: Sequence[str], options: SiteOptions) -> Site:
    """Load several inputs as if they were the only files of their common folder. Raises InputFileError."""
    paths = [short_path(name) for name in names]
    site = load_site(paths, options, skip_damaged=True)
    if len(paths) == 1:
        return site
    absolute_paths = [os.path.abspath(path) for path in paths]  # noqa: PTH100
    common = short_path(os.path.commonpath(absolute_paths))
    is_prefix_of_all = common == "." or all(path.startswith(f"{common}/") for path in paths)
    if not is_prefix_of_all:
        # Some inputs are in the current folder and others are not.
        site = load_site([Path(path).absolute().as_posix() for path in paths], options, skip_damaged=True)
    return replace(site, arguments=(common,))


def short_path(name: str | Path) -> str:
    """Return a path relative to the current folder if it is inside that folder, and otherwise absolute."""
    path = Path(os.path.abspath(name))  # noqa: PTH100  links keep their names
    return display_path(path).as_posix()


def stored_name(site: Site, member: Member) -> str:
    """Return the name that the new version of a file has in the folder of a fix."""
    if member.snapshot is not None and member.host and member.path:
        return member.host + member.path
    return file_key(site, member.name).lstrip("/")


def load_written_fix(folder: Path, old: Site) -> Site:
    """Return OLD with the changes in the folder of a fix. Raises InputFileError."""
    originals = {stored_name(old, member): member for member in all_files(old.inputs)}
    index = FixIndex.read(folder / INDEX)
    _require_originals(folder, index, originals)
    changed: dict[str, Member] = {}
    key_sources = {}
    removals: list[AddressRemoval] = []
    for path in sorted(folder.rglob("*")):
        name = path.relative_to(folder).as_posix()
        is_ignored = name in {INDEX, MANIFEST} or any(is_debris(part) for part in name.split("/"))
        if is_ignored or name.startswith(f"{PROFILES}/") or not path.is_file():
            continue
        target = name.removesuffix(path.suffix)
        describes_change = path.suffix in {PATCH, COMMANDS} and target in originals
        if path.name == KEY_SOURCE:
            key_sources[path.parent.name] = _read_key_source(path, old)
        elif path.name == DUPLICATES:
            removals += _read_removals(path)
        elif describes_change:
            original = originals[target]
            changed[target] = original.with_text(_apply(path, original, old))
        else:
            member = originals.get(name) or _added_file(name, originals)
            changed[name] = member.with_text(_read(path))
    new = with_changed_files(old, folder.as_posix(), changed)
    return replace(
        new, key_sources=key_sources, address_removals=tuple(removals), conditions=index.conditions
    )


def _read_removals(path: Path) -> list[AddressRemoval]:
    """Parse a list of duplicate addresses. ``foreign_addresses`` compares it with the archives."""
    removals = []
    for line in filter(None, _read(path).splitlines()):
        address, _, mac = line.partition(" ")
        removals.append(AddressRemoval(device=path.parent.name, address=address, mac=mac))
    return removals


def _read_key_source(path: Path, old: Site) -> str:
    """Return the host that a file names. Raises InputFileError unless that host has the cluster's key."""
    source, host = _read(path).strip(), path.parent.name
    is_collected = any(snapshot.host == host for snapshot in old.inputs.snapshots)
    fingerprints = {member.host: value for member, value in key_fingerprints(old.inputs.members).items()}
    usual = fingerprints.get(key_source(old.inputs.members, host))
    if not is_collected or usual is None or fingerprints.get(source) != usual:
        raise InputFileError(f"{path} does not name a collected node with the usual key; write the fix again")
    return source


def _require_originals(folder: Path, index: FixIndex, originals: Mapping[str, Member]) -> None:
    """Raise InputFileError unless OLD contains the versions of the files for which a fix was written."""
    for name, digest in index.originals.items():
        if name not in originals or digest_of(originals[name]).hex() != digest:
            raise InputFileError(
                f"{folder} was written for a version of {name} that OLD does not contain; give the inputs of "
                "the fix as OLD, or write the fix again"
            )


def _read(path: Path) -> str:
    return Member(name=path.as_posix(), opener=from_disk(path)).text()


def _apply(path: Path, original: Member, site: Site) -> str:
    """Return the text of a file after a patch or some switch commands."""
    if path.suffix == PATCH:
        try:
            return apply_hunks(original.text(), parse_patch(_read(path)))
        except ValueError as error:
            raise InputFileError(f"{path}: {error}; write the fix again") from error
    configurations = site.parse(original).configurations
    if len(configurations) != 1 or not supports(configurations[0]):
        raise InputFileError(f"{path}: commands cannot be applied to {original.name}")
    (switch,) = configurations
    commands = with_commit(switch, _read(path).splitlines())
    applied = apply_commands(switch, commands)
    if applied.problems:
        raise InputFileError(f"{path}: {applied.problems[0]}")
    return applied.text


def with_commit(configuration: Configuration, commands: Sequence[str]) -> Sequence[str]:
    """Append the commit that Junos needs. The templates of a fix leave it to the user."""
    is_junos = configuration.platform.name.startswith("junos")
    has_commit = any(line.startswith("commit") for line in commands)
    if is_junos and not has_commit:
        return (*commands, "commit")
    return commands


def _device_folder(name: str) -> str:
    """Return the folder that holds the files of one host, or an empty string if the name has no folder."""
    root, separator, _ = name.partition("/etc/")
    return root if separator else posixpath.dirname(name)


def _added_file(name: str, originals: Mapping[str, Member]) -> Member:
    """Return a new file that belongs to the same host as the files of OLD in its folder.

    The caller must replace its text.
    """
    root = _device_folder(name)
    added = Member(name=name, opener=from_disk(Path(name)))
    for sibling_name, sibling in originals.items():
        if sibling.host and sibling_name.startswith(f"{root}/etc/"):
            on_host = replace(added, host=sibling.host, snapshot=sibling.snapshot)
            return on_host.at_path(name.removeprefix(root))
    return added


def with_changed_files(old: Site, folder: str, changed: Mapping[str, Member]) -> Site:
    """Return a copy of a site in which some files, given by their stored names, are replaced or added."""
    mover = _FileMover(old, folder, changed)
    files = list(all_files(old.inputs))
    parsed_count = len(old.inputs.members)  # ``all_files`` lists the parsed files first.
    members = mover.move(files[:parsed_count])
    unparsed = mover.move(files[parsed_count:])
    kernel_state = mover.move(old.inputs.kernel_state)
    members += mover.added_files()

    inputs = replace(
        old.inputs,
        members=members,
        unparsed=unparsed,
        kernel_state=kernel_state,
        snapshots=tuple(mover.snapshots.get(snapshot, snapshot) for snapshot in old.inputs.snapshots),
    )
    arguments = (folder, *old.arguments)
    return replace(
        old,
        inputs=inputs,
        given=members,
        arguments=arguments,
        parser=FileParser(old.parser.network_tool),
        file_keys=mover.file_keys,
    )


class _FileMover:
    """Moves the changed files of a site to the folder of a fix, together with the other files of their hosts.

    The files of a host are read together only if they share a folder. ``snapshots`` holds the new version of
    each archive that contains a changed file, and ``file_keys`` pairs each new file with its old version.
    """

    def __init__(self, old: Site, folder: str, changed: Mapping[str, Member]) -> None:
        self._old, self._folder, self._changed = old, folder, changed
        self._unplaced = dict(changed)
        self._host_folders: set[str] = set()
        for name, member in changed.items():
            device_folder = _device_folder(name)
            if device_folder and not _is_switch(old, member):
                self._host_folders.add(device_folder)
        self.file_keys: dict[str, str] = {}
        self.snapshots: dict[Snapshot | None, Snapshot] = {}
        for member in changed.values():
            if member.snapshot is not None and member.path:
                self.snapshots[member.snapshot] = replace(member.snapshot, name=f"{folder}/{member.host}")

    def move(self, originals: Iterable[Member]) -> tuple[Member, ...]:
        """Return the new versions of some files of OLD, and record their keys in ``file_keys``."""
        members = []
        for original in originals:
            name = stored_name(self._old, original)
            member = self._unplaced.pop(name, original)
            if self._is_moved(name, member):
                member = replace(member, name=f"{self._folder}/{name}")
            self._record_key(member.name, original, name)
            snapshot = self.snapshots.get(member.snapshot, member.snapshot)
            members.append(replace(member, snapshot=snapshot))
        return tuple(members)

    def added_files(self) -> tuple[Member, ...]:
        """Return the changed files that have not replaced a file in any call of ``move``."""
        members = []
        for name, member in self._unplaced.items():
            snapshot = self.snapshots.get(member.snapshot)
            members.append(replace(member, name=f"{self._folder}/{name}", snapshot=snapshot))
        return tuple(members)

    def _is_moved(self, name: str, member: Member) -> bool:
        """Return whether a file has changed, or belongs to a host that has a changed file."""
        if name in self._changed:
            return True
        # Of the files in an archive, only those under /etc move.
        is_movable = member.snapshot is None or "/etc/" in name
        return is_movable and _device_folder(name) in self._host_folders

    def _record_key(self, new_name: str, original: Member, stored: str) -> None:
        key = file_key(self._old, original.name)
        self.file_keys[new_name] = key
        if item := firewalld_item(stored):  # The files of firewalld are compared as a folder.
            self.file_keys[new_name.removesuffix(item)] = key.removesuffix(item)


def _is_switch(site: Site, member: Member) -> bool:
    return not member.path and site.parse(member).is_switch
