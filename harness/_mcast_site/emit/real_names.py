"""Finds the names that ports and bridges have on the real devices, so that commands need no placeholders."""

import re
from collections.abc import Iterator
from dataclasses import replace

from _mcast.scenario.sections.network import Link, Network
from _mcast.scenario.sections.switches import Switch
from .settings import Settings


def with_port_names(settings: Settings, network: Network, name: str, switch: Switch) -> Settings:
    """Return a switch's settings with port references replaced by the real port names, where
    those are known.
    """
    labels = {label: label for label in switch.ports}
    for port in switch.ports.values():
        labels |= {member: member for member in port.members}
    for end, neighbour in _link_ends(network):
        device, _, label = end.partition(":")
        if device == name and label in switch.ports:
            labels.setdefault(neighbour.partition(":")[0], label)
    return {
        replace(setting, port=labels[setting.port], is_named=True)
        if setting.port in labels
        else setting: value
        for setting, value in settings.items()
    }


def _link_ends(network: Network) -> Iterator[tuple[str, str]]:
    """Yield (switch port, neighbouring device) for each switch port that has a single link."""
    for name, node in network.nodes.items():
        yield from ((end, name) for end in node.on)
    for link in network.links if isinstance(network.links, tuple) else ():
        first, second = link.between if isinstance(link, Link) else link
        yield from ((first, second), (second, first))


def bridge_name(network: Network, name: str) -> str:
    """Return the interface name of an imported Linux bridge, or an empty string if the name is unknown.

    In a scenario, an imported bridge is named HOST-BRIDGE. The importer replaces special characters with
    hyphens, so an interface name that contains a hyphen cannot be recovered reliably.
    """
    host, _, interface = name.rpartition("-")
    is_own = host in network.nodes and name in network.nodes[host].on
    return interface if is_own and re.fullmatch(r"[A-Za-z0-9]+", interface) else ""
