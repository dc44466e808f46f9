"""Identifies adapters and MAC addresses by the evidence in the input, and never by their position."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import ip_interface

from _mcast.algorithms import reachable
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts.hosts import ConfiguredInterface, Interface, Neighbour
from _mcast_site.facts.identities import AdapterNamed, LearnedAddress, SwitchMacEntry
from _mcast_site.facts.observation import Fact
from _mcast_site.model.hosts import is_for_guests
from .host_state import HostFacts, host_states

_LOCATION = re.compile(r"(?P<location>en(?:P\d+)?(?:o\d+|(?:p\d+)?s\d+(?:f[1-9]\d*)?))(?:f0)?(?:np\d+)?")
"""Matches a name that encodes the firmware index, the slot or the PCI address of an adapter.

An upgrade can add the function 0 or the driver's name for the port (systemd.net-naming-scheme(7)).
"""
_PROXMOX_PORT = re.compile(r"(?P<kind>tap|veth)(?P<id>\d+)i\d+")
STATIC_STATES = frozenset({"PERMANENT", "NOARP"})
"""The states of the neighbour entries that a host has not learned from the network."""
_PROXMOX_GUESTS = {"tap": "virtual machine", "veth": "container"}


@dataclass(frozen=True, slots=True, kw_only=True)
class RenamedAdapter:
    """An adapter that the files of its host still call ``old_name``, and the evidence for its identity."""

    old_name: str
    adapter: Interface
    reason: str
    facts: tuple[Fact, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class MacOwner:
    """The interface that has a MAC address, or the port that leads to its ``guest`` or to another device."""

    host: str
    interface: str
    guest: str
    fact: Fact

    def describe(self) -> str:
        """Return a noun phrase for the owner."""
        port = f"{self.interface} on {self.host}"
        return f"{self.guest} ({port})" if self.guest else port


# --- adapters -----------------------------------------------------------------------------------------------


def unused_adapters(host: HostFacts) -> list[Interface]:
    """Return the adapters that are down, and that neither the files nor the running state use."""
    used = set(_configured_adapters(host))
    for link in host.interfaces.values():
        used.update((link.parent, link.master))
    unused = []
    for link in host.interfaces.values():
        # The adapter of a container is a veth interface whose other end is on another host.
        is_veth_card = link.kind == "veth" and link.parent not in host.interfaces
        is_card = is_veth_card or not (link.kind or link.parent)
        is_in_use = link.is_enabled or link.master or link.addresses or link.name in used
        if link.mac and is_card and not is_in_use and not is_for_guests(link.name):
            unused.append(link)
    return unused


def renamed_adapters(case: FactIndex) -> dict[str, list[RenamedAdapter]]:
    """Return the adapters that have certainly been renamed, by host. Use it through ``case.derived``."""
    renamed = {}
    for host in case.derived(host_states).values():
        matches: list[RenamedAdapter] = []
        for name in _configured_adapters(host):
            if name not in host.interfaces and not host.is_ambiguous:
                matches += _matches(case, host, name)
        # Evidence that fits several adapters, or several former names, identifies none of them.
        counts = Counter(match.old_name for match in matches)
        counts.update(match.adapter.name for match in matches)
        certain = [match for match in matches if counts[match.old_name] == counts[match.adapter.name] == 1]
        if certain:
            renamed[host.name] = sorted(certain, key=lambda match: match.old_name)
    return renamed


def _configured_adapters(host: HostFacts) -> dict[str, None]:
    """Return the names of the adapters that the files of a host use."""
    configured = host.all(ConfiguredInterface)
    virtual = {fact.name for fact in configured if fact.kind}
    names: list[str] = []
    for fact in configured:
        names += (fact.name, fact.parent, *fact.members)
    return dict.fromkeys(name for name in names if name and name not in virtual)


def _matches(case: FactIndex, host: HostFacts, name: str) -> Iterator[RenamedAdapter]:
    """Yield each unused adapter that any evidence connects with a name."""
    for adapter in unused_adapters(host):
        for reason, facts in _evidence(case, host, name, adapter):
            yield RenamedAdapter(old_name=name, adapter=adapter, reason=reason, facts=facts)
            break


def _evidence(
    case: FactIndex, host: HostFacts, name: str, adapter: Interface
) -> Iterator[tuple[str, tuple[Fact, ...]]]:
    """Yield each reason to believe that an adapter used to have a name, with any further facts."""
    if name in adapter.altnames:
        yield "the old name is an alternative name of the adapter", ()
    if name == f"enx{adapter.mac.replace(':', '')}":
        yield "the old name contains the adapter's MAC address", ()
    if _location(name) in {_location(other) for other in (adapter.name, *adapter.altnames)}:
        yield "both names encode the same slot or bus address", ()
    messages = host.all(AdapterNamed)
    for message in messages:
        if message.name != adapter.name:
            continue
        if message.former_name == name:
            yield "the kernel logged the renaming", (message,)
        for earlier in messages:
            if earlier.name == name and earlier.bus and earlier.bus == message.bus:
                yield f"the kernel logged both names for the bus address {message.bus}", (earlier, message)
    addresses = _addresses_only_through(host, name)
    for entry in case.all(Neighbour):
        if entry.mac == adapter.mac and entry.address in addresses:
            yield f"{entry.where} knows the adapter's MAC address as that of {entry.address}", (entry,)


def _location(name: str) -> str:
    """Return the part of a name that identifies the hardware, or the whole name if it has no such part."""
    match = _LOCATION.fullmatch(name)
    return match["location"] if match else name


def _addresses_only_through(host: HostFacts, adapter: str) -> set[str]:
    """Return the configured addresses that have no other adapter, and so use the MAC address of this one."""
    configured = host.all(ConfiguredInterface)

    def stacked_on(name: str) -> list[str]:
        return [fact.name for fact in configured if fact.parent == name or fact.members == (name,)]

    names = reachable([adapter], stacked_on)
    addresses = (address for fact in configured if fact.name in names for address in fact.addresses)
    return {str(ip_interface(address).ip) for address in addresses}


# --- MAC addresses ------------------------------------------------------------------------------------------


def find_mac_owner(case: FactIndex, mac: str) -> MacOwner | None:
    """Return the interface, guest or switch port of a MAC address, or None unless there is exactly one."""
    owners = []
    for host in case.derived(host_states).values():
        # A bridge or a bond shares the address of a port, and is the interface that answers.
        own = [link for link in host.interfaces.values() if link.mac == mac and not link.master]
        owners += [MacOwner(host=host.label, interface=link.name, guest="", fact=link) for link in own[:1]]
        entries = {entry.port: entry for entry in host.all(LearnedAddress) if entry.mac == mac}
        for port, entry in entries.items():
            if not own and _leads_to_guest(host, port):
                owners.append(MacOwner(host=host.label, interface=port, guest=_guest_name(port), fact=entry))
    owners = owners or _switch_ports(case, mac)
    return owners[0] if len(owners) == 1 else None


def _switch_ports(case: FactIndex, mac: str) -> list[MacOwner]:
    """Return the switch ports that have learned a MAC address, and are the closest to its owner.

    An uplink also learns the addresses of other devices, so a port without any takes precedence.
    """
    entries_by_port: dict[tuple[str, str], dict[str, SwitchMacEntry]] = {}
    for entry in case.all(SwitchMacEntry):
        entries_by_port.setdefault((entry.where, entry.port), {})[entry.mac] = entry
    exclusive: list[MacOwner] = []
    shared: list[MacOwner] = []
    for (switch, port), entries in entries_by_port.items():
        if mac in entries:
            owners = exclusive if len(entries) == 1 else shared
            host = switch or "the switch"
            owners.append(
                MacOwner(host=host, interface=port, guest="a device behind a switch port", fact=entries[mac])
            )
    return exclusive or shared


def _leads_to_guest(host: HostFacts, name: str) -> bool:
    """Return whether a port ends in a guest. The firewall links of Proxmox VE only join two local bridges."""
    port = host.interfaces.get(name) or Interface(name=name)
    joins_bridges = port.parent in host.interfaces or name.startswith(("fwln", "fwpr"))
    return port.is_guest_port and not joins_bridges


def _guest_name(port: str) -> str:
    match = _PROXMOX_PORT.fullmatch(port)
    return f"{_PROXMOX_GUESTS[match['kind']]} {match['id']}" if match else "a guest"
