"""Compare the files of firewalld before and after a change."""

from collections.abc import Iterator, Mapping

from _mcast_site.ingest.configs.base.notes import NoteCode
from _mcast_site.ingest.configs.linux.firewalld import compile_firewalld
from _mcast_site.ingest.configs.linux.firewalld_files import find_syntax_error
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.nodes import known_nodes
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.service_inputs import FirewalldFolder, firewalld_guess
from _mcast_site.ingest.site_network.hosts import Host
from ..line_diff import SettingChange, Unverified
from ..losses import Finding
from ..pairing import DevicePair
from .compiled_firewalls import changed_rules
from .interfaces import formerly_unused, predecessors
from .proxmox_inputs import changed_problems

_ONE_SIDED = "only one version has files of firewalld for this host, so the other version's rules are unknown"


def firewalld_findings(old: Site, new: Site) -> Iterator[Finding]:
    """Yield the losses, the unverified lines and the assumptions for each copy of /etc/firewalld."""
    before, after = _folders(old), _folders(new)
    for key, folder in (before | after).items():
        if key in before and key in after:
            yield from _compare_folders(before[key], after[key], old, new)
        else:
            yield Unverified(file=folder.files[0].name, reason=_ONE_SIDED, is_new_file=key in after)


def _compare_folders(
    old_folder: FirewalldFolder, new_folder: FirewalldFolder, old: Site, new: Site
) -> Iterator[Finding]:
    """Yield the findings for the two versions of one host's /etc/firewalld."""
    old_zones = old_folder.zones(old.hosts)
    new_zones = new_folder.zones(new.hosts)
    old_contents = _contents(old_folder)
    if old_zones == new_zones and old_contents == _contents(new_folder):
        return
    changed_files = [file for file in new_folder.files if (file.item, file.text) not in old_contents]
    if any(map(find_syntax_error, changed_files)):
        return  # The change check rejects the file.

    old_firewall = compile_firewalld(old_folder.files, old_zones)
    new_firewall = compile_firewalld(new_folder.files, new_zones)
    yield from changed_problems(old_firewall.problems, new_firewall.problems)

    old_host, new_host = old_folder.configuration(old.hosts), new_folder.configuration(new.hosts)
    if old_host is not None and new_host is not None:
        # The needs check the new traffic of an interface that had no traffic to lose.
        unused = formerly_unused(old_host, new_host)
        zones = _with_inherited_zones(old_zones, old_host, new_host)
        old_firewall = compile_firewalld(old_folder.files, zones, omitted=unused)
        new_firewall = compile_firewalld(new_folder.files, new_zones, omitted=unused)
    node = new_folder.owner(known_nodes(new.hosts, new.cluster))
    host = node or new_folder.host or "the host"
    yield from changed_rules(host, old_firewall, new_firewall, has_cluster=old.cluster is not None)
    yield firewalld_guess(new_folder.files, new_zones)


def is_compared_zone(change: SettingChange, pair: DevicePair, new: Site) -> bool:
    """Return whether a changed line selects a zone whose rules are compared, or for an unused interface."""
    if change.setting.code is not NoteCode.UNKNOWN_ZONE:
        return False
    host = pair.old if change.kind == "removed" else pair.new
    has_zone = any(interface in host.device.zones for interface in change.setting.subjects)
    if not has_zone:
        return False
    if formerly_unused(pair.old, pair.new).issuperset(change.setting.subjects):
        return change.kind == "removed" or _has_rules(pair, new) or not _has_new_link(pair, new)
    return _has_rules(pair, new)


def _has_new_link(pair: DevicePair, new: Site) -> bool:
    """Return whether corosync uses an address that a host gains, so that the rules for it matter."""
    old_host, new_host = (Host(name="", device=version.device) for version in (pair.old, pair.new))
    gained = {str(own.value.ip) for own in new_host.addresses if not old_host.find(own.value.ip)}
    for node in new.cluster.nodes if new.cluster else ():
        if any(new.host_addresses.get(text.lower(), text) in gained for _, text in node.addresses):
            return True
    return False


def _has_rules(pair: DevicePair, new: Site) -> bool:
    """Return whether the input has a host's copy of /etc/firewalld."""
    return any(folder.configuration(new.hosts) is pair.new for folder in new.firewalld)


def _with_inherited_zones(
    zones: Mapping[str, str] | None, old: Configuration, new: Configuration
) -> dict[str, str] | None:
    """Add each new interface that takes over an address to the old zones, in the zone of that address."""
    inherited = {}
    for name, predecessor in predecessors(old, new).items():
        if name not in old.device.network.interfaces and predecessor in old.device.zones:
            inherited[name] = old.device.zones[predecessor]
    return None if zones is None else {**zones, **inherited}


def _folders(site: Site) -> dict[str, FirewalldFolder]:
    """Return the folders of firewalld by the key that pairs their two versions."""
    # Two single files are versions of each other, although each is in its own folder.
    is_single = len(site.given) == 1 and site.given[0].is_named
    folders = {}
    for folder in site.firewalld:
        key = "" if is_single else file_key(site, folder.name)
        folders[key] = folder
    return folders


def _contents(folder: FirewalldFolder) -> list[tuple[str, str]]:
    return [(file.item, file.text) for file in folder.files]
