"""Scenario models for connections between nodes, their expectations, and moving addresses."""

from typing import Annotated, Literal, Self

from pydantic import Field, model_validator

from ..fields import AnyAddress, DeviceName, Group, HostSelection, Name, OnOff, TimeExpression
from ..strict import Strict

_Pair = Annotated[tuple[DeviceName, ...], Field(min_length=2, max_length=2)]


class Connections(Strict):
    """New connections from each sender to each other receiver, which a lab probes at given times."""

    connections: dict[DeviceName, AnyAddress] = Field(
        min_length=1, description="The IPv4 or IPv6 address of each receiving node."
    )
    from_: HostSelection | None = Field(
        None, alias="from", description="The sending nodes. Defaults to the receivers."
    )
    protocol: Literal["tcp", "udp", "vrrp"] = Field(description="The IP protocol.")
    port: int | None = Field(None, ge=1, le=65535, description="A TCP or UDP port that no program uses.")
    group: Group | None = Field(None, description="The group for VRRP. Without a group, VRRP uses unicast.")
    size: int | None = Field(
        None,
        ge=68,
        le=16000,
        description="The size of an unfragmented UDP packet, or the TCP data in each direction.",
    )
    at: tuple[TimeExpression, ...] = Field(
        (), description="The times of probes in addition to those of the expectations."
    )

    @model_validator(mode="after")
    def _check_protocol(self) -> Self:
        if self.protocol == "vrrp" and (self.port is not None or self.size is not None):
            raise ValueError('"port" and "size" do not apply to VRRP; remove them')
        if self.protocol != "vrrp" and self.port is None:
            raise ValueError(f'missing key "port", which {self.protocol.upper()} requires')
        if self.protocol != "vrrp" and self.group is not None:
            raise ValueError(
                '"group" is only supported with "protocol: vrrp"; use a stream for UDP multicast'
            )
        for address in self.connections.values():
            if address.is_multicast or address.is_unspecified:
                raise ValueError(f"{address} is not the address of a node; use a unicast address")
            if self.group is not None and address.version != self.group.version:
                raise ValueError(f"{address} and the group {self.group} have different IP versions")
        return self


class Connects(Strict):
    """Expect the connections of a traffic entry to work, or to fail, at a given time."""

    connects: Name = Field(description="The name of the connections, as defined under traffic.")
    at: TimeExpression = Field(description="The time at which the connections are probed.")
    to: HostSelection = Field(("all",), description="The receivers whose connections are evaluated.")
    senders: HostSelection = Field(("all",), description="The senders whose connections are evaluated.")
    result: Literal["all", "none"] = Field(
        "all", description="Whether all of the evaluated connections must work, or none of them."
    )
    except_: tuple[_Pair, ...] = Field(
        (),
        alias="except",
        description=(
            'The [sender, receiver] pairs that are not evaluated. Listing every pair means "result: none".'
        ),
    )
    why: str | None = Field(None, description="An explanation to show in the report.")


class MoveAddress(Strict):
    """An address that one node takes over from another node."""

    address: AnyAddress = Field(description="The IPv4 or IPv6 address.")
    from_: DeviceName | None = Field(
        None, alias="from", description="The node that has the address. Omit it to assign a new address."
    )
    to: DeviceName = Field(description="The node that takes the address.")
    announce: OnOff = Field(
        default=True,
        description="Whether that node sends a gratuitous ARP, or an unsolicited neighbour advertisement.",
    )

    @model_validator(mode="after")
    def _check_move(self) -> Self:
        address = self.address
        if address.is_multicast or address.is_unspecified or address.is_loopback or address.is_link_local:
            raise ValueError(f"{address} cannot move between nodes; use a unicast address of their subnet")
        if self.from_ == self.to:
            raise ValueError('"from" and "to" name the same node; specify two different nodes')
        return self
