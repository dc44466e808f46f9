"""The data model of a draft: the contents of a scenario, each part with its source."""

from __future__ import annotations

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

    @property
    def is_vlan_guessed(self) -> bool:
        """Whether the importer had to guess the cluster's VLAN."""
        return self.why_vlan.startswith(GUESSED_VLAN)

    @property
    def has_ring(self) -> bool:
        """Whether the links form a loop, so that the switches need a spanning tree."""
        part = {switch.name: switch.name for switch in self.switches}
        for link in self.links:
            here, there = (part[name] for name in link.between)
            if here == there:
                return True
            part = {name: here if of == there else of for name, of in part.items()}
        return False
