"""Determine whether a lab runs in a kernel of the ``virtual`` backend, and which features that kernel has."""

import os
import re
from pathlib import Path

WITHOUT_OVS_DATAPATH = "initcall_blacklist=dp_init"
"""The boot parameter that disables the Open vSwitch datapath, whose timers would run between labs."""
HOST_PERMISSIONS = Path("/sys/module/hostfs/parameters/host_permissions")
"""The parameter with which only the host checks the permissions of its files. See ``ownership_patches``."""
_GUEST_RELEASE = re.compile(r"-mcast\d+")


def is_guest_kernel() -> bool:
    """Return whether this process runs in a kernel for virtual time."""
    return _GUEST_RELEASE.search(os.uname().release) is not None


def guest_has_ovs_datapath() -> bool:
    """Return whether this process runs in a guest kernel whose Open vSwitch datapath is enabled."""
    if not is_guest_kernel():
        return False
    return WITHOUT_OVS_DATAPATH not in Path("/proc/cmdline").read_text(errors="replace").split()
