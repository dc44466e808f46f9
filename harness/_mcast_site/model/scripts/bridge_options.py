"""Check the names and the values with which sysfs and iproute2 accept the multicast options of a bridge."""

from __future__ import annotations

import re

from ..host_settings.table import BRIDGE_OPTIONS
from .kernel_commands import KernelCommand

_FOLDER = re.compile(r"/+sys/+(?:class|devices/+virtual)/+net/")
_NUMBER = r"0|[1-9]\d{0,8}"
_VALUES = {
    "bridge": {
        **{option.keyword: _NUMBER for option in BRIDGE_OPTIONS.values()},
        **dict.fromkeys(("mcast_hash_elasticity", "mcast_stats_enabled", "vlan_filtering"), _NUMBER),
        "mcast_router": "[012]",
        "mcast_igmp_version": "[23]",
        "mcast_mld_version": "[12]",
    },
    "bridge_slave": {
        **dict.fromkeys(("fastleave", "mcast_fast_leave", "mcast_flood", "mcast_to_unicast"), "on|off"),
        "mcast_router": "[0-3]",
        "mcast_max_groups": _NUMBER,
    },
}
_ABSENT_FILE = re.compile(r"/(?:mcast_\w+|multicast_(?:hash_\w+|vlan_snooping|max_groups)|fastleave)$")


def is_bridge_option(kind: str, key: str) -> bool:
    """Return whether a key is a multicast or VLAN option of a bridge or a port, in the words of iproute2."""
    return key in _VALUES.get(kind, ())


def has_known_values(command: KernelCommand) -> bool:
    """Return whether each option of a bridge or a port has its usual path, notation and range."""
    # A card has no folder in /sys/devices/virtual.
    has_folder = command.kind == "bridge" or command.target.startswith("/sys/class/net/")
    if command.writes_sysfs and (not has_folder or _ABSENT_FILE.search(command.target)):
        return False
    for key, value in command.settings.items():
        pattern = _VALUES.get(command.kind, {}).get(key, ".*")
        if command.writes_sysfs and pattern == "on|off":
            pattern = "[01]"
        if not re.fullmatch(pattern, value):
            return False
    return not (command.argv[0] == "bridge" and "mcast_fast_leave" in command.settings)


def why_write_fails(command: KernelCommand) -> str:
    """Return the reason why a write to an option of a bridge certainly fails, or an empty string."""
    if not command.writes_sysfs or command.kind != "bridge" or command.ignored:
        return ""
    if not _FOLDER.match(command.target) or _ABSENT_FILE.search(command.target):
        return "sysfs has no file with this path"
    (value,) = command.settings.values()
    if not value:
        return "it writes no value; the shell reads a digit directly before > as a file descriptor"
    return "sysfs accepts only a number" if value.isalpha() else ""
