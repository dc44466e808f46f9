"""The spanning tree settings that a configuration specifies for a switch, a bridge, a VLAN or a port."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Any


class TreeProtocol(StrEnum):
    """A variant of the spanning tree protocol."""

    STP = "stp"
    PVST = "pvst"
    RSTP = "rstp"
    RAPID_PVST = "rapid-pvst"
    MSTP = "mstp"

    @property
    def is_rapid(self) -> bool:
        """Whether the variant uses the state machines of RSTP."""
        return self not in {TreeProtocol.STP, TreeProtocol.PVST}


class Edge(StrEnum):
    """Whether a port is configured as an edge port."""

    ON = "on"
    OFF = "off"
    ACCESS = "access"
    """The port is an edge port unless it is a trunk."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TreeScopeSettings:
    """The settings of one scope. A value is None if the scope inherits it.

    ``lines`` maps the name of each field to the number of the configuration line that sets it.
    """

    runs: bool | None = None
    protocol: TreeProtocol | None = None
    forward_delay_s: float | None = None
    max_age_s: float | None = None
    edge: Edge | None = None
    auto_edge: bool | None = None
    always_forwards: bool | None = None
    """Whether a BPDU filter keeps the port in the forwarding state."""
    lines: Mapping[str, int] = field(default_factory=dict, compare=False, repr=False)

    def updated(self, values: Mapping[str, Any], line: int) -> TreeScopeSettings:
        """Return a copy with the values that one configuration line sets."""
        return replace(self, lines={**self.lines, **dict.fromkeys(values, line)}, **values)


INHERITED = TreeScopeSettings()
"""The settings of a scope that has no spanning tree statements."""
