"""The commands that differ between the releases of Cisco IOS."""

import re

from ..model.devices import Device

_FIRST_UNIFIED_RELEASE = 16


def has_unified_mtu(device: Device) -> bool:
    """Return whether a switch runs IOS XE 16 or later, which applies ``system mtu`` to all ports at once.

    The Catalyst switches with earlier releases have ``system mtu jumbo`` as well, and need a restart.
    """
    return device.platform == "cisco-ios" and major_release(device) >= _FIRST_UNIFIED_RELEASE


def major_release(device: Device) -> int:
    """Return the first number of a switch's release, or 0 if the release is unknown."""
    major = re.match(r"\d+", device.release)
    return int(major[0]) if major else 0
