"""Scenario models for the timeline steps that partition hosts from each other and heal the partitions."""

from collections.abc import Mapping
from typing import Annotated, Any, ClassVar, Literal, Self

from pydantic import Discriminator, Field, Tag, model_validator

from ..fields import DeviceName, HostSelection
from ..strict import Strict


class PartitionSides(Strict):
    """The hosts that a partition separates, in both directions (``between``) or one (``from``, ``to``)."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        **dict.fromkeys(("nodes", "sides", "groups"), 'list the sides as in "between: [n1, [n2, n3]]"'),
        **dict.fromkeys(("only", "larger_than"), 'use "protocol" and "port", or a "silence" step'),
        "name": 'put "name" on the step, next to "partition"',
    }

    between: tuple[HostSelection, ...] | None = Field(
        None, description="Two or more sides. A side is a host, a group of nodes or a list of them."
    )
    from_: HostSelection | None = Field(
        None, alias="from", description="The senders whose packets a one-way partition drops."
    )
    to: HostSelection | None = Field(None, description="The receivers of a one-way partition.")
    protocol: Literal["tcp", "udp", "sctp", "icmp", "vrrp"] | None = Field(
        None, description='Drop only this IP protocol. "icmp" includes ICMPv6.'
    )
    port: int | None = Field(
        None, ge=1, le=65535, description="Drop only packets with this source or destination port."
    )

    @model_validator(mode="before")
    @classmethod
    def _require_mapping(cls, value: Any) -> Any:
        if isinstance(value, list):
            raise ValueError('expected a host or a mapping; list the sides as in "{between: [n1, [n2, n3]]}"')
        return value

    @model_validator(mode="after")
    def _check_selection(self) -> Self:
        ends = (self.from_, self.to)
        if (self.between is None and None in ends) or (self.between is not None and ends != (None, None)):
            raise ValueError(
                'the sides are missing or ambiguous; use either "between: [a, b]" for both directions, or '
                '"from: a" and "to: b" for one direction'
            )
        if self.between is not None and len(self.between) < 2:
            raise ValueError('a partition needs at least two sides, as in "between: [n1, [n2, n3]]"')
        if self.port is not None and self.protocol not in {"tcp", "udp", "sctp"}:
            raise ValueError('"port" requires "protocol" to be tcp, udp or sctp')
        return self


def _partition_kind(value: Any) -> str:
    return "one" if isinstance(value, str) else "several"


PartitionValue = Annotated[
    Annotated[DeviceName, Tag("one")] | Annotated[PartitionSides, Tag("several")],
    Discriminator(_partition_kind),
]
"""The value of a ``partition`` or ``heal`` step: a name, or the sides of the partition."""
