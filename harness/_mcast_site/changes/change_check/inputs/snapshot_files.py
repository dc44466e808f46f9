"""Loads the OLD and NEW arguments of ``mcast check-change``, and pairs the two versions of each file."""

import posixpath
import re
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import NoReturn

from _mcast.assumptions import Assumption, AssumptionKind
from _mcast.errors import ScenarioError
from _mcast_site.ingest.bundles import InputFileError, Inputs, Member, MemberKind, Unread
from _mcast_site.ingest.bundles.file_sets import NETWORK_FILES, NetworkFiles, join_network_files
from _mcast_site.ingest.bundles.service_files import is_ceph_file
from _mcast_site.ingest.cluster_inputs.config_copies import cluster_differences
from _mcast_site.ingest.configs.linux.running_state import RUNNING_STATE
from _mcast_site.ingest.configs.pasted import with_host
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.configs.switches.port_model import keep_default_state
from _mcast_site.ingest.draft.hosts.uplinks import is_host, names_in_path
from _mcast_site.ingest.draft.measured_profiles import MeasuredSwitch, assign_profiles
from _mcast_site.ingest.draft.progress import named_switches
from _mcast_site.ingest.edited_archives import apply_edits, unchanged_outputs
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.file_parser import FileParser, FileStatus, InputFile, digest_of, may_be_pasted_copy
from _mcast_site.ingest.host_inputs import is_sysctl, network_files
from _mcast_site.ingest.load import Site, reject_nested_copy
from _mcast_site.ingest.outputs.base.terminal_cleanup import has_pasted_spaces
from _mcast_site.ingest.service_inputs import read_text
from _mcast_site.ingest.switch_state import with_reported_mtus
from _mcast_site.site_options import NO_OPTIONS, SiteOptions
from ..line_diff import Unverified
from ..unevaluated import is_compared_separately, unevaluated_settings
from .partial_site import complete_site
from .pending_interfaces import apply_pending_interfaces
from .unrelated_changes import restore_changed_files
from .written_fix import is_written_fix, load_old, load_written_fix

UNNAMED_HOST = "localhost"
_FILTERS_BRIDGED = re.compile(r"^net\.bridge\.bridge-nf-call-iptables ?= ?1", re.MULTILINE)
_FILE_SET = re.compile(
    r"""
    (?P<root>.*?)/(?:
        interfaces(?:\.d/[^/]+)?                   # ifupdown: interfaces, interfaces.d/bond0
      | ifcfg-[^/]+                                # network scripts: ifcfg-eth0
      | (?<=system-connections/)[^/]+              # any profile of NetworkManager
      | (?:(?<=network/)|(?<=netplan/)|\d+-)       # netplan and networkd: in their folder, or numbered
        [^/]+\.(?:yaml|network|netdev)(?:\.d/[^/]+)?
    )
    """,
    re.VERBOSE,
)
"""Matches the files that configure one host together if they are in the same folder.

Other names, such as ``n1.yaml`` and ``n2.yaml``, may stand for different hosts.
"""
_Assumptions = dict[tuple[str, str], Assumption]
"""The assumptions of OLD or NEW, by the key of their file and their reason."""
_Entries = dict[str, Member | InputFile]
"""The files of OLD or NEW by key. A file that is not parsed is already an ``InputFile``."""


def read_snapshots(
    old: Path,
    new: Path,
    on_progress: Callable[[str], None] = lambda _: None,
    *,
    is_partial: bool = False,
    from_files: Collection[str] = (),
    options: SiteOptions = NO_OPTIONS,
) -> tuple[Site, Site]:
    """Load the sites from before and after a change, and give both versions of a file the same name.

    If ``is_partial`` is true, a file that ``new`` lacks is unchanged. The same applies to the folder of
    a written fix. The collected hosts in ``from_files`` are described by their files instead of their running
    state. An unchanged file is parsed only once. Raises HarnessError on failure.
    """
    return parse_snapshots(*load_snapshots(old, new, options, is_partial=is_partial), on_progress, from_files)


def load_snapshots(
    old: Path, new: Path, options: SiteOptions = NO_OPTIONS, *, is_partial: bool = False
) -> tuple[Site, Site]:
    """Load the files of both versions for ``parse_snapshots``. Raises HarnessError on failure."""
    today = load_old(old, options)
    is_fix = is_written_fix(new)
    planned = load_written_fix(new, today) if is_fix else load_old(new, options)
    if not is_fix:
        reject_nested_copy(planned, today)
        reject_nested_copy(today, planned)
        today, planned = restore_changed_files(today, planned, is_partial=is_partial)
    if is_partial and not is_fix:
        part = replace(planned)  # The copy keeps the selection of the complete site uncached.
        part.check()
        _require_configuration(part)
        planned = complete_site(planned, today)
    elif (
        old.is_file()
        and new.is_file()
        and any(member.whole is not member for member in planned.inputs.members)
    ):
        # Two pastes are versions of each other, whatever their names.
        planned = replace(planned, file_keys={new.as_posix(): old.name})
    return apply_edits(*apply_pending_interfaces(today, planned))


def parse_snapshots(
    old: Site, new: Site, on_progress: Callable[[str], None], from_files: Collection[str]
) -> tuple[Site, Site]:
    """Return parsed copies of two loaded sites. All copies of a site share the results of its parser."""
    today, planned = replace(old, key_sources=new.key_sources), replace(new)
    # Hosts whose network configuration was edited are compared file by file.
    edited_hosts = _hosts_with_edited_network(today.inputs, planned.inputs)
    today.persistent = planned.persistent = {*edited_hosts, *from_files}
    old_entries, new_entries = _both_sides(today, planned)

    old_files: dict[str, InputFile] = {}
    for name, entry in old_entries.items():
        on_progress(name)
        file = _read_old_file(name, entry, new_entries.get(name), today, planned)
        if isinstance(file.error, ScenarioError):
            raise file.error
        old_files[name] = file
    today.files = list(old_files.values())
    _require_configuration(today)

    planned.files = []
    for name, entry in new_entries.items():
        on_progress(name)
        planned.files.append(_read_new_file(name, entry, old_files.get(name), planned))
    if not planned.files:
        _require_configuration(planned)
    today.files = with_reported_mtus(today.files, today.switch_mtus)
    planned.files = with_reported_mtus(planned.files, today.switch_mtus | planned.switch_mtus)
    today.measured = planned.measured = _assign_profiles(today, planned)
    return today, planned


def _assign_profiles(old: Site, new: Site) -> dict[str, MeasuredSwitch]:
    """Return the measured profiles of the switches of OLD, and of those that the change adds."""
    switches: dict[str, Configuration] = {}
    for site in (old, new):
        # ``Site.switches`` would cache its result, although the caller may still remove files.
        configurations = [found for file in site.files for found in file.configurations]
        for name, switch in named_switches(
            found for found in configurations if found.platform.profile
        ).items():
            switches.setdefault(name, switch)
    return assign_profiles(old.options.profile, switches.values())


def _read_old_file(
    name: str, entry: Member | InputFile, new_entry: Member | InputFile | None, today: Site, planned: Site
) -> InputFile:
    """Parse a file of OLD. If it is unchanged, parse its copy in NEW, so that both share the result."""
    if isinstance(entry, InputFile):
        return entry
    if not isinstance(new_entry, Member):
        return read_file(name, entry, today.parser, platform=today.options.platform)
    if _is_same_digest(digest_of(entry), digest_of(new_entry)):
        file = read_file(name, new_entry, planned.parser, platform=planned.options.platform)
    else:
        file = read_file(name, entry, today.parser, platform=today.options.platform)
    return _with_host_name(file, _common_name(entry, new_entry))


def _is_same_digest(old: bytes, new: bytes) -> bool:
    """Return whether two files have the same content. An unreadable file has no digest, and equals none."""
    return bool(old) and old == new


def _read_new_file(name: str, entry: Member | InputFile, old: InputFile | None, site: Site) -> InputFile:
    """Parse a file of NEW, unless its old version stands for it. Raises InputFileError."""
    if isinstance(entry, InputFile):
        file = entry
    elif old is not None and old.member is entry:
        file = old
    else:
        file = read_file(name, entry, site.parser, old, platform=site.options.platform)
    was_switch = old is not None and old.is_switch
    if was_switch and file.status in {FileStatus.UNRECOGNISED, FileStatus.OUTPUT}:
        message = f"{file.path} is no longer a switch configuration; save the device's configuration again"
        raise InputFileError(message)
    return file


def read_file(
    name: str, member: Member, parser: FileParser, earlier: InputFile | None = None, *, platform: str = ""
) -> InputFile:
    """Parse one configuration file, and return it under the key ``name``.

    ``earlier`` is the old version of the file. Editing the configuration of a switch does not change its
    platform, even if another platform then matches the text better, and a host keeps its name.
    """
    file = parser.file(member, platform)
    if earlier is not None:
        file = _on_earlier_platform(file, member, earlier, parser)
        if earlier.is_switch and len(earlier.configurations) == len(file.configurations) == 1:
            keep_default_state(file.configurations[0].device, earlier.configurations[0].device)
        if len(earlier.hosts) == 1:
            file = _with_host_name(file, earlier.hosts[0])
    return replace(file, name=name)


def _on_earlier_platform(
    file: InputFile, member: Member, earlier: InputFile, parser: FileParser
) -> InputFile:
    """Parse a file again for the switch platform of its old version, if it was detected differently."""
    old_platforms = {configuration.platform for configuration in earlier.configurations}
    if len(old_platforms) != 1:
        return file
    (platform,) = old_platforms
    if not platform.profile:
        return file  # The old version describes a host.

    detected = [configuration.platform for configuration in file.configurations]
    is_other_switch = any(candidate.profile and candidate != platform for candidate in detected)
    if is_other_switch:
        return parser.file(member, platform.name)
    if file.status is FileStatus.UNRECOGNISED:
        # The change may remove the lines that identified the platform. The host name confirms the choice.
        forced = parser.file(member, platform.name)
        if forced.hosts and forced.hosts == earlier.hosts:
            return forced
    return file


def _common_name(old: Member, new: Member) -> str:
    """Return one name for a host whose two paths suggest different names, such as "old" and "new".

    Return an empty string if both paths suggest the same name first.
    """
    old_names, new_names = names_in_path(old.name), names_in_path(new.name)
    if old_names[:1] == new_names[:1]:
        return ""
    for name in old_names:
        if name in new_names:
            return name
    return UNNAMED_HOST


def _with_host_name(file: InputFile, name: str) -> InputFile:
    """Name the host in a file, unless it has a name."""
    if not name or file.hosts or len(file.configurations) != 1:
        return file
    (configuration,) = file.configurations
    if not is_host(configuration):
        return file
    return replace(file, configurations=(with_host(configuration, name),))


def input_findings(old: Site, new: Site) -> Iterator[Unverified | Assumption]:
    """Yield the assumptions about the input as a whole, and the faults that appear after the change."""
    before, after = _assumptions(old), _assumptions(new)
    # Output that was collected before the change does not show a fault in the files that were edited later.
    outdated = unchanged_outputs(old, new)
    new_faults = {}
    current = {}
    for key, entry in after.items():
        is_new_fault = entry.kind is AssumptionKind.OBSERVED_FAULT and key not in before
        if is_new_fault and entry.file in outdated:
            continue
        current[key] = entry
        if is_new_fault:
            new_faults[key] = entry

    yield from (before | current).values()
    yield from _unverified_faults(new_faults, before, old, new)
    yield from _cluster_file_findings(old, new)


def pasted_copies(new: Site) -> Iterator[Unverified]:
    """Yield the files of hosts that were evaluated with repaired spaces, but would be installed without."""
    reason = (
        "this file has typographic spaces, such as U+00A0, which were read as ordinary spaces, "
        "but which its program may reject"
    )
    for file in new.files:
        # A file under any other name is repaired too, and only its content shows that a host would read it.
        has_host_content = file.cluster is not None or any(map(is_host, file.configurations))
        is_for_host = may_be_pasted_copy(file.member) or (has_host_content and file.member.snapshot is None)
        if is_for_host and has_pasted_spaces(read_text(file.member)):
            remedy = "replace them with ordinary spaces"
            yield Unverified(file=file.member.name, reason=reason, remedy=remedy, needs_input=True)


def _unverified_faults(
    new_faults: _Assumptions, old_assumptions: _Assumptions, old: Site, new: Site
) -> Iterator[Unverified]:
    """Yield the faults that appear after the change, unless their line is unchanged and had a finding."""
    # The diagnosis of an unchanged line may differ, because it depends on the configurations.
    old_digests = {file.digest for file in old.files}
    unchanged_files = {file.member.name for file in new.files if file.digest and file.digest in old_digests}
    old_places = set()
    for (name, _), assumption in old_assumptions.items():
        if assumption.line:
            old_places.add((name, assumption.line))
    for (name, _), fault in new_faults.items():
        is_at_known_line = fault.file in unchanged_files and (name, fault.line) in old_places
        if not is_at_known_line:
            yield Unverified(file=fault.file, reason=f"after the change, {fault.reason}")


def _cluster_file_findings(old: Site, new: Site) -> Iterator[Unverified | Assumption]:
    """Yield the differences between the copies of the cluster configuration in NEW."""
    # Only one cluster configuration is simulated, so a change to another one cannot be verified.
    is_cluster_changed = _cluster_files(old) != _cluster_files(new)
    for difference in cluster_differences(new.files):
        if is_cluster_changed:
            yield Unverified(file=difference.file, reason=difference.reason)
        else:
            yield difference


def _cluster_files(site: Site) -> set[tuple[str, bytes]]:
    return {(file.name, file.digest) for file in site.files if file.cluster}


def _assumptions(site: Site) -> _Assumptions:
    """Return a site's assumptions by the key of their file and their reason, to match the two versions."""
    unreadable = {gap.name for gap in _unreadable(site)}
    assumptions = {}
    for assumption in (*site.faults, *site.selection.assumptions, *site.conflicts):
        if assumption.file not in unreadable:  # ``_unused_files`` reports an unreadable file.
            key = file_key(site, assumption.file)
            assumptions[key, assumption.reason] = assumption
    return assumptions


def _unreadable(site: Site) -> list[Unread]:
    return [gap for gap in site.inputs.unread if gap.status == "unreadable" and not gap.host]


def _require_configuration(site: Site) -> None:
    """Raise InputFileError unless a site contains a file that the check can compare."""
    if any(file.configurations for file in site.files):
        return
    if any(is_compared_separately(member) for member in site.given):
        return
    raise InputFileError(f"{site.arguments[0]} contains no recognised configuration")


def _both_sides(old: Site, new: Site) -> tuple[_Entries, _Entries]:
    """List the files in OLD and NEW."""
    old_entries, new_entries = _entries(old), _entries(new)
    old_path, new_path = Path(old.arguments[0]), Path(new.arguments[0])
    # Two single files are versions of each other, whatever their names.
    is_single = list(old_entries) == [old_path.name] and list(new_entries) == [new_path.name]
    if is_single and not (old_path.is_dir() or new_path.is_dir()):
        new_entries = {old_path.name: new_entries[new_path.name]}

    # The unevaluated settings are listed only if they change.
    before, after = _unevaluated(old), _unevaluated(new)
    in_both = before.keys() & after.keys()
    ceph_digests = set()
    for name in in_both:
        if _is_same_digest(before[name].digest, after[name].digest):
            if is_ceph_file(after[name].member):
                ceph_digests.add(after[name].digest)
            del before[name], after[name]
    for entries, files in ((old_entries, before), (new_entries, after)):
        for name, file in files.items():
            # A node that joins or leaves has a copy of the cluster's ceph.conf.
            if name in in_both or file.digest not in ceph_digests:
                entries[name] = file
    return old_entries, new_entries


def _unevaluated(site: Site) -> dict[str, InputFile]:
    """Return the settings that the model does not evaluate, so that a change to them is not overlooked."""
    problem = "settings that can affect the network have changed here, and the model does not evaluate them"
    files = {}
    for member in unevaluated_settings(site.inputs, site.selection.members):
        if member.size:
            name = f"{file_key(site, member.name)}: unevaluated"
            files[name] = InputFile(name=name, member=member, status=FileStatus.UNUSED, problem=problem)
    return files


def _hosts_with_edited_network(old: Inputs, new: Inputs) -> set[str]:
    """Return the hosts on which a network file is added, removed or changed."""
    in_one_version_only = _network_files(old).symmetric_difference(_network_files(new))
    return {host for host, _path, _digest in in_one_version_only}


def _network_files(inputs: Inputs) -> set[tuple[str, str, bytes]]:
    return {(member.host, member.path, digest_of(member)) for member in network_files(inputs.members)}


def _entries(site: Site) -> _Entries:
    """List the files of a site. A file that the model does not use is listed so that a change is noticed."""
    entries: _Entries = {}
    for member in _with_file_sets(site):
        name = member.name
        if isinstance(member, NetworkFiles):
            # Joined files get a fixed name, so that both versions have the same key.
            name = posixpath.join(member.root, NETWORK_FILES)
        entries[file_key(site, name)] = member

    for member, problem in _unused_files(site, used=_member_names(entries)):
        key = file_key(site, member.name)
        entries[key] = InputFile(name=key, member=member, status=FileStatus.UNUSED, problem=problem)
    return entries


def _member_names(entries: _Entries) -> set[str]:
    """Return the names of some entries, and of the files that are joined in them."""
    names = set()
    for entry in entries.values():
        names.add(entry.name)
        if isinstance(entry, NetworkFiles):
            names.update(name for name, _ in entry.starts)
    return names


def _unused_files(site: Site, used: set[str]) -> Iterator[tuple[Member, str]]:
    """Yield each file whose settings the model does not use, with the reason."""
    selected = site.selection.members
    selected_names = {member.name for member in selected}
    # The running state of a host stands for its network files and its kernel settings.
    hosts_with_state = {member.host for member in selected if RUNNING_STATE.name in member.platforms}
    superseded = {file.name for file in network_files(site.inputs.members) if file.host in hosts_with_state}

    for member in site.inputs.members:
        is_setting = member.kind is MemberKind.CONFIGURATION or member.name in selected_names
        is_covered = member.name in used or member.name in superseded
        if is_setting and not is_covered and not is_compared_separately(member):
            yield member, "the model does not use this file"
    for member in site.inputs.members:
        if is_sysctl(member) and member.host not in hosts_with_state:
            # The file is reduced to this one setting, so that it differs only if the setting changes.
            state = "on" if _FILTERS_BRIDGED.search(member.text()) else "off"
            yield member.with_text(state), "the effect of bridge-nf-call-iptables is not evaluated"
    for gap in _unreadable(site):
        unread = Member(name=gap.name, opener=partial(_fail, gap.reason))
        yield (unread.with_text(f"a link to {gap.link_target}") if gap.link_target else unread), gap.reason


def _with_file_sets(site: Site) -> Iterator[Member]:
    """Yield the selected files. The network files that share a folder are joined, as those of a host are."""
    members_by_folder: dict[str, list[Member]] = {}
    for member in site.selection.members:
        root = _file_set_root(member)
        if root is not None and _is_host_file(site.parse(member)):
            members_by_folder.setdefault(root, []).append(member)
        elif not is_compared_separately(member):
            yield member
    for root, members in members_by_folder.items():
        yield join_network_files(root, sorted(members, key=lambda member: member.name))


def _file_set_root(member: Member) -> str | None:
    """Return the folder whose network files belong together, or None if a file is not part of such a set."""
    # The output of a command and a file that the user has named are separate inputs.
    if member.command or member.is_named:
        return None
    if isinstance(member, NetworkFiles):  # These files have already been joined.
        return None
    match = _FILE_SET.fullmatch(member.name)
    return match["root"] if match else None


def _is_host_file(file: InputFile) -> bool:
    """Return whether a file is part of a host's configuration. A drop-in file is too short to recognise."""
    if file.status is FileStatus.UNREADABLE or file.is_switch or file.evidence.rules:
        return False
    if file.configurations:
        return True
    # An unrecognised YAML file may belong to any program, whereas the other names indicate a network file.
    return not file.member.name.endswith(".yaml")


def _fail(reason: str) -> NoReturn:
    """Stand in for the opener of an unreadable file, which therefore never counts as unchanged."""
    raise InputFileError(reason)
