"""The properties by which two versions of a host are compared: settings, addresses and used interfaces."""

from collections.abc import Iterator
from itertools import product

from _mcast_site.ingest.configs.linux.automatic_ipv6 import automatic_ipv6_interfaces
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.attachments import FrameTracer
from _mcast_site.model.devices import Device
from _mcast_site.model.host_settings.defaults import bond_mode, resolve_port, resolve_settings


def compared_settings(device: Device) -> dict[str, dict[str, object]]:
    """Return the settings of each interface, by their keys in ``EFFECTS``.

    The settings of the whole host have an empty name.
    """
    settings: dict[str, dict[str, object]] = {}
    settings[""] = {
        "groups": device.static_groups,
        "kernel": device.kernel,
        "vlan_snooping": device.snooping.vlans,
        "vlan_queriers": device.querier.vlans,
    }
    for name in (*device.network.interfaces, *device.ports, *device.lags):
        settings[name] = dict(resolve_settings(device, name))
    for name, bond in device.lags.items():
        settings[name]["mode"] = bond_mode(bond)
    for name, routed in device.routed.items():
        if routed.vrf:
            settings[name]["vrf"] = routed.vrf
    for name, tunnel in device.tunnels.items():
        settings[name].update(local=tunnel.local, underlay=tunnel.over)
    for name, bridge in device.bridges.items():
        settings[name].update(
            software=bridge.kind,
            filters_vlans=bridge.vlan_aware,
            snooping=bridge.snooping.is_on,
            querier=bridge.querier.is_on or None,
        )
        for port_name in bridge.port_options:
            settings.setdefault(port_name, {}).update(resolve_port(bridge, port_name))
    return settings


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
    yield from product(automatic_ipv6_interfaces(configuration.coverage), ["dhcp6"])
    for line in configuration.coverage.lines:
        words = line.text.partition("#")[0].split()
        if words and words[0] == "address-virtual":
            addresses = words[2:]  # The addresses follow a MAC address.
            yield from product(configuration.coverage.subjects(line), addresses)


def started_interfaces(configuration: Configuration, tracer: FrameTracer) -> set[str]:
    """Return the interfaces that are brought up for their own sake. Only ifupdown defines others."""
    names = tracer.interfaces.keys() - tracer.down
    if "ifupdown" not in configuration.platform.name:
        return names
    return names & configuration.device.start_classes.keys()


def is_bare(tracer: FrameTracer, name: str) -> bool:
    """Return whether an interface has neither an address nor another interface on top of it."""
    interface = tracer.interfaces[name]
    if interface.addresses or interface.master:
        return False
    return not any(other.parent == name for other in tracer.interfaces.values())


def predecessors(old: Configuration, new: Configuration) -> dict[str, str]:
    """Map each new interface that has an old address of the host to the interface that had the address."""
    old_addresses = usable_addresses(old, FrameTracer(old.device))
    owners = {address.partition("/")[0]: name for name, address in old_addresses}
    found = {}
    for name, address in usable_addresses(new, FrameTracer(new.device)):
        if owner := owners.get(address.partition("/")[0]):
            found[name] = owner
    return found


def formerly_unused(old: Configuration, new: Configuration) -> set[str]:
    """Return the interfaces that carry nothing before a change, and that take over no address."""
    tracer = FrameTracer(old.device)
    with_address = {name for name, _ in usable_addresses(old, tracer)}
    names = new.device.network.interfaces.keys() - tracer.interfaces.keys()
    for name, interface in tracer.interfaces.items():
        is_card = not interface.kind
        if is_card and is_bare(tracer, name) and name not in with_address:
            names.add(name)
    return names - predecessors(old, new).keys()


def guest_interfaces(tracer: FrameTracer) -> Iterator[str]:
    """Yield the bridges, and the VLAN interfaces and bonds that may exist for the macvlans of guests."""
    for name, interface in tracer.interfaces.items():
        if name in tracer.down:
            continue
        may_carry_macvlans = interface.kind in {"vlan", "bond"} and is_bare(tracer, name)
        if interface.kind == "bridge" or may_carry_macvlans:
            yield name
