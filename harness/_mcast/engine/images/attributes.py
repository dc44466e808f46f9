"""Record the file attributes of an image that a lab in virtual time has to restore.

An ordinary user cannot give files to other users, and the guest kernel cannot read the capabilities of the
host's files. The record is stored beside the root file system. It omits the ordinary files of root.
"""

import json
import os
import stat
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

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
