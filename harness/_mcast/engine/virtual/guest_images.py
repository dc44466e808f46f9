"""Show a lab's images with their owners and file capabilities, once for all nodes of a guest kernel."""

import os
from collections.abc import Iterable, Mapping
from contextlib import chdir
from pathlib import Path

from _mcast.net.sockets import system_calls as kernel
from ..common.guest import HOST_PERMISSIONS
from ..images import attributes
from ..images.prepared import PreparedImage

_SCRATCH = Path("/sys/fs")
"""A folder for temporary mounts, which cannot contain the image cache."""


def restore_attributes(images: Iterable[PreparedImage]) -> None:
    """Cover each image with a view that has its recorded attributes. The host's files do not change."""
    for root in dict.fromkeys(image.root.resolve() for image in images):
        if not attributes.is_recorded(root):
            continue
        if root.parent.stat().st_uid != 0:
            HOST_PERMISSIONS.write_bytes(b"1")
            _give_to_root(root.parent)
        if files := attributes.load(root):
            _overlay(root, files)


def _give_to_root(folder: Path) -> None:
    kernel.mount("none", str(_SCRATCH), "hostfs", kernel.MS_RDONLY)
    kernel.mount(f"{_SCRATCH}{folder}", str(folder), None, kernel.MS_BIND)
    kernel.detach_mount(str(_SCRATCH))


def _overlay(root: Path, files: Mapping[str, attributes.FileAttributes]) -> None:
    kernel.mount("tmpfs", str(_SCRATCH), "tmpfs", options="nr_inodes=0")
    for name in ("upper", "work"):
        (_SCRATCH / name).mkdir()
    # With metacopy, the contents of the files stay on the host.
    options = f"lowerdir=.,upperdir={_SCRATCH}/upper,workdir={_SCRATCH}/work,metacopy=on"
    with chdir(root):  # a path in the options could contain a comma or a colon
        kernel.mount("overlay", str(root), "overlay", options=options)
    kernel.detach_mount(str(_SCRATCH))
    with chdir(root):  # each lookup of the host's folders is slow
        for name, file in files.items():
            os.lchown(name, file.uid, file.gid)
            if not Path(name).is_symlink():
                Path(name).chmod(file.mode)
                if file.capabilities:
                    os.setxattr(name, attributes.CAPABILITIES, bytes.fromhex(file.capabilities))
