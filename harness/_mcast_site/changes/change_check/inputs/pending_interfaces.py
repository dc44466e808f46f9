"""Apply the pending files of Proxmox VE, and find the changes that the next boot may overwrite.

At boot, Proxmox VE moves interfaces.new over interfaces, and host.fw.new over host.fw.
"""

import posixpath
import re
from collections.abc import Iterator, Mapping
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast.config.etc_hosts import HOSTS_FILE
from _mcast_site.ingest.address_references import lines_matching
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import etc_path
from _mcast_site.ingest.file_parser import digest_of
from _mcast_site.ingest.host_systems import INTERFACES, is_proxmox
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.service_inputs import read_text
from ..line_diff import EndangeredNeed, Unverified

_SUFFIX = ".new"
PENDING_INTERFACES = INTERFACES + _SUFFIX
_INSTALLED_AT_BOOT = re.compile(rf"(?:{INTERFACES}|/etc/pve/.+/host\.fw)\.new")
_MANAGES_HOSTS = re.compile(r"manage_etc_hosts\W+(?:as )?(?:true|yes|on|template)\b", re.IGNORECASE)
_Files = Mapping[tuple[str, str], Member]
"""The files of a site, by their host and their path."""


def apply_pending_interfaces(old: Site, new: Site) -> tuple[Site, Site]:
    """Return OLD as it runs today, and NEW as it will boot.

    A pending file is set aside if the change also edits the file that it would replace.
    """
    if not any(map(_is_installed_at_boot, (*old.inputs.members, *new.inputs.members))) or not is_proxmox(new):
        return old, new
    today, planned = _files(old), _files(new)
    members, guesses = list(new.inputs.members), list(new.inputs.guesses)
    unrelated = list(new.inputs.unrelated)
    for pending in filter(_is_installed_at_boot, new.inputs.members):
        path = etc_path(pending).removesuffix(_SUFFIX)
        current, earlier = planned.get((pending.host, path)), today.get((pending.host, path), pending)
        members.remove(pending)
        if current and current in members and read_text(current) in {read_text(earlier), read_text(pending)}:
            members[members.index(current)] = current.with_text(read_text(pending))
            name = posixpath.basename(path)
            reason = f"this file is evaluated in place of {name}, which it replaces at the next boot"
            guesses.append(AssumptionCode.INPUT_CHOICE.assumption(file=pending.name, reason=reason))
        else:
            unrelated.append(pending)
    running = tuple(member for member in old.inputs.members if not _is_installed_at_boot(member))
    booted = replace(new.inputs, members=tuple(members), unrelated=tuple(unrelated), guesses=tuple(guesses))
    return replace(old, inputs=replace(old.inputs, members=running)), replace(new, inputs=booted)


def overwritten_changes(old: Site, new: Site) -> Iterator[Unverified]:
    """Yield a doubt for each file that may replace a changed file, or that lets cloud-init replace it."""
    before, after = _files(old), _files(new)
    for (host, path), file in after.items():
        if path.endswith(_SUFFIX):
            replaced = host, path.removesuffix(_SUFFIX)
            name = posixpath.basename(replaced[1])
            if _is_installed_at_boot(file) and is_proxmox(new):
                reason = f"the next boot installs this file, and discards the changes to {name}"
                yield Unverified(
                    file=file.name, reason=reason, remedy="make the change in one of the two files"
                )
            elif _is_changed(replaced, before, after) and digest_of(file) != digest_of(after[replaced]):
                reason = f"this file may be a pending version of {name}, and lacks its changes"
                yield Unverified(file=file.name, reason=reason, remedy="update or remove the pending file")
        elif path == HOSTS_FILE and _is_changed((host, path), before, after):
            yield from _cloud_init_doubts(host, before, after)


def _cloud_init_doubts(host: str, before: _Files, after: _Files) -> Iterator[Unverified]:
    """Yield the setting with which cloud-init writes /etc/hosts from an unchanged template at each boot."""
    own = {path: file for (owner, path), file in after.items() if owner == host}
    templates = [path for path in own if path.startswith("/etc/cloud/templates/hosts.")]
    if "/etc/cloud/cloud-init.disabled" in own or any(
        _is_changed((host, path), before, after) for path in templates
    ):
        return
    places = []
    for path, file in own.items():
        if path.startswith("/etc/cloud/cloud.cfg"):
            places += [(file.name, line) for line in lines_matching(file, _MANAGES_HOSTS)]
    # The setting may come from the data source. A comment in the generated file then quotes it.
    for line, text in enumerate(own[HOSTS_FILE].lines(), 1):
        if _MANAGES_HOSTS.search(text):
            places.append((own[HOSTS_FILE].name, line))
    for name, line in places[:1]:
        reason = "cloud-init rewrites /etc/hosts at each boot, and discards the changes to it"
        remedy = "change the template in /etc/cloud/templates too, or turn manage_etc_hosts off"
        yield EndangeredNeed(file=name, line=line, reason=reason, remedy=remedy, needs_input=True)


def _is_installed_at_boot(member: Member) -> bool:
    return _INSTALLED_AT_BOOT.fullmatch(etc_path(member)) is not None


def _is_changed(key: tuple[str, str], before: _Files, after: _Files) -> bool:
    return key in before and key in after and digest_of(before[key]) != digest_of(after[key])


def _files(site: Site) -> _Files:
    # A partial site has the unrelated files of both versions. Those of NEW come first, and take precedence.
    members = (*reversed(site.inputs.unrelated), *site.inputs.members)
    return {(member.host, etc_path(member)): member for member in members}
