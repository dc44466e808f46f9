"""The archive that ``mcast collect`` writes for each node."""

from __future__ import annotations

import io
import itertools
import json
import os
import re
import tarfile
import threading
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import multicast_harness
from _mcast.errors import reporting_write_errors
from _mcast.files import replacing
from .items import Item

WRITING = threading.Lock()
"""Held while an archive is written, so that nodes with the same name get different files."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Collection:
    """The files and command output that were collected from one node."""

    host: str
    time: datetime
    items: tuple[Item, ...]


def write_archive(collection: Collection, folder: Path) -> Path:
    """Write a new archive that only its owner can read, and return its path. Raises HostError."""
    host = re.sub(r"[^A-Za-z0-9._-]", "_", collection.host)[:100]
    stem = f"mcast-{host}-{collection.time.astimezone(UTC):%Y%m%dT%H%M%SZ}"
    with WRITING:
        names = itertools.chain([stem], (f"{stem}-{number}" for number in itertools.count(2)))
        name = next(name for name in names if not os.path.lexists(folder / f"{name}.tar.gz"))
        path = folder / f"{name}.tar.gz"
        with reporting_write_errors(path, option="-o DIR"), replacing(path) as file:
            Path(file.name).chmod(0o600)
            with tarfile.open(name, "w:gz", file, compresslevel=6) as archive:
                for member, text in _members(collection).items():
                    _add(archive, f"{name}/{member}", text, collection.time)
    return path


def _member_path(item: Item) -> str:
    """Return a path inside the archive's top folder, even if the node reported an unsafe file name."""
    return "/".join("_" if part in ("", ".", "..") else part for part in item.path.split("/"))


def _members(collection: Collection) -> dict[str, str]:
    manifest = {
        "format": "mcast-collect",
        "version": 1,
        "host": collection.host,
        "collected_at": collection.time.isoformat(timespec="seconds"),
        "tool_version": multicast_harness.__version__,
        "items": [
            {
                "path": _member_path(item),
                **({"file": item.file} if item.file else {"command": item.command}),
                "status": item.status,
                "detail": item.detail,
                **({"error": item.error} if item.error else {}),
            }
            for item in collection.items
        ],
    }
    contents = {_member_path(item): item.text for item in collection.items if item.text is not None}
    return {"manifest.json": json.dumps(manifest, indent=1) + "\n", **contents}


def _add(archive: tarfile.TarFile, name: str, text: str, time: datetime) -> None:
    data = text.encode("utf-8", "surrogateescape")
    member = tarfile.TarInfo(name)
    member.size, member.mtime, member.mode = len(data), int(time.timestamp()), 0o600
    archive.addfile(member, io.BytesIO(data))
