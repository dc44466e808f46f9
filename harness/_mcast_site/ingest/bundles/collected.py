"""Reads the archives that ``mcast collect`` writes."""

import json
from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import datetime

from _mcast.net.addresses import try_parse
from _mcast.secrets import redact
from _mcast.terminal import escape_name
from _mcast_site.collect.commands import LISTINGS
from _mcast_site.model.scripts.startup_lines import SYSCTL_CONF, SYSCTL_LINK, is_sysctl_file
from .catalogue import file_kind
from .limits import InputFileError
from .model import Inputs, Member, MemberKind, Snapshot, Unread
from .names import host_name

FORMAT = "mcast-collect"
MANIFEST = "manifest.json"
_VERSION = 1
_KERNEL_LOG = "logs/kernel.log"
_MAX_DETAIL = 200
_KERNEL_STATE = "state/"
_IGNORED = tuple(f"commands/{name}" for name, listing in LISTINGS.items() if listing.ignored)
_FOLDERS = {"logs": MemberKind.LOG, "commands": MemberKind.OUTPUT, "probes": MemberKind.OUTPUT}
_REASONS = {
    "truncated": "the collector kept only a part of this item",
    "failed": "the command failed on the node",
    "unreadable": "the collector could not read this item",
}


def is_manifest(member: Member) -> bool:
    """Return whether a file is the manifest of a collected archive, even if it is damaged."""
    if member.name.rpartition("/")[2] != MANIFEST:
        return False
    with member.open() as stream:
        return f'"{FORMAT}"'.encode() in stream.read(1 << 20)


def read_collected(root: str, manifest: Member, files: Mapping[str, Member], *, is_whole: bool) -> Inputs:
    """Assign the files of a collected archive, keyed by their paths in the archive, to the archive's host.

    ``is_whole`` is false if the user selected only some files from an extracted archive.
    """
    header, items = _parse_manifest(manifest)
    snapshot = Snapshot(
        name=root,
        format=FORMAT,
        host=host_name(header.get("host", "")),
        collected_at=try_parse(datetime.fromisoformat, header.get("collected_at", "")),
        absent=frozenset(_command(item) for item in items if item.get("status") == "absent"),
        has_sysctl_link=_has_sysctl_link(files),
    )
    listed = {item.get("path", ""): item for item in items}
    members = [
        _member(member, path, listed.get(path, {}), snapshot)
        for path, member in files.items()
        if path != MANIFEST and _is_usable(listed.get(path, {}), member)
    ]
    # A replica reports the gaps in its own items, and the diagnosis does not miss an output that it ignores.
    expected = [item for item in items if not item.get("path", "").startswith((_KERNEL_STATE, *_IGNORED))]
    gaps = _gaps(snapshot, [item for item in expected if is_whole or item.get("path") in files], files)
    # A sysctl file must not be mistaken for a listing of the present values.
    others = [member for member in members if not is_sysctl_file(member.path)]
    return Inputs(
        members=tuple(member for member in others if not member.item.startswith(_KERNEL_STATE)),
        unparsed=_sysctl_files(members, snapshot),
        kernel_state=tuple(member for member in members if member.item.startswith(_KERNEL_STATE)),
        snapshots=(snapshot,),
        unread=tuple(gaps),
    )


def _sysctl_files(members: list[Member], snapshot: Snapshot) -> tuple[Member, ...]:
    """Return the sysctl files, without the link through which systemd reads sysctl.conf."""
    files = {member.path: member for member in members if is_sysctl_file(member.path)}
    if snapshot.has_sysctl_link:
        files.pop(SYSCTL_LINK, None)
    return tuple(files.values())


def _has_sysctl_link(files: Mapping[str, Member]) -> bool:
    """Return whether an archive has a copy of sysctl.conf in sysctl.d. The collector follows links."""
    original, copy = (files.get(f"files{path}") for path in (SYSCTL_CONF, SYSCTL_LINK))
    return original is not None and copy is not None and original.text() == copy.text()


def _parse_manifest(manifest: Member) -> tuple[dict[str, str], list[dict[str, str]]]:
    """Return the string fields of the manifest and of each manifest entry."""
    try:
        data = json.loads(manifest.text())
        version, header, items = data["version"], _strings(data), list(map(_strings, data["items"]))
    except (ValueError, KeyError, TypeError, AttributeError, RecursionError) as error:
        raise InputFileError(f"{manifest.name} is not a valid manifest; run mcast collect again") from error
    if version != _VERSION:
        raise InputFileError(
            f"{manifest.name} has an archive format other than version {_VERSION}; upgrade mcast to read it"
        )
    return header, items


def _strings(data: Mapping[str, object]) -> dict[str, str]:
    return {key: escape_name(value) for key, value in data.items() if isinstance(value, str)}


def _command(item: Mapping[str, str]) -> str:
    return item.get("command") or (f"cat {item['file']}" if item.get("file") else "")


def _is_usable(item: Mapping[str, str], member: Member) -> bool:
    """Return False for the empty output of a failed command, which could be mistaken for an empty listing."""
    return member.size > 0 or item.get("status", "ok") == "ok"


def _member(member: Member, item: str, listed: Mapping[str, str], snapshot: Snapshot) -> Member:
    folder = item.partition("/")[0]
    path = listed.get("file") or (item.removeprefix(folder) if folder == "files" else "")
    kind = member.kind if member.kind is MemberKind.CAPTURE else _kind(folder, path)
    command = _command(listed) or (f"cat {path}" if path else "")
    return replace(
        member, kind=kind, host=snapshot.host, command=command, path=path, item=item, snapshot=snapshot
    )


def _kind(folder: str, path: str) -> MemberKind:
    if folder == "files":
        return file_kind(path) or (MemberKind.CONFIGURATION if "/etc/" in path else MemberKind.OUTPUT)
    return _FOLDERS.get(folder, MemberKind.OTHER)


def _gaps(snapshot: Snapshot, items: list[dict[str, str]], files: Mapping[str, Member]) -> Iterator[Unread]:
    for item in items:
        status, path = item.get("status", ""), item.get("path", "")
        if status == "absent" or (status == "ok" and path in files):
            continue
        detail = redact(item.get("detail", ""))[:_MAX_DETAIL]
        if status == "ok":
            status, reason = "unreadable", "the manifest lists this item, but the archive does not contain it"
        else:
            reason = _REASONS.get(status, _REASONS["unreadable"]) + (f": {detail}" if detail else "")
        name = f"{snapshot.name}/{path or _command(item)}"
        yield Unread(
            name=name,
            reason=reason,
            status=status,
            host=snapshot.host,
            command=_command(item),
            detail=detail,
            # The archives of earlier releases have no error key.
            has_timed_out=item.get("error") == "timeout" or detail.startswith("timed out"),
            is_log=_FOLDERS.get(path.partition("/")[0]) is MemberKind.LOG,
            is_kernel_log=path == _KERNEL_LOG,
        )
