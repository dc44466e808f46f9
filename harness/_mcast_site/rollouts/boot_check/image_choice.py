"""Choose the release and the packages of the image from which the hosts of a site boot.

The release comes from /etc/debian_version, /etc/os-release, the output of pveversion or the apt sources, in
that order. If it is unknown, a change to /etc/sysctl.conf is unverified, because Debian 13 reads that file
only through a link in /etc/sysctl.d.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from _mcast.assumptions import AssumptionCode
from _mcast.engine.images.contents import find_packages
from _mcast.image_sources import ImageSource, SourceKind, parse_source
from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.ingest.host_systems import DEBIAN_RELEASES, host_system
from _mcast_site.ingest.load import Site
from _mcast_site.model.host_settings.tools import Tool
from _mcast_site.model.scripts.boot_files import Reach
from _mcast_site.model.scripts.startup_lines import SYSCTL_CONF
from .control import Scope
from .disks import HostDisks
from .gaps import Gap

_RELEASES = (12, 13)
"""The releases that can be the default. Older hosts and unidentified hosts get the first."""
BASE_PACKAGES = (
    "systemd-sysv",
    "udev",
    "dbus",
    "ifupdown2",
    "corosync",
    "iptables",
    "iptables-persistent",
    "nftables",
    "procps",
    "iputils-ping",
)
"""The packages of every default image. They are fixed, so that most sites share one cached image."""
_CONFLICTS = {"ufw": "iptables-persistent", "ifupdown": "ifupdown2"}
_INIT_PACKAGES = frozenset({"systemd", "systemd-sysv"})


def choose_image(given: str, disks: Mapping[str, HostDisks], site: Site) -> ImageSource:
    """Return the user's image, or else the hosts' release of Debian.

    Debian gets the default packages and those that the files imply, unless the user's list includes systemd.
    """
    newest = max(filter(None, (host_system(site, name).release for name in disks)), default=0)
    release = DEBIAN_RELEASES[min(max(newest, _RELEASES[0]), _RELEASES[-1])]
    source = parse_source(given or f"debian:{release}").resolve(Path())
    if source.kind is not SourceKind.DEBIAN:
        return source
    named = {package.partition("=")[0] for package in source.packages}
    if named & _INIT_PACKAGES:
        return replace(source, installed=True)
    implied: set[str] = set()
    if site.parser.network_tool == Tool.IFUPDOWN:
        implied.update(("ifupdown", "bridge-utils", "ifenslave", "vlan"))
    for host in disks.values():
        implied.update(software.package for software, _ in host.software() if software.package)
    replaced = named | {_CONFLICTS.get(package) for package in implied | named}
    base = [package for package in BASE_PACKAGES if package not in replaced]
    additions = (implied - named).union(source.packages)
    return replace(source, packages=(*base, *sorted(additions)), installed=True)


def release_gaps(given: str, disks: Mapping[str, HostDisks], sites: Sequence[Site]) -> Iterator[Gap]:
    """Yield the changes whose effect depends on a release that the default image may not have."""
    if given:
        return
    for name, host in disks.items():
        old, new = (host_system(site, name) for site in sites)
        if old.release and new.release and old.release != new.release:
            reason = f"{name} changes from Debian {old.release} to {new.release}, but the lab has one release"
            remedy = "check the change with each release, by using --image debian:RELEASE"
            doubt = Unverified(file="", reason=reason, code=AssumptionCode.IMAGE, remedy=remedy)
            yield Gap(doubt, Scope.VERDICT)
        elif SYSCTL_CONF in host.changed and not (old.release or old.has_sysctl_link or new.has_sysctl_link):
            doubt = Unverified(
                file=host.changed[SYSCTL_CONF].name,
                reason=f"Debian 13 does not read this file, and the release of {name} is unknown",
                code=AssumptionCode.IMAGE,
                remedy="move the settings to /etc/sysctl.d, or add each host's /etc/debian_version",
            )
            yield Gap(doubt, Scope.FILES, Reach.NONE, frozenset({doubt.file}), disables=True)


def with_package_advice(gap: Gap, image: ImageSource) -> Gap:
    """Return a gap whose remedy is the option that adds its missing programs, if Debian has them."""
    if not gap.programs or image.kind is not SourceKind.DEBIAN:
        return gap
    index = find_packages(image.location)
    names = (program.rpartition("/")[2] for program in gap.programs)
    packages = {index[name] for name in names if name in index}.difference(image.packages)
    if not packages:
        return gap
    additions = packages.union(image.packages).difference(BASE_PACKAGES)
    option = replace(image, packages=tuple(sorted(additions)), installed=False)
    return replace(gap, doubt=replace(gap.doubt, remedy=f"use --image {option}"))
