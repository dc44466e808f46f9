"""Replaces the plan's internal names in an explanation with the names in the switch configurations.

A plan calls a port ``p3`` and a VLAN of a switch ``alder.40``. For a switch with named ports, the reader
knows them as ``Gi1/0/3`` and ``alder (VLAN 40)``.
"""

import re
from dataclasses import replace

from .model import Hop, HopKind
from .network_state import NetworkState

_QUALIFIED_PORT = re.compile(r"(?P<switch>[\w.-]+):(?P<port>p\d+)\b")
_PORT_ON_SWITCH = re.compile(r"(?<=port )(?P<port>p\d+)(?= on (?P<switch>[\w.-]*\w))")
_PORT = re.compile(r"(?<![\w:.-])p\d+\b")
_DOMAIN_IN_SUMMARY = re.compile(r"[\w-]+\.\d+\b(?!:\w|\.\d)")
_DOMAIN_IN_HOP = re.compile(r"(?<![\w.-])[\w.-]+\.\d+\b(?!:\w|\.\d)")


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
        why=_with_vlans(network, _with_port_names(network, hop.why)),
        because=tuple(_with_vlans(network, _with_port_names(network, reason)) for reason in hop.because),
        knew=_with_vlans(network, knew),
        cause=_with_vlans(network, _with_port_names(network, hop.cause)),
        label=_with_port_names(network, f"{hop.device}:{hop.port}") if is_named else "",
    )


def with_chassis_names(network: NetworkState, summary: str) -> str:
    """Return a summary that has the configured port names, and ``core`` in place of ``core.52``."""
    return _with_vlans(network, _with_port_names(network, summary), is_summary=True)


def _with_port_names(network: NetworkState, text: str) -> str:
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


def _with_vlans(network: NetworkState, text: str, *, is_summary: bool = False) -> str:
    """Replace per-VLAN switch names with the names of their chassis, and mention each VLAN once.

    A hop keeps the names of the switches without named ports. A summary omits a VLAN before a parenthesis.
    """
    mentioned: set[int] = set()

    def rename(match: re.Match[str]) -> str:
        switch = network.switches.get(match[0])
        if switch is None or switch.vlan is None:
            return match[0]
        if not is_summary and switch.chassis not in network.labelled_chassis:
            return match[0]
        is_mentioned = switch.vlan in mentioned or re.search(rf"\bVLAN {switch.vlan}\b", text)
        if is_mentioned or (is_summary and text.startswith(" (", match.end())):
            return switch.chassis
        mentioned.add(switch.vlan)
        return f"{switch.chassis} (VLAN {switch.vlan})"

    return (_DOMAIN_IN_SUMMARY if is_summary else _DOMAIN_IN_HOP).sub(rename, text)
