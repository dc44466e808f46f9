"""Record the file attributes of an image that a lab in virtual time has to restore.

An ordinary user cannot give files to other users, and the guest kernel cannot read the capabilities of the
host's files. The record is stored beside the root file system. It omits the ordinary files of root.
"""

from __future__ import annotations

import json
import os
import stat
import tarfile
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from multicast_harness._internal.errors import ImageError
from . import trees

CAPABILITIES = "security.capability"
"""The extended attribute that stores a file's capabilities."""
_FILE = "attributes.json"
_SPECIAL_BITS = stat.S_ISUID | stat.S_ISGID


class FileAttributes(NamedTuple):
    """The attributes of one file. ``capabilities`` is the hexadecimal value of the extended attribute."""

    uid: int
    gid: int
    mode: int
    capabilities: str


def read_tree(root: Path) -> dict[str, FileAttributes]:
    """Return the attributes of the files below a folder by name. The current user counts as root."""
    found = {}
    for name, path, status in trees.walk(root, trees.KERNEL_FOLDERS):
        try:
            capabilities = os.getxattr(path, CAPABILITIES, follow_symlinks=False)
        except OSError:
            capabilities = b""
        uid, gid = trees.owner_in_lab(status)
        found[name] = FileAttributes(uid, gid, stat.S_IMODE(status.st_mode), capabilities.hex())
    return found


def read_layers(layers: Iterable[Path], root: Path) -> dict[str, FileAttributes]:
    """Return the attributes in the tar archives that have been extracted, in order, into ``root``."""

    @cache
    def resolve_folder(folder: PurePosixPath) -> Path:
        resolved = trees.resolve(root, folder)
        return Path(folder) if resolved is None else resolved.relative_to(root)

    def resolve(name: str) -> str:
        path = PurePosixPath(name)
        return str(resolve_folder(path.parent) / path.name)

    found: dict[str, FileAttributes] = {}
    for layer in layers:
        for member in _list_members(layer):
            text = member.pax_headers.get(f"SCHILY.xattr.{CAPABILITIES}", "")
            capabilities = text.encode(errors="surrogateescape")
            own = FileAttributes(member.uid, member.gid, stat.S_IMODE(member.mode), capabilities.hex())
            found[resolve(member.name)] = found.get(resolve(member.linkname), own) if member.islnk() else own
    return found


def _list_members(layer: Path) -> list[tarfile.TarInfo]:
    try:
        with tarfile.open(layer) as archive:
            return archive.getmembers()
    except tarfile.TarError as error:
        raise ImageError(f"cannot read the owners of its files: {error}") from error


def record(root: Path, intended: Mapping[str, FileAttributes]) -> bytes:
    """Store the ``intended`` attributes that a guest kernel would not see, and make all files readable.

    Return the record for use in a digest. It is empty if nothing has to be restored.
    """
    lost = {}
    for name, path, status in trees.walk(root, trees.KERNEL_FOLDERS):
        if (file := intended.get(name)) is None:
            continue
        if file.capabilities:
            lost[name] = file
        if os.geteuid() == 0:
            continue
        mode = stat.S_IMODE(status.st_mode)
        readable = mode | stat.S_IRUSR | (stat.S_IXUSR if stat.S_ISDIR(status.st_mode) else 0)
        if readable != mode:
            Path(path).chmod(readable)
        if file.uid or file.gid or file.mode & _SPECIAL_BITS or readable != mode:
            lost[name] = file
    content = json.dumps(lost).encode()
    root.with_name(_FILE).write_bytes(content)
    return content if lost else b""


def is_recorded(root: Path) -> bool:
    """Return whether the owners of an image's files are known."""
    return root.with_name(_FILE).exists()


def load(root: Path) -> dict[str, FileAttributes]:
    """Return the recorded attributes of an image. No name leads through a symbolic link."""
    stored = json.loads(root.with_name(_FILE).read_bytes())
    return {name: FileAttributes(*values) for name, values in stored.items()}
