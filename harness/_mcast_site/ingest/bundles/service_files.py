"""Recognise the files of Ceph, firewalld and the Proxmox VE firewall, by their names and folders."""

import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from .limits import InputFileError
from .model import Inputs, Member

PROXMOX_FILE = re.compile(
    r"(?:/nodes/(?P<node>[^/]+)/)?(?P<kind>(?:cluster|host)\.fw|(?:zones|vnets)\.cfg)$"
    r"|(?P<guest>[^/]+)(?<!cluster)(?<!host)\.fw$"
)
"""Matches the firewall and SDN files of Proxmox VE."""
_CEPH_FILE = re.compile(r"(?:^|[/._-])ceph\.conf$")
_FIREWALLD_FILE = re.compile(
    r"(?:^|(?<!/lib)/)firewalld/(?P<item>firewalld\.conf"
    r"|(?:direct|lockdown-whitelist|(?:zones|services|ipsets|policies)/[^/]+)\.xml)$"
)
_PROXMOX_SERVICE_FILE = re.compile(
    r"(?:\.fw|(?:^|/)(?:datacenter|storage|ha/resources)\.cfg|/(?:qemu-server|lxc)/\d+\.conf)$"
)
_CONFIRMATIONS = {
    _CEPH_FILE: ("/etc/(?:ceph/|pve/|[^/]+$)", r"^\s*(?:mon|public|cluster)[ _](?:host|network)\s*="),
    re.compile(r"\.fw$"): ("/etc/pve/", r"(?i)^\[(?:options|rules|ipset|aliases|group)\b"),
    re.compile(r"(?:zones|vnets|storage)\.cfg$"): ("/etc/pve/", r"^\w+: \S+\n[ \t]+\w"),
    re.compile(r"datacenter\.cfg$"): ("/etc/pve/", r"^migration:"),
    re.compile(r"/(?:qemu-server|lxc)/\d+\.conf$"): ("/etc/pve/", r"^net\d+:"),
    re.compile(r"/fstab$"): ("/etc/fstab$", r"^\S+\s+/\S*\s+(?:nfs4?|cifs|ceph|glusterfs)\s"),
    re.compile(r"/exports$"): ("/etc/exports$", r"^/\S*\s+\S+\(r[ow]\b"),
    re.compile(r"/(?:ufw|shorewall6?|firewalld)/"): (
        "/etc/(?:ufw|shorewall6?|firewalld)/",
        r"^(?:<\?xml|<zone\b|DefaultZone=|\*filter)",
    ),
}
"""For each name that implies a type: its usual place in /etc, and the content that confirms it elsewhere."""


def etc_path(member: Member) -> str:
    """Return the path of a file on its host, or an empty string if it is not below /etc."""
    _, separator, path = (member.path or member.name).rpartition("/etc/")
    return separator + path if separator else ""


def typed_name(member: Member) -> str:
    """Return the name that shows a file's type, or an empty string if its folder and content contradict it.

    For example, /etc/modules-load.d/ceph.conf is a list of modules.
    """
    name, path = member.path or member.name, etc_path(member)
    for pattern, (place, content) in _CONFIRMATIONS.items():
        if pattern.search(path) and not re.match(place, path):
            with suppress(InputFileError):
                return name if re.search(content, member.text(), re.MULTILINE) else ""
    return name


def typed_base_name(member: Member) -> str:
    """Like ``typed_name``, but without the folders."""
    return posixpath.basename(typed_name(member))


def is_proxmox_file(member: Member) -> bool:
    """Return whether an input file holds firewall rules, SDN zones or VNets of Proxmox VE."""
    return PROXMOX_FILE.search(typed_name(member)) is not None


def is_ceph_file(member: Member) -> bool:
    """Return whether a file is a ceph.conf."""
    return _CEPH_FILE.search(typed_name(member)) is not None


def firewalld_item(name: str) -> str:
    """Return the path of a file relative to /etc/firewalld, or an empty string for any other file."""
    match = _FIREWALLD_FILE.search(name)
    return match["item"] if match else ""


def service_of(member: Member) -> str:
    """Return "Ceph" or "firewalld" if a file configures that service, or else an empty string."""
    if is_ceph_file(member):
        return "Ceph"
    return "firewalld" if firewalld_item(typed_name(member)) else ""


def is_proxmox_service_file(member: Member) -> bool:
    """Return whether a file configures the firewall, the datacenter, the storage or a guest of Proxmox VE.

    The needs of a cluster depend on these files, but the diagnosis rules and scenarios omit them.
    """
    return _PROXMOX_SERVICE_FILE.search(typed_name(member)) is not None


def all_files(inputs: Inputs) -> Iterator[Member]:
    """Yield the members and the unparsed files, each with the snapshot that contains it."""
    yield from inputs.members
    for member in inputs.unparsed:
        roots = (
            snapshot
            for snapshot in inputs.snapshots
            if member.name.startswith((f"{snapshot.name}/", f"{snapshot.name}["))
        )
        snapshot = member.snapshot or next(roots, None)
        yield replace(member, snapshot=snapshot, host=snapshot.host) if snapshot else member
