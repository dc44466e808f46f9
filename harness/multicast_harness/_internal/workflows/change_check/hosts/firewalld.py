"""Compare the files of firewalld before and after a change."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from multicast_harness._internal.ingest.configs.linux.decisions import UNKNOWN_ZONE
from multicast_harness._internal.ingest.configs.linux.firewalld import compile_firewalld
from multicast_harness._internal.ingest.configs.linux.firewalld_files import find_syntax_error
from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.ingest.draft.nodes import known_nodes
from multicast_harness._internal.ingest.file_keys import file_key
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.ingest.service_inputs import FirewalldFolder, firewalld_guess
from multicast_harness._internal.workflows.change_check.hosts.compiled_firewalls import changed_rules
from multicast_harness._internal.workflows.change_check.hosts.proxmox_inputs import Finding, changed_problems
from multicast_harness._internal.workflows.change_check.line_diff import SettingChange, Unverified
from multicast_harness._internal.workflows.change_check.pairing import DevicePair

_ONE_SIDED = "only one version has files of firewalld for this host, so the other version's rules are unknown"


def firewalld_findings(old: Site, new: Site, nodes: tuple[str, ...] | None) -> Iterator[Finding]:
    """Yield the losses, the unverified lines and the assumptions for each copy of /etc/firewalld.

    ``nodes`` has the same meaning as in ``firewall_findings``.
    """
    before, after = _folders(old), _folders(new)
    for key, folder in (before | after).items():
        if key in before and key in after:
            yield from _compare_folders(before[key], after[key], old, new, nodes)
        else:
            yield Unverified(file=folder.files[0].name, reason=_ONE_SIDED, is_new_file=key in after)


def _compare_folders(
    old_folder: FirewalldFolder,
    new_folder: FirewalldFolder,
    old: Site,
    new: Site,
    nodes: tuple[str, ...] | None,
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

    added_zones = _added_interfaces(old_folder.configuration(old.hosts), new_zones)
    if added_zones:
        # An added interface had no traffic to lose, so it is compared within its new zone.
        zones = dict(old_zones or {})
        zones.update(added_zones)
        old_firewall = compile_firewalld(old_folder.files, zones)
    node = new_folder.owner(known_nodes(new.hosts, new.cluster))
    host = node or new_folder.host or "the host"
    yield from changed_rules(host, old_firewall, new_firewall, nodes, is_simulated=False)
    yield firewalld_guess(new_folder.files, new_zones)


def is_compared_zone(change: SettingChange, pair: DevicePair, new: Site) -> bool:
    """Return whether a changed line selects a zone whose rules ``firewalld_findings`` compares."""
    if change.setting.note != UNKNOWN_ZONE:
        return False
    host = pair.old if change.kind == "removed" else pair.new
    has_zone = any(interface in host.device.zones for interface in change.setting.subjects)
    if not has_zone:
        return False
    # The rules are compared only if the input has the host's copy of /etc/firewalld.
    return any(folder.configuration(new.hosts) is pair.new for folder in new.firewalld)


def _added_interfaces(old: Configuration | None, new_zones: Mapping[str, str] | None) -> dict[str, str]:
    """Return the zones of the interfaces that the old configuration of a host lacks."""
    if old is None or new_zones is None:
        return {}
    return {name: zone for name, zone in new_zones.items() if name not in old.device.network.interfaces}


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
