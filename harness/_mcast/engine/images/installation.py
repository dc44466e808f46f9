"""Install Debian packages with their maintainer scripts, in namespaces that protect the host."""

import os
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from _mcast.errors import HostError
from . import attributes
from .layers import read_layers
from .workspace import Workspace

_ACTIVITY = "downloading and installing the packages"
_NAMESPACES = ("--mount", "--uts", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc")
_USER_NAMESPACE = ("--map-root-user", "--map-auto")
_MMDEBSTRAP = (
    # The scripts cannot change the host's network, clock or kernel, and mmdebstrap starts no services.
    "setpriv", "--bounding-set=-net_admin,-sys_boot,-sys_module,-sys_rawio,-sys_time,-syslog",
    "mmdebstrap", "--variant=apt", "--mode=root",
    "--dpkgopt=path-exclude=/usr/share/doc/*", "--dpkgopt=path-exclude=/usr/share/locale/*",
)  # fmt: skip
_IN_MEMORY = 'export TMPDIR="$PWD/memory"; mkdir "$TMPDIR"; mount -t tmpfs tmpfs "$TMPDIR"; exec "$@"'
"""After an interruption, an ordinary user could not delete the files of subordinate users from a disk."""
_NETWORKING_ORDER = """\
# Debian's ifupdown2 does not make other services wait for the addresses.
[Unit]
Wants=network.target
After=local-fs.target
Before=network.target network-online.target
"""


def install(
    selection: Sequence[str], mirrors: Sequence[str], workspace: Workspace
) -> dict[str, attributes.FileAttributes]:
    """Install a system, and return the attributes of its files.

    ``selection`` contains the arguments of mmdebstrap that select the packages and the release.
    """
    root = workspace.root
    if os.geteuid() == 0:
        command = ("unshare", *_NAMESPACES, *_MMDEBSTRAP, *selection, str(root), *mirrors)
        workspace.run(_ACTIVITY, command, output=root, tool="mmdebstrap")
        intended = attributes.read_tree(root)
    else:
        require_subordinate_ids()
        archive = workspace.folder / "system.tar"
        confined = ("unshare", *_USER_NAMESPACE, *_NAMESPACES, "sh", "-ec", _IN_MEMORY, "sh", *_MMDEBSTRAP)
        workspace.run(_ACTIVITY, (*confined, *selection, str(archive), *mirrors), tool="mmdebstrap")
        root.mkdir()
        extract = ("tar", "--anchored", "--exclude=./dev/*", "-C", str(root), "-xpf", archive.name)
        workspace.run("extracting the system", extract, output=root)
        intended = read_layers([archive], root)
    _prepare_for_boot(root)
    return intended


def require_subordinate_ids() -> None:
    """Raise HostError unless an ordinary user can create the namespaces in which a system is installed."""
    problem = 'an "installed" image needs root, or a user namespace with subordinate IDs'
    if shutil.which("newuidmap") is None:
        raise HostError(problem, "apt-get install uidmap")
    command = ("unshare", *_USER_NAMESPACE, *_NAMESPACES, "true")
    try:
        result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=30)  # noqa: S603
    except (OSError, subprocess.TimeoutExpired) as error:
        raise HostError(f"{problem} ({error})", "apt-get install util-linux") from error
    if result.returncode:
        remedy = "allow user namespaces, and add a range for your user to /etc/subuid and /etc/subgid"
        raise HostError(f"{problem} ({' '.join(result.stderr.split())})", remedy)


def _prepare_for_boot(root: Path) -> None:
    # Each node has a separate machine ID. An empty file does not start the units for a first boot.
    for name in ("etc/machine-id", "var/lib/dbus/machine-id"):
        (root / name).unlink(missing_ok=True)
    _write(root / "etc/machine-id", "")
    if (root / "usr/share/ifupdown2").is_dir():
        folder = root / "etc/systemd/system/networking.service.d"
        folder.mkdir(parents=True, exist_ok=True)
        folder.chmod(0o755)
        _write(folder / "order.conf", _NETWORKING_ORDER)


def _write(file: Path, text: str) -> None:
    file.write_text(text, encoding="ascii")
    file.chmod(0o644)
