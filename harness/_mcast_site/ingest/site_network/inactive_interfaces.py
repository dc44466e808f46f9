"""Find the interfaces of a host that pass no frames, because they are down or are never brought up."""

import re

from _mcast_site.model.devices import Device, State
from _mcast_site.model.host_settings.defaults import resolve_settings
from ..configs.read import Configuration

_STAYS_DOWN = re.compile(
    r"(?:link[-_]down +(?:yes|on)|activation-mode: *\W?(?:off|manual)|ActivationPolicy ?= ?(?:always-)?down"
    r"|Unmanaged ?= ?(?:yes|true)|(?:connection\.)?autoconnect ?[:=] *(?:no|false)|ONBOOT=\W?no)\W?$",
    re.IGNORECASE,
)
_NO_ARP = re.compile(r"ARP ?= ?(?:no|false|off|0)$|(?:post-|pre-)?up ip link set .* arp off$", re.IGNORECASE)
_VIRTUAL_NAME = re.compile(r"(?:bond|team|vmbr|br)\d+")
"""Matches the usual names of bonds and bridges, which no network card has."""


def inactive_interfaces(host: Configuration, earlier: Configuration | None) -> set[str]:
    """Return the interfaces of a host that pass no frames.

    An interface that is not started at boot in the ``earlier`` version either may be started in another way.
    """
    not_created = _not_created(host)
    if earlier is not None:
        not_created -= _not_created(earlier)
    return down_interfaces(host.device) | not_created


def _not_created(host: Configuration) -> set[str]:
    """Return the interfaces that the files of a host do not bring up at boot."""
    # A bridge that loses its definition is not created, even if its ports still refer to it.
    return _not_started(host.device) | _configured_by(host, _STAYS_DOWN) | _undefined(host.device)


def down_interfaces(device: Device) -> set[str]:
    """Return the interfaces that are down. The carrier of a bridge depends on its running guests."""
    down = set()
    for name, interface in device.network.interfaces.items():
        is_up = interface.is_enabled if name in device.bridges else interface.is_working
        if not is_up:
            down.add(name)
    return down


def _undefined(device: Device) -> set[str]:
    """Return the bridges and bonds to which the files refer without defining them."""
    names = {name for name, bridge in device.bridges.items() if bridge.snooping is State.UNKNOWN}
    for name, interface in device.network.interfaces.items():
        if not interface.kind and _VIRTUAL_NAME.fullmatch(name):
            names.add(name)
    return names


def without_arp(host: Configuration) -> set[str]:
    """Return the interfaces on which address resolution is turned off."""
    return _configured_by(host, _NO_ARP)


def _configured_by(host: Configuration, pattern: re.Pattern[str]) -> set[str]:
    """Return the interfaces that have a line which matches a pattern."""
    names: set[str] = set()
    for line in host.coverage.lines:
        if pattern.match(line.text.strip()):
            names.update(host.coverage.subjects(line))
    return names


def _not_started(device: Device) -> set[str]:
    names = set()
    for name in device.network.interfaces:
        if resolve_settings(device, name).get("autostart") is False:
            names.add(name)
    return names
