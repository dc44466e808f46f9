"""Validate the typed values of a host's interfaces, whichever configuration format they come from."""

from collections import Counter
from collections.abc import Iterator
from ipaddress import ip_interface
from typing import NamedTuple

from _mcast.assumptions import AssumptionCode
from _mcast.net.addresses import try_parse
from _mcast_site.ingest.configs.linux.option_values import invalid_options
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.devices import Device
from _mcast_site.model.host_settings.tool_doubts import (
    ToolDoubt,
    ifcfg_doubts,
    ignored_options,
    relevant_doubts,
    with_any_ifupdown,
)
from _mcast_site.model.host_settings.tools import ANY_IFUPDOWN, IFUPDOWN2
from _mcast_site.model.hosts import HostInterface
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID
from .combinations import rejected_combinations

_MAX_NAME_BYTES = 15
_MIN_MTU = 68
MAX_MTU = 65535
_PLACEHOLDER_MARKS = frozenset("{$<*")


class InvalidValue(NamedTuple):
    """A value that the kernel rejects or cannot use. ``is_certain`` is false if it may work on some hosts."""

    interface: str
    subject: str
    reason: str
    is_certain: bool


def new_invalid_values(old: Device, new: Device) -> list[InvalidValue]:
    """Return the invalid values that a change introduces."""
    old_values = set(_invalid_values(old))
    return [value for value in _invalid_values(new) if value not in old_values]


def new_invalid_options(old: Configuration, new: Configuration) -> Iterator[tuple[Line, str]]:
    """Yield the added lines that give an option an invalid value, each with the name of the option."""
    unmatched_old_lines = Counter(line.text.strip() for line in old.coverage.lines)
    for line in new.coverage.lines:
        text = line.text.strip()
        if unmatched_old_lines[text] > 0:
            unmatched_old_lines[text] -= 1
            continue
        for option in invalid_options(line.text):
            yield line, option


def changed_tool_doubts(old: Device, new: Device) -> list[ToolDoubt]:
    """Return the doubts and ignored options that a change introduces, and its unknown starting values."""
    if (old.tooling.candidates, new.tooling.candidates) == (ANY_IFUPDOWN, IFUPDOWN2):
        # A file that has not been applied yet is no evidence of the installed tool.
        new = with_any_ifupdown(new)
    before = [*relevant_doubts(old), *ifcfg_doubts(old), *ignored_options(old)]
    after = [*relevant_doubts(new), *ifcfg_doubts(new), *ignored_options(new)]
    changed = {(doubt.interface, doubt.setting): doubt for doubt in after if doubt not in before}
    for doubt in before:
        is_remaining = doubt.interface in new.network.interfaces
        if doubt.code is AssumptionCode.NETWORK_TOOL and is_remaining and doubt not in after:
            changed.setdefault((doubt.interface, doubt.setting), doubt)
    return list(changed.values())


def _invalid_values(device: Device) -> Iterator[InvalidValue]:
    for interface in device.network.interfaces.values():
        yield from _validate(interface)
    # The files can describe interfaces that never exist at the same time, and tools skip some options.
    for name, subject, problem in rejected_combinations(device):
        yield InvalidValue(
            name, subject=subject, reason=f"{problem}, which the kernel does not permit", is_certain=False
        )


def _is_valid_name(name: str) -> bool:
    """Apply the kernel's ``dev_valid_name``."""
    has_separator = any(character in "/:" or character.isspace() for character in name)
    fits = len(name.encode(errors="replace")) <= _MAX_NAME_BYTES
    return fits and name not in {"", ".", ".."} and not has_separator


def _validate(interface: HostInterface) -> Iterator[InvalidValue]:
    name = interface.name
    # An alias such as eth0:1 is the label of an address.
    kernel_name = name
    if not interface.kind:
        kernel_name, _, _ = name.partition(":")
    if not _is_valid_name(kernel_name):
        reason = f"the kernel rejects the name {name}; use at most 15 bytes, without spaces, / or :"
        # A card can have a long alternative name, and netplan can refer to it by an arbitrary ID.
        is_certain = bool(interface.kind) and _PLACEHOLDER_MARKS.isdisjoint(name)
        yield InvalidValue(name, subject="invalid name", reason=reason, is_certain=is_certain)
    if interface.vlan is not None and interface.vlan > MAX_VLAN_ID:
        reason = f"the kernel rejects the VLAN ID {interface.vlan} of {name}"
        yield InvalidValue(name, subject="invalid VLAN", reason=reason, is_certain=True)
    # The loopback interface has other limits, and 0 can select the default.
    if interface.mtu and name != "lo" and not _MIN_MTU <= interface.mtu <= MAX_MTU:
        reason = f"the kernel rejects the MTU {interface.mtu} of {name}"
        yield InvalidValue(name, subject="invalid MTU", reason=reason, is_certain=False)
    for text in interface.addresses or ():
        if _is_multicast_or_broadcast(text):
            reason = f"{text} on {name} is not a unicast address"
            yield InvalidValue(name, subject=text, reason=reason, is_certain=False)


def _is_multicast_or_broadcast(text: str) -> bool:
    address = try_parse(ip_interface, text)
    if address is None:
        return False  # a keyword such as "dhcp"
    network = address.network
    has_broadcast = network.version == 4 and network.num_addresses > 2  # RFC 3021
    return address.ip.is_multicast or (has_broadcast and address.ip == network.broadcast_address)
