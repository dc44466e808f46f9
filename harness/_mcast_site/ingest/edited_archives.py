"""Interpret a NEW that consists of the collected archives, in which the user has edited some files.

The command output in such an archive shows the state before the change, and the other copies of an edited
file are outdated.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property

from _mcast.net.protocols.firewall.rules import RuleAction
from _mcast.plan.types.devices import FirewallCommand
from ..model.firewall import Table
from ..model.scripts.startup_lines import is_sysctl_file
from ..model.ufw_files import UFW_FILES, listing_after_reload
from .bundles import InputFileError, Member
from .bundles.service_files import all_files, firewalld_item, is_proxmox_file
from .draft.firewall.rule_texts import listing_of
from .file_keys import file_key
from .file_parser import FileParser, digest_of
from .included_rules import INCLUDED_FILE
from .live_commands import LIVE_FIREWALL, LIVE_NETWORK, with_inserted_rule
from .load import Site
from .outputs.firewall.nft_scripts import FLUSH_RULESET, INCLUDE
from .unsaved_rules import has_daemon_rules, unsaved_rules

_SHARED_FOLDER, _NODE_FOLDER = "/etc/pve/", "/etc/pve/local/"
_SHARED_PATH_BY_LOCAL = {
    "/etc/corosync/corosync.conf": "/etc/pve/corosync.conf",
    "/etc/cluster/cluster.conf": "/etc/pve/cluster.conf",
}
"""The files that Proxmox VE copies from its cluster file system to each node."""
_LOCAL_PATH_BY_SHARED = {shared: local for local, shared in _SHARED_PATH_BY_LOCAL.items()}
_LISTINGS = {
    "/etc/iptables/rules.v4": "iptables-save",
    "/etc/sysconfig/iptables": "iptables-save",
    "/etc/iptables/rules.v6": "ip6tables-save",
    "/etc/sysconfig/ip6tables": "ip6tables-save",
    "/etc/nftables.conf": "nft list ruleset",
    "/etc/sysconfig/nftables.conf": "nft list ruleset",
    UFW_FILES["iptables"]: "iptables-save",
    UFW_FILES["ip6tables"]: "ip6tables-save",
}
"""The command that lists the rules of each rule file, once they are loaded."""


def apply_edits(old: Site, new: Site) -> tuple[Site, Site]:
    """Return both sites without the copies and listings that an edited file supersedes."""
    if tool := old.parser.network_tool or new.parser.network_tool:
        old, new = _with_network_tool(old, tool), _with_network_tool(new, tool)
    live = [member for member in new.inputs.members if member.path in {LIVE_NETWORK, LIVE_FIREWALL}]
    if live:
        new = replace(_without(new, {member.name for member in live}), live_commands=tuple(live))
    if added := [member for member in new.inputs.members if member.snapshot and is_sysctl_file(member.path)]:
        new = _without(new, {member.name for member in added})
        new = replace(new, inputs=replace(new.inputs, unparsed=(*new.inputs.unparsed, *added)))
    edits = _Edits(old, new)
    superseded = {member.name for member in edits.superseded_copies()}
    old, new = _without(old, superseded), _without(new, superseded)
    for member in edits.edited:
        if member.snapshot is not None and member.path in _LISTINGS:
            old, new = _with_loaded_rules(old, new, member)
        elif member.snapshot is not None and INCLUDED_FILE.fullmatch(member.path):
            old, new = _with_saved_include(old, new, member)
    for member in live:
        if member.path == LIVE_FIREWALL:
            old, new = _with_live_rules(old, new, member)
    return old, new


def _with_network_tool(site: Site, tool: str) -> Site:
    """Give a site the tool that the archives of its other version show, unless its own tool is known."""
    return site if site.parser.network_tool else replace(site, parser=FileParser(tool))


def saves_live_rules(path: str, old: str, new: str, commands: Iterable[str]) -> bool:
    """Return whether a rule file only gains the rules that live commands insert, and so needs no reload."""
    expected = old
    listing = _LISTINGS.get("/etc/nftables.conf" if INCLUDED_FILE.fullmatch(path) else path)
    for command in commands:
        if _listing_command(command).replace("-legacy", "") == listing:
            expected = with_inserted_rule(expected, command) or expected
    return expected != old and expected.splitlines() == new.splitlines()


def _is_only_saved(old_file: Member, file: Member, live_files: Iterable[Member]) -> bool:
    for live in live_files:
        if (live.host, live.path) == (file.host, LIVE_FIREWALL):
            return saves_live_rules(file.path, old_file.text(), file.text(), live.text().splitlines())
    return False


def discarded_rules(
    site: Site, file: Member, edited: Member | None = None
) -> Iterator[tuple[str, int, RuleAction]]:
    """Yield the listing, the line and the action of each running rule that a reload of a file discards.

    The rules that an ``edited`` version of the file contains are omitted.
    """
    if file.path not in _LISTINGS or file.path in UFW_FILES.values():
        return
    is_flushed = _flushes_ruleset(edited or file)
    listing = _find_listing(site, file.host, _LISTINGS[file.path])
    if listing is None:
        return
    saved = _tables(site, replace(file, command=listing.command, kind=listing.kind))
    loaded = _tables(site, replace(edited or file, command=listing.command, kind=listing.kind))
    running = {listing.name: _tables(site, listing)}
    if is_flushed:
        running |= _unlisted_nft_tables(site, file.host, running[listing.name])
    for name, tables in running.items():
        for table in tables:
            is_replaced = is_flushed or any(table.key == other.key for other in (*saved, *loaded))
            # An included file or a file of iptables may contain any rule, except for those of a daemon.
            may_be_saved = name != listing.name or include_line(edited or file)
            if is_replaced and (not may_be_saved or has_daemon_rules(table)):
                for rule in unsaved_rules(table, saved, loaded):
                    yield name, table.rules[rule.line - 1].line, rule.action


def _unlisted_nft_tables(site: Site, host: str, listed: Sequence[Table]) -> dict[str, list[Table]]:
    """Return the tables of iptables-nft that the listing of nft lacks, by the name of their own listing."""
    keys = {table.key for table in listed}
    tables = {}
    for command in ("iptables-save", "ip6tables-save"):
        if listing := _find_listing(site, host, command):
            own = _tables(site, listing)
            tables[listing.name] = [table for table in own if not table.is_legacy and table.key not in keys]
    return tables


def rules_lost_in_reload(old: Site, new: Site) -> Iterator[tuple[str, int, str]]:
    """Yield the listing, the line and a description of the first unsaved rule that each reload discards."""
    old_files = {(file.host, file.path): file for file in old.edited_rule_files}
    for file in new.edited_rule_files:
        old_file = old_files.get((file.host, file.path)) or file.with_text("")
        if _is_only_saved(old_file, file, new.live_commands):
            continue
        if lost := describe_lost_rules(old, old_file, file):
            yield lost


def describe_lost_rules(site: Site, saved: Member, loaded: Member) -> tuple[str, int, str] | None:
    """Return the listing, the line and a description of the first unsaved rule that a file discards, or None.

    The loss of a rule that only drops or logs packets cannot interrupt any traffic.
    """
    unsaved = discarded_rules(site, saved, loaded)
    places = {
        (name, line) for name, line, action in unsaved if action not in {RuleAction.DROP, RuleAction.NOTHING}
    }
    if not places:
        return None
    others = f" and {len(places) - 1} more" if len(places) > 1 else ""
    problem = f"reloading {loaded.path} on {loaded.host} discards this unsaved rule{others}"
    return *min(places), f"{problem}; add the rules that are still needed to that file"


def include_line(file: Member) -> int:
    """Return the number of the first line of an nft script that includes other files, or else 0."""
    if not _LISTINGS.get(file.path, "").startswith("nft"):
        return 0
    return next((number for number, line in enumerate(file.text().splitlines(), 1) if INCLUDE.match(line)), 0)


def _listing_command(command: str) -> str:
    """Return the command that lists the rules which a firewall command changes."""
    program = command.partition(" ")[0]
    return _LISTINGS["/etc/nftables.conf"] if program == "nft" else f"{program.removesuffix('-nft')}-save"


def find_changed_listing(members: Iterable[Member], command: str) -> Member | None:
    """Return the new version of the listing into which a command inserts a rule, or None if there is none."""
    wanted = _listing_command(command)
    for member in members:
        is_listing = member.snapshot is not None and member.command.replace("-nft-", "-").startswith(wanted)
        if is_listing and (text := with_inserted_rule(member.text(), command)):
            return member.with_text(text)
    return None


def boot_commands(members: Iterable[Member]) -> Iterator[FirewallCommand]:
    """Yield the commands that load the complete rule files of a host at boot, without included files."""
    for member in members:
        listing = _LISTINGS.get(member.path)
        if listing is None or member.path in UFW_FILES.values():
            continue
        if listing.startswith("nft"):
            lines = [line for line in member.text().split("\n") if not INCLUDE.match(line)]
            yield FirewallCommand(tool="nft", arguments=("-f", "-"), text="\n".join(lines))
        else:
            yield FirewallCommand(tool=listing.replace("save", "restore"), arguments=(), text=member.text())


def _with_live_rules(old: Site, new: Site, file: Member) -> tuple[Site, Site]:
    """Add the rules that a file of commands inserts to the listings in NEW. Raises InputFileError."""
    for number, command in enumerate(file.text().splitlines(), 1):
        listing = find_changed_listing((m for m in new.inputs.members if m.host == file.host), command)
        if listing is None:
            raise InputFileError(f"{file.name}:{number}: no archive lists this chain; write the fix again")
        tables = _tables(new, next(member for member in new.inputs.members if member.name == listing.name))
        changed = replace(listing, name=f"{file.name}[rules after line {number}]")
        new = replace(new, file_keys={**new.file_keys, changed.name: file_key(new, listing.name)})
        new = _without(new, {listing.name}, added=[changed])
        if not command.startswith("nft "):
            old, new = _without_nft_view(old, file.host, tables), _without_nft_view(new, file.host, tables)
    return old, new


def has_edited_front_end(old: Site, new: Site) -> bool:
    """Return whether a file of firewalld or of the Proxmox VE firewall is newer than the listed rules."""
    if not new.inputs.snapshots:
        return False
    edited_files = _Edits(old, new).edited
    return any(is_proxmox_file(member) or firewalld_item(member.path) for member in edited_files)


def unchanged_outputs(old: Site, new: Site) -> set[str]:
    """Return the names of the files in NEW that may contain command output, and that OLD also has."""
    old_digests = {file_key(old, member.name): digest_of(member) for member in old.inputs.members}
    configurations = {file.member.name for file in new.files if file.configurations}
    names = set()
    for member in new.inputs.members:
        digest = digest_of(member)  # An unreadable file has no digest.
        is_unchanged = bool(digest) and digest == old_digests.get(file_key(new, member.name))
        if is_unchanged and member.name not in configurations:
            names.add(member.name)
    return names


class _Edits:
    """The files of the hosts in two sites. ``edited`` lists those that differ although no output does."""

    def __init__(self, old: Site, new: Site) -> None:
        self._old, self._new = _files_by_host(old), _files_by_host(new)
        changed = []
        for key, member in self._new.items():
            if _digest(self._old.get(key)) != digest_of(member):
                changed.append(member)
        # Command output has no path. If it differs, the host has been collected again.
        self._recollected = {member.host for member in changed if not member.path}
        self.edited = [member for member in changed if member.host not in self._recollected]

    def superseded_copies(self) -> Iterator[Member]:
        """Yield both versions of each further copy of a changed file in the cluster file system."""
        for key, member in self._new.items():
            host, path = key
            if self._is_superseded(member, host, path):
                if key in self._old:
                    yield self._old[key]
                yield member

    def _is_superseded(self, member: Member, host: str, path: str) -> bool:
        """Return whether another copy of a shared file in NEW stands for this copy."""
        is_shared_config = path in _LOCAL_PATH_BY_SHARED
        is_local_config = path in _SHARED_PATH_BY_LOCAL
        local_copy = None
        if is_shared_config:
            local_copy = self._new.get((host, _LOCAL_PATH_BY_SHARED[path]))

        if self._are_all_local_copies_edited:
            # The local copies show the differences between the nodes, so they replace the shared file.
            if is_local_config:
                return False
            if is_shared_config:
                return _digest(local_copy) == digest_of(member)
        if host in self._recollected:
            # The node has been collected again, so its local copy shows which file it really has.
            return self._is_copy(member, local_copy, may_be_outdated=False)
        # An edit of one copy of a shared file reaches every node, and replaces the other copies.
        shared_path = _SHARED_PATH_BY_LOCAL.get(path, path)
        return self._is_copy(member, self._edited_shared_files.get(shared_path), may_be_outdated=True)

    @cached_property
    def _edited_shared_files(self) -> dict[str, Member]:
        """The first edited copy of each file that all nodes share, by its path."""
        files: dict[str, Member] = {}
        for member in self.edited:
            if member.path.startswith(_SHARED_FOLDER) and not member.path.startswith(_NODE_FOLDER):
                files.setdefault(member.path, member)
        return files

    @cached_property
    def _are_all_local_copies_edited(self) -> bool:
        local_copies = [member for (_, path), member in self._new.items() if path in _SHARED_PATH_BY_LOCAL]
        return bool(local_copies) and all(member in self.edited for member in local_copies)

    def _is_copy(self, member: Member, source: Member | None, *, may_be_outdated: bool) -> bool:
        """Return whether a file equals another one before the change, and has no edit of its own."""
        if source is None or member is source:
            return False
        before = _digest(self._old.get((member.host, member.path)))
        source_before = _digest(self._old.get((source.host, source.path)))
        if before != source_before:
            return False
        after = digest_of(member)
        has_same_edit = after == digest_of(source)
        is_unedited = after == before
        return has_same_edit or (may_be_outdated and is_unedited)


def _files_by_host(site: Site) -> dict[tuple[str, str], Member]:
    """Return the files and outputs of the hosts, by their host and their path or command."""
    files = {}
    for member in all_files(site.inputs):
        if member.host:
            origin = member.path or member.command or member.item
            files[member.host, origin] = member
    return files


def _digest(member: Member | None) -> bytes | None:
    return None if member is None else digest_of(member)


def _without(site: Site, names: Collection[str], added: Sequence[Member] = ()) -> Site:
    """Return a site in which the files ``added``, if any, replace the files with some names."""
    if not names:
        return site
    members = [member for member in site.inputs.members if member.name not in names]
    unparsed = [member for member in site.inputs.unparsed if member.name not in names]
    return replace(site, inputs=replace(site.inputs, members=(*members, *added), unparsed=tuple(unparsed)))


def _with_loaded_rules(old: Site, new: Site, file: Member) -> tuple[Site, Site]:
    """Replace the listing of a host's rules in NEW with the result of loading an edited file."""
    old_file = _files_by_host(old).get((file.host, file.path))
    command = _LISTINGS[file.path]
    old_listing = _find_listing(old, file.host, command)
    new_listing = _find_listing(new, file.host, command)
    reloaded = None
    if file.path in UFW_FILES.values():
        if old_file is not None and new_listing is not None:
            reloaded = listing_after_reload(new_listing.text(), old_file.text(), file.text())
        if reloaded is None:
            return old, new  # The change check reports that the file is not evaluated.

    new = replace(new, edited_rule_files=(*new.edited_rule_files, file))
    if old_file is not None:
        old = replace(old, edited_rule_files=(*old.edited_rule_files, old_file))
        if _is_only_saved(old_file, file, new.live_commands):
            # The live commands make the same change to the listing, where it is evaluated.
            return _without(old, {old_file.name}), _without(new, {file.name})
    if old_listing is None or new_listing is None:
        # Without a listing, the host is assumed to have loaded each version of the file.
        if old_file is not None:
            old = _with_file_as_listing(old, old_file, command)
        return old, _with_file_as_listing(new, file, command)

    listed_tables = _tables(old, old_listing)
    old = _without_nft_view(old, file.host, listed_tables)
    new = _without_nft_view(new, file.host, listed_tables)

    # OLD keeps only the listing. In NEW, the loaded file replaces the listing and is paired with the old one.
    text = reloaded or _rules_after_loading(new, file, new_listing, old_file)
    loaded = replace(file, command=new_listing.command, kind=new_listing.kind).with_text(text)
    new = _without(new, {file.name, new_listing.name}, added=[loaded])
    listing_key = file_key(old, old_listing.name)
    new = replace(new, file_keys={**new.file_keys, file.name: listing_key})
    if old_file is not None:
        old = _without(old, {old_file.name})
    return old, new


def _with_saved_include(old: Site, new: Site, file: Member) -> tuple[Site, Site]:
    """Accept an included file that only gains the live rules. The change check reports any other edit."""
    old_file = _files_by_host(old).get((file.host, file.path))
    if old_file is None or not _is_only_saved(old_file, file, new.live_commands):
        return old, new
    old = replace(old, edited_rule_files=(*old.edited_rule_files, old_file))
    new = replace(new, edited_rule_files=(*new.edited_rule_files, file))
    return _without(old, {old_file.name}), _without(new, {file.name})


def _with_file_as_listing(site: Site, file: Member, command: str) -> Site:
    """Return a site in which a rule file counts as the output of the command that lists its rules."""
    return _without(site, {file.name}, added=[replace(file, command=command)])


def _rules_after_loading(site: Site, file: Member, listing: Member, old_file: Member | None) -> str:
    """Return the rules that a host has after it loads a file on top of the rules in ``listing``."""
    lines = file.text().splitlines()
    if not _flushes_ruleset(file):
        # The tables that the file does not contain remain in the kernel.
        replaced_keys = {table.key for table in _tables(site, file)}
        remaining_tables = [table for table in _tables(site, listing) if table.key not in replaced_keys]
        lines += [table.text for table in remaining_tables]
    elif old_file is not None and _flushes_ruleset(old_file):
        # The file is compared with a listing, in which an unchanged flush would look like an added line.
        lines = ["" if FLUSH_RULESET.fullmatch(line) else line for line in lines]
    return "\n".join(lines) + "\n"


def _flushes_ruleset(file: Member) -> bool:
    return any(FLUSH_RULESET.fullmatch(line) for line in file.text().splitlines())


def _without_nft_view(site: Site, host: str, tables: Sequence[Table]) -> Site:
    """Blank nft's view of some iptables tables, which would count as a second firewall once they change."""
    listing = _find_listing(site, host, _LISTINGS["/etc/nftables.conf"])
    if listing is None:
        return site
    numbers: set[int] = set()
    for table in _tables(site, listing):
        if any(map(table.is_copy_of, tables)):
            numbers.update(rule.line for rule in table.rules)
    if not numbers:
        return site
    # Blank lines keep the numbers of the remaining lines.
    lines = []
    for number, line in enumerate(listing.text().splitlines(), 1):
        is_copy = number in numbers
        lines.append("" if is_copy else line)
    return _without(site, {listing.name}, added=[listing.with_text("\n".join(lines) + "\n")])


def _find_listing(site: Site, host: str, command: str) -> Member | None:
    """Return the output of a command on a host, or None if the site lacks it."""
    for member in site.inputs.members:
        # The collector names the back end, as in iptables-nft-save.
        plain = member.command.replace("-nft-save", "-save").replace("-legacy-save", "-save")
        is_output_of_host = member.host == host and not member.path
        if is_output_of_host and plain.startswith(command):
            return member
    return None


def _tables(site: Site, member: Member) -> list[Table]:
    """Return the firewall tables in a file or listing."""
    tables: list[Table] = []
    for rules in site.parser.file(member).evidence.rules:
        tables += listing_of(rules).tables
    return tables
