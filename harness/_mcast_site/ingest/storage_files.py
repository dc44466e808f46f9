"""Read the servers of the network storage in storage.cfg and fstab, and their clients in exports."""

import re
from collections.abc import Iterator
from contextlib import suppress
from ipaddress import IPv4Network, IPv6Network
from typing import NamedTuple

from _mcast.net.addresses import parse_network
from ..model.ceph import DAEMON_PORTS, MONITOR_PORTS
from .address_references import setting_files
from .bundles import Inputs, Member
from .bundles.service_files import typed_base_name
from .service_inputs import read_text

_PORTS = {"nfs": 2049, "nfs4": 2049, "cifs": 445, "iscsi": 3260, "pbs": 8007}
_SECTION = re.compile(r"^(?P<kind>\w+): (?P<name>.*)(?P<body>(?:\n[ \t#].*)*)", re.MULTILINE)
_OPTION = re.compile(r"^[ \t]+(\S+)[ \t]*(.*?)[ \t]*$", re.MULTILINE)
_MOUNT = re.compile(
    r"\s*(?://)?(?P<server>[\w.-]+|\[[\w:]+\]):?(?P<path>/\S*)\s+(?P<name>\S+)\s+(?P<kind>\S+)"
    r"\s*(?P<options>\S*)"
)
_WITH_PORT = re.compile(r"(\[.*\]|[^:]*):(\d{1,5})")
_UNRELATED_OPTIONS = frozenset({"content", "prune-backups", "maxfiles", "max-protected-backups"})
_MOUNT_TUNING = re.compile(
    r"defaults|hard|no(?:dir)?atime|relatime|nconnect=(?:[1-9]|1[0-6])|[rw]size=[1-9]\d{4,6}"
)
_DRBD_FILE = re.compile(r"/drbd\.(?:conf|d/[^/]+\.res)$")
_DRBD_ADDRESS = re.compile(r"\baddress (?:ipv[46] )?([\d.]+|\[[\w:]+\]):(\d{1,5})")
_LOCAL_KINDS = frozenset({"dir", "lvmthin", "zfspool", "btrfs"})
NFS_PORT = _PORTS["nfs"]
RPCBIND_PORT = 111
_MOUNTD_PORTS = (20048, 635, 892, 32767, 45000)
"""The usual fixed ports of mountd, and a sample of its random ports."""
_FURTHER_PORTS = {
    "rbd": (MONITOR_PORTS[1:], DAEMON_PORTS[:1]),
    "cephfs": (MONITOR_PORTS[1:], DAEMON_PORTS[:1]),
    "glusterfs": ((49152,),),
    "zfs": ((22,),),
}
_PROXMOX_PORTS = _PORTS | {
    "rbd": MONITOR_PORTS[0],
    "cephfs": MONITOR_PORTS[0],
    "glusterfs": 24007,
    "zfs": 3260,
    "iscsidirect": 3260,
}


class StorageServer(NamedTuple):
    """The name or address of a server, and its TCP port. ``nodes`` is empty if all nodes use it."""

    host: str
    port: int
    nodes: tuple[str, ...]
    file: str
    line: int
    name: str
    """The ID of the storage, or its mount point."""
    path: str
    """The exported directory, if there is one."""
    further_ports: tuple[tuple[int, ...], ...] = ()
    """The possible TCP ports of each further service that the storage needs."""


class Export(NamedTuple):
    """One client of an exported directory. ``network`` is None for a name, a wildcard or a netgroup."""

    path: str
    client: str
    network: IPv4Network | IPv6Network | None
    options: frozenset[str]


class _Entry(NamedTuple):
    """A storage, and its settings that no check evaluates. An unknown line has no kind and no name."""

    kind: str
    name: str
    settings: str


def read_storage_servers(inputs: Inputs) -> Iterator[StorageServer]:
    """Yield the enabled servers."""
    for member in setting_files(inputs):
        name = typed_base_name(member)
        if name == "storage.cfg":
            yield from _proxmox_servers(member)
        elif name == "fstab":
            yield from _mounted_servers(member)


def _proxmox_servers(member: Member) -> Iterator[StorageServer]:
    text = read_text(member)
    for section in _SECTION.finditer(text):
        options = dict(_OPTION.findall(section["body"]))
        kind = section["kind"]
        if kind not in _PROXMOX_PORTS or options.get("disable", "0") != "0":
            continue
        hosts = options.get("server") or options.get("portal") or options.get("monhost", "")
        if not hosts and kind not in _PORTS:
            continue  # The nodes themselves run Ceph.
        for written in re.split(r"[\s,;]+", hosts.partition("#")[0].strip()):
            endpoint = _WITH_PORT.fullmatch(written)
            host, port = endpoint.groups() if endpoint else (written, "")
            with suppress(ValueError):  # an invalid port
                server = StorageServer(
                    host=host.strip("[]").lower(),
                    port=int(port or options.get("port") or _PROXMOX_PORTS[kind]),
                    nodes=tuple(filter(None, options.get("nodes", "").split(","))),
                    file=member.name,
                    line=text.count("\n", 0, section.start()) + 1,
                    name=section["name"],
                    path=options.get("export", ""),
                    further_ports=_FURTHER_PORTS.get(kind, ()),
                )
                # Proxmox VE probes a server with showmount, unless the options select version 4.
                yield _with_mount_options(server, options.get("options", ""), default_version="3")


def _with_mount_options(server: StorageServer, text: str, default_version: str) -> StorageServer:
    """Apply the options that select the ports and the version of NFS."""
    options = dict(re.findall(r"(\w+)=(\d{1,5})", text))
    version = options.get("nfsvers") or options.get("vers") or default_version
    if server.port == NFS_PORT and version != "4":
        mountd = int(options.get("mountport", 0))
        server = server._replace(further_ports=((RPCBIND_PORT,), (mountd,) if mountd else _MOUNTD_PORTS))
    return server._replace(port=int(options.get("port", 0)) or server.port)


def _mounted_servers(member: Member) -> Iterator[StorageServer]:
    nodes = (member.host,) if member.host else ()
    for number, line in enumerate(read_text(member).split("\n"), 1):
        mount = _MOUNT.match(line)
        if mount and mount["kind"] in _PORTS:
            host, port = mount["server"].strip("[]").lower(), _PORTS[mount["kind"]]
            server = StorageServer(host, port, nodes, member.name, number, mount["name"], mount["path"])
            yield _with_mount_options(server, mount["options"], default_version="4")


def changes_only_servers(old: Member | None, new: Member) -> bool:
    """Return whether a storage.cfg or fstab only adds or removes storage, or changes servers or tuning."""
    parse = {"storage.cfg": _proxmox_entries, "fstab": _mount_entries}.get(typed_base_name(new))
    if parse is None:
        return False
    before = parse(read_text(old)) if old else set()
    after = parse(read_text(new))
    removed = storage_names(old) - storage_names(new) if old else set()
    if not all(entry.name in removed for entry in before - after):
        return False
    return all(entry.kind in _PROXMOX_PORTS or entry.kind in _LOCAL_KINDS for entry in after - before)


def storage_names(member: Member) -> set[str]:
    """Return the IDs in a storage.cfg, or the mount points of the network storage in an fstab."""
    parse = _mount_entries if typed_base_name(member) == "fstab" else _proxmox_entries
    return {entry.name for entry in parse(read_text(member)) if entry.name}


def _without_tuning(options: str) -> str:
    return ",".join(sorted(option for option in options.split(",") if not _MOUNT_TUNING.fullmatch(option)))


def _proxmox_entries(text: str) -> set[_Entry]:
    """Return the type and the other settings of each storage. A line outside a section has no type."""
    entries = {_Entry("", "", line) for line in _setting_lines(_SECTION.sub("", text))}
    for section in _SECTION.finditer(text):
        ignored = set(_UNRELATED_OPTIONS)
        if section["kind"] in _PORTS:
            ignored |= {"server", "portal", "nodes", "options"}
        lines = [line for line in _setting_lines(section["body"]) if line.split()[0] not in ignored]
        lines.append(_without_tuning(dict(_OPTION.findall(section["body"])).get("options", "")))
        entries.add(_Entry(section["kind"], section["name"], "\n".join(sorted(lines))))
    return entries


def _mount_entries(text: str) -> set[_Entry]:
    entries = set()
    for line in _setting_lines(text):
        mount = _MOUNT.match(line)
        if mount and mount["kind"] in _PORTS:
            settings = f"{mount['path']} {_without_tuning(mount['options'])}"
            entries.add(_Entry(mount["kind"], mount["name"], settings))
        else:
            entries.add(_Entry("", "", line))
    return entries


def _setting_lines(text: str) -> list[str]:
    lines = [" ".join(line.partition("#")[0].split()) for line in text.split("\n")]
    return [line for line in lines if line]


def read_drbd_endpoints(member: Member) -> list[list[tuple[str, int]]]:
    """Return the addresses and TCP ports of each resource in a file of DRBD, or nothing for another file."""
    if not _DRBD_FILE.search(member.path or member.name):
        return []
    resources = []
    for text in re.split(r"\bresource\s", "\n".join(_setting_lines(read_text(member)))):
        endpoints = [(address.strip("[]"), int(port)) for address, port in _DRBD_ADDRESS.findall(text)]
        resources.append(endpoints)
    return resources


def is_exports_file(member: Member) -> bool:
    """Return whether a file lists the directories and clients of an NFS server."""
    return typed_base_name(member) == "exports"


def read_exports(member: Member) -> list[Export]:
    """Parse a file in the format of exports(5)."""
    exports = []
    for line in _setting_lines(read_text(member).replace("\\\n", " ")):
        path, *words = line.split()
        defaults: list[str] = []
        for word in words or ["*"]:
            if word.startswith("-"):
                defaults = word[1:].split(",")
                continue
            client, _, options = word.rstrip(")").partition("(")
            network = parse_network(client)
            exports.append(Export(path.strip('"'), client, network, frozenset(defaults + options.split(","))))
    return exports
