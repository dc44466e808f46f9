"""Copy a root file system from a folder, so that later edits do not affect a running lab."""

import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from _mcast.errors import ImageError
from . import attributes, limits, trees
from .prepared import PreparedImage
from .runtime_config import CONFIG_FILE, describe_bundle
from .workspace import Workspace


def list_folder(folder: Path) -> Iterator[trees.Entry]:
    """Yield the entries of a folder that determine its image."""
    root, config = _locate(folder)
    if config is not None:
        yield trees.Entry(CONFIG_FILE, str(config), config.stat())
    yield from trees.walk(root, trees.KERNEL_FOLDERS)


def copy_folder(folder: Path, workspace: Workspace) -> PreparedImage:
    """Copy a root file system or an OCI runtime bundle."""
    root, config = _locate(folder)
    if workspace.folder.resolve().is_relative_to(root.resolve()):
        raise ImageError("the folder contains the image cache; specify a separate root file system")
    content = [str(path) for path in root.iterdir() if path.name not in trees.KERNEL_FOLDERS]
    if not content:
        raise ImageError("the folder is empty")
    limits.check_programs(list_folder(folder))
    workspace.root.mkdir(parents=True)
    workspace.root.chmod(0o755)
    command = ("cp", "-a", "--reflink=auto", "--", *content, str(workspace.root))
    workspace.run("copying", command, output=workspace.root)
    settings = b"{}" if config is None else config.read_bytes()
    image = describe_bundle(settings, workspace.root, digest="")
    # The folder of an ordinary user cannot show which files belong to the image's user.
    has_owners = image.uid == 0 or os.geteuid() == 0 or root.stat().st_uid != os.geteuid()
    recorded = attributes.record(workspace.root, attributes.read_tree(root)) if has_owners else b""
    return replace(image, digest=trees.content_digest(workspace.root, settings + recorded))


def _locate(folder: Path) -> tuple[Path, Path | None]:
    """Return the root file system in a folder, and its runtime configuration if there is one."""
    if not (folder / "rootfs").is_dir():
        return folder, None
    config = folder / CONFIG_FILE
    return folder / "rootfs", config if config.is_file() else None
