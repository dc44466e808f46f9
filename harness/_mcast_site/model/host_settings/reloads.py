"""Find the changes that take effect at a boot, but possibly not when a network tool reloads its files.

A tool applies the values in its files, but may leave the old value if a line is removed. systemd-networkd
also does not change the type or the parameters of an existing virtual device.
"""

from __future__ import annotations

from collections.abc import Iterator

from ..attachments import FrameTracer
from ..devices import Bridge, Device, Port
from .defaults import bond_mode, resolve_bond, resolve_bridge
from .tools import IFUPDOWN2, Tool


def kept_mtus(old: FrameTracer, new: FrameTracer) -> Iterator[str]:
    """Yield the interfaces whose MTU changes because the files no longer specify it."""
    tools = new.device.tooling.candidates
    if tools and set(tools).issubset(IFUPDOWN2):
        return  # A reload resets such an MTU (``_process_mtu_config_mtu_none`` in addons/address.py).
    for name, interface in new.interfaces.items():
        before = old.interfaces.get(name)
        is_bond_member = interface.master in new.device.lags  # The kernel gives it the MTU of its bond.
        if before is None or is_bond_member or before.mtu is None or interface.mtu is not None:
            continue
        if old.mtu(name) != new.mtu(name):
            yield name


def kept_options(old: Device, new: Device) -> Iterator[tuple[str, str]]:
    """Yield the interface and the name of each other setting that may keep its old value."""
    is_networkd = new.tooling.candidates == (Tool.NETWORKD,)
    for name in sorted(old.lags.keys() & new.lags.keys()):
        before, after = old.lags[name], new.lags[name]
        if bond_mode(before) == bond_mode(after):
            yield from ((name, key) for key in resolve_bond(old, before) if _is_removed(key, before, after))
        elif is_networkd:
            yield name, "mode"
    for name in sorted(old.bridges.keys() & new.bridges.keys()):
        yield from ((name, key) for key in _removed_bridge_options(old.bridges[name], new.bridges[name]))
    for name, interface in new.network.interfaces.items():
        previous = old.network.interfaces.get(name, interface)
        if is_networkd and (previous.parent, previous.vlan) != (interface.parent, interface.vlan):
            yield name, "VLAN"


def _is_removed(key: str, old: Port | Bridge, new: Port | Bridge) -> bool:
    # ``kept_mtus`` decides on the MTU, which depends on the tool and on the lower devices.
    return key != "mtu" and key in old.settings and key not in new.settings


def _removed_bridge_options(old: Bridge, new: Bridge) -> Iterator[str]:
    yield from (key for key in resolve_bridge(old) if _is_removed(key, old, new))
    features = {"snooping": (old.snooping, new.snooping), "querier": (old.querier, new.querier)}
    for key, (before, after) in features.items():
        if after is after.as_default and before.is_on != after.is_on:
            yield key
