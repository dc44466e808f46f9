"""The data model of a draft: the contents of a scenario, each part with its source."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from multicast_harness.assumptions import Assumption

ScenarioValue = str | int | float | bool | Mapping[str, "ScenarioValue"] | tuple["ScenarioValue", ...]
"""A value that can appear in a scenario file."""

GUESSED_VLAN = "a guess: "
"""The start of ``Draft.why_vlan`` if nothing in the input identifies the cluster's VLAN."""
GUESSED_BOND_MEMBERS = "the switch ports of the other bond members are guessed"
"""The end of ``why`` if the input locates only some member links of a bond."""
NO_CLUSTER = "no cluster configuration"
"""The start of the assumption that generic traffic replaces the cluster's. A re-import looks for it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftSwitch:
    """A switch with its configured settings for the VLANs of the draft.

    ``is_read`` is true if its configuration was part of the input. For a host bridge, ``bond`` describes the
    uplink bond and ``why`` cites its source.
    """

    name: str
    title: str
    settings: Mapping[str, ScenarioValue]
    is_read: bool = True
    bond: Mapping[str, ScenarioValue] = field(default_factory=dict)
    why: str = ""

    @property
    def ends(self) -> tuple[tuple[str, str], ...]:
        """The switch and port at which each link of the bond ends. An unknown port is an empty string."""
        return _bond_ends(self.bond)


def _bond_ends(bond: Mapping[str, ScenarioValue]) -> tuple[tuple[str, str], ...]:
    on = bond.get("on")
    parts = (str(end).partition(":") for end in (on if isinstance(on, tuple) else ()))
    return tuple((re.sub(r"\.\d+$", "", switch), port) for switch, _, port in parts)


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftNode:
    """A node and its attachment. ``why`` cites the source line, and is empty if the attachment is a guess.

    If ``bond`` is set, it determines where the links end. An MTU of None means the default. ``firewall`` maps
    each firewall tool to its rules.
    """

    name: str
    on: str
    vlan: int | None = None
    bond: Mapping[str, ScenarioValue] = field(default_factory=dict)
    address: str = ""
    has_made_up_address: bool = False
    mtu: int | None = None
    port_mtu: int | None = None
    why: str = ""
    firewall: Mapping[str, str] = field(default_factory=dict)
    port: str = ""
    """The port of the switch ``on``, if it is known. The port then decides ``vlan`` and ``port_mtu``."""
    tagged: bool = False
    """Whether the node tags its frames with ``vlan`` itself."""
    is_read: bool = False
    """Whether the node's network configuration was part of the input."""

    @property
    def ends(self) -> tuple[tuple[str, str], ...]:
        """The switch and port at which each link of the node ends. An unknown port is an empty string."""
        return _bond_ends(self.bond) or ((self.on, self.port),)


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftLink:
    """A link between two switches. ``why`` cites its source, and is empty if the link is a guess.

    ``vlan`` is the VLAN that the link carries untagged. If it is None, the link carries the VLANs in
    ``vlans``, or all VLANs common to both ends if ``vlans`` is also None.
    """

    between: tuple[str, str]
    vlan: int | None = None
    vlans: tuple[int, ...] | None = None
    mtu: tuple[int, int] | None = None
    why: str = ""
    ports: tuple[str, str] = ("", "")
    """The port at each end, or an empty string if it is unknown. ``vlan`` applies only to unknown ports."""
    is_bundled: bool = False
    """Whether the link shares a LAG with an earlier link, so that it does not close a loop."""

    @property
    def ends(self) -> tuple[tuple[str, str], ...]:
        """The switch and port at each end."""
        return tuple(zip(self.between, self.ports, strict=True))


@dataclass(frozen=True, slots=True, kw_only=True)
class _NodeCable:
    """A link of a node. ``interface`` is the source text that may name the node's interface."""

    switch: str
    port: str
    why: str
    interface: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Cabling:
    """The facts that a configuration change does not alter, for drafting a later state of the network.

    ``nodes`` has the name and address of each node. ``tags`` specifies which nodes tag their frames if their
    own configuration does not show it. ``guesses`` has the switch of each node whose port is unknown.
    """

    nodes: tuple[tuple[str, str], ...] = ()
    node_cables: Mapping[str, tuple[_NodeCable, ...]] = field(default_factory=dict)
    tags: Mapping[str, bool] = field(default_factory=dict)
    guesses: Mapping[str, str] = field(default_factory=dict)
    switch_cables: tuple[DraftLink, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Draft:
    """Everything needed to write a scenario file. ``remarks`` become comments for the user."""

    vlan: int | None
    why_vlan: str
    subnet: str
    switches: tuple[DraftSwitch, ...]
    nodes: tuple[DraftNode, ...]
    links: tuple[DraftLink, ...]
    cluster: str
    """The original text of the cluster configuration, or an empty string."""
    remarks: tuple[str, ...] = ()
    assumptions: tuple[Assumption, ...] = ()
    """Input that could affect the result and is ignored, guessed or approximated by this draft."""
    vlan_groups: Mapping[int, tuple[int, ...]] = field(default_factory=dict)
    """The omitted VLANs that each listed VLAN represents, because their settings are equivalent."""
    tests_failover: bool = True
    """Whether the timeline disconnects one link of a bond that spans several switches."""
    cabling: _Cabling = field(default_factory=_Cabling, compare=False)
    outline: Draft | None = field(default=None, compare=False)
    """The same network without port names, in which each host bridge is untagged inside one VLAN.

    Earlier releases wrote this form, and a re-import uses it to recognise entries that were not edited.
    """

    @property
    def is_vlan_guessed(self) -> bool:
        """Whether the importer had to guess the cluster's VLAN."""
        return self.why_vlan.startswith(GUESSED_VLAN)

    @property
    def has_ring(self) -> bool:
        """Whether the links form a loop, so that the switches need a spanning tree."""
        parts = {switch.name: {switch.name} for switch in self.switches}
        for link in (link for link in self.links if not link.is_bundled):
            smaller, larger = sorted((parts[name] for name in link.between), key=len)
            if smaller is larger:
                return True
            larger |= smaller
            parts |= dict.fromkeys(smaller, larger)
        return False
