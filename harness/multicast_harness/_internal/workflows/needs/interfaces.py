"""Resolve one version of a host: the settings, the addresses and the state of its interfaces."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from itertools import product

from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.site.attachments import FrameTracer
from multicast_harness._internal.site.devices import Bridge, Device, Port, State
from multicast_harness._internal.site.port_trees import FORWARD_DELAY_S, MAX_AGE_S

_ENABLES_IPV6 = re.compile(
    r"\s*(?:iface \S+ inet6 (?:dhcp|auto)\b|dhcp6: *(?:true|yes)|\[ipv6]method=(?:auto|dhcp)"
    r"|\[Network]DHCP ?= ?ipv6)"
)
_STAYS_DOWN = re.compile(
    r"(?:link[-_]down +(?:yes|on)|activation-mode: *\W?(?:off|manual)|ActivationPolicy ?= ?(?:always-)?down"
    r"|Unmanaged ?= ?(?:yes|true)|(?:connection\.)?autoconnect ?[:=] *(?:no|false)|ONBOOT=\W?no)\W?$",
    re.IGNORECASE,
)
_NO_ARP = re.compile(r"ARP ?= ?(?:no|false|off|0)$|(?:post-|pre-)?up ip link set .* arp off$", re.IGNORECASE)
_STARTS = re.compile(r"\s*(?:auto|allow-\S+)\s")


def interface_settings(device: Device) -> dict[str, dict[str, object]]:
    """Return the settings of each interface. The settings of the whole host have an empty name."""
    settings: dict[str, dict[str, object]] = {name: {} for name in ("", *device.network.interfaces)}
    settings[""] = {
        "groups": device.static_groups,
        "kernel": device.kernel,
        "vlan_snooping": device.snooping.vlans,
        "vlan_queriers": device.querier.vlans,
    }
    for port in (*device.ports.values(), *device.lags.values()):
        port_settings = settings.setdefault(port.name, {})
        port_settings.update(port.settings)
        port_settings["mode"] = _bond_mode(port, device)
        is_networkmanager_bond = bool(port.bundling) and device.platform == "networkmanager"
        if port.bundling == "lacp" or is_networkmanager_bond:
            port_settings.setdefault("miimon", 100)  # the default of the kernel or of NetworkManager
    for name, routed in device.routed.items():
        settings[name].update(routed.settings, vrf=routed.vrf or None)
    for name, tunnel in device.tunnels.items():
        settings[name].update(local=tunnel.local, underlay=tunnel.over)
    for name, bridge in device.bridges.items():
        settings[name].update(_bridge_settings(bridge, device.platform))
        for port_name, options in bridge.port_options.items():
            settings.setdefault(port_name, {}).update(options)
    return settings


def _bond_mode(port: Port, device: Device) -> str | None:
    """Return the mode of a bond, which is "default" if the files specify none, or None for another port."""
    if port.bundling:
        return port.bundling
    return "default" if port.name in device.lags else None


def _bridge_settings(bridge: Bridge, platform: str) -> dict[str, object]:
    """Return the settings of a bridge. A setting that has no effect is None."""
    settings: dict[str, object] = dict(bridge.settings)
    settings["software"] = bridge.kind
    settings["filters_vlans"] = bridge.vlan_aware
    settings["snooping"] = bridge.snooping.is_on
    settings["querier"] = bridge.querier.is_on or None
    # Only ifupdown2 resets a bridge without an MTU.
    settings["bridge_mtu"] = bridge.settings.get("mtu") if "ifupdown" in platform else None
    if bridge.settings.get("stp"):
        settings.setdefault("forward_delay", FORWARD_DELAY_S)
        settings.setdefault("max_age", MAX_AGE_S)
    else:
        settings.update(forward_delay=None, max_age=None)
    return settings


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
    return _not_started(interface_settings(host.device)) | kept_down(host) | _undefined(host.device)


def down_interfaces(device: Device) -> set[str]:
    """Return the interfaces that are down. The carrier of a bridge depends on its running guests."""
    down = set()
    for name, interface in device.network.interfaces.items():
        is_up = interface.is_enabled if name in device.bridges else interface.is_working
        if not is_up:
            down.add(name)
    return down


def _undefined(device: Device) -> set[str]:
    return {name for name, bridge in device.bridges.items() if bridge.snooping is State.UNKNOWN}


def kept_down(host: Configuration) -> set[str]:
    """Return the interfaces that are configured to stay down."""
    return _configured_by(host, _STAYS_DOWN)


def without_arp(host: Configuration) -> set[str]:
    """Return the interfaces on which address resolution is turned off."""
    return _configured_by(host, _NO_ARP)


def _configured_by(host: Configuration, pattern: re.Pattern[str]) -> set[str]:
    """Return the interfaces that have a line which matches a pattern."""
    names: set[str] = set()
    for line in host.ledger.lines:
        if pattern.match(line.text.strip()):
            names.update(host.ledger.subjects(line))
    return names


def _not_started(settings: Mapping[str, Mapping[str, object]]) -> set[str]:
    return {name for name, options in settings.items() if options.get("autostart") is False}


def usable_addresses(configuration: Configuration, tracer: FrameTracer) -> list[tuple[str, str]]:
    """Return the usable addresses of a host, each with the name of its interface."""
    addresses: list[tuple[str, str]] = []
    for name, interface in tracer.interfaces.items():
        addresses += [(name, address) for address in interface.addresses or ()]
    addresses += _unmodelled_addresses(configuration)

    usable = []
    for name, address in addresses:
        if name in tracer.down or tracer.masters(name):
            continue  # The address of a bridge port or a bond member receives no traffic.
        is_link_local_or_loopback = address.startswith(("fe80:", "127.", "::1/"))
        if not is_link_local_or_loopback:
            usable.append((name, address))
    return usable


def _unmodelled_addresses(configuration: Configuration) -> Iterator[tuple[str, str]]:
    """Yield the automatic IPv6 addresses and the virtual addresses of ifupdown2, which the model lacks."""
    section = ""
    for line in configuration.ledger.lines:
        if line.text.startswith("["):  # In a keyfile or a networkd file, the section is part of the pattern.
            section = line.text
        names = configuration.ledger.subjects(line)
        words = line.text.partition("#")[0].split()
        if _ENABLES_IPV6.match(section + line.text):
            yield from product(names, ["dhcp6"])
        elif words and words[0] == "address-virtual":
            addresses = words[2:]  # The addresses follow a MAC address.
            yield from product(names, addresses)


def started_interfaces(configuration: Configuration, tracer: FrameTracer) -> set[str]:
    """Return the interfaces that are brought up for their own sake. Only ifupdown defines others."""
    names = tracer.interfaces.keys() - tracer.down
    if "ifupdown" not in configuration.platform.name:
        return names
    started: set[str] = set()
    for line in configuration.ledger.lines:
        if _STARTS.match(line.text):
            started.update(configuration.ledger.subjects(line))
    return names & started


def is_bare(tracer: FrameTracer, name: str) -> bool:
    """Return whether an interface has neither an address nor another interface on top of it."""
    interface = tracer.interfaces[name]
    if interface.addresses or interface.master:
        return False
    return not any(other.parent == name for other in tracer.interfaces.values())


def guest_interfaces(tracer: FrameTracer) -> Iterator[str]:
    """Yield the bridges, and the VLAN interfaces and bonds that may exist for the macvlans of guests."""
    for name, interface in tracer.interfaces.items():
        if name in tracer.down:
            continue
        may_carry_macvlans = interface.kind in {"vlan", "bond"} and is_bare(tracer, name)
        if interface.kind == "bridge" or may_carry_macvlans:
            yield name
