"""Converts the spanning tree settings of the switches to the scenario keys ``stp`` and ``portfast``.

A default that is not confirmed matters only when a link comes up. It is therefore not an assumption of the
whole scenario, but is cited under ``lines`` in place of a configuration line.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from functools import cached_property

from _mcast.config.tree_timers import ASSUMED, FORWARD_DELAY_S, MAX_AGE_S
from _mcast_site.model.devices import Port
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.port_trees import PortTree, longest_root_delay_s, port_tree
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..model import DraftLink, ScenarioValue, forms_loop
from ..port_usage import trunks_to_unknown_devices
from .connected import ConnectedSwitches

LOOP_REASON = (
    "the links between the switches form a loop, and a spanning tree is assumed to block it "
    "although the configurations enable none"
)
_Entry = dict[str, ScenarioValue]
_KEYS = {
    "runs": "mode",
    "protocol": "mode",
    "forward_delay_s": "forward_delay",
    "max_age_s": "max_age",
    "auto_edge": "auto_edge",
}
"""Maps the fields of ``PortTree`` to the keys under ``stp``."""


def tree_keys(tree: PortTree) -> _Entry:
    """Return the protocol and the timers of a port as keys of ``stp``, omitting default values."""
    keys: _Entry = {"mode": "rstp"} if tree.protocol.is_rapid else {}
    if tree.forward_delay_s != FORWARD_DELAY_S:
        keys["forward_delay"] = f"{tree.forward_delay_s:g}s"
    if tree.max_age_s != MAX_AGE_S:
        keys["max_age"] = f"{tree.max_age_s:g}s"
    return keys | ({"auto_edge": True} if tree.auto_edge else {})


class TreeTranscriber:
    """Adds the spanning tree settings to the switches of a draft.

    ``vlans`` lists the VLANs of the draft. The root bridge is unknown, so each switch gets the longest
    forward delay that its root may have.
    """

    def __init__(self, site: ConnectedSwitches, vlans: Collection[int]) -> None:
        self._site = site
        self._vlans = frozenset(vlans) or frozenset({DEFAULT_VLAN})

    def entry(
        self, switch: str, vlans: Collection[int] | None, ports: Collection[str], mtu: int | None
    ) -> _Entry:
        """Return a switch's complete definition. The arguments are those of ``SwitchTranscriber.entry``."""
        return self._with_tree(switch, self._site.transcribers[switch].entry(vlans, ports, mtu))

    def _with_tree(self, switch: str, entry: _Entry) -> _Entry:
        """Return a switch's definition with the settings that can delay one of its connected ports."""
        named = {name: self._tree(switch, name) for name in self._site.connected[switch]}
        unnamed = self._unknown_port(switch)
        blocks_by_default = unnamed is not None and unnamed.blocks
        blocking = [tree for tree in (*named.values(), unnamed) if tree is not None and tree.blocks]
        found = {key: value for key, value in entry.items() if key != "ports"}
        if blocking:
            found["stp"] = self._switch_keys(switch, blocking, blocks_by_default=blocks_by_default)
        written = entry.get("ports")
        ports = dict(written) if isinstance(written, Mapping) else {}
        for name, tree in named.items():
            if isinstance(port := ports.get(name), Mapping):
                # On a link between switches, only an explicit "on" exempts a port from the spanning tree.
                is_explicit = tree.blocks != blocks_by_default or (bool(blocking) and not tree.runs)
                source = self._site.transcribers[switch].source(name)
                ports[name] = _with_portfast(dict(port), tree, source, is_explicit=is_explicit)
        return found | ({"ports": ports} if ports else {})

    def unprotected_loop(self) -> list[DraftLink]:
        """Return the links on which no switch runs a spanning tree, if they form a loop."""
        links = self._site.links
        silent = [link for link in links if not any(self._tree(*end).runs for end in link.ends)]
        return silent if forms_loop(silent) else []

    def _tree(self, switch: str, name: str) -> PortTree:
        port = self._site.index.group(switch, name) if name else Port(name="", mode="trunk", allowed="all")
        return port_tree(self._site.index.devices[switch], port, member_vlans(port) & self._vlans)

    def _unknown_port(self, switch: str) -> PortTree | None:
        """Return the settings for a node whose port is unknown, which are those of the slowest access port.

        Return None if the draft names ports of the switch, and the cluster's VLAN has no access port.
        """
        site, vlan = self._site, self._site.cluster_vlan or DEFAULT_VLAN
        if not site.has_unnamed_ports:
            return None
        ports = [port for port in site.index.ports(switch).values() if port.vlan == vlan and not port.is_down]
        if not ports and not site.connected[switch]:
            ports = [Port(name="", mode="access", vlan=vlan)]
        return max(
            (port_tree(site.index.devices[switch], port, (vlan,)) for port in ports),
            key=_slowness,
            default=None,
        )

    @cached_property
    def _link_trees(self) -> list[PortTree]:
        """The settings at both ends of the links between the switches."""
        return [self._tree(*end) for link in self._site.links for end in link.ends]

    @cached_property
    def _has_unknown_switch(self) -> bool:
        known: list[tuple[str, str]] = []
        for switch, ports in self._site.connected.items():
            known += [(switch, port) for port in ports if port]
        return any(trunks_to_unknown_devices(self._site.index, known))

    def _switch_keys(self, switch: str, trees: Sequence[PortTree], *, blocks_by_default: bool) -> _Entry:
        """Return the keys of ``stp``. A scenario has one set of timers, so the slowest port decides."""
        source = self._site.configurations[switch].coverage.source
        slowest = max(trees, key=_slowness)
        assumed = set(slowest.assumed)
        root_delay_s = longest_root_delay_s(
            slowest, self._link_trees, has_unknown_switch=self._has_unknown_switch
        )
        if root_delay_s > slowest.forward_delay_s:
            assumed.add("forward_delay_s")  # the root bridge, which is unknown, sets the timers
            slowest = replace(slowest, forward_delay_s=root_delay_s)
        keys = tree_keys(slowest) | ({"portfast": False} if blocks_by_default else {})
        lines: _Entry = {}
        for name, key in _KEYS.items():
            if name in slowest.lines and name != "runs" and key in {"mode", *keys}:
                lines[key] = f"{source}:{slowest.lines[name]}"
        if any(tree.auto_edge != slowest.auto_edge for tree in trees):
            assumed.add("auto_edge")
        lines |= {key: f"{source}{ASSUMED}" for name, key in _KEYS.items() if name in assumed}
        return keys | ({"lines": lines} if lines else {})


def _with_portfast(port: _Entry, tree: PortTree, source: str, *, is_explicit: bool) -> _Entry:
    written = port.pop("lines", {})
    lines = dict(written) if isinstance(written, Mapping) else {}
    if is_explicit or (tree.blocks and "edge" in tree.lines):
        port["portfast"] = not tree.blocks
        if "edge" in tree.lines:
            lines["portfast"] = f"{source}:{tree.lines['edge']}"
    if not tree.runs and tree.assumed:
        lines["portfast"] = f"{source}{ASSUMED}"
    return port | ({"lines": lines} if lines else {})


def _slowness(tree: PortTree) -> tuple[bool, bool, bool, float]:
    return tree.blocks, not tree.auto_edge, not tree.protocol.is_rapid, tree.forward_delay_s
