"""Finds the names that ports and bridges have on the real devices, so that commands need no placeholders."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from multicast_harness.scenario.network import Link, Network
from multicast_harness.scenario.switches import Switch
from multicast_harness.workflows.emit.settings import Settings


def with_port_names(settings: Settings, network: Network, name: str, switch: Switch) -> Settings:
    """Return the settings of the switch ``name``, with each named port identified by its name."""
    labels = {label: label for label in switch.ports}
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
    """Yield each switch port that has a single link, with the device at the far end."""
    for name, node in network.nodes.items():
        yield from ((end, name) for end in node.on)
    for link in network.links if isinstance(network.links, tuple) else ():
        first, second = link.between if isinstance(link, Link) else link
        yield from ((first, second), (second, first))


def bridge_name(network: Network, name: str) -> str:
    """Return the interface name of an imported bridge, which is called HOST-BRIDGE, or an empty string.

    The importer replaces special characters with hyphens, so a name with a hyphen is not reliable.
    """
    host, _, interface = name.rpartition("-")
    is_own = host in network.nodes and name in network.nodes[host].on
    return interface if is_own and re.fullmatch(r"[A-Za-z0-9]+", interface) else ""
