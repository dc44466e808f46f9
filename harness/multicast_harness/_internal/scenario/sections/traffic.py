"""Scenario models for traffic: datagram streams, full-mesh pings and probe tools."""

from collections.abc import Mapping
from ipaddress import IPv4Address
from typing import Annotated, Any, ClassVar

from pydantic import Discriminator, Field, Tag, model_validator

from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.scenario.fields import (
    Group,
    HostSelection,
    Length,
    Moment,
    Rate,
    TimeExpression,
)
from multicast_harness._internal.scenario.groups import Groups, parse_groups
from multicast_harness._internal.scenario.patterns import Patterned
from multicast_harness._internal.scenario.sections.tools import AnyToolUse, ToolUse, tool_of
from multicast_harness._internal.scenario.strict import Strict

_ANY_GROUP = IPv4Address("239.0.0.1")


class Stream(Patterned):
    """A stream of datagrams to one or more groups. The rate applies to each sender separately."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "interval": 'for a stream, use "rate: 1/s"',
        "sources": 'use "senders" instead',
        "members": 'use "receivers" instead',
    }

    group: Group = Field(description="The IPv4 or IPv6 destination group.")
    groups: Groups | None = Field(
        None,
        description=(
            "Several destination groups, used instead of group, such as 239.1.1.1-239.1.1.33. Each group "
            "gets separate datagrams."
        ),
    )
    port: int = Field(5405, ge=1, le=65535, description="The UDP port.")
    senders: HostSelection = Field(
        ("all",), description="The sending nodes. Each node sends its own datagrams."
    )
    receivers: HostSelection = Field(("all",), description="The nodes that join the group at the start.")
    source_specific: bool = Field(
        False, description="Whether receivers join (source, group) for every sender."
    )
    rate: Rate = Field(1.0, description="The rate at which each sender sends datagrams.")
    size: int = Field(64, ge=16, le=65000, description="The UDP payload size in bytes.")
    ttl: int = Field(1, ge=0, le=255, description="The TTL or hop limit.")
    start: TimeExpression = Field(Moment(), description="The time at which the first datagram is sent.")
    stop: TimeExpression | None = Field(
        None, description="The time at which sending stops. Defaults to the end of the scenario."
    )

    @property
    def all_groups(self) -> tuple[Address, ...]:
        """All groups that the stream is sent to."""
        return self.groups or (self.group,)

    @model_validator(mode="before")
    @classmethod
    def _take_first_group(cls, value: Any) -> Any:
        """Set a stream's ``group`` to the first item of ``groups`` if only ``groups`` is specified."""
        if not isinstance(value, dict) or value.get("groups") is None:
            return value
        if value.get("group") is not None:
            raise ValueError('a stream cannot have both "group" and "groups"; use only one of them')
        try:
            first = parse_groups(value["groups"])[0]
        except ValueError:  # reported when ``groups`` is validated
            first = _ANY_GROUP
        return {**value, "group": str(first)}


class Mesh(Strict):
    """Full-mesh test traffic, in which every node pings all other nodes by multicast and unicast, as omping
    does.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        "rate": 'for a mesh, use "interval: 1s"',
        "senders": 'every node of a mesh is a sender, so list the nodes under "mesh" instead',
        "receivers": 'every node of a mesh is a receiver, so list the nodes under "mesh" instead',
    }

    mesh: HostSelection = Field(description="The nodes in the mesh.")
    group: Group = Field(description="The IPv4 or IPv6 destination group.")
    port: int = Field(
        4321, ge=1, le=65534, description="The UDP port for multicast. Unicast uses the next port."
    )
    interval: Length = Field(1.0, description="The interval between a node's datagrams.")
    size: int = Field(64, ge=16, le=65000, description="The UDP payload size in bytes.")
    ttl: int = Field(64, ge=0, le=255, description="The TTL or hop limit.")
    start: TimeExpression = Field(Moment(), description="The time at which the first datagrams are sent.")
    stop: TimeExpression | None = Field(
        None, description="The time at which sending stops. Defaults to the end of the scenario."
    )


def _kind(value: Any) -> str:
    if tool := tool_of(value):
        return tool
    return "mesh" if isinstance(value, Mesh) or (isinstance(value, dict) and "mesh" in value) else "stream"


Traffic = Annotated[
    Annotated[Stream, Tag("stream")] | Annotated[Mesh, Tag("mesh")] | AnyToolUse,
    Discriminator(_kind),
]


def version_of(traffic: Traffic) -> int:
    """Return the IP version of a traffic entry."""
    return traffic.ip_version if isinstance(traffic, ToolUse) else traffic.group.version
