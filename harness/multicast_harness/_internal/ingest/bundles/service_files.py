"""Recognise the files of Ceph, firewalld and the Proxmox VE firewall, which are identified by their names."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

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


def is_proxmox_file(member: Member) -> bool:
    """Return whether an input file holds firewall rules, SDN zones or VNets of Proxmox VE."""
    return PROXMOX_FILE.search(member.path or member.name) is not None


def is_ceph_file(member: Member) -> bool:
    """Return whether a file is a ceph.conf."""
    return _CEPH_FILE.search(member.path or member.name) is not None


def firewalld_item(name: str) -> str:
    """Return the path of a file relative to /etc/firewalld, or an empty string for any other file."""
    match = _FIREWALLD_FILE.search(name)
    return match["item"] if match else ""


def service_of(member: Member) -> str:
    """Return "Ceph" or "firewalld" if a file configures that service, or else an empty string."""
    if is_ceph_file(member):
        return "Ceph"
    return "firewalld" if firewalld_item(member.path or member.name) else ""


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
