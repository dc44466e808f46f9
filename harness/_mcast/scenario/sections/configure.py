"""Scenario models for the ``configure`` step, which changes the network while it runs.

The step contains only differences, so its values are validated after they have been merged over the network.
"""

from collections.abc import Mapping
from typing import Any, ClassVar

from pydantic import Field

from ..fields import DeviceName
from ..strict import Strict
from .network import Network, Nodes, Router

_HOST_HINTS = dict.fromkeys(
    {*Nodes.model_fields, *Router.model_fields} - {"on"},
    'a configure step can change only "on" for a host; use a linux step to change the host itself',
)
_ON = "The switch port to which the cable is moved."
_SWITCH_CHANGES = "The changed settings of each {}, written as in the network. A null value removes a key."


class NicMove(Strict):
    """The new switch port of one interface."""

    elsewhere: ClassVar[Mapping[str, str]] = _HOST_HINTS

    on: str | tuple[str, ...] = Field(description=_ON)


class HostMove(Strict):
    """The new switch ports of a node or router."""

    elsewhere: ClassVar[Mapping[str, str]] = _HOST_HINTS

    on: str | tuple[str, ...] | None = Field(None, description=_ON)
    nics: dict[str, NicMove] = Field(
        default_factory=dict, description="The interfaces whose cables are moved, keyed by name."
    )


class Configure(Strict):
    """Changes to switches and cables, which are merged over the current network as in a variant."""

    elsewhere: ClassVar[Mapping[str, str]] = dict.fromkeys(
        Network.model_fields, "a configure step can change only switches, bridges, links and cables"
    )

    switches: dict[DeviceName, dict[str, Any]] = Field(
        default_factory=dict, description=_SWITCH_CHANGES.format("switch")
    )
    bridges: dict[DeviceName, dict[str, Any]] = Field(
        default_factory=dict, description=_SWITCH_CHANGES.format("bridge")
    )
    nodes: dict[DeviceName, HostMove] = Field(
        default_factory=dict, description="The nodes whose cables are moved."
    )
    routers: dict[DeviceName, HostMove] = Field(
        default_factory=dict, description="The routers whose cables are moved."
    )
    links: tuple[Any, ...] | str | None = Field(
        None, description="The links between switches, which replace all current links."
    )
