"""Choose the memory size of a User Mode Linux (UML) kernel, and the folder for the file that backs it.

The kernel maps the file as executable. Containers often have a 64 MB /dev/shm mounted noexec, which would
make the kernel exit without an error message. The kernel uses the folder named by ``$TMPDIR``.
"""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterable

from _mcast.errors import HostError, LabError
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.real_programs import installed_clusters

SIZE_VARIABLE = "MCAST_VIRTUAL_MEMORY_MB"
_MIN_MB = 256
MEMORY_MB = 1024
"""The usual memory limit of a kernel. Host memory is only allocated as it is used."""
_SHARED_DAEMONS, _PER_DAEMON_MB = 6, 192
"""The number of corosync daemons that fit in the usual memory, and the memory per daemon in larger labs."""
_SHARED_MULTICAST_DAEMONS, _PER_MULTICAST_DAEMON_MB = 3, 384
"""The same limits for multicast. A daemon grows to about 330 MB while its ring loses multicast under load."""
_PER_BOOTED_NODE_MB = 512
"""The memory for systemd and its services, which may include corosync."""
_SHARED_CONTAINERS, _PER_CONTAINER_MB = 4, 32
"""The number of containers that fit in the usual memory, and the size of each further process 1."""
_SHARED = "/dev/shm"  # noqa: S108  the kernel creates an unlinked file there


def limit_mb(plan: Plan) -> int:
    """Return the memory limit for a plan's lab. Raises LabError if the user's setting is invalid."""
    if setting := os.environ.get(SIZE_VARIABLE):
        if not setting.isdecimal() or int(setting) < _MIN_MB:
            raise LabError(f'{SIZE_VARIABLE} is "{setting}"; set it to a whole number of at least {_MIN_MB}')
        return int(setting)
    clusters = installed_clusters(plan)
    for_clusters_mb = required_mb(
        sum(len(cluster.hosts) for cluster in clusters),
        uses_multicast=any(cluster.transport.needs_multicast for cluster in clusters),
    )
    with_image = {host.owner for host in plan.hosts if plan.used_images and plan.images_of(host.name)}
    containers = len(with_image) - len(plan.booted_nodes)
    for_containers_mb = _PER_CONTAINER_MB * max(containers - _SHARED_CONTAINERS, 0)
    return max(for_clusters_mb, _PER_BOOTED_NODE_MB * len(plan.booted_nodes)) + for_containers_mb


def required_mb(daemons: int, *, uses_multicast: bool = False) -> int:
    """Return the memory limit for a lab with some corosync daemons, each of which locks its memory."""
    if uses_multicast and daemons > _SHARED_MULTICAST_DAEMONS:
        return _PER_MULTICAST_DAEMON_MB * daemons
    return MEMORY_MB if daemons <= _SHARED_DAEMONS else _PER_DAEMON_MB * daemons


def candidate_folders() -> tuple[str, ...]:
    """Return the folders that may hold a guest kernel's memory file, in order of preference.

    The order is ``$TMPDIR``, the shared memory folder, and the default temporary folder.
    """
    own = os.environ.get("TMPDIR")
    return (*((own,) if own else ()), _SHARED, tempfile.gettempdir())


def choose_folder(places: Iterable[str], size_mb: int = MEMORY_MB) -> str:
    """Return the first folder that has enough free space and allows files to be executed.

    Raises HostError if no folder is suitable.
    """
    refused = []
    for folder in dict.fromkeys(places):
        if why := _refusal(folder, size_mb):
            refused.append(f"{folder} {why}")
        else:
            return folder
    raise HostError(
        f"no suitable folder for the memory file of the User Mode Linux kernel: {', '.join(refused)}",
        f"set TMPDIR to a folder that has {size_mb} MB free and is not mounted noexec",
    )


def _refusal(folder: str, size_mb: int) -> str:
    try:
        found = os.statvfs(folder)
    except OSError as error:
        return f"is not accessible ({error.strerror})"
    if not os.access(folder, os.W_OK | os.X_OK):
        return "is not writable"
    if found.f_flag & os.ST_NOEXEC:
        return "is mounted noexec"
    free_mb = found.f_bavail * found.f_frsize >> 20
    return f"has only {free_mb} MB free" if free_mb < size_mb else ""
