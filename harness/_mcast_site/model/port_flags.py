"""The on/off settings of a switch port.

The importer, the diagnosis, ``mcast fix``, ``mcast emit`` and ``mcast check-change`` read this table, so they
need no code for an individual setting.
"""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True, kw_only=True)
class PortFlag:
    """A port setting that is off by default."""

    key: str
    """The name of the field in ``Port`` and in a scenario's port, and the key of its configuration line."""
    noun: str
    """The name of the setting in messages, as in "remove the protection of Gi1/0/1"."""
    pattern: str
    """A regular expression that finds the setting's lines in a configuration."""
    restriction: str = ""
    """The ``PortRestriction`` value that the diagnosis reports, or empty if the setting blocks no traffic."""
    detail: str = ""
    """The description of the restriction, worded to follow the port name."""
    causes: tuple[str, ...] = ()
    """The diagnosis causes that turning the setting off can fix. If empty, no such fix is proposed."""
    min_ports: int = 1
    """The number of connected ports that must have the setting before it blocks traffic."""
    side_effect: str = ""
    """The risk of turning the setting off."""
    template: str = ""
    """The change in the platform files that turns the setting off. If empty, the step is manual."""


PORT_FLAGS = (
    PortFlag(
        key="protected",
        noun="protection",
        pattern="protected|isolat",
        restriction="isolated",
        detail="is a protected port",
        causes=("ports-isolated",),
        min_ports=2,
        side_effect="these ports can then reach every other protected port",
        template="port unprotected",
    ),
    PortFlag(key="promiscuous", noun="private VLAN role", pattern="private-vlan|pvlan"),
)


def enabled_flags(port: object) -> list[PortFlag]:
    """Return the settings that are on for a parsed port or for a port of a scenario."""
    return [flag for flag in PORT_FLAGS if getattr(port, flag.key)]
