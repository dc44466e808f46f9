"""Applies platform defaults to the spanning tree settings of a switch, and resolves them for a port."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from _mcast.config.tree_timers import FORWARD_DELAY_S, MAX_AGE_S, MAX_FORWARD_DELAY_S, port_delay_s
from .devices import Device, Port
from .tree_settings import INHERITED, Edge, TreeProtocol, TreeScopeSettings

USUAL_ROOT_TIMERS = "a root bridge outside the input is assumed to have at most the default forward delay"


@dataclass(frozen=True, slots=True)
class TreeDefaults:
    """The factory settings of a platform.

    ``unconfirmed`` names the fields whose default is undocumented, or depends on the model or release.
    """

    runs: bool
    protocol: TreeProtocol
    auto_edge: bool = False
    unconfirmed: Collection[str] = ()


_ALL = ("runs", "auto_edge")
DEFAULTS: Mapping[str, TreeDefaults] = {
    "arista-eos": TreeDefaults(True, TreeProtocol.MSTP, auto_edge=True),
    "cisco-ios": TreeDefaults(True, TreeProtocol.PVST),
    "cisco-nxos": TreeDefaults(True, TreeProtocol.RAPID_PVST),
    "dell-os9": TreeDefaults(False, TreeProtocol.RSTP),
    "procurve": TreeDefaults(False, TreeProtocol.MSTP, auto_edge=True),
    "routeros": TreeDefaults(True, TreeProtocol.RSTP, auto_edge=True),
    "aos-cx": TreeDefaults(False, TreeProtocol.MSTP, auto_edge=True, unconfirmed=_ALL),
    "cisco-sg": TreeDefaults(True, TreeProtocol.RSTP, auto_edge=True, unconfirmed=("auto_edge",)),
    "comware": TreeDefaults(False, TreeProtocol.MSTP, unconfirmed=_ALL),
    "comware-5": TreeDefaults(False, TreeProtocol.MSTP, unconfirmed=_ALL),
    "dell-n": TreeDefaults(True, TreeProtocol.RSTP, auto_edge=True, unconfirmed=_ALL),
    "dell-os10": TreeDefaults(True, TreeProtocol.RAPID_PVST, unconfirmed=_ALL),
    # Only the switching image runs STP by default, and Fast Port Span shortens the delay on some ports.
    "fastiron": TreeDefaults(True, TreeProtocol.STP, unconfirmed=(*_ALL, "forward_delay_s")),
    "fastpath": TreeDefaults(True, TreeProtocol.MSTP, auto_edge=True, unconfirmed=_ALL),
    # The detection of edge ports takes two hello times and one second, which is longer than in IEEE 802.1D.
    "huawei": TreeDefaults(True, TreeProtocol.MSTP, auto_edge=True, unconfirmed=_ALL),
    "junos": TreeDefaults(False, TreeProtocol.RSTP, unconfirmed=("auto_edge",)),
    "junos-els": TreeDefaults(False, TreeProtocol.RSTP, unconfirmed=("auto_edge",)),
    "netiron": TreeDefaults(False, TreeProtocol.STP, unconfirmed=_ALL),
}
_UNKNOWN = TreeDefaults(False, TreeProtocol.STP, unconfirmed=("runs",))
"""The defaults of a platform that an extension adds."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PortTree:
    """The effective spanning tree settings of a port.

    ``lines`` is as in ``TreeScopeSettings``. ``assumed`` names the unconfirmed defaults that decide how long
    the port blocks.
    """

    runs: bool
    protocol: TreeProtocol
    forward_delay_s: float
    max_age_s: float
    is_edge: bool
    auto_edge: bool
    lines: Mapping[str, int]
    assumed: frozenset[str]

    @property
    def blocks(self) -> bool:
        """Whether the port blocks after link-up."""
        return self.runs and not self.is_edge

    def host_delay_s(self, root_delay_s: float) -> float:
        """Return how long the port blocks after link-up if it leads to a host."""
        return port_delay_s(root_delay_s, blocks=self.blocks, auto_edge=self.auto_edge)

    @property
    def may_block_longer(self) -> bool:
        """Whether only an unconfirmed default keeps the port from blocking for twice the forward delay."""
        if not self.runs:
            return "runs" in self.assumed
        return self.auto_edge and "auto_edge" in self.assumed


def switch_protocol(device: Device) -> TreeProtocol:
    """Return the protocol that a switch uses wherever it runs a spanning tree."""
    return device.tree.protocol or DEFAULTS.get(device.platform, _UNKNOWN).protocol


def port_tree(device: Device, port: Port, vlans: Collection[int]) -> PortTree:
    """Return the settings of a port or LAG in that of the given VLANs in which it blocks longest.

    ``port`` must come from ``switchports``.
    """
    scopes = [INHERITED]
    if device.vlan_trees and vlans:
        scopes = list(dict.fromkeys(device.vlan_trees.get(vlan, INHERITED) for vlan in sorted(vlans)))
    trees = (_resolve(device, port, scope) for scope in scopes)
    return max(trees, key=lambda tree: (tree.runs, not tree.auto_edge, tree.forward_delay_s))


def depends_on_root(shortest_s: float, longest_s: float, usual_s: float = 2 * FORWARD_DELAY_S) -> bool:
    """Return whether a timer in a range may outlast the usual blocking time of a port, but not the longest.

    With a shorter timer, the usual delay already interrupts everything that depends on the port.
    """
    return longest_s >= usual_s and shortest_s < 2 * MAX_FORWARD_DELAY_S


def longest_root_delay_s(
    own: PortTree, others: Iterable[PortTree], *, has_unknown_switch: bool = False
) -> float:
    """Return the longest forward delay that the root bridge of a port may have.

    ``others`` has the settings of the connected switches, any of which may be the root. So may an unknown
    switch, which is assumed to have the default timers.
    """
    delays_s = [own.forward_delay_s, *(tree.forward_delay_s for tree in others if tree.runs)]
    return max(*delays_s, FORWARD_DELAY_S if has_unknown_switch else 0.0)


def trunk_trees(devices: Iterable[Device], vlans: Collection[int]) -> list[PortTree]:
    """Return the settings of a plain trunk on each switch, for callers that do not know the links."""
    return [port_tree(device, Port(name="", mode="trunk", allowed="all"), vlans) for device in devices]


def _resolve(device: Device, port: Port, in_vlan: TreeScopeSettings) -> PortTree:
    defaults = DEFAULTS.get(device.platform, _UNKNOWN)
    bridge = device.bridges.get(port.bridge)
    # A port can leave the spanning tree, but it cannot start one.
    own = replace(port.tree, runs=None) if port.tree.runs else port.tree
    written = _merged((device.tree, INHERITED if bridge is None else bridge.tree, in_vlan, own))
    protocol = written.protocol or defaults.protocol
    runs = defaults.runs if written.runs is None else written.runs
    runs = runs and not written.always_forwards and port.mode in {"access", "trunk"}
    is_edge = written.edge is Edge.ON or (written.edge is Edge.ACCESS and port.mode != "trunk")
    auto_edge = defaults.auto_edge if written.auto_edge is None else written.auto_edge
    assumed = {name for name in defaults.unconfirmed if getattr(written, name) is None}
    if is_edge or written.always_forwards:
        assumed.clear()
    elif not runs:
        assumed &= {"runs"}
    elif not protocol.is_rapid:
        assumed.discard("auto_edge")
    return PortTree(
        runs=runs,
        protocol=protocol,
        forward_delay_s=written.forward_delay_s or FORWARD_DELAY_S,
        max_age_s=written.max_age_s or MAX_AGE_S,
        is_edge=is_edge,
        auto_edge=auto_edge and protocol.is_rapid,
        lines=written.lines,
        assumed=frozenset(assumed),
    )


def _merged(scopes: Sequence[TreeScopeSettings]) -> TreeScopeSettings:
    """Combine the settings of several scopes, of which the later ones take precedence."""
    merged = INHERITED
    for scope in scopes:
        for name, line in scope.lines.items():
            if (value := getattr(scope, name)) is not None:
                merged = merged.updated({name: value}, line)
    return merged
