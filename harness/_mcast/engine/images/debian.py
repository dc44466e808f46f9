"""Create a root file system from Debian packages with mmdebstrap.

Unless the source is ``installed``, the packages are only extracted, which needs no privileges.
"""

import os
import shutil
from pathlib import Path

from _mcast.image_sources import ImageSource
from . import attributes, installation, trees
from .prepared import PreparedImage
from .workspace import Workspace, require_tools

MIRROR_VARIABLE = "MCAST_DEBIAN_MIRROR"
_BASE_PACKAGES = (
    "base-files", "base-passwd", "bash", "coreutils", "dash", "grep", "libc-bin", "sed", "util-linux",
)  # fmt: skip
"""Essential packages, which other packages use without declaring a dependency."""
_DEFAULT_FILES = {
    "etc/passwd": "usr/share/base-passwd/passwd.master",
    "etc/group": "usr/share/base-passwd/group.master",
    "etc/nsswitch.conf": "usr/share/libc-bin/nsswitch.conf",
}
"""The files that the maintainer scripts of the base packages would create, each with its template."""
_HOST_FILES = ("etc/hostname", "etc/resolv.conf", "etc/apt/sources.list")
"""The files in which mmdebstrap stores this host's settings. A mirror's address may contain a password."""


def bootstrap(source: ImageSource, workspace: Workspace) -> PreparedImage:
    """Download the packages of a Debian release, and extract or install them."""
    require_tools("mmdebstrap")
    packages = ",".join((*_BASE_PACKAGES, *source.packages))
    selection = (f"--include={packages}", source.location)
    root = workspace.root
    workspace.bundle.mkdir()
    if source.installed:
        intended = installation.install(selection, mirrors(workspace), workspace)
    else:
        _extract(selection, workspace)
        intended = attributes.read_tree(root)
    _complete(root)
    recorded = attributes.record(root, intended)
    return PreparedImage(root=root, digest=trees.content_digest(root, recorded))


def _extract(selection: tuple[str, ...], workspace: Workspace) -> None:
    mode = "root" if os.geteuid() == 0 else "chrootless"
    # As root, mmdebstrap would mount /dev/shm, /proc and /sys, and an interruption would leave them mounted.
    command = ["mmdebstrap", "--variant=extract", f"--mode={mode}", "--skip=chroot/mount"]
    command += [*selection, str(workspace.root), *mirrors(workspace)]
    workspace.run("downloading and extracting the packages", command, output=workspace.root)


def mirrors(workspace: Workspace) -> list[str]:
    """Return the mirror that the user or this host specifies. An empty list selects mmdebstrap's default."""
    if mirror := os.environ.get(MIRROR_VARIABLE):
        return [mirror]
    command = ("apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages", "Label: Debian")
    return workspace.run("selecting a mirror", command).decode().split()[:1]


def _complete(root: Path) -> None:
    """Add the user database, and remove the files that depend on this host."""
    for name, template in _DEFAULT_FILES.items():
        if (root / template).exists() and not os.path.lexists(root / name):
            shutil.copy(root / template, root / name)
    for name in _HOST_FILES:
        (root / name).unlink(missing_ok=True)
