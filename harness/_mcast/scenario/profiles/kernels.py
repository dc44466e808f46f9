"""Map kernel versions to Linux bridge profiles, and former profile names to current names.

A profile is named after the last kernel version that it describes. The version alone does not always identify
the profile, because RHEL backported commit b00589af3b04 to older kernels. That commit makes the bridge flood
multicast when there is no querier.
"""

import re
from collections.abc import Mapping

Version = tuple[int, int]

_KERNEL = re.compile(r"linux-(\d+)\.(\d+)(?:[.-].*)?")
_PROFILES_BY_LAST_VERSION: tuple[tuple[Version, str], ...] = (
    ((3, 9), "linux-3.9"),
    ((4, 19), "linux-4.19"),
    ((4, 20), "linux-4.20"),
)
"""Pairs of the last kernel version that a profile describes and the profile's name."""
_CURRENT_PROFILE = "linux-bridge"
_BACKPORTS: Mapping[Version, str] = {
    (2, 6): "the RHEL 6 kernel 2.6.32-431.23.1 or later",
    (3, 10): "the 3.10.0 kernel of RHEL 7 and CentOS 7",
}
"""Maps a kernel version to a description of the vendor kernels that flood multicast if there is no querier.

A version is listed only if a backport makes those vendor kernels behave differently from the upstream kernel.
"""
RENAMED_PROFILES: Mapping[str, tuple[str, str]] = {
    "linux-3.11": (
        "linux-3.9",
        (
            "the profile linux-3.11 was renamed to linux-3.9, which filters multicast even without a "
            "querier; Linux 3.11 itself and the 3.10.0 kernel of RHEL 7 flood without a querier, so use "
            "linux-4.19 for those kernels"
        ),
    ),
}
"""Maps each former profile name to the current name and a warning message.

Scenario files may still use the former names.
"""


def suggest_kernel_profile(name: str) -> str:
    """Return an error message suffix that suggests a profile for a name like ``linux-3.16``.

    Return "" if the name is not a kernel version.
    """
    found = _KERNEL.fullmatch(name)
    if found is None:
        return ""
    version = int(found[1]), int(found[2])
    if version in _BACKPORTS:
        return (
            f"; use linux-4.19 for {_BACKPORTS[version]}, which floods without a querier, or linux-3.9 for "
            "other kernels of this version, which filter"
        )
    profile = next(
        (profile for last, profile in _PROFILES_BY_LAST_VERSION if version <= last), _CURRENT_PROFILE
    )
    return f"; for the bridge in Linux {version[0]}.{version[1]}, use {profile}"


def renamed(name: str) -> str:
    """Return the warning for a former profile name, or "" for any other name."""
    return RENAMED_PROFILES[name][1] if name in RENAMED_PROFILES else ""
