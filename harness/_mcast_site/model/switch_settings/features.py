"""The ports, VLANs and named lists to which the features of a switch apply."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum, auto
from typing import NamedTuple

WHOLE_SWITCH = ""
"""The scope of a global statement, which is used in place of a port name."""


class ListKind(Enum):
    """The members of a ``FeatureList``."""

    VLANS = auto()
    VTEPS = auto()
    INSPECTED_VLANS = auto()
    """The VLANs in which the whole switch snoops or inspects a protocol, such as DHCP or ARP."""
    TRUSTED_PORTS = auto()


class FeatureList(NamedTuple):
    """The members that one statement adds to a feature. ``feature`` identifies it within the switch."""

    feature: str
    kind: ListKind
    members: frozenset[object]


class NamedObject(NamedTuple):
    """An object whose settings affect only itself, such as a VRF, a route map or a BGP neighbour."""

    kind: str
    name: str


@dataclass(slots=True, kw_only=True)
class FeatureScopes:
    """The scopes of the features. The sets of ports may contain ``WHOLE_SWITCH``."""

    edge_ports: set[str] = field(default_factory=set)
    bpdu_guards: set[str] = field(default_factory=set)
    root_guards: set[str] = field(default_factory=set)
    bpdu_filters: set[str] = field(default_factory=set)
    silent_ports: set[str] = field(default_factory=set)
    """The ports that filter BPDUs, or on which the spanning tree is turned off in any VLAN."""
    lists: dict[str, FeatureList] = field(default_factory=dict)
    """The lists by the statements that define them."""
    defined_names: set[str] = field(default_factory=set)
    """The names of the access lists and policies, in lower case."""
    matched_names: set[str] = field(default_factory=set)
    """The possible names of the lists that select traffic for a policy."""
    denied_names: set[str] = field(default_factory=set)
    """The possible names of the lists that a denying clause of a route map matches."""
    nat_names: set[str] = field(default_factory=set)
    objects: set[NamedObject] = field(default_factory=set)
    """The objects that the configuration defines or refers to."""
    owners: dict[str, set[NamedObject]] = field(default_factory=dict)
    """The objects that each statement configures."""
    blocks: set[str] = field(default_factory=set)
    """The levels of the Junos hierarchy that contain an unsimulated statement."""
    suspends_both_vpc_legs: bool = False
    """Whether the graceful consistency check is off, so that the primary peer suspends its leg too."""

    def inspected_vlans(self, feature: str) -> set[object]:
        """Return the VLANs in which a feature such as DHCP snooping is enabled."""
        vlans: set[object] = set()
        for entry in self.lists.values():
            if entry.feature == feature and entry.kind is ListKind.INSPECTED_VLANS:
                vlans |= entry.members
        return vlans
