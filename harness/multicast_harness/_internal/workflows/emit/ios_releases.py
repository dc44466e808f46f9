"""The commands that differ between the releases of Cisco IOS."""

from __future__ import annotations

import re

from multicast_harness._internal.site.devices import Device

_FIRST_UNIFIED_RELEASE = 16


def has_unified_mtu(device: Device) -> bool:
    """Return whether a switch runs IOS XE 16 or later, which applies ``system mtu`` to all ports at once.

    The Catalyst switches with earlier releases have ``system mtu jumbo`` as well, and need a restart.
    """
    major = re.match(r"\d+", device.release)
    return device.platform == "cisco-ios" and major is not None and int(major[0]) >= _FIRST_UNIFIED_RELEASE
