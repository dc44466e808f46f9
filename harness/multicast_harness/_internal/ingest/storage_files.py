"""Read the servers of the network storage in storage.cfg and fstab."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress
from typing import NamedTuple

from .address_references import setting_files
from .bundles import Inputs, Member
from .service_inputs import read_text

_PORTS = {"nfs": 2049, "nfs4": 2049, "cifs": 445, "iscsi": 3260, "pbs": 8007}
_SECTION = re.compile(r"^(?P<kind>\w+): .*(?P<body>(?:\n[ \t#].*)*)", re.MULTILINE)
_OPTION = re.compile(r"^[ \t]+(\S+)[ \t]*(\S*)", re.MULTILINE)
_MOUNT = re.compile(r"\s*(?://)?(?P<server>[\w.-]+):?/\S*\s+\S+\s+(?P<kind>\S+)")


class StorageServer(NamedTuple):
    """The name or address of a server, and its TCP port. ``nodes`` is empty if all nodes use it."""

    host: str
    port: int
    nodes: tuple[str, ...]
    file: str
    line: int


def read_storage_servers(inputs: Inputs) -> Iterator[StorageServer]:
    """Yield the enabled servers, except for those that are given by an IPv6 address."""
    for member in setting_files(inputs):
        name = posixpath.basename(member.path or member.name)
        if name == "storage.cfg":
            yield from _proxmox_servers(member)
        elif name == "fstab":
            yield from _mounted_servers(member)


def _proxmox_servers(member: Member) -> Iterator[StorageServer]:
    text = read_text(member)
    for section in _SECTION.finditer(text):
        options = dict(_OPTION.findall(section["body"]))
        if section["kind"] not in _PORTS or options.get("disable", "0") != "0":
            continue
        host, _, port = options.get("server", options.get("portal", "")).partition(":")
        with suppress(ValueError):  # an IPv6 address
            yield StorageServer(
                host=host.lower(),
                port=int(port or options.get("port") or _PORTS[section["kind"]]),
                nodes=tuple(filter(None, options.get("nodes", "").split(","))),
                file=member.name,
                line=text.count("\n", 0, section.start()) + 1,
            )


def _mounted_servers(member: Member) -> Iterator[StorageServer]:
    nodes = (member.host,) if member.host else ()
    for number, line in enumerate(read_text(member).split("\n"), 1):
        mount = _MOUNT.match(line)
        if mount and mount["kind"] in _PORTS:
            yield StorageServer(mount["server"].lower(), _PORTS[mount["kind"]], nodes, member.name, number)
