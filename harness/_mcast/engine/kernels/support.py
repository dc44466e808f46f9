# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Check whether this host can build and run a kernel for virtual time."""

import platform

from _mcast.errors import HostError

_SYSTEMS = {"Darwin": "macOS"}
_LINK_TYPES = frozenset({"bond", "bridge", "dummy", "ipvlan", "macvlan", "veth", "vlan", "vrf", "vxlan"})


def has_link_type(link_type: str) -> bool:
    """Return whether ``options.config`` enables the driver for a type of ``ip link``."""
    return link_type.removesuffix("_slave") in _LINK_TYPES


def is_supported_host() -> bool:
    """Return whether this is Linux on x86-64."""
    return platform.system() == "Linux" and platform.machine() == "x86_64"


def require_supported_host() -> None:
    """Raise HostError unless this is Linux on x86-64.

    User Mode Linux exists only for x86, and the kernel is configured and patched for 64 bits.
    """
    if is_supported_host():
        return
    system, machine = platform.system(), platform.machine()
    if system != "Linux":
        remedy = "use an x86-64 Linux host or virtual machine, or run mcast predict, which needs no lab"
    else:
        remedy = "use --backend netns or mcast predict, which work on every architecture"
    host = f"{_SYSTEMS.get(system, system)} on {machine}"
    raise HostError(f"virtual time requires Linux on x86-64, but this host runs {host}", remedy)
