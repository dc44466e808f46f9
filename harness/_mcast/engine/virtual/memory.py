"""Choose the memory limit of a User Mode Linux kernel, and report that a lab has reached it."""

import os

from _mcast.errors import LabError
lazy from _mcast.plan.types.model import Plan
lazy from _mcast.plan.workloads.real_programs import installed_clusters
from ..kernels.memory_patches import REPORT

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
_WITHOUT_NODE = " on (none)"
"""The end of a process's description in the kernel's report if the process has no host name."""


class OutOfMemoryError(LabError):
    """Raised when a lab has reached its memory limit. Its kernel cannot run another lab."""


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


def check_console(console: str, limit_mb: int) -> None:
    """Raise OutOfMemoryError if a kernel has reported on its console that its memory is full."""
    report = REPORT.search(console)
    if report is None:
        return
    programs = f"{report['programs']} MB"
    if int(report["programs"]) > int(report["files"]):
        largest = report["largest"].replace(_WITHOUT_NODE, " of the harness")
        programs += f" (the largest is {largest}, with {report['largest_mb']} MB)"
    raise OutOfMemoryError(
        f"the lab ran out of memory at its limit of {limit_mb} MB: the nodes' files use {report['files']} "
        f"MB, programs use {programs}, and the kernel uses {report['kernel']} MB; set {SIZE_VARIABLE} to a "
        "larger number"
    )
