"""Replaces the plan's internal names in an explanation with the names in the switch configurations.

A plan calls a port ``p3`` and a VLAN of a switch ``alder.40``. For a switch with named ports, the reader
knows them as ``Gi1/0/3`` and ``alder (VLAN 40)``.
"""

import re
from dataclasses import replace

from .model import Hop, HopKind
from .network_state import NetworkState
from .reasons import names_vlan

_QUALIFIED_PORT = re.compile(r"(?P<switch>[\w.-]+):(?P<port>p\d+)\b")
_PORT_ON_SWITCH = re.compile(r"(?<=port )(?P<port>p\d+)(?= on (?P<switch>[\w.-]*\w))")
_PORT = re.compile(r"(?<![\w:.-])p\d+\b")
_DOMAIN = re.compile(r"(?<![\w.-])[\w.-]+\.\d+\b(?!:\w|\.\d)")


def with_configured_names(network: NetworkState, hop: Hop) -> Hop:
    """Return a copy of a hop whose description uses the switch and port names from the configuration files.

    The ``device`` and ``port`` fields keep the plan's internal names.
    """
    if not network.labelled_chassis:
        return hop
    switch = network.switches.get(hop.device)
    is_named = (
        hop.kind is HopKind.SWITCH and switch is not None and switch.chassis in network.labelled_chassis
    )
    knew = _PORT.sub(lambda match: network.label(hop.device, match[0]), hop.knew)
    return replace(
        hop,
        why=_with_vlans(network, with_port_names(network, hop.why)),
        because=tuple(_with_vlans(network, with_port_names(network, reason)) for reason in hop.because),
        knew=_with_vlans(network, knew),
        cause=_with_vlans(network, with_port_names(network, hop.cause)),
        label=with_port_names(network, f"{hop.device}:{hop.port}") if is_named else "",
    )


def with_port_names(network: NetworkState, text: str) -> str:
    """Replace internal port references, such as ``alder.40:p3``, with the configured port names.

    Only references that include the switch name are replaced.
    """

    def qualified(match: re.Match[str]) -> str:
        switch = network.switches.get(match["switch"])
        if switch is None or switch.chassis not in network.labelled_chassis:
            return match[0]
        return f"{switch.chassis}:{network.label(switch.name, match['port'])}"

    text = _PORT_ON_SWITCH.sub(lambda match: network.label(match["switch"], match["port"]), text)
    return _QUALIFIED_PORT.sub(qualified, text)


def _with_vlans(network: NetworkState, text: str) -> str:
    mentioned: set[int] = set()

    def rename(match: re.Match[str]) -> str:
        switch = network.switches.get(match[0])
        if switch is None or switch.vlan is None or switch.chassis not in network.labelled_chassis:
            return match[0]
        if switch.vlan in mentioned or names_vlan(text, switch.vlan):
            return switch.chassis
        mentioned.add(switch.vlan)
        return f"{switch.chassis} (VLAN {switch.vlan})"

    return _DOMAIN.sub(rename, text)
