"""Check whether this host can build and run a kernel for virtual time."""

from __future__ import annotations

import platform

from multicast_harness._internal.errors import HostError

_SYSTEMS = {"Darwin": "macOS"}


def require_supported_host() -> None:
    """Raise HostError unless this is Linux on x86-64.

    User Mode Linux exists only for x86, and the kernel is configured and patched for 64 bits.
    """
    system, machine = platform.system(), platform.machine()
    if system != "Linux":
        remedy = "use an x86-64 Linux host or virtual machine, or run mcast predict, which needs no lab"
    elif machine != "x86_64":
        remedy = "use --backend netns or mcast predict, which work on every architecture"
    else:
        return
    host = f"{_SYSTEMS.get(system, system)} on {machine}"
    raise HostError(f"virtual time requires Linux on x86-64, but this host runs {host}", remedy)
