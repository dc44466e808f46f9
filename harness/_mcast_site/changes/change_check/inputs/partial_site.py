"""Complete a folder that contains only the files that differ from OLD."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast_site.ingest.bundles import Inputs, Member
from _mcast_site.ingest.bundles.service_files import all_files
from _mcast_site.ingest.cluster_inputs.config_copies import choose_cluster
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.host_inputs import CLUSTER_FILES
from _mcast_site.ingest.load import Site


def complete_site(part: Site, old: Site) -> Site:
    """Return a site with the files of ``part``, and with the files of OLD that they do not replace."""
    keys: dict[str, str] = {}
    replaced_names: set[str] = set()
    for member, old_member in _replacements(part, old):
        keys.setdefault(member.name, file_key(old, old_member.name))
        replaced_names.add(old_member.name)
    # A paste is replaced as a whole, even if its new version has fewer devices.
    new_files = {file_key(part, member.whole.name) for member in part.inputs.members}
    for member in old.inputs.members:
        if file_key(old, member.whole.name) in new_files:
            replaced_names.add(member.name)
    inputs = _merged_inputs(part, old, replaced_names)
    return replace(part, inputs=inputs, arguments=(*part.arguments, *old.arguments), file_keys=keys)


def _merged_inputs(part: Site, old: Site, replaced_names: set[str]) -> Inputs:
    """Return the inputs of ``part``, together with the files and archives of OLD that remain valid."""
    # A new archive of a host replaces its whole old archive.
    archived_hosts = {snapshot.host for snapshot in part.inputs.snapshots}
    old_snapshots = {}
    for old_snapshot in old.inputs.snapshots:
        if old_snapshot.host not in archived_hosts:
            old_snapshots[old_snapshot.host] = old_snapshot
    old_kernel_state = [member for member in old.inputs.kernel_state if member.host not in archived_hosts]

    # The files of one host are read together only if they share an archive or a root folder.
    members = []
    for member in part.inputs.members:
        snapshot = member.snapshot or old_snapshots.get(member.host)
        members.append(replace(member, snapshot=snapshot))
    roots = _root_folders(part)

    unparsed = list(part.inputs.unparsed)
    parsed_names = {member.name for member in old.inputs.members}
    for member in _kept_files(old, replaced_names, archived_hosts):
        if member.name in parsed_names:
            members.append(_in_root_folder(member, roots))
        else:
            unparsed.append(_in_root_folder(member, roots))

    return replace(
        part.inputs,
        members=tuple(members),
        unparsed=tuple(unparsed),
        snapshots=(*part.inputs.snapshots, *old_snapshots.values()),
        kernel_state=(*part.inputs.kernel_state, *old_kernel_state),
        unrelated=(*part.inputs.unrelated, *old.inputs.unrelated),
        unrelated_unread=old.inputs.unrelated_unread,
    )


def _root_folders(site: Site) -> dict[str, str]:
    """Return the folder that holds the unarchived files of each host."""
    roots = {}
    for member in site.inputs.members:
        if member.host and member.path and member.snapshot is None:
            roots[member.host] = member.name.removesuffix(member.path)
    return roots


def _kept_files(old: Site, replaced: set[str], archived: set[str]) -> Iterator[Member]:
    """Yield the files of OLD that neither a new file nor a new archive of their host replaces."""
    for member in all_files(old.inputs):
        is_in_replaced_archive = member.snapshot is not None and member.host in archived
        if member.name not in replaced and not is_in_replaced_archive:
            yield member


def _in_root_folder(member: Member, roots: dict[str, str]) -> Member:
    """Move an unarchived file to the folder that holds the changed files of its host, if there is one."""
    if member.snapshot is None and member.path and member.host in roots:
        return replace(member, name=roots[member.host] + member.path)
    return member


def _replacements(part: Site, old: Site) -> Iterator[tuple[Member, Member]]:
    """Yield each file of a folder with the files of OLD that it replaces, the closest match first."""
    earlier_members = list(all_files(old.inputs))
    for member in all_files(part.inputs):
        for earlier in earlier_members:
            has_same_path = member.path and (member.host, member.path) == (earlier.host, earlier.path)
            if has_same_path or file_key(part, member.name) == file_key(old, earlier.name):
                yield member, earlier
    yield from _replacements_by_content(part, old, earlier_members)


def _replacements_by_content(
    part: Site, old: Site, earlier_members: list[Member]
) -> Iterator[tuple[Member, Member]]:
    """Yield the replaced files of the switches and of the cluster, whose new files can have any name."""
    # The files are read from copies of the sites, so that the originals cache no selection.
    old_files = replace(old).files
    old_cluster_file = choose_cluster(old_files)
    for file in replace(part).files:
        if file.cluster is not None and old_cluster_file is not None:
            # One new cluster configuration replaces the copies of all nodes.
            copies = [old_file.member for old_file in old_files if old_file.cluster is not None]
            copies += [earlier for earlier in earlier_members if earlier.path in CLUSTER_FILES]
            for earlier in (old_cluster_file.member, *copies):
                yield file.member, earlier
        if file.is_switch and file.hosts:
            # The file of a switch replaces the old files that have the same host names.
            for old_file in old_files:
                if old_file.hosts == file.hosts:
                    yield file.member, old_file.member
